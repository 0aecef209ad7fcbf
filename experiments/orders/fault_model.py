"""What an order may do to a system, besides making messages and timers late."""

from collections.abc import Container, Iterable
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.settings import Settings
from splitbrain.cluster.order_steps import OrderStep


class Links(NamedTuple):
    """The links from some servers to some servers."""

    senders: Container[NodeId]
    receivers: Container[NodeId]


class FaultModel(NamedTuple):
    """The faults that an order may have."""

    crashing: tuple[NodeId, ...] = ()  # the servers that may crash and restart
    most_crashing: int | None = None  # how many different ones in a run; None: all
    duplicates: tuple[Links, ...] = ()  # where a message may arrive more than once
    repeats_requests: Container[NodeId] = ()  # the servers at which a client's request may too
    loses: tuple[Links, ...] = ()  # where a message may be lost, and not only be late


def is_on(links: Iterable[Links], delivery: OrderStep) -> bool:
    """Whether a message takes one of these links."""
    return any(delivery.sender in senders and delivery.node in receivers for senders, receivers in links)


def limited_faults(system: type[Actor], settings: Settings) -> set[str]:
    """The faults that a system claims to survive only within a bound, or not at all."""
    return {bound.fault for bound in system.bounds(settings)} | set(system.beyond_model)
