"""How many of this process's cores no program uses at the moment."""

import os
import sys
import time
from pathlib import Path
from typing import NamedTuple

STAT = Path("/proc/stat")


class _CoreTimes(NamedTuple):
    """One core's times since the machine's start, in any unit."""

    idle: float
    total: float


def idle_cores(during_s: float) -> float | None:
    """Sleep for a while, and return the mean number of idle cores in that time; None if the system does not tell."""
    before = _core_times()
    time.sleep(during_s)
    idle_shares = []
    for earlier, later in zip(before, _core_times(), strict=False):
        if later.total > earlier.total:
            idle_shares.append((later.idle - earlier.idle) / (later.total - earlier.total))
    return sum(idle_shares) if idle_shares else None


def _core_times() -> list[_CoreTimes]:
    """Source: the lines `cpuN` of /proc/stat, in proc(5). The times of guests are also in those of the user."""
    if sys.platform != "linux":
        return _core_times_without_proc()
    try:
        lines = STAT.read_text().splitlines()
    except OSError:
        return _core_times_without_proc()
    allowed = {f"cpu{core}" for core in os.sched_getaffinity(0)}
    times = []
    for name, *ticks in map(str.split, lines):
        if name in allowed:
            user, nice, system, idle, iowait, irq, softirq, steal = map(int, ticks[:8])
            times.append(_CoreTimes(idle + iowait, user + nice + system + idle + iowait + irq + softirq + steal))
    return times


def _core_times_without_proc() -> list[_CoreTimes]:
    try:
        import psutil  # lazy: on Linux it is no dependency

        return [_CoreTimes(core.idle, sum(core)) for core in psutil.cpu_times(percpu=True)]
    except ImportError, OSError:
        return []
