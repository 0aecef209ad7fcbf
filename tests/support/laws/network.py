"""Layouts and faults, with a model of who reaches whom. It is part of an oracle, so it imports nothing of splitbrain.

A node is a server (`n1`) or the clients of a region (the region's name).
"""

import math
from dataclasses import dataclass
from itertools import combinations, product

MS = 1_000_000
INSIDE_RTT_NS = MS
SMALL, LARGE = (3, 3, 3, 4, 5, 5, 6, 7), (10, 11, 12)  # numbers of servers


@dataclass(frozen=True)
class Layout:
    """Servers and clients in regions, which are points of a plane: no detour is shorter than the direct route."""

    servers: dict  # name -> region
    users: list  # the regions that have clients
    points: dict  # region -> coordinates, in milliseconds of round trip
    fsync_ns: int
    transport: str

    @property
    def regions(self):
        return list(self.points)

    @property
    def nodes(self):
        return [*self.servers, *self.users]

    @property
    def longest_rtt_ns(self):
        return max(self.rtt_ns(*pair) for pair in product(self.regions, repeat=2))

    def region_of(self, node):
        return self.servers.get(node, node)

    def servers_in(self, region):
        return [server for server, home in self.servers.items() if home == region]

    def rtt_ns(self, one, other):
        if one == other and one in self.servers:
            return 0
        distance_ms = math.dist(self.points[self.region_of(one)], self.points[self.region_of(other)])
        return INSIDE_RTT_NS + math.ceil(distance_ms) * MS

    def as_file(self):
        """The value of `cluster`."""
        latency = {}
        for one, other in combinations(self.regions, 2):
            latency.setdefault(one, {})[other] = f"{self.rtt_ns(one, other) // MS}ms"
        sizes = {region: len(self.servers_in(region)) for region in self.regions}
        return {
            "regions": sizes,
            **({"latency": latency} if latency else {}),
            "inside_region": f"{INSIDE_RTT_NS // MS}ms",
            "fsync": f"{self.fsync_ns // MS}ms",
            "transport": self.transport,
        }


def draw_layout(rng, sizes=SMALL):
    count = rng.choice(sizes)
    regions = ["us-east-1", "eu-west-1", "us-west-2", "sa-east-1"][: min(count, rng.choice([1, 2, 3, 3, 3, 4]))]
    homes = sorted(regions + rng.choices(regions, k=count - len(regions)), key=regions.index)
    width_ms = rng.choice([5, 40, 120])
    return Layout(
        servers={f"n{number}": home for number, home in enumerate(homes, 1)},
        users=rng.choice([regions, regions, [rng.choice(regions)]]),
        points={region: (rng.uniform(0, width_ms), rng.uniform(0, width_ms)) for region in regions},
        fsync_ns=rng.choice([1, 1, 5]) * MS,
        transport=rng.choice(["datagram", "datagram", "tcp"]),
    )


@dataclass(frozen=True)
class Fault:
    """A fault of an experiment file, and what it does while it lasts."""

    step: dict
    down: frozenset = frozenset()  # servers that do nothing
    cut: frozenset = frozenset()  # (sender, receiver) of the links that deliver nothing
    impaired: frozenset = frozenset()  # servers that may work or not: they are slow, lossy or restarting
    removed: frozenset = frozenset()  # servers that are no longer members


def _stop(rng, layout):
    servers = rng.sample(list(layout.servers), rng.choice([1, 1, 1, 2]))
    name, more = rng.choice([("kill", {}), ("kill", {"grace": "200ms"}), ("crash", {}), ("pause", {})])
    return Fault({name: {"nodes": servers, **more}}, down=frozenset(servers))


def _region_outage(rng, layout):
    region = rng.choice(layout.regions)
    return Fault({"region_outage": {"region": region}}, down=frozenset(layout.servers_in(region)))


def _region_cut(rng, layout):
    if len(layout.regions) == 1:
        return _partition(rng, layout)
    region = rng.choice(layout.regions)
    inside = {node for node in layout.nodes if layout.region_of(node) == region}
    return Fault({"region_cut": {"region": region}}, cut=_links(inside, set(layout.nodes) - inside))


def _partition(rng, layout):
    """Two groups of servers, which may leave out some bystanders."""
    servers = rng.sample(list(layout.servers), rng.choice([2, len(layout.servers)]))
    size, direction = rng.randrange(1, len(servers)), rng.choice(["both", "both", "out"])
    first, second = servers[:size], servers[size:]
    cut = _links(first, second) if direction == "both" else frozenset(product(first, second))
    return Fault({"partition": {"between": [first, second], "direction": direction}}, cut=cut)


def _half_open(rng, layout):
    server = rng.choice(list(layout.servers))
    return Fault({"half_open": {"nodes": server}}, cut=frozenset(product([server], set(layout.nodes) - {server})))


def _impairment(rng, layout):
    server, time = rng.choice(list(layout.servers)), rng.choice(["20ms", "300ms", "3s"])
    settings = {
        "loss": {"share": rng.choice(["5%", "40%"])},
        "duplicate": {"share": "30%"},
        "reorder": {"share": "30%", "time": time},
        "delay": {"time": time},
        "slow_fsync": {"time": time},
        "restart_loop": {"down": "50ms", "up": rng.choice(["300ms", "2s"])},
    }
    name = rng.choice(list(settings))
    return Fault({name: {"nodes": server, **settings[name]}}, impaired=frozenset([server]))


def _removal(rng, layout):
    server = rng.choice(list(layout.servers))
    return Fault({"remove_node": {"nodes": server}}, removed=frozenset([server]))


def _links(first, second):
    return frozenset((*product(first, second), *product(second, first)))


FAULTS = (_stop, _stop, _region_outage, _region_cut, _partition, _partition, _half_open, _impairment, _removal)


def draw_faults(rng, layout, kinds=FAULTS):
    """One or two faults. A kind is a function from `rng` and the layout to a `Fault`."""
    return [rng.choice(kinds)(rng, layout) for _ in range(rng.choice([1, 2, 2]))]


def delivers(faults, sender, receiver):
    """Whether a message may get from one node to another while all these faults last."""
    return not any({sender, receiver} & fault.down or (sender, receiver) in fault.cut for fault in faults)


def reached(layout, faults, node):
    """The servers that surely answer a node while all these faults last. A working server reaches itself."""
    return {
        server
        for server in layout.servers
        if delivers(faults, node, server) and delivers(faults, server, node)
        if not any({node, server} & fault.impaired for fault in faults)
    }
