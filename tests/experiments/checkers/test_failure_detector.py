"""`failure-detector`: suspicions have a cause, and crashes are noticed within the bound, here 2 s."""

import pytest

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.checkers.failure_detector import failure_detector
from splitbrain.experiments.recording import FaultRecord, Observed, Recording

THREE = Topology(("lan",) * 3, 3)


def fault(name, node, begin_s, end_s, detail=""):
    times = {"planned_ns": begin_s * SECOND, "injected_ns": begin_s * SECOND, "healed_ns": end_s * SECOND}
    return FaultRecord(number=0, fault=name, nodes=(node,), detail=detail, **times)


def takes(at_s, observer, node, health="dead"):
    return Observed(at_s * SECOND, observer, HealthChanged(node, health, 0))


def judged(faults, events, topology=THREE):
    run = Recording(
        topology=topology, duration_ns=30 * SECOND, warm_up_ns=0, end_ns=30 * SECOND, history=[], events=events,
        faults=faults, skipped=[], traffic=Traffic(0, 0, 0, 0),
    )  # fmt: skip
    return failure_detector(run, within_ns=2 * SECOND).valid


PAUSE, CUT, CRASH = fault("pause", 0, 5, 8), fault("partition", 0, 5, 8, "n1 | n2"), fault("crash", 0, 10, 20)
NOTICED = [takes(11, 1, 0), takes(12, 2, 0)]
CASES = {
    "nothing happens": ([], [], "unknown"),
    "a suspicion without any fault": ([], [takes(1, 1, 0, "suspect")], False),
    "the paused one is suspected": ([PAUSE], [takes(6, 1, 0)], True),
    "the paused one suspects another": ([PAUSE], [takes(8, 0, 1)], False),
    "a rumour within the bound": ([PAUSE], [takes(10, 1, 0)], True),
    "a rumour after the bound": ([PAUSE], [takes(11, 1, 0)], False),
    "a rumour that waited for a paused server": ([PAUSE, fault("pause", 1, 7, 20)], [takes(20, 1, 0)], True),
    "a later fault excuses nothing": ([PAUSE, fault("pause", 2, 7, 9)], [takes(6, 1, 2)], False),
    "the ends of a cut link": ([CUT], [takes(6, 0, 1), takes(6, 1, 0)], True),
    "a third one believes them": ([CUT], [takes(6, 2, 1)], False),
    "a fault that may explain anything": ([fault("loss", 0, 5, 8)], [takes(6, 2, 1)], "unknown"),
    "a cut of two links": ([fault("partition", 0, 5, 8, "n1 | n2,n3")], [takes(6, 2, 1)], "unknown"),
    "all notice a crash": ([CRASH], NOTICED, True),
    "one is late": ([CRASH], [takes(11, 1, 0), takes(13, 2, 0)], False),
    "one is late, and was paused": ([CRASH, fault("pause", 2, 11, 13)], [takes(11, 1, 0), takes(13, 2, 0)], True),
    "one takes it for alive again": ([CRASH], [*NOTICED, takes(15, 2, 0, "alive")], False),
    "a belief from before a restart": (
        [PAUSE, fault("restart", 2, 7, 8), CRASH],
        [takes(6, 2, 0), Observed(7 * SECOND, 2, NodeStopped()), takes(11, 1, 0)],
        False,
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_verdict(case):
    faults, events, valid = CASES[case]
    assert judged(faults, events) == valid


def test_nobody_has_to_notice_a_crash_in_another_service_or_of_the_only_server():
    assert judged([CRASH], [], Topology.of({"a": ["lan"] * 2, "b": ["lan"] * 2}).only("b")) == "unknown"
    assert judged([CRASH], [], Topology(("lan",), 1)) == "unknown"
