"""The words and the look of a fault that declares none, from what its injection did."""

from collections import defaultdict
from typing import get_args

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fault_description import ActionKind, LinkMark, Wording
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord

MUTED = Wording(title="{nodes} can't send", begins="all messages from {nodes} are lost")
CUT_OFF = Wording(title="{nodes} cut off", begins="{nodes} {is} cut off from the other servers")
BY_ACTION: dict[ActionKind, Wording] = {
    "cut": Wording(title="cut links at {nodes}", begins="links of {nodes} are cut"),
    "lossy": Wording(title="lossy links at {nodes}", begins="links of {nodes} begin to lose messages"),
    "slow": Wording(title="slow links at {nodes}", begins="links of {nodes} begin to delay messages"),
    "crash": Wording(title="{nodes} crashed", begins="{nodes} crash{es}"),
    "kill": Wording(title="{nodes} killed", begins="{nodes} {is} killed"),
    "pause": Wording(title="{nodes} paused", begins="{nodes} {is} paused", ends="{nodes} resume{s}"),
    "block_writes": Wording(title="blocked writes at {nodes}", begins="writes of {nodes} are blocked"),
    "slow_syncs": Wording(title="slow fsync at {nodes}", begins="fsync on {nodes} becomes slow"),
    "slow_work": Wording(title="slow CPU at {nodes}", begins="the CPU of {nodes} becomes slow"),
    "change_clock": Wording(title="wrong clock at {nodes}", begins="the clock of {nodes} goes wrong"),
}


def with_defaults(declared: Wording, fault: FaultRecord, topology: Topology) -> Wording:
    """A fault's wording, with the texts that follow from its actions if it has declared no title and no sentence.

    The fault's name stays in its title and its first sentence, since it may do more than its actions show.
    """
    if declared.title or declared.begins:
        return declared
    derived = _of_actions(fault, topology)
    if not derived.title:
        return declared
    name = fault.fault.rpartition(":")[2].replace("_", " ")
    return replace(
        declared,
        title=f"{derived.title} ({name})",
        begins=f"{derived.begins} ({name}: {{detail}})",
        ends=declared.ends or derived.ends,
    )


def link_mark_of(fault: FaultRecord) -> LinkMark | None:
    """The worst that a fault did to links. Cuts that come and go after the injection count as lossy."""
    kinds = {action.kind for action in fault.actions or ()}
    marks: tuple[LinkMark, ...] = get_args(LinkMark)
    for mark in marks:
        if mark in kinds:
            return mark
    if fault.actions is None or fault.traits.is_on_links:
        return None  # its rules were all laid at once, or its actions were not recorded
    if any(trouble.loss or trouble.flap_ns for trouble in fault.troubles):
        return "lossy"
    return "slow" if fault.troubles else None


def _of_actions(fault: FaultRecord, topology: Topology) -> Wording:
    """Empty unless the fault did one kind of thing, and did it to the nodes that it names."""
    actions, nodes = fault.actions or (), set(fault.nodes)
    kinds = {action.kind for action in actions}
    if len(kinds) != 1 or not nodes:
        return Wording()
    (kind,) = kinds
    hit = {node for action in actions for node in action.nodes}
    if kind not in get_args(LinkMark):
        return BY_ACTION[kind] if hit == nodes else Wording()
    if not all(nodes.issuperset(action.nodes) or nodes.issuperset(action.targets) for action in actions):
        return Wording()
    others = set(range(len(topology.regions))) - nodes
    if kind == "cut" and hit == nodes and all(others.issubset(action.targets) for action in actions):
        return MUTED
    return CUT_OFF if _cuts_off(fault, topology) else BY_ACTION[kind]


def _cuts_off(fault: FaultRecord, topology: Topology) -> bool:
    """Whether a fault's nodes can neither send to any other server, nor hear from one."""
    nodes = set(fault.nodes)
    others = set(topology.servers) - nodes
    unreached = _unreached(fault)
    is_unheard = all(others <= unreached[node] for node in nodes)
    is_deaf = all(nodes <= unreached[other] for other in others)
    return bool(others) and is_unheard and is_deaf


def sides_of_cuts(fault: FaultRecord) -> list[list[NodeId]]:
    """The groups that a fault's cuts separate both ways, however it wrote its rules; none if they are no partition."""
    groups: dict[frozenset[NodeId], list[NodeId]] = {}
    unreached = _unreached(fault)
    for node, targets in unreached.items():
        groups.setdefault(frozenset(targets), []).append(node)
    is_partition = all(targets == unreached.keys() - set(group) for targets, group in groups.items())
    return list(groups.values()) if is_partition and len(groups) > 1 else []


def _unreached(fault: FaultRecord) -> defaultdict[NodeId, set[NodeId]]:
    """By node, the other nodes to which a fault has cut its links."""
    unreached: defaultdict[NodeId, set[NodeId]] = defaultdict(set)
    for action in fault.actions or ():
        if action.kind == "cut":
            for node in action.nodes:
                unreached[node].update(action.targets)
                unreached[node].discard(node)
    return unreached
