"""The final phase: heal, wait, read."""

import re
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
import yaml
from msgspec.structs import replace

import splitbrain
from splitbrain.actors.workload import Call
from splitbrain.cluster.journal import Journal, NodeStarted, NodeStopped
from splitbrain.cluster.sim.fabric import loop_of
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.stored_files import read_experiment
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.one_client import is_of_one_client
from splitbrain.experiments.measure.formats.writing import edn_lines, json_lines
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import final_reads, final_servers, ordinary_operations
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.recorder import record
from splitbrain.experiments.measure.workloads.siblings import Siblings
from splitbrain.experiments.results.judge.judge import Judged, judge_run
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of, run_in_memory

PROGRAMS = Path(__file__).parents[2] / "support/programs"
PAGE = Path(__file__).parents[3] / "docs/reference/clients.md"
SECOND = 1_000_000_000

MORE = '''

class DeafFirst(GossipSet):
    """n1 ignores gossip, so it alone lacks elements; it is never the last one to be read."""

    def on_elements(self, sender, message):
        if self.node.id:
            super().on_elements(sender, message)


class MuteLast(GossipSet):
    """n3 answers no read."""

    def on_request(self, client, request):
        if self.node.id != 2 or request.command.function != "read":
            super().on_request(client, request)


class SlowStart(GossipSet):
    """Each server ignores its first two reads."""

    ignored = 0

    def on_request(self, client, request):
        if request.command.function == "read" and self.ignored < 2:
            self.ignored += 1
        else:
            super().on_request(client, request)


class Sum(GossipSet):
    def on_request(self, client, request):
        command = request.command
        if command.function == "read":
            self.node.send(client, Reply(command.process, command.serial, None, sum(self.elements)))
        else:
            super().on_request(client, request)


class Amounts(Adds, frozen=True):
    model = "g-counter"


class NoCalls(Adds, frozen=True):
    def final_calls(self):
        return [("read", "set", None)]


class Raises(Adds, frozen=True):
    def final_calls(self):
        yield Call("read", self.key, None)
'''

DYNAMO = {
    "name": "sloppy",
    "cluster": {"nodes": 4},
    "system": {"dynamo": {"quorum": "sloppy", "r": 1, "w": 1}},
    "workload": {"siblings": {"clients": 4, "rate": "40/s", "keys": 4, "timeout": "500ms"}},
    "duration": "2s",
    "chaos": [{"at": "500ms", "partition": {"halves": "random"}}, {"at": "1500ms", "pause": {"nodes": "random"}}],
    "check": ["writes-kept", "no-false-siblings", "convergence", "replicas-agree"],
}


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The gossiping set's experiment, beside its Python file with some more classes."""
    folder = tmp_path_factory.mktemp("final")
    (folder / "gossip_set.py").write_text((PROGRAMS / "gossip_set.py").read_text() + MORE)
    (folder / "gossip_set.yaml").write_text((PROGRAMS / "gossip_set.yaml").read_text())
    return folder / "gossip_set.yaml"


def document(file: Path, system: str = "GossipSet", calls: str = "Adds", **keys: Any) -> dict[str, Any]:
    """The page's experiment as a single run; a key with the value None is left out."""
    written = yaml.safe_load(file.read_text())
    written["system"] = {"use": f"{file.with_suffix('.py')}:{system}", "with": {"durable": keys.pop("durable", True)}}
    written["workload"]["use"] = f"{file.with_suffix('.py')}:{calls}"
    written |= {"variants": None, "expect": None, "check": ["set", "set-full"], **keys}
    return {key: value for key, value in written.items() if value is not None}


def run(written: dict[str, Any], seed: int = 1, *, with_metrics: bool = False) -> tuple[Recording, Judged]:
    plan = plan_of(written, seed)
    ran = run_in_memory(plan, runner.controller_of(plan))
    assert ran.failure is None, ran.failed
    return ran.recording, judge_run(plan, ran.recording, with_metrics=with_metrics)


def valid(judged: Judged) -> set[bool | str]:
    return {verdict.valid for verdict in judged.verdicts.values()}


def elements_at_the_end(written: dict[str, Any], seed: int) -> list[set[int]]:
    """What each server holds, by its own state."""
    plan = plan_of(written, seed)
    controller, journal = runner.controller_of(plan), Journal(None, host="sim", origin_ns=0)
    loop = loop_of(runner.setup_of(plan, name="oracle"), journal, controller, watched=False)
    Simulator(loop, controller).run()
    return [loop.nodes[server].actor.elements for server in range(3)]


@pytest.mark.costly
def test_the_page_does_what_it_shows_and_its_run_is_judged_again_without_its_code(file: Path, tmp_path: Path) -> None:
    copy = tmp_path / "code" / file.name
    copy.parent.mkdir()
    for path in (file, file.with_suffix(".py")):
        (copy.parent / path.name).write_text(path.read_text())
    runs = splitbrain.run(copy, store=tmp_path / "runs")
    assert runs.ok, runs.expect
    copy.with_suffix(".py").unlink()
    for stored, is_valid in zip(runs.runs, (True, False), strict=True):
        again = splitbrain.load_run(stored.stored.path)
        judged = judge_run(again.stored.plan, again.recording())
        assert (judged.verdicts["set"].valid, judged.metrics) == (is_valid, stored.metrics)


@pytest.mark.costly
def test_a_set_is_invalid_exactly_if_a_server_ends_without_an_acknowledged_element(file: Path) -> None:
    chaos = [{"at": "1s", "partition": {"halves": "random"}}, {"at": "2050ms", "crash": {"nodes": "random"}}]
    outcomes = set()
    for durable in (True, False):
        written = document(file, durable=durable, chaos=chaos)
        for seed in range(12):
            recording, judged = run(written, seed)
            added = {add.value for add in ordinary_operations(recording) if add.outcome == "ok"}
            is_kept = all(added <= elements for elements in elements_at_the_end(written, seed))
            assert valid(judged) == {is_kept}
            outcomes.add((durable, is_kept))
    assert outcomes == {(True, True), (False, True), (False, False)}


def test_the_steps_follow_one_another_and_the_run_ends_with_its_reads(file: Path) -> None:
    recording, _ = run(document(file))
    final, reads = recording.final, [read for _, read in final_reads(recording)]
    assert (final.healed_ns, final.wait_from_ns, final.reads_from_ns) == (3 * SECOND, 3_300_000_000, 5_300_000_000)
    assert [fault.healed_ns for fault in recording.faults] == [3 * SECOND] * 2
    assert all(add.invoke_ns < 3 * SECOND and add.ended_ns < final.wait_from_ns for add in recording.history[:-3])
    assert reads == recording.history[-3:]
    assert sorted(final_servers(recording).values()) == [0, 1, 2]
    assert recording.end_ns == max(read.return_ns for read in reads)


def test_a_loss_at_one_server_is_found_though_the_last_read_is_complete(file: Path, tmp_path: Path) -> None:
    written = document(file, "DeafFirst")
    written["workload"]["clients"] = 1
    recording, judged = run(written)
    first, _, last = (read for _, read in final_reads(recording))
    assert set(first.result) < set(last.result)
    assert CHECKERS["set"].function(recording.history).valid is True
    assert valid(judged) == {False}


def test_a_read_that_fails_is_sent_to_the_same_server_again(file: Path) -> None:
    written = document(file, "SlowStart")
    written["workload"]["retry"] = {"attempts": 3, "after": "50ms"}
    recording, judged = run(written)
    assert sorted(final_servers(recording).values()) == [0, 0, 0, 1, 1, 1, 2, 2, 2]
    assert valid(judged) == {True}


@pytest.mark.parametrize(("durable", "verdict"), [(True, "unknown"), (False, False)])
def test_a_read_that_never_succeeds_gives_unknown_unless_the_others_show_a_loss(
    file: Path, durable: bool, verdict: Any
) -> None:
    recording, judged = run(document(file, "MuteLast", durable=durable, final={"wait": "2s", "timeout": "1s"}))
    assert valid(judged) == {verdict}
    assert recording.end_ns == 6_300_000_000
    if durable:
        assert "1 of 3 final reads had not succeeded when the run ended, such as read set at n3" in (
            judged.verdicts["set"].reason
        )


def test_a_pause_of_the_clients_does_not_outlast_its_fault_into_the_reads(file: Path) -> None:
    recording, judged = run(document(file, chaos=[{"at": "2s", "slow_client": {"time": "60s"}}]))
    assert [read.outcome for _, read in final_reads(recording)] == ["ok"] * 3
    assert valid(judged) == {True}


def test_calls_that_overlap_get_no_note_of_a_single_client(file: Path) -> None:
    recording, judged = run(document(file, durable=False))
    assert any(later.invoke_ns < call.ended_ns for call, later in pairwise(ordinary_operations(recording)))
    assert is_of_one_client(ordinary_operations(recording))  # by the process numbers alone
    assert judged.notes == ()


@pytest.mark.costly
def test_a_counter_gets_the_phase_and_is_judged_by_it(file: Path) -> None:
    def verdict(**keys: Any) -> set[bool | str]:
        return valid(run(document(file, "Sum", "Amounts", check=["g-counter", "pn-counter"], **keys))[1])

    assert (verdict(final=None), verdict(), verdict(durable=False)) == ({True}, {True}, {False})


@pytest.mark.parametrize("lines", [edn_lines, json_lines])
def test_an_exported_history_marks_the_final_reads(file: Path, tmp_path: Path, lines: Any) -> None:
    recording, _ = run(document(file, "Sum", "Amounts", check=["g-counter"]))
    path = tmp_path / ("history.edn" if lines is edn_lines else "history.jsonl")
    path.write_text("\n".join(lines(recording.history, final_servers(recording))))
    (verdict,) = splitbrain.check(path, "g-counter").verdicts.values()
    assert (verdict.valid, verdict.checked) == (True, 3)


def test_a_stop_condition_begins_the_phase_early(file: Path) -> None:
    chaos = {"steps": [{"at": "1s", "crash": {"nodes": "n1"}}], "stop_when": ["node crashes"]}
    recording, judged = run(document(file, chaos=chaos), with_metrics=True)
    assert recording.final.healed_ns == SECOND
    added = ordinary_operations(recording)
    assert max(add.invoke_ns for add in added) <= SECOND
    assert judged.metrics["throughput_ops_s"] == sum((add.return_ns or SECOND) < SECOND for add in added)
    assert [name for name, verdict in judged.verdicts.items() if verdict.valid is not True] == ["schedule"]


def test_a_server_that_a_lasting_rollout_has_stopped_runs_again() -> None:
    chaos = [{"at": "900ms", "upgrade": {"nodes": "all", "to": 1, "down": "5s", "stop": "crash"}, "allow_empty": True}]
    written = {**DYNAMO, "system": "raft", "chaos": chaos, "check": ["convergence"]}
    written |= {"workload": {"register": {"rate": "10/s"}}, "duration": "1s", "final": {"wait": "3s"}}
    recording, judged = run(written)
    changes = [(type(seen.event), seen.time_ns) for seen in of_kinds(recording.events, NodeStopped, NodeStarted)]
    assert [change for change in changes if change[1]] == [(NodeStopped, 900_000_000), (NodeStarted, SECOND)]
    assert valid(judged) == {True}


@pytest.mark.costly
def test_a_sloppy_quorum_gets_definite_verdicts_under_faults_that_last_to_the_end() -> None:
    assert all(valid(run(DYNAMO, seed)[1]) == {True} for seed in range(12))


def test_keys_that_the_final_calls_leave_out_keep_their_allowances(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Siblings, "final_calls", lambda _: [Call("get", "k1", None)])
    written = DYNAMO | {"final": {}, "check": ["writes-kept"]}
    verdicts = set().union(*(valid(run(written, seed)[1]) for seed in range(6)))
    assert "unknown" in verdicts
    assert False not in verdicts


def test_a_run_that_is_interrupted_in_the_wait_is_unknown(file: Path) -> None:
    plan = plan_of(document(file))
    controller, journal = runner.controller_of(plan), Journal(None, host="sim", origin_ns=0)
    setup = runner.setup_of(plan, name="interrupted")
    simulator = Simulator(loop_of(setup, journal, controller, watched=False), controller)
    simulator.start()
    simulator.run_until(4 * SECOND)
    journal.flush()
    verdict = CHECKERS["set"](record(setup.topology, plan.duration_ns, 0, journal.entries))
    assert (verdict.valid, verdict.reason) == ("unknown", "the run was interrupted before its final reads")


def test_replicas_that_nothing_repairs_are_invalid() -> None:
    settings = {"r": 1, "w": 1, "anti_entropy": "none", "hinted_handoff": False, "read_repair": "none"}
    _, judged = run(DYNAMO | {"system": {"dynamo": settings}, "final": {"wait": "5s"}}, with_metrics=True)
    assert [judged.verdicts[name].valid for name in ("convergence", "replicas-agree")] == [False, False]
    assert judged.metrics["keys_apart"] > 0


@pytest.mark.costly
def test_the_phase_changes_only_the_metrics_of_the_final_state() -> None:
    workloads = [{"name": name, "register": {"rate": "30/s", "keys": 2}} for name in ("a", "b")]
    written = {
        "name": "two",
        "services": {"db": {"nodes": 3, "raft": {}}, "kv": {"nodes": 3, "dynamo": {}}},
        "workload": [*workloads, {"name": "c", "service": "kv", "siblings": {"rate": "20/s", "keys": 2}}],
        "duration": "4s",
        "warm_up": "1s",
        "chaos": [{"at": "3s", "crash": {"nodes": "db1"}}],
        "check": ["linearizable", "writes-kept", "liveness of db"],
    }
    _, plain = run(written | {"check": ["liveness of db"]}, with_metrics=True)
    recording, final = run(written | {"final": {"wait": "3s"}}, with_metrics=True)
    changed = {name for name in plain.metrics | final.metrics if plain.metrics.get(name) != final.metrics.get(name)}
    # Each of the three client nodes handles one more message, which stops its workload.
    assert final.metrics["messages_delivered"] == plain.metrics["messages_delivered"] + 3
    assert {name for name in changed if not METRICS[name.partition("[")[0]].of_final_state} == {"messages_delivered"}
    assert final.verdicts["liveness of db"] == plain.verdicts["liveness of db"]
    assert (final.verdicts["linearizable"].valid, final.verdicts["writes-kept"].valid) == (True, True)
    keys = sorted((read.workload, read.key) for _, read in final_reads(recording) if read.outcome == "ok")
    assert keys == sorted([(w, f"{w}/k{n}" if w != "c" else f"k{n}") for w in "abc" for n in (1, 2)] * 3)


@pytest.mark.costly
def test_a_history_on_disk_gets_the_verdicts_of_one_in_memory(tmp_path: Path) -> None:
    settings = {"r": 1, "w": 1, "anti_entropy": "none", "hinted_handoff": False, "read_repair": "none"}
    path = tmp_path / "apart.yaml"
    path.write_text(yaml.safe_dump(DYNAMO | {"system": {"dynamo": settings}, "final": {}}))
    (stored,) = splitbrain.run(path, store=tmp_path / "runs").runs
    recording = stored.recording()
    on_disk = LongHistory(stored.stored.path / "history.parquet", len(recording.history))
    judged = judge_run(stored.stored.plan, replace(recording, history=on_disk))
    assert {name: (verdict.valid, verdict.reason) for name, verdict in judged.verdicts.items()} == {
        name: (verdict.valid, verdict.reason) for name, verdict in stored.verdicts.items()
    }
    assert judged.metrics == pytest.approx(stored.metrics)


@pytest.mark.slow
def test_a_hunt_shrinks_neither_the_wait_nor_the_system(file: Path, tmp_path: Path) -> None:
    path, chaos = tmp_path / "hunt.yaml", [{"random": {"between": "1s"}, "restart": {"nodes": "random"}}]
    path.write_text(yaml.safe_dump(document(file, durable=False, check=["set"], chaos=chaos)))
    splitbrain.hunt(path, until_found=True, shrink_runs=60, jobs=1, orders=0, store=tmp_path / "runs")
    (saved,) = (tmp_path / "runs/found").glob("*.yaml")
    assert "read(set) returns" in saved.read_text()  # the story goes on to the final read
    found = read_experiment(saved).plain()
    assert found["final"] == {"wait": "2s"}
    found["system"]["with"]["durable"] = True
    _, judged = run(found, found["seed"])
    not_passed = {name: verdict.valid for name, verdict in judged.verdicts.items() if verdict.valid is not True}
    assert "set" in judged.verdicts
    assert not_passed == {"schedule": "unknown"}  # only the final read follows the restart


@pytest.mark.costly
@pytest.mark.parametrize(
    ("calls", "keys", "message"),
    [
        ("Adds", {"final": {"wait": "0s"}}, r"above 0s"),
        ("Adds", {"final": {"wiat": "1s"}}, r"wait"),
        ("NoCalls", {}, r"give Call\(function, key, value\)"),
        ("Raises", {}, r"AttributeError.*gossip_set.py:\d+"),
        (
            "Adds",
            {"workload": {"register": {"keys": 400_000}}, "check": []},
            r"limit is 1,000,000 final reads",
        ),
    ],
)
def test_mistakes_are_reported_with_their_line(
    file: Path, tmp_path: Path, calls: str, keys: dict[str, Any], message: str
) -> None:
    path = tmp_path / "wrong.yaml"
    path.write_text(yaml.safe_dump(document(file, calls=calls, **keys)))
    with pytest.raises(InvalidFile, match=message) as raised:
        load_spec(path)
    (problem,) = raised.value.problems
    assert re.search(r"wait|wiat|workload|register", path.read_text().splitlines()[problem.line - 1])


@pytest.mark.parametrize(
    ("keys", "warning"),
    [
        ({"system": "transactions", "workload": "predicate", "check": ["predicate"]}, "has no final calls"),
    ],
)
def test_what_the_phase_makes_useless_is_warned_of(tmp_path: Path, keys: dict[str, Any], warning: str) -> None:
    path = tmp_path / "odd.yaml"
    path.write_text(yaml.safe_dump(DYNAMO | {"final": {}} | keys))
    assert any(warning in str(problem) for problem in load_spec(path).warnings)


@pytest.mark.ray
def test_the_phase_runs_on_ray_and_waits_for_a_restarted_server(ray_session: None, file: Path, tmp_path: Path) -> None:
    sets = {"final.timeout": "10min", "workload.timeout": "1s"}
    (ran,) = splitbrain.run(file, fabric="ray", variant="durable", sets=sets, store=tmp_path).runs
    recording = ran.recording()
    assert ran.verdicts["set"].valid is True
    assert set(final_servers(recording).values()) == {0, 1, 2}
    started_ns = max(seen.time_ns for seen in of_kinds(recording.events, NodeStarted))
    assert recording.final.reads_from_ns >= started_ns + 2 * SECOND
    assert recording.end_ns < 300 * SECOND


@pytest.mark.costly
def test_the_workload_of_the_guide_shows_a_lost_element(file: Path, tmp_path: Path) -> None:
    (code,) = (block for block in re.findall(r"```python\n(.*?)```", PAGE.read_text(), re.S) if "final_calls" in block)
    (tmp_path / "adds.py").write_text(code)
    runs = splitbrain.run(file, sets={"workload.use": f"{tmp_path}/adds.py:Adds"}, store=tmp_path / "runs")
    assert [one.verdicts["set"].valid for one in runs.runs] == [True, False]
