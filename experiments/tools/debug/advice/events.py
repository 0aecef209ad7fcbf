"""The few recorded events that began and ended a run's worst harm."""

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.results.harms.cells import cause_words, words
from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.gather import evidence_of
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.harms import Harm, Outage, OutageKind
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.summary import FaultEffect

MOST_FAULTS = 2
ENDS: dict[OutageKind, str] = {
    "no_leader": "a leader{} has a quorum again",
    "too_few_replicas": "enough replicas{} again",
    "no_server": "a server{} is up again",
}


class Event(NamedTuple):
    """A line in the story of a harm."""

    at_ms: float  # since the start of the run
    text: str


def events_of(topic_harms: TopicHarms, behind_losses: Collection[str] = ()) -> list[Event]:
    """The faults, the outage and the requests around a harm, in order of time.

    The run's folder must still exist. Raises StoreError.

    Args:
        behind_losses: the labels of the faults that are known to lose writes, if any.
    """
    harm = topic_harms.example.harm
    _, summary = topic_harms.example.run_cell.run
    run = open_run(Path(summary.dir))
    recording = recording_of(run)
    begin_ms, end_ms = _extent_ms(harm) if harm.spans_ms else (0, run.plan.duration_ns / 1e6)
    events: list[Event] = []
    if summary.effects:
        if harm.kind == "lost":
            faults = _faults_behind_loss(summary.effects.faults, begin_ms, behind_losses)
        else:
            faults = _faults_behind(summary.effects.faults, begin_ms, end_ms)
        for fault in faults:
            events += _of_fault(fault, recording.duration_ns)
    outages = [outage for outage in topic_harms.example.run_cell.outages if _overlaps(outage, begin_ms, end_ms)]
    if outages:
        # The outage that caused the harm explains it best, and otherwise the longest does.
        closest = max(outages, key=lambda outage: (outage.cause == harm.cause, outage.length_ms))
        events += _of_outage(closest, recording)
    events += _of_harm(harm)
    if harm.cause and harm.cause.kind == "silent_server":
        events += _of_silence(evidence_of(run.plan, recording, summary.metrics), end_ms)
    return sorted(events, key=lambda event: event.at_ms)


def _extent_ms(harm_or_outage: Harm | Outage) -> tuple[float, float]:
    """The beginning of the first span, and the end of the last."""
    begin_ms, _ = harm_or_outage.spans_ms[0]
    _, end_ms = harm_or_outage.spans_ms[-1]
    return begin_ms, end_ms


def _overlaps(outage: Outage, begin_ms: float, end_ms: float) -> bool:
    outage_begin_ms, outage_end_ms = _extent_ms(outage)
    return outage_begin_ms <= end_ms and begin_ms <= outage_end_ms


def _faults_behind(faults: Sequence[FaultEffect], begin_ms: float, end_ms: float) -> list[FaultEffect]:
    """The last fault before a harm began, and the next ones until it ended; at most MOST_FAULTS."""
    until_end = [fault for fault in faults if fault.injected_ns / 1e6 <= end_ms]
    first = max((index for index, fault in enumerate(until_end) if fault.injected_ns / 1e6 <= begin_ms), default=0)
    return until_end[first : first + MOST_FAULTS]


def _faults_behind_loss(faults: Sequence[FaultEffect], begin_ms: float, known: Collection[str]) -> list[FaultEffect]:
    """The faults with a `known` label, or else the first that had not ended before the first lost write.

    A loss has the times of its writes, which may be long before the fault that lost them.
    """
    proven = [fault for fault in faults if (fault.label or fault.fault) in known]
    possible = [fault for fault in faults if fault.healed_ns is None or fault.healed_ns / 1e6 >= begin_ms]
    return proven or possible[:MOST_FAULTS] or list(faults[-1:])


def _of_fault(fault: FaultEffect, duration_ns: int) -> Iterator[Event]:
    name = fault.fault.replace("_", " ")
    yield Event(fault.injected_ns / 1e6, f"{name}: {fault.detail}" if fault.detail else name)
    if fault.healed_ns is not None and fault.healed_ns < duration_ns:  # the end of a run heals every fault
        yield Event(fault.healed_ns / 1e6, f"{name} healed")


def _of_outage(outage: Outage, recording: Recording) -> Iterator[Event]:
    """The beginning of an outage, and its end if the run saw it."""
    begin_ms, end_ms = _extent_ms(outage)
    text = cause_words.cause_text(outage.cause)
    if len(outage.spans_ms) > 1:
        text += f", the first of {len(outage.spans_ms)} times"
    yield Event(begin_ms, text)
    if not outage.lasts_to_end:
        yield Event(end_ms, _end_text(outage, recording))


def _end_text(outage: Outage, recording: Recording) -> str:
    """What ended an outage: `n1 can write again`, `n2 leads`, `a server of db is up again`."""
    if outage.stalled_leaders:
        return f"{words.some(outage.stalled_leaders)} can write again"
    if outage.is_failover and (leader := _new_leader(outage, recording)):
        return f"{leader} leads"
    of_service = f" of {outage.service}" if outage.service else ""
    return ENDS[outage.kind].format(of_service)


def _new_leader(outage: Outage, recording: Recording) -> str:
    """The name of the last server that was elected during an outage; empty if none was."""
    begin_ms, end_ms = _extent_ms(outage)
    topology = recording.topology
    servers = topology.services[outage.service] if outage.service else topology.servers
    name = ""
    for belief in beliefs(recording.events, round(end_ms * 1e6)):
        if belief.node in servers and begin_ms < belief.start_ns / 1e6 <= end_ms + 1:
            name = topology.name(belief.node)
    return name


def _of_harm(harm: Harm) -> Iterator[Event]:
    """The beginning and the end of a harm, if it has a time."""
    if not harm.spans_ms:
        return
    begin_ms, end_ms = _extent_ms(harm)
    if harm.kind in GRAVE:
        what = f"the operations that fail {harm.check}" if harm.check else f"the {harm.item}s that are lost"
        yield Event(begin_ms, f"{what} begin")
        yield Event(end_ms, f"{what} end")
        return
    what = "stale read" if harm.kind == "stale" else f"{harm.kind} request"
    yield Event(begin_ms, f"the first {what} is sent")  # it may be under way when the fault comes
    yield Event(end_ms, f"the run ends with {what}s" if harm.lasts_to_end else f"no more {what}s")


def _of_silence(evidence: Evidence, end_ms: float) -> Iterator[Event]:
    """The last request up to `end_ms` that waited for a server which did not answer, if there is one."""
    facts, rows = evidence
    silences = {code: cause for code, cause in enumerate(facts.causes) if cause and cause.kind == "silent_server"}
    requests = list(zip(rows.due_ns.tolist(), rows.causes.tolist(), strict=True))
    for due_ns, code in reversed(requests):
        if code in silences and due_ns / 1e6 <= end_ms:
            servers = words.some(silences[code].servers) or "a silent server"
            yield Event(due_ns / 1e6, f"the last request that waits for {servers} is sent")
            return
