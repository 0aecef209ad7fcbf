"""Hinted handoff: another node stores the writes for an owner that is down, and hands them over when it is back.

A hint's age is that of its oldest sibling, and its newer siblings expire with it. A hint that is made after a timeout
counts its age from the start of the write. A message may wait in a paused server for any time, so a server that was
paused or down accepts no hints until it has the current ring.

Source: Dynamo §4.6. Hints are stored apart from the replica's own keys, survive a crash of their holder, and expire
after their lifetime; anti-entropy then delivers the writes. An owner gets one batch at a time, the next after it has
acknowledged the last, so that a node that comes back isn't flooded.
"""

from math import inf
from typing import ClassVar

import msgspec

from splitbrain.actors.events.replicas import Background, Hinted
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo import expiry
from splitbrain.actors.protocols.dynamo.hint_files import BufferedHint, HintFiles
from splitbrain.actors.protocols.dynamo.membership_gossip import JOINING, LEAVING, NORMAL
from splitbrain.actors.protocols.dynamo.messages import ExpiringHandoff, HandedOff, Handoff, Record, WriteReplica
from splitbrain.actors.protocols.dynamo.read import Reads
from splitbrain.actors.protocols.dynamo.replica import encode, fingerprint
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.write import Writing
from splitbrain.actors.state.ring import Ring
from splitbrain.actors.versions import Clock

HINT = "hint "  # prefix of hints among the facts on disk: "hint 3 k1"
EXPIRED = 3  # handoff periods after which an unacknowledged batch is sent again


class Hint(msgspec.Struct, frozen=True):
    """A copy for another node, and the time of its oldest write (by this node's `hint_clock_ns`)."""

    clock: Clock
    since_ns: int


class Batch(msgspec.Struct, frozen=True):
    """A batch of hints in flight to an owner."""

    op: int
    since_ns: int


class HintedHandoff(Reads):
    """The layer that stores hints and hands them over."""

    volatile: ClassVar = {
        **Reads.volatile,
        "hints": dict[NodeId, dict[str, Hint]],
        "handing": dict[NodeId, Batch],
        "stand_in_epochs": dict[str, int],
        "wall_began_ns": int,
        "_hint_files": HintFiles,
        "_hinted_since_ns": dict[NodeId, int],
    }
    __slots__ = (
        "_hint_files", "_hinted_since_ns", "_may_have_strays", "_no_hint_before_ns", "handing", "hints",
        "stand_in_epochs", "wall_began_ns",
    )  # fmt: skip

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.hints: dict[NodeId, dict[str, Hint]] = {}  # by owner and key
        self.handing: dict[NodeId, Batch] = {}  # by owner
        self.wall_began_ns = 0  # the wall clock minus the monotonic clock, when this node started
        self.stand_in_epochs: dict[str, int] = {}  # epochs of this node's events for keys that it doesn't own
        self._hint_files = HintFiles()
        self._hinted_since_ns: dict[NodeId, int] = {}  # by owner: since when it has had hints without a break
        # Without these two, each period of a long outage would visit all hints.
        self._may_have_strays = True
        self._no_hint_before_ns = -inf

    def start(self) -> None:
        """Load the hints from disk."""
        super().start()
        self.wall_began_ns = self.wall_ns() - self.node.monotonic_ns()
        for name, value in sorted(self.node.load().facts.items()):
            if name.startswith(HINT) and value is not None:
                owner, key = name.removeprefix(HINT).split(" ", 1)
                self.hints.setdefault(int(owner), {})[key] = msgspec.convert(value, Hint)
        self._hinted_since_ns = {owner: min(h.since_ns for h in held.values()) for owner, held in self.hints.items()}
        if self.settings.hint_flush_every_ns:
            phases = self.node.random("hint periods")
            self.node.set_timer("hint_flush", phases.randrange(self.settings.hint_flush_every_ns))
            self.node.set_timer("handoff", phases.randrange(self.settings.handoff_every_ns))
        elif self.hints:
            self.node.set_timer("handoff", self.settings.handoff_every_ns)

    def restore(self, state: object) -> None:
        super().restore(state)
        self._no_hint_before_ns = -inf

    def rings_changed(self) -> None:
        super().rings_changed()
        self._may_have_strays = True

    # storing hints

    def hint_clock_ns(self) -> int:
        """The wall clock at this node's start, plus the monotonic time since.

        A hint that lives too long resurrects deleted data. So jumps of the wall clock while a node runs must not
        count; the wall clock only shows how long a node was down.
        """
        return self.wall_began_ns + self.node.monotonic_ns()

    def _is_past_window(self, owner: NodeId) -> bool:
        now_ns = self.hint_clock_ns()
        return 0 < self.settings.hint_window_ns < now_ns - self._hinted_since_ns.get(owner, now_ns)

    def _hint_missed(self, owner: NodeId, op: Writing) -> None:
        now_ns, age_ns = self.hint_clock_ns(), self.node.monotonic_ns() - op.began_ns
        if self._is_past_window(owner):
            return
        if self.settings.hint_flush_every_ns:
            self._hint_files.buffer.append(BufferedHint(owner, op.key, op.clock, now_ns - age_ns))
        else:
            self.keep_hint(owner, op.key, op.clock, age_ns=age_ns)

    def _flush_hints(self) -> None:
        for hint in self._hint_files.flush():
            if hint.key not in self.hints.get(hint.owner, ()):
                self._hint_files.open_keys.setdefault(hint.owner, set()).add(hint.key)
            self.keep_hint(hint.owner, hint.key, hint.clock, age_ns=self.hint_clock_ns() - hint.since_ns)

    def _on_hint_flush_due(self) -> None:
        self._flush_hints()
        self.node.set_timer("hint_flush", self.settings.hint_flush_every_ns)

    def keep_hint(self, owner: NodeId, key: str, clock: Clock, *, age_ns: int = 0) -> None:
        """Save a copy for an owner that is down, merged with the hint that exists already.

        Args:
            age_ns: how old the write is, if it was not made just now.
        """
        if owner == self.node.id:
            self.merge(key, clock)  # the owner is this node after all
            return
        if not self.hints and not self.settings.hint_flush_every_ns:
            self.node.set_timer("handoff", self.settings.handoff_every_ns)
        held = self.hints.get(owner, {}).get(key)
        hint = Hint(clock, self.hint_clock_ns() - age_ns)
        if held is not None and held.since_ns < self.oldest_hint_ns():
            self.drop_hint(owner, key)  # it would make the new write expire too
        elif held is not None:
            hint = self.joined(held, hint)
        self.hints.setdefault(owner, {})[key] = hint
        self._may_have_strays |= self.has_lost(owner, self.partition(key))
        self._no_hint_before_ns = min(self._no_hint_before_ns, hint.since_ns)
        self._hinted_since_ns.setdefault(owner, hint.since_ns)
        self._write(f"{HINT}{owner} {key}", hint)
        self.node.emit(Hinted(owner, 1))
        if self.next_ring is not self.ring:
            self.copy_for_heirs(owner, key, hint)

    def on_write_replica(self, coordinator: NodeId, write: WriteReplica) -> None:
        """A server that was paused or down accepts no hint until it has the current ring.

        The hint may have waited in its inbox for any time: the value may be deleted, and its tombstone collected.
        After the hint window, it still accepts writes, which count towards a quorum, but no read repairs.
        """
        owner = write.stands_for
        if owner is not None and (not self.knows_ring() or (write.repair and self._is_past_window(owner))):
            return
        super().on_write_replica(coordinator, write)

    def joined(self, held: Hint, fresh: Hint) -> Hint:
        """Merge two hints: the result is as old as its oldest remaining write."""
        clock = held.clock.sync(fresh.clock)  # type: ignore[arg-type]
        old_write_survives = any(content in clock.siblings for content in held.clock.siblings)
        return Hint(clock, min(held.since_ns, fresh.since_ns) if old_write_survives else fresh.since_ns)

    def drop_hint(self, owner: NodeId, key: str) -> None:
        held = self.hints[owner]
        del held[key]
        if not held:
            del self.hints[owner]
            self._hinted_since_ns.pop(owner, None)
        self.stand_in_epochs.pop(key, None)  # the hint may have been the last trace of this node's events
        self._write(f"{HINT}{owner} {key}", None)

    def owners_changed(self, before: tuple[Ring, ...]) -> None:
        """Copy the hints for an owner that loses a partition to the partition's new owners.

        The old owner would drop a hint that comes late, and with a sloppy quorum hints may be a write's only copies.
        """
        super().owners_changed(before)
        self.expire_hints()
        for owner in sorted(self.hints):
            for key, hint in sorted(self.hints[owner].items()):
                if self.is_stray(owner, key):
                    self.pass_on(owner, key)
                else:
                    self.copy_for_heirs(owner, key, hint)

    def is_stray(self, owner: NodeId, key: str) -> bool:
        """Whether a hint's owner no longer owns the key; always False while this node catches up after an absence.

        The intermediate rings that it sees then may never have been in force. If such a ring made this node the only
        owner, the write would be lost.
        """
        return not self.away and self.has_lost(owner, self.partition(key))

    def pass_on_strays(self) -> None:
        """Redirect the hints for former owners: those that came late, or were held during an absence."""
        if not self._may_have_strays:
            return
        self._may_have_strays = self.away
        for owner in sorted(self.hints):
            for key in sorted(key for key in self.hints[owner] if self.is_stray(owner, key)):
                self._may_have_strays = True  # it stays if its key has no owner
                self.pass_on(owner, key)

    def pass_on(self, former: NodeId, key: str) -> None:
        """Replace a former owner's hint by hints for the next and the current owners, as a change may be undone."""
        hint, owners = self.hints[former][key], self.owners_in(self.ring, key, (NORMAL, LEAVING))
        self.copy_for_heirs(former, key, hint)
        for owner in owners:
            if owner not in self.next_owners(key):
                self.keep_hint(owner, key, hint.clock, age_ns=self.hint_clock_ns() - hint.since_ns)
        if owners:
            self.drop_hint(former, key)

    def next_owners(self, key: str) -> list[NodeId]:
        """A key's owners after the current ring change; none while all members seem to be leaving."""
        return self.owners_in(self.next_ring, key, (NORMAL, JOINING))

    def owners_in(self, ring: Ring, key: str, places: tuple[int, ...]) -> list[NodeId]:
        """A key's owners in these membership states. This excludes an empty ring's placeholder, which drops keys."""
        return [node for node in ring.owners(self.partition(key)) if self.record_of(node).place in places]

    def copy_for_heirs(self, owner: NodeId, key: str, hint: Hint) -> None:
        """Also store the hint for the key's next owners, unless `owner` is one of them."""
        next_owners = self.next_owners(key)
        for next_owner in () if owner in next_owners else next_owners:
            self.keep_hint(next_owner, key, hint.clock, age_ns=self.hint_clock_ns() - hint.since_ns)

    def has_lost(self, owner: NodeId, partition: int) -> bool:
        """Whether a node owns the partition neither now nor after the change, which may still be cancelled."""
        return owner not in (*self.ring.owners(partition), *self.next_ring.owners(partition))

    def hinted(self, key: str) -> Clock | None:
        """The merged hints of a key for all owners. Drops expired hints, which could resurrect deleted data."""
        merged: Clock | None = None
        for owner in [*self.hints]:
            hint = self.hints[owner].get(key)
            if hint is None:
                continue
            if hint.since_ns < self.oldest_hint_ns():
                self.drop_hint(owner, key)
            else:
                merged = hint.clock if merged is None else merged.sync(hint.clock)  # type: ignore[arg-type]
        return merged

    def readable(self, key: str) -> Clock | None:
        """A fallback node also answers reads from its hints.

        Data left from its time as an owner is ignored: it may have been deleted since, and the tombstone collected.
        """
        stored = self.clock_of(key) if self.keeps(self.partition(key)) else None
        hinted = self.hinted(key) if self.hints else None
        if stored is None or hinted is None:
            return hinted if stored is None else stored
        return stored.sync(hinted)  # type: ignore[arg-type]

    def base_of(self, key: str) -> Record:
        """A fallback node builds on its hints, and keeps one epoch for as long as it has all of them."""
        clock = self.readable(key) or self.mechanism.empty
        if self.keeps(self.partition(key)):
            stored = self.store.get(key)
            return Record(clock, stored.epoch if stored is not None else 0)
        return Record(clock, self.stand_in_epochs.setdefault(key, self.new_epoch()))

    # handing over

    def on_handoff_due(self) -> None:
        """Send each owner that is back the next batch; drop expired hints."""
        self.expire_hints()
        self.pass_on_strays()
        if self.hints or self.settings.hint_flush_every_ns:
            self.node.set_timer("handoff", self.settings.handoff_every_ns)
        now, settings = self.node.monotonic_ns(), self.settings
        timeout_ns = settings.timeout_ns if settings.drop_expired == "all" else EXPIRED * settings.handoff_every_ns
        for owner in sorted(self.hints):
            batch = self.handing.get(owner)
            waiting = batch is not None and now - batch.since_ns < timeout_ns
            if self.is_up(owner) and not waiting:
                self.hand_over(owner)
                self._hint_files.close(owner)

    def oldest_hint_ns(self) -> int:
        """The time before which hints are expired."""
        return self.hint_clock_ns() - self.settings.hint_lifetime_ns

    def expire_hints(self) -> None:
        before_ns = self.oldest_hint_ns()
        if before_ns <= self._no_hint_before_ns:
            return
        for owner in sorted(self.hints):
            for key in [key for key, hint in self.hints[owner].items() if hint.since_ns < before_ns]:
                self.drop_hint(owner, key)
        times_ns = (hint.since_ns for held in self.hints.values() for hint in held.values())
        self._no_hint_before_ns = min(times_ns, default=inf)

    def hand_over(self, owner: NodeId) -> None:
        """Send one batch of hints, and note that it awaits an acknowledgement."""
        held = self.hints[owner]
        keys = [key for key in sorted(held) if self._hint_files.is_closed(owner, key)]
        if not keys:
            return
        self.ops += 1
        batch = Handoff(tuple((key, held[key].clock) for key in keys[: self.settings.batch]), self.ops)
        if self.settings.drop_expired == "all":
            batch = ExpiringHandoff(batch.copies, batch.op, expiry.now_ns(self) + self.settings.timeout_ns)
        self.handing[owner] = Batch(self.ops, self.node.monotonic_ns())
        self.node.send(owner, batch)
        self.node.emit(Background("handoff", len(batch.copies), len(encode(batch))))

    def takes_hint(self, key: str) -> bool:
        """Whether this node knows that it owns a key after the current ring change, if any.

        If not, the sender must keep the hint: this node would drop it, and the next owner may have fetched already.
        """
        return self.node.id in self.next_owners(key)

    def on_handoff(self, keeper: NodeId, handoff: Handoff) -> None:
        """Merge the hints that another node kept for this one."""
        if expiry.has_expired(self, handoff):
            return
        accepted = [(key, clock) for key, clock in handoff.copies if self.takes_hint(key)]
        for key, clock in accepted:
            self.merge(key, clock)
        taken = tuple((key, fingerprint(clock)) for key, clock in accepted)
        self.node.send(keeper, HandedOff(taken, handoff.op))

    def on_handed_off(self, owner: NodeId, answer: HandedOff) -> None:
        """Drop the hints that the owner has accepted, unless they changed meanwhile, and send the next batch.

        A duplicate reply, or a reply to a batch that was resent, triggers no new batch: batches would multiply.
        """
        self.expire_hints()
        held = self.hints.get(owner, {})
        taken = [key for key, digest in answer.keys if key in held and fingerprint(held[key].clock) == digest]
        for key in taken:
            self.drop_hint(owner, key)
        if taken:
            self.node.emit(Hinted(owner, -len(taken)))
        batch = self.handing.get(owner)
        if batch is None or batch.op != answer.op:
            return
        del self.handing[owner]
        if answer.keys and owner in self.hints and self.is_up(owner):
            self.hand_over(owner)

    handlers: ClassVar = {**Reads.handlers, Handoff: on_handoff, ExpiringHandoff: on_handoff, HandedOff: on_handed_off}
    timers: ClassVar = {**Reads.timers, "handoff": on_handoff_due, "hint_flush": _on_hint_flush_due}
    events: ClassVar[tuple[type[Event], ...]] = (*Reads.events, Hinted)
