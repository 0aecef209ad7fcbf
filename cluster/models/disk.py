"""A node's disk as a model: records are written in order, one sync at a time makes all written so far durable.

A record is the tuple of all saves of a node's handlers in one step; it survives whole or not at all. In a crash the
unsynced records are lost, except a drawn number of the first ones, which may have reached the disk anyway.
"""

from collections.abc import Sequence
from copy import deepcopy
from itertools import islice
from random import Random
from typing import Any, Literal, TypeAlias

from splitbrain.actors.node import Stored

Record: TypeAlias = tuple[tuple[Any, ...], ...]
"""("save", facts), ("append", log, items), ("cut", log, length) and ("snapshot", state, log, items to drop from its
front), in the order asked for."""

FOLD_AT = 32  # durable records that are kept before they are merged into the image, which only a restart reads


PLAIN = frozenset((int, str, float, bool, bytes, type(None)))
"""Types of values that can't change."""


def unshared(value: Any) -> Any:
    """The value itself if it can't change, else a copy: only a save may change the disk."""
    kind = type(value)
    if kind in PLAIN or (kind is tuple and PLAIN.issuperset(map(type, value))):
        return value
    config = getattr(kind, "__struct_config__", None)  # of frozen classes the fields are frozen too
    return value if config is not None and config.frozen else deepcopy(value)


def apply_record(image: Stored, record: Record) -> None:
    """Apply one record to the disk's image. Raises ValueError for an unknown instruction."""
    if image.rotten and record and record[0][0] not in ("rot", "torn"):
        image.rotten.clear()  # the node knew of it since its start, and this whole write is its answer
    for instruction in record:
        if instruction[0] == "append":  # most are
            _, log, items = instruction
            image.logs.setdefault(log, []).extend(items)
            continue
        match instruction:
            case ("save", facts):
                image.facts.update(facts)
            case ("cut", log, length):
                del image.logs.setdefault(log, [])[length:]
            case ("rot", log, at):
                items = image.logs.setdefault(log, [])
                image.rotten[log] = max(len(items), image.rotten.get(log, 0))
                del items[at:]
            case ("torn",):
                pass  # the rest is only half of a record
            case ("wipe",):
                image.facts.clear()
                image.logs.clear()
                image.snapshot = None
            case ("snapshot", state, log, drop):
                image.snapshot = state
                del image.logs.setdefault(log, [])[:drop]
            case _:
                raise ValueError(f"unknown disk instruction {instruction!r}")


Damage: TypeAlias = Literal["wiped", "rotten", "misdirected"]
"""Damage to the disk of a node that is down: all is lost; an item of a log is unreadable, so that its checksum cuts the
log off there; a read returns another item than the requested one, once."""


def damage_done(image: Stored, damage: Damage, draw: Random) -> Record:
    """The instructions that do lasting damage to a disk; () if there is nothing to damage."""
    if damage == "wiped":
        return (("wipe",),)
    log = _drawn_log(image, draw)
    if damage == "misdirected" or log is None:
        return ()
    return (("rot", log, draw.randrange(len(image.logs[log]))),)


def misdirected(image: Stored, draw: Random) -> Stored:
    """The content of this disk, with two neighbouring items of a log mixed up."""
    logs = {name: list(items) for name, items in image.logs.items()}
    log = _drawn_log(image, draw)
    if log is not None and len(logs[log]) > 1:
        at = draw.randrange(len(logs[log]) - 1)
        logs[log][at] = logs[log][at + 1]
    return Stored(dict(image.facts), logs, image.snapshot, dict(image.rotten))


def _drawn_log(image: Stored, draw: Random) -> str | None:
    logs = sorted(name for name, items in image.logs.items() if items)
    return draw.choice(logs) if logs else None


def torn(record: Record) -> Record:
    """The first half of a record: of its last instruction half the items, or all instructions but the last.

    A snapshot is written beside the old one and then replaces it as a whole, so half of such a record is nothing.
    """
    if any(instruction[0] == "snapshot" for instruction in record):
        return ()
    match record[-1:]:
        case (("append", log, items),) if len(items) > 1:
            return (*record[:-1], ("append", log, items[: len(items) // 2]))
    return record[:-1]


class Disk:
    """The records written, and those that are durable. Marks count records: 1 is the first."""

    __slots__ = ("_folded", "_gap", "_image", "_records", "asked", "durable", "lying", "syncing")

    def __init__(self, image: Stored) -> None:
        self.asked = 0
        self.durable = 0
        self.syncing = False
        self.lying = False  # the present sync writes nothing
        self._gap = False  # records before the remaining ones are lost for good
        self._image = image
        self._folded = 0  # the image has the records up to this mark
        self._records: list[Record] = []  # the later records

    def write(self, record: Record) -> int:
        """Add a record; returns its mark."""
        self._records.append(record)
        self.asked += 1
        return self.asked

    def add(self, log: str, items: Sequence[Any]) -> None:
        """Append to a log at once, on a disk without delay on which all earlier records are durable."""
        if self._records or self._image.rotten:
            self.write_at_once((("append", log, tuple(items)),))
            return
        found = self._image.logs.get(log)
        if found is None:
            found = self._image.logs[log] = []
        found.extend(items)

    def put(self, facts: dict[str, Any]) -> None:
        """Save facts at once, as `add` does."""
        if self._records or self._image.rotten:
            self.write_at_once((("save", facts),))
        else:
            self._image.facts.update(facts)

    def write_at_once(self, record: Record) -> None:
        """Write a record at once, on a disk without delay on which all earlier records are durable."""
        self._fold(self.durable)
        apply_record(self._image, record)

    def begin_sync(self) -> int:
        """Start a sync of all records; returns the last mark that it makes durable."""
        self.syncing = True
        return self.asked

    def unsynced(self) -> list[Record]:
        """The records that no sync has covered so far."""
        return self._records[self.durable - self._folded :]

    def end_sync(self, mark: int) -> None:
        """End a sync: its records are durable."""
        self.syncing = False
        if self.lying:
            self._forget(mark)
        self.durable = mark
        if mark - self._folded >= FOLD_AT:
            self._fold(mark)

    def grows(self) -> bool:
        """Whether the unsynced records make a log longer, which takes space."""
        return any(instruction[0] == "append" for record in self.unsynced() for instruction in record)

    def tear(self) -> Record:
        """Write half of the next record and lose the rest of it, with all that follows. Returns that half."""
        self._fold(self.durable)
        half = torn(self._records[0]) if self._records else ()
        half = (("torn",), *half) if half else ()
        self._records.clear()
        self._gap = True
        apply_record(self._image, half)
        return half

    def _forget(self, mark: int) -> None:
        """Drop the records of a sync that lied: they are in no file."""
        self._fold(self.durable)
        del self._records[: mark - self.durable]
        self._folded = mark
        self.lying, self._gap = False, True

    def load(self) -> Stored:
        """A copy of the durable content."""
        self._fold(self.durable)
        facts = {name: unshared(value) for name, value in self._image.facts.items()}
        logs = {name: list(items) for name, items in self._image.logs.items()}
        return Stored(facts, logs, unshared(self._image.snapshot), dict(self._image.rotten))

    def crash(self, draw: Random) -> Stored:
        """The disk's content after a crash: the durable records and a drawn number of the following ones.

        Those are durable from now on; `unsynced` returns the lost records.
        """
        kept = draw.randint(0, self.asked - self.durable)
        self.durable += 0 if self._gap else kept  # after a gap no record can be kept
        self._fold(self.durable)
        return self._image

    def _fold(self, mark: int) -> None:
        """Merge the records up to a mark into the image."""
        count = mark - self._folded
        for record in islice(self._records, count):
            apply_record(self._image, record)
        del self._records[:count]
        self._folded = mark


class Misread(Disk):
    """A disk whose reads mix up two items of a log, the same two each time; its content is right."""

    __slots__ = ("_misread",)

    def __init__(self, image: Stored, draw: Random) -> None:
        super().__init__(image)
        self._misread = Disk(misdirected(super().load(), draw))

    def load(self) -> Stored:
        return self._misread.load()
