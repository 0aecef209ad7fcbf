"""Requests between servers expire by the wall clocks, so a server drops those of a peer whose clock is far behind.

A reply expires with its request, by the requester's own clock, and so needs no rule here.

Source: Cassandra's `Message.Serializer.calculateCreationTimeNanos` and `MonotonicClock`.
"""

from typing import TYPE_CHECKING

from splitbrain.actors.message import Message
from splitbrain.actors.protocols.dynamo.messages import ExpiringHandoff, ExpiringRead, ExpiringWrite
from splitbrain.actors.settings import SECOND

if TYPE_CHECKING:
    from splitbrain.actors.protocols.dynamo.replica import Replica

SAMPLE_EVERY_NS = 10 * SECOND
MOST_PLAUSIBLE_NS = 15 * 60 * SECOND  # a request that seems older counts as sent just now


def start(server: Replica) -> None:
    """At the start of a run the server has long been up, so its next sample of the wall clock is partly due."""
    if server.settings.drop_expired == "all":
        age_ns = 0 if server.node.incarnation else server.node.random("clock samples").randrange(SAMPLE_EVERY_NS)
        sample_clock(server, SAMPLE_EVERY_NS - age_ns)


def sample_clock(server: Replica, again_after_ns: int = SAMPLE_EVERY_NS) -> None:
    server._wall_offset_ns = server.wall_ns() - server.node.monotonic_ns()
    server.node.set_timer("clock_sample", again_after_ns)


def now_ns(server: Replica) -> int:
    """The time by which requests expire. With `drop_expired: all`, it shows a jump only from the next sample on."""
    if server.settings.drop_expired == "all":
        return server.node.monotonic_ns() + server._wall_offset_ns
    return server.wall_ns()


def has_expired(server: Replica, request: Message) -> bool:
    if not isinstance(request, (ExpiringWrite, ExpiringRead, ExpiringHandoff)):
        return False
    late_ns = now_ns(server) - request.expires_ns
    return late_ns > 0 and (server.settings.drop_expired != "all" or late_ns < MOST_PLAUSIBLE_NS)
