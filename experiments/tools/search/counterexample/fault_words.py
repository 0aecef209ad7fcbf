"""Describes faults in sentences, for the story of a run."""

import re
from collections.abc import Iterator

from splitbrain.chaos.sentences import BEGINS, ENDS, NOUNS
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.fault_details import plain_detail
from splitbrain.experiments.text.node_ranges import short_lists

CUTS = {
    "|": "a partition separates {0} from {1}",
    "-x->": "a one-way partition drops messages from {0} to {1}",
    "<-x-": "a one-way partition drops messages from {1} to {0}",
}
"""The sign between a partition's sides -> the sentence for its start."""


def noun_of(fault: str) -> str:
    """The noun for a fault's name: "crash", "membership change"."""
    return NOUNS.get(fault, fault.replace("_", " "))


def beginning(fault: FaultRecord, topology: Topology) -> str:
    """The start of a fault as a sentence: "n1 crashes"."""
    if (sides := fault.sides) is not None:
        if sides.others:
            return f"a partition splits the network into {len(sides.groups)} groups: {_spaced(fault.detail)}"
        return CUTS[sides.sign].format(_spaced(",".join(sides.first)), _spaced(",".join(sides.second)))
    return _filled(BEGINS.get(fault.fault, "the {noun} begins: {detail}"), fault, topology)


def ending(fault: FaultRecord, topology: Topology) -> str:
    """The end of a fault as a sentence: "the partition ends (n1 | n2, n3)"."""
    return _filled(ENDS.get(fault.fault, "the {noun} ends ({detail})"), fault, topology)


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
        if fault.fault == "pause" and (held := sorted(_paused_at(healed_ns, recording) & set(fault.nodes))):
            names = _spaced(recording.topology.names(held))
            yield healed_ns, f"{_filled('a pause of {nodes} ends', fault, recording.topology)}; another holds {names}"
        elif not fault.nodes or any((healed_ns, node) not in started for node in fault.nodes):
            yield healed_ns, ending(fault, recording.topology)
    if to_the_end:
        yield min(filter(None, to_the_end)), "the workload ends, and all remaining faults end"


def _paused_at(time_ns: int, recording: Recording) -> set[int]:
    """The nodes of the pauses that began before this time, and go on after it."""
    begun = (fault for fault in recording.faults if fault.fault == "pause" and fault.injected_ns < time_ns)
    return {node for fault in begun if fault.healed_ns is None or fault.healed_ns > time_ns for node in fault.nodes}


def _filled(sentence: str, fault: FaultRecord, topology: Topology) -> str:
    """A template from the tables, filled with the fault's nodes and the verb endings that suit their number."""
    nodes, is_one = topology.names(fault.nodes), len(fault.nodes) == 1
    verbs = {"s": "s", "es": "es", "is": "is"} if is_one else {"s": "", "es": "", "is": "are"}
    detail = plain_detail(fault.fault, fault.detail)
    rest = detail.removeprefix(f"{nodes} ")
    return sentence.format(
        noun=noun_of(fault.fault), nodes=_spaced(nodes), detail=_spaced(detail), rest=_spaced(rest), **verbs
    )


def _spaced(text: str) -> str:
    """A text with a space after each comma between names."""
    return re.sub(r",(?=[^\W\d])", ", ", short_lists(text))
