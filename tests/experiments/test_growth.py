"""Judging and measuring take work in proportion to the run: nothing scans all of it for each fault, key or request."""

from collections.abc import Callable
from functools import partial

import pytest
from support.growth import grown, lines_run
from support.histories.atomic_registers import register_history

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.events.logs import Committed, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.events.members import HealthChanged, PlaceChanged
from splitbrain.actors.events.regions import RegionMarked
from splitbrain.actors.events.replicas import Background
from splitbrain.actors.history import CallBegan, CallEnded, Operation, Retried
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.cluster.journal import NodeStarted, NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.duplicated_requests import with_doubts
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import judge_siblings
from splitbrain.experiments.measure.checkers.history.all_sessions import all_sessions
from splitbrain.experiments.measure.checkers.internal.failure_detector import failure_detector
from splitbrain.experiments.measure.checkers.internal.liveness import stable_leader
from splitbrain.experiments.measure.checkers.internal.raft_quorums import in_force
from splitbrain.experiments.measure.checkers.internal.raft_safety import raft_safety
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.models import model_named
from splitbrain.experiments.measure.checkers.linearizable.objects import object_history
from splitbrain.experiments.measure.checkers.linearizable.windows import Windows, seen_unknown
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.recovery import recoveries
from splitbrain.experiments.measure.metrics.sample import Sample
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, Unsent
from splitbrain.experiments.measure.recording.error_replies import uncaught
from splitbrain.experiments.measure.recording.fault_hits import hits
from splitbrain.experiments.measure.recording.recording import HeldEvents
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.windows import fault_spans, windows_of
from splitbrain.experiments.tools.debug.diagnosis.spike import Spike

TOPOLOGY = Topology(("us-east-1", "eu-west-1", "eu-west-1", "us-east-1"), 3)
CLIENT, ROUND_NS = 3, 10 * SECOND
VOTERS = Configuration((0, 1, 2))
FEW, MANY = 10, 40  # rounds


def operation(at_ns: int, function: str, value=None, **fields) -> Operation:
    times = {"intended_ns": at_ns, "invoke_ns": at_ns, "return_ns": at_ns + MS, "ended_ns": at_ns + MS}
    usual = {"process": 0, "node": CLIENT, "workload": "kv", "key": "k", "outcome": "ok", "result": None, **times}
    return Operation(function=function, value=value, **(usual | fields))


def events_of(number: int) -> list[tuple[int, int, object]]:
    """(ms, node, event) of a round: n1 is elected, changes the members, crashes and is found dead."""
    term, index = number + 1, number + 1
    return [
        (0, 0, RoleChanged("leader", term)),
        (1, 0, LogChanged(index - 1, ((term, 0, index),))),
        (1, 0, MembersChanged(term, index, VOTERS, VOTERS)),
        (2, 0, Committed(term, index)),
        (3, 0, PlaceChanged("normal")),
        (4, 0, Background("transfer", 1, 1)),
        (1000, 0, NodeStopped()),
        (1100, 1, HealthChanged(0, "dead", 0)),
        (1200, 1, RegionMarked("us-east-1", "down")),
        (1500, 0, Stamped(0, number * ROUND_NS)),
        (2000, 1, CallBegan(9, 0, number, "n", "get", "k", None)),
        (2001, 1, CallEnded(9, "fail", None, "timed-out")),
        (2002, CLIENT, Retried(0, 1)),
        (4000, 0, NodeStarted(number + 1, "sim")),
        (4001, 0, LogRotten(0, 1)),
        (4100, 1, HealthChanged(0, "alive", 0)),
    ]


def run_of(rounds: int) -> Recording:
    """Rounds with four faults each, in which a put is lost, and requests fail, time out or are never sent."""
    events, history, faults = HeldEvents(), [], []
    for number in range(rounds):
        at_ns = number * ROUND_NS
        events += [Observed(at_ns + ms * MS, node, event) for ms, node, event in events_of(number)]
        history += [
            operation(at_ns + 500 * MS, "put", (number,)),
            operation(at_ns + 2 * SECOND, "get", outcome="fail", error="call-failed"),
            operation(at_ns + 3 * SECOND, "get", outcome="info", return_ns=None, ended_ns=at_ns + 4500 * MS),
            operation(at_ns + 5 * SECOND, "get", result=()),
        ]
        times = {"planned_ns": at_ns + SECOND, "injected_ns": at_ns + SECOND, "healed_ns": at_ns + 4 * SECOND}
        for name in ("crash", "duplicate", "clock_drift", "bit_rot"):
            faults.append(FaultRecord(number=len(faults), fault=name, nodes=(0,), detail="", **times))
    return Recording(
        topology=TOPOLOGY, duration_ns=rounds * ROUND_NS, warm_up_ns=0, end_ns=rounds * ROUND_NS, history=history,
        events=events, faults=faults, skipped=[], traffic=Traffic(sent=0, dropped=0, delivered=0, bytes=0),
        abandoned=[Unsent(CLIENT, one.injected_ns) for one in faults], copies_may_differ=True,
    )  # fmt: skip


def metric(name: str) -> Callable[[Recording], object]:
    return lambda run: METRICS[name].outcome(Sample(run, run.history))


def of_elections(run: Recording) -> object:
    events = [one for one in run.events if isinstance(one.event, RoleChanged)]
    return stable_leader(events, [], duration_ns=run.duration_ns, topology=TOPOLOGY)


def of_many_invalid_keys(run: Recording) -> object:
    """Each key is read with a value that nobody wrote."""
    keys = [f"k{number}" for number in range(len(run.faults) // 4)]
    return linearizable([operation(0, "read", key, key=key, result=key) for key in keys])


def of_a_late_violation(run: Recording) -> object:
    """The last compare finds a value that an overlapping compare has replaced."""
    history = [operation(one.injected_ns + one.number * 2 * MS, "write", one.number) for one in run.faults]
    last = history[-1].value
    history += [operation(run.end_ns, "cas", (last, -process), process=process) for process in (1, 2)]
    return linearizable(history)


def of_unknown_writes(run: Recording) -> object:
    """A key in windows, each of whose writes timed out and was read."""
    history = []
    for number in range(len(run.faults)):
        history.append(operation(number * SECOND, "write", number, process=1 + number, outcome="info", return_ns=None))
        history.append(operation(number * SECOND + MS, "read", result=number))
    model = model_named("kv")
    key = object_history("k", enumerate(history), model)
    unknown = seen_unknown(key.unknown, key.definite, model)
    windows = Windows("k", model, 0, read=lambda _: key.definite, unknown=unknown, most=len(history))
    return [windows.nothing_unknown_before(one.invoke_ns) for one in key.definite]


def of_many_clients(run: Recording) -> object:
    return all_sessions(register_history(len(run.faults), keys=2, clients=len(run.faults) // 4, unknown=0.1, seed=1))


def of_many_spikes(run: Recording) -> object:
    spike = Spike(0, 1, 0, 0, 0, 0, tuple((one.injected_ns, one.healed_ns) for one in run.faults[::4]))
    return [spike.is_calm(one.invoke_ns) for one in run.history]


WORK: dict[str, Callable[[Recording], object]] = {
    **{name: metric(name) for name in ("rto_ms", "latency_p99_rebalancing_ms", "stamp_error_max_ms", "logs_rotten")},
    "reelections": lambda run: Sample(run, ()).reelections_ns,
    "recoveries": recoveries,
    "hits": lambda run: list(hits(run)),
    "windows": lambda run: windows_of(Span(0, run.end_ns), list(fault_spans(run))),
    "uncaught": uncaught,
    "doubts": lambda run: with_doubts(run, lambda _: True),
    "failure-detector, short episodes": partial(failure_detector, within_ns=SECOND // 2),
    "failure-detector, one episode": partial(failure_detector, within_ns=ROUND_NS),
    "siblings": lambda run: judge_siblings(run.history, run.events),
    "raft-safety": lambda run: raft_safety(run.events, TOPOLOGY),
    "stable-leader": of_elections,
    "members": lambda run: in_force(run.events, VOTERS, calm_ns=0, duration_ns=run.end_ns, noticed_ns=0, ailing=()),
    "linearizable, many invalid keys": of_many_invalid_keys,
    "linearizable, a late violation": of_a_late_violation,
    "linearizable, unknown writes": of_unknown_writes,
    "sessions": of_many_clients,
    "why": of_many_spikes,
}


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("name", WORK)
def test_no_function_works_eight_times_as_much_for_four_times_the_run(name):
    """Sorting makes that five to six times; a scan for each item sixteen."""
    WORK[name](run_of(FEW))  # imports
    small, large = (lines_run(partial(WORK[name], run_of(rounds))) for rounds in (FEW, MANY))
    assert large.total() > 2 * small.total(), "the work does not depend on the run"
    assert not grown(small, large, times=8, least=MANY * MANY // 4)
