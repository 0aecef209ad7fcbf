"""Runs the simulator's loop at the pace of the machine's clock, for programs in real time.

The loop's time stays that of its entries: a late entry is handled as if it were on time. So a busy machine loses or
reorders no fault, and shows only in the lag.
"""

import selectors
import time
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.cluster.engine.buckets import Buckets
from splitbrain.cluster.fabric import TOO_LATE_NS
from splitbrain.cluster.start_time import write_start

if TYPE_CHECKING:
    from splitbrain.cluster.sim.loop import SimLoop, Watch

LONGEST_WAIT_NS = 100_000_000  # interrupts and progress wait this long at most
READ_EVERY_NS = 1_000_000  # while the loop is behind
LONGEST_START_S = 10


class Pacer:
    """Waits for each entry's time, and meanwhile wakes the nodes whose programs have printed something."""

    def __init__(self, loop: SimLoop) -> None:
        self.folder: Path | None = None  # of the run, if it is stored
        self._loop = loop
        self._origin_ns: int | None = None  # the run's start on the monotonic clock
        self._read_ns = 0
        self._lag = Buckets()
        self._longest_lag_ns = 0

    def run_until(self, end_ns: int, watch: Watch) -> None:
        """As `SimLoop.run_until`."""
        loop = self._loop
        if self._origin_ns is None:
            self._wait_for_programs(watch)
            self._origin_ns = time.monotonic_ns()
            if self.folder is not None:
                write_start(self.folder, time.time_ns())
        while True:
            due_ns = min(loop.heap[0][0], end_ns) if loop.heap else end_ns
            real_ns = time.monotonic_ns() - self._origin_ns
            if real_ns < due_ns or real_ns - self._read_ns > READ_EVERY_NS:
                self._wait(self._origin_ns, due_ns)
                loop.attend(watch)
                self._read_ns = time.monotonic_ns() - self._origin_ns
                continue
            self._lag.add(real_ns - due_ns)
            self._longest_lag_ns = max(self._longest_lag_ns, real_ns - due_ns)
            if due_ns == end_ns:
                loop.now_ns = end_ns
                return
            if loop.step(watch):
                return

    def _wait_for_programs(self, watch: Watch) -> None:
        """Wait until each program has printed something, so that no operation times out while a JVM starts."""
        give_up_s = time.monotonic() + LONGEST_START_S
        with selectors.PollSelector() as selector:
            for descriptor in self._loop.programs.outputs():
                selector.register(descriptor, selectors.EVENT_READ)
            while selector.get_map() and time.monotonic() < give_up_s:
                for key, _ in selector.select(LONGEST_WAIT_NS / 1e9):
                    selector.unregister(key.fd)
                self._loop.attend(watch)

    def _wait(self, origin_ns: int, due_ns: int) -> None:
        """Wait until `due_ns` at most, and set the timers of the nodes that have output."""
        loop = self._loop
        with selectors.PollSelector() as selector:
            for descriptor, node in loop.programs.pipes().items():
                selector.register(descriptor, selectors.EVENT_READ, node)
            wait_ns = min(origin_ns + due_ns - time.monotonic_ns(), LONGEST_WAIT_NS)
            ready = selector.select(wait_ns / 1e9)
        loop.now_ns = max(loop.now_ns, min(time.monotonic_ns() - origin_ns, due_ns))
        for key, _ in ready:
            loop.nodes[key.data].set_timer("wake", 0)

    @property
    def is_too_late(self) -> bool:
        """Whether the lag makes the run's latencies meaningless."""
        return (self._lag.percentile_ns(990) or 0) > TOO_LATE_NS

    def note(self) -> str:
        """The lag in words, for the run's summary."""
        p99_ms, longest_ms = (self._lag.percentile_ns(990) or 0) / 1e6, self._longest_lag_ns / 1e6
        lag = f"the loop's lag was {p99_ms:,.1f} ms at the 99th percentile, and {longest_ms:,.1f} ms at most"
        busy = "; the machine was busy, which programs see as pauses" if self._longest_lag_ns > TOO_LATE_NS else ""
        return f"in real time: {lag}{busy}"
