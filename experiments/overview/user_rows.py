"""The rows on what users saw. Which there are depends on the workloads and their functions, and not on the values."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TypeAlias

from splitbrain.actors.errors import ERRORS
from splitbrain.experiments.harms.user_names import users_text
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metric_titles import short_value, title_of
from splitbrain.experiments.metrics.reading import counts_all_losses, may_hide_losses
from splitbrain.experiments.over_seeds import over_seeds
from splitbrain.experiments.overview.cell import Row, VariantCell, cell_of
from splitbrain.experiments.overview.margins import with_margin
from splitbrain.experiments.overview.readings import ANSWERED, DOWNTIME, LOST, MISSING, P50, P99, THROUGHPUT, over_runs
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.store import Summary
from splitbrain.experiments.store.summary import OTHER_ERRORS
from splitbrain.experiments.store.timeline import PoolSteps, UserTimeline

Columns: TypeAlias = Sequence[Sequence[Summary]]  # the runs of each variant

MOST_REASONS = 5
MOST_FUNCTIONS = 4  # with more, only the median has rows
REGIONS_APART = 1.5  # the factor from which their latencies differ
NEARLY_WORST = 0.8  # of the longest downtime, from which a pool is named with it


def user_rows(columns: Columns) -> Iterator[Row]:
    """Availability and a closed loop's throughput for each workload, and the latency of each of its functions."""
    seen = [_users(run) for runs in columns for run in runs]
    is_apart = any(len(users.workloads) > 1 for users in seen)
    workloads = sorted({workload for users in seen for workload in users.workloads}) if is_apart else [""]
    closed = {workload * is_apart for users in seen for workload in users.closed_loops}
    has_faults = any(users.fault_throughputs_ops_s for users in seen)
    for metric in (ANSWERED, THROUGHPUT):
        for workload in workloads:
            if metric != THROUGHPUT or (workload in closed and not has_faults):
                yield metric_row(str(MetricName(metric).with_labels(workload=workload or None)), columns)
    for workload in sorted(closed) if has_faults else ():
        yield from (_throughput_row(workload, columns, is_calm=is_calm) for is_calm in (True, False))
    calls = _calls(seen, by_workload=is_apart)
    for metric in (P50, P99) if len(calls) <= MOST_FUNCTIONS else (P50,):
        for workload, function in calls:
            yield metric_row(
                str(MetricName(metric).with_labels(op=function or None, workload=workload or None)), columns
            )


def _calls(seen: Sequence[UserTimeline], *, by_workload: bool) -> list[tuple[str, str]]:
    """Each workload and function, or "" for one that needs no name. Runs without a history have one for all."""
    functions: dict[str, set[str]] = {}
    for users in seen:
        for pool in users.pools:
            called = functions.setdefault(pool.workload if by_workload else "", set())
            called.update(group.function for group in pool.groups if group.function)
    calls = []
    for workload, called in sorted(functions.items()):
        calls += [(workload, function) for function in sorted(called)] if len(called) > 1 else [(workload, "")]
    return calls or [("", "")]


def region_rows(columns: Columns) -> list[Row]:
    """The median latency of each region of clients. No rows if the regions are alike in every run."""
    runs = [run for of_variant in columns for run in of_variant]
    regions = sorted({group.region for run in runs for pool in _users(run).pools for group in pool.groups})
    names = [str(MetricName(P50).with_labels(region=region)) for region in regions]
    for run in runs:
        medians_ms = [run.metrics[name] for name in names if name in run.metrics]
        if medians_ms and max(medians_ms) > REGIONS_APART * min(medians_ms):
            return [metric_row(name, columns) for name in names]
    return []


def detailed_rows(columns: Columns, usual: Sequence[str], named: Sequence[str], *, plans: Sequence[Plan]) -> list[Row]:
    """The `user_rows`, the usual metrics that these don't cover, and the named ones; all only if they have a value."""
    rows = list(user_rows(columns))
    covered = {MetricName.parse(row.name).metric for row in rows} | {P50, P99}
    for name in (*(name for name in usual if name not in covered), *named):
        if all(row.name != name for row in rows):
            row = metric_row(name, columns)
            rows.append(row._replace(title=with_margin(row.title, name, plans)))
    return [row for row in rows if any(cell.value for cell in row.cells)]


def _throughput_row(workload: str, columns: Columns, *, is_calm: bool) -> Row:
    def rate(run: Summary) -> float | None:
        rates = _users(run).calm_throughputs_ops_s if is_calm else _users(run).fault_throughputs_ops_s
        return rates.get(workload) if workload else max(rates.values(), default=None)

    cells = (cell_of(THROUGHPUT, over_seeds(map(rate, runs))) for runs in columns)
    return Row(
        "", f"throughput {'without' if is_calm else 'in'} faults" + f", {workload}" * bool(workload), tuple(cells)
    )


def _users(run: Summary) -> UserTimeline:
    return run.users or UserTimeline()


def metric_row(name: str, columns: Columns) -> Row:
    """The row of any metric."""
    is_unproven = name == LOST and any(_has_unproven_losses(run) for runs in columns for run in runs)
    title = "lost or lagging writes" if is_unproven else title_of(name)
    return Row(name, title, tuple(metric_cell(name, runs) for runs in columns))


def _has_unproven_losses(run: Summary) -> bool:
    """Without final reads, a key's last read may have come from a replica that lags."""
    return bool(run.metrics.get(LOST)) and MISSING not in run.metrics and not counts_all_losses(run.metrics)


def metric_cell(name: str, runs: Sequence[Summary]) -> VariantCell:
    """A metric over the runs of a variant. Downtime says whose it is, and answers say how many were refusals."""
    parsed = MetricName.parse(name)
    workload, overall = parsed.get("workload"), str(parsed.with_labels(workload=None))
    if overall == DOWNTIME and all(map(_has_downtime, runs)):
        return _downtime([[pool for pool in _users(run).pools if workload in (None, pool.workload)] for run in runs])
    if overall == parsed.metric and all(_users(run).workloads == [workload] for run in runs):
        name = overall  # the only workload of a run has no label
    if _are_none_found(name, runs):
        return VariantCell("none found")
    cell = cell_of(name, over_runs(name, [run.metrics for run in runs]))
    if name == ANSWERED and (refused := over_seeds(map(refused_share, runs))) and refused.median:
        return cell._replace(note=f"but {short_value(ANSWERED, refused.median)} refused")
    return cell


def _are_none_found(name: str, runs: Sequence[Summary]) -> bool:
    """Whether a metric counts no lost write in any run, where a 0 would read as proof that there was none."""
    return any(may_hide_losses(name, run.metrics) for run in runs) and not any(run.metrics.get(name) for run in runs)


def _has_downtime(run: Summary) -> bool:
    """False also if the user's own metric has that name."""
    return bool(run.users) and run.metrics.get(DOWNTIME) == max(
        (pool.downtime_ms for pool in _users(run).pools), default=None
    )


def refused_share(run: Summary) -> float:
    """The share of a run's requests that a service refused."""
    due = run.metrics.get("operations", 0) + run.metrics.get("unsent", 0)
    return run.effects.refused / due if run.effects and due else 0


def _downtime(runs: Sequence[Sequence[PoolSteps]]) -> VariantCell:
    times_ms = [max((pool.downtime_ms for pool in pools), default=None) for pools in runs]
    values = over_seeds(times_ms, (any(pool.lasts_to_end for pool in pools) for pools in runs))
    names = set()
    for pools, time_ms in zip(runs, times_ms, strict=True):
        if values and time_ms and time_ms >= values.median / 2 and len({pool.workload for pool in pools}) == 1:
            worst = [group for pool in pools if pool.downtime_ms >= NEARLY_WORST * time_ms for group in pool.groups]
            names.add(users_text(worst, [group for pool in pools for group in pool.groups]))
    note = "for varying users" if len(names) > 1 else f"for {min(names)}" if any(names) else ""
    return cell_of(DOWNTIME, values)._replace(note=note)


def reason_rows(columns: Columns) -> Iterator[Row]:
    """How many requests ended with each error, the most frequent first."""
    counts = [
        [Counter(run.effects.reasons) for run in runs if run.effects and run.effects.reasons is not None]
        for runs in columns
    ]
    totals = sum((run for runs in counts for run in runs), Counter[str]())
    reasons = sorted(totals, key=lambda reason: (reason == OTHER_ERRORS, -totals[reason], reason))
    kept = MOST_REASONS - (len(reasons) > MOST_REASONS)
    for some in filter(None, (*([reason] for reason in reasons[:kept]), reasons[kept:])):
        title = OTHER_ERRORS if len(some) > 1 else f"error: {some[0]}" if some[0] in ERRORS else some[0]
        values = (over_seeds(sum(run[reason] for reason in some) for run in runs) for runs in counts)
        yield Row("", title, tuple(cell_of("operations", each) for each in values))
