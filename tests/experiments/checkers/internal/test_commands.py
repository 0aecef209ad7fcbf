"""The checker `commands`: a command that was saved ends, and a forced quorum that is reported as done holds."""

from collections.abc import Sequence
from typing import Any

import pytest

from splitbrain.actors.events.logs import MembersChanged, QuorumForced
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.operator import TEMPORARY_SUFFIX, CommandDone, CommandRefused, CommandSaved
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import CommandGiven, NodeStarted, NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.commands import commands
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording
from splitbrain.experiments.run.trial import try_document

MS = 1_000_000
ALL = (0, 1, 2)
Told = tuple[int, NodeId, Event]  # at ms, by whom, what


def recording(told: Sequence[Told], faults: Sequence[FaultRecord], **more: Any) -> Recording:
    events = [Observed(at_ms * MS, node, event) for at_ms, node, event in sorted(told, key=lambda one: one[0])]
    return Recording(
        topology=Topology(("lan",) * 4, 3), duration_ns=10**10, warm_up_ns=0, end_ns=10**10, history=[], events=events,
        faults=list(faults), skipped=[], traffic=Traffic(sent=1, dropped=0, delivered=1, bytes=0), **more,
    )  # fmt: skip


def fault(name: str, nodes: tuple[NodeId, ...]) -> FaultRecord:
    return FaultRecord(
        number=0, fault=name, planned_ns=MS, injected_ns=MS, healed_ns=200 * MS, nodes=nodes, detail="in words"
    )


SAVED = (2, 0, CommandSaved(0))


@pytest.mark.parametrize(
    ("told", "faults", "valid"),
    [
        ([SAVED], [], False),
        ([], [], "unknown"),  # it was lost, or the run is of a release without the event
        ([(2, 0, CommandSaved(1))], [], "unknown"),
        ([SAVED, (300, 0, CommandDone(0))], [], True),
        ([SAVED, (300, 1, CommandRefused(0, "no"))], [], True),
        ([SAVED], [fault("wipe", (0,))], "unknown"),
        ([SAVED], [fault("lost_writes", (0,))], "unknown"),
        ([SAVED], [fault("wipe", (1,))], False),
    ],
)
def test_a_command_that_was_saved_ends_though_all_servers_crash(told: Any, faults: Any, valid: bool | str) -> None:
    stopped = [(100, node, NodeStopped()) for node in ALL]
    started = [(200, node, NodeStarted(1, "sim")) for node in ALL]
    run = recording([(1, -1, CommandGiven(0, "members", "voters n1")), *stopped, *started, *told], faults)
    assert commands(run, within_ns=10**9).valid == valid


def changed(at_ms: int, voters: tuple[NodeId, ...], **more: Any) -> Told:
    return at_ms, 2, MembersChanged(1, 2, Configuration(ALL), Configuration(voters, **more))


FORCED = (2, 1, QuorumForced((1, 2), 1, 1))


@pytest.mark.parametrize(
    ("told", "known", "valid"),
    [
        ([FORCED], {}, False),
        ([FORCED, changed(400, (1, 2))], {}, True),
        ([FORCED, changed(400, (1, 2), learners=(0,)), changed(450, (2,))], {}, True),  # a later command came soon
        ([FORCED, changed(400, (2,))], {}, False),
        ([FORCED, changed(400, (1, 2), outgoing=ALL)], {}, False),
        ([FORCED, changed(600, (1, 2))], {}, False),
        ([FORCED, changed(600, (1, 2))], {"clock_bound_ns": 100 * MS}, True),
        ([FORCED], {"deciders": (1, 2)}, True),  # they were the voters anyway
        ([FORCED], {"deciders": None}, True),
        ([], {}, True),  # only the history was recorded
    ],
)
def test_a_forced_quorum_is_done_only_when_its_servers_vote(told: Any, known: Any, valid: bool) -> None:
    story = [(1, -1, CommandGiven(0, "force_quorum", "in words")), (500, 1, CommandDone(0)), *told]
    verdict = commands(recording(story, [fault("force_quorum", (1, 2))], **{"deciders": ALL, **known}))
    assert verdict.valid is valid
    assert valid or verdict.reason.endswith("as done by n2 at 0.5 s, but n2,n3 had not become the voters")


def accusations(steps: list[dict[str, Any]], seeds: range, **settings: Any) -> list[str]:
    """What `commands` holds against runs of three servers."""
    document = {
        "name": "commanded",
        "cluster": {"nodes": 3, "fsync": "10ms"},
        "system": {"raft": settings},
        "workload": {"register": {"rate": "1/s"}},
        "duration": "4s",
        "chaos": steps,
        "check": [{"commands": {"within": "1500ms"}}],
    }
    return [reason for seed in seeds for reason in try_document(document, seed, with_digest=False).reasons.values()]


@pytest.mark.costly
def test_a_server_that_reports_an_end_only_once_is_accused() -> None:
    """The leader alone gets a command, and crashes while it saves the end."""
    steps = [
        {"at": "1s", "crash": {"nodes": "not leader"}, "for": "2ms", "max_affected": "all"},
        {"at": "1001ms", "members": {"voters": "not leader"}},
        {"at": "1025ms", "crash": {"nodes": "leader"}, "for": "10ms"},
    ]
    assert "was not done" in " ".join(accusations(steps, range(8), mutant="reports-once"))
    assert not accusations(steps, range(8))


def test_a_server_that_takes_its_own_members_for_the_committed_ones_is_accused() -> None:
    """n3 misses the command, and is elected while the others restart."""
    restart = {"restart": {"nodes": "not n3", "down": "10ms"}, "max_affected": "all"}
    steps = [
        {"at": "999ms", "crash": {"nodes": "n3"}, "for": "10ms"},
        {"at": "1s", "force_quorum": {"nodes": ["n2", "n3"]}},
        {"at": "1s", "repeat": 6, "sequence": [{"wait": "100ms"}, restart]},
    ]
    assert "had not become the voters" in " ".join(accusations(steps, range(4), mutant="done-if-forced-here"))
    assert not accusations(steps, range(4))


def given(number: int, step: str, takes_back: int = -1) -> Told:
    return (1 + number, -1, CommandGiven(number, step, "in words", takes_back))


ADD, REMOVE, REPLACE = (given(0, step) for step in ("add_node", "remove_node", "replace_node"))
DONE, LEFT, NORMAL = (10, 0, CommandDone(0)), (20, 0, PlaceChanged("left")), (30, 0, PlaceChanged("normal"))


@pytest.mark.parametrize(
    ("told", "is_accused"),
    [
        ([ADD, DONE, LEFT], True),
        ([REMOVE, DONE, NORMAL], True),
        ([REPLACE, DONE, NORMAL], True),
        ([REPLACE, (10, 1, CommandDone(0)), (20, 1, PlaceChanged("left"))], True),
        ([REMOVE, given(1, "remove_node", takes_back=0), (10, 0, CommandDone(1)), LEFT], True),
        ([REMOVE, (10, 1, CommandDone(0)), NORMAL], True),  # it has missed the command
        ([REMOVE, (10, 1, CommandDone(0)), NORMAL, (40, 0, NodeStopped()), (50, 0, NodeStarted(1, "sim"))], False),
        ([REMOVE, (10, 1, CommandDone(0)), (15, 0, CommandRefused(0, "no")), NORMAL], False),
        ([ADD, DONE], False),  # a run without the event
        ([REMOVE, DONE, LEFT], False),
        ([REPLACE, DONE, LEFT], False),
        ([ADD, DONE, LEFT, NORMAL], False),
        ([ADD, DONE, LEFT, (40, 0, CommandDone(0))], False),  # a crash swallowed the event of its return
        ([ADD, DONE, LEFT, (40, 0, CommandRefused(0, "no"))], False),
        ([ADD, DONE, (9500, 0, PlaceChanged("leaving"))], False),  # it may still step back
        ([ADD, DONE, (9500, 0, PlaceChanged("left"))], True),  # all have had time to hear that it is to stay
        ([ADD, (5, 0, CommandRefused(0, f"busy{TEMPORARY_SUFFIX}")), DONE, (9500, 0, PlaceChanged("left"))], True),
        ([ADD, DONE, LEFT, (50, 2, NodeStopped())], False),  # its return may wait for that server
        ([ADD, given(1, "remove_node"), DONE, LEFT, (20, 0, CommandDone(1))], False),
        ([REPLACE, given(1, "remove_node"), (10, 1, CommandDone(0)), (20, 1, PlaceChanged("left")),
          (20, 0, CommandDone(1))], False),
    ],
)  # fmt: skip
def test_a_server_keeps_the_place_that_it_reported_as_done(told: list[Told], is_accused: bool) -> None:
    faults = [fault("add_node", (0,)), fault("remove_node", (0,)), fault("replace_node", (0, 1))]
    assert (commands(recording(told, faults), within_ns=10**9).valid is False) is is_accused


def test_a_command_counts_although_servers_answer_before_it_is_recorded() -> None:
    refusals = [(2, node, CommandRefused(0, "no")) for node in ALL]
    run = recording([*refusals, (3, 0, CommandDone(0)), (4, -1, CommandGiven(0, "members", "voters n1"))], [])
    assert commands(run, within_ns=10**9).valid is False
