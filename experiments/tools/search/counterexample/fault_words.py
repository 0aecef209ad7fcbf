"""Describes faults in sentences, for the story of a run."""

import re
from collections.abc import Iterator

from splitbrain.chaos.user_fault import built_in_wording
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.fault_details import plain_detail
from splitbrain.experiments.results.overview.fault_words import filled, places_text, wording_of
from splitbrain.experiments.text.node_ranges import short_lists
from splitbrain.experiments.text.printable import one_line

CUTS = {
    "|": "a partition separates {0} from {1}",
    "-x->": "a one-way partition drops messages from {0} to {1}",
    "<-x-": "a one-way partition drops messages from {1} to {0}",
}
"""The sign between a partition's sides -> the sentence for its start."""


def noun_of(fault: str) -> str:
    """The noun for a fault's name: "crash", "membership change"."""
    return built_in_wording(fault).noun or fault.replace("_", " ")


def beginning(fault: FaultRecord, topology: Topology) -> str:
    """The start of a fault as a sentence: "n1 crashes"."""
    if (sides := fault.sides) is not None:
        if sides.others:
            return f"a partition splits the network into {len(sides.groups)} groups: {_spaced(fault.detail)}"
        return CUTS[sides.sign].format(_spaced(",".join(sides.first)), _spaced(",".join(sides.second)))
    return _filled(wording_of(fault, topology).begins or "the {noun} begins: {detail}", fault, topology)


def ending(fault: FaultRecord, topology: Topology) -> str:
    """The end of a fault as a sentence: "the partition ends (n1 | n2, n3)"."""
    return _filled(wording_of(fault, topology).ends or "the {noun} ends ({detail})", fault, topology)


def fault_sentences(recording: Recording) -> Iterator[tuple[int, str]]:
    """(time in ns, sentence) for the start and end of each fault. An end that a restart shows is left out."""
    started = {
        (observed.time_ns, observed.node) for observed in recording.events if isinstance(observed.event, NodeStarted)
    }
    to_the_end = [fault.healed_ns for fault in recording.faults if (fault.healed_ns or 0) >= recording.duration_ns]
    for fault in recording.faults:
        yield fault.injected_ns, beginning(fault, recording.topology)
        healed_ns = fault.healed_ns
        if healed_ns is None or healed_ns in (fault.injected_ns, *to_the_end):
            continue
        if fault.traits.keeps_down:
            continue  # its nodes restart now, or when another fault that keeps them down ends
        if _is_pause(fault) and (held := sorted(_paused_at(healed_ns, recording) & set(fault.nodes))):
            names = _spaced(recording.topology.names(held))
            yield healed_ns, f"{_filled('a pause of {nodes} ends', fault, recording.topology)}; another holds {names}"
        elif not fault.nodes or any((healed_ns, node) not in started for node in fault.nodes):
            yield healed_ns, ending(fault, recording.topology)
    if to_the_end:
        yield min(filter(None, to_the_end)), "the workload ends, and all remaining faults end"


def _is_pause(fault: FaultRecord) -> bool:
    """Whether a fault only pauses nodes. A stored record may lack its actions."""
    if fault.actions is None:
        return fault.traits.is_plain_outage and not fault.traits.stops
    return {action.kind for action in fault.actions} == {"pause"}


def _paused_at(time_ns: int, recording: Recording) -> set[int]:
    """The nodes of the pauses that began before this time, and go on after it."""
    begun = (fault for fault in recording.faults if _is_pause(fault) and fault.injected_ns < time_ns)
    return {node for fault in begun if fault.healed_ns is None or fault.healed_ns > time_ns for node in fault.nodes}


def _filled(sentence: str, fault: FaultRecord, topology: Topology) -> str:
    """A sentence of a fault's wording, filled from its record."""
    nodes, detail = topology.names(fault.nodes), plain_detail(fault.fault, fault.detail)
    values = {
        "noun": one_line(wording_of(fault, topology).noun) or fault.fault.replace("_", " "),
        "nodes": _spaced(nodes),
        "places": places_text(fault.nodes, topology),
        "detail": _spaced(detail),
        "rest": _spaced(detail.removeprefix(f"{nodes} ")),
    }
    return filled(sentence, fault, values)


def _spaced(text: str) -> str:
    """A text with a space after each comma between names."""
    return re.sub(r",(?=[^\W\d])", ", ", short_lists(text))
