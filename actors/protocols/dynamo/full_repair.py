"""An operator's repair: a node brings all replicas of its partitions up to date, once, and reports the outcome.

Each partition has a session, and all run at once. A session compares the keys with each other owner, a batch at a time,
and exchanges the copies that differ. Then it returns to the earlier owners, which lack what the later ones had.

Source: Cassandra's full repair, which covers all data, streams the differences, and fails if a replica is down. It
reads every key to build its Merkle trees. Ours are always built, so fingerprints of all keys stand for that work.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Handler
from splitbrain.actors.operator import CommandDone, CommandRefused, StartRepair
from splitbrain.actors.protocols.dynamo.membership_gossip import DEAD
from splitbrain.actors.protocols.dynamo.messages import Copy

if TYPE_CHECKING:
    from splitbrain.actors.protocols.dynamo.dynamo import Dynamo

OPEN_REPAIRS = "open repairs"  # the key on disk for their commands


class ValidateRange(Message, frozen=True):
    """The fingerprints of the sender's keys of a partition, from `first` up to but excluding `end`."""

    op: int
    partition: int
    first: str
    end: str | None  # None: the partition's end
    keys: tuple[tuple[str, int], ...]


class RangeValidated(Message, frozen=True):
    """The reply to ValidateRange: the differences before `end`, which is earlier if they exceed a batch."""

    op: int
    end: str | None
    copies: tuple[Copy, ...]
    wanted: tuple[str, ...]


class StreamCopies(Message, frozen=True):
    """The copies that the receiver has asked for."""

    op: int
    partition: int
    copies: tuple[Copy, ...]


class CopiesStreamed(Message, frozen=True):
    """The reply to StreamCopies: they are merged."""

    op: int


class RepairSession(msgspec.Struct):
    """The repair of one partition. It has one request open, at the first of its peers."""

    command: int
    partition: int
    peers: list[NodeId]  # still to be visited, in order
    next_key: str | None = ""  # where the next comparison begins; None: all keys are compared
    wanted: tuple[str, ...] = ()  # the keys that the peer gets before that


# the node that runs the repair


def _on_start_repair(server: Dynamo, _: NodeId, repair: StartRepair) -> None:
    for partition in server.ring.owned_by(server.node.id):
        if peers := [owner for owner in server.ring.owners(partition) if owner != server.node.id]:
            _continue_session(server, RepairSession(repair.command, partition, peers + peers[:-1]))
    _save_open_repairs(server)
    _end_repair_if_done(server, repair.command)
    _fail_blocked_repairs(server)


def _continue_session(server: Dynamo, session: RepairSession) -> None:
    """Send a session's next request, if it has one."""
    if session.next_key is None and not session.wanted:
        session.peers, session.next_key = session.peers[1:], ""
    if not session.peers:
        _end_repair_if_done(server, session.command)
        return
    server.ops += 1
    server._repair_sessions[server.ops] = session
    _send_repair_request(server, server.ops, session)


def _send_repair_request(server: Dynamo, op: int, session: RepairSession) -> None:
    server.node.set_timer("repair_stalled", server.settings.timeout_ns)
    peer, partition, batch = session.peers[0], session.partition, server.settings.batch
    if session.wanted:
        copies = server.copies(list(session.wanted))
        server.say(peer, StreamCopies(op, partition, copies), len(copies))
        return
    assert session.next_key is not None
    keys = sorted(key for key in server.tree(partition) if key >= session.next_key)
    end = keys[batch] if len(keys) > batch else None
    fingerprints = tuple((key, server.fingerprints[key]) for key in keys[:batch])
    server.say(peer, ValidateRange(op, partition, session.next_key, end, fingerprints))


def _on_range_validated(server: Dynamo, _: NodeId, reply: RangeValidated) -> None:
    if (session := server._repair_sessions.pop(reply.op, None)) is not None:
        for key, clock in reply.copies:
            server.merge(key, clock)
        session.next_key, session.wanted = reply.end, reply.wanted
        _continue_session(server, session)


def _on_copies_streamed(server: Dynamo, _: NodeId, reply: CopiesStreamed) -> None:
    if (session := server._repair_sessions.pop(reply.op, None)) is not None:
        session.wanted = ()
        _continue_session(server, session)


def _on_repair_stalled(server: Dynamo) -> None:
    """Resend only when no session has moved for a timeout: replies that are merely queued must add no load."""
    _fail_blocked_repairs(server)
    for op, session in server._repair_sessions.items():
        _send_repair_request(server, op, session)


# the other owners


def _on_validate_range(server: Dynamo, peer: NodeId, request: ValidateRange) -> None:
    if not server.keeps(request.partition):
        return
    theirs, end, batch = dict(request.keys), request.end, server.settings.batch
    mine = (key for key in server.tree(request.partition) if request.first <= key and (end is None or key < end))
    differing = sorted(key for key in {*mine, *theirs} if server.fingerprints.get(key) != theirs.get(key))
    if len(differing) > batch:
        differing, end = differing[:batch], differing[batch]
    copies, wanted = server.copies(differing), tuple(key for key in differing if key in theirs)
    server.say(peer, RangeValidated(request.op, end, copies, wanted), len(copies))


def _on_stream_copies(server: Dynamo, peer: NodeId, request: StreamCopies) -> None:
    if server.keeps(request.partition):
        for key, clock in request.copies:
            server.merge(key, clock)
        server.say(peer, CopiesStreamed(request.op))


# outcomes


def fail_interrupted(server: Dynamo) -> None:
    """After a restart."""
    for command in server.node.load().facts.get(OPEN_REPAIRS, ()):
        _end_repair(server, CommandRefused(command, "it restarted during the repair"))


def fail_on_ring_change(server: Dynamo) -> None:
    for command in _open_repairs(server):
        _end_repair(server, CommandRefused(command, "the ring changed during the repair"))


def _fail_blocked_repairs(server: Dynamo) -> None:
    dead = {peer for peer in server.others if server.record_of(peer).health == DEAD}
    blocked = {session.command for session in server._repair_sessions.values() if dead.intersection(session.peers)}
    for command in sorted(blocked):
        _end_repair(server, CommandRefused(command, "a replica of its keys is down or can't be reached"))


def _end_repair_if_done(server: Dynamo, command: int) -> None:
    if all(session.command != command for session in server._repair_sessions.values()):
        _end_repair(server, CommandDone(command))


def _end_repair(server: Dynamo, outcome: CommandDone | CommandRefused) -> None:
    sessions = server._repair_sessions.items()
    server._repair_sessions = {op: session for op, session in sessions if session.command != outcome.command}
    _save_open_repairs(server)
    server.node.emit(outcome)


def _open_repairs(server: Dynamo) -> tuple[int, ...]:
    return tuple(sorted({session.command for session in server._repair_sessions.values()}))


def _save_open_repairs(server: Dynamo) -> None:
    server.node.save(**{OPEN_REPAIRS: _open_repairs(server)})


HANDLERS: Mapping[type[Message], Handler] = {
    StartRepair: _on_start_repair,
    ValidateRange: _on_validate_range,
    RangeValidated: _on_range_validated,
    StreamCopies: _on_stream_copies,
    CopiesStreamed: _on_copies_streamed,
}
TIMERS = {"repair_stalled": _on_repair_stalled}
