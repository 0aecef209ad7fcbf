"""The cells of the table of users, and their values in one run.

A *cell* is one measure (`measures.py`) of a crowd of users in one period (`periods.py`). A *crowd* is one or more
groups of users. A *delivery* is a message that reaches a consumer; no client waits for it.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace
from itertools import product
from math import inf
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.users import measures
from splitbrain.experiments.compare.users.answered_latency import answered_ms
from splitbrain.experiments.compare.users.measures import Measure
from splitbrain.experiments.compare.users.periods import Period
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.requests import Group, Requests, merged
from splitbrain.experiments.measure.users.table import Table, WindowCell
from splitbrain.experiments.results.store import StoredRun

# The limits of an outage that lasts until the run ends.
LONG_NS = 2_000_000_000  # a shorter outage at the end may only be a slightly later recovery
LEAST_UNANSWERED = 3  # in an open loop; fewer may be lost by chance
MOST_DOWN = 0.1  # the share of downtime that users who have recovered may still have


class UserGroup(NamedTuple):
    """A group of users. A field that is None stands for all regions, workloads or functions."""

    region: str | None
    workload: str | None
    function: str | None  # None stands for all requests, but not for deliveries

    @property
    def is_delivery(self) -> bool:
        return self.function == DELIVERY

    @property
    def activity(self) -> tuple[str | None, str | None]:
        """What they do, wherever they are: their workload and function."""
        return self.workload, self.function


Crowd: TypeAlias = tuple[UserGroup, ...]  # of one workload: its requests or its deliveries


class Cell(NamedTuple):
    """A cell of the table of users, which has one value in each run."""

    measure: Measure
    crowd: Crowd
    period: Period


class RunValues:
    """Reads cells from one run's table of users. `index` is that of the run in `Period.spans`.

    The methods that take a cell need a run that has the cell's period.
    """

    def __init__(self, run: StoredRun, table: Table, index: int) -> None:
        self.table = table
        self._run = run
        self._index = index
        self._request_table = _only(table, deliveries=False)
        self._delivery_table = _only(table, deliveries=True)
        self._groups_cache: dict[Crowd, tuple[Group, ...]] = {}
        self._totals_cache: dict[tuple[Crowd, Period], WindowCell] = {}

    def spans(self, period: Period) -> tuple[Span, ...]:
        """The times of a period in this run; none if it lacks the period."""
        return period.spans[self._index]

    def groups(self, crowd: Crowd) -> tuple[Group, ...]:
        """The groups of the run's table that belong to a crowd."""
        if crowd not in self._groups_cache:
            groups: list[Group] = []
            for users in crowd:
                groups += self._table_of(crowd).groups(users.region, users.workload, users.function)
            self._groups_cache[crowd] = tuple(groups)
        return self._groups_cache[crowd]

    def totals(self, cell: Cell) -> WindowCell:
        """The counts and percentiles of a cell's requests, whatever its measure is."""
        key = (cell.crowd, cell.period)
        if key not in self._totals_cache:
            self._totals_cache[key] = self._table_of(cell.crowd).cell(self.groups(cell.crowd), self.spans(cell.period))
        return self._totals_cache[key]

    def value(self, cell: Cell) -> float | None:
        """A cell's value in the unit of its measure; None if the run has none. A wait may be infinite."""
        if cell.measure is measures.FAILOVER:
            return self._cluster_outage_ms(cell.period)
        table, groups, spans = self._table_of(cell.crowd), self.groups(cell.crowd), self.spans(cell.period)
        if not groups:
            return None
        if cell.measure is measures.DOWNTIME:
            return sum(table.downtime_ms(groups, span) or 0 for span in spans)
        if cell.measure is measures.FINAL_OUTAGE:
            return final_outage_ms(table, groups, spans[-1])
        if cell.measure is measures.MEAN:
            return self.answered_ms(cell)
        return _value_from_totals(cell.measure, self.totals(cell))

    def answered_ms(self, cell: Cell, up_to_ms: float = inf) -> float | None:
        """A cell's latency of only the requests that got an answer within `up_to_ms`; None without any."""
        return answered_ms(cell.measure, self.requests(cell), up_to_ms=up_to_ms) if self.groups(cell.crowd) else None

    def is_lower_bound(self, cell: Cell) -> bool:
        """Whether a downtime could be longer, since its users were still down when the run ended."""
        return self._table_of(cell.crowd).is_lower_bound(self.groups(cell.crowd)) and bool(self.value(cell))

    def requests(self, cell: Cell) -> Requests:
        """The requests that were due in a cell. The run must have some of the cell's users."""
        parts = []
        for group, span in product(self.groups(cell.crowd), self.spans(cell.period)):
            requests = self.table.requests[group].due_in(span)
            if cell.measure is measures.MEAN and span.end_ns < self.table.span.end_ns:
                # A request that the next fault found open would raise the mean of the time before it.
                requests = requests.where(requests.ended_ns <= span.end_ns)
            parts.append(requests)
        return merged(parts)

    def has_long_recovered(self, cell: Cell) -> bool:
        """Whether a cell's users were served at the end of its period."""
        return has_long_recovered(self._table_of(cell.crowd), self.groups(cell.crowd), self.spans(cell.period)[-1])

    def _table_of(self, crowd: Crowd) -> Table:
        return self._delivery_table if crowd[0].is_delivery else self._request_table

    def _cluster_outage_ms(self, period: Period) -> float | None:
        """The time from the first fault on in which the cluster could not work, for the reason that took longest."""
        impact = self._run.summary.impact if self._run.summary else None
        if not impact or impact.disturbed_from_ms is None:
            return None
        # `cut_to_equal_faults` may have moved the table to a later time, but not the summary's outages.
        delay_ns = self.table.span.begin_ns - self._run.plan.warm_up_ns
        compared = Span(round(impact.disturbed_from_ms * 1e6), self.spans(period)[-1].end_ns - delay_ns)
        ns_by_reason: Counter[tuple[str, str]] = Counter()
        for outage in impact.outages:
            for begin_ms, end_ms in outage.spans_ms:
                ns_by_reason[outage.kind, outage.service] += compared.cut(round(begin_ms * 1e6), round(end_ms * 1e6))
        return max(ns_by_reason.values(), default=0) / 1e6


def final_outage_ms(table: Table, groups: Sequence[Group], span: Span) -> float:
    """For how long some users of one workload had been waiting in vain when a span ended; 0 if less than LONG_NS."""
    requests = merged([table.requests[group] for group in groups]).due_in(Span(0, span.end_ns))
    # An answer after the end shows nothing, since all faults are healed by then.
    is_answered = requests.answered & (requests.ended_ns <= span.end_ns)
    last_answer_ns = int(requests.ended_ns[is_answered].max(initial=span.begin_ns))
    unanswered = requests.where(requests.ended_ns > last_answer_ns)
    # A closed loop sends nothing more while it waits, so one unanswered request is enough.
    least = 1 if groups[0].workload in table.closed_loops else LEAST_UNANSWERED
    if unanswered.sizes.sum() < least:
        return 0.0
    begin_ns = max(last_answer_ns, int(unanswered.due_ns[0]))
    end_ns = min(span.end_ns, int(unanswered.ended_ns.max()))
    return (end_ns - begin_ns) / 1e6 if end_ns - begin_ns >= LONG_NS else 0.0


def has_long_recovered(table: Table, groups: Collection[Group], span: Span) -> bool:
    """Whether some users were served in the last LONG_NS of a span, but for the share MOST_DOWN of that time."""
    downtime_ms = table.downtime_ms(groups, Span(span.end_ns - LONG_NS, span.end_ns)) or 0
    return downtime_ms <= MOST_DOWN * LONG_NS / 1e6


def _value_from_totals(measure: Measure, totals: WindowCell) -> float | None:
    if measure is measures.ANSWERED:
        return _share(totals.answered, totals.requests)
    if measure is measures.REFUSED:
        return _share(totals.refused, totals.requests)
    if measure is measures.FAILED:
        return _share(totals.requests - totals.answered - totals.refused, totals.requests)
    if measure is measures.STALE:
        return _share(totals.stale_reads, totals.answered)
    if measure is measures.TAIL and totals.requests < measures.TAIL_REQUESTS:
        return None
    # The throughput and the percentiles have the names of their fields.
    value: float | None = getattr(totals, measure.name)
    return value


def _share(count: int, total: int) -> float | None:
    return count / total if total else None


def _only(table: Table, *, deliveries: bool) -> Table:
    """A table's deliveries, for which no client waits, or else its requests."""
    kept = {group: requests for group, requests in table.requests.items() if (group.function == DELIVERY) == deliveries}
    return replace(table, requests=kept, closed_loops=() if deliveries else table.closed_loops)
