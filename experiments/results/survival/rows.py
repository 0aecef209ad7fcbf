"""Builds the table of harms for scenarios: which places of each failure are shown, and which rows are joined.

A *failure* is a scenario with faults. It is tried at several *places*, such as the leader or each region, and the
designs may have different places. Places whose cells read the same share a row, and so do consecutive failures.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.commands import command_statements
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, at_the_start
from splitbrain.experiments.results.harms.cells.statements import untested_statement
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.harm_cells import cell_of, start_row, usual_cell
from splitbrain.experiments.results.harms.table.harm_table import CALM, HarmCell, HarmRow, HarmTable, loss_proof_of

Places: TypeAlias = Mapping[str, DesignCell]  # of one design, by name; "" if the failure has no places

LEADER = "leader"


class FaultScenario(NamedTuple):
    """A scenario with faults."""

    name: str
    title: str
    places: Sequence[Places]  # for each design; empty if it lacks the scenario
    why_not: Sequence[str]  # for each design, why it lacks the scenario
    is_sampled: bool = False  # some of its places were not tried


def table_by_failure(
    usual: Mapping[str, DesignCell],
    failures: Sequence[FaultScenario],
    place_names: Mapping[str, str],
    *,
    has_calm: bool,
) -> HarmTable:
    """The table of designs under scenarios, in the file's order. Neighbours that read the same share their rows.

    Args:
        usual: each design without faults.
        place_names: the short name of each place.
        has_calm: whether `usual` is from a scenario of its own, and so has checks.
    """
    usual_cells = list(usual.values())
    rows_by_failure = [list(_rows(failure, usual_cells, place_names)) for failure in failures]
    all_runs: list[Run] = []
    worst_starts = []
    for column, calm_cell in enumerate(usual_cells):
        design_cells = [calm_cell]
        for failure in failures:
            design_cells += failure.places[column].values()
        all_runs += [run for design_cell in design_cells for run in design_cell.runs]
        starts = [at_the_start(design_cell.runs) for design_cell in design_cells]
        worst_starts.append(max(starts, key=lambda start: start.gravity))
    return HarmTable(
        designs=tuple(usual),
        usual=HarmRow((CALM,), tuple(usual_cell(design_cell, with_checks=has_calm) for design_cell in usual_cells)),
        rows=tuple(_joined_rows(rows_by_failure)),
        start=start_row(worst_starts),
        loss_proof=loss_proof_of(all_runs),
    )


def _joined_rows(rows_by_failure: Sequence[Sequence[HarmRow]]) -> Iterator[HarmRow]:
    """The rows of all failures. Consecutive failures whose rows all read the same get one set, with all titles."""

    def wording(rows: Sequence[HarmRow]) -> object:
        return [(row.where, row.is_sampled, _statements(row.cells)) for row in rows]

    for _, alike_failures in groupby(rows_by_failure, key=wording):
        for same_rows in zip(*alike_failures, strict=True):
            titles = tuple(title for row in same_rows for title in row.titles)
            names = tuple(name for row in same_rows for name in row.names)
            yield same_rows[0]._replace(titles=titles, names=names)


def _statements(cells: Sequence[HarmCell]) -> object:
    """A key that is equal for cells that read the same."""
    return tuple(cell.statements for cell in cells)


def _rows(failure: FaultScenario, usual: Sequence[DesignCell], place_names: Mapping[str, str]) -> Iterator[HarmRow]:
    """The rows of one failure: one for each set of places whose cells read the same."""
    shown_places = _shown_places(failure)
    cells_at: dict[str, tuple[HarmCell, ...]] = {}
    places_by_statements: dict[object, list[str]] = {}
    for place in shown_places:
        cells = []
        for places, calm_cell, why_not in zip(failure.places, usual, failure.why_not, strict=True):
            design_cell = _cell_at(place, places, failure, shown_places)
            cells.append(cell_of(design_cell, calm_cell, why_not=why_not))
        cells_at[place] = tuple(cells)
        places_by_statements.setdefault(_statements(cells), []).append(place)

    is_same_everywhere = len(places_by_statements) == 1 and not failure.is_sampled
    for alike_places in places_by_statements.values():
        row = HarmRow((failure.title,), cells_at[alike_places[0]], names=(failure.name,), is_sampled=failure.is_sampled)
        if is_same_everywhere:
            yield row
        else:
            short_names = tuple(sorted(place_names.get(place, place) for place in alike_places))
            where = f"at {words.some(short_names, 'or')}"
            yield row._replace(places=tuple(alike_places), where=where, place_names=short_names)


def _shown_places(failure: FaultScenario) -> list[str]:
    """The places of all designs, in the file's order.

    A place is left out if it has the same runs as one that more designs have: `leader` may be a server of a region.
    """

    def designs_with(name: str) -> list[Places]:
        return [places for places in failure.places if name in places]

    def repeats(name: str, other: str) -> bool:
        return all(other in places and _are_same(places[name], places[other]) for places in designs_with(name))

    names = dict.fromkeys(name for places in failure.places for name in places)
    commonest_first = sorted(names, key=lambda name: (-len(designs_with(name)), name != LEADER))
    kept: list[str] = []
    for name in commonest_first:
        if not any(repeats(name, other) for other in kept):
            kept.append(name)
    # A design whose servers are all alike has one place without a name. That is shown only if there is no other.
    named = [name for name in names if name and name in kept]
    return named or kept


def _cell_at(name: str, places: Places, failure: FaultScenario, shown_places: Sequence[str]) -> DesignCell | None:
    """The result of the design with these `places` at one place; None if nothing can stand for that place.

    If the design lacks the place, the worst of its places stands in that the designs with the place don't have. So one
    design's `follower` meets another's regions that have only followers. Any place may stand in for the leader.
    """
    if name in places:
        return places[name]
    if name == LEADER:
        stand_ins = list(places.values())
    else:
        already_compared: set[str] = set()
        for other_design in failure.places:
            if name in other_design:
                already_compared.update(other_design)
        eligible = {"", *shown_places} - already_compared
        stand_ins = [design_cell for place, design_cell in places.items() if place in eligible]
    return max(stand_ins, key=lambda design_cell: design_cell.gravity, default=None)


def _are_same(design_cell: DesignCell, other: DesignCell) -> bool:
    """Whether two results have the same runs, or at least the same harms, exits and lost first files."""
    if untested_statement(design_cell) != untested_statement(other):
        return False
    if command_statements(design_cell) != command_statements(other):
        return False
    if _digests(design_cell) == _digests(other):
        return True
    effects = _effects_by_run(design_cell)
    return any(effects) and effects == _effects_by_run(other)


def _digests(design_cell: DesignCell) -> list[str]:
    """What tells each run of a result from a different run: its digest, or its id if it has none."""
    return [run_cell.summary.digest or run_cell.summary.run for run_cell in design_cell.run_cells]


def _effects_by_run(design_cell: DesignCell) -> list[tuple[object, ...]]:
    return [(*run_cell.harms, *run_cell.exits, *run_cell.first_start_losses) for run_cell in design_cell.run_cells]
