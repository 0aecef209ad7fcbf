"""What happened in a run, in plain words. The lines state recorded events, and name no cause."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.chaos.target_resolver import plain_reason
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.metrics.phases import MEASURED, labelled_faults
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.fault_details import plain_detail, shown_detail
from splitbrain.experiments.measure.recording.in_groups import has_groups
from splitbrain.experiments.measure.recording.leadership import Belief, beliefs, changes
from splitbrain.experiments.results.overview.fault_words import (
    NAMED,
    cut_off,
    fault_title,
    listed,
    nodes_text,
    wording_of,
)
from splitbrain.experiments.text.node_ranges import short_lists, with_ranges
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.report.lanes import absences

LISTED = 6  # more events of one kind between two lines on faults share one line


class Line(NamedTuple):
    """An event of a run."""

    at_ns: int
    kind: str  # fault, heal, leader or other
    text: str


def chronicle(run: Recording) -> list[Line]:
    """A line for each fault, heal and change of leader until clients stop sending, in order of time."""
    end_ns, held = run.asked_until_ns, beliefs(run.events, run.end_ns)
    faults = [line for line in _fault_lines(run, held) if line.at_ns < end_ns or line.kind == "fault"]
    leaders = _group_lines(run, held) if has_groups(run) else _leader_lines(run, held)
    lines = [*faults, *_bounded(leaders, faults, end_ns), *_bounded(_other_lines(run), faults, end_ns)]
    return sorted(lines, key=attrgetter("at_ns"))


def seconds_text(time_ns: int) -> str:
    """A time to the millisecond if it is under a second, else to a hundredth: "15.21 s"."""
    return f"{round(time_ns / 1e9, 3 if time_ns < 1e9 else 2):.10g} s"


def _fault_lines(run: Recording, held: Sequence[Belief]) -> Iterator[Line]:
    for label, fault in labelled_faults(run.faults[:MEASURED]).items():
        yield Line(fault.injected_ns, "fault", f"{label}: {_fault_text(fault, run, held)}")
        if fault.healed_ns is not None and not (fault.traits.is_momentary or fault.traits.stays):
            yield Line(fault.healed_ns, "heal", f"{label} ends ({fault_title(fault, run)})")
    if rest := run.faults[MEASURED:]:
        text = f"{counted(len(rest), 'more fault')}, the last at {seconds_text(rest[-1].injected_ns)}"
        yield Line(rest[0].injected_ns, "fault", text)


def _fault_text(fault: FaultRecord, run: Recording, held: Sequence[Belief]) -> str:
    """A fault's title, with what the title lacks: its regions, its detail, and the leaders that it hit."""
    text, topology = fault_title(fault, run), run.topology
    hit = cut_off(fault, topology) if fault.sides else fault.nodes
    regions = list(dict.fromkeys(topology.regions[node] for node in hit))
    if len(set(topology.regions)) > len(regions) and not all(region in text for region in regions):
        text += f" ({listed(regions, 'region')})"
    if detail := _detail(fault, topology):
        text += f": {detail}"
    leaders = {each.node for each in held if each.node in hit and each.start_ns < fault.earliest_ns <= each.end_ns}
    if leaders and sum(node in topology.servers for node in hit) == 1:
        text += "; it was the leader"
    elif leaders:
        text += f"; {nodes_text(leaders, topology)} {'was the leader' if len(leaders) == 1 else 'were leaders'}"
    return text


def _detail(fault: FaultRecord, topology: Topology) -> str:
    """The part of a fault's description that its title lacks."""
    if fault.sides:
        return shown_detail(fault) if fault.sides.others else ""
    if wording_of(fault, topology).title_has_detail:
        return ""
    names = "" if fault.traits.is_command else topology.names(fault.nodes)
    return with_ranges(short_lists(plain_detail(fault.fault, fault.detail).removeprefix(names).strip()))


def _leader_lines(run: Recording, held: Sequence[Belief]) -> Iterator[Line]:
    """Each election and each step-down. A crash has a line of its own."""
    topology, ends = run.topology, {(belief.node, belief.end_ns): belief for belief in held}
    terms: dict[NodeId, int] = {}
    for time_ns, node, _, now in changes(run.events):
        if now is None:
            continue
        if now.role == "leader":
            yield Line(time_ns, "leader", f"{_server_text(node, topology)} becomes leader in term {now.term}")
        elif belief := ends.pop((node, time_ns), None):
            ahead = max((peer for peer in topology.peers(node) if peer in terms), key=terms.__getitem__)
            later = f"; {topology.name(ahead)} is in term {terms[ahead]}" if terms[ahead] > belief.term else ""
            yield Line(time_ns, "leader", f"{_server_text(node, topology)} stops leading{later}")
        terms[node] = now.term


def _group_lines(run: Recording, held: Sequence[Belief]) -> Iterator[Line]:
    """The elections of all groups, in one line from each injection or heal to the next."""
    ends_ns = sorted(at for fault in run.faults[:MEASURED] for at in (fault.injected_ns, run.fault_end_ns(fault)))
    in_time = (belief for belief in held if belief.start_ns < run.asked_until_ns)
    for _, stretch in groupby(in_time, key=lambda belief: bisect_right(ends_ns, belief.start_ns)):
        won = list(stretch)
        wins = Counter(belief.node for belief in won).most_common()
        winners = [f"{_server_text(node, run.topology)} wins {count}" for node, count in wins[:NAMED]]
        more = ", ..." if len(wins) > NAMED else ""
        elections = f"{counted(len(won), 'election')} in {counted(len({belief.group for belief in won}), 'group')}"
        text = f"{elections} until {seconds_text(won[-1].start_ns)}: {', '.join(winners)}{more}"
        yield Line(won[0].start_ns, "leader", text)


def _other_lines(run: Recording) -> Iterator[Line]:
    """Faults that were skipped, and servers that stopped outside any fault on them."""
    for skipped in run.skipped:
        yield Line(skipped.planned_ns, "other", f"{skipped.fault} is skipped: {short_lists(plain_reason(skipped))}")
    for node, state, start_ns, _ in absences(run):
        on_node = (fault for fault in run.faults if node in fault.nodes and fault.traits.stops is not False)
        if state == "down" and not any(each.earliest_ns <= start_ns <= run.fault_end_ns(each) for each in on_node):
            yield Line(start_ns, "other", f"{_server_text(node, run.topology)} stops")


def _bounded(lines: Iterator[Line], faults: Sequence[Line], end_ns: int) -> Iterator[Line]:
    """Of too many lines between two lines on faults: the first, the last, and the count of the others."""
    ends_ns = sorted(line.at_ns for line in faults)
    in_order = sorted((line for line in lines if line.at_ns < end_ns), key=attrgetter("at_ns"))
    for _, stretch in groupby(in_order, key=lambda line: bisect_right(ends_ns, line.at_ns)):
        first, *others = stretch
        if len(others) >= LISTED:
            events = "changes of leader" if first.kind == "leader" else "stops and skipped faults"
            text = f"{len(others) - 1:,} more {events} until {seconds_text(others[-2].at_ns)}"
            others = [others[0]._replace(text=text), others[-1]]
        yield from (first, *others)


def _server_text(node: NodeId, topology: Topology) -> str:
    """A server's name, with its region if there are several."""
    name = topology.name(node)
    return f"{name} ({topology.regions[node]})" if len(set(topology.regions)) > 1 else name
