"""A run's table of what users saw, and the metric that comes from it."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from itertools import product
from typing import TYPE_CHECKING

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.columns import resolution_ns
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.metrics.operations import IN_PHASES
from splitbrain.experiments.measure.metrics.phases import measured_phases
from splitbrain.experiments.measure.metrics.replicas import stale_gets
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample
from splitbrain.experiments.measure.metrics.shared_counts import unsent_by_function
from splitbrain.experiments.measure.metrics.stale_reads import Arrival, arrival_of, proven_stale_arrivals
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import measured
from splitbrain.experiments.measure.users.windows import fault_spans

if TYPE_CHECKING:
    from splitbrain.experiments.measure.users.table import Table


@once_per_history
def table_of(run: Recording) -> Table:
    """The table of what a run's users saw."""
    return table_with(run, stale_arrivals(run))


def stale_arrivals(run: Recording, chosen: Callable[[list[Operation]], Iterable[Operation]] = iter) -> Counter[Arrival]:
    """The stale reads of registers and sets, and the chosen ones of the gets that lack a sibling."""
    stale = proven_stale_arrivals(run)
    with suppress(NoValue):
        stale.update(arrival_of(get, resolution_ns(run)) for get in chosen(stale_gets(run)))
    return stale


def table_with(run: Recording, stale: Mapping[Arrival, int]) -> Table:
    """The table of a run whose stale reads are known. It reads no event, key or value."""
    from splitbrain.experiments.measure.users.requests import (  # lazy: they import numpy
        closed_loops_of,
        requests_by_group,
    )
    from splitbrain.experiments.measure.users.table import Table

    span, step_ns, requests = measured(run), resolution_ns(run), {}
    if span.begin_ns < span.end_ns:
        requests = requests_by_group(run, step_ns, unsent=unsent_by_function(run), stale=stale)
    return Table(span, list(fault_spans(run)), requests, closed_loops_of(run), step_ns)


def labelled_downtimes(run: Recording) -> dict[str, float | None]:
    """The downtime for each combination of labels that has users. A service's view has no phases."""
    table, service = table_of(run), run.topology.focus if run.whole else None
    by_workload = service is not None or len({group.workload for group in table.groups()}) > 1
    parts = dict.fromkeys(
        part
        for region, workload, function in table.groups()
        for part in product((None, region), (None, workload if by_workload else None), (None, function or None))
    )
    phases = [((), table.span), *(((label,), span) for label, span in measured_phases(run).items() if not service)]
    values = {}
    for region, workload, function in parts:
        groups = table.groups(region, workload, function)
        _, labels = MetricName("").with_labels(region=region, op=function, workload=workload, service=service)
        for phase, span in phases:
            values[str(MetricName(DOWNTIME.name, labels + phase))] = table.downtime_ms(groups, span)
            if table.is_lower_bound(groups, span):
                values[str(MetricName(IS_BOUND.name, labels + phase))] = 1
    return values


def _downtime_ms(sample: Sample) -> float | None:
    table = table_of(sample.recording)
    return table.downtime_ms(table.groups(region=sample.region, function=sample.function), sample.phase)


def _is_bound(sample: Sample) -> int | None:
    table = table_of(sample.recording)
    return int(table.is_lower_bound(table.groups(region=sample.region, function=sample.function), sample.phase)) or None


DOWNTIME = Metric(
    "downtime_ms",
    "ms",
    "share of the requests that were not served, times the time, for the worst group of users: a region, a workload "
    "and a function. A request is not served if it gets no answer, or takes its workload's `late_margin` longer than "
    "its group's median at the start of the run",
    _downtime_ms,
    "lower",
    0.1,
    labels=IN_PHASES,
)
IS_BOUND = Metric(
    "downtime_is_bound",
    "count",
    "1 if `downtime_ms` is only a lower bound, because some of its users were still down at the end; else no value",
    _is_bound,
    labels=IN_PHASES,
)
DOWNTIMES = (DOWNTIME, IS_BOUND)
