"""The parts of one period: who had more failed, refused, stale or slow requests than usual, and when.

A period that is not *compared* has no usual to exceed. There any such request is harmed, and the late answers are slow.

First the users are divided into sets with a like share over the *whole* period (`_whole_parts`). Each such part is then
divided by time (`_in_spans`), and trimmed to the time and the users that were harmed (`_trimmed`).
"""

from collections.abc import Iterator, Sequence

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.spans import without
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.harms.chance import MANY_TESTS
from splitbrain.experiments.results.impact.part import (
    OF_OUTAGES,
    Part,
    beside_calm_run,
    compared,
    marked_of,
    workloads_of,
)
from splitbrain.experiments.results.impact.slow_limits import Limits, is_slow, slow_limits_ns
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.latencies import calls_of, regions_of
from splitbrain.experiments.results.periods.marks import Kind, Marked, Users, alike_sets
from splitbrain.experiments.results.periods.rates import LEAST_SLICE_NS, low_time
from splitbrain.experiments.results.periods.requests import Requests
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod
from splitbrain.experiments.results.store.timeline import UserGroup


def parts_of(run: CountedRun, spans: Sequence[Span], slots: Sequence[Kind], *, is_compared: bool) -> Iterator[Part]:
    """The parts of one period, without its total outages."""
    period = RunPeriod(run, spans, has_own_outages=False)
    has_limits = is_compared and "slow" in slots
    for workload in workloads_of(run):
        low_times = _low_times(period, workload) if has_limits else []
        limits_ns = slow_limits_ns(period, workload, is_low=bool(low_times)) if has_limits else {}

        parts: list[Part] = []
        for slot in slots:
            for whole in _whole_parts(period, workload, slot, limits_ns if slot == "slow" else {}):
                if is_compared:
                    parts += map(beside_calm_run, _in_spans(compared(whole)))
                else:
                    parts += _in_spans(whole)
        yield from parts
        if low_times:
            yield from _hung_clients(period, workload, low_times, [part for part in parts if not part.is_usual])


def _whole_parts(period: RunPeriod, workload: Users, slot: Kind, limits_ns: Limits) -> Iterator[Part]:
    """For all of a period's time, a part for each set of users who have a like share."""
    requests = period.beside_outages if slot in OF_OUTAGES else period.requests
    marked = marked_of(slot, period, period.of(workload, requests), limits_ns)
    if limits_ns:
        usual = marked_of(slot, period, period.of(workload, period.run.usual.requests), limits_ns)
        marked = marked.unless_few(usual.tally)
    if not marked.counts.any():
        return

    calls = calls_of(workload)
    if slot in ("stale", "refused"):  # only some functions read, or can be refused
        calls = [call for call in calls if marked.of(call).counts.any()]
    if slot != "stale" and period.run.is_closed(min(workload)):  # its clients wait for all their functions
        calls = [frozenset().union(*calls)]
    for callers in alike_sets([marked], calls, standard_errors=MANY_TESTS):
        for users in alike_sets([marked], regions_of(callers).values(), standard_errors=MANY_TESTS):
            yield Part(slot, users, period.spans[0], period.spans[0].begin_ns, marked.of(users), limits_ns)


def _in_spans(whole: Part) -> Iterator[Part]:
    """Divides the part of a whole period by its spans, and by the outages of its users in each."""
    period = whole.marked.period
    pieces = period.pieces if whole.slot in OF_OUTAGES else []
    for period_span in period.spans:
        in_span = whole.marked.where(whole.marked.requests.is_during(period_span))
        if not in_span.counts.any():
            continue
        outages = [piece for piece in pieces if period_span.begin_ns <= piece.span.begin_ns < period_span.end_ns]
        users_by_outages: dict[tuple[Span, ...], set[UserGroup]] = {}
        for group in sorted(whole.users):
            spans = tuple(piece.span for piece in outages if piece.group == group)
            users_by_outages.setdefault(spans, set()).add(group)
        for outage_spans, users in users_by_outages.items():
            part = whole._replace(users=frozenset(users), marked=in_span.of(users))
            yield from _trimmed(part, without(period_span, outage_spans) or [period_span])


def _trimmed(whole: Part, spans: Sequence[Span]) -> Iterator[Part]:
    """A part for each of some spans that has a marked request."""
    marked, period = whole.marked, whole.marked.period
    numbers = np.searchsorted([span.begin_ns for span in spans[1:]], marked.requests.counted_ns, "right")
    for number in np.unique(numbers[marked.counts > 0]).tolist():
        in_span = marked.where(numbers == number)
        span = _harmed_span(in_span, spans[number], period.of(whole.users, period.requests.during(spans[number])))
        trimmed = in_span.where((in_span.counts > 0) | in_span.requests.is_during(span))
        users = _without_spared_regions(trimmed, _without_spared_groups(trimmed, whole.users))
        yield whole._replace(users=users, span=span, felt_ns=_felt_ns(period, span), marked=trimmed.of(users))


def _without_spared_groups(marked: Marked, users: Users) -> Users:
    """Leaves out each group of an open loop that has no marked request, though the common share would give it `FEW`."""
    if marked.period.run.is_closed(min(users)):
        return users
    tallies = {group: marked.of([group]).tally for group in users}
    share = marked.tally.share
    return frozenset(group for group, (hits, total) in tallies.items() if hits or share * total < FEW)


def _without_spared_regions(marked: Marked, users: Users) -> Users:
    """Leaves out each region that has no marked request, unless these users are in all regions of the run."""
    regions = regions_of(users)
    if regions.keys() == regions_of(marked.period.run.facts.users).keys():
        return users
    return frozenset().union(*(region for region in regions.values() if marked.of(region).counts.any()))


def _felt_ns(period: RunPeriod, span: Span) -> int:
    """When a span is felt: not before all the changes that began its period, which come within `TOGETHER_NS`."""
    begin_ns = max(begin_ns for begin_ns, _ in period.spans if begin_ns <= span.begin_ns)
    return max(span.begin_ns, min(begin_ns + TOGETHER_NS, span.end_ns) - 1)


def _harmed_span(marked: Marked, whole: Span, requests: Requests) -> Span:
    """A span without its quiet ends, up to the next of `requests`. Of a few marked requests, only their own time."""
    begin_ns, last_ns = marked.without_quiet_ends(whole, requests)
    if marked.tally.hits < FEW:
        begin_ns, last_ns = int(marked.harmed.counted_ns.min()), int(marked.harmed.counted_ns.max())
    return Span(begin_ns, int(requests.counted_ns[requests.counted_ns > last_ns].min(initial=whole.end_ns)))


def _low_times(period: RunPeriod, workload: Users) -> list[Span]:
    """When a closed loop had clearly less than its usual throughput."""
    if not period.run.is_closed(min(workload)):
        return []
    by_span = (low_time(RunPeriod(period.run, [span]), sorted(workload)) for span in period.spans)
    return [low for low in by_span if low]


def _hung_clients(period: RunPeriod, workload: Users, low_times: list[Span], parts: list[Part]) -> Iterator[Part]:
    """The throughput that a closed loop lost beside its other parts, while its clients still waited for those."""
    covered = [part.span for part in parts if part.slot != "stale"]
    covered += [piece.span for piece in period.stated_pieces if piece.group in workload]
    requests = period.of(workload, period.run.requests)
    hung = requests.where(is_slow(period.run, requests, slow_limits_ns(period, workload, is_low=False)))
    no_requests = marked_of("slow", period, hung.during(Span(0, 0)), {})
    for low in low_times:
        for begin_ns, end_ns in without(low, covered):
            ends_ns = hung.ended_ns[hung.due_ns <= begin_ns]
            span = Span(begin_ns, min(end_ns, int(ends_ns.max(initial=0))))
            if span.length_ns >= LEAST_SLICE_NS:
                yield Part("slow", workload, span, _felt_ns(period, span), no_requests, {})
