"""Hands a timed run over to an order, between two of its steps.

No server's state changes. All that is under way waits for the order's steps: messages, wherever they are, timers and
syncs. Servers that are down stay down, and links that are cut stay cut. Pauses and CPUs end, since an order can delay
any step. A draining server takes requests again, since an order has no refusals. Faults of clocks and disks stay in
force.
"""

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from splitbrain.actors.client import Client
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.refusals import ConnectionRefused
from splitbrain.cluster.control import Control
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import DELIVER, FAIL, SYNCED, Due
from splitbrain.cluster.engine.tcp_transport import TcpTransport
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.order import Order


class UnderWay(NamedTuple):
    """A message that no handler has taken yet."""

    source: NodeId
    target: NodeId
    message: Message
    sent_ns: int  # the receiver's timers that were due by then fire first


def hand_over(loop: SimLoop, control: Control) -> None:
    """Let the order of the loop's setup decide all further steps."""
    entries = loop.end_timing()
    messages = list(_under_way(loop, entries))
    order = loop.order = Order(loop, loop.setup.order or ())
    loop.machine, loop.syncs_at_once = None, True
    loop.tcp = loop.tcp and TcpTransport(loop, loop.setup.tcp_timeout_ns)
    for end_refusals in control.drains.draining.values():
        end_refusals()
    for node in loop.nodes.values():
        _release(loop, node)
    for _, _, kind, node_id, sender, what in entries:
        if kind == FAIL:
            loop.push(loop.now_ns, kind, node_id, sender, what)
        elif kind == SYNCED and node_id in loop.nodes and what[0] == loop.nodes[node_id].incarnation:
            order.adopt_sync(loop.nodes[node_id], what)
    for source, target, message, sent_ns in messages:
        if source in (target, NOBODY):
            loop.push(loop.now_ns, DELIVER, target, source, message)
        else:
            order.adopt(source, target, message, sent_ns=sent_ns)
    cut = (link for rule in control.rules() if rule.drop for link in product(rule.sources, rule.targets))
    order.cuts.update((source, target) for source, target in cut if source != target)
    for server in loop.setup.topology.servers:
        if (damage := control.take_damage(server)) is not None:
            loop.damages[server] = damage
    order.schedule()


def _under_way(loop: SimLoop, entries: list[Due]) -> Iterator[UnderWay]:
    """All messages, those nearest to their handlers first."""
    now_ns = loop.now_ns
    for node in loop.nodes.values():
        sent_ns = -1  # a message that waits ahead of all timers may stay ahead of them
        for kind, sender, what in (*node.at_work.values(), *node.mailbox):
            if kind == DELIVER:
                yield UnderWay(sender, node.id, what, sent_ns)
            else:
                sent_ns = now_ns
    for _, _, kind, target, source, message in entries:
        if kind == DELIVER and not isinstance(message, ConnectionRefused):  # a duplicate of it would mislead its caller
            yield UnderWay(source, target, message, now_ns)
    if loop.tcp is not None:
        for source, target, message in loop.tcp.held():
            yield UnderWay(source, target, message, now_ns)
    if loop.machine is not None:
        for _, source, target, message in loop.machine.unsent():
            yield UnderWay(source, target, message, now_ns)


def _release(loop: SimLoop, node: DrivenNode) -> None:
    """Let a node take each input at once, and a client node start no operation by itself."""
    node.mailbox.clear()
    node.at_work.clear()
    node.serving = False
    loop.resume(node.id)
    loop.regate(node)
    node.sync_at_once(True)
    if isinstance(node.actor, Client):
        node.actor.follow_order()
