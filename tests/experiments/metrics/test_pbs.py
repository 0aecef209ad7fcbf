"""PBS against closed forms."""

import numpy as np
import pytest
from support.plans.small import plans_of

from splitbrain.experiments.measure.metrics.pbs import Quorum, one_way_ns, stale_share, staleness_ends_ns
from splitbrain.experiments.measure.metrics.staleness import curves
from splitbrain.experiments.run.in_memory import InMemoryRun


def links(n: int, delays: np.ndarray) -> dict[tuple[int, int], np.ndarray]:
    return {(one, other): delays for one in range(n) for other in range(n) if one != other}


def test_with_fixed_delays_a_read_is_stale_elsewhere_until_the_write_is_there() -> None:
    """R = W = 1: at the two of three servers that did not write, for one trip less the client's two."""
    ends = staleness_ends_ns(links(3, np.array([100.0])), Quorum(3, 1, 1), client_ns=np.array([10.0]))
    assert stale_share(ends, np.array([79.0])) == pytest.approx(2 / 3, abs=1e-3)
    assert stale_share(ends, np.array([81.0])) == 0


def test_with_exponential_delays_it_decays_as_their_tail() -> None:
    """R = W = 1, local reads: stale at t with chance 2/3 exp(-t / mean)."""
    delays = np.random.default_rng(3).exponential(100.0, 100_000)
    ends = staleness_ends_ns(links(3, delays), Quorum(3, 1, 1), client_ns=np.zeros(1))
    for age in (0.0, 50.0, 100.0, 300.0):
        assert stale_share(ends, np.array([age])) == pytest.approx(2 / 3 * np.exp(-age / 100), abs=0.01)


@pytest.mark.parametrize(("r", "w"), [(2, 2), (1, 3), (3, 1)])
def test_quorums_that_overlap_are_never_stale(r: int, w: int) -> None:
    delays = np.random.default_rng(4).exponential(100.0, 100_000)
    ends = staleness_ends_ns(links(3, delays), Quorum(3, r, w), client_ns=np.zeros(1))
    assert stale_share(ends, np.array([0.0])) == 0


def test_one_way_delays_have_half_the_mean_and_half_the_variance_of_round_trips() -> None:
    rng = np.random.default_rng(5)
    trips = (rng.gamma(2, 50, 100_000) + rng.gamma(2, 50, 100_000) + 1000).astype(int)
    delays = one_way_ns(trips)
    assert delays.mean() == pytest.approx(trips.mean() / 2, rel=1e-3)
    assert delays.var() == pytest.approx(trips.var() / 2, rel=1e-2)


def test_one_way_delays_keep_a_long_tail() -> None:
    legs = (np.random.default_rng(6).pareto(1.5, (2, 50_000)) + 1) * 1e6
    levels = np.array([0.1, 0.5, 0.9, 0.99])
    delays = one_way_ns(legs.sum(axis=0).astype(int))
    assert np.quantile(delays, levels) == pytest.approx(1e6 * (1 - levels) ** (-1 / 1.5), rel=0.1)


@pytest.mark.costly
def test_the_prediction_of_a_run_with_exponential_latency_follows_the_formula(tmp_path) -> None:
    """2/3 exp(-(t + 0.5 ms) / 10 ms) averages 40% over the first 10 ms; clients are 0.25 ms from their server."""
    text = """
        name: exponential
        cluster: {nodes: 3, latency: {distribution: exponential, mean: 10ms, max: 1s}, fsync: 0ms}
        system: {dynamo: {r: 1, w: 1, quorum: strict, read_repair: none, anti_entropy: none, trace_trips: true}}
        workload: {siblings: {clients: 60, rate: 600/s, keys: 5, mix: {get: 80%, put: 20%}}}
        duration: 1s
    """
    run = InMemoryRun(plans_of(tmp_path, text)[0])
    run.run()
    assert curves(run.recording())["pbs_stale_share[age=0-10ms]"] == pytest.approx(0.4, abs=0.05)
