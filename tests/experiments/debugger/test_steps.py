"""What the debugger shows is what the run did. The oracles are the run without it, and the nodes themselves."""

import sys
from collections import OrderedDict
from fractions import Fraction
from typing import ClassVar

import msgspec
import pytest
from support.command import ROOT, refused, splitbrain
from support.debugging import FORGETFUL, RAFT, session_of, written
from support.toolchains import needs_stepper

from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger import capture
from splitbrain.experiments.tools.debug.debugger.target import needs_trust, opened_target
from splitbrain.experiments.tools.learn.teaching.obfuscation import obfuscated_mutant
from splitbrain.experiments.tools.search.counterexample.state_changes import StateWatch
from splitbrain.nodes import MS, Actor, Message, Request


class Ping(Message, frozen=True):
    pass


class Box(msgspec.Struct, frozen=True):
    items: list[int]


PING = Ping()


class Ticker(Actor):
    """Changes its state in place, always sends the same object, and fails at its fourth tick."""

    def start(self):
        self._ticks, self.nested, self.box, self.long = 0, {"a": [[]]}, Box([]), list(range(2_000))
        self.node.set_timer("tick", MS)

    def on_tick(self):
        self._ticks += 1
        for items in (self.nested["a"][0], self.box.items, self.long):
            items.append(self._ticks)
        self.share = Fraction(1, 4 - self._ticks)
        if self._ticks > 1:
            self.node.send(1 - self.node.id, PING)
        self.node.set_timer("tick", MS)

    handlers: ClassVar = {Ping: lambda *_: None, Request: lambda *_: None}
    timers: ClassVar = {"tick": on_tick}


@pytest.fixture
def ticker(tmp_path):
    """A session, its steps, and the numbers of n1's ticks."""
    document = {"name": "t", "cluster": {"nodes": 2}, "system": {"use": f"{__file__}:Ticker"}, "duration": "1s"}
    with session_of(written(tmp_path, document | {"workload": "manual"})) as session:
        ticks = [step.index + 1 for step in session.run.capture.window if (step.node, step.kind) == (0, "timer")]
        yield session, session.view(1, 1), ticks


def lines_of(code, which):
    lines = code["source"]["text"].split("\n")
    return [lines[number - code["source"]["first_line"]].strip() for number in code[which]]


def test_a_state_is_that_of_its_step_whatever_changes_later(ticker):
    _, view, ticks = ticker
    assert {field.name: field.text for field in view.state(ticks[1])["fields"]} == {
        "_ticks": "2",
        "nested": "{'a': [[1, 2]]}",
        "box.items": "[1, 2]",
        "long": "2,002 items, of which the last 20 are recorded",
        "share": "Fraction(1, 2)",
    }
    changes = view.details(ticks[1])["changes"]
    assert {"path": "_ticks", "before": "1", "after": "2"} in changes
    assert {"path": "long", "before": None, "after": "[2]"} in changes


def test_a_copy_shares_no_changing_object_and_follows_the_order_of_a_dict():
    class Cell:
        value = None

    actor, cell = Cell(), Cell()
    cell.value, actor.members, actor.by_cell, actor.box = 1, {cell}, {cell: 1}, Box(cell)
    actor.cache = OrderedDict(a=1, b=2)
    watch = StateWatch(actor)
    before, cell.value = watch.state, 2
    actor.cache.move_to_end("a")
    assert (before["members"], before["box"]) == ([{"value": 1}], {"items": {"value": 1}})
    assert before["by_cell"] == {"<Cell 0>": 1}
    assert (list(watch.update()["cache"]), watch.state["members"]) == (["b", "a"], [{"value": 2}])


def test_a_message_that_waited_for_the_disk_names_its_sync(tmp_path):
    with session_of(written(tmp_path, RAFT)) as session:
        outline, view = session.outline(), session.view(1, 1)
    vote = next(step for step in range(1, 99) if view.row(step)["label"][0] == "Vote")
    sync = outline["syncs"][vote - 1]
    assert (outline["kinds"][sync - 1], outline["nodes"][sync - 1]) == ("d", view.row(vote)["from"])


def test_only_the_lines_that_ran_are_marked(ticker):
    _, view, ticks = ticker
    first, second = (set(lines_of(view.details(tick)["code"][0], "ran")) for tick in ticks[:2])
    assert first ^ second == {"self.node.send(1 - self.node.id, PING)"}


def test_each_send_of_one_object_has_its_own_arrival(ticker):
    session, view, ticks = ticker
    for tick in ticks[1:3]:
        (arrival,) = view.details(tick)["sent"][0]["arrivals"]
        assert session.outline()["triggers"][arrival - 1] == tick


def test_it_opens_at_an_exception_with_its_line(ticker):
    session, view, ticks = ticker
    assert session.outline()["step"] == ticks[3]
    assert lines_of(view.details(ticks[3])["code"][0], "raised") == ["self.share = Fraction(1, 4 - self._ticks)"]


def test_recording_changes_neither_the_run_nor_the_tracer(tmp_path):
    tracer, trial = sys.gettrace(), try_document(RAFT)
    with session_of(written(tmp_path, RAFT)) as session:
        assert (session.digest, session.outline()["kinds"].count("m")) == (trial.digest, trial.messages)
    assert sys.gettrace() is tracer


@pytest.mark.slow
def test_windows_show_what_a_whole_recording_shows(tmp_path, monkeypatch):
    with session_of(written(tmp_path, RAFT)) as session:
        total, whole, triggers = session.run.capture.count, session.view(1, 1), session.outline()["triggers"]
    monkeypatch.setattr(capture, "MOST_STEPS", 100)
    with session_of(tmp_path / "target.yaml") as session:
        for step in range(1, total + 1):
            outline = session.outline(step)
            first, view = outline["first"], session.view(outline["first"], step)
            assert (view.row(step), view.details(step)) == (whole.row(step), whole.details(step))
            assert outline["triggers"][step - first] == triggers[step - 1] * (triggers[step - 1] >= first)
            shown = (last for node, last in outline["before"].items() if node != outline["nodes"][0])
            assert all(view.state(last) == whole.state(last) for last in shown)
    assert first > 100


@needs_stepper
def test_a_program_has_messages_and_standard_error_for_its_state(tmp_path):
    echo = (ROOT / "experiments/define/examples/programs/echo.py").read_text()
    (tmp_path / "node.py").write_text(echo + '    print("got", request["type"], file=sys.stderr, flush=True)\n')
    system = {"program": {"command": f"{sys.executable} node.py"}}
    document = {"name": "p", "cluster": {"nodes": 1}, "system": system, "duration": "1s"}
    with session_of(written(tmp_path, document | {"workload": {"echo": {"rate": "20/s"}}})) as session:
        view = session.view(1, 1)
        step = next(step for step in range(1, 99) if view.row(step)["label"][0] == "echo")
    assert view.details(step)["stderr"] == "got echo\n"
    assert view.state(step)["stderr"] == ["got init", "got echo"]
    assert [label[0] for *_, label in view.state(step)["messages"]] == ["echo", "echo_ok"]


def test_another_digest_is_reported(tmp_path):
    path = written(tmp_path, FORGETFUL)
    path.write_text("# violation: invariants\n# digest: 123\n" + path.read_text())
    with session_of(path) as session:
        (note,) = session.outline()["notes"]
        assert note.startswith("The rerun differs from the stored run")
        written(tmp_path, RAFT)
        assert "target.yaml has changed" in session.outline()["notes"][1]


@pytest.mark.costly
def test_a_mystery_does_not_show_its_mutant(tmp_path):
    (tmp_path / "server.py").write_text(obfuscated_mutant("raft", "commit-without-majority"))
    shown = []
    for system in ({"use": "server.py:Server"}, {"raft": {"mutant": "commit-without-majority"}}):
        with session_of(written(tmp_path, RAFT | {"system": system})) as session:
            code = [ran for step in range(1, 80) for ran in session.view(1, 1).details(step)["code"]]
            shown.append(any("zoo" in ran["source"]["file"] for ran in code))
    assert shown == [False, True]


@pytest.mark.parametrize(
    "keys",
    [
        {"system": {"use": "own.py:Own"}},
        {"system": {"raft": {"mutant": "own.py:Own"}}},
        {"check": ["own.py:check"]},
        {"variants": {"a": {"system.program.command": "./own.py"}}},
        {"chaos": [{"at": "1ms", "fault": "own.py:Own"}]},
        {"extends": "../other.yaml"},
        {"cluster": {"nodes": 3, "capacity": "../outside"}},
        {"cluster": {"nodes": 3, "latency": {"file": "outside"}}},
    ],
)
def test_nothing_is_executed_without_trust(keys, tmp_path):
    (tmp_path / "own.py").write_text("open(__file__ + '.ran', 'w')")
    path = written(tmp_path, RAFT | keys)
    assert len(needs_trust(path)) == 1
    with pytest.raises(BadRequest, match="would execute"), opened_target(path, is_trusted=False):
        pass
    assert not (tmp_path / "own.py.ran").exists()


def test_an_experiment_file_that_also_reads_as_a_plan_needs_trust(tmp_path):
    path = tmp_path / "both.yaml"
    path.write_bytes(msgspec.json.encode(msgspec.to_builtins(plan_of(RAFT)) | {"extends": "../other.yaml"}))
    assert needs_trust(path) == ["../other.yaml"]


@pytest.mark.costly
def test_a_report_repeats_only_built_in_code_unless_asked(tmp_path):
    def has_steps(*options):
        assert splitbrain("report", "@last", "-o", tmp_path / "page.html", *options, store=tmp_path).code == 0
        return 'id="data-steps"' in (tmp_path / "page.html").read_text()

    splitbrain("run", written(tmp_path, FORGETFUL), store=tmp_path)
    assert (has_steps(), has_steps("--steps")) == (False, True)
    wrong = {"system": {"raft": {"mutant": "commit-without-majority"}}}
    assert splitbrain("run", written(tmp_path, RAFT | wrong), store=tmp_path).code == 1
    assert has_steps()
    assert "one run" in refused(splitbrain("report", "@last", "@last~1", "--steps", store=tmp_path))


@pytest.mark.costly
def test_an_expected_failure_is_one_result_with_its_anomaly(tmp_path):
    document = {
        "name": "stale",
        "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1}},
        "system": {"dynamo": {"n": 2, "r": 1, "w": 1}},
        "workload": {"register": {"rate": "100/s", "keys": 1}},
        "duration": "500ms",
        "expect": ["linearizable is invalid"],
    }
    with session_of(written(tmp_path, document)) as session:
        (check,) = (check for check in session.checks if "linearizable" in check.name)
    assert check.result == "failed as expected"
    assert check.anomaly[0].startswith("Not linearizable: a read of")
