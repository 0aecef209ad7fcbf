"""Runs of `workload_node.py`."""

import shlex
import sys
from pathlib import Path

import splitbrain

NODE = Path(__file__).with_name("workload_node.py")
CHECKS = {"echo": "servers-up", "broadcast": "final-reads", "g-set": "final-reads"}


def run(workload, mistake, store, /, clients=3, **more):
    command = shlex.join([sys.executable, "-S", str(NODE), workload, mistake])
    experiment = {
        "name": "workload",
        "cluster": {"nodes": 3},
        "system": {"program": {"command": command}},
        "workload": {workload: {"clients": clients, "rate": "60/s"}},
        "duration": "1s",
        "check": [CHECKS.get(workload, workload)],
    }
    return splitbrain.run(experiment | more, store=store).runs[0]
