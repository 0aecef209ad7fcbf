"""The guards of a get and a scan, and the measurements that choose their replicas."""

import pytest
from support.dynamo.alone import CLIENT, KEY, mark, outcomes, preference, receivers, server, version
from support.fabrics.fake_node import tell

from splitbrain.actors.events.replicas import Trips
from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    CountKeys,
    Get,
    KeysCounted,
    ReadReplica,
    ReplicaRead,
    ReplicaWrote,
    Scan,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.ranking import Ranking
from splitbrain.actors.protocols.dynamo.read_latencies import DynamicSnitch, Histogram, ReadPercentile, bucket_ns
from splitbrain.actors.protocols.dynamo.replica import fingerprint
from splitbrain.actors.settings import MS, SECOND

A, B, C, D, E = preference()  # the key's three owners, and its fallback nodes


def reading(**settings):
    actor, node = server(3, **settings)
    tell(actor, CLIENT, Get(0, 1, KEY))
    return actor, node


def reply(actor, replica, clock=None, *, is_digest=False):
    tell(actor, replica, ReplicaRead(actor.ops, fingerprint(clock), None if is_digest else clock))


def test_a_duplicate_or_unrequested_reply_does_not_count():
    actor, node = reading(ask="needed", trace_trips=True)
    for replica in (A, A, C, B):
        assert not outcomes(node)
        reply(actor, replica)
    assert (outcomes(node), node.emitted(Trips), actor.reading) == ([None], [Trips(False, ((A, 0), (B, 0)))], {})


@pytest.mark.parametrize(("after_ns", "error"), [(2 * SECOND, None), (2 * SECOND + 1, "read-timed-out")])
def test_a_reply_counts_until_the_read_timeout(after_ns, error):
    actor, node = reading(r=1, read_timeout_ns=2 * SECOND)
    node.clock_ns = after_ns
    reply(actor, A)
    node.fire(actor, "deadline")
    assert outcomes(node) == [error]


@pytest.mark.parametrize("read_repair", ["none", "background"])
@pytest.mark.parametrize(
    ("counters", "stale"), [((1, 2, 2), [A]), ((2, 2, 1), [C]), ((2, 2, 0), [C]), ((1, 1, 2), [A, B]), ((2, 2, 2), [])]
)
def test_exactly_the_stale_replicas_are_repaired_also_after_the_answer(read_repair, counters, stale):
    actor, node = reading(read_repair=read_repair)
    for replica, counter in zip((A, B, C), counters, strict=True):
        reply(actor, replica, version(counter) if counter else None)
    repairs = [(replica, WriteReplica(0, KEY, version(2), repair=True)) for replica in stale]
    assert node.sent(WriteReplica) == (repairs if read_repair != "none" else [])


def test_a_blocking_repair_waits_for_a_whole_quorum_and_answers_once():
    actor, node = reading(r=3, read_repair="blocking")
    for replica, counter in ((A, 2), (B, 1), (C, 1)):
        reply(actor, replica, version(counter))
    assert [(to, repair.op) for to, repair in node.sent(WriteReplica)] == [(B, actor.ops), (C, actor.ops)]
    for replica in (E, B, B, C):
        assert not outcomes(node)
        tell(actor, replica, ReplicaWrote(actor.ops))
    tell(actor, C, ReplicaWrote(actor.ops))
    assert outcomes(node) == [None]


def test_the_data_behind_a_digest_is_requested_once():
    actor, node = reading(digest_reads=True)
    reply(actor, A, version(1))
    for _ in range(2):
        reply(actor, B, version(2), is_digest=True)
    assert [(to, read.digest) for to, read in node.sent(ReadReplica)] == [(A, False), (B, True), (C, True), (B, False)]
    assert not outcomes(node)


@pytest.mark.parametrize("is_digest", [False, True])
def test_a_replicas_reply_includes_its_hints(is_digest):
    actor, node = server()
    for writer, owner in ((1, None), (2, B), (3, C)):
        tell(actor, E, WriteReplica(0, KEY, version(writer=writer), owner))
    tell(actor, E, ReadReplica(1, KEY, is_digest))
    merged = version(writer=1).sync(version(writer=2)).sync(version(writer=3))
    assert node.sent(ReplicaRead) == [(E, ReplicaRead(1, fingerprint(merged), None if is_digest else merged))]


def test_a_get_may_name_its_level_and_then_queries_only_replicas_that_count():
    actor, node = server(3, remote=(A,), ask="needed", r="all")
    actor.ranking.note_request(B, -SECOND)
    tell(actor, CLIENT, Get(0, 1, KEY, "local-quorum"))
    assert node.sent(ReadReplica) == [(replica, ReadReplica(actor.ops, KEY, False)) for replica in (C, B)]


def test_a_repair_keeps_the_replicas_concurrent_sibling():
    actor, _ = server()
    for writer in (1, 2):
        tell(actor, B, WriteReplica(0, KEY, version(writer=writer), repair=True))
    assert len(actor.clock_of(KEY).siblings) == 2


# the choice of replicas


@pytest.mark.parametrize("settings", [{}, {"avoid_silent": False}, {"dynamic_snitch": True}])
def test_a_server_prefers_itself_then_its_region_and_last_those_that_are_down(settings):
    actor, node = server(3, n=4, remote=(B,), digest_reads=True, **settings)
    mark(actor, A)
    tell(actor, CLIENT, Get(0, 1, KEY))
    assert receivers(node, ReadReplica) == [D, C, B, A]


@pytest.mark.parametrize(("avoid_silent", "queried"), [(True, [A, B, C]), (False, [A, B])])
def test_a_read_speculates_again_only_if_it_avoids_silent_replicas(avoid_silent, queried):
    actor, node = reading(r=1, ask="needed", avoid_silent=avoid_silent, read_timeout_ns=400 * MS)
    assert node.timers["speculate"] == 100 * MS + 1
    for _ in queried[1:]:
        node.fire(actor, "speculate")
    assert (receivers(node, ReadReplica), "speculate" in node.timers) == (queried, False)


def test_each_read_speculates_at_its_own_time_and_a_fixed_one_overrides_the_percentile():
    actor, node = reading(r=1, ask="needed", speculative_retry_ns=50 * MS, speculative_percentile=0.99)
    node.clock_ns = 20 * MS
    tell(actor, CLIENT, Get(1, 1, KEY))
    for time_ms, queries in ((50, 3), (70, 4)):
        node.fire(actor, "speculate")
        assert (node.clock_ns, len(node.sent(ReadReplica))) == (time_ms * MS, queries)
    assert "speculate" not in node.timers


@pytest.mark.parametrize(
    ("down", "settings"), [((C,), {}), ((), {"remote": (C,), "r": "local-quorum"}), ((), {"speculative_retry_ns": 0})]
)
def test_no_speculation_without_a_healthy_replica_that_counts_or_if_it_is_off(down, settings):
    actor, node = server(3, ask="needed", speculative_percentile=0.99, **settings)
    mark(actor, *down)
    tell(actor, CLIENT, Get(0, 1, KEY))
    assert "speculate" not in node.timers


def test_a_spare_replica_is_measured_from_its_own_query_and_only_a_silent_one_at_the_timeout():
    actor, node = reading(r=1, ask="needed", dynamic_snitch=True)
    node.fire(actor, "speculate")
    node.clock_ns += 3 * MS
    reply(actor, B)
    node.fire(actor, "deadline")
    assert actor.ranking.expected_ns(B) == 3 * MS
    assert {peer: list(times.weights) for peer, times in actor._snitch.latencies_ms.items()} == {A: [1000], B: [3]}


@pytest.mark.parametrize(("down", "took_ns"), [((), SECOND), ((A, B), 0)])
def test_failed_reads_count_for_the_percentile(down, took_ns):
    actor, node = server(3, speculative_percentile=0.5, incarnation=1)
    assert node.timers["percentile"] == SECOND
    mark(actor, *down)
    tell(actor, CLIENT, Get(0, 1, KEY))
    node.clock_ns = SECOND
    actor.on_deadline()
    node.fire(actor, "percentile")
    assert (actor._percentile.value_ns, node.timers["percentile"]) == (bucket_ns(took_ns), 2 * SECOND)


def test_a_later_read_is_measured_from_its_start_and_does_not_speculate_once_answered():
    actor, node = server(3, r=1, ask="needed", speculative_percentile=0.99, detector="none")
    for serial, took_ns in ((1, MS), (2, 9 * MS)):
        node.clock_ns += 5 * SECOND
        tell(actor, CLIENT, Get(0, serial, KEY))
        node.clock_ns += took_ns
        reply(actor, A)
        node.fire(actor, "speculate")
    node.fire(actor, "percentile")
    assert (outcomes(node), receivers(node, ReadReplica)) == ([None, None], [A, A])
    assert actor._percentile.value_ns == bucket_ns(9 * MS)


def test_an_overdue_repair_queries_a_spare_replica():
    actor, node = reading(ask="needed", read_repair="blocking")
    reply(actor, A, version(2))
    for _ in range(2):
        reply(actor, B, version(1))
    node.fire(actor, "speculate")
    assert (receivers(node, WriteReplica), receivers(node, ReadReplica)) == ([B], [A, B, C])
    assert actor.ranking.waiting_since_ns[C] <= node.clock_ns == actor.ranking.requested_ns[C]


def test_the_percentile_stays_without_reads():
    percentile = ReadPercentile(7)
    percentile.update(0.99)
    assert percentile.value_ns == 7


def test_a_latency_is_rounded_up_to_its_bucket():
    assert [bucket_ns(us * 1000) // 1000 for us in (0, 1, 2, 8, 9, 10, 11, 15)] == [1, 1, 2, 8, 10, 10, 12, 17]


def test_a_sample_decays_with_each_second_and_is_dropped_at_last():
    histogram = Histogram()
    for value, second in ((9, 0), (9, 0), (1, 1)):
        histogram.add(value, second * SECOND, 0.5)
    assert (histogram.quantile(0.5), histogram.quantile(0.51)) == (1, 9)
    histogram.add(1, 3 * SECOND, 0.5)
    assert histogram.weights == {9: 0.25, 1: 1.25}
    for _ in range(2):
        histogram.add(5, 100 * SECOND, 0.25**4)
    assert histogram.weights == {5: 2}


@pytest.mark.parametrize(("age_ns", "order"), [(600 * SECOND - 1, [B, A]), (600 * SECOND, [A, B])])
@pytest.mark.parametrize("begin_ns", [0, 700 * SECOND])
def test_the_snitch_forgets_a_slow_replica_every_ten_minutes(begin_ns, age_ns, order):
    snitch = DynamicSnitch()
    snitch.note(A, SECOND, begin_ns)
    snitch.note(B, MS, begin_ns + age_ns)
    assert snitch.ranked([A, B]) == order


@pytest.mark.parametrize(("fast", "slow", "second", "first"), [(3, 2, 0, A), (2, 3, 0, B), (2, 1, 1, B), (3, 1, 1, A)])
def test_the_snitch_ranks_by_the_median_of_recent_reads(fast, slow, second, first):
    snitch = DynamicSnitch()
    for sample in [(B, MS, 0)] + fast * [(A, MS, 0)] + slow * [(A, SECOND, second * SECOND)]:
        snitch.note(*sample)
    assert snitch.ranked([A, B])[0] == first


@pytest.mark.parametrize(("gap_ns", "expected_ms"), [(SECOND - 1, 20), (SECOND, 90)])
def test_a_reply_moves_the_average_by_an_eighth_unless_that_is_outdated(gap_ns, expected_ms):
    ranking, now_ns = Ranking(), 10 * MS + gap_ns
    ranking.note_request(A, 0)
    ranking.note_reply(A, 0, 10 * MS)
    assert ranking.is_outdated(A, now_ns) == (gap_ns == SECOND)
    ranking.note_reply(A, now_ns - 90 * MS, now_ns)
    assert ranking.expected_ns(A) == expected_ms * MS


def test_silence_counts_from_the_first_unanswered_request():
    ranking = Ranking({A: 20 * MS})
    for now_ns in (MS, 30 * MS):
        ranking.note_request(A, now_ns)
    assert (ranking.is_silent(A, 51 * MS - 1), ranking.is_silent(A, 51 * MS)) == (False, True)


# scans


@pytest.mark.parametrize(("last", "partitions"), [("d", [1, 2]), ("da", [1, 2, 3])])
def test_a_scan_of_ordered_keys_queries_only_the_partitions_of_its_range(last, partitions):
    actor, node = server(partitioner="range", partitions=26)
    tell(actor, CLIENT, Scan(0, 1, "b", last))
    assert sorted(partition for _, query in node.sent(CountKeys) for partition in query.partitions) == partitions


def test_a_shard_counts_live_keys_from_the_first_to_before_the_last():
    actor, node = server(n=5)
    for key in "abcde":
        actor.merge(key, version(is_deleted=key == "c"))
    tell(actor, B, CountKeys(1, tuple(range(64)), "b", "e"))
    assert node.sent(KeysCounted) == [(B, KeysCounted(1, 2))]


@pytest.mark.parametrize(
    ("replies", "answer"),
    [((A, B, B, C, D), Answer(0, 1, None, (8, 4))), ((A, B, B, C), Answer(0, 1, "read-timed-out"))],
)
def test_a_scan_needs_one_reply_of_each_healthy_shard(replies, answer):
    actor, node = server()
    mark(actor, E)
    tell(actor, CLIENT, Scan(0, 1, "a", "z"))
    actor.on_deadline()
    for shard in replies:
        tell(actor, shard, KeysCounted(actor.ops, 2))
    node.fire(actor, "deadline")
    assert node.sent(Answer) == [(CLIENT, answer)]
