"""The columns for the requests that were answered: their latencies, the stale reads, and a closed loop's throughput.

Each `..._groups` function yields nothing unless some design has something to show there.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import partial
from statistics import median

from splitbrain.experiments.measure.over_seeds import AT_LEAST
from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.cells.words import FEW, range_text, spaced, to_the_end, whom
from splitbrain.experiments.results.harms.chance import Tally, pooled
from splitbrain.experiments.results.overview.readings import P50, THROUGHPUT
from splitbrain.experiments.results.periods.latencies import APART, medians_differ
from splitbrain.experiments.results.periods.shares import Share
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.text.amounts import ROUGH, amount_text, share_text, time_text
from splitbrain.experiments.views.blocks.block import BLANK, ZERO, Column, Entry, Group, single_column
from splitbrain.experiments.views.blocks.by_users import Design, column_of, split, users_of, with_forms
from splitbrain.experiments.views.blocks.splits import Users, clients_and_deliveries

STALE_READS = "stale"
MOST_OF_PERIOD = 0.8  # a time of stale reads is left out if it is this share of the period in all designs
LEAST_SLOW_TIME_MS, LEAST_SLOW_TIME_SHARE = 1_000, 0.1  # fewer slow answers show only in the slowest one
THROUGHOUT, UNRECOVERED = Entry("throughout"), Entry("to the end")  # of a harm without a length of its own
LEAST_WAIT_IN_OUTAGE_MS = 100  # the first answers after an outage count as having waited, however fast they were


def p50_groups(designs: Sequence[Design]) -> Iterator[Group]:
    if users := users_of(designs):
        yield split(Group(P50, "p50", (), priority=2), designs, users, partial(_wait_entry, 50), _differ_in_p50s)


def _differ_in_p50s(design: Design, parts: Sequence[Users]) -> bool:
    def slower_than(users: Users, wait_ms: float) -> Tally:
        return pooled(run.slower_than(users, wait_ms) for run in design.runs)

    p50s_ms = {users: p50_ms for users in parts if (p50_ms := design.wait_ms(50, users)) is not None}
    return medians_differ(p50s_ms, slower_than)


def _wait_entry(percent: int, design: Design, users: Collection[UserGroup]) -> Entry:
    wait_ms = design.wait_ms(percent, users)
    return BLANK if wait_ms is None else Entry(_waits_text([wait_ms], design, users), wait_ms)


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
        for title, users in (("max latency", clients), ("slowest delivery", deliveries)):
            if users:
                yield Group("slowest", title, (column_of(designs, users, partial(_wait_entry, 100)),))


def stale_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The stale reads, with their share of the answered ones; in the narrowest form, only their count."""
    runs = [run for design in designs for run in design.runs]
    functions = {group.function for run in runs for group in run.users if run.tally("stale", [group]).hits}
    if functions:
        readers = {group for group in users_of(designs) if group.function in functions}
        group = Group(STALE_READS, "stale reads", (), priority=1)
        with_shares = split(group, designs, readers, _stale_entry, partial(Design.differs_in_shares, kind="stale"))
        counts = column_of(designs, readers, partial(_stale_entry, has_share=False))
        yield with_forms([*with_shares.forms, group._replace(columns=(counts,))])


def _stale_entry(design: Design, users: Collection[UserGroup], *, has_share: bool = True) -> Entry:
    """`9% (42)`, or of few `4 of 87`; blank if no read was answered. Its number is always the share."""
    tallies = [run.tally("stale", users) for run in design.runs]
    count, share = median_count(tally.hits for tally in tallies), median(tally.share for tally in tallies)
    if not count:
        return ZERO if any(tally.total for tally in tallies) else BLANK
    if not has_share:
        return Entry(f"{count:,}", share)
    if count < FEW:
        return Entry(f"{count} of {median_count(tally.total for tally in tallies):,}", share)
    return Entry(f"{share_text(share)} ({count:,})", share)


def stale_time_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """For how long reads were stale, if in some design that was only a part of the period, or lasted to the end."""
    shares = [_longest(design.cell.unusual("stale")) for design in designs]
    if any(share.lasts_to_end or share.length_ms < MOST_OF_PERIOD * share.period_ms for share in filter(None, shares)):
        yield single_column("stale for", "stale for", map(_time_of, shares)).optional()


def _time_of(share: Share | None) -> Entry:
    return _time_entry(share.length_ms, lasts_to_end=share.lasts_to_end) if share else BLANK


def slow_time_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """For how long answers were slow, unless the p50 says it all. After a heal, that is the time to recover."""
    entries = list(map(_slow_time_entry, designs))
    if not {BLANK, THROUGHOUT}.issuperset(entries):
        with_waits = map(_with_slow_answers, entries, designs)
        forms = [single_column("slow for", "slow for", form) for form in (with_waits, entries)]
        yield with_forms(forms).optional()


def _slow_time_entry(design: Design) -> Entry:
    latencies = [latency for latency in design.cell.latencies if not latency.worst]
    if any(latency.lasts_to_end for latency in latencies):
        return UNRECOVERED
    if any(latency.raised_ms for latency in latencies):
        return THROUGHOUT if design.cell.slowest_ms is None else _time_entry(design.cell.slowest_ms, lasts_to_end=False)
    entry = _time_of(_slow_answers(design))
    is_beside_outage = entry != BLANK and bool(design.cell.unanswered)  # whose time it leaves out
    return entry._replace(text=f"another {entry.text}") if is_beside_outage else entry


def _with_slow_answers(entry: Entry, design: Design) -> Entry:
    """`6 s (40% of requests take 203 ms)`, with their median, which that of the whole period hides."""
    share = _slow_answers(design)
    if share is None or entry.number != share.length_ms:
        return entry
    requests, where = whom(share.users, design.users)
    slow = spaced(share_text(share.share), "of", requests or "requests", where)
    return entry.followed_by(f"({slow} take {_waits_text(share.p50s_ms, design, share.users)})")


def _slow_answers(design: Design) -> Share | None:
    return _longest(filter(_is_slow_time, design.cell.unusual("slow")))


def _is_slow_time(share: Share) -> bool:
    return share.share >= LEAST_SLOW_TIME_SHARE and share.length_ms >= LEAST_SLOW_TIME_MS


def _longest(shares: Iterable[Share]) -> Share | None:
    with_length = (share for share in shares if not share.is_only_counted and not share.worst)
    return max(with_length, key=lambda share: share.length_ms, default=None)


def _time_entry(length_ms: float, *, lasts_to_end: bool) -> Entry:
    return Entry(time_text(length_ms, ROUGH) + to_the_end(lasts_to_end), length_ms)


def rate_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """The answers a second of each closed loop, the same in its worst second, and for how long they were few."""
    yield from _by_workload(Group(THROUGHPUT, "mean rate", ()), designs, partial(_rate_entry, is_lowest=False))
    lowest = Group("lowest_throughput", "lowest throughput", (), priority=1)
    yield from map(Group.optional, _by_workload(lowest, designs, partial(_rate_entry, is_lowest=True)))
    yield from map(Group.optional, _by_workload(Group("low for", "low for", ()), designs, _low_time_entry))


def _by_workload(group: Group, designs: Sequence[Design], entry_of: Callable[[Design, str], Entry]) -> Iterator[Group]:
    """A `group` with a column for each closed loop that has an entry."""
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
        if rate.workload == workload and not rate.worst and (rate.length_ms or rate.lasts_to_end):
            return _time_entry(rate.length_ms, lasts_to_end=rate.lasts_to_end) if rate.length_ms else UNRECOVERED
    return BLANK
