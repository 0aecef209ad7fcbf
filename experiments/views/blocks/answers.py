"""The columns for the requests that were answered: their latencies, the stale reads, and a closed loop's throughput.

Each `..._groups` function yields nothing unless some design has something to show there.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import partial
from statistics import median

from splitbrain.experiments.measure.over_seeds import AT_LEAST
from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.cells.words import range_text, spaced, to_the_end, whom
from splitbrain.experiments.results.overview.readings import P50, THROUGHPUT
from splitbrain.experiments.results.periods.latencies import APART, LEAST_ANSWERS, are_apart
from splitbrain.experiments.results.periods.shares import Share
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, amount_text, share_text, time_text
from splitbrain.experiments.views.blocks.block import BLANK, ZERO, Column, Entry, Group, single_column
from splitbrain.experiments.views.blocks.by_users import Design, clients_and_deliveries, column_of, split, users_of

STALE_READS = "stale"
MOST_OF_PERIOD = 0.8  # a time of stale reads is left out if it is this share of the period in all designs
LEAST_SLOW_TIME_MS, LEAST_SLOW_TIME_SHARE = 1_000, 0.1  # fewer slow answers show only in the slowest one
THROUGHOUT, UNRECOVERED = Entry("throughout"), Entry("to the end")  # of a harm without a length of its own
LEAST_WAIT_IN_OUTAGE_MS = 100  # the first answers after an outage count as having waited, however fast they were


def _has_changed_p50(design: Design) -> bool:
    """The cell has the latencies of the usual period too. Slow answers count only in bulk."""
    is_changed_in_most = 2 * sum(run.has_changed_p50 for run in design.runs) >= len(design.runs)
    return bool(design.cell.latencies) or (not design.cell.is_as_usual and is_changed_in_most)


def p50_groups(designs: Sequence[Design]) -> Iterator[Group]:
    if any(map(_has_changed_p50, designs)):
        yield split(Group(P50, "p50", ()), designs, users_of(designs), _p50_entry, _have_like_p50s)


def _median_p50_ms(design: Design, users: Collection[UserGroup]) -> float | None:
    p50s_ms = [p50_ms for run in design.runs if (p50_ms := run.p50_ms(users)) is not None]
    return median(p50s_ms) if p50s_ms else None


def _have_like_p50s(design: Design, group: UserGroup, other: UserGroup) -> bool:
    """Users with too few answers for a median are like any others, unless only they had an outage."""
    p50_ms, other_ms = _median_p50_ms(design, [group]), _median_p50_ms(design, [other])
    if p50_ms is not None and other_ms is not None:
        return not are_apart([p50_ms, other_ms])
    if p50_ms is None and other_ms is None:
        return True
    without_p50 = group if p50_ms is None else other
    return not any(run.gap([without_p50]) for run in design.runs)


def _p50_entry(design: Design, users: Collection[UserGroup]) -> Entry:
    """Users whose medians differ have their range."""
    p50s_ms = [p50_ms for group in users if (p50_ms := _median_p50_ms(design, [group])) is not None]
    if not p50s_ms or not are_apart(p50s_ms):
        return _percentile_entry(50, design, users, least_answers=LEAST_ANSWERS)
    return Entry(_waits_text(p50s_ms, design, users), max(p50s_ms))


def _percentile_entry(percent: int, design: Design, users: Collection[UserGroup], *, least_answers: int = 1) -> Entry:
    """The median over the runs in which these users got so many answers."""
    by_run = (run.wait_ms(percent, users, least_answers=least_answers) for run in design.runs)
    waits_ms = [wait_ms for wait_ms in by_run if wait_ms is not None]
    if not waits_ms:
        return BLANK
    wait_ms = median(waits_ms)
    return Entry(_waits_text([wait_ms], design, users), wait_ms).in_runs(len(waits_ms), len(design.runs))


def _waits_text(waits_ms: Sequence[float], design: Design, users: Collection[UserGroup]) -> str:
    """One wait, or the range of several."""
    if _has_lag(design, users):
        return range_text(waits_ms, has_lag=True)
    is_approximate = any(run.is_approximate for run in design.runs)
    return spaced("about" if is_approximate else "", range_text(waits_ms, apart=APART))


def _has_lag(design: Design, users: Collection[UserGroup]) -> bool:
    is_open_in_period = any(latency.open_users.intersection(users) for latency in design.cell.latencies)
    return is_open_in_period or any(run.impact.is_lagging(users) for run in design.runs)


def _is_slower(design: Design) -> bool:
    """Whether a latency rose, or some answers were slow or waited out an outage."""
    cells = filter(None, (design.cell, design.cell.after_heal))
    is_slow = any(cell.unusual("slow") or any(latency.raised_ms for latency in cell.latencies) for cell in cells)
    slowest_ms = max((run.wait_ms(100, run.users) or 0 for run in design.runs), default=0)
    return is_slow or (bool(design.cell.unanswered) and slowest_ms >= LEAST_WAIT_IN_OUTAGE_MS)


def slowest_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The slowest answer, and the slowest delivery."""
    if any(map(_is_slower, designs)):
        clients, deliveries = clients_and_deliveries(users_of(designs))
        for title, users in (("slowest answer", clients), ("slowest delivery", deliveries)):
            if users:
                yield Group("slowest", title, (column_of(designs, users, partial(_percentile_entry, 100)),))


def stale_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The share of stale reads among the answered ones, with their count."""
    runs = [run for design in designs for run in design.runs]
    functions = {group.function for run in runs for group in run.users if run.tally("stale", [group]).hits}
    if functions:
        readers = {group for group in users_of(designs) if group.function in functions}
        group = Group(STALE_READS, "stale reads", ())
        yield split(group, designs, readers, _stale_entry, lambda design, *pair: design.has_like_shares("stale", *pair))


def _stale_entry(design: Design, users: Collection[UserGroup]) -> Entry:
    """`9% (42)`; blank if no read was answered."""
    tallies = [run.tally("stale", users) for run in design.runs]
    with_stale = [tally for tally in tallies if tally.hits]
    if not with_stale:
        return ZERO if any(tally.total for tally in tallies) else BLANK
    share = median(tally.share for tally in with_stale)
    entry = Entry(f"{share_text(share)} ({median_count(tally.hits for tally in with_stale):,})", share)
    return entry.in_runs(len(with_stale), len(tallies))


def stale_time_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """For how long reads were stale, if in some design that was only a part of the period, or lasted to the end."""
    shares = [_longest(design.cell.unusual("stale")) for design in designs]
    if any(share.lasts_to_end or share.length_ms < MOST_OF_PERIOD * share.period_ms for share in filter(None, shares)):
        yield single_column("stale for", "stale for", map(_stale_time_entry, designs, shares))


def _stale_time_entry(design: Design, share: Share | None) -> Entry:
    if share is None:
        return BLANK
    return _time_entry(share.length_ms, lasts_to_end=share.lasts_to_end).in_runs(share.runs, len(design.runs))


def slow_time_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """For how long answers were slow, unless the p50 says it all. After a heal, that is the time to recover."""
    entries = list(map(_slow_time_entry, designs))
    if not {BLANK, THROUGHOUT}.issuperset(entries):
        yield single_column("slow for", "slow for", entries)


def _slow_time_entry(design: Design) -> Entry:
    """`6 s (40% of answers take 203 ms)`, with their median, which that of the whole period hides."""
    for latency in design.cell.latencies:
        if latency.lasts_to_end:
            return UNRECOVERED.in_runs(latency.runs, len(design.runs))
    if any(latency.raised_ms for latency in design.cell.latencies):
        return THROUGHOUT
    share = _longest(filter(_is_slow_time, design.cell.unusual("slow")))
    if share is None:
        return BLANK
    entry = _time_entry(share.length_ms, lasts_to_end=share.lasts_to_end)
    requests, where = whom(share.users, design.users)
    slow = spaced(share_text(share.share), "of", requests or "answers", where)
    p50 = _waits_text(share.p50s_ms, design, share.users)
    return entry.followed_by(f"({slow} take {p50})").in_runs(share.runs, len(design.runs))


def _is_slow_time(share: Share) -> bool:
    return share.share >= LEAST_SLOW_TIME_SHARE and share.length_ms >= LEAST_SLOW_TIME_MS


def _longest(shares: Iterable[Share]) -> Share | None:
    with_length = (share for share in shares if not share.is_only_counted)
    return max(with_length, key=lambda share: share.length_ms, default=None)


def _time_entry(length_ms: float, *, lasts_to_end: bool) -> Entry:
    return Entry(time_text(length_ms, ROUGH) + to_the_end(lasts_to_end), length_ms)


def mean_rate_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The answers a second of each closed loop."""
    return _by_workload(Group(THROUGHPUT, "mean rate", ()), designs, partial(_rate_entry, is_lowest=False))


def lowest_rate_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The same in its worst second."""
    group = Group("lowest_throughput", "lowest throughput", ())
    return _by_workload(group, designs, partial(_rate_entry, is_lowest=True))


def rate_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """Both, and for how long the rate was low."""
    yield from mean_rate_groups(designs)
    yield from lowest_rate_groups(designs)
    yield from _by_workload(Group("low for", "low for", ()), designs, _low_time_entry)


def _by_workload(group: Group, designs: Sequence[Design], entry_of: Callable[[Design, str], Entry]) -> Iterator[Group]:
    """A `group` with a column for each closed loop, if some design has another rate than usual, or an outage."""
    cells = [cell for design in designs for cell in (design.cell, design.cell.after_heal) if cell]
    if not any(cell.rates or cell.unanswered for cell in cells):
        return
    has_several = len({group.workload for group in users_of(designs)}) > 1
    columns = []
    for workload in sorted({workload for design in designs for run in design.runs for workload in run.throughputs}):
        entries = tuple(entry_of(design, workload) for design in designs)
        if set(entries) != {BLANK}:
            columns.append(Column(workload if has_several else "", entries))
    if columns:
        yield group._replace(columns=tuple(columns))


def _rate_entry(design: Design, workload: str, *, is_lowest: bool) -> Entry:
    throughputs = [run.throughputs[workload] for run in design.runs if workload in run.throughputs]
    if not throughputs:
        return BLANK
    ops_s = median(throughput.lowest_ops_s if is_lowest else throughput.mean_ops_s for throughput in throughputs)
    has_lag = _has_lag(design, [group for group in design.users if group.workload == workload])
    return Entry(spaced(AT_LEAST if has_lag else "", amount_text(ops_s, "ops/s")), ops_s)


def _low_time_entry(design: Design, workload: str) -> Entry:
    """Blank unless the throughput was low in only a part of the period, or to the end."""
    for rate in design.cell.rates:
        if rate.workload == workload and (rate.length_ms or rate.lasts_to_end):
            entry = _time_entry(rate.length_ms, lasts_to_end=rate.lasts_to_end) if rate.length_ms else UNRECOVERED
            return entry.in_runs(rate.runs, len(design.runs))
    return BLANK
