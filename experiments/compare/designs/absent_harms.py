"""Names the harms that no design has.

Such a harm has no column, so without this line a reader could think that it was not measured.
"""

from collections.abc import Sequence

from splitbrain.experiments.compare.designs.blocks import DesignHarms
from splitbrain.experiments.results.harms.table.harm_table import HarmCell
from splitbrain.experiments.results.overview.readings import ANSWERED, STALE
from splitbrain.experiments.results.store.harms import Topic

TITLES: dict[Topic, str] = {
    "failed": "no failed request",
    "outage": "no outage",
    "slow": "no slowdown",
    "stale": "no stale read",
}


def absent_harms_line(all_harms: Sequence[DesignHarms]) -> str:
    """`in every run: no outage, no stale read`; empty if each harm occurs, or if some runs can't tell."""
    cells = [cell for harms in all_harms for row in harms.table.all_rows for cell in row.cells]
    if any(_is_in_doubt(cell) for cell in cells):
        return ""
    design_cells = [cell.design_cell for cell in cells if cell.design_cell]
    occurring = {topic_harms.topic for design_cell in design_cells for topic_harms in design_cell.topics}
    if "outage" in occurring:  # those who waited for its end got slow answers
        occurring.add("slow")
    metrics = [run_cell.summary.metrics for design_cell in design_cells for run_cell in design_cell.run_cells]
    if not all(ANSWERED in of_run for of_run in metrics):
        return ""
    # A few harmed requests may be in no cell, but they are in the metrics.
    if any(of_run[ANSWERED] < 1 for of_run in metrics):
        occurring.add("failed")
    if any(of_run.get(STALE) != 0 for of_run in metrics):  # a run without the metric may have had stale reads
        occurring.add("stale")
    titles = [title for topic, title in TITLES.items() if topic not in occurring]
    return f"in every run: {', '.join(titles)}" if titles else ""


def _is_in_doubt(cell: HarmCell) -> bool:
    """Whether a harm may have gone unseen: the cell says `unknown`, or the machine ran late."""
    was_late = cell.design_cell is not None and any(run_cell.machine_late for run_cell in cell.design_cell.run_cells)
    return was_late or any(statement.aspect == "unknown" for statement in cell.statements)
