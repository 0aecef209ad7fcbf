"""The rows on what users saw: availability, throughput and latencies.

Which rows there are depends on the workloads and their functions, and not on the values. A closed loop is a workload
without a rate, whose throughput therefore says something.
"""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.overview.cell import Row, cell_of
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.metric_cells import Columns, metric_row, user_timeline
from splitbrain.experiments.results.overview.readings import ANSWERED, P50, P99, THROUGHPUT
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.timeline import UserTimeline

MOST_FUNCTIONS = 4  # with more, only the median has rows
REGIONS_APART = 1.5  # regions get rows of their own if their median latencies differ by more than this factor
ALL = ""  # in place of a workload or a function: the row covers all of them, and names none


def _user_rows(columns: Columns) -> Iterator[Row]:
    """Availability and a closed loop's throughput for each workload, and the latency of each of its functions."""
    timelines = [user_timeline(run) for runs in columns for run in runs]
    workloads = sorted({workload for users in timelines for workload in users.workloads})
    closed_loops = sorted({workload for users in timelines for workload in users.closed_loops})
    by_workload = any(len(users.workloads) > 1 for users in timelines)
    if not by_workload:  # the only workload of a run needs no name
        workloads = [ALL]
        closed_loops = [ALL] if closed_loops else []
    for workload in workloads:
        yield _labelled_row(ANSWERED, columns, workload=workload)
    has_faults = any(users.fault_throughputs_ops_s for users in timelines)
    for workload in closed_loops:
        if has_faults:
            yield _throughput_row(workload, columns, is_calm=True)
            yield _throughput_row(workload, columns, is_calm=False)
        elif workload in workloads:  # `workloads` lacks those that made no request
            yield _labelled_row(THROUGHPUT, columns, workload=workload)
    calls = _calls(timelines, by_workload=by_workload)
    percentiles = (P50, P99) if len(calls) <= MOST_FUNCTIONS else (P50,)
    for metric in percentiles:
        for workload, function in calls:
            yield _labelled_row(metric, columns, workload=workload, function=function)


def _labelled_row(metric: str, columns: Columns, *, workload: str, function: str = ALL) -> Row:
    """The row of a metric for a workload and a function."""
    name = MetricName(metric).with_labels(op=function or None, workload=workload or None)
    return metric_row(str(name), columns)


def _calls(timelines: Sequence[UserTimeline], *, by_workload: bool) -> list[tuple[str, str]]:
    """The pairs of a workload and a function that get a row of latency. An only function needs no name."""
    functions: dict[str, set[str]] = {}
    for users in timelines:
        for pool in users.pools:
            called = functions.setdefault(pool.workload if by_workload else ALL, set())
            called.update(group.function for group in pool.groups if group.function)
    calls = []
    for workload, called in sorted(functions.items()):
        if len(called) > 1:
            calls += [(workload, function) for function in sorted(called)]
        else:
            calls.append((workload, ALL))
    return calls or [(ALL, ALL)]  # runs without a history have one row for all requests


def region_rows(columns: Columns) -> list[Row]:
    """The median latency of each region of clients. No rows if the regions are alike in every run."""
    runs = [run for of_variant in columns for run in of_variant]
    pools = [pool for run in runs for pool in user_timeline(run).pools]
    regions = sorted({group.region for pool in pools for group in pool.groups})
    names = [str(MetricName(P50).with_labels(region=region)) for region in regions]
    for run in runs:
        medians_ms = [run.metrics[name] for name in names if name in run.metrics]
        if medians_ms and max(medians_ms) > REGIONS_APART * min(medians_ms):
            return [metric_row(name, columns) for name in names]
    return []


def detailed_rows(columns: Columns, usual: Sequence[str], named: Sequence[str], *, plans: Sequence[Plan]) -> list[Row]:
    """The rows on users, then those `usual` metrics that they don't cover, then all `named`; only rows with a value."""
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
        users = user_timeline(run)
        by_workload = users.calm_throughputs_ops_s if is_calm else users.fault_throughputs_ops_s
        return max(by_workload.values(), default=None) if workload == ALL else by_workload.get(workload)

    title = "throughput without faults" if is_calm else "throughput in faults"
    if workload != ALL:
        title += f", {workload}"
    cells = (cell_of(THROUGHPUT, over_seeds(map(throughput_ops_s, runs))) for runs in columns)
    return Row("", title, tuple(cells))
