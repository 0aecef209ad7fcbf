"""The phases of a run, and the names of their metrics: `availability[region=eu-west-1,op=read,during=crash]`.

A phase is only a part of the time, so no outcome decides which operations it has. Phases may overlap, as faults do.
"""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import outages
from splitbrain.experiments.measure.metrics.outages import Span, measured
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS
from splitbrain.experiments.measure.users.spans import clipped, union
from splitbrain.experiments.measure.users.windows import RECOVERY_NS, fault_label, numbered

PHASES = ("before", "during", "after")
STEADY = ("phase", "steady")
"""The label and the value that name the steady state."""
PHASE_LABELS = (*PHASES, STEADY[0])
STAY_NS = RECOVERY_NS  # the most that `before` and `after` last
MEASURED = 50  # the injections of a run that have phases of their own, such as `during=crash#2`

Phase: TypeAlias = tuple[Span, ...]
"""The spans of a phase, in order and apart. The phase of a step has the time of all its injections."""


class PhaseMetric(NamedTuple):
    """The parts of the name of a metric for one phase."""

    metric: str
    region: str | None  # None: all clients
    phase: str  # with `fault`, it is STEADY for the steady state
    fault: str
    function: str | None = None  # None: all functions

    @property
    def name(self) -> str:
        labels = {"region": self.region, "op": self.function, self.phase: self.fault}
        return str(MetricName(self.metric).with_labels(**labels))


@lru_cache(maxsize=4096)  # all runs of a group have the same names
def phase_of(name: str) -> PhaseMetric | None:
    """Split a metric's name; None unless it is that of a phase."""
    parts = MetricName.parse(name)
    match parts.with_labels(region=None, op=None).labels:
        case [(phase, fault)] if phase in PHASE_LABELS:
            return PhaseMetric(parts.metric, parts.get("region"), phase, fault, parts.get("op"))
    return None


def faults_among(names: Iterable[str]) -> list[str]:
    """The labels of the faults whose phases are among these metrics, in their order."""
    return list(dict.fromkeys(parts.fault for parts in map(phase_of, names) if parts and parts.phase in PHASES))


def labelled_faults(faults: Sequence[FaultRecord]) -> dict[str, FaultRecord]:
    """The faults that views list, by label: `crash`, `crash#2`. Labels omit times and targets, which seeds change."""
    return {
        fault_label(step, occurrence): fault
        for index, (step, occurrence, fault) in enumerate(numbered(faults))
        if occurrence == 1 or index < MEASURED
    }


def why_no_phase(name: str, metrics: Mapping[str, float | None]) -> str:
    """Why a run with these metrics lacks that of a phase; empty if it has a value, or is of no phase."""
    parts = phase_of(name)
    if parts is None or metrics.get(name) is not None:
        return ""
    if parts.phase in PHASES and parts.fault not in (faults := faults_among(metrics)):
        return f"no fault {parts.fault} was measured; the run has {', '.join(faults) or 'none'}"
    if metrics.get(parts._replace(metric="availability").name) == 0:
        return "no operation of that phase was answered"
    return "no such operation was scheduled in that phase; the warm-up, another fault or the end may leave it no time"


def phases_in(run: Recording) -> dict[str, Phase]:
    """The measured part of each phase that has any, by its label, such as `during=crash`."""
    return {"=".join(label): phase for label, phase in measured_phases(run).items()}


def measured_phases(run: Recording) -> dict[tuple[str, str], Phase]:
    """Like `phases_in`, by label and value."""
    spans_by_label: dict[tuple[str, str], list[Span]] = defaultdict(list)
    for label, span in _labelled_spans(run):
        if (part := clipped(span, measured(run))).length_ns > 0:
            spans_by_label[label].append(part)
    return {label: tuple(union(spans)) for label, spans in spans_by_label.items()}


def steady_state(run: Recording) -> Span:
    """The measured time until a second before the first fault, which may hit the operations of that second."""
    begin_ns, end_ns = measured(run)
    ends_ns = (fault.injected_ns - outages.LONG_NS for fault in run.faults if fault.injected_ns < end_ns)
    return Span(begin_ns, max(begin_ns, min(ends_ns, default=end_ns)))


def _labelled_spans(run: Recording) -> Iterator[tuple[tuple[str, str], Span]]:
    """The time before, during and after each injection, under its step's name and, if that repeats, its number."""
    yield STEADY, steady_state(run)
    injections = Counter(step for step, _, _ in numbered(run.faults))
    # The first and the last entry lie beyond every phase, so that each injection has neighbours.
    starts_ns = [-STAY_NS, *sorted(fault.injected_ns for fault in run.faults), ENDLESS_NS]
    ends_ns = (end_ns for fault in run.faults if (end_ns := run.fault_end_ns(fault)) > fault.injected_ns)
    heals_ns = [-STAY_NS, *sorted(ends_ns)]
    for index, (step, occurrence, fault) in enumerate(numbered(run.faults)):
        start_ns, healed_ns = fault.injected_ns, run.fault_end_ns(fault)
        last_start_ns = starts_ns[bisect_left(starts_ns, start_ns) - 1]
        last_heal_ns = heals_ns[bisect_right(heals_ns, start_ns) - 1]
        next_start_ns = starts_ns[bisect_left(starts_ns, max(start_ns + 1, healed_ns), hi=len(starts_ns) - 1)]
        is_numbered = injections[step] > 1 and index < MEASURED
        for name in (step, f"{step}#{occurrence}") if is_numbered else (step,):
            yield ("before", name), Span(max(start_ns - STAY_NS, last_start_ns, last_heal_ns), start_ns)
            if not fault.traits.is_momentary:
                yield ("during", name), Span(start_ns, healed_ns)
            yield ("after", name), Span(healed_ns, min(healed_ns + STAY_NS, next_start_ns))
