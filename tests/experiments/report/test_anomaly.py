"""A failed check names its anomaly, and then lists the operations that show it."""

from itertools import permutations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import splitbrain
from support.histories.made import MS, recording

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of, anomaly_lines, lines_of
from splitbrain.experiments.results.anomalies.wrong_reads import wrong_read
from splitbrain.experiments.results.opening import find_run


def at(time_ms, function, value=None, *, process=0, for_ms=1, outcome="ok"):
    """An operation on k. `value` is the result of a read."""
    is_read, end_ns = function in ("read", "get"), (time_ms + for_ms) * MS
    return Operation(
        process=process, node=3, workload="w", function=function, outcome=outcome, server=2,
        key="" if function == "txn" else "k",
        value=None if is_read else value, result=value if is_read or function == "txn" else None,
        intended_ns=time_ms * MS, invoke_ns=time_ms * MS, ended_ns=end_ns,
        return_ns=None if outcome == "info" else end_ns,
    )  # fmt: skip


def lines(check, *history, **fields):
    run = recording(list(history), **fields)
    return lines_of(anomalies_of({check: CHECKERS[check](run)}, run)[check])


def test_an_old_value_is_shown_with_the_writes_that_explain_it():
    assert lines("linearizable", at(6, "write", 1), at(90, "write", 2), at(124, "read", 1, process=1)) == [
        "Not linearizable: a read of k returned an old value.",
        "    6 ms   us-east-1  wrote 1",
        "   90 ms   us-east-1  wrote 2",
        "  124 ms > us-east-1  read 1, from n3",
    ]


SLOW = {"process": 5, "for_ms": 100}
READS = {
    "missed a write": ("kv", at(0, "write", 1), at(9, "read")),
    "returned an old value": ("kv", at(0, "write", 1), at(2, "write", 2, **SLOW), at(5, "read", 2), at(9, "read", 1)),
    "returned a value that nobody had written": ("kv", at(0, "write", 1), at(5, "read", 7), at(9, "write", 7)),
    "returned a value whose write had failed": ("kv", at(0, "write", 1, outcome="fail"), at(5, "read", 1)),
    "missed an acknowledged write": ("kv", at(0, "append", 1), at(2, "append", 2), at(5, "read", (1,))),
    "missed a value that an earlier read returned": (
        "linearizable-set", at(0, "add", 1, **SLOW), at(5, "read", (1,)), at(9, "read", ()),
    ),
}  # fmt: skip


@pytest.mark.parametrize("words", READS)
def test_what_is_wrong_with_a_read(words):
    model, *history = READS[words]
    assert lines("linearizable", *history, models={"w": model})[0] == f"Not linearizable: a read of k {words}."


def test_the_steps_of_transactions_count_as_operations():
    history = at(0, "txn", (("append", "k", 1), ("append", "y", 2))), at(5, "txn", (("r", "k", ()),), process=1)
    assert lines("linearizable", *history, models={"w": "list-append"}) == [
        "Not linearizable: a read of k missed an acknowledged write.",
        "  0 ms   us-east-1  appended 1",
        "  5 ms > us-east-1  read nothing, from n3",
    ]


def test_a_set_with_removals_gets_no_claim_of_a_missed_write():
    history = at(0, "add", 1), at(2, "remove", 1), at(4, "read", (1,))
    title = lines("linearizable", *history, models={"w": "linearizable-set"})[0]
    assert title == "Not linearizable: no order of the operations on k fits their results."


def is_linearizable(history):
    """By brute force."""
    for order in permutations(history):
        value, fits = None, True
        for index, operation in enumerate(order):
            fits &= not any(later.return_ns < operation.invoke_ns for later in order[index + 1 :])
            fits &= operation.function == "write" or operation.result == value
            value = operation.value if operation.function == "write" else value
        if fits:
            return True
    return False


STEPS = st.tuples(st.integers(0, 12), st.sampled_from(["read", "write"]), st.integers(1, 3), st.integers(1, 5))


@given(st.lists(STEPS, max_size=4), st.sampled_from([None, 1, 2]))
def test_no_read_of_a_linearizable_history_is_called_wrong(steps, result):
    others = [at(time_ms, function, value, for_ms=for_ms) for time_ms, function, value, for_ms in sorted(steps)]
    read = at(12, "read", result)
    assert wrong_read(read, others, 0) is None or not is_linearizable([*others, read])


def test_a_session_guarantee_names_the_clients():
    assert lines("read-your-writes", at(0, "write", 1, process=4), at(5, "read", process=4)) == [
        "read-your-writes failed: a client did not read its own write.",
        "  0 ms   us-east-1, client 4  wrote 1",
        "  5 ms > us-east-1, client 4  read nothing, from n3",
    ]


def test_no_transaction_of_a_cycle_is_marked():
    first = at(0, "txn", (("r", "x", None), ("w", "y", 1)), for_ms=5)
    second = at(1, "txn", (("r", "y", None), ("w", "x", 1)), for_ms=5, process=1)
    assert lines("serializable", first, second) == [
        "Not serializable: write skew (G2-item).",
        "  0 ms   us-east-1  read x=nothing; wrote y=1",
        "  1 ms   us-east-1  read y=nothing; wrote x=1",
    ]


def test_two_leaders_are_shown_with_their_elections():
    events = [Observed(node * 1_000 * MS, node, RoleChanged("leader", 2)) for node in (1, 2)]
    assert lines("election-safety", events=events) == [
        "election-safety failed: term 2 had two leaders.",
        "  1.000 s   us-east-1  n2 became leader",
        "  2.000 s > eu-west-1  n3 became leader",
    ]


def test_a_check_of_the_user_keeps_its_words_and_fits_the_screen():
    history = [at(index, "read", "\x1b" + "long" * 50) for index in range(30)]
    violation = Violation.of(history, *range(30), property="lost", text="the card was charged twice " * 30)
    verdict = Verdict(valid=False, checked=1, violations=(violation,))
    shown = lines_of(anomalies_of({"mine": verdict}, recording(history))["mine"])
    assert shown[0].startswith("mine failed: the card was charged twice")
    assert any("29 ms >" in line for line in shown)
    assert (len(shown) <= 7, max(map(len, shown)) <= 80, "\x1b" in "".join(shown)) == (True, True, False)


@pytest.mark.costly
def test_a_run_shows_the_same_anomaly_from_its_summary_its_record_and_its_evidence(tmp_path):
    splitbrain(
        "run", "raft-vs-dynamo", "--variant", "dynamo", "--set", "chaos=[]", "--set", "duration=6s", store=tmp_path
    )
    stored = find_run(tmp_path, "@last")
    shown = anomaly_lines(stored, "linearizable")
    assert shown[0].endswith("missed an acknowledged write.")
    assert "\n".join(shown) in splitbrain("check", "@last", store=tmp_path).out
    verdict = stored.summary.verdicts["linearizable"]
    for older in (verdict, replace(verdict, violations=())):
        summary = replace(stored.summary, anomalies={}, verdicts={"linearizable": older})
        assert anomaly_lines(replace(stored, summary=summary), "linearizable") == shown


@pytest.mark.parametrize(
    ("check", "write", "result", "words"),
    [
        ("set", at(0, "add", 0), ("0",), 'the string "0" for the number 0'),
        ("set-full", at(0, "add", 1), ("1",), 'the string "1" for the number 1'),
        ("linearizable", at(0, "append", 1), ("1",), 'the string "1" for the number 1'),
        ("linearizable", at(0, "write", "1"), 1, 'the number 1 for the string "1"'),
    ],
)
def test_a_value_that_comes_back_with_another_type_is_named_with_both(check, write, result, words):
    assert lines(check, write, at(9, "read", result))[0].endswith(f"a read of k returned {words}.")


def test_a_loss_is_no_change_of_type_if_both_values_were_written():
    history = at(0, "add", "1"), at(2, "add", 1), at(9, "read", ("1",))
    assert lines("set", *history)[0] == "set failed: a write to k was lost."
