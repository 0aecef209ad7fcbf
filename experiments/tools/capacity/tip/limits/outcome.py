"""The result of a search for breaking points, and its words."""

from typing import NamedTuple

from splitbrain.experiments.tools.capacity.tip.limits.runs import Miss
from splitbrain.experiments.tools.capacity.tip.outcome import BACK, GONE, first_tipping

HOLDS, FAILS = BACK, GONE  # the signs of the map
MEANINGS = {HOLDS: "holds", FAILS: "fails"}
COLUMNS = ("design", "holds at", "fails at", "what fails first")


class Limit(NamedTuple):
    """The breaking point of one design."""

    design: str
    sizes: tuple[str, ...]  # from the mildest to the worst
    tried: dict[int, tuple[Miss, ...]]  # by the index of a size, what it misses in the seeds that ran there

    @property
    def place(self) -> int:
        """The index of the mildest size at which it fails; len(sizes) if there is none."""
        return first_tipping({index: bool(misses) for index, misses in self.tried.items()}, len(self.sizes))

    @property
    def holds_at(self) -> str | None:
        """None if it fails at the mildest size."""
        return self.sizes[self.place - 1] if self.place else None

    @property
    def fails_at(self) -> str | None:
        """None if it holds at the worst size."""
        return self.sizes[self.place] if self.place < len(self.sizes) else None

    @property
    def misses(self) -> tuple[Miss, ...]:
        """What it misses at `fails_at`."""
        return self.tried.get(self.place, ())

    def signs(self) -> dict[int, str]:
        """The sign of each size that was tried, by its index."""
        return {index: FAILS if misses else HOLDS for index, misses in sorted(self.tried.items())}

    def exceptions(self) -> list[int]:
        """The indexes at which it holds, although it fails at a milder size."""
        return [index for index, sign in self.signs().items() if index > self.place and sign == HOLDS]

    def row(self) -> tuple[str, str, str, str]:
        """Its cells under COLUMNS."""
        if self.fails_at is None:
            return self.design, f"{self.holds_at} (the worst)", "-", "nothing"
        misses = "; ".join(map(str, self.misses))
        if self.holds_at is None:
            return self.design, "-", f"{self.fails_at} (the mildest)", misses
        return self.design, self.holds_at, self.fails_at, misses

    def words(self) -> str:
        """Its breaking point as a phrase."""
        if self.fails_at is None:
            return f"holds at the worst size, {self.holds_at}"
        if self.holds_at is None:
            return f"fails at the mildest size, {self.fails_at}"
        return f"holds at {self.holds_at}, fails at {self.fails_at}"


class Limits(NamedTuple):
    """The breaking points of a file's designs."""

    experiment: str
    trigger: str  # the dotted path of the setting
    sizes: tuple[str, ...]
    seeds: tuple[int, ...]
    limits: tuple[Limit, ...]
    runs: int  # the number of runs behind the result
    not_searched: tuple[str, ...] = ()  # the designs that lack the trigger

    def most_tolerant(self) -> int:
        """The index of the design that breaks last, of those that break within the range if there are any."""
        places = [limit.place if limit.fails_at else -1 for limit in self.limits]
        return places.index(max(places))

    def remarks(self) -> list[str]:
        """What the table of limits does not show."""
        remarks = [f"{design}: not searched, since it has no {self.trigger}" for design in self.not_searched]
        for limit in self.limits:
            if above := [self.sizes[index] for index in limit.exceptions()]:
                remark = f"{limit.design}: not monotonic, it holds again at {', '.join(above)}"
                if limit.holds_at is None and above[0] != self.sizes[-1]:  # a tiny size may leave nothing to measure
                    remark += f"; to search from there: --trigger {self.trigger}={above[0]}..{self.sizes[-1]}"
                remarks.append(remark)
        return remarks
