"""A call that fails for long without a fault makes a verdict invalid that would otherwise be unknown."""

import pytest

from splitbrain.actors.errors import outcome_of
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, ServiceInfo

END_S = 60
SERVICES = Topology.of({"front": ["r"], "back": ["r"]}, [("r", "front")])
UNFINISHED = {  # checker -> the call that would finish the work, a write, and a read that lacks a part of it
    "transfers-kept": ("do", "transfer", (("a", -4), ("b", 4)), "timed-out", (("a", 96), ("b", 100))),
    "events-told": ("take", "add", 7, None, ((7,), ())),
    "delivered": ("take", "send", 7, None, ()),
}


def operation(at_s, function, *, value=None, error=None, result=None):
    at_ns, outcome = at_s * SECOND, outcome_of(error)
    return Operation(
        process=at_s, node=2, workload="w", function=function, key="k", value=value, intended_ns=at_ns, invoke_ns=at_ns,
        return_ns=None if outcome == "info" else at_ns + MS, outcome=outcome, result=result, error=error,
        ended_ns=at_ns + MS,
    )  # fmt: skip


def attempts(function, times_s, error="failed: forgotten"):
    for at_s in times_s:
        yield Observed(at_s * SECOND + 1, 0, CallBegan(9, -1, 0, "back", function, "k", None))
        yield Observed(at_s * SECOND + MS, 0, CallEnded(9, outcome_of(error), None, error))


def verdict(checker, events, *, reads=None, healed_s=1, timeout_s=1):
    _, write, value, error, shown = UNFINISHED[checker]
    reads = reads or [operation(END_S - 1, "read", result=shown)]
    fault = FaultRecord(
        number=0, fault="loss", planned_ns=0, injected_ns=0, healed_ns=healed_s * SECOND, nodes=(1,), detail=""
    )
    run = Recording(
        topology=SERVICES, duration_ns=END_S * SECOND, warm_up_ns=0, end_ns=END_S * SECOND, events=list(events),
        history=[operation(0, write, value=value, error=error), *reads], faults=[fault], skipped=[],
        traffic=Traffic(0, 0, 0, 0),
        known_of={"front": ServiceInfo((), (CallBegan, CallEnded), longest_timeout_ns=timeout_s * SECOND)},
    )  # fmt: skip
    return CHECKERS[checker](run)


@pytest.mark.parametrize("checker", UNFINISHED)
def test_a_call_that_fails_to_the_end_is_named(checker):
    function = UNFINISHED[checker][0]
    found = verdict(checker, attempts(function, range(END_S)))
    assert found.valid is False
    assert f"{function} 'k' at back has failed for 58.0 s without any fault" in found.reason
    assert "too early" not in found.reason
    (violation,) = found.violations
    assert (violation.text, bool(violation.operations), found.suspected) == (found.reason, True, None)


@pytest.mark.parametrize("checker", UNFINISHED)
def test_it_is_too_soon_after_a_short_time_a_fault_a_long_timeout_or_an_answer(checker):
    function = UNFINISHED[checker][0]
    always = list(attempts(function, range(END_S)))
    assert verdict(checker, attempts(function, range(END_S - 5, END_S))).valid == "unknown"
    assert verdict(checker, always, healed_s=END_S - 5).valid == "unknown"
    assert verdict(checker, always, timeout_s=30).valid == "unknown"
    assert verdict(checker, [*always[:-2], *attempts(function, [END_S - 1], None)]).valid == "unknown"


def test_a_call_that_never_ends_is_stuck_too():
    began, _ = attempts("do", [0])
    assert verdict("transfers-kept", [began]).valid is False


def test_reads_that_fail_to_the_end_do_not_leave_an_early_one_too_soon():
    early = operation(2, "read", result=UNFINISHED["transfers-kept"][-1])
    later = [operation(at_s, "read", error="timed-out") for at_s in range(3, END_S)]
    assert verdict("transfers-kept", [], reads=[early], healed_s=2).valid == "unknown"
    assert verdict("transfers-kept", [], reads=[early, *later], healed_s=2).valid is False
