"""A recorded run as OpenMetrics text with timestamps, for `promtool tsdb create-blocks-from openmetrics`.

Every metric is sampled at each step of the run's time. Timestamps count from the wall time at which the run began. The
text follows OpenMetrics 1.0: metrics grouped by family, increasing timestamps in seconds, `# EOF` at the end.
"""

import math
import re
from bisect import bisect_right
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from itertools import pairwise
from operator import itemgetter
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import Abandoned, Operation
from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.journal import NOBODY, FaultHealed, FaultInjected, Traffic
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.meters.families import BOUND_TEXTS, ENDED_FAMILY, FAMILIES, SERVED_FAMILY, Family
from splitbrain.experiments.results.meters.meters import Labels, Metric, PrometheusCollector
from splitbrain.experiments.text.printable import printable

SECOND = 1_000_000_000
LEAST_STEP_NS = 1_000_000
HEAD_NS = 3 * 3600 * SECOND
"""Prometheus's head block covers the last 3 hours. A backfill into it hides scraped samples, and ends its scraping."""
MOST_SAMPLES = 2_000_000  # per run; a longer run is sampled less often
END_FAMILY = "splitbrain_run_end_timestamp_seconds"
SAMPLES_PER_NODE = 20  # rough upper bound on the samples per node and step

Key: TypeAlias = tuple[str, Labels]
Change: TypeAlias = tuple[int, tuple[float, ...]]
"""(number of the step, values from then on)"""


class Series(NamedTuple):
    """A run's metrics over time, stored as the steps at which each one changed."""

    start_ns: int  # wall time of the first step
    times_ns: tuple[int, ...]  # of the steps, since the run's start
    changes: dict[Key, list[Change]]
    step_ns: int = SECOND  # the last step may be shorter


def step_of(recording: Recording) -> int:
    """A step in whole seconds that keeps a run's samples bounded."""
    samples = SAMPLES_PER_NODE * (recording.topology.server_count + 10) * (recording.end_ns / SECOND)
    return max(1, round(samples / MOST_SAMPLES)) * SECOND


def sample_times_ns(end_ns: int, step_ns: int) -> tuple[int, ...]:
    """Each step since a run's start, and its end. No two are in the same millisecond."""
    return (*range(0, end_ns - LEAST_STEP_NS, step_ns), end_ns)


def series_of(
    recording: Recording,
    about: Mapping[str, str],
    *,
    start_ns: int,
    step_ns: int,
    traffic: Iterable[tuple[int, Traffic]] = (),
    results: Iterable[Metric] = (),
) -> Series:
    """Sample a recorded run every step, and at its end.

    Args:
        start_ns: the wall time of the run's start, since 1970.
        traffic: the hosts' message counts with their times; without it all messages count at the run's end.
        results: metrics that have only the last sample.
    """
    meters = PrometheusCollector(recording.topology, dict(about), recording.models, until_ns=recording.asked_until_ns)
    counts = [(when_ns, NOBODY, event) for when_ns, event in traffic] or [(recording.end_ns, NOBODY, recording.traffic)]
    events = deque(sorted([*_events_of(recording), *counts], key=itemgetter(0)))
    times_ns = sample_times_ns(recording.end_ns, step_ns)
    end_s = float(seconds(start_ns + recording.end_ns))
    changes: dict[Key, list[Change]] = {(END_FAMILY, (("run", about["run"]),)): [(0, (end_s,))]}
    for number, time_ns in enumerate(times_ns):
        while events and events[0][0] <= time_ns:
            when_ns, node, item = events.popleft()
            if isinstance(item, Operation):
                meters.operation(item)
            else:
                meters.observe(node, item, when_ns)
        for family, labels, values in meters.metrics(time_ns):
            if family == ENDED_FAMILY:  # a finished run has all classes instead: see `request_classes.py`
                continue
            history = changes.setdefault((family, labels), [])
            if not history or history[-1][1] != values:
                history.append((number, values))
    changes.update(_served(recording, about["run"], times_ns))
    changes |= {(family, labels): [(len(times_ns) - 1, values)] for family, labels, values in results}
    return Series(start_ns, times_ns, changes, step_ns)


def _served(recording: Recording, run: str, times_ns: Iterable[int]) -> Iterator[tuple[Key, list[Change]]]:
    """A series for each pool of the table of users. A step without requests is NaN, which a graph shows as a gap."""
    from splitbrain.experiments.views.overview.served import served_shares  # lazy: it imports numpy

    steps = [Span(*ends) for ends in pairwise(times_ns)]
    for users, shares in served_shares(table_of(before_final_wait(recording)), steps).items():
        changes: list[Change] = list(enumerate((math.nan if share is None else share,) for share in (None, *shares)))
        yield (SERVED_FAMILY, (("run", run), ("users", users))), changes


def _events_of(recording: Recording) -> Iterator[tuple[int, NodeId, Event | Operation]]:
    """All events and operations that the collector counts, unsorted."""
    for seen in of_kinds(recording.events, *PrometheusCollector.watches):
        yield seen.time_ns, seen.node, seen.event
    for fault in recording.faults:
        injected = FaultInjected(fault.number, fault.fault, fault.planned_ns, fault.nodes, fault.detail, fault.step)
        yield fault.injected_ns, NOBODY, injected
        if fault.healed_ns is not None:
            yield fault.healed_ns, NOBODY, FaultHealed(fault.number)
    for operation in recording.history:
        if operation.ended_ns is not None:
            yield operation.ended_ns, operation.node, operation
    for unsent in recording.abandoned:
        yield unsent.intended_ns, unsent.node, Abandoned("", unsent.intended_ns)


def lines(runs: Iterable[Series]) -> Iterator[str]:
    """The text of several runs, line by line, each with its line feed."""
    by_family: dict[str, list[tuple[Series, Labels]]] = {}
    for run in runs:
        for name, labels in run.changes:
            by_family.setdefault(name, []).append((run, labels))
    for family in FAMILIES.values():
        if family.name not in by_family:
            continue
        yield f"# TYPE {family.name} {family.kind}\n"
        if family.unit:
            yield f"# UNIT {family.name} {family.unit}\n"
        yield f"# HELP {family.name} {family.help}\n"
        for run, labels in by_family[family.name]:
            yield from _metric(run, family, labels)
    yield "# EOF\n"


def _metric(run: Series, family: Family, labels: Labels) -> Iterator[str]:
    names = sample_names(family, labels)
    for step, values in values_by_step(family, run.changes[family.name, labels], range(len(run.times_ns))):
        stamp = seconds(run.start_ns + run.times_ns[step])
        for name, value in zip(names, samples(family, values), strict=True):
            yield f"{name} {value:.17g} {stamp}\n"


def values_by_step(family: Family, changes: list[Change], steps: range) -> Iterator[Change]:
    """A metric's values at these steps. A counter or histogram starts at 0 with the run, a gauge at its first value."""
    zeros = (0.0,) * len(changes[0][1])
    for step in steps:
        if passed := bisect_right(changes, step, key=itemgetter(0)):
            yield step, changes[passed - 1][1]
        elif family.kind != "gauge":
            yield step, zeros


def sample_labels(family: Family, labels: Labels) -> list[tuple[str, Labels]]:
    """The name and the labels of each of a metric's samples, in the order of `samples`."""
    if family.kind == "counter":
        return [(f"{family.name}_total", labels)]
    if family.kind == "gauge":
        return [(family.name, labels)]
    buckets = [(f"{family.name}_bucket", (*labels, ("le", bound))) for bound in BOUND_TEXTS]
    return [*buckets, (f"{family.name}_count", labels), (f"{family.name}_sum", labels)]


def sample_names(family: Family, labels: Labels) -> list[str]:
    """`sample_labels` in the syntax of the text format."""
    return [name + braces(of_sample) for name, of_sample in sample_labels(family, labels)]


def samples(family: Family, values: tuple[float, ...]) -> tuple[float, ...]:
    """The values of a metric's samples. A histogram has its buckets, its count (the last bucket again) and its sum."""
    return values if family.kind != "histogram" else (*values[:-1], values[-2], values[-1])


def braces(labels: Labels) -> str:
    """Labels in the syntax of the text format."""
    return "{" + ",".join(f'{name}="{escaped(value)}"' for name, value in labels) + "}"


def escaped(value: str) -> str:
    """A label value, escaped for the text format."""
    return label_value(value).replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')


def label_value(text: str) -> str:
    """A text with its terminal control characters escaped. Different texts stay different, and so do their series."""
    return printable(re.sub(r"\\(?=[xur])", r"\\x5c", text))


def seconds(time_ns: int) -> str:
    """A timestamp in seconds, exact to the millisecond that Prometheus keeps."""
    return f"{time_ns // SECOND}.{time_ns % SECOND // 1_000_000:03d}"
