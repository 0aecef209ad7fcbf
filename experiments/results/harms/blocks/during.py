"""The columns with the latency and the throughput of the time in which a fault was in force.

They are no harms, so a block that is too wide leaves them out.
"""

from collections.abc import Iterator, Sequence
from statistics import median

from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.measure.metrics.phases import PhaseMetric
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.blocks.answers import slow_clauses
from splitbrain.experiments.results.harms.blocks.block import BLANK, Entry, Group, single_column
from splitbrain.experiments.results.harms.blocks.cell import BlockCell
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.store.harms import DELIVERY
from splitbrain.experiments.results.store.lag import LagRange, lag_range

# The title of each metric's column. Clients in a closed loop wait for each answer, so only their rate can fall.
OF_CLOSED_LOOPS = {"throughput_ops_s": "mean rate"}
OF_ALL_LOOPS = {"latency_p50_ms": "p50", "latency_p99_ms": "p99"}


def during_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    """A group for each metric, but only if the fault made some design slow.

    After a mere outage they would mislead, since they cover only the requests that it spared.
    """
    has_less_throughput = any(slow_clauses(cell, of_throughput=True).harms for cell in cells)
    if not has_less_throughput and not any(map(_has_slow_requests, cells)):
        return
    titles = OF_CLOSED_LOOPS | OF_ALL_LOOPS if has_less_throughput else OF_ALL_LOOPS
    for metric, title in titles.items():
        entries = [_entry(cell, metric) for cell in cells]
        if set(entries) != {BLANK}:
            yield single_column(metric, title, entries).optional()


def _has_slow_requests(cell: BlockCell) -> bool:
    """Whether more than a few were slow while the fault was in force. These metrics leave deliveries out."""
    design = slow_clauses(cell)
    for harm in design.harms:
        is_of_requests = any(group.function != DELIVERY for group in harm.users)
        if is_of_requests and harm.count >= FEW and not design.wording.came_after_heal(harm):
            return True
    return False


def _entry(cell: BlockCell, metric: str) -> Entry:
    """The median over the seeds; blank unless each has a value. It is a bound if it is mostly the machine's lag."""
    run_cells = cell.run_cells
    ranges = [of_run for run_cell in run_cells if (of_run := _value_during_fault(run_cell, metric))]
    if not run_cells or len(ranges) < len(run_cells):
        return BLANK
    measured = median(of_run.measured for of_run in ranges)
    without_lag = median(of_run.best for of_run in ranges)
    lag_bound = LagRange(metric, measured, without_lag).bound
    return Entry(bounded(short_value(metric, measured), is_bound=False, lag_bound=lag_bound), measured)


def _value_during_fault(run_cell: RunCell, metric: str) -> LagRange | None:
    """A run's metric during the cell's fault, as measured and as it might be without the machine's lag.

    None unless the cell covers a single fault that overlaps no other, whose harm would be in the value too.
    """
    rows = run_cell.step_rows
    labels = [label for row in rows for step in row.steps for label in step.labels]
    if len(rows) != 1 or len(labels) != 1:
        return None
    (row,) = rows
    begins_during_another = bool(row.in_force)
    lasts_into_another = any(row.steps[0].key in later.in_force for later in run_cell.impact.rows)
    if begins_during_another or lasts_into_another:
        return None
    return lag_range(PhaseMetric(metric, None, "during", labels[0]).name, [run_cell.summary])
