"""The picture of a cluster at rest: boxes of nodes on a ring, and their links. `scene.js` marks its state."""

from collections.abc import Sequence
from itertools import combinations
from math import atan2, ceil, cos, degrees, pi, sin, sqrt
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.models.latency import UnknownProfile, profile_of
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.measure.metric_titles import short_value
from splitbrain.experiments.views.report.coordinates import COORDINATES
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.regions import rtt_ms

APART = 9  # in a single region, up to this many servers get a box each, so that their links show
LABELLED = 4  # with more boxes, only the links of one box show their round trips
NAMED = 64  # more servers are drawn small and without names
LETTER_PX, HEAD_PX, GAP_PX = 6.8, 17, 8
LEAST_RING_PX = 105

Pair = tuple[float, float]


class Site(NamedTuple):
    """The nodes of one box: those of a region; or in the only region a server, a service, or the clients."""

    title: str
    region: str
    servers: tuple[NodeId, ...]
    clients: tuple[NodeId, ...]


class _Box(NamedTuple):
    """The place of a site, and the grid of its nodes, in px."""

    x: float  # of the centre
    y: float
    width: float
    height: float
    columns: int
    cell: Pair  # a node's width and height


def sites_of(topology: Topology) -> list[Site]:
    """The boxes of a topology's picture. Regions are ordered from west to east."""
    regions = sorted(dict.fromkeys(topology.regions), key=lambda region: COORDINATES.get(region, (0, 180))[1])
    clients = [Site("", regions[0], (), tuple(topology.clients))] if topology.clients else []
    if len(regions) == 1 and len(topology.servers) <= APART:
        return [*(Site("", regions[0], (server,), ()) for server in topology.servers), *clients]
    if len(regions) == 1 and len(topology.services) > 1:
        return [*(Site(name, regions[0], servers, ()) for name, servers in topology.services.items()), *clients]

    def placed_in(name: str, nodes: Sequence[int]) -> tuple[int, ...]:
        return tuple(node for node in nodes if topology.regions[node] == name)

    return [Site(name, name, placed_in(name, topology.servers), placed_in(name, topology.clients)) for name in regions]


def cluster_picture(plan: Plan, topology: Topology | None = None) -> Markup:
    """A plan's regions, servers, clients and round trips as SVG. It needs `scene.css`, but no script.

    Args:
        topology: the nodes to draw; by default all of the plan's.
    """
    topology = topology or topology_of(plan)
    sites = sites_of(topology)
    boxes = _on_ring([_sized(site, topology) for site in sites])
    left, top = min(-60, *(box.x - box.width / 2 for box in boxes)), min(box.y - box.height / 2 for box in boxes)
    right, bottom = max(60, *(box.x + box.width / 2 for box in boxes)), max(box.y + box.height / 2 for box in boxes)
    width, height = right - left + 2 * GAP_PX, bottom - top + 2 * GAP_PX
    inside = None
    if len(set(topology.regions)) == 1 and (trip := _round_trip(plan, sites[0].region, sites[0].region)):
        inside, height = h("text", f"round trip {trip}", y=f"{bottom + HEAD_PX:.0f}"), height + HEAD_PX
    links = [_link(plan, sites, boxes, pair) for pair in combinations(range(len(sites)), 2)]
    return h(
        "svg",
        links,
        inside,
        [_site(index, site, boxes[index], topology) for index, site in enumerate(sites)],
        viewBox=f"{left - GAP_PX:.0f} {top - GAP_PX:.0f} {width:.0f} {height:.0f}",
        width=f"{width:.0f}",
        role="img",
        aria_label=f"The cluster in {', '.join(dict.fromkeys(site.region for site in sites))}",
        cls="cluster" if len(sites) <= LABELLED else "cluster many",
    )


def _label(server: NodeId, site: Site, topology: Topology) -> str:
    """A server's name; in the box of its service, only its number."""
    name = topology.name(server).removeprefix(site.title if site.title in topology.services else "")
    return "" if len(topology.servers) > NAMED else name if len(name) <= 12 else f"{name[:8]}…{name[-3:]}"


def _sized(site: Site, topology: Topology) -> _Box:
    letters = max((len(_label(server, site, topology)) for server in site.servers), default=2)
    cell = (max(24, LETTER_PX * letters + 8), 20) if letters else (10, 10)
    count = len(site.servers) + bool(site.clients)
    columns = min(count, max(3, ceil(sqrt(count * 1.4 * (cell[1] + GAP_PX) / (cell[0] + GAP_PX)))))
    width = max(columns * (cell[0] + GAP_PX), LETTER_PX * len(site.title)) + GAP_PX
    height = ceil(count / columns) * (cell[1] + GAP_PX) + GAP_PX + HEAD_PX * bool(site.title)
    return _Box(0, 0, width, height, columns, cell)


def _on_ring(boxes: Sequence[_Box]) -> list[_Box]:
    """Place the boxes clockwise from the left, on the smallest ellipse that leaves room between them."""
    count, radius = len(boxes), float(LEAST_RING_PX)
    first = pi if count == 2 else pi / 2 + pi / count
    angles = [first + 2 * pi * index / count for index in range(count)]
    if count == 1:
        return list(boxes)
    room_x, room_y = (60, 36) if count <= LABELLED else (18, 14)
    while True:
        placed = [
            box._replace(x=1.25 * radius * cos(angle), y=radius * sin(angle))
            for box, angle in zip(boxes, angles, strict=True)
        ]
        if all(
            abs(a.x - b.x) > (a.width + b.width) / 2 + room_x or abs(a.y - b.y) > (a.height + b.height) / 2 + room_y
            for a, b in combinations(placed, 2)
        ):
            return placed
        radius *= 1.05


def _link(plan: Plan, sites: Sequence[Site], boxes: Sequence[_Box], pair: tuple[int, int]) -> Markup:
    """The line between two boxes, with its round trip, and a place for the sign of a fault that reads left to right."""
    left, right = sorted(pair, key=lambda index: boxes[index].x)
    a, b, regions = boxes[left], boxes[right], (sites[left].region, sites[right].region)
    trip = _round_trip(plan, *regions)
    share = (_covered(a, b) + 1 - _covered(b, a)) / 2  # the middle of what the boxes leave visible
    middle = f"translate({a.x + share * (b.x - a.x):.0f} {a.y + share * (b.y - a.y):.0f})"
    return h(
        "g",
        h("title", f"{' to '.join(dict.fromkeys(regions))}: round trip {trip or 'not known'}"),
        h("path", d=f"M{a.x:.0f} {a.y:.0f}L{b.x:.0f} {b.y:.0f}"),
        h("text", trip, transform=middle, cls="trip") if regions[0] != regions[1] else None,
        h("text", transform=f"{middle} rotate({degrees(atan2(b.y - a.y, b.x - a.x)):.0f})", cls="sign"),
        cls="wire near" if pair[0] == 0 else "wire",
        data_link=f"{left} {right}",
    )


def _covered(box: _Box, other: _Box) -> float:
    """The share of the line between the centres of two boxes that lies in the first."""
    return 0.5 / max(abs(other.x - box.x) / box.width, abs(other.y - box.y) / box.height)


def _round_trip(plan: Plan, source: str, target: str) -> str:
    try:
        trip_ms = rtt_ms(plan, profile_of(plan.cluster.latency), source, target)
    except UnknownProfile:
        return ""
    return "" if trip_ms is None else short_value("latency_p50_ms", trip_ms)


def _site(index: int, site: Site, box: _Box, topology: Topology) -> Markup:
    """A box with its title, its servers, and one sign for all its clients."""
    (wide, high), top = box.cell, -box.height / 2
    members = [*((server,) for server in site.servers), *([site.clients] if site.clients else [])]
    nodes = []
    for place, ids in enumerate(members):
        row, column = divmod(place, box.columns)
        x = (column - (box.columns - 1) / 2) * (wide + GAP_PX)
        y = top + HEAD_PX * bool(site.title) + GAP_PX + high / 2 + row * (high + GAP_PX)
        nodes.append(_node(ids, site, topology, at=(x, y), cell=box.cell))
    frame = h("rect", x=f"{-box.width / 2:.0f}", y=f"{top:.0f}", width=f"{box.width:.0f}", height=box.height, rx=8)
    title = h("text", site.title, y=f"{top + 11:.0f}", cls="place") if site.title else None
    return h("g", frame, title, nodes, transform=f"translate({box.x:.0f} {box.y:.0f})", cls="site", data_site=index)


def _node(ids: Sequence[NodeId], site: Site, topology: Topology, *, at: Pair, cell: Pair) -> Markup:
    """A server, or some clients, with places for the signs of its state (right) and of a fault (left)."""
    (wide, high), is_server = cell, ids[0] in topology.servers
    if is_server:
        body = [
            h("title", topology.name(ids[0])),
            h("rect", x=f"{-wide / 2:.0f}", y=-high // 2, width=f"{wide:.0f}", height=high, rx=high // 2),
            h("text", _label(ids[0], site, topology), cls="name"),
        ]
    else:
        body = [h("title", "clients"), h("path", d="M-7 9a7 8 0 0 1 14 0zM0-9a4 4 0 0 0 0 8a4 4 0 0 0 0-8")]
    signs = (("state", wide / 2 - 1), ("mark", 1 - wide / 2))
    return h(
        "g",
        body,
        [h("text", x=f"{x:.0f}", y=1 - high // 2, cls=cls) for cls, x in signs],
        transform=f"translate({at[0]:.0f} {at[1]:.0f})",
        cls="server" if is_server else "clients",
        data_nodes=" ".join(map(str, ids)),
    )
