"""The experiment `pbs-production` against Bailis and others, VLDB 2012.

A t-visibility at 99.9% would take millions of reads. So the paper's model (WARS) is applied to draws from the
experiment's distributions and compared with the paper, and then the run's stale reads are compared with that model.
"""

from functools import cache

import numpy as np
import pytest

from splitbrain.actors.settings import MS
from splitbrain.cluster.models.distributions import draw_ns
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.measure.metrics.stale_reads import EDGES_MS, stale_reads
from splitbrain.experiments.run.in_memory import InMemoryRun

SAMPLES = 200_000
WAN_MS = 75
FRESH_AT_ONCE = {"lnkd-ssd": 0.974, "lnkd-disk": 0.439, "ymmr": 0.893, "wan": 0.33}
T_VISIBILITY_MS = {
    (1, 1): {"lnkd-ssd": 1.85, "lnkd-disk": 45.5, "ymmr": 1364, "wan": 113},
    (1, 2): {"lnkd-ssd": 1.79, "lnkd-disk": 43.3, "ymmr": 1352, "wan": 0},
    (2, 1): {"lnkd-ssd": 0, "lnkd-disk": 13.6, "ymmr": 202, "wan": 30.2},
}
"""(R, W) -> how long after a commit 99.9% of reads see it, from the paper's table 4."""


@cache
def plans():
    return {plan.variant: plan for plan in unfold(load_spec(CATALOG / "pbs-production.yaml"), fabric="sim")}


@cache
def trips_ms(distribution):
    draws = np.random.default_rng(1).integers(1 << 64, size=SAMPLES, dtype=np.uint64)
    return np.array([draw_ns(distribution, bits) for bits in draws.tolist()]) / MS


def wars_ms(variant):
    """The paper's W, A, R and S, each as (samples, replicas)."""
    rng, one_way = np.random.default_rng(2), plans()[variant].cluster.latency.one_way
    for coordinator in ("writer", "readers"):
        is_far = (rng.integers(3, size=(SAMPLES, 1)) != np.arange(3)) & (variant == "wan")
        for distribution in (one_way[coordinator]["replicas"], one_way["replicas"][coordinator]):
            yield rng.choice(trips_ms(distribution), (SAMPLES, 3)) + WAN_MS * is_far


def stale_until_ms(variant, r, w):
    """Samples of how long after a commit a read would miss it."""
    write, ack, read, reply = wars_ms(variant)
    first = np.argsort(read + reply)[:, :r]
    return np.take_along_axis(write - read, first, axis=1).min(axis=1) - np.sort(write + ack)[:, w - 1]


@pytest.mark.slow
@pytest.mark.parametrize("variant", FRESH_AT_ONCE)
def test_the_distributions_give_the_papers_t_visibility(variant):
    fresh = np.mean(stale_until_ms(variant, 1, 1) <= 0)
    ours_ms = [max(0, np.quantile(stale_until_ms(variant, r, w), 0.999)) for r, w in T_VISIBILITY_MS]
    print(f"{variant}: {fresh:.1%} fresh at once; t-visibility {np.round(ours_ms, 2)} ms")
    assert fresh == pytest.approx(FRESH_AT_ONCE[variant], abs=0.01)
    assert ours_ms == pytest.approx([row[variant] for row in T_VISIBILITY_MS.values()], rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize("variant", FRESH_AT_ONCE)
def test_the_run_has_the_stale_reads_of_the_papers_model(variant):
    run = InMemoryRun(plans()[variant])
    run.run()
    found, until_ms = stale_reads(run.recording()), stale_until_ms(variant, 1, 1)
    for low, high, reads, stale in zip(EDGES_MS, EDGES_MS[1:], found.reads_by_age, found.stale_by_age, strict=False):
        share = np.mean(until_ms > np.linspace(low, high, SAMPLES))
        print(f"{variant}, {low}-{high} ms: {stale / reads:.1%} of {reads} reads are stale, {share:.1%} in the model")
        assert abs(stale - share * reads) <= 1 + 4 * np.sqrt(reads * share * (1 - share))
