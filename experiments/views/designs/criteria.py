"""What the table of designs can be sorted by: its columns, the settings, and any metric of its runs.

A *criterion* is one such thing. The *drawing* is the table as people see it, a `Block` that `whole_runs` makes. It has
some columns that the table lacks, such as those of the worst seeds.

In the drawing, a *group* is the columns under one title, and each of them has a *head* below that title:

       worst seed        the title of the group
     p50       p99       the heads of its two columns; the *heading* of the second is `worst seed: p99`
    12 ms    340 ms

A group's *forms* are itself and the narrower groups that take its place on a narrow screen.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.compare.designs.best import favours_fewer_answers, with_best
from splitbrain.experiments.compare.designs.columns import metric_column
from splitbrain.experiments.compare.designs.rows import BASELINE_OUTCOME, DesignRow, runs_in
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.designs.values import DesignColumn
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.sides.settings import LACKING
from splitbrain.experiments.compare.sides.setups import setup_of_design
from splitbrain.experiments.define.spec.amounts import natural_order
from splitbrain.experiments.measure.metric_name import same_metric
from splitbrain.experiments.results.overview.readings import ANSWERED, P50, P99
from splitbrain.experiments.results.store.listed_plans import no_such_name
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.blocks.block import Block, Column, Group
from splitbrain.experiments.views.designs.whole_runs import OUTCOME, WORST_SEED

# The best outcome sorts first.
OUTCOME_RANKS = {"better": 0, "trade": 1, BASELINE_OUTCOME: 2, "undecided": 4, "worse": 5}
LIKE_BASELINE = 3  # the rank of any other outcome, between `baseline` and `undecided`
ALIASES = {
    "available": ANSWERED,
    "p50": P50,
    "p99": P99,
    "created": "when",
    "created_ns": "when",
    "started": "when",
    "on": "fabric",
    "ok": "result",
}
"""Names that work whatever the titles are. Most are those of the command `list`."""

TITLE_SYNONYMS = {
    "slowest answer": "max latency",
    "time served": "availability",
    "usual latency": "latency without faults",
    "usual throughput": "throughput without faults",
    "doubled": "duplicated",
}
"""Words that scripts may use in a title, each with the word that the table shows."""


class Criterion(NamedTuple):
    """A value for each row of the table to sort by."""

    name: str  # for `--sort`
    title: str
    values: Sequence[Any]  # comparable with each other; None where a row has none
    is_higher_better: bool = False
    favours_fewer_answers: bool = False  # whether a design can look good in it by answering few requests
    column: DesignColumn | None = None  # the column that shows the values, if there is one


class _SortKey(NamedTuple):
    """Sorts the values of a column. Of equal numbers, a failure or a mere lower bound counts as the larger."""

    number: float
    is_bad: bool
    is_bound: bool


class _ResultCounts(NamedTuple):
    """Sorts rows by their checks or expectations: by how many fail, and then by how many have no known result."""

    failing: int
    unknown: int


def criteria_of(table: DesignTable, drawn: Block) -> dict[str, Criterion]:
    """The criteria of a table and of its drawing, by each word that `--sort` takes for them.

    If two claim the same word, a name wins over a title, and a title over a heading in the drawing.
    """
    of_table = [_of_column(column) for column in table.columns]
    of_table += [_of_setting(setting.path, setting.title, setting.values) for setting in table.settings]
    of_table += [*_of_results(table), *_of_list_command(table.rows)]
    criteria: dict[str, Criterion] = {}
    for criterion in of_table:
        criteria.setdefault(criterion.name, criterion)
    for criterion in of_table:
        criteria.setdefault(criterion.title, criterion)
    for heading, criterion in _of_drawing(table, drawn):
        criteria.setdefault(heading, criterion)
    return criteria


def find_criterion(name: str, table: DesignTable, criteria: Mapping[str, Criterion]) -> Criterion:
    """The criterion that a user means by a name. Raises BadRequest if there is none.

    In this order, it is one of the `criteria`, another spelling of one, a metric of the runs, or a setting's path.
    """
    if name in criteria:
        return criteria[name]
    for synonym, shown in TITLE_SYNONYMS.items():
        if (title := name.replace(synonym, shown)) in criteria:
            return criteria[title]
    metrics = metric_names(runs_in(table.rows))
    meant = same_metric(name, metrics) or ALIASES.get(name, name)
    if meant in criteria:
        return criteria[meant]
    if meant in metrics:
        return _of_column(with_best(metric_column(meant, table.rows), table.rows))
    settings_by_row = [setup_of_design(row.runs).settings for row in table.rows]
    paths = dict.fromkeys(path for settings in settings_by_row for path in settings)
    if name in paths:
        return _of_setting(name, name, [settings.get(name, LACKING) for settings in settings_by_row])
    raise BadRequest(f"--sort {name}: {no_such_name(name, dict.fromkeys((*criteria, *metrics)), paths)}")


def criterion_of_heading(group: Group, column: Column, criteria: Mapping[str, Criterion]) -> Criterion:
    """What a click on the heading of a drawn column sorts by."""
    name = column.name or group.name
    if not column.head and name in criteria:
        return criteria[name]
    return criteria[_heading(group, column)]


def _heading(group: Group, column: Column) -> str:
    """The heading of a drawn column, as in Markdown: `worst seed: p99`."""
    return f"{group.title}: {column.head}" if column.head else group.title


def _of_column(column: DesignColumn) -> Criterion:
    keys = []
    for value in column.values:
        number = value.exported_number
        keys.append(None if number is None else _SortKey(number, is_bad=value.is_bad, is_bound=value.is_bound))
    return Criterion(
        column.name,
        column.title,
        keys,
        is_higher_better=column.better == "higher",
        favours_fewer_answers=favours_fewer_answers(column),
        column=column,
    )


def _of_setting(path: str, title: str, texts: Sequence[str]) -> Criterion:
    return Criterion(path, title, [None if text == LACKING else natural_order(text) for text in texts])


def _of_results(table: DesignTable) -> Iterator[Criterion]:
    """The criteria `outcome`, `checks` and `expectations`."""
    yield Criterion(OUTCOME, OUTCOME, [OUTCOME_RANKS.get(row.outcome, LIKE_BASELINE) for row in table.rows])
    for kind in ("check", "expectation"):
        counts = []
        for index in range(len(table.rows)):
            values = [column.values[index] for column in table.columns if column.kind == kind]
            failing = sum(value.is_bad for value in values)
            unknown = sum(value.number is None for value in values)
            counts.append(_ResultCounts(failing, unknown))
        yield Criterion(f"{kind}s", f"{kind}s", counts)


def _of_list_command(rows: Sequence[DesignRow]) -> Iterator[Criterion]:
    """The columns of the command `list` that mean something for a design."""
    values_by_name: dict[str, Sequence[Any]] = {
        "name": [row.usual_index for row in rows],
        "when": [min(run.origin.created_ns for run in row.runs) for row in rows],
        "experiment": [row.runs[0].plan.experiment for row in rows],
        "variant": [row.runs[0].plan.variant for row in rows],
        "fabric": [row.runs[0].plan.fabric for row in rows],
        "seed": [min(run.plan.seed for run in row.runs) for row in rows],
        "result": [all(run.summary and run.summary.ok for run in row.runs) for row in rows],
    }
    for name, values in values_by_name.items():
        yield Criterion(name, name, values)


def _of_drawing(table: DesignTable, drawn: Block) -> Iterator[tuple[str, Criterion]]:
    """Each column that the drawing has at any width, with its heading."""
    by_name = {column.name: column for column in table.columns}
    for group in drawn.groups:
        for form in group.forms:
            for column in form.columns:
                yield _heading(form, column), _of_drawn_column(form, column, source=by_name.get(column.name))


def _of_drawn_column(group: Group, column: Column, source: DesignColumn | None) -> Criterion:
    """`source` is the table's column that the drawn one shows; None if only the drawing has it."""
    heading = _heading(group, column)
    numbers = [entry.number for entry in column.entries]
    if source is None:
        return Criterion(heading, heading, numbers)
    if group.name != WORST_SEED:
        return _of_column(source)
    # A worst seed is blank if it is much like the median, so such a row is sorted by its median.
    numbers = [median if worst is None else worst for worst, median in zip(numbers, source.numbers, strict=True)]
    return _of_column(source)._replace(name=heading, title=heading, values=numbers)
