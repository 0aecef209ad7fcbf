"""No gate passes while a side has, in most of its runs, a failed check or a kind of harm that the baseline has in none.

The oracle reads each run's own JSON, and knows nothing of how a comparison tests. Slowness is left to those tests.
"""

import random
from collections import Counter

import pytest
from support.command import splitbrain
from support.search import sized

from splitbrain.experiments.measure.metrics import METRICS

SEEDS = 3
FILES = (
    *("flash-sale", "isolation-levels", "delivery-guarantees", "outbox", "deletes", "conflict-detection"),
    *("quorums-sloppy", "hinted-handoff", "clock-skew", "distributed-transactions", "event-sourcing", "active-active"),
    *("reads-compared", "forced-quorum", "consumer-rebalance"),
)
MUTANTS = {"hunt-raft": "raft", "hunt-dynamo": "dynamo"}


def kinds_in(run):
    """What is wrong in one run. A metric of losses may count a copy that lags, so only their harms are a proof."""
    kinds = {f"check {name}" for name, verdict in run["verdicts"].items() if verdict["valid"] is False}
    for harm in (*run["harms"], *run["usual_harms"], *run["start_harms"]):
        if harm["kind"] in ("lost", "doubled") and not harm.get("is_unknown"):
            kinds.add(f"{harm.get('item', 'write')} {harm['kind']}")
        elif harm["kind"] in ("failed", "stale") and not harm.get("is_unknown"):
            kinds.add("refused" if harm.get("refused") == harm["count"] else harm["kind"])
    declared = (name for name, metric in METRICS.items() if metric.is_anomaly and not metric.harm)
    return kinds | {name for name in declared if run["metrics"].get(name)}


class Store:
    def __init__(self, path):
        self.path = path

    def run(self, file, seed, *options):
        """The group of some runs, and how many of them have each kind."""
        options = ("--seed", seed, "--repeat", SEEDS, "--jobs", 1, *options)
        document = splitbrain("run", file, *options, "--json", store=self.path).document
        return document["group"], Counter(kind for run in document["runs"] for kind in kinds_in(run))

    def check(self, baseline, side):
        """Checks the law in both directions. Returns the kinds that it applied to."""
        found = set()
        for (a, in_a), (b, in_b) in ((baseline, side), (side, baseline)):
            new = {kind for kind, count in in_b.items() if 2 * count > SEEDS and not in_a[kind]}
            gate = splitbrain("compare", a, b, "--fail-on", "worse", "--json", store=self.path).document["gate"]
            assert not new or gate["outcome"] != "passed", new
            found |= new
        return found


def variants_of(file):
    plans = splitbrain("validate", file, "--plan", "--json").document["plans"]
    return list(dict.fromkeys(plan["variant"] for plan in plans))


@pytest.mark.slow
@pytest.mark.parametrize("file", sized(FILES[:1], search=FILES))
def test_a_variant_against_the_first_of_its_file(file, tmp_path):
    store, (first, *others) = Store(tmp_path), variants_of(file)
    side = store.run(file, 1, "--variant", random.Random(file).choice(others))
    for seed in (1, 101):
        store.check(store.run(file, seed, "--variant", first), side)


@pytest.mark.slow
@pytest.mark.parametrize("draw", range(sized(1, search=4)))
@pytest.mark.parametrize("file", MUTANTS)
def test_a_mutant_against_its_right_system(file, draw, tmp_path):
    store, system = Store(tmp_path), MUTANTS[file]
    listed = splitbrain("list", "mutants", "--json").document["mutants"]
    mutant = random.Random(draw).choice([row["name"] for row in listed if row["line"].startswith(f"{system}:")])
    variant = "--variant", variants_of(file)[0]
    side = store.run(file, 1, *variant, "--set", f"system.{system}.mutant={mutant}")
    for seed in (1, 101):
        store.check(store.run(file, seed, *variant), side)
