"""Tunes a process for low latency: precise wake-ups from the kernel, and rare garbage collections."""

import contextlib
import ctypes
import gc
import os
import platform
import threading
from pathlib import Path
from struct import Struct

PR_SET_TIMERSLACK = 29
LEAST_SLACK_NS = 1
COLLECT_AFTER = 50_000  # net allocations; Python's default of 700 means hundreds of collections a second
SLICE_NS = (
    700_000  # the kernel's default is 1.4 ms on two cores, 2.8 ms on eight; much less costs a busy run throughput
)
SOCKETS_SLICE_NS = 100_000  # the least that the kernel allows
SCHED_SETATTR = {"x86_64": 314, "aarch64": 274}  # number of the system call, which the C library does not wrap
_ATTRIBUTES = Struct("<IIQiIQQQ")  # size, policy, flags, nice, priority, runtime, deadline, period


def tune_for_latency() -> None:
    """Tune the calling thread's timers and the process's garbage collector; call it once everything is set up.

    Linux may end a wait up to 50 us late, to coalesce wake-ups; with the smallest timer slack `select` is some 20 us
    late, like a timerfd. Where the slack or the scheduler slice can't be set, the defaults stay.
    """
    with contextlib.suppress(OSError, AttributeError):
        ctypes.CDLL(None).prctl(PR_SET_TIMERSLACK, LEAST_SLACK_NS, 0, 0, 0)
    _take_short_slices()
    freeze_heap()
    gc.set_threshold(COLLECT_AFTER, 20, 100)


def freeze_heap() -> None:
    """Exempt the existing objects from garbage collection: modules, tables, settings. Only the first call is slow."""
    gc.collect()
    gc.freeze()


def _take_short_slices() -> None:
    """Request short scheduler slices for this thread and ZeroMQ's, whose work is brief but urgent.

    Since Linux 6.12 a thread with a shorter slice may preempt a running one with a longer slice; its share of the CPU
    stays the same. Other kernels ignore the request. ZeroMQ's slices are the shortest, so that a frame does not wait
    for the end of a turn, of this host or of another one on the same core.
    """
    number = SCHED_SETATTR.get(platform.machine())
    if number is None:
        return
    with contextlib.suppress(OSError, AttributeError):
        system_call = ctypes.CDLL(None).syscall
        for task in Path("/proc/self/task").iterdir():
            thread = int(task.name)
            if thread == threading.get_native_id():
                slice_ns = SLICE_NS
            elif (task / "comm").read_text().startswith("ZMQbg"):
                slice_ns = SOCKETS_SLICE_NS
            else:
                continue
            nice = os.getpriority(os.PRIO_PROCESS, thread)
            attributes = _ATTRIBUTES.pack(_ATTRIBUTES.size, os.SCHED_OTHER, 0, nice, 0, slice_ns, 0, 0)
            system_call(number, thread, attributes, 0)
