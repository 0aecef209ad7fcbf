"""Probabilistically bounded staleness: how often a read of a partial quorum misses the last acknowledged write.

Source: Bailis, Venkataraman, Franklin, Hellerstein, Stoica, "Probabilistically bounded staleness for practical partial
quorums", VLDB 2012: t-visibility by Monte Carlo over the one-way delays W, A, R and S (§5.1).

Here every server is a replica and may coordinate, its own copy costs no trip, and each link has its own delays; the
paper draws all links from one distribution and has coordinators that are not replicas.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from splitbrain.experiments.measure import numpy_later as np

if TYPE_CHECKING:
    from numpy.typing import NDArray

Floats: TypeAlias = "NDArray[np.float64]"
SAMPLES = 90_000
FIT_ROUNDS = 100


class Quorum(NamedTuple):
    """The number of replicas, and how many of them must answer a read (r) and a write (w)."""

    n: int
    r: int
    w: int


def one_way_ns(trips_ns: Sequence[int] | Floats) -> Floats:
    """Split each round trip into two one-way delays. Assumes independent directions with one distribution.

    Halves would be wrong for a long tail, where a slow trip is mostly slow in one direction. So expectation
    maximization weighs some candidate delays until the sums of two match the trips' histogram. Each trip is then split
    in the ratio of a pair drawn from those in its bin.
    """
    trips = np.asarray(trips_ns, dtype=np.float64)
    levels = np.concatenate([np.linspace(0, 0.9, 19), 1 - np.geomspace(0.07, 1e-4, 16)])
    edges = np.unique(np.quantile(trips, levels, method="lower"))
    if len(edges) == 1:
        return trips / 2
    bin_of_trip = np.searchsorted(edges, trips, side="right")
    counts = np.bincount(bin_of_trip, minlength=len(edges) + 2)
    candidates = np.concatenate([edges / 2, edges - edges[0] / 2])
    there, back = (grid.ravel() for grid in np.meshgrid(candidates, candidates))
    bin_of_pair = np.searchsorted(np.append(edges, trips.max() + 1), there + back, side="right")
    chances = np.ones(len(there))
    for _ in range(FIT_ROUNDS):
        expected = np.bincount(bin_of_pair, chances, len(counts))
        explained = chances * (counts / np.maximum(expected, 1e-300))[bin_of_pair]
        weights = explained.reshape(len(candidates), -1).sum(axis=1)
        chances = np.outer(weights, weights).ravel()
    rng, first = np.random.default_rng(1), trips.copy()
    ratios = (there + 1) / (there + back + 2)
    for number in np.flatnonzero(counts):
        inside = bin_of_pair == number
        shares = chances[inside] / chances[inside].sum()
        first[bin_of_trip == number] *= rng.choice(ratios[inside], counts[number], p=shares)
    return np.concatenate([first, trips - first])


def client_delays_ns(latencies_ns: Sequence[int], waits_ns: Sequence[int]) -> Floats:
    """One-way delays between clients and coordinators: what reads took beyond the coordinators' waits for a quorum.

    The run does not say which wait belongs to which read, so equal quantiles are paired.
    """
    if not latencies_ns or not waits_ns:
        return np.zeros(1)
    levels = (np.arange(1000) + 0.5) / 1000
    return one_way_ns(np.maximum(0, np.quantile(latencies_ns, levels) - np.quantile(waits_ns, levels)).round())


def staleness_ends_ns(
    delays_ns: Mapping[tuple[int, int], Floats],
    quorum: Quorum,
    *,
    client_ns: Floats,
    seed: int = 1,
    coordinated: Sequence[Sequence[int]] = (),
) -> Floats:
    """How long after a write's acknowledgement reached its client a new read would still miss it; samples, sorted.

    Negative: no read misses it.

    Args:
        delays_ns: one-way delays to draw from, by link, both ways of a pair alike.
        client_ns: one-way delays between a client and its coordinator.
        coordinated: how many writes, then how many reads each server coordinates; equal by default.
    """
    rng = np.random.default_rng(seed)
    n, r, w = quorum
    writes, reads = (counts if any(counts) else [1] * n for counts in coordinated or ((), ()))

    def draw(coordinator: int, samples: int) -> Floats:
        """(samples, n): delays between a coordinator and each replica."""
        columns = [
            np.zeros(samples) if replica == coordinator else rng.choice(delays_ns[coordinator, replica], samples)
            for replica in range(n)
        ]
        return np.stack(columns, axis=1)

    ends = []
    for writer in range(n):
        for reader in range(n):
            samples = SAMPLES * writes[writer] * reads[reader] // (sum(writes) * sum(reads))
            spread, back, request, answer = (draw(server, samples) for server in (writer, writer, reader, reader))
            committed = np.sort(spread + back, axis=1)[:, w - 1]
            first = np.argsort(request + answer, axis=1)[:, :r]
            missed_until = np.take_along_axis(spread - request, first, axis=1).min(axis=1) - committed
            ends.append(missed_until - rng.choice(client_ns, samples) - rng.choice(client_ns, samples))
    return np.sort(np.concatenate(ends))


def stale_share(ends_ns: Floats, ages_ns: Floats) -> float:
    """The mean chance that reads of these ages (from a write's return to the read's invoke) are stale."""
    later = len(ends_ns) - np.searchsorted(ends_ns, ages_ns, side="right")
    return float(later.mean() / len(ends_ns))
