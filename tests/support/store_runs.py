"""Short runs of `tests/programs/store_node.py`."""

import shlex
import sys
from pathlib import Path

import splitbrain

NODE = Path(__file__).parents[1] / "programs" / "store_node.py"
CHECKS = {"lin-kv": "linearizable", "txn-list-append": "list-append", "txn-rw-register": "rw-register"}


def run(workload, ways, store, *, nodes=1, **more):
    experiment = {
        "name": "store",
        "cluster": {"nodes": nodes},
        "system": {"program": {"command": shlex.join([sys.executable, "-S", str(NODE), *ways.split()])}},
        "workload": {workload: {"clients": 4, "rate": "300/s"}},
        "duration": "1s",
        "check": [CHECKS.get(workload, "kafka")],
    }
    if workload == "kafka-log":
        experiment["final"] = {"wait": "1s"}
    experiment = {key: value for key, value in (experiment | more).items() if value is not None}
    return splitbrain.run(experiment, store=store).runs[0]


def reasons(done):
    return {name: verdict.reason for name, verdict in done.verdicts.items() if verdict.valid is not True}
