"""`explain` knows each title of a column. The titles come from the code that makes the tables."""

import ast
from collections.abc import Iterator
from importlib import import_module
from itertools import product
from pathlib import Path

import pytest
from support.command import splitbrain

from splitbrain import experiments
from splitbrain.experiments.compare.designs.columns import SHORT_TITLES
from splitbrain.experiments.compare.users.measures import MEASURES
from splitbrain.experiments.compare.words import CHANGE_HEADS
from splitbrain.experiments.measure.metric_titles import title_of, title_with_unit
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.views.reference import column_titles

ROOT = Path(experiments.__file__).parent
FOLDERS = ("views/blocks", "views/designs", "compare/designs", "cli", "tools/ui/table")
# The calls that make a column, each with the index of its title among the arguments.
MAKERS = {"single_column": 1, "Group": 1, "DesignColumn": 1, "worst_case_column": 1, "heading": 1}
# Examples for the variable parts of titles.
PARTS = {
    "item": ["write"],
    "example.item": ["record"],
    "loss.item": ["order"],
    "example.kind": ["lost", "doubled"],
    "loss.fate": ["lost", "duplicated", "overwritten"],
    "service": ["db"],
    "check": ["linearizable"],
    "noun": ["check", "expectation"],
    "only.head": ["linearizable"],
}


def texts_of(node: ast.expr, function: ast.AST, tree: ast.Module, constants: dict) -> list[str]:
    """The texts that an expression can give. None for one that only passes on a title from elsewhere."""

    def texts(inner: ast.expr) -> list[str]:
        return texts_of(inner, function, tree, constants)

    match node:
        case _ if ast.unparse(node) in PARTS:
            return PARTS[ast.unparse(node)]
        case ast.Constant(value=str(text)):
            return [text]
        case ast.IfExp():
            return texts(node.body) + texts(node.orelse)
        case ast.JoinedStr():
            return ["".join(parts) for parts in product(*map(texts, node.values))]
        case ast.FormattedValue():
            return texts(node.value)
        case ast.Name(id=name) if isinstance(constants.get(name), str):
            return [constants[name]]
        case ast.Name(id=name):
            assignments = [one for one in ast.walk(function) if isinstance(one, ast.Assign)]
            return [text for one in assignments if ast.unparse(one.targets[0]) == name for text in texts(one.value)]
        case ast.Call(func=ast.Name(id=name)) if name.endswith("_title"):
            called = [one for one in tree.body if isinstance(one, ast.FunctionDef) and one.name == name]
            returned = [one.value for body in called for one in ast.walk(body) if isinstance(one, ast.Return)]
            return [text for value in returned for text in texts(value)]
    return []


def titles_in(path: Path) -> Iterator[str]:
    makers = MAKERS | {"Column": 1} if path.name == "list_columns.py" else MAKERS
    source = path.read_text()
    if not any(f"{maker}(" in source for maker in makers):
        return
    tree = ast.parse(source)
    module = import_module(".".join((experiments.__name__, *path.relative_to(ROOT).with_suffix("").parts)))
    for function in tree.body:
        for call in ast.walk(function):
            if isinstance(call, ast.Call) and len(call.args) > (index := makers.get(ast.unparse(call.func), 99)):
                yield from texts_of(call.args[index], function, tree, vars(module))


def unknown(titles):
    return sorted(title for title in set(titles) if not column_titles.find(title))


@pytest.mark.costly
def test_each_title_that_the_code_gives_a_column_is_explained():
    titles = {title for folder in FOLDERS for path in (ROOT / folder).rglob("*.py") for title in titles_in(path)}
    assert {"total outage", "failed deliveries", "records overwritten", "lowest availability", "worst seed"} <= titles
    assert unknown(titles) == []


def test_each_title_in_the_data_of_tables_is_explained():
    titles = [*SHORT_TITLES.values(), *CHANGE_HEADS]
    titles += [measure.title for measure in MEASURES]
    titles += [
        statistic_name(5),
        "not tested or not done",
        "lowest availability",
        "latency without faults",
        "throughput without faults",
        "fails linearizable",
        "nodes/fsync",
        "p99",
        "max latency",
        "slowest delivery",
    ]
    assert unknown(titles) == []


@pytest.mark.parametrize("name", [*list(METRICS)[::12], "downtime_ms", "latency_p99_9_ms"])
def test_each_form_of_a_metrics_title_gives_the_metric(name):
    title = with_margin(title_of(name), name, [])
    forms = (title, title_with_unit(name), f"{title} without a fault", title_of(f"{name}[op=read]"), f"{name}[op=read]")
    for form in forms:
        assert name in [entry.name for entry in column_titles.find(form)], form


@pytest.mark.parametrize(
    ("title", "name"),
    [
        ("total outage", "no_answers_ms"),
        ("on time", "percentage-on-time"),
        ("election timeout", "election_timeout"),
    ],
)
def test_a_title_needs_no_quotes(title, name):
    assert splitbrain("explain", *title.split(), "--json").document["terms"][0]["name"] == name


@pytest.mark.parametrize("title", ["total outage", "longest_outage_ms", "downtime_ms", "no_answers_ms"])
def test_each_value_of_outages_says_how_the_three_differ(title):
    paragraph = column_titles.find(title)[-1].paragraph
    heads = [line.split("|")[1].strip() for line in paragraph.splitlines()[4:]]
    assert heads == ["no_answers_ms", "longest_outage_ms", "downtime_ms"]


@pytest.mark.parametrize("term", ["seed", "expectation"])
def test_a_column_does_not_hide_the_term_whose_plural_it_is(term):
    entries = column_titles.find(f"{term}s")
    assert (entries[0].name, entries[-1].kind) == (term, "column")
