"""The tables of users of all sides, with the same groups and the same periods.

A *cell* is one measure (`measures.py`) of a crowd of users in one period (`periods.py`); `CellKey` names it. A *crowd*
is one or more groups of users. A *delivery* is a message that reaches a consumer; no client waits for it.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import product
from math import inf
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.users.final_outages import final_outage_ms, has_long_recovered
from splitbrain.experiments.compare.users.mean_latency import mean_ms, undisturbed_requests
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    BY_FUNCTION,
    DOWNTIME,
    FAILED,
    FAILOVER,
    FINAL_OUTAGE,
    LATENCIES,
    MEAN,
    REFUSED,
    STALE,
    TAIL,
    Measure,
)
from splitbrain.experiments.compare.users.periods import Period, period_without_faults, periods_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, Requests, merged
from splitbrain.experiments.measure.users.table import Table, WindowCell
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import DELIVERY
from splitbrain.experiments.results.store.lag import LagRange

TAIL_REQUESTS = 100  # a p99 needs at least this many requests


class UserGroup(NamedTuple):
    """A group of users. A field that is None stands for all regions, workloads or functions."""

    region: str | None
    workload: str | None
    function: str | None  # all functions don't include deliveries

    @property
    def is_delivery(self) -> bool:
        return self.function == DELIVERY

    @property
    def activity(self) -> tuple[str | None, str | None]:
        """What they do, wherever they are: their workload and function."""
        return self.workload, self.function


Crowd: TypeAlias = tuple[UserGroup, ...]  # of one workload: its requests or its deliveries


class CellKey(NamedTuple):
    """Names a cell, which has one value in each run."""

    measure: Measure
    users: Crowd
    period: Period


class _Source(NamedTuple):
    """Where one run has the requests of a cell."""

    table: Table
    groups: tuple[Group, ...]
    spans: tuple[Span, ...]


class Cells:
    """The cells of some runs, given by the letter of their side. `tables` has each run's, by its id.

    `without_lag` has the same cells as they could have been at best, if the machine's lag has delayed some run.
    """

    def __init__(
        self, sides: Mapping[str, Sequence[StoredRun]], tables: Mapping[str, Table], without_lag: "Cells | None" = None
    ) -> None:
        self.sides = sides
        self._without_lag = without_lag
        self._tables: dict[str, Table] = {}  # by run id, like the next three
        self._indexes: dict[str, int] = {}  # of the run in `Period.spans`
        self._request_tables: dict[str, Table] = {}
        self._delivery_tables: dict[str, Table] = {}
        tables_by_side = []
        run_count = 0
        for runs in sides.values():
            run_ids = [run.origin.run for run in runs if run.origin.run in tables]
            tables_by_side.append([tables[run_id] for run_id in run_ids])
            for run_id in run_ids:
                self._tables[run_id] = tables[run_id]
                self._indexes[run_id] = run_count
                self._request_tables[run_id] = _only(tables[run_id], deliveries=False)
                self._delivery_tables[run_id] = _only(tables[run_id], deliveries=True)
                run_count += 1
        self.periods = periods_of(tables_by_side)
        self.calm_period = period_without_faults(self.periods, self._tables.values())
        self._users_by_group = _common_users(tables_by_side)
        closed = {workload for table in self._tables.values() for workload in table.closed_loops}
        self._closed_loops = {
            users.workload for group, users in self._users_by_group.items() if group.workload in closed
        }
        self._cells: dict[tuple[str, Crowd, Period], WindowCell] = {}
        self._groups: dict[tuple[str, Crowd], tuple[Group, ...]] = {}

    def finest(self, measure: Measure) -> Crowd:
        """The smallest groups that a measure is judged for; none if it can't be compared."""
        if measure is FAILOVER:
            are_comparable = len({_source_of_outages(runs) for runs in self.sides.values()}) == 1
            return (UserGroup(None, None, None),) if are_comparable else ()
        if measure in (REFUSED, FAILED) and not any(table.refused for table in self._tables.values()):
            return ()
        groups = []
        for users in self._users_by_group.values():
            if self.is_closed(users) and measure not in BY_FUNCTION:
                groups.append(users._replace(function=None))  # a client that waits for a write sends no read either
            else:
                groups.append(users)
        return tuple(dict.fromkeys(groups))

    def is_closed(self, users: UserGroup) -> bool:
        """Whether they wait for each answer before they send again."""
        return users.workload in self._closed_loops and not users.is_delivery

    def values(self, place: CellKey, runs: Sequence[StoredRun]) -> list[float | None]:
        """Each run's value, if it has one. A wait may be infinite."""
        if place.measure is FAILOVER:
            return [self._outage_ms(place.period, run) if self._has(place, run) else None for run in runs]
        return [self._value(place, run.origin.run) if self._has(place, run) else None for run in runs]

    def spread(self, place: CellKey, runs: Sequence[StoredRun]) -> OverSeeds | None:
        """The median and the range of the runs' values. Only a whole run's downtime can be a lower bound."""
        bounds = []
        if place.measure is DOWNTIME and not place.period.title:
            bounds = [self._has(place, run) and self._is_lower_bound(place, run.origin.run) for run in runs]
        return self.with_lag_bound(over_seeds(self.values(place, runs), bounds), place, runs)

    def with_lag_bound(self, spread: OverSeeds | None, place: CellKey, runs: Sequence[StoredRun]) -> OverSeeds | None:
        """Some values of a cell, marked if they are latencies that are mostly lag."""
        if spread is None or self._without_lag is None or place.measure not in (*LATENCIES, MEAN):
            return spread
        best = self._without_lag.spread(place, runs)
        if best is None or best.median >= spread.median or spread.median == inf:
            return spread
        return spread._replace(lag_bound=LagRange(place.measure.metric, spread.median, best.median).bound)

    def answered_values(self, place: CellKey, runs: Sequence[StoredRun]) -> list[float | None]:
        """Each run's latency of only the requests that got an answer."""
        return [self._answered_ms(place, run.origin.run) if self._has(place, run) else None for run in runs]

    def undisturbed(self, place: CellKey, runs: Sequence[StoredRun]) -> Requests:
        """The requests of a cell without faults, in all these runs together. Some run must have a value."""
        return merged([undisturbed_requests(*source) for source in self._sources(place, runs)])

    def have_long_recovered(self, place: CellKey, runs: Sequence[StoredRun]) -> bool:
        """Whether a cell's users were served at the end of each of these runs."""
        return all(has_long_recovered(table, groups, spans[-1]) for table, groups, spans in self._sources(place, runs))

    def requests(self, place: CellKey, runs: Sequence[StoredRun]) -> int:
        """The requests that were due, in all these runs together."""
        return sum(self._cell(place, run.origin.run).requests for run in runs if self._has(place, run))

    def stale_reads(self, place: CellKey, runs: Sequence[StoredRun]) -> list[int | None]:
        """Each run's number of them, if it has the place."""
        return [self._cell(place, run.origin.run).stale_reads if self._has(place, run) else None for run in runs]

    def waited_ms(self, place: CellKey, run: StoredRun) -> float:
        """How long the requests of a run that has the place waited, all together; never 0."""
        run_id = run.origin.run
        total_ns = 1
        for group, span in product(self._groups_of(place.users, run_id), self._spans(place.period, run_id)):
            due = self._tables[run_id].requests[group].due_in(span)
            total_ns += int((due.ended_ns - due.due_ns) @ due.sizes)
        return total_ns / 1e6

    def seconds(self, period: Period) -> float:
        """The median length of a period, in the runs that have it."""
        lengths_ns = []
        for spans in period.spans:
            if spans:
                lengths_ns.append(sum(end_ns - begin_ns for begin_ns, end_ns in spans))
        return median(lengths_ns) / 1e9

    def _has(self, place: CellKey, run: StoredRun) -> bool:
        """Whether a run has a table of users, and the cell's period."""
        return run.origin.run in self._tables and bool(self._spans(place.period, run.origin.run))

    def _sources(self, place: CellKey, runs: Sequence[StoredRun]) -> list[_Source]:
        """Where the requests of a cell are, in each of these runs that has some."""
        sources = (self._source(place, run.origin.run) for run in runs if self._has(place, run))
        return [source for source in sources if source.groups]

    def _source(self, place: CellKey, run_id: str) -> _Source:
        table = self._table(place.users, run_id)
        return _Source(table, self._groups_of(place.users, run_id), self._spans(place.period, run_id))

    def _spans(self, period: Period, run_id: str) -> tuple[Span, ...]:
        return period.spans[self._indexes[run_id]]

    def _table(self, crowd: Crowd, run_id: str) -> Table:
        return self._delivery_tables[run_id] if crowd[0].is_delivery else self._request_tables[run_id]

    def _groups_of(self, crowd: Crowd, run_id: str) -> tuple[Group, ...]:
        """The groups of a run's table that belong to a crowd."""
        if (run_id, crowd) not in self._groups:
            table = self._table(crowd, run_id)
            self._groups[run_id, crowd] = tuple(group for users in crowd for group in table.groups(*users))
        return self._groups[run_id, crowd]

    def _cell(self, place: CellKey, run_id: str) -> WindowCell:
        key = (run_id, place.users, place.period)
        if key not in self._cells:
            groups = self._groups_of(place.users, run_id)
            self._cells[key] = self._table(place.users, run_id).cell(groups, self._spans(place.period, run_id))
        return self._cells[key]

    def _value(self, place: CellKey, run_id: str) -> float | None:
        measure = place.measure
        table, groups, spans = self._source(place, run_id)
        if not groups:
            return None
        if measure is DOWNTIME:
            return sum(table.downtime_ms(groups, span) or 0 for span in spans)
        if measure is FINAL_OUTAGE:
            return final_outage_ms(table, groups, spans[-1])
        if measure is MEAN:
            return mean_ms(undisturbed_requests(table, groups, spans))
        return self._value_in_window(place, run_id)

    def _value_in_window(self, place: CellKey, run_id: str) -> float | None:
        measure = place.measure
        cell = self._cell(place, run_id)
        if measure is ANSWERED:
            if self.is_closed(place.users[0]):
                return None  # in a closed loop, the throughput shows the lack of answers
            return _share(cell.answered, cell.requests)
        if measure is REFUSED:
            return _share(cell.refused, cell.requests)
        if measure is FAILED:
            return _share(cell.requests - cell.answered - cell.refused, cell.requests)
        if measure is STALE:
            return _share(cell.stale_reads, cell.answered)
        if measure is TAIL and cell.requests < TAIL_REQUESTS:
            return None
        value: float | None = getattr(cell, measure.name)
        return value

    def _answered_ms(self, place: CellKey, run_id: str) -> float | None:
        cell = self._cell(place, run_id)
        if cell.answered + cell.refused < cell.requests:
            table = self._tables[run_id]
            groups = self._groups_of(place.users, run_id)
            answered = {group: table.requests[group].where(table.requests[group].answered) for group in groups}
            cell = Table(table.span, (), answered, ()).cell(groups, self._spans(place.period, run_id))
        return cell.wait_p99_ms if place.measure is TAIL else cell.wait_p50_ms

    def _outage_ms(self, period: Period, run: StoredRun) -> float | None:
        """The time from the first fault on in which the cluster could not work, for the commonest reason."""
        impact = run.summary.impact if run.summary else None
        if not impact or impact.disturbed_from_ms is None:
            return None
        run_id = run.origin.run
        # `cut_to_equal_faults` may have moved the table to a later time, but not the summary's outages.
        delay_ns = self._tables[run_id].span.begin_ns - run.plan.warm_up_ns
        compared = Span(round(impact.disturbed_from_ms * 1e6), self._spans(period, run_id)[-1].end_ns - delay_ns)
        times_ns: Counter[tuple[str, str]] = Counter()
        for outage in impact.outages:
            for begin_ms, end_ms in outage.spans_ms:
                times_ns[outage.kind, outage.service] += compared.cut(round(begin_ms * 1e6), round(end_ms * 1e6))
        return max(times_ns.values(), default=0) / 1e6

    def _is_lower_bound(self, place: CellKey, run_id: str) -> bool:
        groups = self._groups_of(place.users, run_id)
        return self._table(place.users, run_id).is_lower_bound(groups) and bool(self._value(place, run_id))


def _common_users(tables_by_side: Sequence[Sequence[Table]]) -> dict[Group, UserGroup]:
    """For each group in some table, the users that it is compared as.

    Users who are elsewhere on each side, or whose only workload has another name, are still the same users.
    """
    groups_by_side = []
    regions_by_side = []
    for tables in tables_by_side:
        groups = {group for table in tables for group in table.groups()}
        groups_by_side.append(groups)
        regions_by_side.append({group.region for group in groups})
    share_a_region = bool(set.intersection(*regions_by_side))
    has_several_workloads = any(len({group.workload for group in groups}) > 1 for groups in groups_by_side)
    users_by_group = {}
    for group in sorted(set.union(*groups_by_side)):
        region = group.region if share_a_region else None
        workload = group.workload if has_several_workloads else None
        users_by_group[group] = UserGroup(region, workload, group.function)
    return users_by_group


def _share(count: int, total: int) -> float | None:
    return count / total if total else None


def _only(table: Table, *, deliveries: bool) -> Table:
    """A table's deliveries, for which no client waits, or else its requests."""
    requests = {group: rows for group, rows in table.requests.items() if (group.function == DELIVERY) == deliveries}
    return replace(table, requests=requests, closed_loops=() if deliveries else table.closed_loops)


def _source_of_outages(runs: Sequence[StoredRun]) -> object:
    """Sides report outages alike if they record as much, and all show their leaders or run the same systems."""
    has_leaders = any(run.summary and "leaderless_ms" in run.summary.metrics for run in runs)
    systems = frozenset(part.system.name for run in runs for part in run.plan.parts)
    return frozenset(run.plan.record for run in runs), has_leaders or systems
