"""A latency histogram whose buckets widen with the value, so that a few hundred span nanoseconds to hours.

Histograms merge by adding their counts, so percentiles over many hosts or seconds need no raw samples.
"""

from collections import Counter

from splitbrain.cluster.nearest_rank import rank_of


class Buckets:
    """Counts times in ns by their leading bits: with 7 of them a bucket is under 1.6% wide, with 4 under 12.5%."""

    def __init__(self, bits: int = 7) -> None:
        self._bits = bits
        self._counts: Counter[int] = Counter()

    def add(self, time_ns: int, count: int = 1) -> None:
        """Count a time `count` times; a negative time counts as 0."""
        shift = time_ns.bit_length() - self._bits
        self._counts[0 if time_ns < 0 else time_ns if shift <= 0 else time_ns >> shift << shift] += count

    def merge(self, other: Buckets) -> None:
        """Add the counts of another histogram with the same number of bits."""
        assert self._bits == other._bits
        self._counts.update(other._counts)

    def copy(self) -> Buckets:
        """An independent histogram with the same counts."""
        other = Buckets(self._bits)
        other._counts.update(self._counts)
        return other

    def since(self, earlier: Buckets) -> Buckets:
        """A histogram of the times counted since `earlier` was copied from this one."""
        other = Buckets(self._bits)
        other._counts.update({bucket: count - earlier._counts[bucket] for bucket, count in self._counts.items()})
        return other

    def __len__(self) -> int:
        return sum(self._counts.values())

    def percentile_ns(self, per_mille: int) -> int | None:
        """The lower bound of the bucket that holds the percentile by nearest rank; None if there are no times.

        Args:
            per_mille: the share in thousandths: 500 is the median, 990 the 99th percentile.
        """
        rank = rank_of(len(self), per_mille)
        for bucket in sorted(self._counts):
            rank -= self._counts[bucket]
            if rank <= 0:
                return bucket
        return None
