"""`splitbrain bench blind`: how soon a hunt finds mistakes that the search was not written for.

Every second mistake of the blind set (`blind/`) was used to tune the search of orders. This scores the others. Each
hunt is that of `splitbrain hunt FILE --until-found --jobs 1`, and ends after a limit of CPU time.
"""

import math
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from statistics import median
from typing import NamedTuple

from splitbrain.benchmarks import blind
from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.hunt.hunting import read_target
from splitbrain.experiments.hunt.search import Effort, Progress, search
from splitbrain.experiments.run.pool import in_pools

FOLDER = Path(blind.__file__).parent
LIMIT_CPU_S = 60.0
MOST_RUNS = 1_000_000


class Mistake(NamedTuple):
    """A planted mistake."""

    protocol: str
    name: str
    is_held_out: bool


class Task(NamedTuple):
    """One hunt."""

    mistake: Mistake
    first: int
    runs: int
    limit_cpu_s: float


class Hunted(NamedTuple):
    """Its result."""

    cpu_s: float
    is_found: bool
    is_order: bool  # whether an order found it, and not a run with timed faults


class _TimeIsUp(Exception):
    pass


def mistakes() -> Iterator[Mistake]:
    """All mistakes of the blind set."""
    for protocol in sorted(path.stem for path in FOLDER.glob("*.yaml")):
        module = import_module(f"{blind.__name__}.{protocol}_mistakes")
        for index, kind in enumerate(module.MISTAKES):
            yield Mistake(protocol, kind.__name__, is_held_out=index % 2 == 1)


def figures(
    progress: Callable[[str], None],
    *,
    budget_s: float = math.inf,
    first: int = 0,
    runs: int | None = None,
    small: bool = False,
) -> dict[str, float]:
    """Hunt each mistake of the held-out half. One that is not found counts as infinitely slow.

    Args:
        budget_s: for all hunts together; it lowers the limit of each.
        first: the first seed of each hunt.
        runs: a limit on the runs of each hunt, instead of one on its time.
    """
    held_out = [mistake for mistake in mistakes() if mistake.is_held_out]
    if small:
        held_out = held_out[:2]
        if budget_s == math.inf:
            runs = runs or 1
    limit_cpu_s = math.inf if runs else min(LIMIT_CPU_S, budget_s * cores() / len(held_out))
    results = []
    tasks = (Task(mistake, first, runs or MOST_RUNS, limit_cpu_s) for mistake in held_out)
    for index, hunted in in_pools(hunt_mistake, tasks, cores()):
        if isinstance(hunted, Exception):
            raise hunted
        results.append(hunted)
        how = "NOT FOUND in" if not hunted.is_found else "an order in" if hunted.is_order else "timed faults in"
        progress(f"blind {held_out[index].protocol} {held_out[index].name}: {how} {hunted.cpu_s:.1f} s")
    return {
        "blind_mistakes": len(results),
        "blind_found": sum(hunted.is_found for hunted in results),
        "blind_found_by_orders": sum(hunted.is_order for hunted in results),
        "blind_cpu_to_find_median_s": median(hunted.cpu_s if hunted.is_found else math.inf for hunted in results),
    }


def hunt_mistake(task: Task) -> Hunted:
    """Hunt one mistake in this process. What is found after the limit does not count."""
    protocol, began_s = task.mistake.protocol, time.process_time()
    sets = {"system.use": f"{FOLDER / protocol}_mistakes.py:{task.mistake.name}"}
    progress = Progress(first=task.first)

    def watch(_: Progress) -> None:
        if time.process_time() - began_s > task.limit_cpu_s:
            raise _TimeIsUp

    with suppress(_TimeIsUp):
        effort = Effort(task.runs, until_found=True, jobs=1, orders=None)
        search(read_target(FOLDER / f"{protocol}.yaml", sets=sets), progress, effort, watch)
    cpu_s = time.process_time() - began_s
    is_found = bool(progress.found) and cpu_s <= task.limit_cpu_s
    return Hunted(cpu_s, is_found, is_found and progress.found[0].order is not None)
