"""Says which function is slow, if the user's own code takes most of a hunt's time. No result depends on it."""

from collections import Counter
from collections.abc import Iterator
from math import sqrt

import msgspec

DEVIATIONS = 3  # by which the samples must exceed a half, so that chance does not decide whether there is a note


class Profile(msgspec.Struct):
    """The watchdog's samples of all seeds."""

    counts: dict[str, int] = {}  # by the user's function that was running; "" if none was

    def __eq__(self, other: object) -> bool:
        """All profiles are equal: samples depend on the wall clock, and so are no part of a hunt's result."""
        return isinstance(other, Profile)

    def take(self, samples: dict[str, int]) -> None:
        """Add the counts of a seed."""
        self.counts = dict(Counter(self.counts) + Counter(samples))

    def notes(self) -> Iterator[str]:
        """A sentence on the user's slowest function, or none."""
        own = Counter({function: count for function, count in self.counts.items() if function})
        total = sum(self.counts.values())
        if own.total() > (total + DEVIATIONS * sqrt(total)) / 2:
            ((function, count),) = own.most_common(1)
            yield (
                f"your own code took about {own.total() / total:.0%} of the time, and {function} alone "
                f"{count / total:.0%}; if that were faster, the hunt would try more"
            )
