"""The tables of users of all sides, with the same groups and periods. `cell_values.py` defines their cells."""

from collections.abc import Mapping, Sequence
from math import inf

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell, Crowd, RunValues, UserGroup
from splitbrain.experiments.compare.users.measures import (
    ALL_LATENCIES,
    ANSWERED,
    BY_FUNCTION,
    DOWNTIME,
    FAILED,
    FAILOVER,
    LATENCY_PERCENTILES,
    LEAST_REQUESTS,
    MEAN,
    REFUSED,
    TAIL,
    TAIL_REQUESTS,
    Measure,
)
from splitbrain.experiments.compare.users.periods import period_without_faults, periods_of
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.measure.users.requests import Group, Requests, merged
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.lag import LagRange


class Cells:
    """The values of any cell in any runs of some sides.

    Args:
        sides: the runs of each side, by its letter.
        tables: each run's table of users, by its id.
        without_lag: the same cells as they could have been at best, if the machine's lag has delayed some run.
    """

    def __init__(
        self, sides: Mapping[str, Sequence[StoredRun]], tables: Mapping[str, Table], without_lag: Cells | None = None
    ) -> None:
        self.sides = sides
        self.runs = [run for runs in sides.values() for run in runs]
        self.without_lag = without_lag
        tables_by_side = []
        for runs in sides.values():
            tables_by_side.append([tables[run.origin.run] for run in runs if run.origin.run in tables])
        judged_runs = [run for run in self.runs if run.origin.run in tables]
        self._by_run_id = {
            run.origin.run: RunValues(run, tables[run.origin.run], index) for index, run in enumerate(judged_runs)
        }
        all_tables = [values.table for values in self._by_run_id.values()]

        self.periods = periods_of(tables_by_side)
        self.whole_run = self.periods[0]
        self.calm_period = period_without_faults(self.periods, all_tables)
        self._has_refusals = any(table.refused for table in all_tables)
        self._users_by_group = _common_users(tables_by_side)
        self._closed_loops: set[str | None] = set()
        for group, users in self._users_by_group.items():
            if any(group.workload in table.closed_loops for table in all_tables):
                self._closed_loops.add(users.workload)

    def smallest_groups(self, measure: Measure) -> Crowd:
        """The smallest groups that a measure is judged for; none if it can't be compared."""
        if measure is FAILOVER:
            are_comparable = len({_source_of_outages(runs) for runs in self.sides.values()}) == 1
            return (UserGroup(None, None, None),) if are_comparable else ()
        if measure in (REFUSED, FAILED) and not self._has_refusals:
            return ()
        groups = []
        for users in self._users_by_group.values():
            if self.is_closed_loop(users) and measure not in BY_FUNCTION:
                groups.append(users._replace(function=None))  # a client that waits for a write sends no read either
            else:
                groups.append(users)
        return tuple(dict.fromkeys(groups))

    def is_closed_loop(self, users: UserGroup) -> bool:
        """Whether they wait for each answer before they send again."""
        return users.workload in self._closed_loops and not users.is_delivery

    def values(self, cell: Cell, runs: Sequence[StoredRun]) -> list[float | None]:
        """Each run's value, if it has one. A wait may be infinite."""
        if cell.measure is ANSWERED and self.is_closed_loop(cell.crowd[0]):
            return [None] * len(runs)  # in a closed loop, the throughput shows the lack of answers
        return [run.value(cell) if run else None for run in self._in_period(cell, runs)]

    def judged_values(self, cell: Cell, runs: Sequence[StoredRun], pair: Matched) -> list[float | None]:
        """The finite values that are tested, for some runs of a pair of sides. A latency of too few answers is None."""
        if not self.counts_only_answers(cell, pair):
            return self.values(cell, runs)
        least = TAIL_REQUESTS if cell.measure is TAIL else LEAST_REQUESTS
        answers = (run.totals(cell).answered if run else 0 for run in self._in_period(cell, runs))
        latencies_ms = self.answered_latencies_ms(cell, runs)
        return [latency_ms if count >= least else None for latency_ms, count in zip(latencies_ms, answers, strict=True)]

    def counts_only_answers(self, cell: Cell, pair: Matched) -> bool:
        """Whether a cell is a mean latency, or a percentile that the unanswered requests of some run would hide."""
        is_percentile = cell.measure in LATENCY_PERCENTILES
        return cell.measure is MEAN or (is_percentile and inf in self.values(cell, (*pair.a, *pair.b)))

    def answered_latencies_ms(
        self, cell: Cell, runs: Sequence[StoredRun], *, up_to_ms: float = inf
    ) -> list[float | None]:
        """Each run's latency of only the requests that got an answer, and within `up_to_ms`."""
        return [run.answered_ms(cell, up_to_ms) if run else None for run in self._in_period(cell, runs)]

    def requests(self, cell: Cell, runs: Sequence[StoredRun]) -> Requests:
        """The requests that were due in a cell, in all these runs together. Some run must have a value."""
        return merged([run.requests(cell) for run in self._with_users(cell, runs)])

    def spread(self, cell: Cell, runs: Sequence[StoredRun]) -> OverSeeds | None:
        """The median and the range of the runs' values. Only a whole run's downtime can be a lower bound."""
        are_bounds = []
        if cell.measure is DOWNTIME and cell.period.is_whole_run:
            are_bounds = [run is not None and run.is_lower_bound(cell) for run in self._in_period(cell, runs)]
        return self.with_lag_bound(over_seeds(self.values(cell, runs), are_bounds), cell, runs)

    def with_lag_bound(self, spread: OverSeeds | None, cell: Cell, runs: Sequence[StoredRun]) -> OverSeeds | None:
        """Some values of a cell, marked as only a bound if they are latencies that the machine's lag leaves open."""
        if spread is None or self.without_lag is None or cell.measure not in ALL_LATENCIES:
            return spread
        best = self.without_lag.spread(cell, runs)
        if best is None or best.median >= spread.median or spread.median == inf:
            return spread
        return spread._replace(lag_bound=LagRange(cell.measure.metric, spread.median, best.median).bound)

    def have_long_recovered(self, cell: Cell, runs: Sequence[StoredRun]) -> bool:
        """Whether a cell's users were served at the end of each of these runs."""
        return all(run.has_long_recovered(cell) for run in self._with_users(cell, runs))

    def request_count(self, cell: Cell, runs: Sequence[StoredRun]) -> int:
        """The requests that were due, in all these runs together."""
        return sum(run.totals(cell).requests for run in self._in_period(cell, runs) if run)

    def stale_reads(self, cell: Cell, runs: Sequence[StoredRun]) -> list[int | None]:
        """Each run's number of them, if it has the cell's period."""
        return [run.totals(cell).stale_reads if run else None for run in self._in_period(cell, runs)]

    def _in_period(self, cell: Cell, runs: Sequence[StoredRun]) -> list[RunValues | None]:
        """The values of each run; None for one that lacks a table of users, or the cell's period."""
        found = [self._by_run_id.get(run.origin.run) for run in runs]
        return [run if run and run.spans(cell.period) else None for run in found]

    def _with_users(self, cell: Cell, runs: Sequence[StoredRun]) -> list[RunValues]:
        """The values of those runs that have the cell's period, and some of its users."""
        return [run for run in self._in_period(cell, runs) if run and run.groups(cell.crowd)]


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


def _source_of_outages(runs: Sequence[StoredRun]) -> object:
    """A key that is equal for sides whose outages of the cluster can be compared.

    They must record the same things. And either all of them show their leaders, or they run the same systems.
    """
    has_leaders = any(run.summary and "leaderless_ms" in run.summary.metrics for run in runs)
    systems = frozenset(part.system.name for run in runs for part in run.plan.parts)
    recorded = frozenset(run.plan.record for run in runs)
    return (recorded, "shows leaders") if has_leaders else (recorded, systems)
