"""Writes: a coordinator makes the event, sends the new clock to the owners, and answers after w of them.

Every put becomes a write in `coordinate_put`, however it has come. `forwarding` brings it to its coordinator, `targets`
chooses the receivers of its copies, and `deadlines` times it out.

Source: Dynamo §4.3-4.6. A write that fails is not rolled back: it may be seen later.
"""

from typing import ClassVar

import msgspec

from splitbrain.actors.events.replicas import TooManySiblings, Trips
from splitbrain.actors.incarnations import first_number
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo import deadlines, expiry, forwarding
from splitbrain.actors.protocols.dynamo.commit_log import Blocked
from splitbrain.actors.protocols.dynamo.forwarding import Forwarding
from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    ExpiringWrite,
    Forwarded,
    Polled,
    Put,
    Record,
    ReplicaWrote,
    StampedPut,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.ranking import SMOOTHING
from splitbrain.actors.protocols.dynamo.replica import live
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.taken_puts import AcceptedPut, TakenPuts, slot_of_put
from splitbrain.actors.protocols.dynamo.targets import Target, sloppy_targets
from splitbrain.actors.state.consistency import Level, Requirements, met
from splitbrain.actors.versions import Clock
from splitbrain.actors.versions.content import NEVER, Content, Writer
from splitbrain.actors.versions.vector import Context, UnreadableContext, from_token, token


class Writing(msgspec.Struct):
    """A write that not all replicas have answered yet."""

    client: NodeId
    process: int
    serial: int
    key: str
    clock: Clock
    seen: bytes  # the context for the client
    needs: Requirements
    silent: list[Target]
    began_ns: int
    acked: list[NodeId]  # owners
    answered: bool = False
    trips_ns: list[tuple[NodeId, int]] = []
    seat: int = -1  # the client slot, see `taken_puts`


class Writes(TakenPuts):
    """The coordinator of puts."""

    volatile: ClassVar = {
        **TakenPuts.volatile,
        "ops": int,
        "writing": dict[int, Writing],
        "forwarding": dict[int, Forwarding],
        "deadlines": list[tuple[int, int]],
        "pace_ns": dict[NodeId, int],
    }
    __slots__ = ("deadlines", "forwarding", "ops", "pace_ns", "writing")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.ops = self.first_op()
        self.writing: dict[int, Writing] = {}
        self.forwarding: dict[int, Forwarding] = {}
        self.deadlines: list[tuple[int, int]] = []  # (time, op) in order
        self.pace_ns: dict[NodeId, int] = {}  # each replica's moving average time to acknowledge a write

    def first_op(self) -> int:
        """The first number of this incarnation's operations: late answers to earlier ones match none of them."""
        return first_number(self.node)

    # the choice of the coordinator

    def on_put(self, client: NodeId, put: Put) -> None:
        """Coordinate the write, or forward it to a server that can."""
        forwarding.route(self, client, put)

    def on_poll_due(self, number: int) -> None:
        forwarding.poll_coordinators(self, number)

    def on_polled(self, node: NodeId, answer: Polled) -> None:
        super().on_polled(node, answer)
        forwarding.dispatch_waiting(self)

    def coordinator_of(self, client: NodeId, put: Put) -> NodeId:
        """The node that makes a put's event. A duplicate gets the same node, or there would be two events."""
        last = self.taken.get(slot_of_put(client, put))
        if last is not None and last.is_later_than(put):
            return self.node.id
        if last is not None and last.is_of(put):
            return self.node.id if last.passed_to is None else last.passed_to
        return forwarding.best_coordinator(self, put)

    def on_forwarded(self, _: NodeId, forwarded: Forwarded) -> None:
        """Coordinate a forwarded put, as a fallback node if need be: forwarding it again could loop."""
        self.coordinate_put(forwarded.client, forwarded.put)

    def coordinators(self, partition: int) -> list[NodeId]:
        """The healthy owners; without any, the healthy fallback nodes of a sloppy quorum; else all owners."""
        owners = self.ring.owners(partition)
        healthy = [node for node in owners if self.is_up(node)]
        if not healthy and self.settings.quorum == "sloppy":
            healthy = [node for node in self.ring.stand_ins(partition) if self.is_up(node)]
        return healthy or list(owners)

    # the write

    def coordinate_put(self, client: NodeId, put: Put) -> None:
        """Make the event, save it and send it to the replicas; only once for a put that arrives twice.

        An event must be stored before the next one is made, so the whole put waits for a lagging log. With `lww` there
        are no events, and only this node's copy waits.
        """
        if self._log is not None and self.settings.conflicts != "lww" and self._is_log_lagging():
            self._log.block(client, put)
            return
        is_repeated = self._is_repeated(client, put)
        if not is_repeated and self.is_taken(client, put):
            return
        self.take(client, put)
        try:
            context = from_token(put.context)
        except UnreadableContext:
            self.refuse(client, put, "bad-context")
            return
        partition = self.partition(put.key)
        targets = self.write_targets(partition)
        needs = self.write_needs(partition, put.level)
        if not self.enough(needs, targets):
            self.refuse(client, put, "copy-refused" if is_repeated else "unavailable")
            return
        record, seen = self.event_for(put, context)
        if self.too_many(put.key, record.clock):
            self.refuse(client, put, "too-many-siblings")
            return
        self.ops += 1
        op = Writing(
            client=client,
            process=put.process,
            serial=put.serial,
            key=put.key,
            clock=record.clock,
            seen=token(self.context_after(record.clock, seen)),
            needs=needs,
            silent=[],
            began_ns=self.node.monotonic_ns(),
            acked=[],
            seat=slot_of_put(client, put)[1],
        )
        self.writing[self.ops] = op
        self.send_copies(self.ops, op, targets, Record(self.mechanism.cut(record.clock), record.epoch))
        self.await_until(self.ops)
        self.advance_write(self.ops, op)

    def _resume(self, blocked: Blocked) -> None:
        """Go on with a write that has waited for the log. Give a put up if it is too old, or has gone elsewhere."""
        sender, write = blocked.sender, blocked.write
        is_in_time = self.node.monotonic_ns() - blocked.since_ns < self.settings.timeout_ns
        if isinstance(write, WriteReplica):
            self._apply(sender, write)
        elif is_in_time and not self._has_forwarded(sender, write):
            self.coordinate_put(sender, write)
        else:
            self.node.send(sender, Answer(write.process, write.serial, "too-few-replicas"))

    def _is_repeated(self, client: NodeId, put: Put) -> bool:
        """Whether it is a stamped put of which this node has sent out a copy. It is then written again."""
        last = self.taken.get(slot_of_put(client, put))
        if not isinstance(put, StampedPut) or last is None or not last.is_of(put):
            return False
        return last.answer is None or last.answer.error != "unavailable"

    def answer_put(self, op: Writing, answer: Answer) -> None:
        """Send the client the outcome of its write."""
        last = self.taken.get((op.client, op.seat))
        if last is not None and (last.process, last.serial) == (op.process, op.serial):
            last.answer = answer
        self.node.send(op.client, answer)

    def refuse(self, client: NodeId, put: Put, error: str) -> None:
        """Refuse a put definitely: neither it nor a later duplicate has any effect."""
        answer = Answer(put.process, put.serial, error)
        self.taken[slot_of_put(client, put)] = AcceptedPut(put.serial, answer, put.process)
        self.node.send(client, answer)

    def event_for(self, put: Put, context: Context) -> tuple[Record, Context]:
        """The node's clock after the write, and the context that the client gets."""
        record = self.base_of(put.key)
        epoch = record.epoch or self.new_epoch()
        stamp_ns = put.stamp_ns if isinstance(put, StampedPut) else self.wall_ns()
        content = Content(put.value, stamp_ns if put.delete else NEVER)
        writer = Writer(self.actor_id(epoch), put.process, stamp_ns)
        clock, seen = self.mechanism.update(record.clock, self.context_for(context), content, writer)
        return Record(clock, epoch), seen

    def context_for(self, context: Context) -> Context:
        """The context that the write supersedes: the client's, unchanged. A hook for mutants."""
        return context

    def context_after(self, clock: Clock, seen: Context) -> Context:
        """The client's new context: its old one and its own write, without siblings that it has not seen."""
        return seen

    def base_of(self, key: str) -> Record:
        """The record on which a new event builds; `HintedHandoff` adds a fallback node's hints."""
        return self.store.get(key) or Record(self.mechanism.empty)

    def too_many(self, key: str, clock: Clock) -> bool:
        """Whether a write must be refused since it would leave too many siblings; warns before that."""
        siblings = len(live(clock))
        if siblings < self.settings.siblings_warn:
            return False
        refused = siblings > self.settings.siblings_most
        self.node.emit(TooManySiblings(key, siblings, refused))
        return refused

    def write_needs(self, partition: int, level: Level | str | None) -> Requirements:
        """The acknowledgements that a write needs, in each write ring; `any` needs none."""
        level = self.settings.w if level is None else level
        if level == "any":
            return ()
        needs: Requirements = ()
        for ring in self.write_rings():
            needs += self.needs(level, ring.owners(partition))
        return needs

    def write_targets(self, partition: int) -> list[Target]:
        """The owners in all write rings; with a sloppy quorum, a healthy fallback node for each that is down."""
        owners = dict.fromkeys([owner for ring in self.write_rings() for owner in ring.owners(partition)])
        if self.settings.quorum == "strict":
            return [Target(owner, owner) for owner in owners]
        return self.with_stand_ins(partition, list(owners))

    def with_stand_ins(self, partition: int, owners: list[NodeId]) -> list[Target]:
        """The healthy owners, and for each other owner the next healthy node on the ring (§4.6)."""
        return sloppy_targets(self, partition, owners)

    def enough(self, needs: Requirements, targets: list[Target]) -> bool:
        """Whether enough replicas are healthy for the request to succeed, as far as this node knows."""
        trusts_ring = self.settings.detector == "gossip" or self.knows_ring()  # Cassandra does, even after a pause
        return trusts_ring and met(needs, [target.owner for target in targets if self.is_up(target.node)])

    def send_copies(self, number: int, op: Writing, targets: list[Target], record: Record) -> None:
        """Save this node's copy and send the others; save a hint for an owner that is down and has no fallback."""
        me = self.node.id
        needs_no_copy = not self.settings._forwards_puts and bool(op.needs)
        if not needs_no_copy and me not in [target.node for target in targets]:
            self.keep_apart(op, record)
        remote = []
        for target in targets:
            if target.node == me and self.settings.conflicts == "lww" and self._is_log_lagging():
                remote.append(target)  # it waits like the copies of other coordinators
            elif target.node == me and target.owner == me:
                self.keep(op.key, record)
                op.acked.append(me)
            elif target.node == me:
                self.keep_hint(target.owner, op.key, op.clock)
                op.acked.append(target.owner)
            elif not self.is_up(target.node) and self.settings.hinted_handoff:
                self._hint_missed(target.owner, op)
                self.hint_kept(op, target.owner)
            else:
                remote.append(target)
                self.ranking.note_request(target.node, op.began_ns)
        op.silent = remote
        self.send_out(number, op, remote)

    def send_out(self, number: int, op: Writing, targets: list[Target]) -> None:
        """Send a copy to each target; `RegionRelay` overrides it."""
        for target in targets:
            self.node.send(target.node, self.copy_for(number, op, target))

    def copy_for(self, number: int, op: Writing, target: Target) -> WriteReplica:
        if not self.settings.drop_expired:
            return WriteReplica(number, op.key, op.clock, target.stands_for)
        left_ns = op.began_ns + self.settings.timeout_ns - self.node.monotonic_ns()
        return ExpiringWrite(number, op.key, op.clock, target.stands_for, expires_ns=expiry.now_ns(self) + left_ns)

    def _hint_missed(self, owner: NodeId, op: Writing) -> None:
        """Keep a hint for an owner that is down or has not replied; `HintedHandoff` implements it."""
        raise NotImplementedError

    def keep_apart(self, op: Writing, record: Record) -> None:
        """Save the event on a coordinator that is no target: it must be durable before any node gets it."""
        self.keep_hint(self.ring.owners(self.partition(op.key))[0], op.key, op.clock)

    def hint_kept(self, op: Writing, owner: NodeId) -> None:
        """Called after a hint was saved. Does nothing, since such a hint counts towards no quorum."""

    def on_replica_wrote(self, node: NodeId, answer: ReplicaWrote) -> None:
        """Count a replica's acknowledgement of a write or a read repair."""
        op = self.writing.get(answer.op)
        if op is None:
            self.read_repaired(answer.op, node, answer)
            return
        target = Target(node if answer.stands_for is None else answer.stands_for, node)
        if target not in op.silent:
            return  # a duplicate
        op.silent.remove(target)
        op.acked.append(target.owner)
        trip_ns = self.node.monotonic_ns() - op.began_ns
        op.trips_ns.append((node, trip_ns))
        self.ranking.note_reply(node, op.began_ns, op.began_ns + trip_ns)
        pace_ns = self.pace_ns.get(node, trip_ns)
        self.pace_ns[node] = pace_ns + (trip_ns - pace_ns) // SMOOTHING
        self.advance_write(answer.op, op)

    def read_repaired(self, number: int, node: NodeId, answer: ReplicaWrote) -> None:
        """Called when a replica acknowledges a blocking read repair; `Reads` overrides it."""

    def advance_write(self, number: int, op: Writing) -> None:
        """Answer the client once enough copies are durable; forget the write once all are."""
        if not op.answered and met(op.needs, op.acked):
            op.answered = True
            self.answer_put(op, Answer(op.process, op.serial, None, (), op.seen))
        if not op.silent:
            self.end_write(number, op)

    def end_write(self, number: int, op: Writing) -> None:
        if self.writing.pop(number, None) is not None and self.settings.trace_trips and op.trips_ns:
            self.node.emit(Trips(True, tuple(op.trips_ns)))

    # time-outs

    def await_until(self, number: int) -> None:
        """Schedule the timeout of an operation."""
        is_write = number in self.writing or number in self.forwarding
        timeout_ns = self.settings.timeout_ns if is_write else self.settings._read_timeout_ns
        deadlines.schedule(self, number, timeout_ns)

    def on_deadline(self) -> None:
        """Give up on silent replicas, and save their copies as hints."""
        deadlines.expire_due(self)

    def is_open(self, number: int) -> bool:
        """Whether an operation still waits for answers."""
        return number in self.writing or number in self.forwarding

    def expire(self, number: int) -> None:
        """End an operation at its time-out, if it is still open."""
        forwarding.expire(self, number)
        op = self.writing.get(number)
        if op is None:
            return
        if not op.answered:
            self.answer_put(op, Answer(op.process, op.serial, "too-few-replicas"))
        if self.settings.hinted_handoff:
            for target in op.silent:
                self._hint_missed(target.owner, op)
        self.end_write(number, op)

    handlers: ClassVar = {
        **TakenPuts.handlers,
        Put: on_put,
        StampedPut: on_put,
        Forwarded: on_forwarded,
        Polled: on_polled,
        ReplicaWrote: on_replica_wrote,
    }
    timers: ClassVar = {**TakenPuts.timers, "deadline": on_deadline, "poll": on_poll_due}
    events: ClassVar[tuple[type[Event], ...]] = (*TakenPuts.events, TooManySiblings, Trips)
