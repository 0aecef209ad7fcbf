"""The message that changes the clients' load during a fault, and the events that report too much load."""

from collections.abc import Iterable
from math import prod

from splitbrain.actors.message import Event, Message
from splitbrain.actors.settings import MS

BUSY = 0.9  # share of the time; above it a server's queue sometimes grows without bound
SATURATED_NS = 500 * MS  # a server that is so busy for a shorter time only has a burst


class Load(Message, frozen=True):
    """A message that changes the clients' load from now on. The defaults change nothing."""

    rate_factor: float = 1.0  # arrivals of an open loop come this many times as often
    hot_key: str | None = None  # the key that gets the share `hot_share` of all operations
    hot_share: float = 0.0
    pause_ns: int = 0  # a process waits this long between an answer and its next operation
    retry_after_ns: int = 0  # above 0: send unanswered operations again at this interval
    reconnect: bool = False  # if true, all clients resend their open operations at once, one time


def loads_together(loads: Iterable[Load]) -> Load:
    """Combine loads: rates multiply, pauses add up, and the largest hot share and the shortest retry interval win."""
    active = list(loads)
    if len(active) <= 1:
        return active[0] if active else Load()
    hottest = max(active, key=lambda load: load.hot_share)
    return Load(
        rate_factor=prod(load.rate_factor for load in active),
        hot_key=hottest.hot_key,
        hot_share=hottest.hot_share,
        pause_ns=sum(load.pause_ns for load in active),
        retry_after_ns=min((load.retry_after_ns for load in active if load.retry_after_ns), default=0),
    )


class Backlog(Event, frozen=True):
    """How many arrivals wait for a free process of this client node. Emitted at growing powers of two, and at 0."""

    arrivals: int


class Saturated(Event, frozen=True):
    """The node's modelled cores have had hardly any idle time."""

    for_ns: int  # until now
