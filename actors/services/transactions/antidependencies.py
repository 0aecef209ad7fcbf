"""Serializable snapshot isolation (SSI): tracks which transactions have read values that others then overwrote.

Snapshots alone allow write skew. Every execution that is not serializable contains a dangerous structure: three
transactions, each concurrent with the next. The first reads what the pivot overwrites, the pivot reads what the third
overwrites, and the third is the earliest of the cycle to commit. If the first is read-only, the structure is dangerous
only if the third committed before the first took its snapshot. A transaction is known to be read-only once it has
committed.

As in PostgreSQL, a structure is broken as soon as it is complete and its third transaction has committed. The pivot is
doomed, or the first transaction if the pivot has committed. A doomed transaction is aborted at its next step or at its
commit.

Sources: Cahill, Röhm, Fekete, "Serializable isolation for snapshot databases", SIGMOD 2008; Ports and Grittner,
"Serializable snapshot isolation in PostgreSQL", VLDB 2012, §3 and §4.
"""

from collections import deque
from collections.abc import Iterable

from splitbrain.actors.services.transactions.locks import Range

NEVER = 1 << 62


class Member:
    """A serializable transaction with its reads and antidependencies. Times are ticks of `Antidependencies`."""

    __slots__ = ("began", "commit", "doomed", "ended", "first_out", "ins", "keys", "number", "outs", "ranges", "writes")

    def __init__(self, number: int, began: int) -> None:
        self.number = number
        self.began = began  # when it took its snapshot
        self.ended = NEVER  # when it committed
        self.commit = 0  # its number among the commits that write
        self.writes = False
        self.doomed = False  # it must not commit
        self.keys: dict[str, None] = {}  # the keys that it has read
        self.ranges: list[Range] = []
        self.ins: dict[int, Member] = {}  # transactions that have read what this one overwrites
        self.outs: dict[int, Member] = {}  # transactions that overwrite what this one has read
        self.first_out = NEVER  # when the first of `outs` committed; set at this one's commit

    @property
    def acted(self) -> int:
        """The tick by which the third transaction must have committed for a dangerous structure with this one first."""
        return self.began if self.ended != NEVER and not self.writes else self.ended


class Antidependencies:
    """The antidependencies of concurrent transactions. Time is in ticks: one for each snapshot and each commit."""

    def __init__(self) -> None:
        self.ticks = 0
        self.active: dict[int, Member] = {}  # oldest snapshot first
        self.over: deque[Member] = deque()  # committed, but concurrent with an active one; in order of commit
        self.commits: dict[int, Member] = {}  # those of `over` that wrote, by commit number
        self.readers: dict[str, dict[int, Member]] = {}  # key -> its readers
        self.scanners: dict[int, Member] = {}  # the readers of ranges

    def begin(self, number: int) -> Member:
        """Start tracking a transaction, at the moment when it takes its snapshot."""
        self.ticks += 1
        member = self.active[number] = Member(number, self.ticks)
        return member

    def read(self, member: Member, key: str, newer: Iterable[int], writer: Member | None) -> None:
        """Record that a transaction reads a key in its snapshot.

        Args:
            newer: the commits since its snapshot that have replaced the value.
            writer: the open transaction that has replaced it, if any.
        """
        member.keys[key] = None
        self.readers.setdefault(key, {})[member.number] = member
        self.replaced(member, newer, writer)

    def read_range(self, member: Member, low: str, high: str) -> None:
        """Record a range read. The caller must also call `replaced` for each key in the range."""
        member.ranges.append((low, high))
        self.scanners[member.number] = member

    def replaced(self, member: Member, newer: Iterable[int], writer: Member | None) -> None:
        """Record the antidependencies of a reader on the commits `newer` and the open `writer`, which it can't see."""
        for commit in newer:
            if commit in self.commits:
                self.join(member, self.commits[commit])
        if writer is not None:
            self.join(member, writer)

    def write(self, member: Member, key: str) -> None:
        """Record a write, and the antidependencies of all concurrent readers of the key."""
        member.writes = True
        for reader in self.readers.get(key, {}).values():
            self.join(reader, member)
        for reader in self.scanners.values():
            if any(low <= key < high for low, high in reader.ranges):
                self.join(reader, member)

    def join(self, reader: Member, writer: Member) -> None:
        """Record an antidependency if reader and writer are concurrent, so that neither sees the other."""
        if reader is writer or reader.doomed or writer.doomed or writer.number in reader.outs:
            return
        if reader.ended > writer.began and writer.ended > reader.began:
            if completes_structure(reader, writer):
                (writer if writer.ended == NEVER else reader).doomed = True
            reader.outs[writer.number] = writer
            writer.ins[reader.number] = reader

    def doom_pivots(self, third: Member) -> None:
        """After `third` commits, doom the pivots of the structures in which it is the earliest to commit."""
        for pivot in third.ins.values():
            firsts = pivot.ins.values()
            if pivot.ended == NEVER and any(
                first is third or (first.ended == NEVER and not first.doomed) for first in firsts
            ):
                pivot.doomed = True

    def is_dangerous(self, member: Member) -> bool:
        """Whether a transaction must be aborted to break a dangerous structure."""
        return member.doomed

    def end(self, member: Member, commit: int | None) -> None:
        """Record a commit or an abort, and forget the transactions that no active one is concurrent with.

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
            member.first_out = first_commit(member.outs.values())
            self.doom_pivots(member)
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


def first_commit(members: Iterable[Member]) -> int:
    """When the first of these transactions committed; NEVER if none has."""
    return min((member.ended for member in members), default=NEVER)


def completes_structure(reader: Member, writer: Member) -> bool:
    """Whether a new antidependency completes a dangerous structure, with the writer or the reader as its pivot."""
    is_open = writer.ended == NEVER
    third_ended = first_commit(writer.outs.values()) if is_open else writer.first_out
    if third_ended != NEVER and third_ended <= reader.acted:
        return True
    return not is_open and any(not first.doomed and writer.ended <= first.acted for first in reader.ins.values())
