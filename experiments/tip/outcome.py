"""The outcome of a search for tipping points, and its line of text."""

import re
from collections.abc import Mapping
from statistics import median_low
from typing import Any

import msgspec

BACK, LATE, UNSETTLED, GONE = SIGNS = ("·", "▒", "░", "█")  # what a size did with a seed, from best to worst
MEANINGS = {
    BACK: "back in time",
    LATE: "back only in a longer run",
    UNSETTLED: "not back in time; not run longer",
    GONE: "not back in the longest runs",
}
WIDTH = 48
_ROUND = re.compile(r"10*[A-Za-z%/]*")


class Tipped(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a case. A place is an index into the trigger's sizes; len(sizes) means that none tips."""

    name: str
    variant: str | None
    changes: dict[str, Any]
    is_single: bool  # one change away from the first case
    places: tuple[int, ...]  # by seed, of the first size that tips; if `is_late`, that is late; (): see `is_down`
    tried: tuple[dict[int, bool], ...]  # by seed: place -> whether it did not come back in a run of the file's length
    longer: tuple[dict[int, bool], ...] = ()  # the same for longer runs; True only for the longest
    longest_ns: tuple[int, ...] = ()  # by seed, the duration of its longest runs
    is_rising: bool = False  # the longest runs still moved the point up, so longer ones may come back
    is_down: bool = False  # without any trigger its clients are not served
    down_in: tuple[int, int] | None = None  # the seed and the duration in ns of a run that shows that
    is_late: bool = False  # it is not always back in time, but in every longer run, with every seed

    @property
    def place(self) -> int:
        """The median place over the seeds that have one; len(sizes) if none has."""
        return median_low(self.found() or self.places or [0])

    def found(self) -> list[int]:
        """The places of the seeds with which some size tipped."""
        return [place for place, signs in zip(self.places, self.signs(), strict=True) if place in signs]

    def signs(self) -> list[dict[int, str]]:
        """By seed, the sign of each place that was tried."""
        return [
            {place: _sign(tried.get(place), longer.get(place)) for place in sorted(tried | longer)}
            for tried, longer in zip(self.tried, self.longer or [{}] * len(self.tried), strict=True)
        ]

    def worst(self) -> dict[int, str]:
        """For each place that was tried, the worst sign over the seeds."""
        signs = [pair for one in self.signs() for pair in one.items()]
        return dict(sorted(signs, key=lambda pair: (pair[0], SIGNS.index(pair[1]))))

    def late_from(self) -> int | None:
        """The median over the seeds of the first place from which the service came back late; None if it never did."""
        firsts = [next((place for place, sign in one.items() if sign == LATE), None) for one in self.signs()]
        return median_low(found) if (found := [place for place in firsts if place is not None]) else None

    def exceptions(self) -> list[int]:
        """Places from which the service recovered, although it did not from a smaller size with the same seed."""
        better = (BACK,) if self.is_late else (BACK, LATE)
        pairs = zip(self.places, self.signs(), strict=True)
        return sorted({place for first, one in pairs for place in one if place > first and one[place] in better})


def first_tipping(tried: Mapping[int, bool], sizes: int) -> int:
    """The smallest place that tipped; `sizes` if none did."""
    return min((place for place, tips in tried.items() if tips), default=sizes)


def _sign(tips: bool | None, tips_longer: bool | None) -> str:
    """The sign for the results of a run of the file's length and of a longer one; None: there was no such run."""
    if tips_longer is None:
        return UNSETTLED if tips else BACK
    return GONE if tips_longer else BACK if tips is False else LATE


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """The tipping points of a file."""

    experiment: str
    trigger: str  # the path of its size
    fault: str
    sizes: tuple[str, ...]
    seeds: tuple[int, ...]
    cases: tuple[Tipped, ...]  # the first is the file as it is
    runs: int  # the number of runs behind the result

    def size(self, place: int) -> str:
        """The size at a place, in a few words."""
        return self.sizes[place] if place < len(self.sizes) else "none found"

    def words(self, case: Tipped) -> str:
        """The case's tipping point as text, with its range over the seeds."""
        if case.is_down:
            return "down without it"
        found = case.found()
        if not found:
            return "none found"
        notes = [f"{self.size(min(found))} to {self.size(max(found))}"] if min(found) != max(found) else []
        notes += [f"{len(found)} of {len(case.places)} seeds"] if len(found) < len(case.places) else []
        size = self.size(case.place) + ("" if case.place else " or less") + (f" ({'; '.join(notes)})" if notes else "")
        return f"back late from {size}" if case.is_late else size

    def remarks(self, case: Tipped) -> list[str]:
        """What else the runs of a case show, as phrases."""
        found = []
        if case.down_in is not None:
            seed, duration_ns = case.down_in
            found.append(f"clients are not served at the end of a run of {duration_ns / 1e9:g} s with seed {seed}")
        if not case.is_late and (late := case.late_from()) is not None:
            found.append(f"back late from {self.size(late)}")
        if case.is_rising:
            found.append("the point rises with more time, so it may only be slow to recover")
        if above := case.exceptions():
            found.append(f"not monotonic, it comes back from {', '.join(map(self.size, above))}")
        return found

    def has_point(self, case: Tipped) -> bool:
        """Whether there is a size after which the service did not come back, not even in the longest runs."""
        return not case.is_late and case.place < len(self.sizes)

    def moved_most(self) -> list[Tipped]:
        """Of the cases with one change, those that move the first case's tipping point most; [] if none does.

        Seeds are compared in pairs, and a change counts only if it moves all of them the same way. It counts most if it
        makes a point of no return, or takes it away.
        """
        base, *others = self.cases
        moves = [(move, case) for case in others if case.is_single and (move := self._move(base, case))]
        return [case for move, case in moves if move == max(move for move, _ in moves)]

    def _move(self, base: Tipped, case: Tipped) -> tuple[bool, int] | None:
        """Whether a change makes or removes the point, and by how many sizes it moves it; None if seeds disagree."""
        if base.is_down or case.is_down:
            return None
        steps = [after - before for before, after in zip(base.places, case.places, strict=True)]
        if self.has_point(case) != self.has_point(base):
            tipping, sign = (base, 1) if self.has_point(base) else (case, -1)
            return (True, sign * median_low(steps)) if max(tipping.places) < len(self.sizes) else None
        return (False, abs(median_low(steps))) if min(steps) > 0 or max(steps) < 0 else None


def longest_text(case: Tipped) -> str:
    """The duration of a case's longest runs, or its range over the seeds."""
    durations = sorted(set(case.longest_ns))
    return " to ".join(f"{duration_ns / 1e9:g}" for duration_ns in durations) + " s" if durations else ""


def map_line(outcome: Outcome, case: Tipped) -> str:
    """A case in the map: for each size, or a few of them together, the worst sign; a blank if none was tried."""
    worst, each = case.worst(), _each(outcome)
    cells = (range(first, first + each) for first in range(0, len(outcome.sizes), each))
    return "".join(max((worst[it] for it in cell if it in worst), key=SIGNS.index, default=" ") for cell in cells)


def map_head(outcome: Outcome) -> str:
    """The round sizes, above their signs."""
    head, each = "", _each(outcome)
    for place, text in enumerate(outcome.sizes):
        if is_round(text) and len(head) <= place // each:
            head = head.ljust(place // each) + text + " "
    return head.rstrip()


def is_round(size: str) -> bool:
    """Whether a size is a power of ten; only those are labelled on an axis."""
    return _ROUND.fullmatch(size) is not None


def _each(outcome: Outcome) -> int:
    """How many sizes share a sign."""
    return -(-len(outcome.sizes) // WIDTH)
