"""Ranges that grow too large or get too many requests are split; small neighbours are merged.

A range is split at the median hash of its keys, or of its recent requests. A single hot key can't be split. To merge,
the right one of two neighbours requests the left one's consent, closes, and offers its data until the left one has
absorbed it. A new leader of either group continues the merge, because the log records its progress.
"""

from collections import deque
from collections.abc import Sequence
from typing import Any

import msgspec

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.machine import Part
from splitbrain.actors.protocols.multi_raft.messages import Absorb, Absorbed, HasRoom, Room
from splitbrain.actors.protocols.multi_raft.ranges import Range, key_hash
from splitbrain.actors.protocols.multi_raft.replica_base import ReplicaBase

SAMPLED = 256
"""The number of recent commands whose key hashes a leader remembers, to find their median."""


class Splits(ReplicaBase):
    """How a leader splits and merges its range. `tend_range` is called once a second."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.asked_places: deque[int] = deque(maxlen=SAMPLED)
        self.asked_count = 0  # commands since `tend_range` last ran
        self.seeks_room = False  # whether it wants to merge into the previous range; if not, it may absorb the next
        self.chances = self.node.random("mergers")

    def begin_leading(self) -> None:
        """Forget the pending merges: the log may have lost the entries of an earlier term."""
        super().begin_leading()
        self.taking: dict[int, int] = {}  # closed groups that it is absorbing, each with the index of that entry

    def propose(self, client: NodeId, command: Command) -> None:
        if self.settings.split_rate is not None:
            self.asked_count += 1
            self.asked_places.append(key_hash(command.key))
        super().propose(client, command)

    def tend_range(self) -> None:
        """Split the range if it is too large or too busy, or propose a merge if it is small."""
        machine, settings, requests = self.machine, self.settings, self.asked_count
        self.asked_count = 0
        if machine.is_closed:
            return
        if settings.split_keys is not None and len(machine.values) > settings.split_keys:
            self.split_at(middle([key_hash(key) for key in machine.values]))
        elif settings.split_rate is not None and requests > settings.split_rate:
            self.split_at(middle(self.asked_places))
        else:
            small = machine.first > 0 and self.is_small(len(machine.values), requests)
            self.seeks_room = small and self.chances.random() < 0.5
            if self.seeks_room:
                room = Room(self.node.group, self.node.id, machine.first, len(machine.values))
                self.server.tell_at(machine.first - 1, room)

    def on_heartbeat(self) -> None:
        """A closed group also offers its data, until another group has absorbed it."""
        super().on_heartbeat()
        machine = self.machine
        if machine.is_on_offer and self.commit == self.log.last_index:
            part = msgspec.json.encode(machine.whole(self.configuration.voters)).decode()
            self.server.tell_at(machine.first - 1, Absorb(self.node.id, machine.first, part))

    def is_idle(self) -> bool:
        """A closed group stays awake, since its neighbour may have no leader now."""
        return not self.machine.is_on_offer and super().is_idle()

    def split_at(self, place: int) -> None:
        """Split off the key hashes from `place` on into a new group, unless all would be on one side."""
        if self.machine.first < place < self.machine.end and self.transferee is None:
            new = Range(self.server.new_group(), place, self.machine.end, self.configuration.voters)
            self.append_own("split", msgspec.json.encode(new).decode())
            self.asked_places.clear()

    def is_small(self, keys: int, asked: int = 0) -> bool:
        """Whether so many keys and requests are too few for a group of their own."""
        most, rate = self.settings.merge_keys, self.settings.split_rate
        return most is not None and keys <= most and (rate is None or 2 * asked < rate)

    def on_room(self, _: NodeId, asked: Room) -> None:
        """Consent to a merge with the next range, if both together are small and this one is not merging away."""
        if self.passes_on(asked):
            return
        machine, keys = self.machine, len(self.machine.values) + asked.keys
        is_free = not machine.is_closed and not self.seeks_room
        if machine.end == asked.first and is_free and self.is_small(keys):
            self.server.post(asked.group, asked.asker, HasRoom())

    def on_has_room(self, _: NodeId, __: HasRoom) -> None:
        """Begin the merge by closing this group."""
        if self.role == "leader" and self.seeks_room and not self.machine.is_closed and self.goal is None:
            self.append_own("close")

    def on_absorb(self, _: NodeId, offer: Absorb) -> None:
        """Absorb a closed neighbour; once that is committed, acknowledge it."""
        if self.passes_on(offer):
            return
        machine, part = self.machine, msgspec.json.decode(offer.part, type=Part)
        if part.range.group in machine.absorbed:
            self.server.post(part.range.group, offer.asker, Absorbed(self.range))
        elif self.may_absorb(offer) and self.taking.get(part.range.group, 0) <= self.commit:
            self.append_own("absorb", offer.part)
            self.taking[part.range.group] = self.log.last_index

    def may_absorb(self, offer: Absorb) -> bool:
        """Whether this group is open and adjoins the offer. If closed, its entry would only delay its own offer."""
        return self.machine.end == offer.first and not self.machine.is_closed

    def on_absorbed(self, _: NodeId, answer: Absorbed) -> None:
        """End this group, now that another one has absorbed its range."""
        self.server.learn(answer.range)
        if self.role == "leader" and self.machine.is_on_offer:
            self.append_own("end")


def middle(places: Sequence[int]) -> int:
    """The median of these key hashes; 0 if there are none."""
    return sorted(places)[len(places) // 2] if places else 0
