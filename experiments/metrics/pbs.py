"""Probabilistically bounded staleness: how often a read of a partial quorum misses the last acknowledged write.

Source: Bailis, Venkataraman, Franklin, Hellerstein, Stoica, "Probabilistically bounded staleness for practical partial
quorums", VLDB 2012: k-staleness (§3.1), and t-visibility by Monte Carlo over the one-way delays W, A, R and S (§5.1).

Here every server is a replica and may coordinate, its own copy costs no trip, and each link has its own delays; the
paper draws all links from one distribution and has coordinators that are not replicas.
"""

from collections.abc import Mapping, Sequence
from math import comb, sqrt
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

from splitbrain.experiments import numpy_later as np

if TYPE_CHECKING:
    from numpy.typing import NDArray

Floats: TypeAlias = "NDArray[np.float64]"
SAMPLES = 90_000


def k_staleness(n: int, *, r: int, w: int, k: int) -> float:
    """The chance that a read misses the last k writes, once each write has stopped spreading at its quorum (§3.1)."""
    return (comb(n - w, r) / comb(n, r)) ** k if r + w <= n else 0.0


class Quorum(NamedTuple):
    """The number of replicas, and how many of them must answer a read (r) and a write (w)."""

    n: int
    r: int
    w: int


def one_way_ns(trips_ns: Sequence[int]) -> Floats:
    """One-way delays from round trips: half the mean, deviation / sqrt 2. Assumes equal, independent directions."""
    trips = np.asarray(trips_ns, dtype=np.float64)
    mean = float(trips.mean())
    return np.maximum(0.0, mean / 2 + (trips - mean) / sqrt(2))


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
