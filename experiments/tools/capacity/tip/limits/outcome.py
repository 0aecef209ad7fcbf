"""The result of a search for breaking points, and its words."""

from itertools import groupby
from typing import NamedTuple

from splitbrain.experiments.measure.expect.judgement import Holds
from splitbrain.experiments.tools.capacity.tip.limits.runs import Miss, SizeResult
from splitbrain.experiments.tools.capacity.tip.outcome import BACK, GONE, UNSETTLED

HOLDS, UNKNOWN, FAILS = BACK, UNSETTLED, GONE  # the signs of the map
SIGNS: dict[Holds, str] = {True: HOLDS, "unknown": UNKNOWN, False: FAILS}
MEANINGS = {HOLDS: "holds", UNKNOWN: "unknown", FAILS: "fails"}
COLUMNS = ("design", "holds at", "fails at", "what fails first")


class Limit(NamedTuple):
    """The breaking point of one design."""

    design: str
    sizes: tuple[str, ...]  # from the mildest to the worst
    tried: dict[int, SizeResult]  # by the index of a size

    @property
    def failing(self) -> int | None:
        """The index of the mildest size at which it fails."""
        return min((index for index, result in self.tried.items() if result.holds is False), default=None)

    @property
    def holding(self) -> int | None:
        """The index of the worst size at which it holds, of those before it first fails."""
        return max((index for index in self._before_failure() if self.tried[index].holds is True), default=None)

    @property
    def holds_at(self) -> str | None:
        """None if it fails at the mildest size whose result is known, or if none is known."""
        return None if self.holding is None else self.sizes[self.holding]

    @property
    def fails_at(self) -> str | None:
        """None if no size was found at which it fails."""
        return None if self.failing is None else self.sizes[self.failing]

    @property
    def misses(self) -> tuple[Miss, ...]:
        """What it misses at `fails_at`."""
        return () if self.failing is None else self.tried[self.failing].misses

    def signs(self) -> dict[int, str]:
        """The sign of each size that was tried, by its index."""
        return {index: SIGNS[self.tried[index].holds] for index in sorted(self.tried)}

    def exceptions(self) -> list[int]:
        """The indexes at which it holds, although it fails at a milder size."""
        before = self._before_failure()
        return [index for index, sign in self.signs().items() if sign == HOLDS and index not in before]

    def skipped(self) -> list[str]:
        """A phrase for each stretch of unknown sizes before it first fails, with the reason for the mildest of them.

        Those before the first size that holds get none: the shortest faults of most ranges meet no request.
        """
        phrases = []
        indexes = self._before_failure()
        start = next((number for number, index in enumerate(indexes) if self.tried[index].holds is True), 0)
        for holds, stretch in groupby(indexes[start:], key=lambda index: self.tried[index].holds):
            if holds == "unknown":
                first, *others = stretch
                sizes = self.sizes[first]
                if others:
                    sizes = f"the sizes tried from {sizes} to {self.sizes[others[-1]]}"
                phrases.append(f"unknown at {sizes}: {self.tried[first].why_unknown}")
        return phrases

    def row(self) -> tuple[str, str, str, str]:
        """Its cells under COLUMNS."""
        if self.fails_at is not None:
            fails_at = self.fails_at if self.failing else f"{self.fails_at} (the mildest)"
            return self.design, self.holds_at or "-", fails_at, "; ".join(map(str, self.misses))
        if self.holds_at == self.sizes[-1]:
            return self.design, f"{self.holds_at} (the worst)", "-", "nothing"
        return self.design, self.holds_at or "-", "-", "unknown"

    def words(self) -> str:
        """Its breaking point as a phrase."""
        if self.holds_at == self.sizes[-1]:
            return f"holds at the worst size, {self.holds_at}"
        if self.fails_at == self.sizes[0]:
            return f"fails at the mildest size, {self.fails_at}"
        if self.fails_at is None:
            return f"holds at {self.holds_at}, unknown beyond" if self.holds_at else "unknown at every size tried"
        if self.holds_at is None:
            return f"fails at {self.fails_at}, unknown before"
        return f"holds at {self.holds_at}, fails at {self.fails_at}"

    def _before_failure(self) -> list[int]:
        """The indexes that were tried, in their order, up to the first that fails."""
        end = len(self.sizes) if self.failing is None else self.failing
        return [index for index in sorted(self.tried) if index < end]


class Limits(NamedTuple):
    """The breaking points of a file's designs."""

    experiment: str
    trigger: str  # the dotted path of the setting
    sizes: tuple[str, ...]
    seeds: tuple[int, ...]
    limits: tuple[Limit, ...]
    runs: int  # the number of runs behind the result
    not_searched: tuple[str, ...] = ()  # the designs that lack the trigger

    @property
    def ok(self) -> bool:
        """Whether every design holds at the mildest size whose result is known."""
        return all(limit.holds_at is not None for limit in self.limits)

    def most_tolerant(self) -> int:
        """The index of the design that breaks last, of those that break within the range if there are any."""
        places = [-1 if limit.failing is None else limit.failing for limit in self.limits]
        return places.index(max(places))

    def remarks(self) -> list[str]:
        """What the table of limits does not show."""
        remarks = [f"{design}: not searched, since it has no {self.trigger}" for design in self.not_searched]
        for limit in self.limits:
            remarks += [f"{limit.design}: {phrase}" for phrase in limit.skipped()]
            if above := [self.sizes[index] for index in limit.exceptions()]:
                remark = f"{limit.design}: not monotonic, it holds again at {', '.join(above)}"
                # At a tiny size, a few requests decide a share.
                if limit.holds_at is None and above[0] != self.sizes[-1]:
                    remark += f"; to search from there: --trigger {self.trigger}={above[0]}..{self.sizes[-1]}"
                remarks.append(remark)
        return remarks
