"""What a run holds from its file to its summary does not grow with its virtual time."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from support.requirements import skip_without

ROOT = Path(__file__).resolve().parents[3]
MOST_GROWTH_MB = 12.0

RUN = r"""
import re, sys
from pathlib import Path
from splitbrain.experiments.measure.metrics import columns
from splitbrain.experiments.measure.recording import many_events
from splitbrain.experiments.measure.recording import long_history
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.measure.checkers.linearizable import long, windows
from splitbrain.experiments.run.request import Changes, plans_of_mapping
from splitbrain.experiments.results.store import tables

seconds, many, store = int(sys.argv[1]), int(sys.argv[2]), Path(sys.argv[3])
for module in (long_history, long, tables):
    module.HELD = many
many_events.MANY, many_events.MANY_OF_A_KIND, tables.PART, windows.WINDOW = many, many // 2, min(many, 2_048), 1_000
columns.MOST_EXACT, columns.MOST_STEPS = many, many // 2
plan = plans_of_mapping({
    "name": "memory", "description": "A test's.", "seed": 1, "duration": f"{seconds}s",
    "cluster": {"regions": {"us-east-1": 3}, "latency": "aws-2025"},
    "system": {"raft": {"snapshot_every": 500}},
    "workload": {"register": {
        "clients": 20, "rate": "500/s", "keys": 2, "mix": {"read": "50%", "write": "40%", "cas": "10%"}
    }},
    "check": ["raft-safety", "election-safety", "linearizable", "liveness"],
}, Changes()).plans[0]
done = execute(plan, store, group="g", watch=lambda _: None)
assert {name: verdict.valid for name, verdict in done.summary.verdicts.items()} == dict.fromkeys(plan.check, True)
assert done.summary.metrics["operations"] > seconds * 400
print(int(re.search(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[1]) / 1000)
"""


def peak_mb(seconds: int, folder: Path, *, many: int = 2_000) -> float:
    """The most memory that a process held that ran, sealed, measured and judged so many virtual seconds.

    Args:
        many: what counts as more than may be held at once, so that short runs are long ones.
    """
    done = subprocess.run(
        [sys.executable, "-c", RUN, str(seconds), str(many), str(folder)],
        cwd=ROOT, env={**os.environ, "PYTHONPATH": str(ROOT)}, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return float(done.stdout)


@skip_without("linux")
@pytest.mark.slow
def test_three_times_the_virtual_time_takes_no_more_memory(tmp_path):
    assert peak_mb(30, tmp_path / "long") < peak_mb(10, tmp_path / "short") + MOST_GROWTH_MB


@pytest.mark.slow
@skip_without("linux")
def test_what_is_held_would_be_seen_to_grow(tmp_path):
    """The bound is one that runs which hold everything exceed."""
    short, long = (peak_mb(seconds, tmp_path / str(seconds), many=1_000_000) for seconds in (10, 30))
    assert long > short + MOST_GROWTH_MB
