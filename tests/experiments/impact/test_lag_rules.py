"""Which harms the machine's lag explains, on evidence that is written out by hand."""

import pytest
from support.stores.made_evidence import (
    BOTH,
    Hit,
    Step,
    impact_of,
    made,
    ns,
    outage,
    slow,
    span,
    with_lag,
)

from splitbrain.experiments.results.impact.machine_lag import with_lateness, without_lag
from splitbrain.experiments.results.store.harms import Impact


def lagging(hit, lag_s):
    return with_lag(made([Step(5)], [hit], lag_factors={"latency_p50_ms": 1.0}), lag_s)


@pytest.mark.parametrize(
    ("hit", "lag_s", "is_lag"),
    [
        (slow(5, 9, 0.21), 0.1, True),
        (slow(5, 9, 0.21), 0.09, False),
        (Hit(5, 9, wait_s=0.21), 0.1, False),
        (Hit(5, 9, wait_s=0.21), 0.11, True),
        (Hit(5, 9, "stale"), 0.01, False),
    ],
)
def test_lag_explains_a_harm_if_it_is_half_of_the_added_wait(hit, lag_s, is_lag):
    impact = impact_of(lagging(hit, lag_s))
    assert (len(impact.harms), len(impact.machine_late)) == ((0, 1) if is_lag else (1, 0))


@pytest.mark.parametrize(
    ("hit", "counts"),
    [(Hit(9.04, 12, every=5), [(1, 10), (2, 20)]), (outage(9, 12), [(1, 150)])],
    ids=["share", "outage"],
)
def test_the_failures_that_lag_explains_are_counted_in_each_row_but_an_outage_stays_whole(hit, counts):
    evidence = made([Step(5), Step(10)], [hit], lag_factors={"latency_p50_ms": 1.0})
    times = impact_of(with_lag(evidence, 0.01)).machine_late
    assert [(late.row, late.failed) for late in times if late.failed] == counts


@pytest.mark.parametrize(("lag_s", "count"), [(0.004, 0), (0.005, 1)])
def test_slowness_by_lag_is_mentioned_only_at_twice_the_lag_of_an_idle_machine(lag_s, count):
    hits = [slow(0, 30, 0.002, every=1), slow(6, 7, 0.01)]
    evidence = made([Step(6, 7)], hits, lag_factors={"latency_p50_ms": 1.0})
    evidence.requests.late[:] = 0
    evidence.requests.lag_ns[evidence.requests.waits_ns > ns(0.002)] = ns(lag_s)
    impact = impact_of(evidence)
    assert (impact.harms, len(impact.machine_late)) == ((), count)


@pytest.mark.parametrize(("every", "lag_s", "spans_ms"), [(2, 0.06, [(6_000, 7_000)]), (3, 0.06, []), (2, 0.04, [])])
def test_a_second_is_late_if_lag_explains_half_of_its_waits(every, lag_s, spans_ms):
    evidence = lagging(slow(6, 7, 0.1, every=every), lag_s)
    assert [time.span_ms for time in with_lateness(Impact(), evidence).machine_late] == spans_ms


@pytest.mark.parametrize(("lag_s", "answered"), [(0.4, 0), (0.6, 1)])
def test_without_lag_a_request_ends_sooner_and_is_answered_if_lag_explains_it(lag_s, answered):
    evidence = lagging(outage(6, 6.02, wait_s=1), lag_s)
    request = without_lag(evidence).requests.where(evidence.requests.of(BOTH, span(6, 6.02)))
    assert (request.waits_ns.tolist(), request.answered.tolist()) == ([ns(1 - lag_s)], [answered])
