"""What the metrics of a run with a final phase take from before its wait, and what from the whole run."""

import pytest

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.journal import NOBODY, FinalPhaseEntered, Traffic
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics import measure
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.final_phase import before_final_wait


def recorded(steps):
    """A run of two hosts on Ray, which report their traffic every second and their lag at the end."""
    entries = [
        (SECOND, NOBODY, Traffic(10, 0, 10, 100)),
        *((2 * SECOND, NOBODY, FinalPhaseEntered(step)) for step in steps),
        (3 * SECOND, NOBODY, Traffic(5, 0, 5, 50, lag_p99_ns=42 * MS)),
        (3 * SECOND, NOBODY, Traffic(5, 0, 5, 50, lag_p99_ns=3 * MS)),
    ]
    return record(Topology(("here",) * 2, 1), 2 * SECOND, 0, entries)


@pytest.mark.parametrize("steps", [(), ("heal",), ("heal", "wait"), ("heal", "wait", "read")])
def test_the_lag_is_that_of_the_worst_host_however_far_the_final_phase_got(steps):
    assert measure(recorded(steps))["host_lag_p99_ms"] == 42


def test_messages_of_the_final_wait_do_not_count():
    assert before_final_wait(recorded(("heal", "wait", "read"))).traffic.sent == 10
