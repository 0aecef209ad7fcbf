"""False alarms and coverage with real runs: sides are drawn from a pool of seeds of one file, so they are equal."""

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import product
from math import sqrt
from pathlib import Path
from random import Random
from statistics import fmean

import msgspec
import pytest
from support.command import write
from support.search import sized
from support.stores.changed_cells import changed_cells
from support.stores.compare_pool import slim

from splitbrain.experiments.compare import Comparison, Runs, compare_sides, tested
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.metrics.estimate import ALPHA
from splitbrain.experiments.compare.metrics.shown_metrics import COMPARED
from splitbrain.experiments.compare.users.stored_tables import classified_table
from splitbrain.experiments.compare.words import SMALL, assessment
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.run.execute import execute

pytestmark = [pytest.mark.slow, pytest.mark.timeout(3600)]

SEEDS, COMPARISONS, RATIO = 32, 200, 1.25
MOST = ALPHA + 3 * sqrt(ALPHA * (1 - ALPHA) / COMPARISONS)
FILES = {
    "leader-election": 1,
    "split-brain": 2,
    "debug-and-compare": 3,
    "cross-region-replication": 2,  # its latencies have two modes
    "hunt-raft": 1,  # each seed has other faults
}
"""A file of the catalogue -> how many of its variants are run, at most."""

Pool = dict[int, list[StoredRun]]  # by seed


@pytest.fixture(autouse=True)
def _tables_read_once(monkeypatch: pytest.MonkeyPatch) -> None:
    read = cache(lambda path: classified_table(open_run(path)))
    monkeypatch.setattr(tested, "classified_table", lambda run: read(run.path))


@pytest.fixture(scope="module", params=sized(["hunt-raft"], search=FILES))
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Pool:
    store: Path = tmp_path_factory.mktemp("pool")
    found: Pool = {}
    for plan in unfold(load_spec(CATALOG / f"{request.param}.yaml", {"repeat": str(SEEDS)}), fabric="sim"):
        if plan.place < FILES[request.param] * SEEDS:
            done = execute(plan, store, group="g", watch=lambda _: None)
            found.setdefault(plan.seed, []).append(slim(open_run(done.path)))
    return found


def changed(run: StoredRun, seed: int, ratio: float) -> StoredRun:
    """The run under another seed, with its latencies multiplied, and only the metrics that are shown by default."""
    assert run.summary is not None
    metrics = {
        name: value * (ratio if name.startswith("latency") else 1)
        for name, value in run.summary.metrics.items()
        if name in (*COMPARED, "uptime")
    }
    plan, summary = msgspec.structs.replace(run.plan, seed=seed), msgspec.structs.replace(run.summary, metrics=metrics)
    return msgspec.structs.replace(run, plan=plan, summary=summary)


def drawn(pool: Pool, *, seeds: int, paired: bool, ratio: float) -> Iterator[Comparison]:
    """Paired sides have different runs under the same seeds, as on Ray."""
    luck = Random(f"{seeds} {paired} {ratio}")

    def side(name: str, chosen: Sequence[int], times: float) -> Runs:
        runs = [changed(run, new if paired else old, times) for new, old in enumerate(chosen) for run in pool[old]]
        plans = (msgspec.structs.replace(run.plan, fabric="ray" if paired else "sim") for run in runs)
        return Runs(name, [msgspec.structs.replace(run, plan=plan) for run, plan in zip(runs, plans, strict=True)])

    for _ in range(COMPARISONS):
        chosen = luck.sample(sorted(pool), 2 * seeds)
        yield compare_sides([side("a", chosen[:seeds], 1), side("b", chosen[seeds:], ratio)], with_shift=False)


@pytest.mark.parametrize(("seeds", "paired"), [(3, False), (5, True), (8, False)])
def test_equal_sides_seldom_differ_and_intervals_hold_a_known_change(pool: Pool, seeds: int, paired: bool) -> None:
    equal = list(drawn(pool, seeds=seeds, paired=paired, ratio=1))
    alarms = fmean(
        one.changed or any(assessment(row) == SMALL for part in one.parts for row in part.shown) for one in equal
    )
    failures = fmean(gate_of(one, "worse").outcome == "failed" for one in equal)
    intervals = [
        (row.low, row.high)
        for one in drawn(pool, seeds=seeds, paired=paired, ratio=RATIO)
        for part in one.parts
        for row in part.shown
        if row.name.startswith("latency") and row.low is not None and row.high is not None
    ]
    assert len(intervals) >= COMPARISONS, "a run may have too few operations for a 99th percentile, but has a median"
    misses = fmean(not low - 1e-9 <= RATIO <= high + 1e-9 for low, high in intervals)
    print(f"{pool[min(pool)][0].plan.experiment}, {seeds} seeds: false alarms {alarms:.1%}, misses {misses:.1%}")
    print(f"failed gates {failures:.1%}")
    assert max(alarms, failures, misses) <= MOST


REGIONS = """\
name: regions
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: {raft: {election_timeout: 1s..2s, reads: lease}}
workload: {register: {rate: 60/s, mix: {read: 80%, write: 20%}}}
duration: 22s
warm_up: 4s
record: history
repeat: 32
chaos:
  - {at: 9s, partition: {isolate: us-east-1, clients: true}, for: 4s}
  - {at: 16s, crash: {nodes: random}, for: 3s}
variants:
  x: {}
  y: {system.raft.election_timeout: 1001ms..2001ms}
"""


@pytest.mark.search  # test_users.py measures this rate on made-up runs
def test_equal_sides_seldom_differ_in_a_group_of_users(tmp_path: Path) -> None:
    """The first leader and the crashed server vary by seed. Paired sides differ by a millisecond of timeout."""
    plans = unfold(load_spec(write(tmp_path, REGIONS)), fabric="sim")
    done = (open_run(execute(plan, tmp_path, group="g", watch=lambda _: None).path) for plan in plans)
    runs = {(run.plan.variant, run.plan.seed): run for run in done}
    for seeds, paired in product((5, 8), (False, True)):
        luck, in_groups, in_any = Random(seeds), 0, 0
        for _ in range(COMPARISONS):
            chosen = luck.sample(range(1, SEEDS + 1), 2 * seeds)
            a = Runs("x", [runs["x", seed] for seed in chosen[:seeds]])
            b = Runs("y", [runs["y", seed] for seed in (chosen[:seeds] if paired else chosen[seeds:])])
            comparison = compare_sides([a, b], with_shift=False)
            is_named = any(cell.certainty.name != "POSSIBLE" for cell in changed_cells(comparison))
            in_groups, in_any = in_groups + is_named, in_any + (is_named or comparison.changed)
        print(f"{seeds} seeds, {paired=}: groups {in_groups / COMPARISONS:.1%}, any {in_any / COMPARISONS:.1%}")
        assert in_any / COMPARISONS <= MOST
