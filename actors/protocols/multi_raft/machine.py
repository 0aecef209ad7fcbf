"""A group's state machine: a key-value store that holds a range of the keys, and may pass on a part of it.

A range is changed by entries of the log alone, so that all replicas agree on what came before and after:

- *split*: the places from one on, with their values, become the first entry of a new group's log.
- *close*: the group takes no further commands; its left neighbour is to take it over.
- *absorb*: that neighbour's log gets the closed range with its values. A copy of this entry changes nothing.
- *end*: it is taken over, and this group holds nothing any more.

Each client process's last answer moves with the range, because a copy of its command may reach the new group.
"""

from collections.abc import Iterable

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.ranges import Range, place_of
from splitbrain.actors.request import Command
from splitbrain.actors.state.key_value import KeyValue
from splitbrain.actors.state.machine import Answer
from splitbrain.actors.state.snapshot import Item, KeptExpired, KeptSession, KeptValue

ELSEWHERE = "elsewhere"
"""In place of an error: the group does not hold this key, and has done nothing."""

OWN = -3
"""In place of a client's process, in the commands of groups themselves."""

HELD = "\0held"
"""The key of the snapshot item that describes the range."""


class Part(msgspec.Struct, frozen=True):
    """A range with all of a group's data for it."""

    range: Range
    items: tuple[Item, ...]
    absorbed: tuple[int, ...] = ()


class Held(msgspec.Struct, frozen=True):
    """The content of a group, by its snapshot."""

    first: int
    end: int
    version: int
    is_closed: bool
    absorbed: tuple[int, ...]


class RangeMachine(KeyValue):
    """The key-value store of one range. The module's docstring lists the commands that change the range."""

    group: int = 0
    first: int = 0
    end: int = 0
    version: int = 0
    is_closed: bool = False
    absorbed: tuple[int, ...] = ()  # groups that it has taken over, or inherited from one that had
    born: list[tuple[int, Part]] = []  # groups that the replica has yet to begin, each with the index of its split

    def holds(self, key: str) -> bool:
        """Whether this group answers for a key."""
        return not self.is_closed and self.first <= place_of(key) < self.end

    @property
    def is_on_offer(self) -> bool:
        """Whether this group has closed, and does not know yet that another one has taken over its data."""
        return self.is_closed and self.first < self.end

    def apply(self, command: Command, at: int = 0) -> Answer:
        if command.process != OWN:
            return super().apply(command, at) if self.holds(command.key) else (ELSEWHERE, None)
        text = str(command.value)
        match command.function:
            case "begin":
                self.begin(text)
            case "split":
                self.split(text, at)
            case "close":
                self.close()
            case "absorb":
                self.absorb(text, at)
            case "end":
                self.finish()
        return None, None

    def begin(self, text: str) -> None:
        """A new group starts with a part of another one."""
        part = msgspec.json.decode(text, type=Part)
        super().load(part.items)
        self.first, self.end, self.version = part.range.first, part.range.end, part.range.version
        self.absorbed = part.absorbed

    def split(self, text: str, at: int) -> None:
        """Keep the places before the new group's first one."""
        new = msgspec.json.decode(text, type=Range)
        if self.is_closed or not self.first < new.first < self.end:
            return
        self.version += 1
        right = msgspec.structs.replace(new, end=self.end, version=self.version)
        self.born.append((at, Part(right, self.part_from(new.first), self.absorbed)))
        self.end = new.first
        self.values = {key: value for key, value in self.values.items() if place_of(key) < self.end}

    def part_from(self, first: int) -> tuple[Item, ...]:
        """The values from a place on, and the answers to all clients."""
        values = (KeptValue(key, self.values[key]) for key in sorted(self.values) if place_of(key) >= first)
        return (*values, *self.sessions_from_now())

    def sessions_from_now(self) -> tuple[Item, ...]:
        """The answers to clients, as if the first entry of a log had given them."""
        kept = (item for item in super().items() if not isinstance(item, KeptValue))
        return tuple(msgspec.structs.replace(item, used=1) if isinstance(item, KeptSession) else item for item in kept)

    def close(self) -> None:
        """Take no further commands."""
        if self.first and not self.is_closed:
            self.is_closed = True
            self.version += 1

    def whole(self, members: tuple[NodeId, ...]) -> Part:
        """The range and all data of a closed group."""
        return Part(Range(self.group, self.first, self.end, members, self.version), self.part_from(0), self.absorbed)

    def absorb(self, text: str, at: int) -> None:
        """Take over the right neighbour, once."""
        part = msgspec.json.decode(text, type=Part)
        if self.is_closed or part.range.group in self.absorbed or part.range.first != self.end:
            return
        self.end, self.version = part.range.end, max(self.version, part.range.version) + 1
        self.absorbed = tuple(sorted({*self.absorbed, *part.absorbed, part.range.group}))
        for item in part.items:
            match item:
                case KeptValue():
                    self.values[item.key] = item.value
                case KeptSession():
                    known = self.sessions.get(item.process)
                    if known is None or known[0] < item.serial:
                        self.sessions[item.process] = item.serial, (item.error, item.value), at
                case KeptExpired():
                    self.expired.update(dict.fromkeys(range(item.process, max(item.process, item.last) + 1)))
        for process in self.expired:  # one group may have expired a session that the other still had
            self.sessions.pop(process, None)

    def finish(self) -> None:
        """Drop the range and its data: another group has taken them over."""
        self.end = self.first
        self.version += 1
        self.values, self.sessions, self.expired = {}, {}, {}

    def items(self) -> tuple[Item, ...]:
        held = Held(self.first, self.end, self.version, self.is_closed, self.absorbed)
        return (KeptValue(HELD, msgspec.json.encode(held).decode()), *super().items())

    def load(self, items: Iterable[Item]) -> None:
        known = tuple(items)
        super().load(known)
        text = self.values.pop(HELD, None)
        held = msgspec.json.decode(str(text), type=Held) if text is not None else Held(0, 0, 0, False, ())
        self.first, self.end, self.version = held.first, held.end, held.version
        self.is_closed, self.absorbed = held.is_closed, held.absorbed
