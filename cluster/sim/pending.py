"""What is due in a simulated run, and what a step did, as values with the names of nodes and copies of messages."""

from collections.abc import Iterator
from itertools import islice
from typing import Any, Literal, NamedTuple

import msgspec

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import DELIVER, DETOURS, FAIL, HELD_NS, SERVED, SYNCED, TIMER, TURN, Due
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.sim.copies import detached
from splitbrain.cluster.sim.loop import SimLoop

Outcome = Literal["done", "queued", "dropped", "failed"]


class Pending(msgspec.Struct, frozen=True, kw_only=True, repr_omit_defaults=True):
    """A scheduled event of a simulation: a message, a timer, the end of a disk's sync, or a scheduled fault.

    Two kinds are rare: a `turn` of a host on the cores that `cluster.capacity` models, and a `detour` of a latency
    profile.
    """

    kind: Literal["message", "timer", "sync", "fault", "turn", "detour"]
    time_ns: int | None  # when it is due; None: held, in a mailbox or TCP buffer, or up to a condition or an order
    node: str | None = None  # the receiver of a message, the owner of a timer or a disk
    name: str = ""  # of the message's class, the timer or the fault
    sender: str | None = None  # of a message; None if a fault has sent it
    message: Any = None  # a copy
    is_queued: bool = False  # it has arrived, and waits for the node's CPU or for the end of a pause
    action: Literal["inject", "heal", "continue"] | None = None  # continue: a fault's next stage
    detail: str = ""  # a fault's settings, in words
    number: int | None = None  # of a message in flight between two nodes: it tells equal messages apart


class Emitted(NamedTuple):
    """An event, and the node that emitted it; None for those of faults."""

    node: str | None
    event: Event


class StepResult(Pending, frozen=True, kw_only=True, repr_omit_defaults=True):
    """What one step of a simulation did, with the fields of the `Pending` event that it executed."""

    time_ns: int
    outcome: Outcome = "done"  # queued: it waits in the mailbox; dropped: the node is down or full; failed: the disk
    events: tuple[Emitted, ...] = ()  # copies of those that were recorded in this step


def pending_of(loop: SimLoop) -> list[Pending]:
    """All that is due but the director's calls, in order. What waits for an unknown time comes last."""
    timed: list[tuple[int, bool, Pending]] = []
    waiting: list[Pending] = []
    timers: set[tuple[str | None, str]] = set()  # a crashed incarnation may have left the same wake-up
    serving: set[NodeId] = set()
    for due in sorted(loop.heap, key=lambda due: due[:2]):
        entry = described(loop, due)
        if entry is None or (entry.kind == "timer" and (entry.node, entry.name) in timers):
            continue
        if entry.kind == "timer":
            timers.add((entry.node, entry.name))
        if due[2] == SERVED and due[4] not in loop.nodes[due[3]].at_work:
            serving.add(due[3])
        if entry.time_ns is None:
            waiting.append(entry)
            continue
        timed.append((entry.time_ns, entry.time_ns > due[0], entry))  # a postponed timer enters the heap anew
    for node_id, node in sorted(loop.nodes.items()):
        for entry in _in_mailbox(loop, node, skipped=node_id in serving):
            if entry.time_ns is None:
                waiting.append(entry)
            else:
                timed.append((entry.time_ns, True, entry))
    waiting += _held_messages(loop)
    if loop.order is not None:
        held = (
            Pending(kind="timer", time_ns=None, node=loop.setup.topology.name(node_id), name=name)
            for node_id, node in sorted(loop.nodes.items())
            for name in node.deadlines()
        )
        waiting += [timer for timer in held if (timer.node, timer.name) not in timers]
    return [entry for *_, entry in sorted(timed, key=lambda item: item[:2])] + waiting


def _held_messages(loop: SimLoop) -> Iterator[Pending]:
    """The messages that a machine, TCP or an order holds back for an unknown time."""
    if loop.machine is not None:
        for _, source, target, message in loop.machine.unsent():
            yield _message(loop, None, target, source, message)
    if loop.tcp is not None:
        for source, target, message in loop.tcp.held():
            yield _message(loop, None, target, source, message)
    if loop.order is not None:
        for sent in loop.order.pending():
            yield _message(loop, None, sent.delivery.node, sent.delivery.sender, sent.message)


def described(loop: SimLoop, due: Due) -> Pending | None:
    """An entry of the heap; None if it is stale or the director's. A timer that was set again has its later time."""
    time_ns, number, kind, node_id, sender, what = due
    if kind == DELIVER:
        entry = _message(loop, time_ns if time_ns < HELD_NS else None, node_id, sender, what)
        return entry if sender in (node_id, NOBODY) else msgspec.structs.replace(entry, number=number)
    if kind in (TURN, DETOURS):
        return Pending(kind="turn" if kind == TURN else "detour", time_ns=time_ns)
    node = loop.nodes.get(node_id)
    if node is None:
        return None
    name = loop.setup.topology.name(node_id)
    if kind == TIMER and (deadline_ns := node.deadline_of(what, sender)) is not None:
        return Pending(kind="timer", time_ns=max(time_ns, deadline_ns), node=name, name=what)
    if kind in (SYNCED, FAIL) and what[0] == node.incarnation:
        return Pending(kind="sync", time_ns=time_ns, node=name)
    if kind == SERVED and what == node.incarnation:
        _, source, message = node.at_work.get(sender) or node.mailbox[0]
        return _message(loop, time_ns, node_id, source, message, is_queued=True)
    return None


class Counts(NamedTuple):
    """The counters of a loop by which `outcome_of` sees what a step did."""

    delivered: int
    dropped: int


def outcome_of(loop: SimLoop, due: Due, before: Counts) -> Outcome:
    """What became of an entry that is not stale, and that the loop has just handled."""
    _, _, kind, node_id, sender, what = due
    if kind in (DELIVER, SERVED) and loop.delivered == before.delivered:
        return "dropped" if loop.dropped > before.dropped else "queued"
    if kind == TIMER and (mailbox := loop.nodes[node_id].mailbox) and mailbox[-1] == (TIMER, sender, what):
        return "queued"
    return "failed" if kind == FAIL else "done"


def _in_mailbox(loop: SimLoop, node: DrivenNode, *, skipped: bool) -> Iterator[Pending]:
    """What waits for a node; `skipped`: without the first message, which its CPU works on."""
    for kind, sender, what in islice(node.mailbox, skipped, None):
        if kind == DELIVER:
            yield _message(loop, None, node.id, sender, what, is_queued=True)
        elif (deadline_ns := node.deadline_of(what, sender)) is not None:
            time_ns = deadline_ns if deadline_ns > loop.now_ns else None
            name = loop.setup.topology.name(node.id)
            yield Pending(kind="timer", time_ns=time_ns, node=name, name=what, is_queued=time_ns is None)


def _message(
    loop: SimLoop, time_ns: int | None, target: NodeId, source: NodeId, message: Any, *, is_queued: bool = False
) -> Pending:
    name = loop.setup.topology.name
    return Pending(
        kind="message",
        time_ns=time_ns,
        node=name(target),
        name=type(message).__name__,
        sender=None if source == NOBODY else name(source),
        message=detached(message),
        is_queued=is_queued,
    )
