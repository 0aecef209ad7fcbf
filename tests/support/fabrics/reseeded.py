"""A fabric in virtual time whose links and nodes draw from another seed in each run, as if timing were real."""

from collections.abc import Callable
from itertools import count
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import FabricResult, Progress, Setup, load_fabric
from splitbrain.cluster.fabric_table import SIMULATOR, FabricRow

RESEEDED = FabricRow(
    "the reseeded simulator",
    "support.fabrics.reseeded:run",
    is_real_time=False,
    supported_faults=("crash", "partition"),
    unsupported_because="it models neither clocks nor disks",
)
_SEEDS = count(1_000)


def run(setup: Setup, director: Director, folder: Path, watch: Callable[[Progress], None], **_: Any) -> FabricResult:
    """Journal one run under `folder`."""
    return replace(load_fabric(SIMULATOR)(replace(setup, seed=next(_SEEDS)), director, folder, watch), digest=None)
