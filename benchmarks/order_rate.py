"""The steps of orders that a hunt takes per CPU second, side by side with the turns of `plain_orders.py`.

The hunt's time includes all that it does besides: its timed runs, its plans and its checks.
"""

import time
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from statistics import geometric_mean

from splitbrain.benchmarks.alternation import alternate
from splitbrain.benchmarks.failures import BenchmarkFailed
from splitbrain.benchmarks.plain_orders import PlainRun
from splitbrain.cluster.user_imports import UserImports
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import regions_of, system_of
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, read_for

ROUNDS = 2


def rate_figures(progress: Callable[[str], None], files: Iterable[Path], *, seeds: int) -> dict[str, float]:
    """The geometric means over right protocols, each hunted for `seeds`. Raises BenchmarkFailed if one is accused."""
    hunt_rates, plain_rates = [], []
    for path in files:
        with UserImports():
            target = read_target(path, sets={})
            file = read_for(target, 0)[1]
            if not file.safe_with_any_timing:  # the plain search would break its lease
                continue
            steps = _hunt(target, seeds)  # not timed, since it imports modules
            sides = {"hunt": partial(_hunt_rate, target, seeds), "plain": partial(_plain_rate, file, steps)}
            rates = alternate(sides, rounds=ROUNDS, best=max)
        hunt_rates.append(rates["hunt"])
        plain_rates.append(rates["plain"])
        progress(f"blind {path.stem}: {hunt_rates[-1]:,.0f} steps/s, and the plain search {plain_rates[-1]:,.0f}")
    hunt_rate, plain_rate = geometric_mean(hunt_rates), geometric_mean(plain_rates)
    return {
        "hunt_steps_per_cpu_s": hunt_rate,
        "plain_steps_per_cpu_s": plain_rate,
        "hunt_to_plain_ratio": hunt_rate / plain_rate,
    }


def _hunt_rate(target: HuntTarget, seeds: int) -> float:
    began_s = time.process_time()
    return _hunt(target, seeds) / (time.process_time() - began_s)


def _hunt(target: HuntTarget, seeds: int) -> int:
    """Hunt, and return the number of steps in its orders."""
    progress = Progress(first=0)
    search(target, progress, Effort(seeds, jobs=1, orders=None), lambda _: None)
    if progress.found:
        raise BenchmarkFailed(f"seed {progress.found[0].seed} of a hunt fails the right {target.name}")
    return progress.orders.steps


def _plain_rate(file: ExperimentFile, steps: int) -> float:
    """The turns per CPU second of the plain search, over at least `steps`."""
    system, servers = system_of(file), len(regions_of(file))
    turns, seed, began_s = 0, 0, time.process_time()
    while turns < steps:
        try:
            turns += PlainRun(system.kind, system.settings, servers=servers, seed=seed).run()
        except AssertionError as error:
            raise BenchmarkFailed(f"seed {seed} of the plain search fails the right {file.name}: {error}") from error
        seed += 1
    return turns / (time.process_time() - began_s)
