"""What chance or the calm run explains is no harm, and a real change of the same size still is."""

import numpy as np
import pytest
from support.stores.made_evidence import CLOSED, Hit, Step, impact_of, made, ns, slow

from splitbrain.experiments.results.harms.chance import dispersion_of


def closed_loop(seed, slower=1):
    """One client whose waits are exponential, with a mean of 20 ms. From 10 to 20 s they are `slower` times that."""
    evidence, rng = made([Step(10, 20)], [], **CLOSED), np.random.default_rng(seed)
    times_s = [0.0]
    while times_s[-1] < 30:
        times_s.append(times_s[-1] + rng.exponential(0.02) * (slower if 10 <= times_s[-1] < 20 else 1))
    times_ns = np.array(list(map(ns, times_s)))
    requests = evidence.requests.where(np.zeros(len(times_ns) - 1, int))
    return evidence._replace(requests=requests._replace(due_ns=times_ns[:-1], ended_ns=times_ns[1:]))


def has_lowered_rate(evidence, calm=None):
    return any(harm.throughput_ops_s is not None for harm in impact_of(evidence, calm).harms)


@pytest.mark.costly
def test_the_dips_of_a_steady_closed_loop_are_seldom_a_harm():
    assert sum(has_lowered_rate(closed_loop(seed)) for seed in range(40)) <= 2


def test_a_closed_loop_that_loses_a_third_of_its_rate_has_a_harm():
    assert all(has_lowered_rate(closed_loop(seed, slower=1.5)) for seed in range(10))


@pytest.mark.parametrize(("burst", "dispersion"), [(1, 1), (5, 5)])
def test_bursts_raise_the_variance_of_a_share_by_their_length(burst, dispersion):
    hits = (np.random.default_rng(1).random(200_000 // burst) < 0.1).repeat(burst).astype(np.int64)
    assert dispersion_of(hits, np.ones_like(hits)) == pytest.approx(dispersion, rel=0.2)


@pytest.mark.parametrize("hit", [Hit(20, 30), slow(20, 30, 0.05, every=1)], ids=["failures", "latency"])
def test_what_the_calm_run_has_at_the_same_time_is_no_harm(hit):
    faulty = made([Step(20)], [hit])
    assert not impact_of(faulty, made([], [hit])).harms
    assert impact_of(faulty, made([], [hit._replace(begin_s=5, end_s=10)])).harms


@pytest.mark.parametrize(("in_calm_run_s", "is_harm"), [((25, 30), False), ((5, 10), True)])
def test_a_rate_that_falls_in_the_calm_run_at_the_same_time_is_no_harm(in_calm_run_s, is_harm):
    def halved(steps, begin_s, end_s):
        evidence = made(steps, [], **CLOSED)
        due_ns = evidence.requests.due_ns
        is_unsent = (ns(begin_s) <= due_ns) & (due_ns < ns(end_s)) & (due_ns % ns(0.08) >= ns(0.04))
        return evidence._replace(requests=evidence.requests.where(~is_unsent))

    assert has_lowered_rate(halved([Step(20)], 25, 30), halved([], *in_calm_run_s)) == is_harm
