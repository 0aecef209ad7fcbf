"""Short simulated runs whose messages are recorded, and what their traces tell."""

from collections.abc import Iterator
from functools import lru_cache
from tempfile import TemporaryDirectory
from typing import Any, TypeAlias

import splitbrain as door
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.exporters.paths import Traced
from splitbrain.experiments.views.exporters.spans import TraceItem, trace_items

FAULTS = (
    {"at": "500ms", "crash": {"nodes": "leader"}, "for": "700ms"},
    {"at": "600ms", "pause": {"nodes": "random"}, "for": "400ms"},
    {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}, "for": "2s"},
    {"at": "0s", "reorder": {"nodes": "all", "share": "20%", "time": "5ms"}, "for": "2s"},
    {"at": "1s", "partition": {"isolate": "leader"}, "for": "500ms"},
    {"at": "200ms", "slow_cpu": {"nodes": "random", "time": "2ms"}, "for": "1s"},
    {"at": "1s", "slow_fsync": {"nodes": "leader", "time": "20ms"}, "for": "500ms"},
)
RAFT = {
    "name": "traced",
    "cluster": {"nodes": 3},
    "system": {"raft": {"election_timeout": "150ms..300ms"}},
    "workload": {"register": {"clients": 3, "rate": "60/s", "timeout": "400ms"}},
    "duration": "2s",
    "record": "messages",
}


Run: TypeAlias = tuple[StoredRun, list[TraceItem]]


@lru_cache(maxsize=8)
def simulated(seed: int, cpu: bool, chaos: tuple[int, ...], system: str = "raft") -> Run:
    """A run in a folder that is gone when this returns, and all that its trace tells."""
    experiment: dict[str, Any] = {**RAFT, "seed": seed, "chaos": [FAULTS[number] for number in chaos]}
    if cpu:
        experiment["cluster"] = {"nodes": 3, "cpu": {"message": "1ms"}}
    if system == "dynamo":
        experiment |= {"system": "dynamo"}
    with TemporaryDirectory() as folder:
        stored = door.run(experiment, store=folder).runs[0].stored
        return stored, list(trace_items(stored))


def traced(found: list[TraceItem]) -> Iterator[Traced]:
    return (one.traced for one in found if one.traced is not None)
