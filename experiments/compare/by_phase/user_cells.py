"""The cells of some groups of users in one metric and phase: each side's value, and whether it is better or worse.

A *row* is some groups of users, and has a *cell* for each side. A *change* is the result of testing one group's metric
on one side against the baseline. Values are compared as *levels*: one level is a factor of two, or for shares a step on
the angular scale, asin(sqrt(share)). A cell is *marked* `better` or `worse` by such a change if its value *follows* it:
the value moved the same way, and at least half as many levels.

With the regions eu and us, and the functions read and write:

    the row's groups      its value is that of      its own changes are of    larger groups
    eu reads              eu reads                  eu reads                  all reads, eu, all users
    eu reads, eu writes   eu, which they make up    eu, eu reads, eu writes   all reads, all writes, eu, all users
    eu reads, us writes   the two, combined         eu reads, us writes       all reads, all writes, eu, us, all users

If none of its own changes marks a cell, that of a larger group can. So if all reads got worse, from 10 to 40 ms, then
eu reads are marked at 10 to 25 ms, but not at 10 to 15 ms.
"""

from collections.abc import Mapping, Sequence
from math import asin, log2, sqrt
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.by_phase.groups import FLOORS, LEAST_LATENCY_MS
from splitbrain.experiments.compare.by_phase.users import PhaseUsers
from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds

Groups: TypeAlias = tuple[PhaseUsers, ...]
"""The groups of users in one row."""
Spreads: TypeAlias = dict[PhaseUsers, Mapping[str, OverSeeds]]
"""By group and the letter of a side, the value over the seeds."""
Changes: TypeAlias = Mapping[tuple[str, str], MetricRow]
"""The changes, by the full name of the metric and the letter of the side."""

TOLERANCE = 0.5  # the most levels between values that are alike
NOISY_TOLERANCE = 1.0  # the same for shares whose ranges over the seeds overlap
LEAST_FOLLOWED = 0.5  # the share of a change, in levels, by which a value must move to follow it
RADIANS_PER_LEVEL = 0.3  # half a level is from 100% to 98%, or from 50% to 65%


class PhaseCell(NamedTuple):
    """A side's value. For several regions it is the median of their medians, and its range spans all of them."""

    spread: OverSeeds | None
    change: MetricRow | None = None  # the change that marks the cell; None if it has no mark

    @property
    def mark(self) -> str:
        """One of "better", "worse" and ""."""
        return _mark_of(self.change) if self.change else ""

    @property
    def is_probable(self) -> bool:
        """Whether too few seeds leave the mark unconfirmed."""
        return bool(self.change and self.change.looks)


class PhaseCells:
    """Gives the cells of any groups of users, for one metric in one phase."""

    def __init__(self, metric: str, spreads: Spreads, letters: Sequence[str], changes: Changes) -> None:
        self._metric = metric
        self._spreads = spreads
        self._letters = letters
        self._changes = changes
        self._is_share = metric_definition(metric).unit == "share"
        self._cache: dict[Groups, tuple[PhaseCell, ...]] = {}
        # The smallest groups are by region and function if there are such; else by region; else by function.
        detail = {group: (group.region is not None, group.function is not None) for group in spreads}
        most_detail = max(detail.values())
        self.smallest_groups = [group for group in spreads if detail[group] == most_detail]

    def of(self, groups: Groups) -> tuple[PhaseCell, ...]:
        """The cells of a row, one for each side; the baseline's first."""
        if groups not in self._cache:
            self._cache[groups] = self._new_cells(groups)
        return self._cache[groups]

    def _new_cells(self, groups: Groups) -> tuple[PhaseCell, ...]:
        larger_groups = _larger_groups(groups)
        # The larger groups that have exactly the users of the row: eu, for eu reads and eu writes.
        wholes = [larger for larger in larger_groups if self._members_of(larger) == set(groups)]
        measured_wholes = [whole for whole in wholes if whole in self._spreads]
        sources = measured_wholes[:1] or groups
        spreads = []
        for letter in self._letters:
            spreads.append(_combined([self._spreads[group].get(letter) for group in sources]))

        cells = []
        for letter, spread in zip(self._letters, spreads, strict=True):
            own_changes = self._changes_of((*wholes, *groups), letter)
            change = self._first_marking(own_changes, spreads[0], spread)
            # A latency is merely `changed` if it looks faster for lack of answers. No larger group overrules that.
            is_merely_changed = any("changed" in (row.looks, row.word) for row in own_changes)
            if not change and not is_merely_changed:
                change = self._first_marking(self._changes_of(larger_groups, letter), spreads[0], spread)
            cells.append(PhaseCell(spread, change))
        return tuple(cells)

    def _members_of(self, larger: PhaseUsers) -> set[PhaseUsers]:
        return {group for group in self.smallest_groups if larger in group.larger_groups}

    def _changes_of(self, groups: Sequence[PhaseUsers], letter: str) -> list[MetricRow]:
        keys = [(group.metric(self._metric), letter) for group in groups]
        return [self._changes[key] for key in keys if key in self._changes]

    def _first_marking(
        self, changes: Sequence[MetricRow], baseline: OverSeeds | None, spread: OverSeeds | None
    ) -> MetricRow | None:
        """The first change for better or worse that the value follows. A confirmed one goes first."""
        marking = [change for change in changes if _mark_of(change) and self._follows(change, baseline, spread)]
        confirmed = [change for change in marking if not change.looks]
        return next(iter(confirmed or marking), None)

    def _follows(self, change: MetricRow, baseline: OverSeeds | None, spread: OverSeeds | None) -> bool:
        """Whether a value moved from the baseline's in the direction of a change, and at least half as far."""
        if not (baseline and spread) or change.a is None or change.b is None:
            return False
        moved = self._level(spread.median) - self._level(baseline.median)
        changed = self._level(change.b) - self._level(change.a)
        return changed != 0 and moved / changed >= LEAST_FOLLOWED

    def are_alike(self, first: Groups, second: Groups) -> bool:
        """Whether two rows have close values on each side, and a mark that only one has would suit both.

        `user_rows.py` joins such rows into one, so the more rows are alike, the shorter the table is.
        """
        for first_cell, second_cell in zip(self.of(first), self.of(second), strict=True):
            if not self._are_close(first_cell.spread, second_cell.spread):
                return False
        return self._marks_suit(first, second) and self._marks_suit(second, first)

    def _marks_suit(self, marked: Groups, other: Groups) -> bool:
        """Whether the other row has each mark of a row too, or at least follows its change."""
        baseline = self.of(other)[0].spread
        for cell, other_cell in zip(self.of(marked), self.of(other), strict=True):
            if not cell.change or cell.mark == other_cell.mark:
                continue
            if not self._follows(cell.change, baseline, other_cell.spread):
                return False
        return True

    def _are_close(self, first: OverSeeds | None, second: OverSeeds | None) -> bool:
        """Whether two medians are close, or both missing. Shares whose ranges overlap are noisy, and get more room."""
        if first is None or second is None:
            return first is None and second is None
        ranges_overlap = first.low <= second.high and second.low <= first.high
        is_noisy = self._is_share and ranges_overlap and first.runs > 1
        tolerance = NOISY_TOLERANCE if is_noisy else TOLERANCE
        return abs(self._level(first.median) - self._level(second.median)) <= tolerance

    def _level(self, value: float) -> float:
        """Shares get the angular scale, on which their noise is the same everywhere."""
        if self._is_share:
            return asin(sqrt(min(1.0, max(0.0, value)))) / RADIANS_PER_LEVEL
        return log2(max(value, FLOORS.get(self._metric, LEAST_LATENCY_MS)))


def _mark_of(change: MetricRow) -> str:
    """One of "better", "worse" and "", also if too few seeds leave the change unconfirmed."""
    return change.likely_word if change.likely_word in ("better", "worse") else ""


def _larger_groups(groups: Groups) -> list[PhaseUsers]:
    """Each group that one of a row's groups is a part of, once and in a fixed order."""
    larger_groups: list[PhaseUsers] = []
    for group in groups:
        larger_groups += sorted(group.larger_groups, key=str)
    return list(dict.fromkeys(larger_groups))


def _combined(spreads: Sequence[OverSeeds | None]) -> OverSeeds | None:
    """The median of the medians with the whole range, and the counts of the value that the fewest runs have."""
    known = [spread for spread in spreads if spread]
    if not known:
        return None
    return min(known, key=lambda spread: spread.known)._replace(
        median=median(spread.median for spread in known),
        low=min(spread.low for spread in known),
        high=max(spread.high for spread in known),
    )
