"""`failure-detector`: suspicions have a cause, and crashes are noticed within the bound, here 2 s."""

import pytest

import splitbrain
from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import NodeStarted, NodeStopped, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.failure_detector import failure_detector
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording
from splitbrain.experiments.measure.recording.sides import Sides

THREE = Topology(("lan",) * 3, 3)


def fault(name, node, begin_s, end_s, sides=None):
    times = {"planned_ns": begin_s * SECOND, "injected_ns": begin_s * SECOND, "healed_ns": end_s * SECOND}
    return FaultRecord(number=0, fault=name, nodes=(node,), detail="", split=sides, **times)


def takes(at_s, observer, node, health="dead"):
    return Observed(at_s * SECOND, observer, HealthChanged(node, health, 0))


def during(at_s, observer, node, *, until_s=10):
    return [takes(at_s, observer, node), takes(until_s, observer, node, "alive")]


def down(node, begin_s, end_s):
    return [Observed(begin_s * SECOND, node, NodeStopped()), Observed(end_s * SECOND, node, NodeStarted(1, "sim"))]


def verdict(faults, events, topology=THREE):
    events = sorted(events, key=lambda seen: seen.time_ns)
    run = Recording(
        topology=topology, duration_ns=30 * SECOND, warm_up_ns=0, end_ns=30 * SECOND, history=[], events=events,
        faults=faults, skipped=[], traffic=Traffic(0, 0, 0, 0),
    )  # fmt: skip
    return failure_detector(run, within_ns=2 * SECOND)


def judged(faults, events, topology=THREE):
    return verdict(faults, events, topology).valid


PAUSE, CUT, CRASH = (
    fault("pause", 0, 5, 8),
    fault("partition", 0, 5, 8, Sides(("n1",), "|", ("n2",))),
    fault("crash", 0, 10, 20),
)
NOTICED = [*during(11, 1, 0, until_s=21), *during(12, 2, 0, until_s=21)]
LATE = [*during(11, 1, 0, until_s=21), *during(13, 2, 0, until_s=21)]
CASES = {
    "nothing happens": ([], [], "unknown"),
    "a suspicion without any fault": ([], [takes(1, 1, 0, "suspect")], False),
    "the paused one is suspected": ([PAUSE], during(6, 1, 0), True),
    "the paused one suspects another": ([PAUSE], during(8, 0, 1), False),
    "a rumour within the bound": ([PAUSE], during(10, 1, 0), True),
    "a rumour after the bound": ([PAUSE], during(11, 1, 0, until_s=12), False),
    "a rumour that waited in a pause": ([PAUSE, fault("pause", 1, 7, 20)], during(20, 1, 0, until_s=21), True),
    "a suspicion that ends late": ([PAUSE], during(6, 1, 0, until_s=11), False),
    "a suspicion that never ends": ([PAUSE], [takes(6, 1, 0)], False),
    "a suspicion that lasts into the next fault": ([PAUSE, fault("pause", 0, 11, 30)], [takes(6, 1, 0)], False),
    "a suspicion that ends with its server": ([PAUSE], [takes(6, 1, 0), *down(1, 9, 10)], True),
    "a server that is down without a fault": ([], [*down(0, 5, 8), *during(6, 1, 0)], True),
    "a server that never starts again": ([], [down(0, 5, 8)[0], takes(20, 1, 0)], True),
    "a server that starts long after the heal": ([CRASH], [*down(0, 10, 29), takes(11, 1, 0), takes(11, 2, 0)], True),
    "a downtime of another server": ([], [*down(2, 5, 8), *during(6, 1, 0)], False),
    "a later fault excuses nothing": ([PAUSE, fault("pause", 2, 7, 9)], during(6, 1, 2), False),
    "the ends of a cut link": ([CUT], [*during(6, 0, 1), *during(6, 1, 0)], True),
    "a third one believes them": ([CUT], during(6, 2, 1), False),
    "a fault that may explain anything": ([fault("loss", 0, 5, 8)], [takes(6, 2, 1)], "unknown"),
    "a cut of two links": (
        [fault("partition", 0, 5, 8, Sides(("n1",), "|", ("n2", "n3")))],
        [takes(6, 2, 1)],
        "unknown",
    ),
    "all notice a crash": ([CRASH], NOTICED, True),
    "one is late": ([CRASH], [*down(0, 10, 20), *LATE], False),
    "one is late for a long restart": ([fault("restart", 0, 10, 20)], LATE, False),
    "one is late for a wipe": ([fault("wipe", 0, 10, 20)], LATE, False),
    "one is late after a pause": ([fault("pause", 0, 5, 9), CRASH], LATE, False),
    "one is late after a delay": ([fault("delay", 0, 5, 9), CRASH], LATE, "unknown"),
    "one is late long after a delay": ([fault("delay", 0, 5, 7), CRASH], LATE, False),
    "one is late, and was down": ([CRASH], [*down(2, 11, 12), *LATE], True),
    "one is late, and was paused": ([CRASH, fault("pause", 2, 11, 13)], LATE, True),
    "one takes it for alive again": ([CRASH], [*NOTICED, takes(15, 2, 0, "alive")], False),
    "a belief from before a restart": (
        [PAUSE, fault("restart", 2, 7, 8), CRASH],
        [takes(6, 2, 0), *down(2, 7, 8), *during(11, 1, 0, until_s=21)],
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


def test_the_reason_names_the_time_at_which_a_suspicion_had_to_be_over():
    assert verdict([PAUSE], [takes(6, 1, 0)]).reason.startswith("n2 still considered n1 dead at 10.000 s")


# whole runs


def run_with(chaos, store, **settings):
    periods = {"probe_every": "100ms", "probe_timeout": "40ms", "detector": "phi", "phi_threshold": 4}
    experiment = {
        "name": "detector",
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"quorum": "strict", "anti_entropy": "none", **periods, **settings}},
        "workload": {"siblings": {"clients": 1, "rate": "1/s"}},
        "duration": "8s",
        "chaos": chaos,
        "check": [{"failure-detector": {"within": "2s"}}],
    }
    return splitbrain.run(experiment, store=store).runs[0].verdicts["failure-detector"].valid


@pytest.mark.costly
@pytest.mark.parametrize("direction", ["both", "in", "out"])
@pytest.mark.parametrize(("settings", "valid"), [({}, True), ({"mutant": "dead-by-hearsay"}, False)])
def test_a_cut_link_is_recognized_in_the_text_that_a_partition_records(direction, settings, valid, tmp_path):
    """The verdict would be unknown if the fault's wording changed."""
    cut = {"at": "1s", "partition": {"between": ["n1", "n2"], "direction": direction}, "for": "4s"}
    assert run_with([cut], tmp_path, **settings) is valid


def test_heartbeats_that_arrive_after_their_senders_crash_are_no_mistake_of_the_detector(tmp_path):
    delay = {"at": "1s", "delay": {"nodes": "n1", "time": "1800ms"}, "for": "2s"}
    assert run_with([delay, {"at": "3010ms", "crash": {"nodes": "n1"}, "for": "4s"}], tmp_path) == "unknown"
