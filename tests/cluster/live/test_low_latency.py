"""A host's process asks its kernel to be woken up in time."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

SCHEDULE = Path("/proc/self/sched")
ASK = (
    "from splitbrain.cluster.live.hosts.low_latency import tune_for_latency; "
    "tune_for_latency(); print(open('/proc/self/sched').read())"
)


@pytest.mark.skipif(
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
