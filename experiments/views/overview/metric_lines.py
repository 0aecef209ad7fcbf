"""The metrics on the screen of `run`: the usual ones, those of the file, and the time with two leaders."""

from collections.abc import Mapping, Sequence
from statistics import median_high

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.cell import Row
from splitbrain.experiments.results.overview.metric_cells import metric_row
from splitbrain.experiments.results.overview.readings import ANSWERED, ELECTIONS, LOST, P50, STALE, USUAL
from splitbrain.experiments.results.overview.results import TWO_LEADERS, Overview, columns_of

MOST_ROWS = 6  # of a brief table
IN_HARMS = (ANSWERED, P50, STALE, LOST)  # the table of harms tells what these measure


def metric_rows(results: Overview, *, is_brief: bool = False) -> list[Row]:
    """The rows of the time with two leaders, and of the metrics that the file names.

    Args:
        is_brief: only a few of the file's, and none that repeats the table of harms.
    """
    by_name = {row.name: row for row in results.metrics}
    names = results.named if is_brief else [TWO_LEADERS, *results.named]
    rows = [by_name[name] for name in dict.fromkeys(names) if name in by_name]
    if is_brief:
        return [row for row in rows if not _is_in_harms(row)][:MOST_ROWS]
    return rows


def _is_in_harms(row: Row) -> bool:
    name = MetricName.parse(row.name)
    return name.metric in IN_HARMS and dict(name.labels).keys() <= {"op", "workload"}


def usual_rows(variants: Mapping[str, Sequence[Run]]) -> list[Row]:
    """The rows of the usual numbers, as far as the runs have them. A system without leaders has no elections.

    The time with two leaders is among them if at least half of a design's runs have any.
    """
    columns = columns_of(variants)
    has_leaders = any(run.metrics.get(ELECTIONS) for runs in columns for run in runs)
    names = [name for name in USUAL if has_leaders or name != ELECTIONS]
    if any(median_high(run.metrics.get(TWO_LEADERS, 0) for run in runs) for runs in columns if runs):
        names.append(TWO_LEADERS)
    rows = (metric_row(name, columns) for name in names)
    return [row for row in rows if any(cell.value for cell in row.cells)]
