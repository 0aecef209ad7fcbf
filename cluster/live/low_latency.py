"""Make a process punctual: let the kernel end waits in time, and keep the garbage collector out of the way."""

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
COLLECT_AFTER = 50_000  # allocations more than deallocations; Python's own 700 means hundreds of collections a second
SLICE_NS = 700_000  # the kernel's own are 1.4 ms on two cores, 2.8 ms on eight; much less costs a busy run throughput
SCHED_SETATTR = {"x86_64": 314, "aarch64": 274}  # the system call, which the C library does not offer
_ATTRIBUTES = Struct("<IIQiIQQQ")  # size, policy, flags, nice, priority, runtime, deadline, period


def be_punctual() -> None:
    """For the calling thread's waits, and the whole process's collector; call it once everything is set up.

    Linux may end a wait up to 50 us late, to end several at once; with the smallest slack `select` is some 20 us late,
    as a timerfd is. Where the slack, or the slice below, can't be set, waits stay as late as before.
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
    """Ask the kernel to run this thread and ZeroMQ's at once and for short times: their work is short, but urgent.

    Since 6.12 a thread that asks Linux for a shorter slice of the processor may interrupt a running one with a longer
    slice; the share of the processor stays the same. Other kernels ignore it.
    """
    number = SCHED_SETATTR.get(platform.machine())
    if number is None:
        return
    with contextlib.suppress(OSError, AttributeError):
        system_call = ctypes.CDLL(None).syscall
        for task in Path("/proc/self/task").iterdir():
            thread = int(task.name)
            if thread == threading.get_native_id() or (task / "comm").read_text().startswith("ZMQbg"):
                nice = os.getpriority(os.PRIO_PROCESS, thread)
                asked = _ATTRIBUTES.pack(_ATTRIBUTES.size, os.SCHED_OTHER, 0, nice, 0, SLICE_NS, 0, 0)
                system_call(number, thread, asked, 0)
