"""How each kind of system is hunted: its defaults, and how its runs are drawn, made, shrunk, confirmed and told.

The rest of a hunt is the same for all kinds. It looks up a record here, and does not test for a kind.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

from splitbrain.cluster import system_kinds
from splitbrain.cluster.system_kinds import SystemKind
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.tools.search.counterexample.livelock import MOST_RUNS, MOST_SLOW_RUNS
from splitbrain.experiments.tools.search.counterexample.short_story import short_story
from splitbrain.experiments.tools.search.counterexample.shrink.shrinking import (
    BUDGET_RUNS,
    PROGRAM_BUDGET_RUNS,
    SERVER_BUDGET_RUNS,
)
from splitbrain.experiments.tools.search.hunt import fault_draws, findings, programs, seed_runs, servers, young_cluster
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, Effort
from splitbrain.experiments.tools.search.hunt.confirmation import confirmed
from splitbrain.experiments.tools.search.hunt.findings import Finding, Shrinking
from splitbrain.experiments.tools.search.hunt.real_time import tried_in_real_time
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace

Tell: TypeAlias = Callable[[Sequence[str]], Iterable[str]]
"""Selects the rows of a finding's story that the summary shows."""


class HuntKind(NamedTuple):
    """How one kind of system is hunted. The functions are in the order of their calls."""

    mix: str | None  # for a file without `chaos:`; None if `adapt` chooses the faults
    budget: str | None  # if set, a hunt without --runs and --budget ends after this time, or as `patience` says
    shrink_runs: int  # the default of --shrink
    livelock_runs: int  # the most runs for shrinking a livelock
    adapt: Callable[[SearchSpace, ExperimentFile, Mapping[str, str]], tuple[SearchSpace, list[str]]]  # with notes
    draw_load: Callable[[SearchSpace, dict[str, Any], int], int] | None  # changes a document, and returns its length
    draw_faults: Callable[[fault_draws.FaultDraw], Iterator[dict[str, Any]]]
    run: Callable[[seed_runs.DrawnRun], Attempt] | None  # None: only `RealRuns` can, which has a Ray and a store
    shrink: Callable[[Finding, dict[str, Any], str, Shrinking], Finding]  # and writes the finding's file
    confirm: Callable[[Finding, Effort, Path], Finding]  # the first finding of each cause, from its file
    tell: Tell
    most_lost: int | None = None  # a hunt ends if it has lost so many runs, and made no other
    compares_machines: bool = False  # whether a result from a cluster depends on the programs of its machine
    patience: int = 0  # the runs that such a hunt makes after its last new kind of finding
    learns: bool = False  # whether later runs continue earlier ones; see `guidance.py`


def _unchanged(space: SearchSpace, file: ExperimentFile, sets: Mapping[str, str]) -> tuple[SearchSpace, list[str]]:
    return space, []


def _in_new_processes(finding: Finding, effort: Effort, store: Path) -> Finding:
    return confirmed(finding)


def _by_its_reruns(finding: Finding, effort: Effort, store: Path) -> Finding:
    return finding


CLASSES = HuntKind(
    mix="standard",
    budget=None,
    shrink_runs=BUDGET_RUNS,
    livelock_runs=MOST_RUNS,
    adapt=_unchanged,
    draw_load=None,
    draw_faults=fault_draws.of_classes,
    run=seed_runs.try_with_orders,
    shrink=findings.keep_simulated,
    confirm=_in_new_processes,
    tell=short_story,
)

PROGRAMS = HuntKind(
    mix=None,
    budget="60s",
    shrink_runs=PROGRAM_BUDGET_RUNS,
    livelock_runs=MOST_SLOW_RUNS,
    adapt=programs.for_programs,
    draw_load=programs.draw_load,
    draw_faults=fault_draws.of_programs,
    run=seed_runs.try_with_orders,
    shrink=findings.keep_simulated,
    confirm=_in_new_processes,
    tell=list,
)

VIRTUAL_SERVERS = HuntKind(
    mix="servers",
    budget="10min",
    shrink_runs=SERVER_BUDGET_RUNS,
    livelock_runs=MOST_SLOW_RUNS,
    adapt=servers.for_servers,
    draw_load=young_cluster.draw_start,
    draw_faults=fault_draws.of_virtual_servers,
    run=seed_runs.try_virtual_servers,
    shrink=findings.keep_virtual_servers,
    confirm=tried_in_real_time,
    tell=list,
    most_lost=3,
    compares_machines=True,
    patience=100,
    learns=True,
)

REAL_TIME = HuntKind(
    mix="standard",
    budget=None,
    shrink_runs=BUDGET_RUNS,  # for emulated variants of the same file
    livelock_runs=MOST_RUNS,
    adapt=_unchanged,
    draw_load=young_cluster.draw_start,
    draw_faults=fault_draws.of_real_time,
    run=None,
    shrink=findings.keep_real,  # reruns it instead, since a run that passes would prove nothing
    confirm=_by_its_reruns,
    tell=short_story,
    most_lost=1,
)

_BY_SYSTEM = {
    system_kinds.VIRTUAL_SERVER: VIRTUAL_SERVERS,
    system_kinds.PROGRAM: PROGRAMS,
    system_kinds.REAL_TIME_PROGRAM: PROGRAMS,
    system_kinds.REAL_SERVER: REAL_TIME,
    system_kinds.EMULATED: CLASSES,
}


def hunt_kind(system: SystemKind) -> HuntKind:
    return _BY_SYSTEM[system]


def costliest(systems: Iterable[SystemKind]) -> HuntKind:
    """The kind with the tightest budgets, for a file whose variants have these kinds of system."""
    return hunt_kind(min(systems, key=list(_BY_SYSTEM).index))
