"""The times that follow from the `phases` of a workload."""

from collections.abc import Iterator, Mapping
from itertools import takewhile

from msgspec.structs import replace

from splitbrain.actors.workload import Workload
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import Span


def with_phases(recording: Recording, workloads: Mapping[str, Workload], duration_ns: int) -> Recording:
    """A recording with the times at which its workloads change the load, and those in which they are idle."""
    idle = {name: tuple(_idle_spans(workload, duration_ns)) for name, workload in workloads.items()}
    return replace(recording, rate_changes_ns=_rate_changes_ns(list(workloads.values())), idle_spans=idle)


def _first_change_ns(workload: Workload) -> int | None:
    """When the first phase that sends anything gives way to another; None if it stays."""
    end_ns = 0
    for phase in workload.phases[:-1]:
        end_ns += phase.for_ns
        if phase.rate:
            return end_ns
    return None


def _idle_spans(workload: Workload, duration_ns: int) -> Iterator[Span]:
    """The phases with a rate of 0."""
    begin_ns = 0
    while workload.phases and begin_ns < duration_ns:
        rate, next_ns = workload.rate_at(begin_ns)
        end_ns = next_ns or duration_ns
        if not rate:
            yield Span(begin_ns, end_ns)
        begin_ns = end_ns


def _rate_changes_ns(workloads: list[Workload]) -> tuple[int, ...]:
    """When each workload first changes the load. The start of the earliest is no change, since none came before."""
    starts_ns = [_start_ns(workload) for workload in workloads]
    changes_ns = []
    for workload, start_ns in zip(workloads, starts_ns, strict=True):
        change_ns = start_ns if start_ns > min(starts_ns) else _first_change_ns(workload)
        if change_ns is not None:
            changes_ns.append(change_ns)
    return tuple(changes_ns)


def _start_ns(workload: Workload) -> int:
    return sum(phase.for_ns for phase in takewhile(lambda phase: not phase.rate, workload.phases))
