"""The steps of a restart, during all of which a server refuses clients.

After `start_delay`, the server waits for a peer that runs, or until all seeds turn out to be starting too. This is the
shadow round, which ends after `shadow_round` at the latest. The server then gossips, and waits for `gossip_settle`.
It asks the seeds at once, and all peers every 5 s. In a small cluster, every server counts as a seed.

Source: Cassandra's `Gossiper.doShadowRound`, for a server that is a seed, and `Gossiper.waitToSettle`.
"""

from collections import Counter
from functools import lru_cache
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.events.members import StartProlonged
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.membership_gossip import SEEDS_SILENT_NS
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.settings import SECOND
from splitbrain.actors.zones import zones_of

if TYPE_CHECKING:
    from splitbrain.actors.protocols.dynamo.dynamo import Dynamo

CHECK_EVERY_NS = SECOND
SEEDS_PER_REGION = 3


class ShadowRequest(Message, frozen=True):
    """A starting server's search for a peer."""


class ShadowReply(Message, frozen=True):
    """The reply to ShadowRequest."""

    is_starting: bool


class ShadowRound(msgspec.Struct):
    """The state of a server that does not gossip yet."""

    awaited: list[NodeId]
    waited_ns: int = 0

    def note_reply(self, peer: NodeId, reply: ShadowReply) -> None:
        self.awaited = [other for other in self.awaited if other != peer] if reply.is_starting else []


def seeds_for(node: Node, settings: DynamoSettings) -> tuple[NodeId, ...]:
    """The other servers that a server asks first; empty if it asks all. A seed stays one if it leaves the ring."""
    if not settings._has_seeds(node.peers):
        return ()
    seeds = _seeds_among(node.peers, tuple(node.regions), tuple(zones_of(node.regions)))
    return tuple(seed for seed in seeds if seed != node.id)


@lru_cache(maxsize=16)  # all servers compute the same
def _seeds_among(servers: tuple[NodeId, ...], regions: tuple[str, ...], zones: tuple[str, ...]) -> tuple[NodeId, ...]:
    """The first servers of each region, from its zones in turn. Consecutive servers are in different racks anyway."""
    zone_sizes: Counter[str] = Counter()
    candidates: dict[str, list[tuple[int, NodeId]]] = {}  # by region, each with its position in its zone
    for server in servers:
        candidates.setdefault(regions[server], []).append((zone_sizes[zones[server]], server))
        zone_sizes[zones[server]] += 1
    seeds: list[NodeId] = []
    for in_region in candidates.values():
        seeds += [server for _, server in sorted(in_region)[:SEEDS_PER_REGION]]
    return tuple(seeds)


def begin(server: Dynamo) -> None:
    seeds = seeds_for(server.node, server.settings) or server.others
    server._shadow = ShadowRound(list(seeds) if server.settings.shadow_round_ns else [])
    for peer in server._shadow.awaited:
        server.node.send(peer, ShadowRequest())
    server.node.set_timer("started", server.settings.start_delay_ns)


def advance(server: Dynamo) -> None:
    """Go on with the shadow round, or begin to gossip."""
    shadow, settings = server._shadow, server.settings
    if shadow and shadow.awaited and shadow.waited_ns < settings.shadow_round_ns:
        if _is_resend_due(server, shadow):
            for peer in server.others:
                server.node.send(peer, ShadowRequest())
        shadow.waited_ns += CHECK_EVERY_NS
        server.node.set_timer("started", CHECK_EVERY_NS)
        server.node.emit(StartProlonged(CHECK_EVERY_NS))
        return
    server._shadow, server._is_starting = None, False
    server.start_detector()
    if settings.gossip_settle_ns:
        server._is_starting = True
        server.node.set_timer("gossip_settled", settings.gossip_settle_ns)


def _is_resend_due(server: Dynamo, shadow: ShadowRound) -> bool:
    """Whether another 5 s have passed since the first request. Without seeds, `start_delay` counts as one check."""
    has_seeds = server.settings._has_seeds(server.node.peers)
    silent_ns = shadow.waited_ns + (server.settings.start_delay_ns if has_seeds else CHECK_EVERY_NS)
    return silent_ns >= SEEDS_SILENT_NS and silent_ns % SEEDS_SILENT_NS < CHECK_EVERY_NS
