"""The timeouts of a coordinator's writes, reads and scans, which share one timer."""

from bisect import insort
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from splitbrain.actors.protocols.dynamo.write import Writes


def schedule(server: Writes, number: int, timeout_ns: int) -> None:
    """Let an operation expire after this time."""
    insort(server.deadlines, (server.node.monotonic_ns() + timeout_ns, number))
    if server.deadlines[0][1] == number:
        server.node.set_timer("deadline", timeout_ns)


def expire_due(server: Writes) -> None:
    """Expire the operations that are due, and set the timer for the next open one."""
    now, past = server.node.monotonic_ns(), 0
    while past < len(server.deadlines):
        due_ns, number = server.deadlines[past]
        if due_ns > now and server.is_open(number):
            break  # skip finished operations: a timer for each would take a fifth of a server's time
        server.expire(number)
        past += 1
    del server.deadlines[:past]
    if server.deadlines:
        server.node.set_timer("deadline", server.deadlines[0][0] - now)
