"""The harms in synthetic evidence, and in odd runs."""

import shutil

import numpy as np
import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.releases import RELEASED
from support.stores.made_evidence import impact_of

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.cells.phrases import harm_text
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.store.harms import VERSION, Cause, Harm
from splitbrain.experiments.results.store.timeline import UserGroup

USERS = tuple(UserGroup(region, "shop", function) for region in ("ap", "eu", "us") for function in ("read", "write"))
ERRORS = ("", "timed-out", "refused: locked")
ANSWER, TIMEOUT, REFUSAL = range(3)


def ns(seconds):
    return (np.asarray(seconds) * 1e9).round().astype(np.int64)


def evidence(due_s, waits_s, errors=ANSWER, *, faults=(), span_s=(0, 20), is_closed=False, sizes=1, stale=0):
    """The groups of users take turns."""
    ones = np.ones(len(due_s), np.int64)
    errors, sizes = errors * ones, sizes * ones
    answered = sizes * (errors != TIMEOUT)
    users, late = np.arange(len(due_s)) % len(USERS), answered * (np.asarray(waits_s) > 1)
    rows = RequestColumns(
        users, ns(due_s), ns(due_s) + ns(waits_s), sizes, answered, late, stale * ones, errors, 0 * ones, 0 * ones
    )
    facts = Facts(
        span=Span(*ns(span_s).tolist()),
        faults=tuple(FaultSpan("pause", number, Span(*ns(own).tolist())) for number, own in enumerate(faults, 1)),
        step_ns=1,
        users=USERS,
        closed_loops=frozenset(["shop"] * is_closed),
        errors=ERRORS,
        causes=(None,),
        outages=(),
        losses=None,
    )
    return Evidence(facts, rows)


DUE_S = np.arange(1_200) / 60


def during(begin_s, end_s):
    return (begin_s <= DUE_S) & (end_s > DUE_S)


def test_a_slow_harm_lasts_to_the_end_with_its_fault():
    (harm,) = impact_of(evidence(DUE_S, np.where(during(5, 20), 0.3, 0.01), faults=[(5, 20)])).harms
    assert (harm.kind, harm.share, harm.wait_ms, harm.lasts_to_end) == ("slow", 1, 300, True)


def test_the_answers_that_an_outage_holds_up_in_flight_are_slow():
    """The first of them was already late when the fault began."""
    is_held = during(4.8, 4.9)
    run = evidence(DUE_S, np.where(is_held, 0.95, 0.2), TIMEOUT * during(4.92, 5.5), faults=[(5, 5.5)])
    impact = impact_of(run)
    (harm,) = impact.harms
    assert harm.is_total
    assert classify(run, impact.slow_answers).slow.tolist() == (is_held & (DUE_S > 4.8)).tolist()


def test_a_fault_over_the_whole_run_needs_a_calm_run():
    run = evidence(DUE_S, 0.3, faults=[(0, 20)])
    assert [harm.is_unknown for harm in impact_of(run).harms] == [True]
    assert [harm.wait_ms for harm in impact_of(run, evidence(DUE_S, 0.01)).harms] == [300]


def test_a_harm_of_repeated_faults_has_a_span_for_each():
    faults = [(4, 7), (9, 12), (14, 17)]
    (harm,) = impact_of(evidence(DUE_S, 0.01, TIMEOUT * sum(during(*one) for one in faults), faults=faults)).harms
    assert np.array(harm.spans_ms) == pytest.approx(np.array(faults) * 1e3, abs=20)


@pytest.mark.parametrize(("factor", "expected"), [(1.1, []), (1 / 0.6, [pytest.approx(60, rel=0.05)])])
def test_a_closed_loop_loses_throughput_though_no_wait_doubles(factor, expected):
    rng, due_s = np.random.default_rng(1), [0.0]
    while due_s[-1] < 20:
        due_s.append(due_s[-1] + rng.uniform(0.009, 0.011) * (factor if 5 <= due_s[-1] < 15 else 1))
    harms = impact_of(evidence(due_s[:-1], np.diff(due_s), faults=[(5, 15)], is_closed=True)).harms
    assert [harm.throughput_ops_s for harm in harms if harm.throughput_ops_s] == expected


def test_the_usual_refusals_are_no_part_of_an_outage():
    errors = np.where(during(5, 8), TIMEOUT, REFUSAL * (np.arange(len(DUE_S)) % 7 > 1))
    (harm,) = impact_of(evidence(DUE_S, 0.01, errors, faults=[(5, 8)])).harms
    assert (harm.count, harm.refused) == (180, 0)


def test_refusals_beyond_the_usual_are_a_harm_beside_the_failures():
    turns = np.arange(len(DUE_S)) % 11
    errors = np.where(during(5, 15), np.where(turns < 5, TIMEOUT, REFUSAL), REFUSAL * (turns == 0))
    harms = impact_of(evidence(DUE_S, 0.01, errors, faults=[(5, 15)])).harms
    assert {harm.slot: (harm.share, harm.refusal) for harm in harms} == {
        "failed": (pytest.approx(5 / 11, abs=0.02), ""),
        "refused": (pytest.approx(6 / 11, abs=0.02), "locked"),
    }


def test_a_spared_region_is_not_named():
    is_hit = during(5, 10) & (np.arange(len(DUE_S)) % len(USERS) >= 4)
    (harm,) = impact_of(evidence(DUE_S, 0.01, TIMEOUT * is_hit, faults=[(5, 10)])).harms
    assert (harm.users, harm.count, harm.is_total) == (USERS[4:], 100, True)


def with_facts(run, **facts):
    return run._replace(facts=replace(run.facts, **facts))


def every(count):
    return np.arange(len(DUE_S)) % count == 0


def spans_s(harm):
    return pytest.approx(np.array(harm.spans_ms) / 1e3, abs=0.05)


@pytest.mark.parametrize("timeout_s", [0.5, 4, 9, 30])
@pytest.mark.parametrize("is_closed", [False, True])
def test_an_outage_and_its_stall_are_one_harm_whatever_the_timeout(timeout_s, is_closed):
    stalled_s = np.arange(5, 15, timeout_s).repeat(len(USERS))  # a closed loop has a client in each group
    due_s = np.sort(np.r_[DUE_S[~during(5, 15.01)], stalled_s]) if is_closed else DUE_S
    waits_s = 0.01 + np.where((due_s >= 5) & (due_s < 15), 15 - due_s, 0)
    is_failed = waits_s > timeout_s
    run = evidence(due_s, waits_s.clip(max=timeout_s), TIMEOUT * is_failed, faults=[(5, 15)], is_closed=is_closed)
    (harm,) = impact_of(run).harms
    assert harm.is_total
    assert spans_s(harm) == [(5, 15)]
    assert harm.count * (harm.kind == "failed") == is_failed.sum()


def test_an_outage_in_which_writes_fail_and_reads_wait_is_one_harm():
    is_failed = during(5, 8) & ~every(2)
    run = evidence(DUE_S, 0.01 + (8 - DUE_S) * during(5, 8), TIMEOUT * is_failed, faults=[(5, 8)])
    assert [(harm.users, harm.count, harm.is_total) for harm in impact_of(run).harms] == [(USERS, 90, True)]


def test_a_few_failures_in_a_row_are_no_total_outage():
    (harm,) = impact_of(evidence(DUE_S, 0.01, TIMEOUT * during(5, 5.04), faults=[(5, 15)])).harms
    assert (harm.count, harm.is_total) == (3, False)


@pytest.mark.parametrize("until_s", [0.5, 12])
def test_failures_before_the_first_answer_are_of_the_start(until_s):
    impact = impact_of(evidence(DUE_S, 0.01, TIMEOUT * during(0, until_s)))
    assert ([harm.count for harm in impact.start_harms], impact.usual_harms) == ([60 * until_s], ())


def test_the_first_step_divides_the_outage_of_a_design_that_never_answers():
    impact = impact_of(evidence(DUE_S, 0.01, TIMEOUT, faults=[(5, 6)]))
    assert [(harm.count, harm.spans_ms) for harm in impact.usual_harms] == [(300, ((0, 5_000),))]
    assert [(harm.count, harm.spans_ms) for harm in impact.harms] == [(900, ((5_000, 20_000),))]


@pytest.mark.parametrize("is_refused", [every(49), during(3, 4)])
def test_any_share_of_refusals_is_a_usual_harm(is_refused):
    (harm,) = impact_of(evidence(DUE_S, 0.01, REFUSAL * is_refused)).usual_harms
    assert harm.refused == is_refused.sum()


@pytest.mark.parametrize(("wait_s", "error"), [(0.06, ANSWER), (0.01, TIMEOUT)])
def test_one_bad_server_of_a_hundred_is_a_harm_throughout(wait_s, error):
    due_s = np.arange(12_000) / 600
    is_hit = (due_s >= 8) & (np.arange(len(due_s)) % 101 == 0)
    (harm,) = impact_of(evidence(due_s, np.where(is_hit, wait_s, 0.01), error * is_hit, faults=[(8, 20)])).harms
    assert (harm.count, harm.spans_ms) == (is_hit.sum(), ((8_000, 20_000),))


def test_a_slowdown_of_a_millisecond_is_no_harm():
    due_s = np.sort(np.r_[DUE_S, np.linspace(6.001, 6.002, 20)])
    assert not impact_of(evidence(due_s, np.where(abs(due_s - 6.002) < 0.0015, 0.03, 0.01), faults=[(5, 9)])).harms


def test_bursts_of_few_requests_are_apart():
    due_s = np.arange(120) / 6
    is_failed = (due_s >= 5) & ((due_s - 5) % 4 < 0.8)
    run = evidence(due_s, 0.01, TIMEOUT * is_failed, faults=[(5, 20)])
    (harm,) = impact_of(run).harms
    assert len(harm.spans_ms) == 4


def test_a_raised_median_has_the_time_of_its_period():
    (harm,) = impact_of(evidence(DUE_S, np.where(during(5, 14.5), 0.05, 0.01), faults=[(5, 15)])).harms
    assert harm.spans_ms == ((5_000, 15_000),)


def test_a_short_harm_of_all_is_not_merged_with_a_long_one_of_some():
    is_hit = during(5, 6) | (during(5, 15) & (np.arange(len(DUE_S)) % len(USERS) >= 4))
    harms = impact_of(evidence(DUE_S, 0.01, TIMEOUT * is_hit, faults=[(5, 15)])).harms
    assert {harm.users: round(harm.length_ms / 1e3) for harm in harms} == {USERS[4:]: 10, USERS[:4]: 1}


def impact_by_step(waits_s, errors, *faults):
    """The impact of a run in which each fault is a step of its own."""
    run = evidence(DUE_S, waits_s, errors, faults=faults)
    steps = tuple(fault._replace(step=f"step{fault.occurrence}") for fault in run.facts.faults)
    return impact_of(with_facts(run, faults=steps))


def texts_by_step(waits_s, errors, *faults):
    """The text of the harms that are stored with each step's row."""
    harms = impact_by_step(waits_s, errors, *faults).harms
    rows = range(1, len(faults) + 1)
    return ["; ".join(harm_text(harm, USERS) for harm in harms if harm.row == row) for row in rows]


def test_an_outage_stands_whole_in_the_row_in_which_it_began():
    assert texts_by_step(0.01, TIMEOUT * during(8, 12), (5, 8), (11, 11)) == [
        "outage for 4 s (240 failed)",
        "",
    ]


def test_a_later_step_has_only_the_time_in_which_a_harm_is_worse():
    waits_s = 0.01 + 0.05 * during(4, 18) + 0.5 * during(9, 12)
    assert texts_by_step(waits_s, ANSWER, (4, 18), (9, 12)) == [
        "all slow for 6 s: 60 ms; all slow for 5 s: 60 ms",
        "all slow for 3 s: 560 ms",
    ]


def test_a_short_outage_amid_lasting_failures_belongs_to_its_step():
    has_failed = during(3, 20) & every(7) | during(10, 10.6)
    first, later = texts_by_step(0.01, TIMEOUT * has_failed, (3, 20), (10, 20))
    assert first.startswith("14% fail")
    assert "outage for 0.6 s (36 failed" in later


def test_a_second_failover_is_no_part_of_the_first():
    _, later = texts_by_step(0.01 + 0.1 * during(4, 20), TIMEOUT * (during(4, 8) | during(11, 13)), (4, 20), (10, 20))
    assert later.startswith("outage for 2 s (120 failed")


def test_a_fault_that_replaces_another_has_its_own_harm():
    """18 answers of 310 ms are under way as it begins, and stay with the first since they do not become late."""
    waits_s = 0.01 + 0.3 * during(4, 9) + 0.1 * during(9, 14)
    first, later = texts_by_step(waits_s, ANSWER, (4, 9), (9, 14))
    assert first == "all slow for 5 s: 310 ms"
    assert later == "all slow for 5 s: 110 ms"


@pytest.mark.parametrize(("count", "expected"), [(3, []), (40, [40])])
def test_a_loss_in_the_calm_run_hides_no_larger_one(count, expected):
    loss = Harm(kind="lost", users=USERS, share=None, length_ms=None, spans_ms=(), cause=None, count=2)
    run = with_facts(evidence(DUE_S, 0.01, faults=[(5, 15)]), losses=(replace(loss, count=count),))
    harms = impact_of(run, with_facts(evidence(DUE_S, 0.01), losses=(loss,))).harms
    assert [harm.count for harm in harms] == expected


@pytest.mark.parametrize(("until_s", "expected"), [(6, "error"), (12, "no_leader")])
def test_a_cause_holds_for_most_requests(until_s, expected):
    run = evidence(DUE_S, 0.01, TIMEOUT * during(5, 15), faults=[(5, 15)])
    run.requests.causes[during(5, until_s)] = 1
    (harm,) = impact_of(with_facts(run, causes=(None, Cause(kind="no_leader")))).harms
    assert harm.cause.kind == expected


def test_few_usual_answers_borrow_no_latency_from_the_fault():
    impact = impact_of(evidence(DUE_S, np.where(during(0.3, 20), 0.04, 0.01), faults=[(0.3, 20)]))
    assert {wait_ms for _, wait_ms in impact.usual_waits_ms} == {10}


def test_stale_reads_that_thin_out_last_to_the_end():
    is_stale = during(5, 8) | (during(8, 20) & every(29))
    (harm,) = impact_of(evidence(DUE_S, 0.01, stale=is_stale, faults=[(5, 5)])).harms
    assert (harm.count, harm.lasts_to_end) == (is_stale.sum(), True)


def test_requests_that_are_refused_after_an_outage_have_waited_in_it():
    is_held = during(5, 8)
    run = evidence(DUE_S, np.where(is_held, 8.01 - DUE_S, 0.01), REFUSAL * is_held, faults=[(5, 8)])
    counts = {(harm.slot, harm.is_total): harm.count for harm in impact_of(run).harms}
    assert counts == {("slow", True): pytest.approx(is_held.sum(), abs=1), ("refused", False): is_held.sum()}


TIMES_S = st.integers(0, 20)
PARTS = st.tuples(st.integers(0, 60), st.sampled_from([0, 0.01, 0.3, 30]), st.integers(0, 2), st.integers(0, 1))


@st.composite
def odd_runs(draw):
    """With no request or no answer, merged rows, an empty measured time, or faults at any time."""
    parts = draw(st.lists(PARTS, max_size=4))
    waits_s, errors, stale = (np.repeat([one[at] for one in parts], [one[0] for one in parts]) for at in (1, 2, 3))
    begin_s, end_s = sorted(draw(st.tuples(TIMES_S, TIMES_S)))
    due_s = (
        np.linspace(0, end_s, len(waits_s), endpoint=False).round(draw(st.sampled_from([0, 6]))).clip(0, end_s - 1e-6)
    )
    kept = slice(None if end_s else 0)
    faults = sorted(sorted(one) for one in draw(st.lists(st.tuples(TIMES_S, TIMES_S), max_size=3)) if min(one) < end_s)
    return evidence(
        due_s[kept],
        waits_s[kept],
        errors[kept].astype(int),
        faults=faults,
        span_s=(begin_s, end_s),
        is_closed=draw(st.booleans()),
        sizes=draw(st.sampled_from([1, 1_000])),
        stale=stale[kept].astype(int),
    )


def has_requests_within(run, harm):
    """Whether a request of a harm's users began and ended in one of its spans, and so can count nowhere else."""
    rows = run.requests.where(np.isin(run.requests.users, [USERS.index(group) for group in harm.users]))
    due_ms, ended_ms = rows.due_ns / 1e6, rows.ended_ns / 1e6
    edge_ms = TOGETHER_NS / 1e6  # a period does not report so short a part of an outage
    return any(((begin <= due_ms) & (due_ms < end - edge_ms) & (ended_ms <= end)).any() for begin, end in harm.spans_ms)


@given(odd_runs(), st.none() | odd_runs())
@example(evidence([0, 0.5], 0.3, REFUSAL, span_s=(0, 1), sizes=1_000), None)
@example(evidence([], 0, is_closed=True), evidence(DUE_S, 0.01, is_closed=True))
@example(evidence([0, 1.5], 0, TIMEOUT, faults=[(2, 2)], span_s=(0, 3)), None)
def test_each_harm_of_an_odd_run_has_a_time_and_a_phrase(run, calm):
    impact = impact_of(run, calm)
    for harm in (*impact.harms, *impact.usual_harms):
        if harm.throughput_ops_s is not None:  # the requests that a closed loop did not send can't be counted
            assert 0 <= harm.throughput_ops_s < harm.usual_throughput_ops_s
        elif harm.is_total:  # the first step may divide an outage, whose requests may all be in the other part
            assert harm.count > 0 or not has_requests_within(run if harm in impact.harms else calm or run, harm)
        else:
            assert harm.is_unknown or harm.count > 0
        assert harm.is_unknown or 0 <= harm.share <= 1
        assert all(begin_ms < end_ms for begin_ms, end_ms in harm.spans_ms)
        assert not {"nan", "inf"} & set(harm_text(harm, USERS).split())


@pytest.mark.costly
@given(odd_runs(), st.none() | odd_runs())
def test_each_request_of_an_odd_run_is_counted_once_and_as_usual_only_if_it_is(run, calm):
    impact = impact_of(run, calm)
    rows = run.requests.where(run.requests.due_ns >= run.facts.span.begin_ns)
    parts = (*impact.start_harms, *(() if calm else impact.usual_harms), *impact.harms, *impact.as_usual)
    for slot, error, counts in (
        ("failed", TIMEOUT, rows.sizes),
        ("refused", REFUSAL, rows.sizes),
        ("stale", ANSWER, rows.stale),
    ):
        assert sum(part.count for part in parts if part.slot == slot) == counts[rows.errors == error].sum()
    assert calm or {usual.slot for usual in impact.as_usual} <= {harm.slot for harm in impact.usual_harms}


def test_the_harms_that_an_earlier_release_stored_are_measured_again(tmp_path):
    stored = min(RELEASED.glob("90b72ae/store/*-released-harms-*"))
    run = open_run(shutil.copytree(stored, tmp_path / stored.name))
    assert (run.stored_summary.impact.version, run.summary.impact.version) == (1, VERSION)


def test_an_outage_counts_those_who_waited_and_has_the_cause_of_its_failures():
    fails, causes = during(5, 5.03), (None, Cause(kind="no_leader"), Cause(kind="silent_server"))
    run = evidence(DUE_S, np.where(during(5, 11), 11.01 - DUE_S, 0.01), fails * TIMEOUT, faults=[(5, 11)])
    run = with_facts(run._replace(requests=run.requests._replace(causes=2 * during(5, 11) - fails)), causes=causes)
    (harm,) = impact_of(run).harms
    assert (harm_text(harm, USERS), harm.cause) == ("outage for 6 s (2 failed; 358 slow)", causes[1])


def test_a_short_harm_of_all_does_not_shorten_the_outage_of_some():
    fails = during(4, 5.5) | (during(4, 10) & every(len(USERS)))
    harms = impact_of(evidence(DUE_S, 0.01, fails * TIMEOUT, faults=[(4, 10)])).harms
    assert "outage of reads in ap for 6 s (60 failed)" in [harm_text(harm, USERS) for harm in harms]


def test_an_outage_stays_one_harm_if_its_last_reads_are_answered_and_its_last_writes_fail():
    fails = during(4, 9) | (during(9, 10) & ~every(2))
    run = evidence(DUE_S, np.where(during(4, 10), 10.01 - DUE_S, 0.01), fails * TIMEOUT, faults=[(4, 10)])
    assert [harm_text(harm, USERS) for harm in impact_of(run).harms] == ["outage for 6 s (330 failed; 30 slow)"]
