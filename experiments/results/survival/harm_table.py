"""The table of harms that views show of designs under scenarios."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, before_faults, without_faults
from splitbrain.experiments.results.harms.table.harm_table import HarmTable
from splitbrain.experiments.results.survival.rows import FaultScenario, table_by_failure
from splitbrain.experiments.results.survival.table import Scenario, Survival


def harm_table(table: Survival) -> HarmTable:
    """The harms of each design under each failure, and without any."""
    usual = {design: _usual_result(table, column) for column, design in enumerate(table.designs)}
    failures = [_fault_scenario(row) for row in table.failures]
    harms = table_by_failure(usual, failures, table.short_places, has_calm=table.calm is not None)
    return harms._replace(sampled=_sampled(table))


def _usual_result(table: Survival, column: int) -> DesignCell:
    """A design without faults. One without a calm run is shown as it was before its first failure."""
    first_row = next(row for row in table.rows if row.cells[column].places)
    runs = first_row.cells[column].places[0].runs
    return without_faults(runs) if first_row is table.calm else before_faults(runs)


def _fault_scenario(row: Scenario) -> FaultScenario:
    return FaultScenario(
        row.name,
        row.title,
        [cell.results_by_place for cell in row.cells],
        [cell.why_not for cell in row.cells],
        is_sampled=any(cell.places_in_all for cell in row.cells),
    )


def _sampled(table: Survival) -> str:
    """`Tried at only 4 of 20 places: machine down, region down.`; empty if no place was left out."""
    titles_by_share: dict[str, list[str]] = {}
    for row in table.failures:
        if share := _share_tried(row, table.designs):
            titles_by_share.setdefault(share, []).append(row.title)
    return " ".join(f"Tried at only {share}: {', '.join(titles)}." for share, titles in titles_by_share.items())


def _share_tried(row: Scenario, all_designs: Sequence[str]) -> str:
    """`4 of 20 places`, or `4 of 20 places for raft and 4 of 9 places for dynamo`; empty if all were tried."""
    designs_by_share: dict[str, list[str]] = {}
    for design, cell in zip(all_designs, row.cells, strict=True):
        if cell.places_in_all:
            designs_by_share.setdefault(f"{len(cell.places):,} of {cell.places_in_all:,} places", []).append(design)
    texts = []
    for share, designs in designs_by_share.items():
        texts.append(f"{share} for {', '.join(designs)}" if len(designs) < len(all_designs) else share)
    return " and ".join(texts)
