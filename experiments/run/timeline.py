"""Divides the measured time of a run into steps, with the leader and the faults in each."""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter

from splitbrain.experiments.measure.metrics.phases import MEASURED, labelled_faults
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.measure.recording.leadership import Belief
from splitbrain.experiments.measure.recording.span import Span, measured
from splitbrain.experiments.results.overview.users import divided, steps_of
from splitbrain.experiments.results.store.timeline import STEPS, FaultSteps, LeaderSteps, Timeline
from splitbrain.experiments.run.first_leader import beliefs_by_service


def timeline_of(run: Recording, hits: Sequence[Hit]) -> Timeline | None:
    """The timeline of a run; None if it ended within its warm-up."""
    span = measured(run)
    if span.end_ns - span.begin_ns < STEPS:
        return None
    faults = [(hit, _steps_of(hit.fault, run)) for hit in hits]
    active = {step for _, steps in faults for step in steps}
    labels = {fault.number: label for label, fault in labelled_faults(run.faults).items()}
    return Timeline(
        begin_ns=span.begin_ns,
        end_ns=span.end_ns,
        leaders=tuple(
            steps for service, held in beliefs_by_service(run).items() for steps in _leaders(run, service, held)
        ),
        faults=tuple(
            FaultSteps(
                name=hit.fault.step or hit.fault.fault,
                title=_title(hit.fault, run),
                first=steps[0],
                count=len(steps),
                unanswered=hit.operations,
                label=labels.get(hit.fault.number, ""),
            )
            for hit, steps in faults[:MEASURED]
            if steps
        ),
        fault_count=sum(bool(steps) for _, steps in faults),
        any_fault="".join(str(int(step in active)) for step in range(STEPS)),
    )


def _steps_of(fault: FaultRecord, run: Recording) -> range:
    """The steps of a fault: at least one, unless it lies outside the measured time."""
    begin_ns, end_ns = measured(run)
    healed_ns = fault.injected_ns if fault.traits.is_momentary else run.fault_end_ns(fault)
    if fault.injected_ns >= end_ns or (healed_ns <= begin_ns and fault.injected_ns < begin_ns):
        return range(0)
    return steps_of(Span(fault.injected_ns, healed_ns), measured(run))


def _title(fault: FaultRecord, run: Recording) -> str:
    """A fault's title. Strips name only regions, so servers of one region get its name: `n1 in us-east-1 crashed`."""
    from splitbrain.experiments.results.overview.fault_words import fault_title  # lazy: only for runs with faults

    title, topology = fault_title(fault, run), run.topology
    regions = {topology.name(node): topology.regions[node] for node in topology.servers}
    named = [word for word in re.finditer(r"[\w-]+", title) if word[0] in regions]
    if len(set(regions.values())) < 2 or len({regions[word[0]] for word in named}) != 1:
        return title
    return f"{title[: named[-1].end()]} in {regions[named[-1][0]]}{title[named[-1].end() :]}"


def _leaders(run: Recording, service: str, beliefs: Sequence[Belief]) -> Iterator[LeaderSteps]:
    """The servers of a service that believed that they led in the middle of each step."""
    held = Intervals(beliefs, lambda belief: (belief.start_ns, belief.end_ns - 1))
    middles_ns = (sum(step) // 2 for step in divided(measured(run), STEPS))
    of_steps = [sorted(map(attrgetter("node"), held.overlapping(at_ns, at_ns))) for at_ns in middles_ns]
    for nodes, group in groupby(range(STEPS), of_steps.__getitem__):
        steps = list(group)
        if nodes:
            yield LeaderSteps(
                {run.topology.name(node): run.topology.regions[node] for node in nodes}, steps[0], len(steps), service
            )
