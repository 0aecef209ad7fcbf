"""A node's disk in virtual time: how long a sync takes, whether it fails, and what it makes durable.

The stepper (`stepper/files/syncs.c`) stops a thread that syncs, and sends `SYNC`. The thread continues at `SYNC_ENDED`.
"""

import errno
import struct
from collections.abc import Callable, Iterator
from enum import IntEnum
from pathlib import Path
from random import Random
from typing import NamedTuple

from splitbrain.actors.real.events import FsyncFaultMissed
from splitbrain.actors.real.faults import EXIT_AFTER_FAILED_SYNC_NS
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.journal import DiskCallFault
from splitbrain.cluster.models.distributions import RandomDurationNs, draw_ns
from splitbrain.cluster.models.node_impairments import HEALTHY, NodeImpairments
from splitbrain.cluster.processes.disk.model import Disk
from splitbrain.cluster.processes.disk.power import names_mode

SYNC, SYNC_ENDED, DISK_FULL = 64, 65, 66  # kinds of frames; the key of the first two is the thread
DISK_SIZE, REPORT_WRITES, WRITTEN = 72, 73, 74  # their keys are a size in bytes, nothing, and an inode
NO_SPACE = 75  # a call has failed because of `DISK_FULL`
OFFSETS = struct.Struct("qq")
SYNC_REQUEST = struct.Struct("iiQqq")
ERROR = struct.Struct("i")
NEVER = (1 << 63) - 1


class Scope(IntEnum):
    """What a sync makes durable."""

    NOTHING = 0  # it is `sync_file_range`, or the file is not on the disk
    FILE = 1  # or a folder
    DISK = 2
    DISK_WITHOUT_ERROR = 3  # `sync` can't report one, so its caller relies on it


class Sync(NamedTuple):
    """A sync in progress."""

    until_ns: int
    fails: bool
    scope: Scope
    descriptor: int  # the stepper's
    inode: int


class NodeDisk:
    """Syncs wait side by side, and their data becomes durable only at the end."""

    def __init__(
        self,
        root: Path,
        send: Callable[[int, int, bytes], None],
        *,
        fsync_ns: RandomDurationNs,
        seed: int = 0,
        settings: RealSettings | None = None,
    ) -> None:
        """`root` is the node's `/`, `send` queues a frame for its stepper, and `seed` draws the times of syncs."""
        settings = settings or RealSettings(disk_size=0)
        self.model = Disk(root / "run/node", names=names_mode(settings))  # it does nothing before its `track`
        self._fsync_ns, self._rng = fsync_ns, Random(seed)
        self.delayed = self.failed = 0  # the syncs that faults have reached
        self.on_affected: Callable[[DiskCallFault], None] = lambda _: None  # called if a fault delays or fails a call
        self._descriptors, self._send = root / "proc/1/fd", send
        self._impairments = HEALTHY
        self._syncs: dict[int, Sync] = {}  # by thread
        self._changed: dict[int, range] = {}  # inode -> the offsets that syncs have named, until one succeeds
        self._failed_files: dict[int, str] = {}  # inode -> identity
        self._excused_until_ns = -1
        if settings.disk_size:
            send(DISK_SIZE, settings.disk_size, b"")

    def impair(self, impairments: NodeImpairments) -> None:
        """Apply the node's present faults to the calls that begin from now on."""
        if impairments.no_appends != self._impairments.no_appends:
            self._send(DISK_FULL, impairments.no_appends, b"")
        self._impairments = impairments

    def end_sync_faults(self, impairments: NodeImpairments) -> Iterator[FsyncFaultMissed]:
        """Clear the count of each fault that these impairments end. Yields an event for each that reached no sync."""
        if self._impairments.fsync_extra_ns and not impairments.fsync_extra_ns:
            if not self.delayed:
                yield FsyncFaultMissed("slow_fsync")
            self.delayed = 0
        if self._impairments.fsync_fails and not impairments.fsync_fails:
            if not self.failed:
                yield FsyncFaultMissed("failed_fsync")
            self.failed = 0

    def on_frame(self, kind: int, key: int, data: bytes, now_ns: int) -> None:
        """Begin a sync, or take note of a write or of its error."""
        if kind == NO_SPACE:
            self.on_affected("disk_full")
            self.excuse_exit(now_ns)
            return
        if kind == WRITTEN:
            self._note_write(key, range(*OFFSETS.unpack(data)))
            return
        assert kind == SYNC
        scope, descriptor, inode, start, end = SYNC_REQUEST.unpack(data)
        if start < end:
            earlier = self._changed.get(inode, range(start, end))
            self._changed[inode] = range(min(start, earlier.start), max(end, earlier.stop))
        usual_ns = draw_ns(self._fsync_ns, self._rng.getrandbits(64))
        extra_ns = draw_ns(self._impairments.fsync_extra_ns, self._rng.getrandbits(64))
        fails = self._impairments.fsync_fails and scope != Scope.DISK_WITHOUT_ERROR
        if extra_ns > 0:
            self.delayed += 1
            self.on_affected("slow_fsync")
        if fails:
            self.failed += 1
            self.on_affected("failed_fsync")
        self._syncs[key] = Sync(now_ns + usual_ns + extra_ns, fails, Scope(scope), descriptor, inode)
        if fails:
            self._fail(self._syncs[key])
        self.time_out(now_ns)

    def has_just_failed(self, now_ns: int) -> bool:
        """Whether an exit at this time counts as the effect of a failed sync."""
        return now_ns <= self._excused_until_ns

    def excuse_exit(self, now_ns: int) -> None:
        """Treat a call that fails now as a failed sync, after which a server may exit."""
        self._excused_until_ns = now_ns + EXIT_AFTER_FAILED_SYNC_NS

    def postpone_exit(self, now_ns: int, paused_ns: int) -> None:
        """Don't count a pause that ends now against the time in which a server may exit."""
        if self.has_just_failed(max(0, now_ns - paused_ns)):
            self._excused_until_ns += paused_ns

    def forget_failure(self) -> None:
        """Let no exit count as the effect of an earlier sync."""
        self._excused_until_ns = -1

    def is_syncing(self) -> bool:
        return bool(self._syncs)

    def due_ns(self) -> int:
        """When the next sync ends, or `NEVER`."""
        return min(self._syncs.values()).until_ns if self._syncs else NEVER

    def time_out(self, now_ns: int) -> None:
        """End the syncs that are due. Raises OSError."""
        if not self._syncs:
            return
        for thread in [thread for thread, sync in self._syncs.items() if sync.until_ns <= now_ns]:
            sync = self._syncs.pop(thread)
            if not sync.fails:
                self._make_durable(sync)
            self._send(SYNC_ENDED, thread, ERROR.pack(errno.EIO if sync.fails else 0))

    def power_off(self) -> None:
        """Abandon the syncs in progress, because all processes are killed."""
        self._syncs.clear()
        self.forget_failure()

    def _fail(self, sync: Sync) -> None:
        self._excused_until_ns = sync.until_ns + EXIT_AFTER_FAILED_SYNC_NS
        if sync.scope != Scope.FILE:
            return
        for earlier in self._syncs.values():
            if not earlier.fails:  # it will report success, so it must not lose its blocks to this one
                self._make_durable(earlier)
        if (identity := self.model.fail_sync(f"{self._descriptors}/{sync.descriptor}")) is not None:
            self._failed_files[sync.inode] = identity
            self._send(REPORT_WRITES, 0, b"")

    def _note_write(self, inode: int, written: range) -> None:
        if inode in self._failed_files:
            self.model.note_write(self._failed_files[inode], written)

    def _make_durable(self, sync: Sync) -> None:
        if sync.scope == Scope.FILE:
            self.model.sync(f"{self._descriptors}/{sync.descriptor}", self._changed.pop(sync.inode, range(0)))
        elif sync.scope != Scope.NOTHING:
            self.model.sync_all()
