"""How often `compare` sees a change that is not there, and one that is: sides drawn from a pool of recorded runs."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from random import Random
from typing import NamedTuple

import msgspec

from splitbrain.experiments.compare import Comparison, Runs, compare_sides
from splitbrain.experiments.compare.comparison import CHANGES
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.run.execute import execute

P99 = "latency_p99_ms"
Pool = Mapping[int, StoredRun]  # by seed


def recorded(store: Path, variants: Sequence[str], seeds: int) -> dict[str, dict[int, StoredRun]]:
    """Run variants of debug-and-compare with so many seeds; what a checker would say of them nobody asks."""
    spec = load_spec(CATALOG / "debug-and-compare.yaml", {"repeat": str(seeds)})
    pools: dict[str, dict[int, StoredRun]] = {name: {} for name in variants}
    for plan in unfold(spec, fabric="sim"):
        if plan.variant in pools:
            bare = msgspec.structs.replace(plan, check=(), expect=(), group_expect=(), record="history")
            pools[plan.variant][plan.seed] = slim(open_run(execute(bare, store, group="g", watch=lambda _: None).path))
    return pools


def slim(run: StoredRun) -> StoredRun:
    """A run without its metrics by region and function, which no comparison here shows."""
    assert run.summary is not None
    metrics = {name: value for name, value in run.summary.metrics.items() if "[" not in name}
    return msgspec.structs.replace(run, summary=msgspec.structs.replace(run.summary, metrics=metrics))


class Rates(NamedTuple):
    """Shares of the comparisons."""

    p99_alone: float  # whose p of the 99th percentile alone was below 5%, in the direction that is asked for
    p99_called: float  # that called the 99th percentile changed, when it alone was shown
    any_called: float  # that called anything changed among the metrics that are shown by default


def nothing_changed(pool: Pool, *, pairs: int, comparisons: int) -> Rates:
    """Draw runs of one variant for both sides, so that whatever differs is chance: the false alarms."""
    luck, drawn = Random(pairs), []
    for _ in range(comparisons):
        seeds = luck.sample(sorted(pool), 2 * pairs)
        drawn.append([_as_seeds([pool[seed] for seed in half]) for half in (seeds[:pairs], seeds[pairs:])])
    return _rates(drawn)


def changed(before: Pool, after: Pool, *, pairs: int, comparisons: int) -> Rates:
    """Draw pairs of the same seed of two variants: the power."""
    luck, drawn = Random(pairs), []
    for _ in range(comparisons):
        seeds = luck.sample(sorted(before.keys() & after.keys()), pairs)
        drawn.append([[pool[seed] for seed in seeds] for pool in (before, after)])
    return _rates(drawn)


def _as_seeds(runs: Sequence[StoredRun]) -> list[StoredRun]:
    """Runs under the seeds 1, 2, ..., so that those of two sides pair."""
    return [
        msgspec.structs.replace(run, plan=msgspec.structs.replace(run.plan, seed=seed))
        for seed, run in enumerate(runs, 1)
    ]


def _rates(drawn: Sequence[Sequence[Sequence[StoredRun]]]) -> Rates:
    alone = [_compared(sides, [P99]) for sides in drawn]
    rows = [next(row for row in one.metrics if row.name == P99) for one in alone]
    default = [_compared(sides, []) for sides in drawn]
    return Rates(
        sum(row.p is not None and row.p < ALPHA for row in rows) / len(rows),
        sum(row.word in CHANGES for row in rows) / len(rows),
        sum(one.changed for one in default) / len(default),
    )


def _compared(sides: Sequence[Sequence[StoredRun]], metrics: Sequence[str]) -> Comparison:
    a, b = sides
    return compare_sides([Runs("a", a), Runs("b", b)], metrics=metrics, with_shift=False)
