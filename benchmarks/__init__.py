"""The benchmarks of `splitbrain bench NAME`. To add one, write its file here and add its line to BENCHES.

Each has a function `figures(progress) -> dict` that maps names, with their units, to numbers. Ratios are measured side
by side in one run. Read `commands.py` first, a short example; `load.py` has the loads that benchmarks share.
"""

BENCHES = {
    "check": "splitbrain.benchmarks.check:figures",
    "commands": "splitbrain.benchmarks.commands:figures",
    "dynamo": "splitbrain.benchmarks.dynamo:figures",
    "events": "splitbrain.benchmarks.events:figures",
    "faults": "splitbrain.benchmarks.faults:figures",
    "groups": "splitbrain.benchmarks.groups:figures",
    "log": "splitbrain.benchmarks.log:figures",
    "parity": "splitbrain.benchmarks.parity:figures",
    "hunt": "splitbrain.benchmarks.hunt:figures",
    "raft": "splitbrain.benchmarks.raft:figures",
    "ray": "splitbrain.benchmarks.ray:figures",
    "run": "splitbrain.benchmarks.run:figures",
    "services": "splitbrain.benchmarks.services:figures",
    "shrink": "splitbrain.benchmarks.shrink:figures",
    "sim": "splitbrain.benchmarks.sim:figures",
    "store": "splitbrain.benchmarks.store:figures",
    "why": "splitbrain.benchmarks.why:figures",
}

SCALES = {"sim": "splitbrain.benchmarks.sim_scale:scale"}
"""What `splitbrain bench NAME --scale` measures: how cost grows with size."""

WITH_PEERS = {"raft": "pysyncobj", "ray": "pysyncobj"}
"""Benches that can measure another implementation beside ours, and its module."""

WITH_BUDGET = ("hunt",)
"""Benches whose duration can be set."""
