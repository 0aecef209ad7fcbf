"""A host's process asks its kernel to be woken up in time."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

SCHEDULE = Path("/proc/self/sched")
ASK = (
    "from splitbrain.cluster.ray_fabric.hosts.low_latency import tune_for_latency; "
    "tune_for_latency(); print(open('/proc/self/sched').read())"
)
ASK_WITH_A_SOCKET = """
import time, zmq
from pathlib import Path
from splitbrain.cluster.ray_fabric.hosts.low_latency import tune_for_latency
socket = zmq.Context().socket(zmq.PULL)
threads = []
while not threads:  # until ZeroMQ's thread has named itself
    time.sleep(0.01)
    threads = [task for task in Path("/proc/self/task").iterdir() if "ZMQbg/IO" in (task / "comm").read_text()]
tune_for_latency()
print(Path("/proc/self/sched").read_text(), (threads[0] / "sched").read_text())
"""

pytestmark = pytest.mark.skipif(
    not SCHEDULE.exists() or "se.slice" not in SCHEDULE.read_text(), reason="this kernel does not tell its slices"
)


def test_a_host_asks_for_shorter_slices_than_the_kernel_gives() -> None:
    """So that it may interrupt whatever computes meanwhile. Asked in another process: all of one is changed."""

    def slice_ns(schedule: str) -> int:
        found = re.search(r"se.slice\s*:\s*(\d+)", schedule)
        assert found is not None
        return int(found[1])

    told = subprocess.run([sys.executable, "-c", ASK], capture_output=True, text=True, check=True).stdout
    assert slice_ns(told) < slice_ns(SCHEDULE.read_text())


def test_zeromqs_thread_may_interrupt_the_loop() -> None:
    """The kernel lets it, if its slice is the shorter one."""
    told = subprocess.run([sys.executable, "-c", ASK_WITH_A_SOCKET], capture_output=True, text=True, check=True).stdout
    loop_ns, zeromq_ns = map(int, re.findall(r"se.slice\s*:\s*(\d+)", told))
    assert zeromq_ns < loop_ns
