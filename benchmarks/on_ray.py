"""Helpers that run a setup on Ray, and read its journals, reply rate and CPU use."""

import tempfile
from pathlib import Path

from msgspec.structs import replace

from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load
from splitbrain.benchmarks.failures import until_measured
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import FabricResult, Setup
from splitbrain.cluster.journal import Entry, Traffic
from splitbrain.cluster.journal_reader import read_journal

SMALL_S = (1, 0.3)
"""The warm-up and the measured time of a small run. A `Window` client starts after 1 s."""


def cores_used(journal: list[Entry]) -> float:
    """The cores that a host kept busy on average. Each `Traffic` entry has the CPU time since the previous one."""
    used = [(entry.time_ns, entry.item.cpu_ns) for entry in journal if isinstance(entry.item, Traffic)]
    return sum(cpu_ns for _, cpu_ns in used[1:]) / (used[-1][0] - used[0][0]) if len(used) > 1 else 0.0


def answers_and_cores(setup: Setup, warm_up_s: int) -> tuple[list[tuple[int, load.Answered]], float]:
    """The timed reports of a run's `Window` client after the warm-up, and how many cores the hosts kept busy."""

    def measure(stretch: int) -> tuple[list[tuple[int, load.Answered]], float] | None:
        _, journals = run_and_keep(replace(setup, duration_ns=setup.duration_ns * stretch), load.NoFaults())
        later = [[entry for entry in journal if entry.time_ns >= warm_up_s * SECOND] for journal in journals]
        reports = [(e.time_ns, e.item) for journal in later for e in journal if isinstance(e.item, load.Answered)]
        cores = sum(map(cores_used, later))
        return (reports, cores) if cores and reports and reports[0][0] < reports[-1][0] else None

    return until_measured("replies on Ray", measure)


def answers_s_and_cores(setup: Setup, warm_up_s: int) -> tuple[float, float]:
    """Replies per second to a run's `Window` client after the warm-up, and how many cores the hosts kept busy."""
    reports, cores = answers_and_cores(setup, warm_up_s)
    (began_ns, first), (ended_ns, last) = reports[0], reports[-1]
    return (last.answers - first.answers) * SECOND / (ended_ns - began_ns), cores


def run_and_read(setup: Setup, director: Director) -> tuple[FabricResult, list[Entry]]:
    """Run a setup. Returns the result and the entries of all journals, merged by time."""
    result, journals = run_and_keep(setup, director)
    return result, sorted((entry for journal in journals for entry in journal), key=lambda entry: entry.time_ns)


def run_and_keep(setup: Setup, director: Director) -> tuple[FabricResult, list[list[Entry]]]:
    """Run a setup. Returns the result and the entries of each journal."""
    from splitbrain.cluster.ray_fabric.fabric import run

    events = tuple(dict.fromkeys(event for spec in setup.actors for event in spec.kind.events))
    with tempfile.TemporaryDirectory() as folder:
        result = run(setup, director, Path(folder), lambda _: None)
        journals = sorted((Path(folder) / "journal").glob("*.msgpack"))
        return result, [list(read_journal(journal, events)) for journal in journals]
