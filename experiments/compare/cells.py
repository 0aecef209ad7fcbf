"""The tables of users of all sides, with the same groups and the same periods."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import product
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.measures import (
    ANSWERED,
    BY_FUNCTION,
    DOWNTIME,
    FAILED,
    FAILOVER,
    REFUSED,
    STALE,
    TAIL,
    Measure,
)
from splitbrain.experiments.compare.periods import Period, periods_of
from splitbrain.experiments.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.recording.span import Span
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import DELIVERY
from splitbrain.experiments.users.requests import Group
from splitbrain.experiments.users.table import Table, WindowCell

TAIL_REQUESTS = 100  # that a p99 needs


class UserGroup(NamedTuple):
    """A group of users. None stands for all."""

    region: str | None
    workload: str | None
    function: str | None  # all functions don't include deliveries

    @property
    def is_delivery(self) -> bool:
        return self.function == DELIVERY


Crowd: TypeAlias = tuple[UserGroup, ...]  # of one workload: its requests or its deliveries


class CellKey(NamedTuple):
    """What has one value in each run."""

    measure: Measure
    users: Crowd
    period: Period


class Cells:
    """The cells of some runs, given by the letter of their side. `tables` has each run's, by its id."""

    def __init__(self, sides: Mapping[str, Sequence[StoredRun]], tables: Mapping[str, Table]) -> None:
        self.sides = sides
        ids = [[run.origin.run for run in runs if run.origin.run in tables] for runs in sides.values()]
        self.periods = periods_of([[tables[run] for run in side] for side in ids])
        self._runs = {run: (index, tables[run]) for index, run in enumerate(run for side in ids for run in side)}
        groups = [{group for run in side for group in tables[run].groups()} for side in ids]
        # Users who are elsewhere on each side, or whose only workload has another name, are still the same users.
        by_region = bool(set.intersection(*({group.region for group in side} for side in groups)))
        by_workload = any(len({group.workload for group in side}) > 1 for side in groups)
        self._users = {
            group: UserGroup(
                group.region if by_region else None, group.workload if by_workload else None, group.function
            )
            for group in sorted(set.union(*groups))
        }
        closed = {workload for _, table in self._runs.values() for workload in table.closed_loops}
        self._tables = {
            (run, kind): _part(tables[run], deliveries=kind) for run in self._runs for kind in (False, True)
        }
        self._closed_loops = {users.workload for group, users in self._users.items() if group.workload in closed}
        self._cells: dict[tuple[str, Crowd, Period], WindowCell] = {}
        self._groups: dict[tuple[str, Crowd], tuple[Group, ...]] = {}

    def finest(self, measure: Measure) -> Crowd:
        """The smallest groups. In a closed loop, a client that waits for a write sends no read either."""
        if measure is FAILOVER:
            return (UserGroup(None, None, None),) * (len(set(map(_source_of_outages, self.sides.values()))) == 1)
        if measure in (REFUSED, FAILED) and not any(table.refused for _, table in self._runs.values()):
            return ()
        every = (
            users._replace(function=None) if self.is_closed(users) and measure not in BY_FUNCTION else users
            for users in self._users.values()
        )
        return tuple(dict.fromkeys(every))

    def is_closed(self, users: UserGroup) -> bool:
        """Whether they wait for each answer before they send again."""
        return users.workload in self._closed_loops and not users.is_delivery

    def values(self, place: CellKey, runs: Sequence[StoredRun]) -> list[float | None]:
        """Each run's value, if it has one. A wait may be infinite."""
        if place.measure is FAILOVER:
            return [self._outage_ms(place.period, run) if self._has(place, run) else None for run in runs]
        return [self._value(place, run.origin.run) if self._has(place, run) else None for run in runs]

    def spread(self, place: CellKey, runs: Sequence[StoredRun]) -> OverSeeds | None:
        is_total = place.measure is DOWNTIME and not place.period.title
        bounds = (self._has(place, run) and self._is_lower_bound(place, run.origin.run) for run in runs if is_total)
        return over_seeds(self.values(place, runs), bounds)

    def answered_spread(self, place: CellKey, runs: Sequence[StoredRun]) -> OverSeeds | None:
        """A latency of only the requests that got an answer."""
        return over_seeds(self._answered_ms(place, run.origin.run) if self._has(place, run) else None for run in runs)

    def requests(self, place: CellKey, runs: Sequence[StoredRun]) -> int:
        """The requests that were due, in all these runs together."""
        return sum(self._cell(place, run.origin.run).requests for run in runs if self._has(place, run))

    def stale_reads(self, place: CellKey, runs: Sequence[StoredRun]) -> list[int | None]:
        """Each run's number of them, if it has the place."""
        return [self._cell(place, run.origin.run).stale_reads if self._has(place, run) else None for run in runs]

    def waited_ms(self, place: CellKey, run: StoredRun) -> float:
        """How long the requests of a run that has the place waited, all together; never 0."""
        index, table = self._runs[run.origin.run]
        total_ns = 1
        for group, span in product(self._groups_of(place.users, run.origin.run), place.period.spans[index]):
            due = table.requests[group].due_in(span)
            total_ns += int((due.ended_ns - due.due_ns) @ due.sizes)
        return total_ns / 1e6

    def seconds(self, period: Period) -> float:
        """The usual length of a period."""
        return median(sum(end - begin for begin, end in spans) for spans in period.spans if spans) / 1e9

    def _has(self, place: CellKey, run: StoredRun) -> bool:
        return run.origin.run in self._runs and bool(place.period.spans[self._runs[run.origin.run][0]])

    def _table(self, crowd: Crowd, run: str) -> Table:
        return self._tables[run, crowd[0].is_delivery]

    def _groups_of(self, crowd: Crowd, run: str) -> tuple[Group, ...]:
        if (run, crowd) not in self._groups:
            self._groups[run, crowd] = tuple(
                group for users in crowd for group in self._table(crowd, run).groups(*users)
            )
        return self._groups[run, crowd]

    def _cell(self, place: CellKey, run: str) -> WindowCell:
        if (key := (run, place.users, place.period)) not in self._cells:
            index, table = self._runs[run][0], self._table(place.users, run)
            self._cells[key] = table.cell(self._groups_of(place.users, run), place.period.spans[index])
        return self._cells[key]

    def _value(self, place: CellKey, run: str) -> float | None:
        if place.measure is DOWNTIME:
            index, table, groups = self._runs[run][0], self._table(place.users, run), self._groups_of(place.users, run)
            return sum(table.downtime_ms(groups, span) or 0 for span in place.period.spans[index]) if groups else None
        cell = self._cell(place, run)
        if place.measure is ANSWERED:  # in a closed loop, the throughput has that
            is_open = not self.is_closed(place.users[0])
            return cell.answered / cell.requests if cell.requests and is_open else None
        if place.measure is REFUSED or place.measure is FAILED:
            count = cell.refused if place.measure is REFUSED else cell.requests - cell.answered - cell.refused
            return count / cell.requests if cell.requests else None
        if place.measure is STALE:
            return cell.stale_reads / cell.answered if cell.answered else None
        return None if place.measure is TAIL and cell.requests < TAIL_REQUESTS else getattr(cell, place.measure.name)

    def _answered_ms(self, place: CellKey, run: str) -> float | None:
        cell = self._cell(place, run)
        if cell.answered + cell.refused < cell.requests:
            (index, table), groups = self._runs[run], self._groups_of(place.users, run)
            requests = {group: table.requests[group].where(table.requests[group].answered) for group in groups}
            cell = Table(table.span, (), requests, ()).cell(groups, place.period.spans[index])
        return cell.wait_p99_ms if place.measure is TAIL else cell.wait_p50_ms

    def _outage_ms(self, period: Period, run: StoredRun) -> float | None:
        """The time from the first fault on in which the cluster could not work, for the commonest reason."""
        if not (run.summary and (impact := run.summary.impact)) or impact.disturbed_from_ms is None:
            return None
        index, table = self._runs[run.origin.run]
        delay_ns = table.span.begin_ns - run.plan.warm_up_ns  # see `cut_to_equal_faults`
        compared = Span(round(impact.disturbed_from_ms * 1e6), period.spans[index][-1].end_ns - delay_ns)
        times_ns: Counter[tuple[str, str]] = Counter()
        for outage in impact.outages:
            for begin_ms, end_ms in outage.spans_ms:
                times_ns[outage.kind, outage.service] += compared.cut(round(begin_ms * 1e6), round(end_ms * 1e6))
        return max(times_ns.values(), default=0) / 1e6

    def _is_lower_bound(self, place: CellKey, run: str) -> bool:
        groups = self._groups_of(place.users, run)
        return self._table(place.users, run).is_lower_bound(groups) and bool(self._value(place, run))


def _part(table: Table, *, deliveries: bool) -> Table:
    """A table's deliveries, for which no client waits, or else its requests."""
    requests = {group: rows for group, rows in table.requests.items() if (group.function == DELIVERY) == deliveries}
    return replace(table, requests=requests, closed_loops=() if deliveries else table.closed_loops)


def _source_of_outages(runs: Sequence[StoredRun]) -> object:
    """Sides report outages alike if they record as much, and all show their leaders or run the same systems."""
    has_leaders = any(run.summary and "leaderless_ms" in run.summary.metrics for run in runs)
    systems = frozenset(part.system.name for run in runs for part in run.plan.parts)
    return frozenset(run.plan.record for run in runs), has_leaders or systems
