"""`splitbrain bench hunt`: how many runs and seconds it takes to find each mutant of the zoo.

One general experiment per system serves all its mutants; none has a file, a schedule or a seed of its own. The time is
split evenly over the mutants, and one that is not found within its share counts as not found. Leftover time goes to
shrinking the failing runs. A mutant is found by a run that breaks the property which it is known to break, and that the
correct code passes.

With `--runs` each mutant has that many runs and no time limit, so that the counts are the same on any machine. Nothing
is shrunk then.

The zoo has adversaries that were written for it. So the textbook mistakes of `blind_hunt.py` are hunted too.
"""

import math
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from statistics import median
from typing import NamedTuple, TypeVar

from splitbrain.benchmarks import blind_hunt
from splitbrain.chaos.zoo import huntable
from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.pool import in_pools
from splitbrain.experiments.tools.learn.teaching.mystery import HUNTED
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import target_in
from splitbrain.experiments.tools.search.hunt.keeping import keep
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, swarm_of

T = TypeVar("T")

BUDGET_S = 540.0
ZOO_SHARE = 0.75
MOST_RUNS = 1_000_000
SHRINK_RUNS = 2_000
FEWEST_SHRINK_RUNS = 10  # with a smaller budget, shrinking is skipped
LEAST_RUN_S = 0.005  # the least time to read a document and run it
FIRST_SEED = 0


class HuntResult(NamedTuple):
    """The result of the hunt for one mutant."""

    runs: int
    search_s: float
    is_found: bool
    faults_after: int | None = None  # None: there was no time to shrink the run


class MutantTask(NamedTuple):
    """A task for one process: hunt a mutant, or shrink its failing run."""

    system: str
    mutant: str
    share_s: float
    first: int
    found: Progress | None = None
    runs: int = MOST_RUNS


def figures(
    progress: Callable[[str], None],
    *,
    budget_s: float | None = None,
    first: int = FIRST_SEED,
    runs: int | None = None,
    small: bool = False,
) -> dict[str, float]:
    """Hunt the zoo, and then the textbook mistakes.

    Args:
        budget_s: for both; the zoo gets most of it. None: BUDGET_S for the zoo, and a minute for each mistake.
        first: the first seed that each mutant's hunt tries.
        runs: a limit on the runs per mutant, instead of a share of the time.
    """
    mutants = [(system, name) for system in HUNTED for name in huntable(system)]
    if small:
        mutants, budget_s = mutants[:1], budget_s or 3.0
    zoo_s = BUDGET_S if budget_s is None else budget_s * ZOO_SHARE
    zoo = _zoo_figures(progress, mutants, budget_s=zoo_s, first=first, runs=runs)
    left_s = math.inf if budget_s is None else budget_s * (1 - ZOO_SHARE)
    sets = blind_hunt.textbook_set()
    return zoo | blind_hunt.scores(progress, sets, budget_s=left_s, first=first, runs=runs, small=small)


def _zoo_figures(
    progress: Callable[[str], None], mutants: list[tuple[str, str]], *, budget_s: float, first: int, runs: int | None
) -> dict[str, float]:
    """Hunt every mutant for an equal share of the time, then shrink the failing runs in the time that is left."""
    jobs = min(cores(), len(mutants))
    deadline_s = time.monotonic() + budget_s
    for system, _ in mutants:
        _swarm(system)  # read once here; the worker processes inherit it
    share_s = math.inf if runs else (deadline_s - time.monotonic()) * jobs / len(mutants)

    hunts = [MutantTask(system, name, share_s, first, runs=runs or MOST_RUNS) for system, name in mutants]
    hunted: dict[int, Progress] = {}
    took_s: dict[int, float] = {}
    for index, (found, search_s) in _each(_hunt_mutant, iter(hunts), jobs):
        hunted[index], took_s[index] = found, search_s
        progress(_line(*mutants[index], _caught(found, search_s)))

    shrinking = [index for index in sorted(hunted) if hunted[index].found and not runs]

    def to_shrink() -> Iterator[MutantTask]:
        """Give each task an even share of the remaining time, so that a quick one leaves more for the later ones."""
        for number, index in enumerate(shrinking):
            left_s = max(0.0, deadline_s - time.monotonic()) * jobs / (len(shrinking) - number)
            yield hunts[index]._replace(share_s=left_s, found=hunted[index])

    caught = {index: _caught(hunted[index], took_s[index]) for index in hunted}
    for number, faults in _each(_shrink_run, to_shrink(), jobs):
        index = shrinking[number]
        caught[index] = caught[index]._replace(faults_after=faults)
        progress(_line(*mutants[index], caught[index]))
    return summed([caught[index] for index in range(len(mutants))])


def _each(function: Callable[[MutantTask], T], tasks: Iterator[MutantTask], jobs: int) -> Iterator[tuple[int, T]]:
    """Run one mutant per core: starting a pool for each mutant would use up its share of the time."""
    for index, outcome in in_pools(function, tasks, jobs):
        if isinstance(outcome, Exception):
            raise outcome
        yield index, outcome


@cache
def _swarm(system: str) -> Swarm:
    return swarm_of(CATALOG / HUNTED[system])


def _hunt_mutant(task: MutantTask) -> tuple[Progress, float]:
    """Hunt one mutant until it is found or its time is up. Returns the progress and the seconds taken."""
    began_s = time.monotonic()
    target, progress = target_in(_swarm(task.system), task.mutant), Progress(first=task.first)
    effort = Effort(runs=task.runs, until_found=True, budget_s=task.share_s, jobs=1, orders=None)
    search(target._replace(first=task.first), progress, effort, lambda _: None)
    return progress, time.monotonic() - began_s


def _caught(progress: Progress, search_s: float) -> HuntResult:
    runs = progress.found[0].seed - progress.first + 1 if progress.found else progress.done
    return HuntResult(runs, search_s, bool(progress.found))


def _shrink_run(task: MutantTask) -> int | None:
    """Shrink the first failing run. Returns the number of faults left; None if there is too little time."""
    assert task.found is not None
    target, attempt = target_in(_swarm(task.system), task.mutant), task.found.found[0]
    budget = min(SHRINK_RUNS, int(task.share_s / max(attempt.wall_s, LEAST_RUN_S)))
    if budget < FEWEST_SHRINK_RUNS:
        return None
    with tempfile.TemporaryDirectory() as store:
        return keep(target, attempt, runs=task.found.done, store=Path(store), shrink_runs=budget).faults_after


def summed(caught: list[HuntResult]) -> dict[str, float]:
    """Aggregate the results of all mutants. A mutant that is not found counts as infinitely many runs."""
    to_find = [float(result.runs) if result.is_found else math.inf for result in caught]
    after = [result.faults_after for result in caught if result.faults_after is not None]
    return {
        "mutants": len(caught),
        "found": sum(result.is_found for result in caught),
        "runs_to_find_median": median(to_find),
        "runs_to_find_worst": max(to_find),
        "faults_after_shrink_median": median(after) if after else math.nan,
        "runs_s": sum(result.runs for result in caught) / sum(result.search_s for result in caught),
    }


def _line(system: str, name: str, caught: HuntResult) -> str:
    found = "" if caught.is_found else "NOT FOUND in "
    faults = "" if caught.faults_after is None else f", {caught.faults_after} faults after shrinking"
    return f"{system} {name}: {found}{caught.runs:,} runs, {caught.search_s:.1f} s{faults}"
