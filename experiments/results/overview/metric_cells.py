"""A metric over the runs of each variant, as cells. A pool is the users of one workload who fared alike."""

from collections.abc import Sequence
from typing import TypeAlias

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import short_value, title_of
from splitbrain.experiments.measure.metrics.reading import may_hide_losses
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.harms.cells.user_names import users_text
from splitbrain.experiments.results.overview.cell import Row, VariantCell, cell_of
from splitbrain.experiments.results.overview.readings import ANSWERED, DOWNTIME, REFUSED, over_summaries
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.timeline import PoolSteps, UserGroup, UserTimeline

Columns: TypeAlias = Sequence[Sequence[Summary]]  # the runs of each variant

NEARLY_WORST = 0.8  # a downtime's note names the pools that had at least this share of the longest
TYPICAL = 0.5  # a run with less than this share of the median downtime does not show who had that downtime


def user_timeline(run: Summary) -> UserTimeline:
    return run.users or UserTimeline()


def metric_row(name: str, columns: Columns) -> Row:
    """The row of any metric."""
    return Row(name, title_of(name), tuple(metric_cell(name, runs) for runs in columns))


def metric_cell(name: str, runs: Sequence[Summary]) -> VariantCell:
    """A metric over the runs of a variant. Downtime says whose it is, and answers say how many were refusals."""
    parsed = MetricName.parse(name)
    workload = parsed.get("workload")
    without_workload = str(parsed.with_labels(workload=None))
    if without_workload == DOWNTIME and all(map(_is_downtime_built_in, runs)):
        return _downtime_cell([_pools_of(run, workload) for run in runs])
    is_only_workload = all(user_timeline(run).workloads == [workload] for run in runs)
    if is_only_workload and without_workload == parsed.metric:  # a run's only workload is stored without a label
        return _stored_cell(parsed.metric, runs)
    return _stored_cell(name, runs)


def _stored_cell(name: str, runs: Sequence[Summary]) -> VariantCell:
    """The cell of the metric that the runs store under exactly this name."""
    if _are_none_found(name, runs):
        return VariantCell("none found")
    cell = cell_of(name, over_summaries(name, runs))
    if name == ANSWERED:
        refused = over_seeds(run.metrics.get(REFUSED) for run in runs)
        if refused and refused.median:
            return cell._replace(note=f"but {short_value(ANSWERED, refused.median)} refused")
    return cell


def _pools_of(run: Summary, workload: str | None) -> list[PoolSteps]:
    """The pools that a metric's label `workload` selects: all, if it has no such label."""
    return [pool for pool in user_timeline(run).pools if workload in (None, pool.workload)]


def _are_none_found(name: str, runs: Sequence[Summary]) -> bool:
    """Whether a metric counts no lost write in any run, where a 0 would read as proof that there was none."""
    return any(may_hide_losses(name, run.metrics) for run in runs) and not any(run.metrics.get(name) for run in runs)


def _is_downtime_built_in(run: Summary) -> bool:
    """Whether a run's `downtime_ms` is that of its pools. It is not if the user's own metric has that name."""
    return run.users is not None and run.metrics.get(DOWNTIME) == _longest_downtime_ms(run.users.pools)


def _longest_downtime_ms(pools: Sequence[PoolSteps]) -> float | None:
    return max((pool.downtime_ms for pool in pools), default=None)


def _downtime_cell(pools_by_run: Sequence[Sequence[PoolSteps]]) -> VariantCell:
    """The longest downtime of any pool, over the runs, with a note on who had it: `for writes in eu-west-1`."""
    downtimes_ms = [_longest_downtime_ms(pools) for pools in pools_by_run]
    are_bounds = [any(pool.lasts_to_end for pool in pools) for pools in pools_by_run]
    values = over_seeds(downtimes_ms, are_bounds)
    names = set()
    for pools, downtime_ms in zip(pools_by_run, downtimes_ms, strict=True):
        is_one_workload = len({pool.workload for pool in pools}) == 1
        if values and downtime_ms and downtime_ms >= TYPICAL * values.median and is_one_workload:
            names.add(_worst_users(pools, downtime_ms))
    cell = cell_of(DOWNTIME, values)
    if len(names) > 1:
        return cell._replace(note="for varying users")
    if any(names):
        return cell._replace(note=f"for {names.pop()}")
    return cell


def _worst_users(pools: Sequence[PoolSteps], longest_ms: float) -> str:
    """The users whose downtime is about the longest, in words; empty if that is everyone."""
    worst: list[UserGroup] = []
    everyone: list[UserGroup] = []
    for pool in pools:
        everyone += pool.groups
        if pool.downtime_ms >= NEARLY_WORST * longest_ms:
            worst += pool.groups
    return users_text(worst, everyone)
