"""Targets: the words that select nodes in a schedule, and what the topology alone says about them.

That is enough to validate a file: whether a word is known, and which and how many servers it may select.
`target_resolver.py` turns the words into nodes when a fault is injected.
"""

import math
import re
from collections.abc import Iterable, Sequence

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology

LEADER_WORDS = ("leader", "coordinator", "primary")
"""These words select no node in a system without a leader. `Actor.leader_names` may only contain these."""

TARGET_WORDS: dict[str, str] = {
    "all": "every server",
    "leader": "the last elected leader that has not stepped down or crashed",
    **dict.fromkeys(LEADER_WORDS[1:], "the same as leader, for systems that use this word"),
    "hottest": "the server that has emitted most events so far: commits, changes of its log, and so on",
    "teller": "the server that emitted the event that a step with `when` waited for, such as the leader just elected",
    "follower": "one member that is not the leader, drawn at random, and never a spare or a server that has left; a "
    "deposed leader that still believes that it leads is drawn only if there is no other follower",
    "minority": "the largest minority of the servers, the first ones by name",
    "majority": "the smallest majority of the servers, the first ones by name",
    "random": "one server, drawn at random",
    "random minority": "the largest minority of the servers, drawn at random",
    "random region": "all servers of one region, drawn at random; of one zone if they all share a region",
    "random majority": "the smallest majority of the servers, drawn at random",
}
"""Word -> its description.

A target may also be a node's name (n1), a range (n1..n3), a region's name, `random 3`, a share drawn at random (40%),
`not X` (all servers but X), `X in REGION` or `X in RACK` (X among the servers there), or a list.

With several services, a service's name means its servers, and `X of SERVICE` applies X to them alone. A minority or a
majority without `of` is one of each service. A role without `of` is that of the service that has roles and several
servers. If there is not exactly one, `leader` is the last elected of any service, and `follower` any other server.

In a system with many groups, `X of group 7` applies X to the servers of that group, `X of group 7 of SERVICE` among
several services; `leader` alone is the server that leads most groups.
"""

CLIENT_WORDS: dict[str, str] = {
    "clients": "every client node, for pauses and network faults; `clients in REGION`, `clients of SERVICE` and c1 "
    "select some",
}
"""These are not reserved: a service or a region of the same name comes first."""

RANDOM_RACK = "random rack"
RACK_WORDS: dict[str, str] = {
    "rack1": "the servers of the first rack of each region, in a system with `racks`; `rack2 in REGION` and "
    "`random in rack2` select fewer",
    RANDOM_RACK: "all servers of one rack of one region, drawn at random",
}
"""These are not reserved either: a server, a service or a region of the same name comes first."""

HIT_BY = re.compile(r"\bhit by (\S+)")
STEP_WORDS = {"hit by NAME": "the servers that the earlier step with this `name` hit; for a block, all of its faults"}

TELLER = "teller"
HOTTEST = "hottest"  # needs all events
DRAWN = ("random", "follower")  # the first words of targets that are drawn
REST = "rest"  # as a group of a partition: the servers in no other group
_SHARE = re.compile(r"(?:random )?(\d{1,3}(?:\.\d{1,6})?) ?%")
_RANDOM_K = re.compile(r"random (\d{1,5})")
_SERVER = re.compile(r"(.*[^0-9])(0|[1-9][0-9]{0,8})")
_CLIENTS = re.compile(r"clients(?: in (.+))?")
NOT = "not "
IN = " in "
OF = " of "
OF_GROUP = re.compile(r"(.+) of group (\d{1,6})")


def is_drawn(word: str) -> bool:
    """Whether a word draws its servers at random."""
    first = word.removeprefix(NOT).partition(" ")[0]
    return first in DRAWN or _SHARE.match(word.removeprefix(NOT)) is not None


def is_random(word: str) -> bool:
    """Whether a word leaves its servers to chance. `follower` is drawn too, but names a role."""
    return is_drawn(word) and not word.removeprefix(NOT).startswith("follower")


def clients_named(word: str, topology: Topology) -> tuple[NodeId, ...]:
    """The client nodes that a word selects; () if it selects servers. A region without servers means its clients."""
    if word in TARGET_WORDS or is_known(word, topology):
        return ()
    word, service = split_service(word, topology)
    clients = [node for node in topology.clients if service in (None, topology.service_of(node))]
    if match := _CLIENTS.fullmatch(word):
        return tuple(node for node in clients if match[1] in (None, *topology.places_of(node)))
    if topology.servers_in(word):  # of another service
        return ()
    return tuple(node for node in clients if word in (topology.name(node), *topology.places_of(node)))


def is_bare_role(word: str) -> bool:
    """Whether a word is a role without `of`, such as `leader` or `follower in eu`."""
    return OF not in word and word.partition(IN)[0] in (*LEADER_WORDS, "follower")


def service_named(word: str, topology: Topology) -> str | None:
    """The service to whose servers a word always refers; None if it names none."""
    server = next(iter(_range_named(word, topology)), _server_named(word, topology))
    return topology.service_of(server) if server in topology.servers else split_service(word, topology)[1]


def may_select(word: str, topology: Topology) -> tuple[NodeId, ...]:
    """The servers that a word may select at some time."""
    if clients_named(word, topology):
        return ()
    word, service = split_service(word, topology)
    topology = topology if service is None else topology.only(service)
    if in_place := split_place(word, topology):
        return _rack_named(word, topology) or in_place[1]
    if racks := drawn_racks(word, topology.servers, topology):
        return tuple(sorted(node for rack in racks for node in rack))
    if word.startswith(NOT):
        spared = _always_selected(word.removeprefix(NOT), topology)
        return tuple(node for node in topology.servers if node not in spared)
    return _always_selected(word, topology) or tuple(topology.servers)


def _always_selected(word: str, topology: Topology) -> tuple[NodeId, ...]:
    """The servers of a word that selects the same ones at any time; () for any other word."""
    word, service = split_service(word, topology)
    topology = topology if service is None else topology.only(service)
    if (size := {"all": len, "minority": minority_size, "majority": majority_size}.get(word)) is not None:
        return tuple(node for group in service_groups(topology) for node in group[: size(group)])
    return named_servers(word, topology.servers, topology)


def fixed_servers(words: Sequence[str], topology: Topology) -> frozenset[NodeId]:
    """The servers that a target selects at any time; none if one of its words depends on the run."""
    each = [_always_selected(word, topology) for word in words]
    return frozenset(node for nodes in each for node in nodes) if all(each) else frozenset()


def region_mates(nodes: Iterable[NodeId], topology: Topology) -> tuple[NodeId, ...]:
    """All servers in the zones of these nodes, or in the regions of those without a zone."""
    regions = {topology.regions[node] for node in nodes}
    return tuple(node for node in topology.servers if topology.regions[node] in regions)


def named_servers(word: str, servers: Sequence[NodeId], topology: Topology) -> tuple[NodeId, ...]:
    """The servers of a name, a range, a region or a rack."""
    in_range = _range_named(word, topology)
    named = tuple(node for node in servers if node in in_range or topology.name(node) == word)
    return named or topology.servers_in(word) or tuple(node for node in _rack_named(word, topology) if node in servers)


def _rack_named(word: str, topology: Topology) -> tuple[NodeId, ...]:
    """The servers of `rack2` or `rack2 in eu`; () for any other word."""
    rack, _, region = word.partition(IN)
    if not topology.racks or _is_name(rack, topology):
        return ()
    servers = topology.servers_in(region) if region else topology.servers
    return tuple(node for node in servers if topology.racks.get(node) == rack)


def drawn_racks(word: str, servers: Sequence[NodeId], topology: Topology) -> list[list[NodeId]]:
    """The racks of these servers, of which `random rack` draws one; none for any other word."""
    if word != RANDOM_RACK or _is_name(word, topology):
        return []
    racks: dict[tuple[str, str], list[NodeId]] = {}
    for node in servers:
        if node in topology.racks:
            racks.setdefault((topology.regions[node], topology.racks[node]), []).append(node)
    return list(racks.values())


def is_rack(word: str, topology: Topology) -> bool:
    """Whether a word selects whole racks, as `rack2` and `random rack in eu` do."""
    rack = split_service(word, topology)[0].partition(IN)[0].removeprefix(NOT)
    return bool(_rack_named(rack, topology) or drawn_racks(rack, topology.servers, topology))


def _is_name(word: str, topology: Topology) -> bool:
    """Whether a server, a service or a region has this name."""
    return _server_named(word, topology) >= 0 or word in topology.services or word in topology.regions


def _range_named(word: str, topology: Topology) -> range:
    """The servers of `n1..n3`; empty unless both ends are servers of one service, in order."""
    first, last = (_server_named(name.strip(), topology) for name in word.partition("..")[::2])
    if min(first, last) < 0 or topology.service_of(first) != topology.service_of(last):
        return range(0)
    return range(first, last + 1)


def servers_at(place: str, topology: Topology) -> tuple[NodeId, ...]:
    """The servers of a region or a named rack; () for any other word."""
    return topology.servers_in(place) or _rack_named(place, topology)


def split_place(word: str, topology: Topology) -> tuple[str, tuple[NodeId, ...]] | None:
    """Split `random in eu` or `random in rack2` into the target and the servers there; None for any other word."""
    target, _, place = word.partition(IN)
    return (target, servers) if place and (servers := servers_at(place, topology)) else None


def _alone(servers: Sequence[NodeId], topology: Topology) -> Topology:
    """A topology of only these servers, in which racks can be named, but no server or region; for counting."""
    usable = {rack for rack in set(topology.racks.values()) if not _is_name(rack, topology)}
    racks = {index: topology.racks[node] for index, node in enumerate(servers) if topology.racks.get(node) in usable}
    return msgspec.structs.replace(Topology.of({"": [""] * len(servers)}), racks=racks)


def drawn_count(word: str, servers: int) -> int | None:
    """How many of these servers `random 3` or `40%` draws; None for any other word.

    A share is rounded to the nearest number, but at least 1. A half is rounded down, so that 50% is no majority.
    """
    if (share := _SHARE.fullmatch(word)) and 0 < float(share[1]) <= 100:
        return max(1, math.ceil(float(share[1]) * servers / 100 - 0.5))
    return int(random_k[1]) if (random_k := _RANDOM_K.fullmatch(word)) else None


def split_service(word: str, topology: Topology) -> tuple[str, str | None]:
    """Split a word into target and service: `leader of db`, or `db` alone. None: all services."""
    target, _, service = word.rpartition(OF)
    if target and service in topology.services:
        return target, service
    if word in topology.services:
        return "all", word
    return word, None


def service_groups(topology: Topology) -> tuple[tuple[NodeId, ...], ...]:
    """The servers of each service, or only of the one in focus."""
    every = tuple(topology.services.values())
    return (tuple(topology.servers),) if topology.focus or len(every) == 1 else every


def minority_size(group: Sequence[NodeId]) -> int:
    """The size of the largest minority of these servers."""
    return (len(group) - 1) // 2 if group else 0


def majority_size(group: Sequence[NodeId]) -> int:
    """The size of the smallest majority of these servers."""
    return len(group) // 2 + 1 if group else 0


def is_known(word: str, topology: Topology) -> bool:
    """Whether a word can ever select a server of this topology."""
    word, service = split_service(word, topology)
    if service is not None:
        return is_known(word, topology.only(service))
    if in_group := OF_GROUP.fullmatch(word):
        return is_known(in_group[1], topology)
    if in_place := split_place(word, topology):
        return is_known(in_place[0], _alone(in_place[1], topology))
    if (count := drawn_count(word, len(topology.servers))) is not None:
        return 1 <= count <= len(topology.servers)
    if in_range := _range_named(word, topology):
        return in_range[0] in topology.servers
    if word.startswith(NOT):
        return word != "not all" and is_known(word.removeprefix(NOT), topology)
    if HIT_BY.fullmatch(word) or _rack_named(word, topology) or drawn_racks(word, topology.servers, topology):
        return True
    is_empty_minority = word.endswith("minority") and not any(map(minority_size, service_groups(topology)))
    fits = word in TARGET_WORDS and not is_empty_minority
    servers = topology.servers
    regions = topology.regions if word in topology.zones else topology.whole_regions
    return fits or _server_named(word, topology) in servers or word in regions[servers.start : servers.stop]


def _server_named(word: str, topology: Topology) -> NodeId:
    """The server of this name, or -1. Avoids a scan of all servers, because a file may have thousands of targets."""
    match = _SERVER.fullmatch(word)
    nodes = topology.services.get(match[1], ()) if match else ()
    index = int(match[2]) - topology.first_number if match else -1
    return nodes[index] if 0 <= index < len(nodes) else -1


def how_many(words: tuple[str, ...], topology: Topology) -> int:
    """How many servers these words select, as far as known before a run: a role counts as one."""
    return min(len(topology.servers), sum(_count(word, topology) for word in words))


def _count(word: str, topology: Topology) -> int:
    word, service = split_service(word, topology)
    if service is not None:
        return _count(word, topology.only(service))
    servers = len(topology.servers)
    if in_group := OF_GROUP.fullmatch(word):
        return _count(in_group[1], topology)
    if in_place := split_place(word, topology):
        return _count(in_place[0], _alone(in_place[1], topology))
    if count := drawn_count(word, servers) or len(_range_named(word, topology)):
        return count
    if word.startswith(NOT):
        return servers - _count(word.removeprefix(NOT), topology)
    if racks := drawn_racks(word, topology.servers, topology):
        return max(map(len, racks))
    groups = service_groups(topology)
    sizes = {"all": servers, "majority": sum(map(majority_size, groups)), "minority": sum(map(minority_size, groups))}
    return sizes.get(word.removeprefix("random "), 0) or len(servers_at(word, topology)) or 1
