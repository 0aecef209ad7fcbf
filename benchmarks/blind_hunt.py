"""`splitbrain bench blind`: how soon a hunt finds mistakes that the search was not written for.

It scores three sets, each under the prefix of its metrics:

blind           every second textbook mistake in `blind/`; the search is tuned on that whole folder
blind_tuning    mistakes after the published bugs of production systems, in tests/blind/tuning of a checkout
blind_held_out  more of those, in tests/blind/held_out, only with --held-out: nothing may be tuned on them

Each hunt is that of `splitbrain hunt FILE --until-found --jobs 1`, and ends after a limit of CPU time. `order_rate.py`
measures the speed of the search.
"""

import math
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from statistics import median
from typing import NamedTuple

from splitbrain.benchmarks import blind
from splitbrain.benchmarks.order_rate import rate_figures
from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.user_class import load_module
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.run.pool import in_pools
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search

FOLDER = Path(blind.__file__).resolve().parent
TUNING = FOLDER.parents[1] / "tests" / "blind" / "tuning"
HELD_OUT = TUNING.with_name("held_out")
RATE_SEEDS = 20  # of each right protocol
LIMIT_CPU_S = 60.0
MOST_RUNS = 1_000_000


class Mistake(NamedTuple):
    """A planted mistake."""

    file: Path  # the experiment of its protocol
    name: str  # of its class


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


def mistakes(folder: Path) -> Iterator[Mistake]:
    """All mistakes of the protocols in a folder."""
    for file in sorted(folder.glob("*.yaml")):
        with UserImports():
            kinds = load_module(_place(file, "MISTAKES"), "MISTAKES").MISTAKES
        yield from (Mistake(file, kind.__name__) for kind in kinds)


def textbook_set() -> dict[str, list[Mistake]]:
    """The one set that is installed, by its prefix."""
    return {"blind": list(mistakes(FOLDER))[1::2]}


def _place(file: Path, name: str) -> str:
    return f"{file.with_suffix('')}_mistakes.py:{name}"


def figures(
    progress: Callable[[str], None],
    *,
    budget_s: float = math.inf,
    first: int = 0,
    runs: int | None = None,
    small: bool = False,
    held_out: bool = False,
) -> dict[str, float]:
    """Score the sets, with the arguments of `scores`, and measure the speed."""
    sets = textbook_set()
    if TUNING.is_dir():
        sets["blind_tuning"] = list(mistakes(TUNING))
        if held_out:
            sets["blind_held_out"] = list(mistakes(HELD_OUT))
    else:
        progress("only textbook mistakes are scored, on which the search was tuned; the blind set needs a checkout")
    files = sorted((*FOLDER.glob("*.yaml"), *TUNING.glob("*.yaml")))
    rates = rate_figures(progress, files[:1] if small else files, seeds=1 if small else RATE_SEEDS)
    return scores(progress, sets, budget_s=budget_s, first=first, runs=runs, small=small) | rates


def scores(
    progress: Callable[[str], None],
    sets: dict[str, list[Mistake]],
    *,
    budget_s: float = math.inf,
    first: int = 0,
    runs: int | None = None,
    small: bool = False,
) -> dict[str, float]:
    """Hunt each mistake of these sets. One that is not found counts as infinitely slow.

    Args:
        sets: by the prefix of their metrics.
        budget_s: for all hunts together; it lowers the limit of each.
        first: the first seed of each hunt.
        runs: a limit on the runs of each hunt, instead of one on its time.
    """
    if small:
        sets = {prefix: planted[:2] for prefix, planted in sets.items()}
        if budget_s == math.inf:
            runs = runs or 1
    limit_cpu_s = math.inf if runs else min(LIMIT_CPU_S, budget_s * cores() / sum(map(len, sets.values())))
    metrics = {}
    for prefix, planted in sets.items():
        tasks = [Task(mistake, first, runs or MOST_RUNS, limit_cpu_s) for mistake in planted]
        metrics.update(_score(progress, prefix, tasks))
    return metrics


def _score(progress: Callable[[str], None], prefix: str, tasks: list[Task]) -> dict[str, float]:
    results = []
    for index, hunted in in_pools(hunt_mistake, iter(tasks), cores()):
        if isinstance(hunted, Exception):
            raise hunted
        results.append(hunted)
        file, name = tasks[index].mistake
        how = "an order" if hunted.is_order else "timed faults"
        progress(f"{prefix} {file.stem} {name}: {how if hunted.is_found else 'NOT FOUND'} in {hunted.cpu_s:.1f} s")
    times_s = [hunted.cpu_s if hunted.is_found else math.inf for hunted in results]
    return {
        f"{prefix}_mistakes": len(results),
        f"{prefix}_found": sum(hunted.is_found for hunted in results),
        f"{prefix}_found_by_orders": sum(hunted.is_order for hunted in results),
        f"{prefix}_cpu_to_find_median_s": median(times_s),
    }


def hunt_mistake(task: Task) -> Hunted:
    """Hunt one mistake in this process. What is found after the limit does not count."""
    began_s, sets = time.process_time(), {"system.use": _place(*task.mistake)}
    progress = Progress(first=task.first)

    def watch(_: Progress) -> None:
        if time.process_time() - began_s > task.limit_cpu_s:
            raise _TimeIsUp

    with suppress(_TimeIsUp):
        effort = Effort(task.runs, until_found=True, jobs=1, orders=None)
        search(read_target(task.mistake.file, sets=sets)._replace(first=task.first), progress, effort, watch)
    cpu_s = time.process_time() - began_s
    is_found = bool(progress.found) and cpu_s <= task.limit_cpu_s
    return Hunted(cpu_s, is_found, is_found and progress.found[0].order is not None)
