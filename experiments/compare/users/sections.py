"""Arranges the cells of all sides for display: a section for a measure in a period, a row for users who fare alike.

A *crowd* is one or more groups of users; `crowds.py` decides which share a row.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from itertools import product

from splitbrain.experiments.compare.answer.minority import Minority, minority_of
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import BASELINE, Matched
from splitbrain.experiments.compare.users.cell_values import Cell, Crowd, UserGroup
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.crowds import alike_crowds, crowd_title
from splitbrain.experiments.compare.users.measures import (
    DOWNTIME,
    LATENCY_PERCENTILES,
    MEASURES,
    MEDIAN,
    SERVED,
    STALE,
    Measure,
    quoted_measure,
)
from splitbrain.experiments.compare.users.periods import Period
from splitbrain.experiments.compare.users.user_changes import CellChange, Section, UserRow
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.store import StoredRun

Changes = Mapping[str, Mapping[Cell, CellChange]]  # by the letter of the side


def sections_of(cells: Cells, changes: Changes, matched: Mapping[str, Matched]) -> Iterator[Section]:
    """The sections with a change, and those of the usual waits and of the share served in each fault.

    The baseline and each side in `matched` get a column. It is empty if `cells` lacks that side.
    """
    changed: set[tuple[Measure, Period]] = set()
    for side_changes in changes.values():
        changed.update((cell.measure, cell.period) for cell in side_changes)
    before_faults = next((period for period in cells.periods if "before" in period.stages), cells.whole_run)
    plans = [run.plan for run in cells.runs]
    for period, measure in product(cells.periods, MEASURES):
        is_main = (measure is MEDIAN and period is before_faults) or (measure is SERVED and "during" in period.stages)
        if not is_main and (measure, period) not in changed:
            continue
        if rows := _rows(cells, measure, period, changes=changes, matched=matched):
            yield Section(
                measure_name=measure.name,
                title=f"{with_margin(measure.title, measure.metric, plans)} {period.title or 'in the whole run'}",
                when=period.title,
                phase=period.phase,
                seconds=period.seconds,
                is_joined=period.is_joined,
                is_main=is_main,
                rows=rows,
            )


def _rows(
    cells: Cells, measure: Measure, period: Period, *, changes: Changes, matched: Mapping[str, Matched]
) -> tuple[UserRow, ...]:
    """The rows of one section. Titles and shares come last, since they depend on which groups were joined."""
    columns = {letter: cells.sides.get(letter, ()) for letter in (BASELINE, *matched)}

    @cache
    def untitled_row(crowd: Crowd) -> UserRow:
        cell = Cell(measure, crowd, period)
        spreads = tuple(cells.spread(cell, runs) for runs in columns.values())
        surest = tuple(_surest_change(cell, changes.get(letter, {})) for letter in columns)
        return UserRow(title="", share=0.0, spreads=spreads, changes=surest)

    groups = [users for users in cells.smallest_groups(measure) if any(untitled_row((users,)).spreads)]
    if measure is STALE:  # only functions that are stale somewhere get a row, so that writes have none
        stale_activities = {users.activity for users in groups if _is_above_zero(untitled_row((users,)))}
        groups = [users for users in groups if users.activity in stale_activities]

    rows = []
    for crowd in alike_crowds(groups, measure, untitled_row):
        row = untitled_row(crowd)
        if any(row.changes):  # a sentence on a change needs more values
            cell = Cell(measure, crowd, period)
            minorities = []
            for letter, change in zip(columns, row.changes, strict=True):
                minorities.append(_minority(cells, cell, matched[letter]) if change else None)
            row = row._replace(quoted=_quoted_spreads(cells, cell, columns.values()), minorities=tuple(minorities))
        rows.append(row._replace(title=crowd_title(crowd, groups), share=_share(crowd, cells)))
    return tuple(rows)


def _is_above_zero(row: UserRow) -> bool:
    return any(spread and spread.high for spread in row.spreads)


def _surest_change(cell: Cell, changes: Mapping[Cell, CellChange]) -> CellChange | None:
    """The surest change of any group in a cell's crowd, and among equally sure ones the largest."""
    cells_of_groups = [cell._replace(crowd=(users,)) for users in cell.crowd]
    found = [changes[of_group] for of_group in cells_of_groups if of_group in changes]
    return max(found, key=lambda change: (change.certainty, abs(change.levels)), default=None)


def _quoted_spreads(cells: Cells, cell: Cell, sides: Iterable[Sequence[StoredRun]]) -> tuple[OverSeeds | None, ...]:
    return tuple(cells.with_lag_bound(over_seeds(_quoted_values(cells, cell, runs)), cell, runs) for runs in sides)


def _quoted_values(cells: Cells, cell: Cell, runs: Sequence[StoredRun]) -> list[float | None]:
    """Each run's value of the `quoted_measure`. A latency is quoted for the answered requests."""
    if cell.measure in LATENCY_PERCENTILES:
        return cells.answered_latencies_ms(cell, runs)
    return cells.values(cell._replace(measure=quoted_measure(cell.measure)), runs)


def _minority(cells: Cells, cell: Cell, pair: Matched) -> Minority | None:
    """The seeds that a cell's change rests on, if they are few."""
    a, b = (_quoted_values(cells, cell, runs) for runs in (pair.a, pair.b))
    values = BySeed(pair).reduce(a, b, method="differences").values
    measure = quoted_measure(cell.measure)
    return minority_of(values, measure.level, least=measure.least)


def _share(crowd: Crowd, cells: Cells) -> float:
    """A crowd's share of its workload's requests, in the whole runs of all sides."""
    everyone = (UserGroup(None, crowd[0].workload, None),)
    # A cell needs a measure, but the count of its requests is the same for any.
    of_crowd = cells.request_count(Cell(DOWNTIME, crowd, cells.whole_run), cells.runs)
    total = cells.request_count(Cell(DOWNTIME, everyone, cells.whole_run), cells.runs)
    return of_crowd / max(1, total)
