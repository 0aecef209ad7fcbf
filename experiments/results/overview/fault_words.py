"""A recorded fault in a few words."""

import re
from collections.abc import Collection, Mapping, Sequence

from splitbrain.actors.message import NodeId
from splitbrain.cluster.fault_description import Wording
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.fault_details import plain_detail
from splitbrain.experiments.text.node_ranges import short_lists, with_ranges
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line

NAMED = 3  # more nodes or regions than this are counted
PLACEHOLDER = re.compile(r"\{(\w+)\}")


def wording_of(fault: FaultRecord, topology: Topology) -> Wording:
    """What a fault declares, completed by what it did. A user's is in its record, and a built-in one's in its class."""
    # imported here: a run without faults needs neither
    from splitbrain.chaos.user_fault import built_in_wording
    from splitbrain.experiments.results.overview.default_wording import with_defaults

    return with_defaults(fault.wording or built_in_wording(fault.fault), fault, topology)


def fault_title(fault: FaultRecord, run: Recording) -> str:
    """A fault in a few words: "eu-west-1 cut off", "n1 crashed"."""
    topology = run.topology
    if fault.sides:
        return _partition_title(fault, topology)
    title = wording_of(fault, topology).title
    if title and (fault.nodes or "{nodes}" not in title):
        return filled(title, fault, _title_values(fault, topology))
    kind = fault.fault.rpartition(":")[2].replace("_", " ")
    if not fault.nodes or fault.traits.is_command:
        return kind
    restarted = run.restarted_by(fault)
    if restarted is not None and restarted != fault.nodes:  # a rollout that did not reach all its servers
        return f"{kind} at {len(restarted)} of {counted(len(fault.nodes), 'server')}"
    return f"{kind} {_ends_text(fault, topology)}"


def _ends_text(fault: FaultRecord, topology: Topology) -> str:
    """`at n1`; or `between n1 and n2`, for a fault on only those links of its nodes that lead to certain peers."""
    nodes = nodes_text(fault.nodes, topology)
    peers = _peers(fault)
    if not peers or len(peers) == len(topology.regions) or set(peers) == set(fault.nodes):
        return f"at {nodes}"
    return f"between {nodes} and {nodes_text(peers, topology)}"


def _peers(fault: FaultRecord) -> Sequence[NodeId]:
    """The nodes at the other end of a link fault's links. Its first rule has both ends whole."""
    if not (fault.links and fault.traits.is_on_links):
        return ()
    sources, targets = fault.links[0]
    return targets if set(sources) == set(fault.nodes) else sources


def title_of_target(fault: FaultRecord, topology: Topology) -> str:
    """The title of a user's fault, with `{nodes}` left open; empty if it has none, or needs other values."""
    title = wording_of(fault, topology).title if fault.wording else ""
    with_verbs = filled(title, fault, {})
    return with_verbs if set(PLACEHOLDER.findall(with_verbs)) == {"nodes"} else ""


def filled(text: str, fault: FaultRecord, values: Mapping[str, str]) -> str:
    """A text of a `Wording` with these values, and verbs that agree with the fault's nodes. Other braces stay.

    The text may be a user's, so its control characters and line ends are escaped.
    """
    verbs = {"s": "s", "es": "es", "is": "is"} if len(fault.nodes) == 1 else {"s": "", "es": "", "is": "are"}
    known = {**values, **verbs}
    return PLACEHOLDER.sub(lambda match: known.get(match[1], match[0]), one_line(text))


def _title_values(fault: FaultRecord, topology: Topology) -> dict[str, str]:
    detail, half = plain_detail(fault.fault, fault.detail), len(fault.nodes) // 2
    rest = detail.removeprefix(f"{topology.names(fault.nodes)} ")
    return {
        "nodes": nodes_text(fault.nodes, topology),
        "ends": _ends_text(fault, topology),
        "first_half": nodes_text(fault.nodes[:half], topology),
        "second_half": nodes_text(fault.nodes[half:], topology),
        "places": places_text(fault.nodes, topology),
        "detail": with_ranges(short_lists(detail)),
        "rest": with_ranges(short_lists(rest)),
    }


def sides_of(fault: FaultRecord, topology: Topology) -> list[list[NodeId]]:
    """The nodes of each side of a partition; none for any other fault."""
    if not fault.sides:
        return []
    node_by_name = {topology.name(node): node for node in range(len(topology.regions))}
    sides = []
    for names in fault.sides.groups:
        sides.append([node_by_name[name] for name in names if name in node_by_name])
    return sides


def _partition_title(fault: FaultRecord, topology: Topology) -> str:
    """`n1 can't send to n2`, `api cut off from db`, or only the smaller side: `eu-west-1 cut off`."""
    assert fault.sides
    sides = sides_of(fault, topology)
    if len(sides) > 2:
        return f"partition into {len(sides)} groups"
    first, second = (_service(side, topology) or nodes_text(side, topology) for side in sides)
    if fault.sides.sign == "-x->":
        return f"{first} can't send to {second}"
    if fault.sides.sign != "|":  # it is `<-x-`
        return f"{second} can't send to {first}"
    has_all_servers = set(topology.servers) <= {*sides[0], *sides[1]}
    is_between_services = all(_service(side, topology) for side in sides)
    if is_between_services or not has_all_servers:
        return f"{first} cut off from {second}"
    return f"{nodes_text(cut_off(fault, topology), topology)} cut off"


def _service(nodes: Collection[NodeId], topology: Topology) -> str:
    """The name of the service that has exactly these servers, if there are several services; else empty."""
    if len(topology.services) > 1:
        for name, servers in topology.services.items():
            if set(servers) == set(nodes):
                return name
    return ""


def cut_off(fault: FaultRecord, topology: Topology) -> list[NodeId]:
    """The nodes of all sides of a partition but the one with most servers."""
    sides = sorted(sides_of(fault, topology), key=lambda side: sum(node in topology.servers for node in side))
    return [node for side in sides[:-1] for node in side]


def places_text(nodes: Collection[NodeId], topology: Topology) -> str:
    """The zones or regions of some nodes. All the zones of a region that has several go by its name."""
    places = dict.fromkeys(topology.regions[node] for node in nodes)
    for region in dict.fromkeys(topology.zones.values()):
        zones = {zone for zone in topology.zones if topology.zones[zone] == region}
        if len(zones) > 1 and zones <= places.keys():
            places = dict.fromkeys(region if place in zones else place for place in places)
    noun = "region" if places.keys().isdisjoint(topology.zones) else "zone"
    return listed(list(places), noun)


def nodes_text(nodes: Collection[NodeId], topology: Topology) -> str:
    """Some nodes in a few words: `clients in eu-west-1`, `all servers`, `eu-west-1`, `n1, n3`, `5 servers`.

    Regions are named if all their nodes are among these, clients included. Otherwise only the servers are named, and
    the clients only if there is no server.
    """
    regions = list(dict.fromkeys(topology.regions[node] for node in nodes))
    servers = [node for node in nodes if node in topology.servers]
    are_whole_regions = len(nodes) == sum(region in regions for region in topology.regions)
    if not servers:
        return "clients" if len(nodes) == len(topology.clients) else f"clients in {places_text(nodes, topology)}"
    if len(servers) == len(topology.servers) > 1:
        return "all servers"
    if are_whole_regions and len(servers) < len(nodes):
        return places_text(nodes, topology)
    names = with_ranges(topology.names(servers)).split(",")
    return ", ".join(names) if len(names) <= NAMED else counted(len(servers), "server")


def listed(names: Sequence[str], noun: str) -> str:
    """A few names, or else their number."""
    return ", ".join(names) if len(names) <= NAMED else counted(len(names), noun)
