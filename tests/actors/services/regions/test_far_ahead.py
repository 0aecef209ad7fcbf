"""A server whose clock is far ahead, and one that writes later."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode, command, tell

from splitbrain.actors.request import Reply, Request
from splitbrain.actors.services.regions.replica import News
from splitbrain.actors.services.regions.typed_replica import TypedReplica, TypedReplicaSettings
from splitbrain.actors.settings import MS, SECOND


def after_a_write(ahead_ns: int) -> Any:
    """A server that has received a write of the key `k` from one whose clock is so far ahead."""
    servers: list[Any] = []
    for number, clock_ns in enumerate((5 * SECOND + ahead_ns, 5 * SECOND)):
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
    return behind


@pytest.mark.parametrize("ahead_ns", [300 * MS, 4 * SECOND])
def test_who_writes_over_a_value_from_the_future_is_not_ignored(ahead_ns: int) -> None:
    behind = after_a_write(ahead_ns)
    tell(behind, 3, Request(command(3, 1, "read", "k", None)))
    tell(behind, 3, Request(command(3, 2, "change", "k", ("write", "new"))))
    tell(behind, 3, Request(command(3, 3, "read", "k", None)))
    assert [reply.value for _, reply in behind.node.sent(Reply)] == ["old", None, "new"]


@pytest.mark.parametrize(("ahead_ms", "stamp_ms"), [(300, 5301), (600, 5000), (3_600_000, 5000)])
def test_the_stamps_of_other_keys_follow_no_clock_that_is_far_ahead(ahead_ms: int, stamp_ms: int) -> None:
    behind = after_a_write(ahead_ms * MS)
    tell(behind, 3, Request(command(3, 1, "change", "other", ("write", 1))))
    assert behind.value_of("other").stamp.time_ns == stamp_ms * MS
