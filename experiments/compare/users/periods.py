"""Matches the windows of all runs: by time, or by step where the times of the faults vary.

The faults cut a run into *windows*, each in a *stage*: `before`, `during`, `recovery` or `after`. A *period* is the
same window in every run, or several windows joined, such as all those during faults.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import cycle, islice
from statistics import median, median_low
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan, Window, windows_of

SAME_TIME_NS = 250_000_000  # times this close count as equal, since in real time a step is never quite on time
SHORTEST_NS = 50_000_000  # two begins or ends of faults that are closer count as one
STEADY = "phase=steady"  # the phase of a period that includes the time before the faults
WHOLE_RUN = ""  # the phase of the whole run, whose metrics have no label
_CALM = ("before", "after")
_JOINED = {"without a fault": _CALM, "during faults": ("during",), "just after faults": ("recovery",)}


@dataclass(frozen=True, eq=False)
class Period:
    """A window, or several joined, in each run."""

    title: str  # `during crash (2 to 6 s)`; empty for the whole run
    stages: tuple[str, ...]
    spans: Sequence[tuple[Span, ...]]  # for each run
    fault: str = ""  # the label of the first fault that a window is in or after; empty if there is none
    is_joined: bool = False

    @property
    def is_whole_run(self) -> bool:
        return not self.title

    @property
    def seconds(self) -> float:
        """Its median length, in the runs that have it."""
        lengths_ns = []
        for spans in self.spans:
            if spans:
                lengths_ns.append(sum(end_ns - begin_ns for begin_ns, end_ns in spans))
        return median(lengths_ns) / 1e9

    @property
    def phase(self) -> str:
        """The label of the most similar phase of the metrics, such as `during=crash`."""
        if "before" in self.stages:
            return STEADY
        if self.is_whole_run:
            return WHOLE_RUN
        when = "during" if "during" in self.stages else "after"
        return f"{when}={self.fault or 'faults'}"

    def contains(self, window: Period) -> bool:
        """Whether this is a joined period, and `window` a single one within it."""
        if not self.is_joined or window.is_joined:
            return False
        return self.is_whole_run or window.stages[0] in self.stages


class _WindowKey(NamedTuple):
    """What the same window has in common in all runs."""

    title: str
    stage: str
    fault: str  # as in `Period`


def periods_of(sides: Sequence[Sequence[Table]]) -> list[Period]:
    """All periods: first the whole run, as far as all runs measured it; then the joined ones; then single windows."""
    tables = [table for side in sides for table in side]
    shared = Span(max(table.span.begin_ns for table in tables), min(table.span.end_ns for table in tables))
    spans = [shared if shared.begin_ns < shared.end_ns else table.span for table in tables]
    # With shared faults, all runs are cut at the same times. Without, each is cut at its own, and titles match windows.
    shared_faults = _shared_faults(sides)
    windows_by_run = []
    for span, run_faults in zip(spans, _faults_of_each_run(sides), strict=True):
        windows_by_run.append(windows_of(span, shared_faults or run_faults))

    whole = Period("", (), [(span,) for span in spans], is_joined=True)
    if all(len(windows) == 1 for windows in windows_by_run):
        return [whole]
    single = list(_single_windows(windows_by_run, by_time=bool(shared_faults)))
    single_spans = [period.spans for period in single]
    joined = []
    for title, stages in _JOINED.items():
        spans_by_run = [_spans_in(stages, windows) for windows in windows_by_run]
        if any(spans_by_run) and spans_by_run not in single_spans:
            joined.append(Period(title, stages, spans_by_run, is_joined=True))
    return [whole, *joined, *single]


def period_without_faults(periods: Sequence[Period], tables: Iterable[Table]) -> Period | None:
    """The period that has all the time before the faults and after the recoveries; None if there is no such time."""
    if all(window.stage in _CALM for table in tables for window in table.windows):
        return periods[0]
    return next((period for period in periods if period.stages and period.stages[0] in _CALM), None)


def _spans_in(stages: Sequence[str], windows: Sequence[Window]) -> tuple[Span, ...]:
    return tuple(window.span for window in windows if window.stage in stages)


def _shared_faults(sides: Sequence[Sequence[Table]]) -> list[FaultSpan]:
    """The faults of all sides; none if their times depend on the seed, or the same steps begin at different times."""
    schedules = []
    for tables in sides:
        schedule = _schedule_of_side(tables)
        if schedule is None:
            return []
        schedules.append(schedule)
    labels = schedules[0].keys()
    if all(schedule.keys() == labels for schedule in schedules):
        for label in labels:
            if _vary([schedule[label].span.begin_ns for schedule in schedules]):
                return []
    return _aligned([fault for schedule in schedules for fault in schedule.values()])


def _schedule_of_side(tables: Sequence[Table]) -> dict[str, FaultSpan] | None:
    """Each fault by its label, with its median times; None if the faults or their times depend on the seed."""
    faults_by_run = [sorted(table.faults) for table in tables]
    label_orders = set()
    for faults in faults_by_run:
        label_orders.add(tuple(fault.label for fault in faults))
    if len(label_orders) > 1:
        return None
    schedule = {}
    for in_each_run in zip(*faults_by_run, strict=True):
        begins_ns = [fault.span.begin_ns for fault in in_each_run]
        ends_ns = [fault.span.end_ns for fault in in_each_run]
        if _vary(begins_ns) or _vary(ends_ns):
            return None
        fault = in_each_run[0]
        schedule[fault.label] = fault._replace(span=Span(median_low(begins_ns), median_low(ends_ns)))
    return schedule


def _faults_of_each_run(sides: Sequence[Sequence[Table]]) -> Iterator[Sequence[FaultSpan]]:
    """A side without any faults takes those of the first side that has some, so that it gets the same windows."""
    first_with_faults = next((side for side in sides if _has_faults(side)), sides[0])
    for side in sides:
        tables = side if _has_faults(side) else islice(cycle(first_with_faults), len(side))
        for table in tables:
            yield table.faults


def _has_faults(side: Sequence[Table]) -> bool:
    return any(table.faults for table in side)


def _vary(times_ns: Sequence[int]) -> bool:
    return max(times_ns) - min(times_ns) > SAME_TIME_NS


def _aligned(faults: Sequence[FaultSpan]) -> list[FaultSpan]:
    """The distinct faults, once nearly equal times are made equal."""
    aligned_ns: dict[int, int] = {}
    last_ns = -SHORTEST_NS
    for at_ns in sorted(at_ns for fault in faults for at_ns in fault.span):
        if at_ns - last_ns >= SHORTEST_NS:
            last_ns = at_ns
        aligned_ns[at_ns] = last_ns
    distinct = set()
    for fault in faults:
        distinct.add(fault._replace(span=Span(aligned_ns[fault.span.begin_ns], aligned_ns[fault.span.end_ns])))
    return sorted(distinct)


def _single_windows(windows_by_run: Sequence[Sequence[Window]], *, by_time: bool) -> Iterator[Period]:
    """A period for each window that more than half of the runs have."""
    run_count = len(windows_by_run)
    periods: dict[_WindowKey, list[tuple[Span, ...]]] = {}
    for index, windows in enumerate(windows_by_run):
        for window in windows:
            first_fault = min((fault.label for fault in window.faults), default="")
            key = _WindowKey(_title(window, with_times=by_time), window.stage, first_fault)
            spans_by_run = periods.setdefault(key, [()] * run_count)
            spans_by_run[index] += (window.span,)
    for (title, stage, fault), spans_by_run in periods.items():
        runs_with_it = sum(1 for spans in spans_by_run if spans)
        if 2 * runs_with_it > run_count:
            yield Period(title, (stage,), spans_by_run, fault)


def _title(window: Window, *, with_times: bool) -> str:
    """Such as `during crash (2 to 6 s)`, `just after 3 faults` or `before any fault`."""
    labels = sorted({fault.label for fault in window.faults})
    faults = f"{len(labels)} faults" if len(labels) > 2 else "/".join(labels)
    when = "just after" if window.stage == "recovery" else window.stage
    title = f"{when} {faults or 'any fault'}"
    if not with_times:
        return title
    begin_s, end_s = (round(at_ns / 1e9, 1) for at_ns in window.span)
    return f"{title} ({begin_s:,g} to {end_s:,g} s)"
