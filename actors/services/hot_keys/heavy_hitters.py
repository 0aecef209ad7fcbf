"""Finds the most frequent keys of a stream with a fixed number of counters.

Source: Metwally, Agrawal, El Abbadi, "Efficient Computation of Frequent and Top-k Elements in Data Streams", ICDT 2005:
the algorithm Space-Saving.
"""


class HeavyHitters:
    """Approximate counts of keys. Each overestimates by at most its error, which is at most `total / counters`."""

    def __init__(self, counters: int) -> None:
        self.counters = counters
        self.total = 0
        self.counts: dict[str, int] = {}
        self.errors: dict[str, int] = {}

    def add(self, key: str) -> None:
        """Count a key. Without a free counter, a new key takes over the lowest one, with its count."""
        self.total += 1
        if key in self.counts:
            self.counts[key] += 1
            return
        lowest = 0
        if len(self.counts) == self.counters:
            other = min(self.counts, key=self.counts.__getitem__)
            lowest = self.counts.pop(other)
            del self.errors[other]
        self.counts[key], self.errors[key] = lowest + 1, lowest

    def above(self, share: float) -> list[str]:
        """The keys certain to have at least this share of the total, including all with `share + 1 / counters`."""
        return [key for key, count in self.counts.items() if count - self.errors[key] >= share * self.total]
