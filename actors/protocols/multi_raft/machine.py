"""A group's state machine: a key-value store that holds a range of key hashes, and can split and merge.

Only log entries change a range, so that all replicas agree on which commands came before and after the change:

- *split*: the keys from a given hash on, with their values, become the first entry of a new group's log.
- *close*: the group accepts no further commands, so that its left neighbour can take it over.
- *absorb*: that neighbour's log gets the closed range with its values. A duplicate of this entry changes nothing.
- *end*: the range was taken over, and this group holds nothing any more.

Client sessions move with the range, because a duplicate of a command may reach the new group.
"""

from collections.abc import Iterable

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.ranges import Range, key_hash
from splitbrain.actors.request import Command
from splitbrain.actors.state.key_value import KeyValue
from splitbrain.actors.state.machine import Answer
from splitbrain.actors.state.snapshot import Item, KeptExpired, KeptSession, KeptValue

ELSEWHERE = "elsewhere"
"""The error of a command whose key the group does not hold; the command had no effect."""

OWN = -3
"""The process number in commands that a group issues itself."""

HELD = "\0held"
"""The key of the snapshot item that describes the range."""


class Part(msgspec.Struct, frozen=True):
    """A range with all of a group's data for it."""

    range: Range
    items: tuple[Item, ...]
    absorbed: tuple[int, ...] = ()


class RangeState(msgspec.Struct, frozen=True):
    """A group's range and merge state, as stored in its snapshot."""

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
    born: list[tuple[int, Part]] = []  # new groups that the replica has yet to start, with the index of each split

    def holds(self, key: str) -> bool:
        """Whether this group serves a key."""
        return not self.is_closed and self.first <= key_hash(key) < self.end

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
        """Initialise a new group with the part that another group split off."""
        part = msgspec.json.decode(text, type=Part)
        super().load(part.items)
        self.first, self.end, self.version = part.range.first, part.range.end, part.range.version
        self.absorbed = part.absorbed

    def split(self, text: str, at: int) -> None:
        """Split off the keys from the new group's first hash on."""
        new = msgspec.json.decode(text, type=Range)
        if self.is_closed or not self.first < new.first < self.end:
            return
        self.version += 1
        right = msgspec.structs.replace(new, end=self.end, version=self.version)
        self.born.append((at, Part(right, self.part_from(new.first), self.absorbed)))
        self.end = new.first
        self.values = {key: value for key, value in self.values.items() if key_hash(key) < self.end}

    def part_from(self, first: int) -> tuple[Item, ...]:
        """The values whose key hashes are `first` or above, and all client sessions."""
        values = (KeptValue(key, self.values[key]) for key in sorted(self.values) if key_hash(key) >= first)
        return (*values, *self.sessions_from_now())

    def sessions_from_now(self) -> tuple[Item, ...]:
        """The client sessions, marked as last used at index 1 of a new log."""
        kept = (item for item in super().items() if not isinstance(item, KeptValue))
        return tuple(msgspec.structs.replace(item, used=1) if isinstance(item, KeptSession) else item for item in kept)

    def close(self) -> None:
        """Accept no further commands."""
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
                    session = self.sessions.get(item.process)
                    if session is None or session[0] < item.serial:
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
        state = RangeState(self.first, self.end, self.version, self.is_closed, self.absorbed)
        return (KeptValue(HELD, msgspec.json.encode(state).decode()), *super().items())

    def load(self, items: Iterable[Item]) -> None:
        all_items = tuple(items)
        super().load(all_items)
        text = self.values.pop(HELD, None)
        state = msgspec.json.decode(str(text), type=RangeState) if text is not None else RangeState(0, 0, 0, False, ())
        self.first, self.end, self.version = state.first, state.end, state.version
        self.is_closed, self.absorbed = state.is_closed, state.absorbed
