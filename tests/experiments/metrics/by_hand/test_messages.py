"""The delivery of messages, and groups of consumers."""

from support.histories.timelines import final_metrics_of, info, metrics_of, ok

from splitbrain.actors.events.streams import Evicted, GroupsRestored, HighWatermark, Lagged, Missed, Rebalanced
from splitbrain.actors.history import CallBegan


def test_the_last_read_shows_the_effects_of_messages_warm_up_included():
    sends = [ok(500 * value, 10, "send", value=value) for value in (1, 2, 3, 4)]
    history = [*sends, info(2_500, 10, "send", value=5), ok(10_000, 10, result=(3, 4, 4, 4))]
    metrics = final_metrics_of(history, model="messages")
    assert metrics["lost_messages"] == 2
    assert metrics["undelivered_messages"] == 2
    assert metrics["doubled_messages"] == 1


def test_the_slowest_delivery_is_of_the_messages_that_arrived_and_were_sent_after_the_warm_up():
    waits_ms = {100: 10, 500: 900, 2_000: 40, 3_000: 700, 4_000: 20, 6_000: 90}
    sends = [ok(at_ms, 5, "send", value=at_ms) for at_ms in sorted([*waits_ms, 5_000])]
    takes = [(at_ms + wait_ms, 0, CallBegan(1, -1, 0, "db", "take", "", at_ms)) for at_ms, wait_ms in waits_ms.items()]
    assert metrics_of(sends, events=takes, model="messages")["delivery_max_ms"] == 700
    assert metrics_of(sends, model="messages").get("delivery_max_ms") is None


def test_changes_of_a_group_count_after_the_warm_up():
    events = [
        (900, 1, Evicted("g", "1.0", "slow")),
        (999, 0, Rebalanced("g", generation=1, members=1)),
        (1_000, 0, Rebalanced("g", generation=2, members=2)),
        (3_000, 0, Evicted("g", "2.0", "silent")),
        (3_000, 0, Rebalanced("g", generation=3, members=1)),
        (4_000, 2, Evicted("g", "2.0", "slow")),  # the member reports the same eviction
    ]
    metrics = metrics_of(events=events, system_events=(Rebalanced, Evicted))
    assert metrics["rebalances"] == 2
    assert metrics["evictions"] == 1


def test_the_lag_is_the_high_watermark_minus_the_groups_offset():
    events = [
        (100, 0, HighWatermark(partition=0, epoch=1, high=100, end=100)),
        (200, 1, Lagged("g", partition=0, records=0, log="n", offset=0)),
        (900, 1, Lagged("g", partition=0, records=0, log="n", offset=95)),
        (2_000, 0, HighWatermark(partition=0, epoch=1, high=135, end=150)),
        (3_000, 1, Lagged("g", partition=0, records=0, log="n", offset=135)),
        (4_000, 0, HighWatermark(partition=0, epoch=1, high=142, end=150)),
        (5_000, 0, HighWatermark(partition=1, epoch=1, high=10, end=10)),
        (6_000, 2, Lagged("g", partition=1, records=0, log="n", offset=8)),
    ]
    metrics = metrics_of(events=events)
    assert metrics["lag_max"] == 135 - 95
    assert metrics["lag"] == 7 + 2
    assert metrics["lag[group=g,partition=0]"] == 7


def test_an_offset_that_is_skipped_twice_is_missed_once():
    events = [
        (500, 1, Missed("g", partition=0, records=10, log="n", offset=10)),
        (2_000, 2, Missed("g", partition=0, records=9, log="n", offset=14)),
        (3_000, 2, Missed("g", partition=1, records=3, log="n", offset=20)),
    ]
    assert metrics_of(events=events, system_events=(Missed,))["missed_records"] == 14 + 3


def test_changes_of_a_group_that_the_next_coordinator_lacks_do_not_count():
    events = [
        (1_000, 0, Evicted("g", "1.0", "silent")),
        (1_000, 0, Rebalanced("g", generation=1, members=2)),
        (3_000, 0, Evicted("g", "2.0", "silent")),
        (3_000, 0, Rebalanced("g", generation=2, members=1)),
        (4_000, 1, GroupsRestored((("g", 1),))),
        (4_100, 0, Rebalanced("g", generation=3, members=2)),  # by the deposed coordinator
        (5_000, 1, Rebalanced("g", generation=2, members=3)),
    ]
    metrics = metrics_of(events=events, system_events=(Rebalanced, Evicted))
    assert metrics["rebalances"] == 2
    assert metrics["evictions"] == 1


def test_a_backlog_counts_if_it_lasts_to_the_end_of_the_warm_up():
    events = [
        (100, 0, HighWatermark(partition=0, epoch=1, high=100, end=100)),
        (200, 1, Lagged("g", partition=0, records=0, log="n", offset=30)),
        (1_000, 1, Lagged("g", partition=0, records=0, log="n", offset=100)),
    ]
    assert metrics_of(events=events)["lag_max"] == 100 - 30


def test_the_offset_of_a_group_is_that_of_its_latest_generation():
    events = [
        (2_000, 0, HighWatermark(partition=0, epoch=1, high=100, end=100)),
        (3_000, 1, Lagged("g", partition=0, records=0, log="n", generation=1, offset=80)),
        (4_000, 2, Lagged("g", partition=0, records=0, log="n", generation=2, offset=60)),
        (5_000, 1, Lagged("g", partition=0, records=0, log="n", generation=1, offset=90)),
    ]
    assert metrics_of(events=events)["lag"] == 100 - 60


def test_the_high_watermark_falls_only_if_a_new_leader_lacks_records():
    events = [
        (2_000, 0, HighWatermark(partition=0, epoch=1, high=100, end=100)),
        (2_000, 2, Lagged("g", partition=0, records=0, log="n", offset=60)),
        (3_000, 1, HighWatermark(partition=0, epoch=2, high=70, end=90)),
        (4_000, 0, HighWatermark(partition=0, epoch=1, high=120, end=120)),  # by the deposed leader
    ]
    assert metrics_of(events=events)["lag"] == 90 - 60


def test_a_processed_offset_is_not_missed_unless_a_truncated_log_reuses_it():
    processed = (2_000, 1, Lagged("g", partition=0, records=0, log="n", offset=20))
    truncated = (3_000, 1, Missed("g", partition=0, records=0, log="n", offset=12))
    skipped = (4_000, 1, Missed("g", partition=0, records=13, log="n", offset=25))
    assert metrics_of(events=[processed, skipped], system_events=(Missed,))["missed_records"] == 25 - 20
    assert metrics_of(events=[processed, truncated, skipped], system_events=(Missed,))["missed_records"] == 25 - 12
