"""Where requests are too few to show that there was no harm, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import (
    BOTH,
    EU,
    US,
    USERS,
    Step,
    impact_of,
    made,
    span,
    without_requests,
)
from support.stores.made_harms import harm

from splitbrain.experiments.results.impact.unknown import unknown_harms
from splitbrain.experiments.results.periods.usual import undisturbed
from splitbrain.experiments.results.store.harms import Outage


@pytest.mark.parametrize(
    ("idle_until_s", "kinds", "count"), [(7.92, [], 1), (7.9, [], 0), (8, ["stale"], 1), (8, ["slow"], 0)]
)
def test_fewer_than_five_requests_under_a_fault_leave_its_harm_unknown(idle_until_s, kinds, count):
    evidence = without_requests(made([Step(5, 8)], []), 5, idle_until_s)
    unknown = unknown_harms(evidence, undisturbed(evidence), [harm(kind, who=USERS) for kind in kinds])
    assert [(found.users, found.spans_ms) for found in unknown] == [(USERS, ((5_000, 8_000),))] * count


@pytest.mark.parametrize(("is_other_idle", "workloads"), [(False, []), (True, ["shop", "other"])])
def test_a_workload_that_pauses_under_a_fault_is_unknown_only_if_all_do(is_other_idle, workloads):
    idle = {"shop": (span(4, 9),), "other": (span(4, 9),) if is_other_idle else ()}
    evidence = made([Step(5, 8)], [], users=(USERS[0], USERS[1]._replace(workload="other")), idle_spans=idle)
    requests = evidence.requests
    for users in (EU, US) if is_other_idle else (EU,):
        requests.sizes[requests.of(users, span(4, 9))] = 0
    unknown = unknown_harms(evidence, undisturbed(evidence), [])
    assert [found.users[0].workload for found in unknown] == workloads


@pytest.mark.parametrize(("sent", "length_ms", "count"), [(2, 500, 1), (3, 500, 0), (2, 490, 0)])
def test_an_outage_of_half_a_second_needs_three_requests_to_be_harmless(sent, length_ms, count):
    failover = Outage(kind="no_leader", length_ms=length_ms, spans_ms=((6_000, 6_000 + length_ms),))
    evidence = made([Step(5)], [], outages=(failover,))
    evidence.requests.sizes[evidence.requests.of(BOTH, span(6, 7))[sent:]] = 0
    assert len(list(unknown_harms(evidence, undisturbed(evidence), []))) == count


@pytest.mark.parametrize("heal_s", [5, 30])
def test_without_usual_requests_the_harm_is_unknown(heal_s):
    assert [found.is_unknown for found in impact_of(made([Step(0, heal_s)], [])).harms] == [True]
