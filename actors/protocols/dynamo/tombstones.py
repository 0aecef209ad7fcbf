"""Collection of tombstones: when a deleted key may be forgotten.

A tombstone must outlive every copy of the deleted value, or such a copy comes back as if it were new. `grace` forgets
it after a time, and assumes that every replica was repaired by then (Cassandra's gc_grace). `confirmed` forgets it
after that time, but only once *all* owners have confirmed that they hold exactly this tombstone; hints must have
expired by then, or one brings a deleted value back. An owner that forgot it alone gets it back by anti-entropy, and
tries again later. If reads repair fallback nodes, each owner waits for that time before it confirms.
"""

from typing import Any, ClassVar

import msgspec

from splitbrain.actors.events.replicas import Collected
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.anti_entropy import AntiEntropy
from splitbrain.actors.protocols.dynamo.messages import AskForgotten, Forget, Record, SameHeld
from splitbrain.actors.protocols.dynamo.replica import ClockSummary, live
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings

CHECKS_PER_GRACE = 4  # checks in a grace period


class Tombstones(AntiEntropy):
    """The layer that collects tombstones."""

    volatile: ClassVar = {
        **AntiEntropy.volatile,
        "deleted_ns": dict[str, int],
        "confirmed": dict[str, tuple[int, tuple[NodeId, ...]]],
        "rounds": dict[str, int],
    }

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.deleted_ns: dict[str, int] = {}  # the time since when a key has only tombstones here
        self.confirmed: dict[str, tuple[int, tuple[NodeId, ...]]] = {}  # fingerprint, and the owners that have the same
        self.rounds: dict[str, int] = {}  # the number of the latest round of confirmations

    def start(self) -> None:
        super().start()
        self.look_later()

    def restore(self, state: Any) -> None:
        """Keys keep their times of deletion."""
        super().restore(state)
        self.deleted_ns = msgspec.convert(state["deleted_ns"], dict[str, int])

    def look_later(self) -> None:
        """Schedule the next check of deleted keys, if there are any."""
        if self.deleted_ns and self.settings.tombstones != "keep":
            every_ns = self.settings.tombstone_grace_ns // CHECKS_PER_GRACE
            has_replicas = min(self.settings.replicas, len(self.node.peers)) > 1
            if not every_ns and self.settings.tombstones == "confirmed" and has_replicas:
                every_ns = self.settings.timeout_ns  # each check begins a new round, which must have time to end
            self.node.set_timer("collect", every_ns + 1)

    def index(self, key: str, record: Record) -> ClockSummary:
        """Also record since when the key has only tombstones."""
        if live(record.clock):
            self.deleted_ns.pop(key, None)
        else:
            self.deleted_ns[key] = self.node.monotonic_ns()
        return super().index(key, record)

    def keep(self, key: str, record: Record) -> None:
        """The first deleted key starts the collection timer."""
        were_none = not self.deleted_ns
        super().keep(key, record)
        if were_none:
            self.look_later()

    def forget(self, key: str) -> None:
        super().forget(key)
        self.deleted_ns.pop(key, None)
        self.confirmed.pop(key, None)
        self.rounds.pop(key, None)

    def on_collect(self) -> None:
        """Check the keys that have been deleted for long enough."""
        before_ns = self.node.monotonic_ns() - self.settings.tombstone_grace_ns
        expired = sorted(key for key, since_ns in self.deleted_ns.items() if since_ns <= before_ns)
        for key in expired[: self.settings.batch]:
            if self.settings.tombstones == "grace":
                self.collect(key)
            else:
                self.ask_to_forget(key)
        self.look_later()

    def collect(self, key: str) -> None:
        self.forget(key)
        self.node.emit(Collected(key))

    def fellow_owners(self, key: str) -> tuple[NodeId, ...]:
        """All owners by all rings, except this node."""
        partition = self.partition(key)
        owners = (owner for ring in self.write_rings() for owner in ring.owners(partition))
        return tuple(owner for owner in dict.fromkeys(owners) if owner != self.node.id)

    def ask_to_forget(self, key: str) -> None:
        """If this node is the key's first owner, request confirmation that all others hold the same tombstones."""
        if self.ring.owners(self.partition(key))[0] != self.node.id or not self._may_confirm(key):
            return
        fingerprint = self.fingerprint_of(key)
        self.ops += 1
        self.confirmed[key], self.rounds[key] = (fingerprint, ()), self.ops
        for owner in self.fellow_owners(key):
            self.node.send(owner, AskForgotten(key, fingerprint, self.ops))
        self.forget_if_confirmed(key)

    def _may_confirm(self, key: str) -> bool:
        """Whether this owner has only tombstones of a key, and the hints that reads made of its value have expired.

        An owner that learns of a delete late serves the value until then, and a read may copy it to a fallback node for
        another read timeout. So the grace period must pass on each owner, and not only on the first.
        """
        if key not in self.deleted_ns:
            return False
        settings, held_ns = self.settings, self.node.monotonic_ns() - self.deleted_ns[key]
        return not settings._repairs_fallbacks or held_ns >= settings._read_timeout_ns + settings.tombstone_grace_ns

    def on_ask_forgotten(self, peer: NodeId, ask: AskForgotten) -> None:
        if self.fingerprint_of(ask.key) == ask.fingerprint and self._may_confirm(ask.key):
            self.node.send(peer, SameHeld(ask.key, ask.fingerprint, ask.op))

    def on_same_held(self, peer: NodeId, answer: SameHeld) -> None:
        """Count a confirmation of the current round only: since an earlier round, the owner may have lost its data."""
        fingerprint, holders = self.confirmed.get(answer.key, (0, ()))
        if answer.op == self.rounds.get(answer.key) and fingerprint == answer.fingerprint and peer not in holders:
            self.confirmed[answer.key] = (fingerprint, (*holders, peer))
            self.forget_if_confirmed(answer.key)

    def forget_if_confirmed(self, key: str) -> None:
        """Forget a key once all owners hold the same tombstone."""
        fingerprint, holders = self.confirmed[key]
        other_owners = self.fellow_owners(key)
        if self.fingerprint_of(key) == fingerprint and self.is_confirmed(other_owners, holders):
            for owner in other_owners:
                self.node.send(owner, Forget(key, fingerprint))
            self.collect(key)

    def is_confirmed(self, fellows: tuple[NodeId, ...], holders: tuple[NodeId, ...]) -> bool:
        return set(fellows) <= set(holders)

    def on_forget(self, _: NodeId, message: Forget) -> None:
        if self.fingerprint_of(message.key) == message.fingerprint and message.key in self.deleted_ns:
            self.collect(message.key)

    handlers: ClassVar = {
        **AntiEntropy.handlers,
        AskForgotten: on_ask_forgotten,
        SameHeld: on_same_held,
        Forget: on_forget,
    }
    timers: ClassVar = {**AntiEntropy.timers, "collect": on_collect}
    events: ClassVar[tuple[type[Event], ...]] = (*AntiEntropy.events, Collected)
