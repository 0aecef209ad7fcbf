"""What an order may do to a system, besides making messages and timers late."""

from collections.abc import Container, Iterable
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.chaos.tolerance import DelayLimit
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.define.spec.setting_text import duration_text


class Links(NamedTuple):
    """The links from some servers to some servers."""

    senders: Container[NodeId]
    receivers: Container[NodeId]


class FaultModel(NamedTuple):
    """The faults that an order may have."""

    crashing: tuple[NodeId, ...] = ()  # the servers that may crash and restart
    keeping_writes: Container[NodeId] = ()  # those among them that are only killed, and so lose no unsynced write
    most_crashing: int | None = None  # how many different ones in a run; None: all
    duplicates: tuple[Links, ...] = ()  # where a message may arrive more than once
    repeats_requests: Container[NodeId] = ()  # the servers at which a client's request may too
    loses: tuple[Links, ...] = ()  # where a message may be lost, and not only be late
    longest_ns: int | None = None  # no timer or wait moves the clock past this; None: no limit


def is_on(links: Iterable[Links], delivery: OrderStep) -> bool:
    """Whether a message takes one of these links."""
    return any(delivery.sender in senders and delivery.node in receivers for senders, receivers in links)


def clock_rule(limit: DelayLimit) -> str:
    """What a system's limit on delays means for its orders, as a clause."""
    return f"no timer fires after {duration_text(limit.most_ns)}" if limit.most_ns > 0 else "no time passes"
