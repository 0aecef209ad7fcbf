"""The rows of one metric in one phase. Functions and regions share a row if they are alike on every side."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.by_phase.user_cells import Changes, Groups, PhaseCell, PhaseCells, Spreads
from splitbrain.experiments.compare.by_phase.users import PhaseUsers, users_text
from splitbrain.experiments.results.alike import merged_rows
from splitbrain.experiments.text.lists import listed


class PhaseRow(NamedTuple):
    """Users who are served alike."""

    title: str  # such as `reads from eu-west-1`
    cells: tuple[PhaseCell, ...]  # one for each side


def user_rows(metric: str, spreads: Spreads, letters: Sequence[str], changes: Changes) -> tuple[PhaseRow, ...]:
    """A row for each set of users that differs from the others. `spreads` must not be empty.

    If only one of three regions is slow, the rows are `users in eu-west-1` and `users in other regions`.
    """
    cells = PhaseCells(metric, spreads, letters, changes)
    everyone = cells.smallest_groups

    # Merge the functions of each region, and then the regions that have the same functions.
    rows: list[Groups] = [(group,) for group in everyone]
    rows = merged_rows(rows, key=_regions, are_alike=cells.are_alike)
    rows = merged_rows(rows, key=lambda row: _named_functions(row, everyone), are_alike=cells.are_alike)

    rows_by_functions: dict[tuple[str, ...], list[Groups]] = {}
    for row in rows:
        rows_by_functions.setdefault(_named_functions(row, everyone), []).append(row)
    titled = []
    for functions, rows_of_functions in sorted(rows_by_functions.items()):
        *smaller, largest = sorted(rows_of_functions, key=len)
        for row in smaller:
            titled.append(PhaseRow(users_text(_regions_text(row, everyone), functions), cells.of(row)))
        regions = _regions_text(largest, everyone)
        covers_all_regions = sum(map(len, rows_of_functions)) == _count_with(functions, everyone)
        if smaller and covers_all_regions and len(_regions(largest)) > 1:
            regions = "other regions"
        titled.append(PhaseRow(users_text(regions, functions), cells.of(largest)))
    return tuple(titled)


def _regions(row: Groups) -> list[str | None]:
    return list(dict.fromkeys(group.region for group in row))


def _named_functions(row: Groups, everyone: Sequence[PhaseUsers]) -> tuple[str, ...]:
    """The functions that a row's title names: none if the row has all that are called in its regions."""
    regions = _regions(row)
    if len(row) == sum(group.region in regions for group in everyone):
        return ()
    return tuple(sorted({str(group.function) for group in row}))


def _regions_text(row: Groups, everyone: Sequence[PhaseUsers]) -> str:
    """The regions that a row's title names: none if the row has all in which its functions are called."""
    if len(row) == _count_with(_named_functions(row, everyone), everyone):
        return ""
    return listed([str(region) for region in _regions(row)], most=2)


def _count_with(functions: Sequence[str], groups: Sequence[PhaseUsers]) -> int:
    """How many of the groups call one of the named functions; all, if none is named."""
    if not functions:
        return len(groups)
    return sum(group.function in functions for group in groups)
