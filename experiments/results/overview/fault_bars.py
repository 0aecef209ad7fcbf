"""The faults of a timeline: the title of each, and the steps that its bar covers."""

import re
from collections.abc import Mapping, Sequence

from msgspec import UNSET
from msgspec.structs import replace

from splitbrain.experiments.measure.metrics.phases import MEASURED, labelled_faults
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.command_outcomes import command_ends_ns
from splitbrain.experiments.measure.recording.fault_hits import Hit
from splitbrain.experiments.measure.recording.span import Span, measured
from splitbrain.experiments.results.overview.fault_words import fault_title, title_of_target
from splitbrain.experiments.results.overview.users import steps_of
from splitbrain.experiments.results.store.timeline import STEPS, FaultSteps, Timeline


def with_faults(timeline: Timeline, run: Recording, hits: Sequence[Hit]) -> Timeline:
    """A run's timeline with the faults of these hits, in place of any that it has."""
    ends_ns = command_ends_ns(run)
    faults = [(hit, _steps_of(hit.fault, run, ends_ns)) for hit in hits]
    active = {step for _, steps in faults for step in steps}
    labels = {fault.number: label for label, fault in labelled_faults(run.faults).items()}
    return replace(
        timeline,
        faults=tuple(
            FaultSteps(
                name=hit.fault.step or hit.fault.fault,
                title=_title(hit.fault, run),
                first=steps[0],
                count=len(steps),
                unanswered=hit.operations,
                label=labels.get(hit.fault.number, ""),
                title_of_target=title_of_target(hit.fault, run.topology) or UNSET,
            )
            for hit, steps in faults[:MEASURED]
            if steps
        ),
        fault_count=sum(bool(steps) for _, steps in faults),
        any_fault="".join(str(int(step in active)) for step in range(STEPS)),
    )


def _steps_of(fault: FaultRecord, run: Recording, command_ends_ns: Mapping[int, int]) -> range:
    """The steps of a fault: at least one, unless it lies outside the measured time."""
    begin_ns, end_ns = measured(run)
    healed_ns = fault.injected_ns if fault.traits.is_momentary else run.fault_end_ns(fault)
    ended_ns = command_ends_ns.get(fault.number, healed_ns)
    if fault.injected_ns >= end_ns or (ended_ns <= begin_ns and fault.injected_ns < begin_ns):
        return range(0)
    return steps_of(Span(fault.injected_ns, ended_ns), measured(run))


def _title(fault: FaultRecord, run: Recording) -> str:
    """A fault's title. Strips name only regions, so servers of one region get its name: `n1 in us-east-1 crashed`."""
    title, topology = fault_title(fault, run), run.topology
    regions = {topology.name(node): topology.regions[node] for node in topology.servers}
    named = [word for word in re.finditer(r"[\w-]+", title) if word[0] in regions]
    if len(set(regions.values())) < 2 or len({regions[word[0]] for word in named}) != 1:
        return title
    return f"{title[: named[-1].end()]} in {regions[named[-1][0]]}{title[named[-1].end() :]}"
