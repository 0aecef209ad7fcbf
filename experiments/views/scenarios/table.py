"""The table that views show of designs under scenarios."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.survival.table import Scenario, Survival
from splitbrain.experiments.views.scenarios.rows import FaultScenario, rows_at_each_place, shown_rows
from splitbrain.experiments.views.tables.summary import with_summary
from splitbrain.experiments.views.tables.table import CALM, HarmCell, HarmRow, HarmTable


class CellsOfDesign(NamedTuple):
    """The cells of one design."""

    usual: HarmCell
    by_place: Mapping[tuple[str, str], HarmCell]  # by the names of the scenario and of the place


def scenario_table(table: Survival, columns: Sequence[CellsOfDesign]) -> HarmTable:
    """Arranges the cells of each design in rows."""
    usual = [column.usual for column in columns]
    failures = [_fault_scenario(row, columns) for row in table.failures]
    harms = HarmTable(
        designs=table.designs,
        rows=tuple(shown_rows(failures, table.short_places)),
        runs=[cell.design_cell.runs for cell in usual if cell.design_cell],
        usual=HarmRow((CALM,), tuple(usual), is_usual=True),
        rows_by_place=tuple(row for failure in failures for row in rows_at_each_place(failure)),
        sampled=sampled_text(table),
    )
    return with_summary(harms, table.runs)


def _fault_scenario(row: Scenario, columns: Sequence[CellsOfDesign]) -> FaultScenario:
    places = []
    for outcome, column in zip(row.cells, columns, strict=True):
        places.append({place.name: column.by_place[row.name, place.name] for place in outcome.places})
    return FaultScenario(
        row.name,
        row.title,
        places,
        [outcome.why_not for outcome in row.cells],
        is_sampled=any(outcome.places_in_all for outcome in row.cells),
    )


def sampled_text(table: Survival) -> str:
    """`Tried at only 4 of 20 targets: machine down, region down.`; empty if no place was left out."""
    titles_by_share: dict[str, list[str]] = {}
    for row in table.failures:
        if share := _share_tried(row, table.designs):
            titles_by_share.setdefault(share, []).append(row.title)
    return " ".join(f"Tried at only {share}: {', '.join(titles)}." for share, titles in titles_by_share.items())


def _share_tried(row: Scenario, all_designs: Sequence[str]) -> str:
    """`4 of 20 targets`, or `4 of 20 targets for raft and 4 of 9 targets for dynamo`; empty if all were tried."""
    designs_by_share: dict[str, list[str]] = {}
    for design, cell in zip(all_designs, row.cells, strict=True):
        if cell.places_in_all:
            designs_by_share.setdefault(f"{len(cell.places):,} of {cell.places_in_all:,} targets", []).append(design)
    texts = []
    for share, designs in designs_by_share.items():
        texts.append(f"{share} for {', '.join(designs)}" if len(designs) < len(all_designs) else share)
    return " and ".join(texts)
