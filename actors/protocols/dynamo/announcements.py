"""Each node announces the ring's members to its callers, as gossip brings them; see `actors/member_news.py`."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from splitbrain.actors.member_news import MemberNews, MemberRecord, announce
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.dynamo.membership_gossip import LEAVING, NORMAL
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings

if TYPE_CHECKING:
    from splitbrain.actors.protocols.dynamo.dynamo import Dynamo

IN_RING = (NORMAL, LEAVING)  # callers use a node from the end of its join until it has left


def first_spares(settings: DynamoSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
    return tuple(servers[-settings.spares :]) if settings.spares else ()


def announced_spares(settings: DynamoSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
    return first_spares(settings, servers) if settings.announce_members else ()


def announce_members(server: Dynamo) -> None:
    if not server.settings.announce_members:
        return
    records = tuple(
        MemberRecord(moved.node, (moved.since, moved.place), moved.place in IN_RING) for moved in server.all_moved()
    )
    announce(server.node, MemberNews(announced_spares(server.settings, server.node.peers), records))
