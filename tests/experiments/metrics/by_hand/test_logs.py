"""Replicated logs, and databases with standbys."""

import pytest
from support.histories.timelines import fault, final_metrics_of, metrics_of

from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, LogRotten, MembersChanged
from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.state.configuration import Configuration


def test_a_compaction_advances_the_start_of_a_log():
    events = [
        (0, 0, Compacted(term=0, index=0)),
        (2_000, 0, Compacted(term=1, index=10)),
        (3_000, 1, Compacted(term=1, index=10)),
        (4_000, 0, Compacted(term=1, index=10)),  # repeated at a restart
        (5_000, 2, Compacted(term=1, index=10, installed=True)),
    ]
    metrics = metrics_of(events=events)
    assert metrics["compactions"] == 3
    assert metrics["snapshots_installed"] == 1


def test_a_rotten_log_counts_once_however_often_it_is_reported():
    faults = [fault("bit_rot", 2_000, 2_000), fault("bit_rot", 5_000, 5_000)]
    events = [(2_100, 0, LogRotten(3, 9)), (3_000, 0, LogRotten(3, 9)), (5_100, 0, LogRotten(12, 20))]
    assert metrics_of(events=events, faults=faults)["logs_rotten"] == 2


def test_a_configuration_counts_once_it_is_committed():
    events = []
    for node in (0, 1):
        for index in (5, 6, 7):
            events.append((2_000, node, MembersChanged(1, index, Configuration((0, 1)), Configuration((0, 1, 2)))))
        events.append((3_000, node, Committed(term=1, index=6)))
    assert metrics_of(events=events)["configurations_committed"] == 2


def test_the_lag_of_standbys_is_over_all_pairs_of_a_write_and_a_standby():
    commits_ms = {2: (900, 1_800, 1_900), 3: (2_000, 2_030, 2_400), 4: (3_000, 3_010, 3_050)}  # at each server
    events = [(0, 0, Promoted(term=1, position=0))]
    for index, times_ms in commits_ms.items():
        events += [(at_ms, node, Committed(1, index)) for node, at_ms in enumerate(times_ms)]
    metrics = metrics_of(events=events)
    assert metrics["standby_lag_p50_ms"] == 30  # of 30, 400, 10 and 50
    assert metrics["standby_lag_max_ms"] == 400
    assert metrics_of(events=events[:-1])["standby_lag_max_ms"] is None  # one standby never catches up


def test_a_promotion_loses_the_confirmed_writes_beyond_its_position():
    events = [
        (0, 0, Promoted(term=1, position=0)),
        (2_000, 0, Committed(term=1, index=2)),
        (2_200, 0, Committed(term=1, index=3)),
        (3_000, 1, Promoted(term=2, position=2, last_term=1)),  # loses 1 write and 200 ms
        (4_000, 1, Committed(term=2, index=4)),
        (4_100, 1, Committed(term=2, index=5)),
        (4_700, 1, Committed(term=2, index=7)),
        (5_000, 2, Promoted(term=3, position=4, last_term=2)),  # loses 3 writes and 700 ms
        (6_000, 2, Committed(term=3, index=6)),
        (7_000, 0, Promoted(term=4, position=6, last_term=3)),  # loses nothing
    ]
    metrics = final_metrics_of(events=events)
    assert metrics["confirmed_lost"] == 4
    assert metrics["recovery_point_ms"] == 700


@pytest.mark.parametrize(
    ("change", "committed"),
    [
        (LogChanged(after=4, entries=((2, -1, 0),)), 0),
        (LogChanged(after=3, entries=((1, 7, 1), (2, -1, 0))), 0),
        (LogChanged(after=4, entries=((1, -1, 0), (2, -1, 0))), 1),  # the entry itself, and a later one
        (LogChanged(after=5, entries=((2, -1, 0),)), 1),
        (Compacted(term=2, index=6, installed=True), 0),
        (Compacted(term=1, index=3), 1),
    ],
)
def test_a_configuration_that_was_overwritten_is_not_committed_with_its_index(change, committed):
    proposal = MembersChanged(1, 5, Configuration((0, 1)), Configuration((0, 1, 2)))
    events = [(2_000, 0, proposal), (3_000, 0, change), (4_000, 0, Committed(term=2, index=6))]
    assert metrics_of(events=events)["configurations_committed"] == committed


def test_a_log_that_is_repaired_and_rots_again_at_the_same_place_counts_twice():
    faults = [fault("bit_rot", 2_000, 2_000), fault("bit_rot", 5_000, 5_000)]
    events = [(2_100, 0, LogRotten(3, 9)), (3_000, 0, Committed(1, 9)), (5_100, 0, LogRotten(3, 9))]
    assert metrics_of(events=events, faults=faults)["logs_rotten"] == 2
    assert metrics_of(events=[events[0], events[2]], faults=faults)["logs_rotten"] == 1


def test_what_a_deposed_primary_still_confirms_is_lost_once():
    events = [
        (0, 0, Promoted(term=1, position=0)),
        (2_000, 0, Committed(term=1, index=2)),
        (3_000, 1, Promoted(term=2, position=3, last_term=1)),
        (3_100, 0, Committed(term=1, index=3)),  # the new primary has it
        (3_200, 0, Committed(term=1, index=4)),
        (3_300, 0, Committed(term=1, index=5)),
        (3_400, 0, Committed(term=1, index=5)),
    ]
    assert final_metrics_of(events=events)["confirmed_lost"] == 2


def test_a_former_primary_with_a_longer_log_loses_the_writes_of_its_successor():
    events = [
        (0, 0, Promoted(term=1, position=0)),
        (2_000, 0, Committed(term=1, index=2)),
        (3_000, 1, Promoted(term=2, position=2, last_term=1)),  # its no-op at 3 is no write
        (3_500, 1, Committed(term=2, index=5)),
        (5_000, 0, Promoted(term=3, position=9, last_term=1)),
    ]
    metrics = final_metrics_of(events=events)
    assert metrics["confirmed_lost"] == 2
    assert metrics["recovery_point_ms"] == 3_500 - 2_000


def test_no_standby_waits_for_a_lost_write_or_a_no_op():
    events = [
        (0, 0, Promoted(term=1, position=0)),
        (1_000, 0, Committed(term=1, index=2)),
        (1_030, 1, Committed(term=1, index=2)),
        (2_000, 0, Committed(term=1, index=3)),
        (3_000, 1, Promoted(term=2, position=2, last_term=1)),
        (3_100, 1, Committed(term=2, index=3)),
        (3_500, 2, Committed(term=2, index=2)),
    ]
    assert metrics_of(events=events)["standby_lag_max_ms"] == 3_500 - 1_000


def test_a_standby_has_applied_only_the_writes_up_to_its_position():
    events = [(0, 0, Promoted(term=1, position=0)), (2_000, 0, Committed(1, 2)), (2_010, 0, Committed(1, 3))]
    for standby in (1, 2):
        events += [(2_030, standby, Committed(1, 2)), (2_500, standby, Committed(1, 3))]
    assert metrics_of(events=events)["standby_lag_max_ms"] == 2_500 - 2_010


def test_a_write_just_before_the_end_does_not_hide_the_longest_lag_of_standbys():
    commits = [(at_ms, node, Committed(1, 2)) for node, at_ms in enumerate([2_000, 2_030, 2_400])]
    events = [(0, 0, Promoted(term=1, position=0)), *commits, (11_990, 0, Committed(1, 3))]
    assert metrics_of(events=events)["standby_lag_max_ms"] == 400
