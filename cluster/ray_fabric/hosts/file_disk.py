"""A host's disk on the Ray fabric: one append-only log file for all its nodes, synced by a separate thread.

The loop's thread writes once per turn. The disk's thread only calls fdatasync, for everything written so far (group
commit), and the loop's thread then runs the callbacks. On a fast disk the two thread switches take longer than the
sync, so the loop's thread syncs inline unless a modelled sync time would hide them.

A second file holds a mark for each node: the log offset up to which its records are durable in the disk model. A
mark advances when the modelled fsync has ended, before any callback. It needs no sync, because killing a process
does not lose the page cache. On a restart each node keeps its records up to its mark and a random number of later
ones, so a crash loses here what it would lose on the simulator.

A synced log is preallocated with durable zeros. Then fdatasync writes only the file's data and no metadata, which
saves a quarter to half of its time.
"""

import errno
import os
import queue
import threading
import time
import zlib
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from pathlib import Path
from random import Random
from struct import Struct
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor, Stored
from splitbrain.cluster.models.disk import Record, apply_record
from splitbrain.cluster.sync import send_to_disk

_FRAME = Struct("<II")  # length and CRC-32 of the payload
_MARK = Struct("<Q")

VOID = "void"
ROOM_BYTES = 1 << 18  # zeros preallocated at a time
FAST_NS = 500_000  # after a slower sync, the next one runs on the disk's thread

Written = tuple[NodeId, Record]
Waiting = tuple[Callable[[int], None], int]
"""A callback, and its argument: the log offset at which its records end."""


class FileDisk:
    """Appends records to the log, and calls back when they are on the real disk."""

    def __init__(
        self,
        folder: Path,
        host: str,
        *,
        sync: bool,
        wake: Callable[[], None] = lambda: None,
    ) -> None:
        """`wake` is called on the disk's thread when `run_callbacks` has callbacks to run."""
        folder.mkdir(parents=True, exist_ok=True)
        self._log_path, self._mark_path = folder / f"{host}.log", folder / f"{host}.marks"
        self._sync = sync
        self._wake = wake
        self._encode = msgspec.msgpack.Encoder().encode
        self._gathered: list[bytes] = []  # encoded records that are not written yet
        self._waiting: list[Waiting] = []  # their callbacks
        self._is_urgent = False  # one of those has no modelled sync time to wait for
        self._pending = 0  # callbacks passed to the disk's thread and not yet run by `run_callbacks`
        self._took_ns = 0  # duration of the last sync
        self._end = 0  # end offset of the log, including `_gathered`
        self._written: queue.SimpleQueue[list[Waiting] | None] = queue.SimpleQueue()
        self._synced: queue.SimpleQueue[list[Waiting] | OSError] = queue.SimpleQueue()
        self._thread = threading.Thread(target=self._sync_all, name="disk", daemon=True)

    @property
    def thread_id(self) -> int | None:
        """The native id of the thread that syncs; None until `recover` has started it."""
        return self._thread.native_id

    def recover(self, draw: Random) -> list[Written]:
        """Discard the records that a crash loses, then open the log for writing. Returns the rest, in order.

        Must be called once, before the first write.
        """
        data = self._log_path.read_bytes() if self._log_path.exists() else b""
        kept = _survivors(data, self._marks(), draw)
        fresh = self._log_path.with_suffix(".new")
        fresh.write_bytes(b"".join(data[stored.begin : stored.end] for stored in kept))
        os.replace(fresh, self._log_path)
        self._log = os.open(self._log_path, os.O_WRONLY)
        self._mark = os.open(self._mark_path, os.O_WRONLY | os.O_CREAT, 0o600)
        self._end = self._length = self._room = sum(stored.end - stored.begin for stored in kept)
        for node in {stored.node for stored in kept}:
            self.confirm(node, self._length)
        if self._sync:
            self._make_room()
        self._thread.start()
        return [(stored.node, stored.record) for stored in kept]

    def _marks(self) -> dict[NodeId, int]:
        if not self._mark_path.exists():
            return {}
        data = self._mark_path.read_bytes()
        return {node: mark for node, (mark,) in enumerate(_MARK.iter_unpack(data)) if mark}

    def write(self, node: NodeId, records: list[Record], done: Callable[[int], None], *, urgent: bool = False) -> None:
        """Buffer records for the next `hand_over`. `done` gets their end offset once they are durable.

        `run_callbacks` calls it, or `hand_over` itself if the write is `urgent` or this disk does not sync.
        """
        for record in records:
            payload = self._encode((node, record))
            self._gathered.append(_FRAME.pack(len(payload), zlib.crc32(payload)) + payload)
            self._end += _FRAME.size + len(payload)
        self._waiting.append((done, self._end))
        self._is_urgent |= urgent

    def has_unwritten(self) -> bool:
        """Whether records wait for `hand_over`."""
        return bool(self._waiting)

    def hand_over(self) -> None:
        """Write the buffered records, and start their sync. Raises OSError.

        Best called at the end of a turn: the disk's thread can't run until this thread blocks.
        """
        if not self._waiting:
            return
        self._append(b"".join(self._gathered))
        self._gathered.clear()
        waiting, is_urgent, self._waiting, self._is_urgent = self._waiting, self._is_urgent, [], False
        if self._sync:
            if not is_urgent or self._pending or self._took_ns >= FAST_NS:
                self._pending += len(waiting)
                self._written.put(waiting)
                return
            self._timed_sync()
        for done, end in waiting:
            done(end)

    def run_callbacks(self) -> None:
        """Run the callbacks of records that are durable now. Raises OSError if a sync failed; syncing then stops."""
        while not self._synced.empty():
            synced = self._synced.get()
            if isinstance(synced, OSError):
                raise synced
            self._pending -= len(synced)
            for done, end in synced:
                done(end)

    def confirm(self, node: NodeId, end: int) -> None:
        """Mark this node's records up to `end` as durable."""
        os.pwrite(self._mark, _MARK.pack(end), node * _MARK.size)

    def close(self) -> None:
        """Write and sync the rest, then close the files. They are closed even if it raises OSError."""
        with ExitStack() as files:
            files.callback(os.close, self._log)
            files.callback(os.close, self._mark)
            try:
                self.hand_over()
            finally:
                self._written.put(None)
                self._thread.join()
            if self._room > self._length:
                os.ftruncate(self._log, self._length)

    def _append(self, data: bytes) -> None:
        while self._sync and self._length + len(data) > self._room:
            self._make_room()
        self._write(data, self._length)
        self._length += len(data)

    def _make_room(self) -> None:
        """Preallocate: write zeros after the end of the log, and sync them."""
        self._write(bytes(ROOM_BYTES), self._room)
        send_to_disk(self._log)
        self._room += ROOM_BYTES

    def _write(self, data: bytes, at: int) -> None:
        if os.pwrite(self._log, data, at) < len(data):
            raise OSError(errno.ENOSPC, f"no space left on the disk of {self._log_path}")

    def _timed_sync(self) -> None:
        began_ns = time.monotonic_ns()
        send_to_disk(self._log)
        self._took_ns = time.monotonic_ns() - began_ns

    def _sync_all(self) -> None:
        more = True
        while more and (waiting := self._written.get()) is not None:
            while not self._written.empty():  # group commit: one sync for all queued writes
                following = self._written.get()
                if following is None:
                    more = False
                    break
                waiting += following
            try:
                self._timed_sync()
            except OSError as error:
                self._synced.put(error)
                more = False
            else:
                self._synced.put(waiting)
            self._wake()


class LogRecord(NamedTuple):
    """A record and its byte range in a log."""

    node: NodeId
    record: Record
    begin: int
    end: int


def _survivors(data: bytes, marks: Mapping[NodeId, int], draw: Random) -> list[LogRecord]:
    """The records that survive a crash: for each node all durable ones, and a random prefix of the rest."""
    records = list(_intact_records(data))
    unsynced = Counter(record.node for record in records if record.end > marks.get(record.node, 0))
    surviving = {node: draw.randint(0, unsynced[node]) for node in sorted(unsynced)}
    kept = []
    for record in records:
        if record.end > marks.get(record.node, 0):
            if not surviving[record.node]:
                continue
            surviving[record.node] -= 1
        kept.append(record)
    return kept


def _intact_records(data: bytes) -> Iterator[LogRecord]:
    """The records up to the first torn one, or up to the preallocated zeros."""
    offset = 0
    while offset + _FRAME.size <= len(data):
        length, checksum = _FRAME.unpack_from(data, offset)
        begin, offset = offset, offset + _FRAME.size + length
        payload = data[begin + _FRAME.size : offset]
        if not length or len(payload) < length or zlib.crc32(payload) != checksum:
            return
        node, record = msgspec.msgpack.decode(payload)
        yield LogRecord(node, tuple(map(tuple, record)), begin, offset)


def void(count: int) -> Record:
    """A record that voids its node's last `count` records, which the node lost by crashing in a running host."""
    return ((VOID, count),)


def images(records: list[Written], kind_of: Callable[[NodeId], type[Actor]]) -> dict[NodeId, Stored]:
    """Rebuild each node's disk from these records, decoding log items and snapshots as the actor's declared types."""
    valid: dict[NodeId, list[Record]] = {}
    for node, record in records:
        node_records = valid.setdefault(node, [])
        if record[0][0] == VOID:
            del node_records[len(node_records) - record[0][1] :]
        else:
            node_records.append(record)
    disks = {node: Stored() for node in valid}
    for node, node_records in valid.items():
        for record in node_records:
            apply_record(disks[node], tuple(_typed(instruction, kind_of(node)) for instruction in record))
    return disks


def _typed(instruction: tuple[Any, ...], kind: type[Actor]) -> tuple[Any, ...]:
    match instruction:
        case ("append", log, items):
            item_type: Any = kind.logs[log]
            return "append", log, msgspec.convert(items, list[item_type])
        case ("snapshot", state, log, drop):
            return "snapshot", msgspec.convert(state, kind.snapshot_type), log, drop
    return instruction
