"""The rows of one metric in one phase. Functions and regions share a row if they are alike on every side."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from math import asin, log2, sqrt
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.by_phase.groups import FLOORS, LEAST_LATENCY_MS
from splitbrain.experiments.compare.by_phase.users import PhaseUsers, users_text
from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds

Values: TypeAlias = dict[PhaseUsers, Mapping[str, OverSeeds]]  # group -> the letter of a side -> its value
Changes: TypeAlias = Mapping[tuple[str, str], MetricRow]  # by the metric's name and the side's letter

TOLERANCE = 0.5  # between the values of one row, on the scale of `_level`
RADIANS_PER_LEVEL = 0.3  # half a level is from 100% to 98%, or from 50% to 65%


class PhaseCell(NamedTuple):
    """A side's value. For several regions it is the median of their medians, and its range spans all of them."""

    spread: OverSeeds | None
    change: MetricRow | None = None  # the test by which the cell is better or worse than the baseline's

    @property
    def mark(self) -> str:
        """One of "better", "worse" and ""."""
        word = self.change and (self.change.looks or self.change.word)
        return word if word in ("better", "worse") else ""

    @property
    def is_probable(self) -> bool:
        """Whether too few seeds leave the mark unconfirmed."""
        return bool(self.change and self.change.looks)


class PhaseRow(NamedTuple):
    """Users who are served alike."""

    title: str  # such as `reads from eu-west-1`
    cells: tuple[PhaseCell, ...]  # one for each side


def user_rows(metric: str, values: Values, letters: Sequence[str], changes: Changes) -> tuple[PhaseRow, ...]:
    """A row for each set of users that differs from the others."""
    if not values:
        return ()
    merger = _Merger(metric, values, letters, changes)
    titles = _titles(merger.merged(), merger.finest)
    return tuple(PhaseRow(title, merger.cells(groups)) for groups, title in titles)


def _title(groups: Sequence[PhaseUsers], among: Sequence[PhaseUsers], where: str = "") -> str:
    """A row's users. What does not set them apart from the others is not named. `where` replaces their regions."""
    regions = _narrowing_regions(groups, among)
    functions = _narrowing_functions(groups, among)
    if not regions:
        return users_text("", functions)
    return users_text(where or listed(regions, most=2), functions)


def _narrowing_functions(groups: Sequence[PhaseUsers], among: Sequence[PhaseUsers]) -> list[str]:
    """The functions of some groups; none if their regions have no others."""
    regions = _regions(groups)
    is_whole = len(groups) == sum(group.region in regions for group in among)
    return [] if is_whole else sorted(map(str, _functions(groups)))


def _narrowing_regions(groups: Sequence[PhaseUsers], among: Sequence[PhaseUsers]) -> list[str]:
    """The regions of some groups; none if no other region has their functions."""
    functions = _narrowing_functions(groups, among)
    is_whole = len(groups) == sum(not functions or group.function in functions for group in among)
    return [] if is_whole else list(map(str, _regions(groups)))


def _regions(groups: Iterable[PhaseUsers]) -> list[str | None]:
    return list(dict.fromkeys(group.region for group in groups))


def _functions(groups: Iterable[PhaseUsers]) -> list[str | None]:
    return list(dict.fromkeys(group.function for group in groups))


def _titles(
    rows: Sequence[tuple[PhaseUsers, ...]], among: Sequence[PhaseUsers]
) -> Iterator[tuple[tuple[PhaseUsers, ...], str]]:
    """The rows by function, each with its title. The one with the most regions comes last, as `other regions`."""
    by_functions: dict[tuple[str, ...], list[tuple[PhaseUsers, ...]]] = {}
    for row in rows:
        by_functions.setdefault(tuple(_narrowing_functions(row, among)), []).append(row)
    for functions, alike in sorted(by_functions.items()):
        *named, last = sorted(alike, key=len)
        yield from ((row, _title(row, among)) for row in named)
        has_all = sum(map(len, alike)) == sum(not functions or group.function in functions for group in among)
        yield last, _title(last, among, "other regions" if has_all and len(_regions(last)) > 1 else "")


class _Merger:
    """Merges the finest groups of a metric into rows."""

    def __init__(self, metric: str, values: Values, letters: Sequence[str], changes: Changes) -> None:
        self.metric = metric
        self.values = values
        self.letters = letters
        self.changes = changes
        self.is_share = metric_definition(metric).unit == "share"
        depths = {group: (group.region is not None, group.function is not None) for group in values}
        deepest = max(depths.values())
        self.finest = [group for group in values if depths[group] == deepest]
        self.known: dict[tuple[PhaseUsers, ...], tuple[PhaseCell, ...]] = {}

    def merged(self) -> list[tuple[PhaseUsers, ...]]:
        """Merge the functions of each region, then the regions that have the same functions."""
        by_region = self._joined([(group,) for group in self.finest], _regions)
        return self._joined(by_region, lambda groups: _narrowing_functions(groups, self.finest))

    def _joined(
        self, rows: Sequence[tuple[PhaseUsers, ...]], key: Callable[[Sequence[PhaseUsers]], object]
    ) -> list[tuple[PhaseUsers, ...]]:
        clusters: list[list[tuple[PhaseUsers, ...]]] = []
        for row in rows:
            for cluster in clusters:
                if key(cluster[0]) == key(row) and all(self._are_alike(row, other) for other in cluster):
                    cluster.append(row)
                    break
            else:
                clusters.append([row])
        return [tuple(group for row in cluster for group in row) for cluster in clusters]

    def _are_alike(self, first: tuple[PhaseUsers, ...], second: tuple[PhaseUsers, ...]) -> bool:
        """Whether each side's values are close, and a mark that only one row has would suit both."""
        first_cells, second_cells = self.cells(first), self.cells(second)
        for left, right in zip(first_cells, second_cells, strict=True):
            if not (left.spread and right.spread):
                if left.spread or right.spread:
                    return False
                continue
            if self._distance(left.spread, right.spread) > TOLERANCE:
                return False
            for baseline, cell, other in ((first_cells[0], left, right), (second_cells[0], right, left)):
                if other.change and cell.mark != other.mark and not self._follows(baseline, cell, other.change):
                    return False
        return True

    def _distance(self, left: OverSeeds, right: OverSeeds) -> float:
        """The levels between two medians. Shares whose ranges overlap are noisy, so theirs count half."""
        is_noisy = self.is_share and left.low <= right.high and right.low <= left.high and left.runs > 1
        return abs(self._level(left.median) - self._level(right.median)) / (2 if is_noisy else 1)

    def _level(self, value: float) -> float:
        """One level is a factor of two. Shares get the angular scale, on which their noise is the same everywhere."""
        if self.is_share:
            return asin(sqrt(min(1.0, max(0.0, value)))) / RADIANS_PER_LEVEL
        return log2(max(value, FLOORS.get(self.metric, LEAST_LATENCY_MS)))

    def _follows(self, baseline: PhaseCell, cell: PhaseCell, change: MetricRow) -> bool:
        """Whether a cell moved from the baseline in the direction of a change, and at least half as far."""
        if not (baseline.spread and cell.spread) or change.a is None or change.b is None:
            return False
        moved = self._level(cell.spread.median) - self._level(baseline.spread.median)
        changed = self._level(change.b) - self._level(change.a)
        return 2 * moved * changed >= changed * changed > 0

    def cells(self, groups: tuple[PhaseUsers, ...]) -> tuple[PhaseCell, ...]:
        """The cells of a row, one for each side."""
        if groups not in self.known:
            self.known[groups] = self._new_cells(groups)
        return self.known[groups]

    def _new_cells(self, groups: tuple[PhaseUsers, ...]) -> tuple[PhaseCell, ...]:
        """The runs' own value is used if they have one for exactly these users, and otherwise those of the groups."""
        wholes = [whole for group in groups for whole in sorted(group.wholes, key=str)]
        exact = [whole for whole in dict.fromkeys(wholes) if self._parts(whole) == set(groups)]
        measured = [whole for whole in exact if whole in self.values]
        sources = measured[:1] or groups
        unmarked = []
        for letter in self.letters:
            unmarked.append(PhaseCell(_together([self.values[group].get(letter) for group in sources])))
        baseline = unmarked[0]
        return tuple(
            self._marked(baseline, cell, letter, (*exact, *groups), wholes)
            for cell, letter in zip(unmarked, self.letters, strict=True)
        )

    def _parts(self, whole: PhaseUsers) -> set[PhaseUsers]:
        return {group for group in self.finest if whole in group.wholes}

    def _marked(
        self,
        baseline: PhaseCell,
        cell: PhaseCell,
        letter: str,
        its_users: Sequence[PhaseUsers],
        wholes: Sequence[PhaseUsers],
    ) -> PhaseCell:
        """Mark a cell by a test of its own users, or else by one of more users whose change it follows."""
        for groups in (its_users, wholes):
            keys = [(group.metric(self.metric), letter) for group in groups]
            tests = [self.changes[key] for key in keys if key in self.changes]
            candidates = [PhaseCell(cell.spread, row) for row in tests if self._follows(baseline, cell, row)]
            if marked := [candidate for candidate in candidates if candidate.mark]:
                return min(marked, key=lambda candidate: candidate.is_probable)  # a confirmed mark wins
            if any("changed" in (row.looks, row.word) for row in tests):
                break  # it only looks faster, because it answered less
        return cell


def _together(spreads: Sequence[OverSeeds | None]) -> OverSeeds | None:
    known = [spread for spread in spreads if spread]
    if not known:
        return None
    return min(known, key=lambda spread: spread.known)._replace(
        median=median(spread.median for spread in known),
        low=min(spread.low for spread in known),
        high=max(spread.high for spread in known),
    )
