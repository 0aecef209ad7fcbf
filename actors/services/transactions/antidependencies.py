"""Serializable snapshot isolation (SSI): tracks which transactions have read values that others then replaced.

Snapshots alone allow write skew. Each execution that is not serializable has three transactions, each concurrent with
the next: one reads what a pivot replaces, the pivot reads what a third one replaces, and the third one is the first of
the cycle to commit. So a transaction is aborted if it would be the last of three such to commit. If the first one only
reads, the structure is dangerous only if the third one had committed before its snapshot.

Sources: Cahill, Röhm, Fekete, "Serializable isolation for snapshot databases", SIGMOD 2008; Ports and Grittner,
"Serializable snapshot isolation in PostgreSQL", VLDB 2012, §3 and §4.
"""

from collections import deque
from collections.abc import Iterable

from splitbrain.actors.services.transactions.locks import Range

NEVER = 1 << 62


class Member:
    """A serializable transaction, and those that it has an antidependency with. Times are ticks, see below."""

    __slots__ = ("began", "commit", "ended", "first_out", "ins", "keys", "number", "outs", "ranges", "writes")

    def __init__(self, number: int, began: int) -> None:
        self.number = number
        self.began = began  # when it took its snapshot
        self.ended = NEVER  # when it committed
        self.commit = 0  # its number among the commits that write
        self.writes = False
        self.keys: dict[str, None] = {}  # the keys that it has read
        self.ranges: list[Range] = []
        self.ins: dict[int, Member] = {}  # they have read what it replaces
        self.outs: dict[int, Member] = {}  # they replace what it has read
        self.first_out = NEVER  # when the first of `outs` committed, once this one has

    @property
    def acted(self) -> int:
        """The tick by which the third transaction must have committed for a dangerous structure with this one first."""
        return self.ended if self.writes else self.began


class Antidependencies:
    """The antidependencies of concurrent transactions. Time is in ticks: one for each snapshot and each commit."""

    def __init__(self) -> None:
        self.ticks = 0
        self.active: dict[int, Member] = {}  # oldest snapshot first
        self.over: deque[Member] = deque()  # committed, but concurrent with an active one; in order of commit
        self.commits: dict[int, Member] = {}  # of those, by the number of the commit
        self.readers: dict[str, dict[int, Member]] = {}  # key -> its readers
        self.scanners: dict[int, Member] = {}  # the readers of ranges

    def begin(self, number: int) -> Member:
        """A transaction takes its snapshot."""
        self.ticks += 1
        member = self.active[number] = Member(number, self.ticks)
        return member

    def read(self, member: Member, key: str, newer: Iterable[int], writer: Member | None) -> None:
        """A transaction reads a key in its snapshot.

        Args:
            newer: the commits since its snapshot that have replaced the value.
            writer: the open transaction that has replaced it, if any.
        """
        member.keys[key] = None
        self.readers.setdefault(key, {})[member.number] = member
        self.replaced(member, newer, writer)

    def read_range(self, member: Member, low: str, high: str) -> None:
        """A transaction reads a range; `replaced` is called for each of the keys in it."""
        member.ranges.append((low, high))
        self.scanners[member.number] = member

    def replaced(self, member: Member, newer: Iterable[int], writer: Member | None) -> None:
        """What a transaction reads was replaced by others, which it does not see."""
        for commit in newer:
            if commit in self.commits:
                self.join(member, self.commits[commit])
        if writer is not None:
            self.join(member, writer)

    def write(self, member: Member, key: str) -> None:
        """A transaction replaces a value that others may have read."""
        member.writes = True
        for reader in self.readers.get(key, {}).values():
            self.join(reader, member)
        for reader in self.scanners.values():
            if any(low <= key < high for low, high in reader.ranges):
                self.join(reader, member)

    def join(self, reader: Member, writer: Member) -> None:
        """Record an antidependency if reader and writer are concurrent, so that neither sees the other."""
        if reader is not writer and reader.ended > writer.began and writer.ended > reader.began:
            reader.outs[writer.number] = writer
            writer.ins[reader.number] = reader

    def is_dangerous(self, member: Member) -> bool:
        """Whether a transaction that wants to commit would be the last one of a dangerous structure."""
        outs = [one for one in member.outs.values() if one.ended != NEVER]
        as_first = self.ticks + 1 if member.writes else member.began
        if any(pivot.first_out < as_first for pivot in outs):
            return True
        first = min((one.ended for one in outs), default=NEVER)
        return any(first <= one.acted for one in member.ins.values() if one.ended != NEVER)

    def end(self, member: Member, commit: int | None) -> None:
        """A transaction is over.

        Args:
            commit: its number among the commits, 0 if it has written nothing; None: it was aborted.
        """
        del self.active[member.number]
        if commit is None:
            self.forget(member)
            for other in member.ins.values():
                other.outs.pop(member.number, None)
            for other in member.outs.values():
                other.ins.pop(member.number, None)
        else:
            self.ticks += 1
            member.ended, member.commit = self.ticks, commit
            member.first_out = min((one.ended for one in member.outs.values()), default=NEVER)
            self.over.append(member)
            if commit:
                self.commits[commit] = member
        oldest = next(iter(self.active.values())).began if self.active else NEVER
        while self.over and self.over[0].ended < oldest:
            self.forget(self.over.popleft())

    def forget(self, member: Member) -> None:
        """Drop a transaction: it was aborted, or no concurrent one is active any more."""
        self.forget_reads(member)
        self.commits.pop(member.commit, None)
        if member.ended != NEVER:
            member.ins, member.outs = {}, {}  # else each would keep alive all that came before it

    def forget_reads(self, member: Member) -> None:
        """Stop tracking the reads of a transaction."""
        for key in member.keys:
            readers = self.readers[key]
            del readers[member.number]
            if not readers:
                del self.readers[key]
        member.keys.clear()
        self.scanners.pop(member.number, None)
