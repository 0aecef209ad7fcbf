"""What a service lacked, and why its requests waited, from events that are written out by hand. Times are in ms."""

import pytest
from msgspec.structs import replace
from support.histories.timelines import EU, US, every_100_ms, fail, fault, info, ok, recording
from support.stores.made_store import PLAIN

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.load import Saturated
from splitbrain.actors.service_engine import Worked
from splitbrain.actors.settings import MS
from splitbrain.cluster.fault_description import Action
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStopped, ServerLoad
from splitbrain.cluster.models.link_rule import LinkTrouble
from splitbrain.experiments.measure.metrics.losses.promotions import _matched
from splitbrain.experiments.measure.recording import ServiceInfo
from splitbrain.experiments.results.harms.causes.conditions import Condition
from splitbrain.experiments.results.harms.causes.links import cuts_of, lossy_links
from splitbrain.experiments.results.harms.causes.outages import outages_of
from splitbrain.experiments.results.harms.causes.quorums import Quorums
from splitbrain.experiments.results.harms.causes.saturation import saturation_of
from splitbrain.experiments.results.harms.evidence.gather import evidence_of
from splitbrain.experiments.results.store.harms import Cause

(PART,) = PLAIN.parts


def elected(at_ms, node, term):
    return at_ms, node, RoleChanged("leader", term)


FIRST = elected(100, 0, 1)
CRASH = (3_000, 0, NodeStopped())
RESIGNS = (3_000, 0, RoleChanged("follower", 1))


def paused(node, begin_ms, end_ms):
    return [(begin_ms, node, NodePaused()), (end_ms, node, NodeResumed())]


def in_ms(span):
    return span.begin_ns / MS, span.end_ns / MS


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        pytest.param([FIRST], [], id="calm"),
        pytest.param([elected(2_000, 0, 1)], [], id="a slow first election"),
        pytest.param([*paused(1, 1_500, 1_800), elected(2_000, 0, 1)], [(1_500, 2_000, False)], id="a hindered one"),
        pytest.param([FIRST, CRASH, elected(3_300, 1, 2)], [(3_000, 3_300, True)], id="a failover"),
        pytest.param([FIRST, CRASH], [(3_000, 11_000, False)], id="to the end"),
        pytest.param([FIRST, *paused(0, 500, 2_000)], [(1_000, 2_000, False)], id="from the warm-up"),
        pytest.param([FIRST, *paused(0, 3_000, 4_000)], [(3_000, 4_000, False)], id="ended by the heal"),
        pytest.param([FIRST, RESIGNS, elected(3_400, 1, 2)], [], id="a handover"),
        pytest.param([FIRST, RESIGNS, elected(3_600, 1, 2)], [(3_000, 3_600, False)], id="a slow handover"),
        pytest.param(
            [FIRST, CRASH, *paused(1, 3_000, 4_900), elected(6_000, 1, 2)], [(3_000, 6_000, True)], id="an early heal"
        ),
        pytest.param(
            [FIRST, CRASH, *paused(1, 3_000, 5_100), elected(6_000, 1, 2)], [(3_000, 6_000, False)], id="a late heal"
        ),
        pytest.param(
            [FIRST, *paused(0, 3_000, 4_000), *paused(0, 4_090, 5_000)], [(3_000, 5_000, False)], id="a brief recovery"
        ),
        pytest.param(
            [FIRST, *paused(0, 3_000, 4_000), *paused(0, 4_110, 5_000)],
            [(3_000, 4_000, False), (4_110, 5_000, False)],
            id="a longer recovery",
        ),
    ],
)
def test_a_time_without_a_leader_is_an_outage(events, expected):
    outages = outages_of(PLAIN, recording(events=events))
    assert [(*outage.spans_ms[0], outage.is_failover) for outage in outages] == expected
    assert all(outage.lasts_to_end == (outage.spans_ms[0][1] == 11_000) for outage in outages)


def test_a_service_lacks_any_server_only_while_all_are_down():
    events = [FIRST, *paused(0, 3_000, 8_000), *paused(1, 4_000, 7_000), *paused(2, 5_000, 6_000)]
    outages = outages_of(PLAIN, recording(events=events))
    assert [(outage.kind, outage.length_ms) for outage in outages] == [("no_leader", 5_000), ("no_server", 1_000)]


@pytest.mark.parametrize(("failures_ms", "count"), [((0, 0), 0), ((3_500, 4_000), 1)])
def test_a_time_in_which_all_requests_were_answered_is_no_outage(failures_ms, count):
    events = [FIRST, *paused(0, 3_000, 4_000)]
    assert len(outages_of(PLAIN, recording(every_100_ms(failures_ms), events=events))) == count


@pytest.mark.parametrize(("later", "stalled_leaders"), [([], ("n1",)), ([elected(3_500, 1, 2)], ())])
def test_an_outage_names_a_leader_whose_disk_was_full_unless_it_was_replaced(later, stalled_leaders):
    full = replace(fault("disk_full", 3_000, 5_000), actions=(Action("block_writes", (0,)),))
    (outage,) = outages_of(PLAIN, recording(events=[FIRST, *later], faults=[full]))
    assert outage.stalled_leaders == stalled_leaders


@pytest.mark.parametrize(
    ("down", "apart", "lacks"),
    [
        ({0}, (set(), set()), set()),
        ({0, 1}, (set(), set()), {"too_few_replicas"}),
        (set(), ({0}, {1, 2}), set()),
        ({2}, ({0}, {1, 2}), {"too_few_replicas"}),
    ],
)
def test_voters_without_a_leader_need_a_majority_that_reach_each_other(down, apart, lacks):
    known = {PART.name: ServiceInfo((0, 1, 2), (), has_voters=True)}
    condition = Condition(down=frozenset(down), cuts=frozenset({tuple(map(frozenset, apart))}))
    assert Quorums(PLAIN, recording(known_of=known), PART).under(condition, has_first_ring=True).lacks == lacks


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([(2_400, 0, Saturated(400 * MS))], []),
        ([(2_300, 0, Saturated(300 * MS)), (2_600, 0, Saturated(300 * MS))], [(2_000, 2_600, (0,))]),
        ([(1_000, 1, ServerLoad(890 * MS, 1)), (2_000, 1, ServerLoad(910 * MS, 1))], [(1_000, 2_000, (1,))]),
        ([(3_000, 2, Worked(0, 0, "read", 600 * MS, 100 * MS))], [(2_300, 2_900, (2,))]),
        ([(3_000, US, Saturated(2_000 * MS))], []),
        (
            [(3_000, 0, Saturated(2_000 * MS)), (5_000, 1, Saturated(3_000 * MS))],
            [(1_000, 2_000, (0,)), (2_000, 3_000, (0, 1)), (3_000, 5_000, (1,))],
        ),
    ],
)
def test_a_server_is_saturated_while_it_is_busy_for_longer_than_a_burst(events, expected):
    periods = saturation_of(recording(events=events)).get(PART.name, [])
    assert [(*in_ms(span), servers) for span, servers in periods] == expected


def link_fault(sources=(0,), targets=(1, 2), **effect):
    trouble = LinkTrouble(sources=sources, targets=targets, begin_ns=3_000 * MS, end_ns=5_000 * MS, **effect)
    return replace(fault("trouble", 3_000, 5_000), troubles=(trouble,))


@pytest.mark.parametrize(
    ("effect", "cuts_ms", "lost_shares"),
    [
        ({"loss": 0.94}, [], [0.94]),
        ({"loss": 0.95}, [(3_000, 5_000)], []),
        ({"flap_ns": 100 * MS}, [], [0.5]),
        ({"flap_ns": 900 * MS}, [(3_000, 3_600), (4_500, 5_000)], []),
        ({"delay_ns": 1_900 * MS}, [], []),
        ({"delay_ns": 2_500 * MS, "queued_ns": 2_500 * MS}, [(3_000, 5_500)], []),
    ],
)
def test_a_link_is_cut_if_hardly_any_message_comes_in_time(effect, cuts_ms, lost_shares):
    faulty = recording(faults=[link_fault(**effect)])
    assert [in_ms(span) for span, _ in cuts_of(PLAIN, faulty)] == cuts_ms
    assert [links.share for links in lossy_links(PLAIN, faulty)] == lost_shares


def causes(history, events=(), faults=()):
    facts, requests = evidence_of(PLAIN, recording(history, events=[FIRST, *events], faults=list(faults)), {})
    return [facts.causes[index] for index in requests.causes]


def test_a_request_has_the_cause_that_held_for_most_of_its_wait():
    events = [RESIGNS, elected(4_000, 1, 2), (7_000, 1, Saturated(3_000 * MS))]
    history = [ok(2_000, 10), fail(3_500, 1_400), fail(3_600, 1_400), ok(6_000, 10), ok(8_000, 10)]
    saturated = Cause(kind="saturated", servers=("n2",))
    assert causes(history, events) == [None, Cause(kind="no_leader"), saturated, saturated, None]


def test_each_kind_of_trouble_is_a_cause_even_without_any_other():
    assert causes([ok(6_000, 10)], [(7_000, 1, Saturated(3_000 * MS))]) == [Cause(kind="saturated", servers=("n2",))]
    assert causes([fail(3_500, 10)], [RESIGNS]) == [Cause(kind="no_leader")]
    assert causes([info(3_500, 500)], faults=[link_fault(loss=0.3)]) == [Cause(kind="lost_messages")]
    (cause,) = causes([info(3_500, 1_000, server=1)], paused(1, 3_000, 5_000))
    assert (cause.kind, cause.servers) == ("silent_server", ("n2",))


@pytest.mark.parametrize(
    ("cut", "kind"), [(((EU,), (0, 1, 2)), "no_server"), (((EU, 2), (0, 1)), "no_leader")], ids=["alone", "minority"]
)
def test_only_the_users_behind_a_cut_lack_what_is_beyond_it(cut, kind):
    history = [fail(3_500, 10, node=EU), fail(3_600, 10, node=US)]
    assert causes(history, faults=[link_fault(*cut, loss=1)]) == [Cause(kind=kind, is_cut_off=True), None]


def test_a_confirmation_is_matched_with_the_open_write_that_ends_first():
    writes = [ok(0, 5, "write"), ok(10, 90, "write"), ok(20, 30, "write"), ok(200, 10, "write")]
    assert list(_matched(writes, [30 * MS, 40 * MS, 45 * MS], clock_bound_ns=0)) == [2, 1]
    assert list(_matched(writes, [7 * MS, 198 * MS], clock_bound_ns=2 * MS)) == [0, 3]
