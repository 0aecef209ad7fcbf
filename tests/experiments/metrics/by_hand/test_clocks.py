"""Wrong clocks in a store where the last writer wins."""

import pytest
from support.histories.timelines import fault, final_metrics_of, info, metrics_of, ok

from splitbrain.actors.events.clocks import Stamped
from splitbrain.actors.settings import MS
from splitbrain.cluster.engine.drive import WALL_CLOCK_AT_START_NS


def test_a_write_is_lost_to_one_that_had_ended_before_it_began():
    history = [
        ok(2_000, 100, "write", value=1),
        ok(2_050, 100, "write", value=2),  # concurrent with the first
        ok(3_000, 10, "write", value=3),
        ok(4_000, 10, "write", value=4),
        info(5_000, 10, "write", value=5),
        ok(5_990, 20, "write", value=6),  # concurrent with the read
        ok(6_000, 50, result=1),
    ]
    assert final_metrics_of(history)["writes_lost_to_older"] == 2


def test_the_error_of_a_stamp_counts_in_either_direction_and_without_the_wait_for_the_disk():
    events = []
    for made_ms, error_ms in [(999, 500), (2_000, 20), (3_000, -70), (4_000, 5), (5_000, 30)]:
        stamp = Stamped(WALL_CLOCK_AT_START_NS + (made_ms + error_ms) * MS, monotonic_ns=made_ms * MS)
        events.append((made_ms + 8, 0, stamp))
    assert metrics_of(events=events)["stamp_error_max_ms"] == 70


@pytest.mark.parametrize(("write_ms", "read_ms", "lost"), [(1_000, 1_011, 1), (1_000, 1_010, 0), (999, 3_000, 0)])
def test_a_lost_write_began_after_the_warm_up_and_ended_before_the_read(write_ms, read_ms, lost):
    history = [ok(100, 10, "write", value=1), ok(write_ms, 10, "write", value=2), ok(read_ms, 10, result=1)]
    assert final_metrics_of(history)["writes_lost_to_older"] == lost


@pytest.mark.parametrize("first", [ok(2_000, 1_000, "write", value=1), info(2_000, 10, "write", value=1)])
def test_a_write_that_had_not_ended_before_another_began_is_not_older(first):
    history = [first, ok(3_000, 10, "write", value=2), ok(4_000, 10, result=1)]
    assert final_metrics_of(history)["writes_lost_to_older"] == 0


@pytest.mark.parametrize(("node", "error_ms"), [(0, 400), (1, 0)])
def test_the_error_of_a_stamp_includes_the_drift_of_its_own_servers_clock(node, error_ms):
    """From 2,000 on, the clocks of server 0 gain 10%. Two of its stamps wait for the disk."""
    events = []
    for made_ms, wait_ms in [(3_000, 0), (4_000, 30), (5_000, 0), (6_000, 8)]:
        clock_ns = (made_ms + (made_ms - 2_000) // 10) * MS
        events.append((made_ms + wait_ms, 0, Stamped(WALL_CLOCK_AT_START_NS + clock_ns, monotonic_ns=clock_ns)))
    faults = [fault("clock_drift", 2_000, 9_000, node=node)]
    assert metrics_of(events=events, faults=faults)["stamp_error_max_ms"] == error_ms
