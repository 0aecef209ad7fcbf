"""A server whose clock is far ahead, and one that writes later."""

from typing import Any

from support.fabrics.fake_node import FakeNode, command, tell

from splitbrain.actors.request import Reply, Request
from splitbrain.actors.services.regions.replica import News
from splitbrain.actors.services.regions.typed_replica import TypedReplica, TypedReplicaSettings
from splitbrain.actors.settings import MS, SECOND


def test_who_writes_over_a_value_from_the_future_is_not_ignored() -> None:
    servers: list[Any] = []
    for number, clock_ns in enumerate((9 * SECOND, 5 * SECOND)):
        node = FakeNode(number, servers=2, clients=2)
        node.clock_ns = clock_ns
        servers.append(TypedReplica(node, TypedReplicaSettings(type="last-writer")))
        servers[-1].start()
    ahead, behind = servers
    tell(ahead, 2, Request(command(2, 1, "change", "k", ("write", "old"))))
    ahead.node.clock_ns += MS
    ahead.node.fire(ahead, "sleep")
    ((_, news),) = ahead.node.sent(News)
    tell(behind, 0, news)
    tell(behind, 3, Request(command(3, 1, "read", "k", None)))
    tell(behind, 3, Request(command(3, 2, "change", "k", ("write", "new"))))
    tell(behind, 3, Request(command(3, 3, "read", "k", None)))
    assert [reply.value for _, reply in behind.node.sent(Reply)] == ["old", None, "new"]
