"""The result of a search for tipping points, and its rendering as text."""

import re
from collections.abc import Mapping, Sequence
from statistics import median_low
from typing import Any

import msgspec

from splitbrain.experiments.text.plurals import counted

BACK, LATE, UNSETTLED, GONE = SIGNS = ("·", "▒", "░", "█")  # result of one size and seed, from best to worst
MEANINGS = {
    BACK: "recovered in time",
    LATE: "recovered only in a longer run",
    UNSETTLED: "not recovered in time; not run longer",
    GONE: "not recovered in the longest runs",
}
WIDTH = 48
_ROUND = re.compile(r"10*[A-Za-z%/]*")


class CaseResult(msgspec.Struct, frozen=True, kw_only=True):
    """The result of one case. Sizes are given as indexes into the trigger's sizes; len(sizes) means that none tips."""

    name: str
    variant: str | None
    changes: dict[str, Any]
    is_single: bool  # one change away from the first case
    places: tuple[int, ...]  # by seed, the first size that tips (or recovers late, if `is_late`); () if `is_down`
    tried: tuple[dict[int, bool], ...]  # by seed: index -> whether it failed to recover within the file's duration
    longer: tuple[dict[int, bool], ...] = ()  # the same for longer runs; True only for the longest
    longest_ns: tuple[int, ...] = ()  # by seed, the duration of its longest runs
    is_rising: bool = False  # the longest runs still moved the point up, so still longer ones may recover
    is_down: bool = False  # clients are not served even without the trigger
    down_in: tuple[int, int] | None = None  # seed and duration in ns of a run that shows `is_down`
    is_late: bool = False  # it sometimes fails to recover in time, but recovers in every longer run

    @property
    def place(self) -> int:
        """The median index of the tipping point over the seeds that have one; len(sizes) if none has."""
        return median_low(self.found() or self.places or [0])

    def found(self) -> list[int]:
        """The index of the tipping point of each seed that has one."""
        return [index for index, signs in zip(self.places, self.signs(), strict=True) if index in signs]

    def signs(self) -> list[dict[int, str]]:
        """By seed, the result symbol (see SIGNS) of each index that was tried."""
        return [
            {index: _sign(tried.get(index), longer.get(index)) for index in sorted(tried | longer)}
            for tried, longer in zip(self.tried, self.longer or [{}] * len(self.tried), strict=True)
        ]

    def worst(self) -> dict[int, str]:
        """For each index that was tried, the worst result over the seeds."""
        signs = [pair for by_index in self.signs() for pair in by_index.items()]
        return dict(sorted(signs, key=lambda pair: (pair[0], SIGNS.index(pair[1]))))

    def late_from(self) -> int | None:
        """The median over the seeds of the first index with a late recovery; None if there was none."""
        firsts = [next((index for index, sign in by_index.items() if sign == LATE), None) for by_index in self.signs()]
        return median_low(indexes) if (indexes := [index for index in firsts if index is not None]) else None

    def exceptions(self) -> list[int]:
        """The indexes from which the service recovered, although it did not from a smaller size with the same seed."""
        better = (BACK,) if self.is_late else (BACK, LATE)
        pairs = zip(self.places, self.signs(), strict=True)
        return sorted(
            {index for first, by_index in pairs for index in by_index if index > first and by_index[index] in better}
        )


def first_tipping(tried: Mapping[int, bool], sizes: int) -> int:
    """The smallest index that tipped; `sizes` if none did."""
    return min((index for index, tips in tried.items() if tips), default=sizes)


def _sign(tips: bool | None, tips_longer: bool | None) -> str:
    """The symbol for the results of a normal run and a longer one. None means that there was no such run."""
    if tips_longer is None:
        return UNSETTLED if tips else BACK
    return GONE if tips_longer else BACK if tips is False else LATE


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """The tipping points of a file."""

    experiment: str
    trigger: str  # the dotted path of the trigger's size
    fault: str
    sizes: tuple[str, ...]
    seeds: tuple[int, ...]
    cases: tuple[CaseResult, ...]  # the first is the unchanged file
    runs: int  # the number of runs behind the result

    @property
    def ok(self) -> bool:
        """Whether every case serves its clients without the trigger, and recovers from the smallest in every seed."""
        return not any(case.is_down or case.worst().get(0) == GONE for case in self.cases)

    def size(self, place: int) -> str:
        """The size at an index, as text."""
        return self.sizes[place] if place < len(self.sizes) else "none found"

    def words(self, case: CaseResult) -> str:
        """The case's tipping point as text, with its range over the seeds."""
        if case.is_down:
            return "down without it"
        indexes = case.found()
        if not indexes:
            return "none found"
        notes = [f"{self.size(min(indexes))} to {self.size(max(indexes))}"] if min(indexes) != max(indexes) else []
        notes += [f"{len(indexes)} of {len(case.places)} seeds"] if len(indexes) < len(case.places) else []
        size = self.size(case.place) + ("" if case.place else " or less") + (f" ({'; '.join(notes)})" if notes else "")
        return f"recovers late from {size}" if case.is_late else size

    def remarks(self, case: CaseResult) -> list[str]:
        """Further observations about a case, as phrases."""
        phrases = []
        if case.down_in is not None:
            seed, duration_ns = case.down_in
            phrases.append(
                f"requests are not answered on time at the end of a run of {duration_ns / 1e9:g} s with seed {seed}"
            )
        if not case.is_late and (late := case.late_from()) is not None:
            phrases.append(f"recovers late from {self.size(late)}")
        if case.is_rising:
            phrases.append("the tipping point rises in longer runs, so it may only be slow to recover")
        if above := case.exceptions():
            phrases.append(f"not monotonic, it recovers from {', '.join(map(self.size, above))}")
        return phrases

    def has_point(self, case: CaseResult) -> bool:
        """Whether there is a size from which the service did not recover, even in the longest runs."""
        return not case.is_late and case.place < len(self.sizes)

    def moved_most(self) -> list[CaseResult]:
        """Of the cases with one change, those that move the first case's tipping point most; [] if none does.

        Seeds are compared in pairs, and a change counts only if it moves all of them the same way. Creating or removing
        a tipping point outranks any shift.
        """
        base, *others = self.cases
        moves = [(move, case) for case in others if case.is_single and (move := self._move(base, case))]
        return [case for move, case in moves if move == max(move for move, _ in moves)]

    def _move(self, base: CaseResult, case: CaseResult) -> tuple[bool, int] | None:
        """Whether a change creates or removes the point, and by how many sizes it shifts; None if seeds disagree."""
        if base.is_down or case.is_down:
            return None
        steps = [after - before for before, after in zip(base.places, case.places, strict=True)]
        if self.has_point(case) != self.has_point(base):
            tipping, sign = (base, 1) if self.has_point(base) else (case, -1)
            return (True, sign * median_low(steps)) if max(tipping.places) < len(self.sizes) else None
        return (False, abs(median_low(steps))) if min(steps) > 0 or max(steps) < 0 else None


def longest_text(case: CaseResult) -> str:
    """The duration of a case's longest runs, or its range over the seeds."""
    durations = sorted(set(case.longest_ns))
    return " to ".join(f"{duration_ns / 1e9:g}" for duration_ns in durations) + " s" if durations else ""


def runs_text(runs: int, seeds: Sequence[int], sizes: Sequence[str]) -> str:
    """The extent of a search."""
    first, last = seeds[0], seeds[-1]
    if list(seeds) != list(range(first, last + 1)):
        of_seeds = f"seeds {', '.join(map(str, seeds))}"
    else:
        of_seeds = f"seed {first}" if first == last else f"seeds {first} to {last}"
    return f"{counted(runs, 'run')} with {of_seeds}, of sizes from {sizes[0]} to {sizes[-1]}"


def map_line(outcome: Outcome, case: CaseResult) -> str:
    """A case's row of the text map."""
    return map_row(outcome.sizes, case.worst())


def map_row(sizes: Sequence[str], worst: Mapping[int, str]) -> str:
    """The worst sign of each size or group of sizes; blank if none was tried."""
    per_cell = _sizes_per_cell(sizes)
    cells = (range(first, first + per_cell) for first in range(0, len(sizes), per_cell))
    return "".join(
        max((worst[index] for index in cell if index in worst), key=SIGNS.index, default=" ") for cell in cells
    )


def map_head(sizes: Sequence[str]) -> str:
    """The header of the text map: the round sizes, each above its column."""
    head, per_cell = "", _sizes_per_cell(sizes)
    for index, text in enumerate(sizes):
        if is_round(text) and len(head) <= index // per_cell:
            head = head.ljust(index // per_cell) + text + " "
    return head.rstrip()


def is_round(size: str) -> bool:
    """Whether a size is a power of ten; only those are labelled on an axis."""
    return _ROUND.fullmatch(size) is not None


def _sizes_per_cell(sizes: Sequence[str]) -> int:
    """The number of sizes that share one character of the map."""
    return -(-len(sizes) // WIDTH)
