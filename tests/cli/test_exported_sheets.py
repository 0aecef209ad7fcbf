"""`export` selects runs as `list` does, has the numbers of `compare`, and keeps texts as texts."""

import csv
from pathlib import Path

import duckdb
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.command import SMALL, refused, splitbrain, write

from splitbrain.experiments.measure.formats.csv_history import Header
from splitbrain.experiments.results.store import query
from splitbrain.experiments.results.store.setting_columns import Column, setting_columns, with_free_names

SCENARIOS = "scenarios: {calm: [], down: [{at: 1s, crash: {nodes: n1}, for: 1s}]}\n"


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("sheets")
    file, store = write(folder), folder / "runs"
    splitbrain("sweep", file, "--over", "cluster.fsync=500us,2ms", "--seeds", 2, "--jobs", 1, store=store)
    splitbrain("run", file, "--set", "cluster.nodes=5", "--set", "expect=[operations < 1]", store=store)
    other = SMALL.replace("name: small", "name: other") + SCENARIOS + "variants: {a: {}, b: {cluster.nodes: 1}}\n"
    splitbrain("run", write(folder, other), "--jobs", 1, store=store)
    return store


def exported(store, *arguments):
    out = store.parent / "out.csv"
    said = splitbrain("export", *arguments, "--to", "csv", "--out", out, store=store)
    assert said.code == 0, said
    with out.open(newline="") as file:
        rows = list(csv.DictReader(file))
    out.unlink()  # the result of one query is not replaced by that of another
    return rows


@pytest.mark.costly
@pytest.mark.parametrize("filters", [("--experiment", "small"), ("--not-ok",), ("--where", "cluster.fsync>1ms")])
@pytest.mark.parametrize("what", [("--table", "runs"), ("--table", "history"), ("--sql", "SELECT run FROM metrics")])
def test_the_filters_select_the_runs_that_list_shows(store, filters, what):
    listed = splitbrain("list", *filters, "--json", store=store).document["runs"]
    assert {row["run"] for row in exported(store, *filters, *what)} == {row["run"] for row in listed}


def test_filters_that_leave_no_run_or_too_many_are_refused(store, tmp_path):
    assert "matches" in refused(splitbrain("export", "--tag", "x", "--to", "csv", "--out", tmp_path / "x", store=store))
    assert "5 match" in refused(splitbrain("export", "--experiment", "small", "--to", "edn", store=store))
    assert splitbrain("export", "--where", "cluster.nodes=5", "--to", "edn", store=store).code == 0


def test_runs_has_the_columns_of_sql_and_then_the_settings_that_differ(store):
    rows = exported(store, "--experiment", "small", "--table", "runs")
    plain = exported(store, "--experiment", "small", "--sql", "SELECT * FROM runs")
    added = list(rows[0])[len(plain[0]) :]
    assert added == ["cluster.nodes", "cluster.fsync", "cluster.fsync_ms"]
    assert [{name: row[name] for name in plain[0]} for row in rows] == plain
    values = [tuple(row[name] for name in added) for row in rows]
    assert values == [("3", "500us", "0.5")] * 2 + [("3", "2ms", "2.0")] * 2 + [("5", "1ms", "1.0")]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "selection", [(), ("--since", "1d"), ("--experiment", "small"), ("--since", "1d", "--metric", "uptime")]
)
def test_designs_has_the_numbers_of_compare(store, selection):
    table = splitbrain("compare", *selection, "--json", store=store).document["table"]
    rows = exported(store, *selection, "--table", "designs")
    for row, expected in zip(rows, table["rows"], strict=True):
        assert (row["design"], row["outcome"]) == (expected["title"], expected["outcome"])
        for name, number in expected["values"].items():
            assert (float(row[name]) if row[name] else None) == number


@pytest.mark.costly
@pytest.mark.parametrize(
    ("condition", "counts"),
    [("seed = 1 OR cluster.fsync < 1ms", ["0", "1", "0"]), ("seed = 1 AND cluster.fsync = 2ms", ["1"])],
)
def test_designs_counts_the_runs_that_a_filter_left_out(store, condition, counts):
    selection = ("--experiment", "small", "--where", condition, "--table", "designs")
    rows = exported(store, *selection, "--sort", "cluster.nodes,cluster.fsync")
    assert [row["runs_filtered_out"] for row in rows] == counts
    said = splitbrain("export", *selection, "--to", "csv", "--out", store.parent / "out.csv", "--json", store=store)
    assert "the filters left out some runs" in said.document["warnings"][0]


def test_one_design_is_sorted_as_several_are(store):
    selection = ("--where", "cluster.nodes=5", "--table", "designs", "--sort")
    assert "messages_sent" in exported(store, *selection, "messages_sent")[0]
    out = store.parent / "none.csv"
    assert "--sort nope" in refused(splitbrain("export", *selection, "nope", "--to", "csv", "--out", out, store=store))


def test_one_design_has_a_row_with_what_it_missed(store):
    out = store.parent / "one.parquet"
    splitbrain(
        "export", "--where", "cluster.nodes=5", "--table", "designs", "--to", "parquet", "--out", out, store=store
    )
    with duckdb.connect() as connection:
        rows = connection.execute(f"SELECT runs, failures, \"fails operations < 1\" FROM '{out}'").fetchall()
    assert rows == [(1, "operations is below 1: fails", 1)]


@pytest.mark.parametrize(
    ("texts", "columns"),
    [
        (["3", None, "-5"], {"x": [3, None, -5]}),
        (["0.5", "2"], {"x": [0.5, 2]}),
        (["3.1", "3.10"], {"x": ["3.1", "'3.10"]}),
        (["5%", "default"], {"x": ["5%", "default"], "x_share": [0.05, None]}),
        (["1s..2s", "5ms"], {"x": ["1s..2s", "5ms"], "x_min_ms": [1000, 5], "x_max_ms": [2000, 5]}),
        (["1s", "5/s", "nan"], {"x": ["1s", "5/s", "nan"]}),
    ],
)
def test_a_setting_keeps_its_texts_and_has_its_amounts_as_numbers(texts, columns):
    assert {column.name: column.values for column in setting_columns("x", texts, for_sheet=True)} == columns


def test_a_setting_never_takes_the_name_of_another_column():
    assert with_free_names([Column("Faults", "VARCHAR", [])], ["faults"])[0].name == "setting.Faults"


@pytest.mark.costly
@settings(max_examples=5, deadline=None)
@given(st.lists(st.text("'=+-@\t\n;\uff1d1a,\"", min_size=1, max_size=6), min_size=1, max_size=30))
def test_no_cell_is_a_formula_and_reading_restores_each_text(tmp_path_factory, texts):
    out: Path = tmp_path_factory.mktemp("texts") / "out.csv"
    texts = [*texts, "-inf", "+1", "'=a", "a;=1+1", 'a;"=1', "a;'=1", "a\n@b", "\t\t+1", "\uff1d1", "-1"]
    query.write(out.parent, f"FROM {query.GIVEN}", out, form="csv", runs=[], given=[("=name", "VARCHAR", texts)])
    with out.open(newline="") as file:
        header, *cells = (cell for (cell,) in csv.reader(file))
    assert (header, cells[-1]) == ("'=name", "-1")
    for separator in ",;\t":
        parts = [part for row in csv.reader(out.read_text().splitlines(), delimiter=separator) for part in row]
        assert not [part for part in parts if part.startswith(tuple("=+-@\t\uff1d")) and not part[1:].isdecimal()]
    assert [Header([], ",").value("other", cell) for cell in cells] == [text.strip() or None for text in texts]


def test_headers_and_texts_in_other_types_are_guarded_too(tmp_path):
    sql = """SELECT 1 AS "a;=1", '"b;=1"'::JSON, '=1'::BLOB, ['c;=1'], {'d;=1': 1}, chr(27) || ';=1'"""
    query.write(tmp_path, sql, tmp_path / "out.csv", form="csv", runs=[])
    header, row = (tmp_path / "out.csv").read_text().splitlines()
    assert (header.startswith("a;'=1,"), row.count("'=1"), row.count("=1")) == (True, 5, 5)
