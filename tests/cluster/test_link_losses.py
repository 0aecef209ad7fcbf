"""Faults that lose or duplicate messages do so as often as their settings say. Probes are sent at 1, 2, 3, ... ms."""

from collections import Counter
from itertools import pairwise

import pytest
from support.chance import mean_by_chance, share_by_chance
from support.fabrics.probed_links import N1, N2, TRIP_MS, arrivals, delays_ms, on_every_loop, probed

COUNT = 4_000


def lost_share(*steps, **options):
    return 1 - len(arrivals(*steps, count=COUNT, **options)) / COUNT


def burst_lengths(arrived):
    gaps = (round(later.sent_ms - earlier.sent_ms) - 1 for earlier, later in pairwise(arrived))
    return [gap for gap in gaps if gap]


def assert_bursts(step, *, share, length):
    """Gilbert's model is a Markov chain, in which consecutive messages have the correlation r = 1 - 1 / (L (1 - p)).

    That multiplies the variance of the share by (1 + r) / (1 - r). Lengths are geometric, with the variance L (L - 1).
    """
    count = 12_000
    arrived = arrivals(step, count=count)
    correlation = 1 - 1 / (length * (1 - share))
    variance = share * (1 - share) * (1 + correlation) / (1 - correlation)
    assert 1 - len(arrived) / count == mean_by_chance(share, variance=variance, count=count)
    lengths = burst_lengths(arrived)
    assert sum(lengths) / len(lengths) == mean_by_chance(length, variance=length * (length - 1), count=len(lengths))


@on_every_loop
def test_loss_drops_its_share_of_the_messages_independently(loop):
    arrived = arrivals("loss: {nodes: n1, share: 30%}", count=COUNT, loop=loop)
    assert len(arrived) / COUNT == share_by_chance(0.7, COUNT)
    assert len(burst_lengths(arrived)) / len(arrived) == share_by_chance(0.3, len(arrived))


@pytest.mark.parametrize("percent", [2, 95])
def test_a_small_or_large_loss_drops_its_share(percent):
    assert lost_share(f"loss: {{nodes: n1, share: {percent}%}}") == share_by_chance(percent / 100, COUNT)


@pytest.mark.parametrize("percent", [10, 80])
def test_corrupted_messages_are_not_handled(percent):
    assert lost_share(f"corrupt: {{nodes: n1, share: {percent}%}}") == share_by_chance(percent / 100, COUNT)


def test_bursts_have_eight_messages_by_default():
    assert_bursts("bursty_loss: {nodes: n1, share: 80%}", share=0.8, length=8)


def test_bursts_have_their_share_and_length():
    assert_bursts("bursty_loss: {nodes: n1, share: 50%, length: 3.5}", share=0.5, length=3.5)


def test_a_high_share_lengthens_the_bursts():
    assert_bursts("bursty_loss: {nodes: n1, share: 80%, length: 1}", share=0.8, length=4)


def test_bursts_of_one_message_never_touch():
    assert_bursts("bursty_loss: {nodes: n1, share: 20%, length: 1}", share=0.2, length=1)


@pytest.mark.parametrize("fault", ["loss", "bursty_loss", "corrupt"])
def test_a_share_of_all_loses_every_message_from_the_injection_to_the_heal(fault):
    arrived = arrivals(f"at: 10.5ms, for: 280ms, {fault}: {{nodes: n1, share: 100%}}", count=300)
    assert [arrival.sent_ms for arrival in arrived] == [*range(1, 11), *range(291, 301)]


def test_a_flapping_link_is_up_and_down_for_its_time_in_turn():
    arrived = arrivals("flapping: {nodes: n1, time: 20ms}", count=400)
    assert len(arrived) == 200
    assert burst_lengths(arrived) == [20] * 10


@on_every_loop
def test_a_duplicate_arrives_one_trip_after_its_original(loop):
    delays = Counter(delays_ms("duplicate: {nodes: n1, share: 30%}", count=COUNT, loop=loop))
    assert delays.keys() == {0, TRIP_MS}
    assert delays[0] == COUNT
    assert delays[TRIP_MS] / COUNT == share_by_chance(0.3, COUNT)


@pytest.mark.parametrize("fault", ["loss", "corrupt"])
def test_a_message_must_survive_each_of_two_faults(fault):
    lost = lost_share("loss: {nodes: n1, share: 30%}", f"{fault}: {{nodes: n2, share: 40%}}")
    assert lost == share_by_chance(1 - 0.7 * 0.6, COUNT)


def test_bursts_and_corruption_are_independent():
    """Bursts of length 2 that lose half of the messages have no correlation."""
    lost = lost_share("corrupt: {nodes: n2, share: 40%}", "bursty_loss: {nodes: n1, share: 50%, length: 2}")
    assert lost == share_by_chance(1 - 0.6 * 0.5, COUNT)


def test_either_of_two_faults_may_duplicate_a_message_that_is_not_lost():
    duplicates = "duplicate: {nodes: n1, share: 30%}", "duplicate: {nodes: n2, share: 40%}"
    delays = Counter(delays_ms(*duplicates, "loss: {nodes: n1, share: 25%}", count=COUNT))
    assert delays[0] / COUNT == share_by_chance(0.75, COUNT)
    assert delays[TRIP_MS] / delays[0] == share_by_chance(1 - 0.7 * 0.6, delays[0])


@on_every_loop
def test_the_record_of_a_fault_counts_the_messages_that_it_affected(loop):
    steps = "loss: {nodes: n1, share: 30%}", "delay: {nodes: n1, time: 7ms}"
    run = probed(*steps, links=((N1, N2),), count=300, loop=loop)
    arrived = len(run.actor(N2).arrivals[N1])
    assert {fault.fault: fault.messages for fault in run.recording.faults} == {"loss": 300 - arrived, "delay": arrived}
    assert run.loop.dropped == 300 - arrived
