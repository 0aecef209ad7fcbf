"""The rows on what users saw: availability, throughput, latencies and errors.

Which rows there are depends on the workloads and their functions, and not on the values. A closed loop is a workload
without a rate, whose throughput therefore says something. A pool is the users of one workload who fared alike.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TypeAlias

from splitbrain.actors.errors import ERRORS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import short_value, title_of
from splitbrain.experiments.measure.metrics.reading import may_hide_losses
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.harms.cells.user_names import users_text
from splitbrain.experiments.results.overview.cell import Row, VariantCell, cell_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import ANSWERED, DOWNTIME, P50, P99, THROUGHPUT, over_summaries
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.summary import OTHER_ERRORS
from splitbrain.experiments.results.store.timeline import PoolSteps, UserGroup, UserTimeline

Columns: TypeAlias = Sequence[Sequence[Summary]]  # the runs of each variant

MOST_REASONS = 5
MOST_FUNCTIONS = 4  # with more, only the median has rows
REGIONS_APART = 1.5  # regions get rows of their own if their median latencies differ by more than this factor
NEARLY_WORST = 0.8  # a downtime's note names the pools that had at least this share of the longest


def _user_rows(columns: Columns) -> Iterator[Row]:
    """Availability and a closed loop's throughput for each workload, and the latency of each of its functions."""
    timelines = [_users(run) for runs in columns for run in runs]
    workloads = sorted({workload for users in timelines for workload in users.workloads})
    closed_loops = sorted({workload for users in timelines for workload in users.closed_loops})
    by_workload = any(len(users.workloads) > 1 for users in timelines)
    if not by_workload:  # the only workload of a run needs no name
        workloads = [""]
        closed_loops = [""] if closed_loops else []
    for workload in workloads:
        yield _labelled_row(ANSWERED, columns, workload=workload)
    has_faults = any(users.fault_throughputs_ops_s for users in timelines)
    for workload in closed_loops:
        if has_faults:
            yield _throughput_row(workload, columns, is_calm=True)
            yield _throughput_row(workload, columns, is_calm=False)
        elif workload in workloads:
            yield _labelled_row(THROUGHPUT, columns, workload=workload)
    calls = _calls(timelines, by_workload=by_workload)
    percentiles = (P50, P99) if len(calls) <= MOST_FUNCTIONS else (P50,)
    for metric in percentiles:
        for workload, function in calls:
            yield _labelled_row(metric, columns, workload=workload, function=function)


def _labelled_row(metric: str, columns: Columns, *, workload: str, function: str = "") -> Row:
    """The row of a metric for one workload and function; "" stands for all."""
    name = MetricName(metric).with_labels(op=function or None, workload=workload or None)
    return metric_row(str(name), columns)


def _calls(timelines: Sequence[UserTimeline], *, by_workload: bool) -> list[tuple[str, str]]:
    """The pairs of a workload and a function that get a row of latency. One that needs no name is ""."""
    functions: dict[str, set[str]] = {}
    for users in timelines:
        for pool in users.pools:
            called = functions.setdefault(pool.workload if by_workload else "", set())
            called.update(group.function for group in pool.groups if group.function)
    calls = []
    for workload, called in sorted(functions.items()):
        if len(called) > 1:
            calls += [(workload, function) for function in sorted(called)]
        else:
            calls.append((workload, ""))
    return calls or [("", "")]  # runs without a history have one row for all requests


def region_rows(columns: Columns) -> list[Row]:
    """The median latency of each region of clients. No rows if the regions are alike in every run."""
    runs = [run for of_variant in columns for run in of_variant]
    pools = [pool for run in runs for pool in _users(run).pools]
    regions = sorted({group.region for pool in pools for group in pool.groups})
    names = [str(MetricName(P50).with_labels(region=region)) for region in regions]
    for run in runs:
        medians_ms = [run.metrics[name] for name in names if name in run.metrics]
        if medians_ms and max(medians_ms) > REGIONS_APART * min(medians_ms):
            return [metric_row(name, columns) for name in names]
    return []


def detailed_rows(columns: Columns, usual: Sequence[str], named: Sequence[str], *, plans: Sequence[Plan]) -> list[Row]:
    """The rows on users, the usual metrics that these don't cover, and the named ones; only those with a value."""
    rows = list(_user_rows(columns))
    covered = {MetricName.parse(row.name).metric for row in rows} | {P50, P99}
    uncovered = [name for name in usual if name not in covered]
    for name in (*uncovered, *named):
        if all(row.name != name for row in rows):
            row = metric_row(name, columns)
            rows.append(row._replace(title=with_margin(row.title, name, plans)))
    return [row for row in rows if any(cell.value for cell in row.cells)]


def _throughput_row(workload: str, columns: Columns, *, is_calm: bool) -> Row:
    """The throughput of a closed loop, either outside the faults or while any was active."""

    def throughput_ops_s(run: Summary) -> float | None:
        users = _users(run)
        by_workload = users.calm_throughputs_ops_s if is_calm else users.fault_throughputs_ops_s
        return by_workload.get(workload) if workload else max(by_workload.values(), default=None)

    title = "throughput without faults" if is_calm else "throughput in faults"
    if workload:
        title += f", {workload}"
    cells = (cell_of(THROUGHPUT, over_seeds(map(throughput_ops_s, runs))) for runs in columns)
    return Row("", title, tuple(cells))


def _users(run: Summary) -> UserTimeline:
    return run.users or UserTimeline()


def metric_row(name: str, columns: Columns) -> Row:
    """The row of any metric."""
    return Row(name, title_of(name), tuple(metric_cell(name, runs) for runs in columns))


def metric_cell(name: str, runs: Sequence[Summary]) -> VariantCell:
    """A metric over the runs of a variant. Downtime says whose it is, and answers say how many were refusals."""
    parsed = MetricName.parse(name)
    workload = parsed.get("workload")
    without_workload = str(parsed.with_labels(workload=None))
    if without_workload == DOWNTIME and all(map(_has_downtime, runs)):
        return _downtime_cell([_pools_of(run, workload) for run in runs])
    if without_workload == parsed.metric and all(_users(run).workloads == [workload] for run in runs):
        name = without_workload  # the only workload of a run has no label
    if _are_none_found(name, runs):
        return VariantCell("none found")
    cell = cell_of(name, over_summaries(name, runs))
    if name == ANSWERED:
        refused = over_seeds(map(refused_share, runs))
        if refused and refused.median:
            return cell._replace(note=f"but {short_value(ANSWERED, refused.median)} refused")
    return cell


def _pools_of(run: Summary, workload: str | None) -> list[PoolSteps]:
    """The pools of one workload; with None, of all."""
    return [pool for pool in _users(run).pools if workload in (None, pool.workload)]


def _are_none_found(name: str, runs: Sequence[Summary]) -> bool:
    """Whether a metric counts no lost write in any run, where a 0 would read as proof that there was none."""
    return any(may_hide_losses(name, run.metrics) for run in runs) and not any(run.metrics.get(name) for run in runs)


def _has_downtime(run: Summary) -> bool:
    """Whether a run's `downtime_ms` is that of its pools. It is not if the user's own metric has that name."""
    if not run.users:
        return False
    return run.metrics.get(DOWNTIME) == _longest_downtime_ms(run.users.pools)


def _longest_downtime_ms(pools: Sequence[PoolSteps]) -> float | None:
    return max((pool.downtime_ms for pool in pools), default=None)


def refused_share(run: Summary) -> float:
    """The share of a run's requests that a service refused."""
    due = run.metrics.get("operations", 0) + run.metrics.get("unsent", 0)
    return run.effects.refused / due if run.effects and due else 0


def _downtime_cell(pools_by_run: Sequence[Sequence[PoolSteps]]) -> VariantCell:
    """The longest downtime of any pool, over the runs, with a note on who had it: `for writes in eu-west-1`."""
    downtimes_ms = [_longest_downtime_ms(pools) for pools in pools_by_run]
    are_bounds = [any(pool.lasts_to_end for pool in pools) for pools in pools_by_run]
    values = over_seeds(downtimes_ms, are_bounds)
    names = set()
    for pools, downtime_ms in zip(pools_by_run, downtimes_ms, strict=True):
        is_one_workload = len({pool.workload for pool in pools}) == 1
        # A run with far less downtime than the median does not show who has the downtime that the cell states.
        if values and downtime_ms and downtime_ms >= values.median / 2 and is_one_workload:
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


def reason_rows(columns: Columns) -> Iterator[Row]:
    """How many requests ended with each error, the most frequent first. Of too many, the rarest share the last row."""
    counts_by_variant = [_reason_counts(runs) for runs in columns]
    totals: Counter[str] = Counter()
    for counts_by_run in counts_by_variant:
        for counts in counts_by_run:
            totals += counts
    reasons = sorted(totals, key=lambda reason: (reason == OTHER_ERRORS, -totals[reason], reason))
    separate = reasons if len(reasons) <= MOST_REASONS else reasons[: MOST_REASONS - 1]
    for reason in separate:
        title = f"error: {reason}" if reason in ERRORS else reason
        yield _reason_row(title, [reason], counts_by_variant)
    if rarest := reasons[len(separate) :]:
        yield _reason_row(OTHER_ERRORS, rarest, counts_by_variant)


def _reason_counts(runs: Sequence[Summary]) -> list[Counter[str]]:
    """The requests by error of each run, except the runs of earlier releases, which stored no such counts."""
    return [Counter(run.effects.reasons) for run in runs if run.effects and run.effects.reasons is not None]


def _reason_row(title: str, reasons: Sequence[str], counts_by_variant: Sequence[Sequence[Counter[str]]]) -> Row:
    """A row on the requests that ended with any of these errors."""
    cells = []
    for counts_by_run in counts_by_variant:
        sums = [sum(counts[reason] for reason in reasons) for counts in counts_by_run]
        cells.append(cell_of("operations", over_seeds(sums)))
    return Row("", title, tuple(cells))
