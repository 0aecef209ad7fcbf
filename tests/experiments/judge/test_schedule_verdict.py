"""What is said of operators' commands that the servers did not obey."""

from typing import Any

import msgspec
import pytest

from splitbrain.actors.message import Event
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.cluster.journal import CommandGiven, NodeStarted, NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.commands import commands, undone_commands
from splitbrain.experiments.measure.recording import Observed, Recording
from splitbrain.experiments.results.judge.schedule import schedule_verdict
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

GIVEN = (5, -1, CommandGiven(0, "add_node", "n3 joins"))
BACK = (9, -1, CommandGiven(1, "add_node", "n3 joins", takes_back=0))
BUSY = CommandRefused(0, "n2 changes its place")


def recording(*told: tuple[int, int, Event], **more: Any) -> Recording:
    """A run in which these events were seen: (at s, node, event)."""
    return Recording(
        topology=Topology(("lan",) * 4, 3), duration_ns=10**10, warm_up_ns=0, end_ns=10**10, history=[],
        events=[Observed(at_s * 10**9, node, event) for at_s, node, event in told], faults=[], skipped=[],
        traffic=Traffic(sent=1, dropped=0, delivered=1, bytes=0), **more,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("told", "said"),
    [
        ([], "was not done by the end of the run"),
        ([(6, 0, BUSY)], "was refused by n1: n2 changes its place"),
        ([(6, 0, BUSY), (7, 2, CommandDone(0))], None),  # who refused was asked again, or another one did it
        ([(6, 2, CommandDone(0)), (7, 0, BUSY)], None),
        ([BACK, (10, 2, CommandDone(1))], "was taken back at 9 s, before it was done"),
        ([(6, 2, CommandDone(0)), BACK, (10, 2, CommandDone(1))], None),
    ],
)
def test_a_command_is_done_or_the_schedule_is_unknown_and_says_why(told: list[Any], said: str | None) -> None:
    verdict = schedule_verdict(recording(GIVEN, *told))
    if said is None:
        assert verdict is None
    else:
        assert verdict is not None
        assert verdict.valid == "unknown"
        assert verdict.reason.startswith(f"add_node at 5 s (n3 joins) {said}; ")
        assert ("give it time" in verdict.reason) == ("by the end of the run" in said)
        assert "allow_empty: true" in verdict.reason


def test_what_may_fail_is_told_and_not_held_against_the_run() -> None:
    allowed = (5, -1, msgspec.structs.replace(GIVEN[2], may_fail=True))
    assert schedule_verdict(recording(allowed)) is None
    assert [one.may_be for one in undone_commands(recording(allowed))] == [True]


def test_a_system_that_tells_nothing_of_commands_is_not_judged_by_them() -> None:
    assert schedule_verdict(recording(GIVEN, system_events=())) is None
    assert schedule_verdict(recording(GIVEN, system_events=(CommandDone, CommandRefused))) is not None


@pytest.mark.parametrize(("down", "valid"), [((), False), ((0, 1), False), ((0, 1, 2), "unknown")])
def test_a_command_that_no_server_could_hear_is_held_against_nobody(down: tuple[int, ...], valid: bool | str) -> None:
    """All that are down when it is given are back a second later, and run for long."""
    stopped = [(4, node, NodeStopped()) for node in down]
    started = [(6, node, NodeStarted(1, "sim")) for node in down]
    assert commands(recording(*stopped, GIVEN, *started), within_ns=10**9).valid == valid


@pytest.mark.parametrize(
    ("step", "refusing", "valid"), [("members", 3, False), ("members", 2, True), ("add_node", 3, True)]
)
def test_what_all_servers_refused_is_not_done_unless_it_is_sent_again(step: str, refusing: int, valid: bool) -> None:
    refused = [(6, node, BUSY) for node in range(refusing)]
    assert commands(recording((5, -1, CommandGiven(0, step, "")), *refused, (7, 0, CommandDone(0)))).valid is valid


@pytest.mark.costly
@pytest.mark.parametrize(
    ("settings", "valid", "reason"),
    [({}, True, ""), ({"mutant": "waits-for-the-dead"}, False, "not done"), ({"detector": "none"}, True, "refused")],
)
def test_a_dead_server_that_is_removed_holds_up_no_command(settings: Any, valid: bool, reason: str) -> None:
    """The last heal brings it back, and then anything gets done."""
    steps = [("1s", "crash", "n2"), ("1500ms", "remove_node", "n3"), ("2s", "remove_node", "n2")]
    quick = {"probe_every": "100ms", "probe_timeout": "40ms", "ring_delay": "100ms"}
    plan = plan_of(
        {
            "name": "dead",
            "cluster": {"nodes": 6},
            "system": {"dynamo": quick | settings},
            "workload": {"siblings": {"rate": "2/s"}},
            "duration": "8s",
            "chaos": [{"at": at, step: {"nodes": node}, "max_affected": "all"} for at, step, node in steps],
        }
    )
    run = run_in_memory(plan, controller_of(plan)).recording
    verdict = commands(run, within_ns=5 * 10**9)
    assert verdict.valid is valid
    assert reason in " ".join((verdict.reason, *(one.text for one in undone_commands(run))))


AGAIN = (6, 0, CommandRefused(0, "its leader was replaced; ask again"))


@pytest.mark.parametrize(
    ("told", "valid"),
    [
        ([GIVEN, AGAIN], False),
        ([GIVEN, AGAIN, (7, 1, CommandDone(0))], True),
        ([GIVEN, AGAIN, (7, 1, BUSY)], True),
        ([GIVEN, AGAIN, (9, *AGAIN[1:])], True),  # the answer to a late copy
        ([GIVEN, AGAIN, BACK, (9, 1, CommandDone(1))], True),
        ([(5, -1, CommandGiven(0, "members", "voters n1")), AGAIN], True),  # it is sent once
    ],
)
def test_a_command_that_is_sent_again_as_asked_needs_another_answer(told: list[Any], valid: bool) -> None:
    assert commands(recording(*told), within_ns=2 * 10**9).valid is valid
