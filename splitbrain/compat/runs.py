"""Names of earlier releases that execute, find or store runs."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import Progress
from splitbrain.cluster.fabric_table import RAY
from splitbrain.cluster.journal import Written
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.cli.tools.replay_flight import fabric_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.warning_checks import Oddity, named_warnings
from splitbrain.experiments.results.store.event_rows import EventRows
from splitbrain.experiments.results.store.folder import StoredRun
from splitbrain.experiments.results.store.tables import names_of
from splitbrain.experiments.run.sweep import Row, Sweep, begin_sweep, finish_sweep
from splitbrain.experiments.tools.capacity.size.measured import groups_of

AHEAD = 1


def run_loop(loop: SimLoop, director: Director, watch: Callable[[Progress], None]) -> bool:
    """`Simulator.run` as a function."""
    return Simulator(loop, director, watch=watch).run()


def run_sweep(
    sweep: Sweep, store: Path, *, address: str | None, told: Callable[[int, int, Row], None], jobs: int | None = None
) -> list[Row]:
    """Run the plans that have no run that stands. A failed run is a row without a summary; the others go on.

    Args:
        told: called with (rows so far, total rows, the newest row).
        jobs: runs at a time; None: one per core.
    """
    with begin_sweep(sweep, store) as begun:
        return finish_sweep(begun, store, address=address, on_row=told, jobs=jobs)


def last_runs(store: Path, experiment: str, own: Collection[Mapping[str, Any]]) -> Sequence[StoredRun]:
    """The runs of the latest group that `groups_of` yields; empty if there is none."""
    return next(groups_of(store, experiment, own), [])


def was_on_ray(target: str, store: Path) -> bool:
    """Whether a target names a run of the store that was made on Ray."""
    return fabric_of(target, store) == RAY


def event_columns(topology: Topology, rows: Sequence[Written]) -> dict[str, Any]:
    """The columns of `events.parquet` for some entries."""
    buffer = EventRows(names_of(topology))
    buffer.take(rows)
    return dict(buffer.values())


def warnings_for(file: ExperimentFile) -> Iterator[Oddity]:
    """The warnings for a valid file, without their names."""
    return ((path, message) for path, message, _ in named_warnings(file, None))
