"""`splitbrain check FILE` and `splitbrain export`: the contract of `--json`, exit codes and options."""

import json
import os
import threading
import time
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from support.command import SMALL, splitbrain, write

from splitbrain import check as check_from_python
from splitbrain.experiments.cli.check import check, models
from splitbrain.experiments.run import checking

WRITE = '{"client": 1, "key": "a", "f": "write", "value": 1, "call": 0, "return": 5}\n'
READ = '{"client": 2, "key": "a", "f": "read", "value": 1, "call": 10, "return": 15}\n'
STALE = '{"client": 2, "key": "a", "f": "read", "value": null, "call": 10, "return": 15}\n'
TXN = '{"client": 1, "f": "txn", "value": [%s], "call": 0, "return": 5}\n'
ZERO = '{"client": 2, "key": "b", "f": "read", "value": 0, "call": 20, "return": 25}\n'


def run(tmp_path: Path, text: str, *options: str) -> tuple[int, str]:
    file = tmp_path / "history.jsonl"
    file.write_text(text)
    done = CliRunner().invoke(check, [str(file), *options])
    assert done.exception is None or isinstance(done.exception, SystemExit), done.exception
    return done.exit_code, done.output


def answer(tmp_path: Path, text: str, *options: str) -> dict[str, Any]:
    code, output = run(tmp_path, text, "--json", *options)
    found: dict[str, Any] = json.loads(output)
    assert code == (0 if found["valid"] is True else 1)
    return found


def test_the_document_is_the_contract(tmp_path: Path) -> None:
    found = answer(tmp_path, WRITE + READ, "--model", "register")
    assert {"valid", "model", "method", "ops", "keys", "wall_s", "anomalies", "explanation"} <= set(found)
    assert (found["valid"], found["model"], found["ops"], found["keys"]) == (True, "register", 2, 1)
    assert (found["anomalies"], found["explanation"]) == ({}, "")


def test_a_violation_is_explained_in_words_and_as_a_picture(tmp_path: Path) -> None:
    found = answer(tmp_path, WRITE + STALE, "--model", "register")
    assert found["valid"] is False
    assert "operation 1 (read" in found["explanation"]
    assert "operation 0 (write of 1" in found["explanation"]
    (anomaly,) = found["anomalies"]["not-linearizable"]
    assert "|- write 1 -|" in anomaly["picture"]
    assert [one["operation"] for one in anomaly["window"]] == [0, 1]


def test_the_picture_is_drawn_as_svg(tmp_path: Path) -> None:
    code, output = run(tmp_path, WRITE + STALE, "--model", "register", "--svg", str(tmp_path / "a.svg"))
    assert code == 1
    assert "> process 2" in output
    drawn = (tmp_path / "a.svg").read_text()
    assert drawn.startswith("<svg")
    assert "read nil" in drawn


def test_an_unwritten_object_holds_nothing_unless_it_is_told_otherwise(tmp_path: Path) -> None:
    assert answer(tmp_path, ZERO, "--model", "register")["valid"] is False
    assert answer(tmp_path, ZERO, "--model", "register", "--initial", "0")["valid"] is True


def test_time_gives_out_with_its_reason(tmp_path: Path) -> None:
    text = WRITE.replace('"a"', '"a"') + WRITE.replace("0,", "6,").replace("5}", "7}") + READ
    found = answer(tmp_path, text, "--model", "register", "--timeout", "0s")
    assert (found["valid"], "time limit" in found["explanation"]) == ("unknown", True)


def test_lenient_reading_says_how_much_was_left_out(tmp_path: Path) -> None:
    assert run(tmp_path, WRITE + "{\n" + READ, "--model", "register")[0] == 2
    found = answer(tmp_path, WRITE + "{\n" + READ, "--model", "register", "--lenient")
    assert (found["valid"], found["skipped"], found["skipped_first"][0]["line"]) == (True, 1, 2)


@pytest.mark.parametrize(
    ("text", "options", "words"),
    [
        (WRITE, [], "name the model that it must follow: --model bank|cas-register|causal"),
        (WRITE, ["--model", "registr"], "did you mean 'register'"),
        (WRITE, ["--model", "mutex"], "model mutex knows acquire, release, but no 'write'"),
        (WRITE, ["--model", "register", "--format", "xml"], "--format xml: there is edn"),
        (WRITE, ["--model", "register", "--failed", "maybe"], "--failed maybe: there is dropped, observed"),
        (WRITE, ["--model", "register", "--timeout", "soon"], "--timeout soon: write a time"),
        (WRITE, ["--model", "x.py:Model"], "there is no file"),
        ("nonsense", ["--model", "register"], "not recognised"),
        (WRITE.replace("write", "cas"), ["--model", "cas-register"], "not a pair [expected, new]"),
        (WRITE.replace("write", "add"), ["--model", "linearizable-counter", "--initial", "x"], "not a number"),
        ("f\rvalue", ["--model", "register"], "not recognised"),
        (TXN % '["sned", 1, 7]', ["--model", "kafka"], "but no ('sned', 1, 7)"),
        (TXN % '["poll", {"2": 5}]', ["--model", "kafka"], "but no ('poll', (('2', 5),))"),
        (TXN.replace("txn", "commit") % "7", ["--model", "kafka"], "not a map of partitions to offsets"),
    ],
)
def test_what_is_wrong_is_one_line_and_exit_code_2(tmp_path: Path, text: str, options: list[str], words: str) -> None:
    code, output = run(tmp_path, text, *options)
    assert code == 2
    assert words in output
    assert len(output.strip().splitlines()) == 1


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("model", models())
def test_every_model_can_be_named(tmp_path: Path, model: str) -> None:
    """On a history that it may not understand: it is judged, or refused with one line."""
    code, output = run(tmp_path, WRITE + READ, "--model", model)
    assert code in (0, 1) or len(output.strip().splitlines()) == 1


HOSTILE = """{"client": 1, "key": "\\u001b[31mk\\n", "f": "write", "value": "a\\u0007", "call": 1, "return": 2}
{"client": 2, "key": "\\u001b[31mk\\n", "f": "read", "value": "<b>\\u001b[2J\\u0000", "call": 3, "return": 4}
"""


def test_control_characters_and_markup_are_shown_as_text(tmp_path: Path) -> None:
    _, output = run(tmp_path, HOSTILE, "--model", "register", "--svg", str(tmp_path / "a.svg"))
    assert all(mark.isprintable() or mark == "\n" for mark in output)
    assert "\\x1b[31mk\\n: operation 1" in output
    drawn = ElementTree.fromstring((tmp_path / "a.svg").read_text())
    assert "read <b>\\x1b[2J\\x00" in [text.text for text in drawn.iter() if text.tag.endswith("text")]


@pytest.mark.parametrize(
    ("text", "options", "note"),
    [
        (ZERO, [], "objects start empty; if they start with 0, give --initial 0"),
        (ZERO.replace(": 0,", ': "",'), [], "if they start with an empty string, give --initial ''"),
        (ZERO.replace(": 0,", ': 0, "nod": 1,'), ["--initial", "0"], "fields that are not known were left out: nod"),
        (
            WRITE + WRITE.replace("write", "cas").replace('1, "call": 0', '[1, 2], "type": "fail", "call": 5'),
            [],
            "failed compares were left out; --failed observed",
        ),
    ],
)
def test_what_was_assumed_is_said_with_the_option_that_changes_it(
    tmp_path: Path, text: str, options: list[str], note: str
) -> None:
    told, of_one_client = answer(tmp_path, text, "--model", "cas-register", *options)["notes"]
    assert "one client" in of_one_client
    assert note in told


def test_an_operation_is_named_by_its_line(tmp_path: Path) -> None:
    found = answer(tmp_path, "\n" + WRITE + "# later\n" + STALE, "--model", "register")
    assert [one["line"] for one in found["anomalies"]["not-linearizable"][0]["window"]] == [2, 4]
    code, output = run(tmp_path, "\n" + WRITE, "--model", "queue")
    assert (code, "history.jsonl:2: queue knows enqueue, dequeue, drain, but no 'write'" in output) == (2, True)


def test_a_folder_of_jepsens_store_is_its_history(tmp_path: Path) -> None:
    (tmp_path / "history.edn").write_text("{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read}\n")
    done = CliRunner().invoke(check, [str(tmp_path), "--model", "register", "--json"])
    assert json.loads(done.output)["ops"] == 1


def test_standard_input_and_pipes(tmp_path: Path) -> None:
    piped = CliRunner().invoke(check, ["-", "--model", "register", "--json"], input=WRITE + READ)
    assert json.loads(piped.output)["valid"] is True
    os.mkfifo(tmp_path / "pipe")
    writer = threading.Thread(target=(tmp_path / "pipe").write_text, args=(WRITE + STALE,))
    writer.start()
    named = CliRunner().invoke(check, [str(tmp_path / "pipe"), "--model", "register", "--json"])
    writer.join()
    assert json.loads(named.output)["valid"] is False


@pytest.mark.costly
def test_the_time_that_reading_takes_counts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checking, "read_history", lambda *_, **__: time.sleep(600))
    found = answer(tmp_path, WRITE, "--model", "register", "--timeout", "10ms")
    assert (found["valid"], found["explanation"]) == (
        "unknown",
        "time was up before its end was read; raise --timeout",
    )


def test_memory_that_gives_out_is_told_in_one_line(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def short(*_: Any) -> None:
        raise MemoryError

    monkeypatch.setattr(checking.foreign, "judge", short)
    found = answer(tmp_path, WRITE, "--model", "register")
    assert (found["valid"], found["explanation"]) == ("unknown", "memory was not enough to check 1 operation")


OWN = """
from splitbrain.experiments.measure.checkers.linearizable.models import REFUSED

class Toggle:
    functions = ("flip", "look")
    initial = False

    def step(self, state, function, value, result, outcome):
        if function == "flip":
            return not state
        return state if result == state else REFUSED
"""


def test_a_model_of_ones_own_judges_a_file(tmp_path: Path) -> None:
    (tmp_path / "toggle.py").write_text(OWN)
    flip = '{"client": 1, "f": "flip", "call": 0, "return": 5}\n'
    look = '{"client": 1, "f": "look", "value": true, "call": 10, "return": 15}\n'
    named = f"{tmp_path}/toggle.py:Toggle"
    assert answer(tmp_path, flip + look, "--model", named)["valid"] is True
    assert (
        answer(tmp_path, flip + flip.replace("0,", "6,").replace("5}", "7}") + look, "--model", named)["valid"] is False
    )


def test_a_model_of_ones_own_that_fails_is_told_in_one_line(tmp_path: Path) -> None:
    (tmp_path / "toggle.py").write_text(OWN.replace("not state", "state + unheard_of"))
    code, output = run(
        tmp_path, '{"client": 1, "f": "flip", "call": 0, "return": 5}\n', "--model", f"{tmp_path}/toggle.py:Toggle"
    )
    assert code == 2
    assert "NameError" in output
    assert len(output.strip().splitlines()) == 1


SKEW = """{"client": 1, "f": "txn", "value": [["r", "x", null], ["append", "y", 1]], "call": 0, "return": 5}
{"client": 2, "f": "txn", "value": [["r", "y", null], ["append", "x", 1]], "call": 1, "return": 6}
"""


def test_transactions_are_judged_by_one_level_and_the_next_one_is_named(tmp_path: Path) -> None:
    found = answer(tmp_path, SKEW, "--model", "list-append", "--consistency", "snapshot-isolation")
    assert (found["valid"], found["consistency"], found["breaks"]) == (True, "snapshot-isolation", ["repeatable-read"])
    assert found["broken_by"]["operations"] == [0, 1]
    found = answer(tmp_path, SKEW, "--model", "list-append", "--consistency", "PL-3")
    assert (found["valid"], found["consistency"]) == (False, "serializable")
    code, output = run(tmp_path, SKEW, "--model", "list-append", "--svg", str(tmp_path / "a.svg"))
    assert (code, "txn 0 in line 1, txn 1 in line 2" in output) == (1, True)
    assert "txn 1: y=nil x+1" in (tmp_path / "a.svg").read_text()


@pytest.mark.parametrize(
    ("model", "level", "words"),
    [
        ("list-append", "serialisable", "did you mean 'serializable'"),
        ("register", "serializable", "--consistency goes with list-append"),
    ],
)
def test_a_level_that_can_not_be_judged_is_refused(tmp_path: Path, model: str, level: str, words: str) -> None:
    code, output = run(tmp_path, SKEW, "--model", model, "--consistency", level)
    assert (code, words in output) == (2, True)


def test_within_is_the_bound_of_a_model_that_has_one(tmp_path: Path) -> None:
    differing = WRITE + READ + STALE.replace('"client": 2', '"client": 3')
    too_soon = answer(tmp_path, differing, "--model", "convergence")
    assert too_soon["valid"] == "unknown"
    assert "--within" in too_soon["notes"][0]
    assert answer(tmp_path, differing, "--model", "convergence", "--within", "0s")["valid"] is False
    assert answer(tmp_path, differing, "--model", "staleness")["valid"] is False
    assert answer(tmp_path, differing, "--model", "staleness", "--within", "1ms")["valid"] is True


@pytest.mark.parametrize(
    ("model", "within", "says"),
    [("register", "1s", "--within goes with convergence and staleness"), ("staleness", "soon", "a time such as")],
)
def test_a_bound_that_does_not_fit_is_refused(tmp_path: Path, model: str, within: str, says: str) -> None:
    code, output = run(tmp_path, WRITE + READ, "--model", model, "--within", within)
    assert code == 2
    assert says in output


@pytest.mark.costly
def test_within_replaces_the_bounds_of_the_checkers_of_a_run(tmp_path: Path) -> None:
    store = tmp_path / "runs"
    splitbrain("run", write(tmp_path), store=store)
    assert "no checker of this run has a time bound" in splitbrain("check", "@last", "--within", "1s", store=store).err
    splitbrain("run", write(tmp_path, SMALL.replace("[linearizable]", "[{liveness: {within: 30s}}]")), store=store)
    assert splitbrain("check", "@last", store=store).code == 1, "the run ends too soon to tell"
    assert splitbrain("check", "@last", "--within", "800ms", store=store).code == 0


@pytest.mark.parametrize("model", ["sequential", "linearizable"])
def test_initial_values_by_key_are_refused_where_all_keys_have_one(tmp_path: Path, model: str) -> None:
    code, output = run(tmp_path, WRITE + ZERO, "--model", model, "--initial", '{"b": 0}')
    assert (code, "one --initial value for all keys" in output) == (2, True)
    assert answer(tmp_path, WRITE + ZERO, "--model", model, "--initial", "0")["valid"] is True


@pytest.mark.parametrize("nothing", ["{}", "null"])
def test_a_bank_that_has_lost_all_accounts_is_invalid(tmp_path: Path, nothing: str) -> None:
    read = '{"client": 1, "f": "read", "value": %s, "call": %d, "return": %d}\n'
    full, empty = read % ('{"a": 4, "b": 6}', 0, 1), read % (nothing, 2, 3)
    assert answer(tmp_path, full + empty, "--model", "bank")["valid"] is False
    assert answer(tmp_path, empty, "--model", "bank", "--initial", "10")["valid"] is False
    assert answer(tmp_path, empty, "--model", "bank")["valid"] == "unknown"


VALUES = ("true", "false", "0", "1", "2", "[true]", "[1]", "[true, 1]")


@pytest.mark.costly
@pytest.mark.parametrize("other", ["null", "true", "1"])
@pytest.mark.parametrize("initial", VALUES)
@pytest.mark.sampled(every=4)
def test_an_initial_value_equals_a_read_only_if_their_json_is_equal(tmp_path, initial, other):
    later = {"client": 1, "f": "write", "value": json.loads(other), "call": 20, "return": 25}
    for seen in VALUES:
        history = [{"client": 2, "f": "read", "value": json.loads(seen), "call": 10, "return": 15}, later]
        text = "\n".join(map(json.dumps, history))
        assert answer(tmp_path, text, "--model", "register", "--initial", initial)["valid"] is (seen == initial)
        assert check_from_python(history, "register", initial=json.loads(initial)).valid is (seen == initial)
