"""The benchmarks of `splitbrain bench NAME`. To add one, write its file here and add its lines to BENCHES and
SUBJECTS.

Each has a function `figures(progress, *, small=False) -> dict` that returns its results by name; a name includes its
unit. The sides of a ratio are measured in the same run, with `alternation.py`. With `small` it takes seconds, and must
succeed on a busy machine too: the tests run it so. Read `commands.py` first, a short example; `load.py` has the shared
loads.
"""

if __name__ == "benchmarks":  # imported from the top of a checkout
    from splitbrain.top_folders import load_users_package

    load_users_package(__name__)

BENCHES = {
    "blind": "splitbrain.benchmarks.blind_hunt:figures",
    "check": "splitbrain.benchmarks.check:figures",
    "commands": "splitbrain.benchmarks.commands:figures",
    "debugger": "splitbrain.benchmarks.debugger:figures",
    "dynamo": "splitbrain.benchmarks.dynamo:figures",
    "events": "splitbrain.benchmarks.events:figures",
    "faults": "splitbrain.benchmarks.faults:figures",
    "groups": "splitbrain.benchmarks.groups:figures",
    "log": "splitbrain.benchmarks.log:figures",
    "parity": "splitbrain.benchmarks.parity:figures",
    "hunt": "splitbrain.benchmarks.hunt:figures",
    "instructions": "splitbrain.benchmarks.instructions:figures",
    "programs": "splitbrain.benchmarks.programs:figures",
    "raft": "splitbrain.benchmarks.raft:figures",
    "ray": "splitbrain.benchmarks.ray:figures",
    "run": "splitbrain.benchmarks.run:figures",
    "servers": "splitbrain.benchmarks.servers:figures",
    "services": "splitbrain.benchmarks.services:figures",
    "shrink": "splitbrain.benchmarks.shrink:figures",
    "sim": "splitbrain.benchmarks.sim:figures",
    "store": "splitbrain.benchmarks.store:figures",
    "ui": "splitbrain.benchmarks.ui:figures",
    "why": "splitbrain.benchmarks.why:figures",
}

SUBJECTS = {
    "blind": "how soon hunts find bugs that they were not written for",
    "check": "the time and memory of checkers",
    "commands": "short commands, reports and tables",
    "debugger": "the debugger on a long run",
    "dynamo": "the throughput of Dynamo",
    "events": "the throughput of the event store",
    "faults": "the effects of faults on both fabrics",
    "groups": "the cost of many Raft groups",
    "log": "the throughput of the partitioned log",
    "parity": "the results of experiments on both fabrics",
    "hunt": "how soon hunts find each mutant",
    "instructions": "the instructions that common commands execute",
    "programs": "programs in virtual time",
    "raft": "the throughput of Raft",
    "ray": "latency and throughput on Ray",
    "run": "whole runs and hunts",
    "servers": "the overhead for real servers",
    "services": "the overhead of services",
    "shrink": "how far counterexamples shrink",
    "sim": "the simulator, compared with SimPy",
    "store": "queries of 10,000 stored runs",
    "ui": "the UI with 10,000 stored runs",
    "why": "how often the diagnosis of a latency spike is right",
}
"""What each benchmark measures, for `splitbrain bench --help`."""

SCALES = {"sim": "splitbrain.benchmarks.sim_scale:scale"}
"""The benchmarks of `splitbrain bench NAME --scale`, which measure how cost grows with size."""

WITH_PEERS = {"raft": "pysyncobj", "ray": "pysyncobj"}
"""Benchmarks that can also measure another implementation, and the module that this needs."""

WITH_BUDGET = ("hunt", "blind")
"""The benchmarks of hunts, whose duration, runs and seed can be set."""
