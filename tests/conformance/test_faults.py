"""What faults do to messages, timers and nodes, the same on every fabric.

One run of three beacons in three regions, through every fault in turn, is recorded once a fabric; each test reads one
promise out of the record.
"""

from collections import Counter
from statistics import median

import msgspec
import pytest
from support.fabrics.pace import LONGEST_NS
from support.fabrics.runs import Ended, RunOn, is_alive
from support.fabrics.scenario import small_setup
from support.fabrics.witnesses import BEAT_NS, Acts, Beacon, Echoing, Fired, Heard, Process, Said

from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import (
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    NodePaused,
    NodeResumed,
    NodeStarted,
    NodeStopped,
)
from splitbrain.cluster.models.latency import load_profile

REGIONS = ("us-east-1", "eu-west-1", "ap-southeast-1")
N1, N2, N3 = range(3)
END_NS = 6 * SECOND  # in beats of 5 ms: on a busy machine that takes longer


def step(
    at_ms: int, fault: str, for_ms: int | None = None, *, max_affected: int | None = None, **settings: object
) -> Step:
    """One line of a schedule."""
    for_ns = None if for_ms is None else for_ms * MS
    made = msgspec.convert(settings, FAULTS[fault])
    return Step(fault, made, at_ms * MS, None, for_ns, max_affected=max_affected)


SCHEDULE = (
    step(600, "partition", 400, isolate=["n1"]),
    step(1200, "partition", 400, between=[["n1"], ["n2"]], direction="out"),
    step(1800, "loss", 600, nodes=["n1"], direction="out", share=0.5),
    step(2600, "duplicate", 400, nodes=["n1"], direction="out", share=1.0),
    step(3200, "delay", 400, nodes=["n1"], direction="out", time_ns=100 * MS),
    step(4000, "pause", 500, nodes=["n3"]),
    step(4700, "delay", None, nodes=["n2"], direction="out", time_ns=800 * MS),
    step(5000, "crash", None, nodes=["n2"]),
    step(5400, "partition", None, isolate=["n1"]),
    step(5500, "pause", None, nodes=["n3"], max_affected=3),  # with n2 down, more than a minority
)
ISOLATED, ONE_WAY, LOSSY, DOUBLED, DELAYED, PAUSED, SLOWED, CRASHED, ISOLATED_TO_THE_END, PAUSED_TO_THE_END = range(10)


@pytest.fixture(scope="module")
def ended(run_on: RunOn) -> Ended:
    """The run, over."""
    setup = small_setup(
        [ActorSpec(Beacon, Settings())] * 3, regions=REGIONS, duration_ns=LONGEST_NS, drain_ns=4 * SECOND, seed=11
    )
    director = Echoing(SCHEDULE, event=Said, by=range(3), beat_ns=BEAT_NS, seed=setup.seed, duration_ns=END_NS)
    return run_on(setup, director)


def until_next_change(ended: Ended, event: type, fault: int) -> tuple[int, int]:
    """From this event of a fault until the controller did something else: the nodes' links were as it says."""
    begin = next(e.time_ns for e in ended.of(event) if e.item.number == fault)
    return begin, next(e.time_ns for e in ended.of(Acts) if e.time_ns > begin)


def window(ended: Ended, fault: int) -> tuple[int, int]:
    """From when to when a fault was certainly at work."""
    return until_next_change(ended, FaultInjected, fault)


def heard(ended: Ended, source: int, target: int) -> list[tuple[int, Heard]]:
    """What a node heard of another, as (time, beat)."""
    return [(e.time_ns, e.item) for e in ended.of(Heard, target) if e.item.sender == source]


def sent_in(ended: Ended, link: tuple[int, int], span: tuple[int, int]) -> list[tuple[int, Heard]]:
    """What was heard on a link of the beats that were sent in a span of time."""
    return [(at, beat) for at, beat in heard(ended, *link) if span[0] < beat.sent_ns < span[1]]


def arrived(ended: Ended, link: tuple[int, int], span: tuple[int, int]) -> float:
    """The share of the beats sent in a span of time that arrived. There must be some dozens."""
    said = {e.item.number for e in ended.of(Said, link[0]) if span[0] < e.item.sent_ns < span[1]}
    assert len(said) > 30
    return len({beat.number for _, beat in sent_in(ended, link, span)} & said) / len(said)


LINKS = [(source, target) for source in range(3) for target in range(3) if source != target]


@pytest.mark.parametrize("link", LINKS)
def test_messages_arrive_in_the_order_of_sending(ended: Ended, link: tuple[int, int]) -> None:
    """Per directed pair. What a fault duplicates comes out of order, so a beat's first arrival counts."""
    numbers = [(beat.incarnation, beat.number) for _, beat in heard(ended, *link)]
    first = list(dict.fromkeys(numbers))
    assert len(first) > 100
    assert first == sorted(first)


@pytest.mark.costly
@pytest.mark.parametrize("link", LINKS)
def test_a_trip_takes_the_profiles_time(ended: Ended, fabric: str, link: tuple[int, int]) -> None:
    table = load_profile("aws-2025").trip(REGIONS[link[0]], REGIONS[link[1]]).table()
    before_delays = 0, window(ended, DOUBLED)[1]
    trips = sorted(at - beat.sent_ns for at, beat in sent_in(ended, link, before_delays))
    assert trips[0] >= min(table)
    if fabric == "sim":  # first in, first out: a trip that overtakes waits, which shifts the median a little up
        assert 0.98 * median(table) <= median(trips) <= 1.1 * median(table)
    else:  # how late a busy machine is with most of them says nothing of the links
        assert trips[0] <= median(table) + ended.lag_ns


def test_a_partition_cuts_both_ways_and_spares_the_other_side(ended: Ended) -> None:
    for link in LINKS:
        assert arrived(ended, link, window(ended, ISOLATED)) == (0 if N1 in link else 1), link


def test_a_healed_partition_lets_messages_pass(ended: Ended) -> None:
    for link in LINKS:
        assert arrived(ended, link, until_next_change(ended, FaultHealed, ISOLATED)) == 1, link


def test_a_one_way_partition_cuts_one_way(ended: Ended) -> None:
    for link in LINKS:
        assert arrived(ended, link, window(ended, ONE_WAY)) == (0 if link == (N1, N2) else 1), link


def test_loss_takes_its_share(ended: Ended) -> None:
    for link in LINKS:
        share = arrived(ended, link, window(ended, LOSSY))
        assert 0.25 < share < 0.75 if link[0] == N1 else share == 1, link


def test_duplication_delivers_everything_twice(ended: Ended) -> None:
    for link in LINKS:
        times = Counter(beat.number for _, beat in sent_in(ended, link, window(ended, DOUBLED)))
        assert len(times) > 30
        assert set(times.values()) == {2 if link[0] == N1 else 1}


def test_delay_adds_to_the_trip(ended: Ended) -> None:
    table = load_profile("aws-2025").trip(REGIONS[N1], REGIONS[N2]).table()
    trips = [at - beat.sent_ns for at, beat in sent_in(ended, (N1, N2), window(ended, DELAYED))]
    assert 100 * MS + min(table) <= min(trips) <= 100 * MS + median(table) + ended.lag_ns


def test_a_paused_node_handles_nothing_and_loses_nothing(ended: Ended) -> None:
    """Mail waits at the gate and comes in order; no timer fires meanwhile, so it says nothing either."""
    span = ended.of(NodePaused, N3)[0].time_ns, ended.of(NodeResumed, N3)[0].time_ns
    assert not [e for e in ended.of(Heard, N3) if span[0] < e.time_ns < span[1]]
    assert not [e for e in ended.of(Said, N3) if span[0] < e.time_ns < span[1]]
    assert arrived(ended, (N1, N3), span) == 1


def test_a_crashed_node_is_silent_and_comes_back_as_a_new_incarnation(ended: Ended) -> None:
    stopped = ended.of(NodeStopped, N2)[0].time_ns
    first, again = ended.of(NodeStarted, N2)
    assert (first.item.incarnation, again.item.incarnation) == (0, 1)
    assert not [e for e in ended.entries if e.node == N2 and stopped < e.time_ns < again.time_ns]
    assert [beat for _, beat in heard(ended, N2, N3) if beat.incarnation == 1]


def test_what_a_crashed_node_had_sent_still_arrives(ended: Ended) -> None:
    """What was under way when the sender died is not recalled: here that takes most of a second."""
    stopped = ended.of(NodeStopped, N2)[0].time_ns
    on_the_way = [beat for at, beat in heard(ended, N2, N3) if beat.incarnation == 0 and at > stopped]
    assert len(on_the_way) > 5


def test_timers_fire_once_at_the_time_set_last(ended: Ended, fabric: str) -> None:
    """Never early; how late, a busy machine decides."""
    due_ns = {"behind": 0, "sooner": 20 * MS, "once": 50 * MS, "moved": 90 * MS}
    for node in range(3):
        fired = [entry.item for entry in ended.of(Fired, node)]
        assert len(fired) == 4 * len(ended.of(NodeStarted, node)), "the cancelled one did not fire"
        assert {one.name for one in fired[:4]} == set(due_ns)
        assert all(one.after_ns >= due_ns[one.name] for one in fired)
        assert fabric == "ray" or all(one.after_ns == due_ns[one.name] for one in fired)


def test_events_reach_the_director(ended: Ended) -> None:
    (echo,) = ended.of(FaultSkipped)
    assert echo.item.fault == "echo"
    assert 0 < echo.item.planned_ns < echo.time_ns


def test_everything_is_healed_at_the_end(ended: Ended) -> None:
    """The crashed node is back, the gate open, the partition gone, though no line of the schedule says so."""
    healed = {e.item.number: e.time_ns for e in ended.of(FaultHealed)}
    assert sorted(healed) == list(range(10))
    last_act = ended.of(Acts)[-1].time_ns
    assert all(healed[fault] >= last_act for fault in (SLOWED, CRASHED, ISOLATED_TO_THE_END, PAUSED_TO_THE_END))
    span = max(ended.of(NodeStarted, N2)[-1].time_ns, *healed.values()), LONGEST_NS
    for link in LINKS:
        assert sent_in(ended, link, span), link


def test_a_run_tells_how_many_messages_it_delivered(ended: Ended) -> None:
    handled = len(ended.of(Heard))
    assert 0.85 * handled <= ended.result.messages <= handled + 200


def test_a_crash_kills_the_process_and_a_restart_is_a_new_one(ended: Ended, fabric: str) -> None:
    """On the simulator all nodes share one process, which lives on."""
    before, after = (e.item.pid for e in ended.of(Process, N2))
    assert (before != after) == (fabric == "ray")
    assert is_alive(before) == (fabric == "sim")
