"""The law Agreed: a run's harms are what the cells of its periods state, and its strips mark what those call slow."""

from collections import Counter

import numpy as np
import pytest

from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.periods.cell import cell_of
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS
from splitbrain.experiments.results.periods.latencies import RunLatencies
from splitbrain.experiments.results.periods.reader import RunReader
from splitbrain.experiments.results.periods.requests import NO_OUTAGE
from splitbrain.experiments.results.periods.run import RunPeriod
from splitbrain.experiments.results.periods.shares import marked_in
from splitbrain.experiments.views.strips.marks import FINE, IDLE, marks_of

SLIVER_MS = 150  # an outage may reach so far into each period beside its own, whose cell does not state it
STEPS = 50


def cells_under_steps(run):
    """The run as periods count it, and the cell of each period after its first step."""
    runs = [Run(stored.plan, stored.summary) for stored in (run, run.calm) if stored]
    counted = RunReader(runs).read(runs[0])
    periods = [RunPeriod(counted, spans) for steps, spans in counted.spans_by_steps().items() if steps != BEFORE_FAULTS]
    return counted, [cell_of([period], is_usual_period=False) for period in periods]


def harms_of_requests(run):
    return [harm for harm in run.impact.harms if harm.kind in ("failed", "stale", "slow") and not harm.is_unknown]


def _is_stated_by(harm, share):
    if (harm.slot, set(harm.users), harm.count) != (share.kind, share.users, share.requests):
        return False
    has_same_numbers = (harm.share, harm.length_ms) == pytest.approx((share.share, share.length_ms), abs=1e-5)
    return has_same_numbers or share.is_only_counted


def unlike_shares(run, cells):
    """Each unusual share is a harm with its users and its count. All other such harms are raised latencies."""
    shares = [share for cell in cells for share in cell.shares if not share.is_usual and not share.is_below_usual]
    harms = [harm for harm in harms_of_requests(run) if not harm.is_total and harm.throughput_ops_s is None]
    shares.sort(key=lambda share: share.is_only_counted)  # the surest matches first
    raised_users = []
    for harm in harms:
        share = next((share for share in shares if _is_stated_by(harm, share)), None)
        if share is None and harm.kind == "slow":
            raised_users += harm.users
        elif share is None:
            yield f"no cell states {harm}"
        else:
            shares.remove(share)
    if shares:
        yield f"{shares} are no harms"
    in_cells = [group for cell in cells for latency in cell.latencies for group in latency.raised_users]
    if sorted(raised_users) != sorted(in_cells):
        yield f"the latency of {in_cells} rose, and the harms have {raised_users}"


def unlike_rates(run, counted, cells):
    in_harms = [harm.throughput_ops_s for harm in harms_of_requests(run) if harm.throughput_ops_s is not None]
    rates = [rate for cell in cells for rate in cell.rates]
    if Counter(in_harms) - Counter(rate.ops_s for rate in rates):
        yield f"the harms have the rates {in_harms}, and the cells {rates}"
    for rate in rates if counted.has_usual else ():
        if rate.ops_s < 0.8 * run.impact.usual_throughputs_ops_s.get(rate.workload, 0) and rate.ops_s not in in_harms:
            yield f"{rate} is no harm"


def unlike_outages(run, counted, cells):
    """Each group is without answers for as long in its harms as in its cells, and as many requests fail or wait."""
    outages = [harm for harm in harms_of_requests(run) if harm.is_total]
    times = [time for cell in cells for time in cell.unanswered]
    failed = sum(harm.count for harm in outages if harm.kind == "failed")
    waited = sum(harm.waited if harm.kind == "failed" else harm.count for harm in outages)
    if (failed, waited) != (sum(sum(time.failed) for time in times), sum(time.waited for time in times)):
        yield f"the outages {outages} count other requests than {times}"
    pieces = [piece for cell in cells for piece in cell.periods[0].stated_pieces]
    for group in counted.users:
        of_group = [harm for harm in outages if group in harm.users]
        stated_ms = sum(piece.stated_ns for piece in pieces if piece.group == group) / 1e6
        excess_ms = sum(harm.length_ms for harm in of_group) - stated_ms
        if not -1e-3 <= excess_ms <= 2 * SLIVER_MS * sum(harm.bursts for harm in of_group):
            yield f"{group} has no answers for {stated_ms} ms in its cells, and the harms {of_group}"


def unlike_metrics(run, counted):
    """Each span of an outage's harm is one of the outages that the metrics count, unless the first step divides it."""
    first_step_ms = run.impact.disturbed_from_ms
    for harm in (harm for harm in harms_of_requests(run) if harm.is_total):
        for group in map(counted.facts.users.index, harm.users):
            own_ms = {outage.span.in_ms for outage in counted.all_outages if outage.group == group}
            own_ms |= {(first_step_ms, end) for begin, end in own_ms if begin <= first_step_ms - SLIVER_MS}
            if not own_ms.issuperset(harm.spans_ms):
                yield f"{harm} has other spans than the outages {own_ms}"


def _slow_in(cell):
    """The answers that a cell calls slow or raised, or that waited out its outages for twice their usual time."""
    (period,) = cell.periods
    latencies = RunLatencies(period, is_usual_period=False)
    yield marked_in("slow", latencies).harmed
    waited = period.requests.where(period.is_in(period.stated_pieces)).answers
    yield waited.where(waited.waits_ns >= 2 * period.run.usual_p50s_ns(waited))
    for latency in cell.latencies:
        yield period.of(latency.raised_users, latencies.answers)


def unlike_strips(run, counted, cells):
    """Strips mark just the slow answers of the cells, and none is fine for users who have a harm."""
    requests, classes = counted.evidence.requests, classify(counted.evidence, run.impact.slow_answers)
    stated = set()
    for cell in cells:
        for answers in _slow_in(cell):
            fresh = answers.where(answers.stale == 0)
            stated.update(zip(fresh.groups.tolist(), fresh.due_ns.tolist(), fresh.waits_ns.tolist(), strict=True))
    slow = requests.where(classes.slow > 0)
    marked = set(zip(slow.users.tolist(), slow.due_ns.tolist(), slow.waits_ns.tolist(), strict=True))
    if ((requests.late > 0) & (classes.fine > 0)).any():
        yield "late answers are drawn as fine"
    if stated - marked:
        yield f"{len(stated - marked)} slow answers are drawn as fine"
    # Of two requests that are in flight as a period begins, the later may count before it, and the earlier in it.
    edges_ns = np.array([interval.span.begin_ns for interval in counted.intervals[1:]])
    waited = counted.requests.where(counted.requests.outages != NO_OUTAGE)
    stated.update(zip(waited.groups.tolist(), waited.due_ns.tolist(), waited.waits_ns.tolist(), strict=True))
    for _, due_ns, wait_ns in marked - stated if len(edges_ns) else ():
        if due_ns >= edges_ns[0] and not ((due_ns <= edges_ns) & (edges_ns < due_ns + wait_ns)).any():
            yield f"the answer that was due at {due_ns} ns is drawn as slow"

    series = series_in(counted.evidence, run.impact, STEPS)
    for harm in harms_of_requests(run):
        marks, _ = marks_of(series, run.impact, map(counted.facts.users.index, harm.users))
        if (harm.count or harm.throughput_ops_s is not None) and not marks.strip(FINE + IDLE):
            yield f"the strip is fine under {harm}"


def disagreements(run):
    counted, cells = cells_under_steps(run)
    yield from unlike_shares(run, cells)
    yield from unlike_metrics(run, counted)
    for law in (unlike_rates, unlike_outages, unlike_strips):
        yield from law(run, counted, cells)
