"""Delays or fails the sync calls of a container's commands, with a seccomp filter that notifies process 1.

The filter works below libc, so it reaches Go and static programs too. It does not reach writes to a file that was
opened with O_SYNC or O_DSYNC, or io_uring. See seccomp_unotify(2).
"""

import ctypes
import errno
import fcntl
import mmap
import os
import re
import struct
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple


class Architecture(NamedTuple):
    """The numbers of a processor's system calls."""

    audit: int  # AUDIT_ARCH_*
    seccomp: int
    syncs: tuple[int, ...]  # fsync, fdatasync, sync and syncfs
    msync: int
    sync_file_range: int


ARCHITECTURES = {
    "x86_64": Architecture(0xC000_003E, 317, (74, 75, 162, 306), 26, 277),
    "aarch64": Architecture(0xC000_00B7, 277, (82, 83, 81, 267), 227, 84),
}
MS_SYNC, SYNC_FILE_RANGE_WAIT = 4, 1 | 4  # without these flags the two calls only start a write
OLDEST_KERNEL = (5, 5)  # the first that can continue a call

PR_SET_NO_NEW_PRIVS, SET_MODE_FILTER, NEW_LISTENER, WAIT_KILLABLE_RECV = 38, 1, 1 << 3, 1 << 5
LOAD, JUMP_IF_EQUAL, RETURN, ALLOW, NOTIFY = 0x20, 0x15, 0x06, 0x7FFF_0000, 0x7FC0_0000
NUMBER_OFFSET, ARCHITECTURE_OFFSET = 0, 4  # in struct seccomp_data
NOTIF_RECV, NOTIF_SEND, CONTINUE = 0xC050_2100, 0xC018_2101, 1
NOTIFICATION = struct.Struct("Q8xi12x6Q")  # its id, the call's number, and its arguments
RESPONSE = struct.Struct("QqiI")  # the id, a result, an error, and flags


class SyncState(ctypes.Structure):
    """The memory that a host shares with a node's containers. So a fault applies at once, and across restarts."""

    _fields_ = (
        ("extra_ns", ctypes.c_int64),  # set by the host
        ("fails", ctypes.c_int64),  # set by the host
        ("delayed", ctypes.c_int64),  # calls so far, counted by the container
        ("failed", ctypes.c_int64),
    )


def shared_state(file: Path) -> SyncState:
    """Map the state in a file, which is created if it is missing."""
    with file.open("a+b") as opened:
        opened.truncate(ctypes.sizeof(SyncState))
        return SyncState.from_buffer(mmap.mmap(opened.fileno(), 0))


def intercept(state: SyncState) -> None:
    """Apply `state` to all processes that the calling thread starts from now on. Raises OSError."""
    listener = _install_filter()
    os.set_inheritable(listener, True)  # a crash kills process 1 first; without a listener, calls would return ENOSYS
    threading.Thread(target=_listen, args=(listener, state), daemon=True).start()


def why_unavailable() -> str | None:
    """Why this machine can't intercept syncs, with the remedy; None if it can."""
    machine, release = os.uname().machine, os.uname().release
    if machine not in ARCHITECTURES:
        return f"fsync faults need {' or '.join(ARCHITECTURES)}, and this is {machine}; remove them from chaos"
    remedy = "use Linux 5.5 or later outside a sandbox that filters system calls, or remove them from chaos"
    if tuple(map(int, re.findall(r"\d+", release)[:2])) < OLDEST_KERNEL:
        return f"fsync faults need seccomp notifications, which Linux {release} can't continue; {remedy}"
    try:
        with ThreadPoolExecutor(1) as thread:  # the filter ends with its thread
            os.close(thread.submit(_install_filter).result())
    except OSError as error:
        return f"fsync faults need seccomp notifications ({error.strerror}); {remedy}"
    return None


def _install_filter() -> int:
    """Filter the calling thread's system calls. Returns the descriptor that is notified of its syncs."""
    architecture, libc = ARCHITECTURES[os.uname().machine], ctypes.CDLL(None, use_errno=True)
    instructions = _instructions(architecture)
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in instructions))
    program = struct.pack("HP", len(instructions), ctypes.addressof(code))
    libc.prctl(PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    for flags in (NEW_LISTENER | WAIT_KILLABLE_RECV, NEW_LISTENER):  # before Linux 5.19 a signal interrupts the delay
        if (listener := libc.syscall(architecture.seccomp, SET_MODE_FILTER, flags, program)) >= 0:
            return int(listener)
    raise OSError(ctypes.get_errno(), f"seccomp: {os.strerror(ctypes.get_errno())}")


def _instructions(architecture: Architecture) -> list[tuple[int, int, int, int]]:
    """The filter in classic BPF: (operation, instructions to skip if true, and if false, operand)."""
    calls = (*architecture.syncs, architecture.msync, architecture.sync_file_range)
    return [
        (LOAD, 0, 0, ARCHITECTURE_OFFSET),
        (JUMP_IF_EQUAL, 0, len(calls) + 1, architecture.audit),
        (LOAD, 0, 0, NUMBER_OFFSET),
        *((JUMP_IF_EQUAL, len(calls) - index, 0, call) for index, call in enumerate(calls)),
        (RETURN, 0, 0, ALLOW),
        (RETURN, 0, 0, NOTIFY),
    ]


def _listen(listener: int, state: SyncState) -> None:
    """Answer each call. Delayed calls wait side by side."""
    architecture = ARCHITECTURES[os.uname().machine]
    while True:
        notification = bytearray(NOTIFICATION.size)
        try:
            fcntl.ioctl(listener, NOTIF_RECV, notification)
        except (FileNotFoundError, InterruptedError):  # a signal has interrupted the caller, or this thread
            continue
        identity, call, *arguments = NOTIFICATION.unpack(notification)
        is_sync = _waits_for_disk(architecture, call, arguments)
        extra_ns, fails = (state.extra_ns, bool(state.fails)) if is_sync else (0, False)
        state.failed += fails
        if extra_ns:
            state.delayed += 1
            timer = threading.Timer(extra_ns / 1e9, _respond, (listener, identity, fails))
            timer.daemon = True
            timer.start()
        else:
            _respond(listener, identity, fails)


def _waits_for_disk(architecture: Architecture, call: int, arguments: list[int]) -> bool:
    if call == architecture.msync:
        return bool(arguments[2] & MS_SYNC)
    return call != architecture.sync_file_range or bool(arguments[3] & SYNC_FILE_RANGE_WAIT)


def _respond(listener: int, identity: int, fails: bool) -> None:
    response = RESPONSE.pack(identity, 0, -errno.EIO, 0) if fails else RESPONSE.pack(identity, 0, 0, CONTINUE)
    with suppress(FileNotFoundError):  # the caller was killed meanwhile
        fcntl.ioctl(listener, NOTIF_SEND, response)
