"""Measures the machine's lag: the time in which a host waited for a core, or was stopped from outside.

Linux counts how long each thread has waited for a core. A stop is no such wait, so it shows only as a sleep that ends
late. Neither grows while a handler computes or blocks, so a slow system has no lag.
"""

import os
import threading
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from splitbrain.cluster.journal import HostLag

SAMPLE_EVERY_NS = 1_000_000
LEAST_LAG_NS = 1_000_000  # of a sample; on an idle machine, the threads of a run wait less than that for each other
THREADS = Path("/proc/self/task")
ZEROMQ_THREAD = "ZMQbg/IO"  # how the name of the thread that moves frames begins
LINE_BYTES = 64


class LagMeter:
    """The lag of the thread that calls `start`, and of those that move its messages and sync its disk.

    All times are in ns since the start of the run.
    """

    def __init__(self) -> None:
        self.total_ns = 0
        self._own = _CoreWaits(())
        self._others = _CoreWaits(())
        self._sampled_ns = 0
        self._overslept_ns = 0
        self._samples: list[tuple[int, int, int]] = []

    def start(self, now_ns: int, disk_thread: int | None) -> None:
        """Begin to measure. `disk_thread` is a native id."""
        others = _zeromq_threads()
        if disk_thread is not None:
            others.append(disk_thread)
        self._own = _CoreWaits([threading.get_native_id()])
        self._others = _CoreWaits(others)
        self._sampled_ns = now_ns

    def woke(self, now_ns: int, *, due_ns: int) -> None:
        """Note the end of a sleep that was to last until `due_ns` at most."""
        if now_ns > due_ns:
            self._overslept_ns += now_ns - due_ns

    def sample(self, now_ns: int) -> None:
        """Measure the lag since the last sample, unless that is too recent. Call it when no message waits for it."""
        length_ns = now_ns - self._sampled_ns
        if length_ns < SAMPLE_EVERY_NS:
            return
        # A wait for a core also ends a sleep late, so the two must not be added.
        lag_ns = min(length_ns, max(self._overslept_ns, self._own.new_ns()) + self._others.new_ns())
        if lag_ns >= LEAST_LAG_NS:
            self._samples.append((self._sampled_ns, now_ns, lag_ns))
            self.total_ns += lag_ns
        self._sampled_ns, self._overslept_ns = now_ns, 0

    def report(self, host: str, now_ns: int) -> HostLag | None:
        """The event for the samples since the last report; None if there was no lag."""
        samples = tuple((begin_ns - now_ns, end_ns - now_ns, lag_ns) for begin_ns, end_ns, lag_ns in self._samples)
        self._samples.clear()
        return HostLag(host, samples) if samples else None

    def close(self) -> None:
        self._own.close()
        self._others.close()


class _CoreWaits:
    """How long some threads of this process have waited for a core; always 0 if the kernel does not count that.

    Source: the second field of `schedstat`, in Linux's Documentation/scheduler/sched-stats.rst.
    """

    def __init__(self, threads: Iterable[int]) -> None:
        self._descriptors = []
        for thread in threads:
            with suppress(OSError):
                self._descriptors.append(os.open(THREADS / str(thread) / "schedstat", os.O_RDONLY))
        self._total_ns = 0
        self.new_ns()

    def new_ns(self) -> int:
        """Their waits since the last call, together."""
        total_ns = 0
        try:
            for descriptor in self._descriptors:
                total_ns += int(os.pread(descriptor, LINE_BYTES, 0).split()[1])
        except OSError:  # a thread has ended, as that of a failed disk does
            return 0
        waited_ns, self._total_ns = total_ns - self._total_ns, total_ns
        return waited_ns

    def close(self) -> None:
        while self._descriptors:
            os.close(self._descriptors.pop())


def _zeromq_threads() -> list[int]:
    threads = []
    for folder in THREADS.glob("*"):
        with suppress(OSError):  # it has ended meanwhile
            if (folder / "comm").read_text().startswith(ZEROMQ_THREAD):
                threads.append(int(folder.name))
    return threads
