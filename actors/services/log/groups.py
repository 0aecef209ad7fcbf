"""A group of consumers: each partition is read by one of them at a time.

Each heartbeat of a member lists the partitions that it holds, and the coordinator's reply lists those that it may hold.
The member gives up revoked partitions at its next poll, and only then does another member get them. With `eager`, all
members first give up all partitions whenever one joins or leaves.

Each join or leave begins a new generation. A commit is fenced unless the member still holds the partition, since the
generation that the commit names.
"""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.flow import Refused
from splitbrain.actors.message import Value


class Holder(NamedTuple):
    """The member that reads a partition, and the generation in which it got it."""

    member: str
    generation: int


class Member(NamedTuple):
    """A member of a consumer group."""

    static: str  # the name that it keeps when it restarts, or ""
    session_ns: int  # how long it may be silent


class Group:
    """The coordinator's state of a consumer group: its members and the assignment of partitions."""

    def __init__(self, partitions: int) -> None:
        self.partitions = partitions
        self.generation = 0
        self.members: dict[str, Member] = {}
        self.holders: dict[int, Holder] = {}
        self.targets: dict[int, str] = {}  # partition -> the member that should read it

    @property
    def row(self) -> Value:
        """The group's state as a stored row."""
        members = tuple((name, *member) for name, member in self.members.items())
        holders = tuple((number, *holder) for number, holder in sorted(self.holders.items()))
        return self.partitions, self.generation, members, holders, tuple(sorted(self.targets.items()))

    @classmethod
    def of(cls, row: Any) -> Group:
        """The group of a stored row."""
        group = cls(row[0])
        group.generation = row[1]
        group.members = {name: Member(*member) for name, *member in row[2]}
        group.holders = {number: Holder(*holder) for number, *holder in row[3]}
        group.targets = dict(row[4])
        return group

    def join(self, member: str, static: str, session_ns: int) -> None:
        """Add a member. One that returns under its static name gets its former partitions."""
        new = Member(static, session_ns)
        former = next((name for name, entry in self.members.items() if static and entry.static == static), None)
        if former is None:
            self.members[member] = new
            self.share_out()
            return
        self.members = {(member if name == former else name): entry for name, entry in self.members.items()}
        self.members[member] = new
        self.targets = {number: member if name == former else name for number, name in self.targets.items()}
        self.give_up(former, ())

    def leave(self, member: str) -> None:
        """Remove a member that has left or timed out."""
        if self.members.pop(member, None) is not None:
            self.give_up(member, ())
            self.share_out()

    def share_out(self) -> None:
        """Begin a generation: assign the partitions evenly, and let members keep theirs where possible."""
        self.generation += 1
        members, shares = list(self.members), dict[str, list[int]]()
        if not members:
            self.targets = {}
            return
        for index, member in enumerate(members):
            quota = (self.partitions + len(members) - 1 - index) // len(members)
            shares[member] = [number for number, target in sorted(self.targets.items()) if target == member][:quota]
        free = sorted({*range(self.partitions)} - {number for share in shares.values() for number in share})
        for number in free:
            min(shares.values(), key=len).append(number)
        self.targets = {number: member for member, share in shares.items() for number in share}

    def give_up(self, member: str, holds: Iterable[int]) -> None:
        """Release all partitions of a member except `holds`."""
        kept = {*holds}
        self.holders = {
            number: holder for number, holder in self.holders.items() if holder.member != member or number in kept
        }

    def given(self, member: str, *, eager: bool) -> dict[int, int]:
        """Assign a member its free target partitions. Returns all that it may hold: partition -> since generation."""
        if eager and any(holder.generation < self.generation for holder in self.holders.values()):
            return {}
        for number, target in self.targets.items():
            if target == member and number not in self.holders:
                self.holders[number] = Holder(member, self.generation)
        return {
            number: holder.generation
            for number, holder in sorted(self.holders.items())
            if holder.member == member == self.targets.get(number)
        }

    def fence(self, member: str, commits: Sequence[tuple[int, int, int]]) -> None:
        """Raise Refused unless a member holds what it commits, as (partition, generation, offset)."""
        if any(self.holders.get(number) != (member, generation) for number, generation, _ in commits):
            raise Refused("fenced")
