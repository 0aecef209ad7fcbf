"""Exports are read by the tools that they are for, and `splitbrain check` judges them as it judges the run."""

import csv
from pathlib import Path
from typing import Any

import edn_format
import pytest
from support.command import splitbrain, write

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.formats import read_history
from splitbrain.experiments.measure.formats.writing import edn, edn_lines
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store import create


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("exported")
    assert splitbrain("run", write(folder), store=folder / "runs").code == 0
    return folder / "runs"


@pytest.mark.costly
@pytest.mark.parametrize("form", ["edn", "jsonl", "csv"])
def test_every_export_of_a_run_is_judged_as_the_run_is(store: Path, tmp_path: Path, form: str) -> None:
    out = tmp_path / f"history.{form}"
    assert splitbrain("export", "@last", "--to", form, "--out", out, store=store).code == 0
    of_run = splitbrain("check", "@last", "--model", "kv", "--json", store=store).document
    of_file = splitbrain("check", out, "--model", "kv", "--json").document
    assert of_run["ops"] > 0
    assert [of_file[name] for name in ("valid", "ops", "keys")] == [of_run[name] for name in ("valid", "ops", "keys")]


@pytest.mark.parametrize(("workload", "write_step"), [("list-append", "append"), ("rw-register", "w")])
def test_the_steps_of_transactions_are_the_keywords_that_elle_reads(
    tmp_path: Path, workload: str, write_step: str
) -> None:
    file, out = tmp_path / "steps.yaml", tmp_path / "history.edn"
    services = "services: {db: {transactions: {level: serializable}}}"
    file.write_text(f"name: steps\n{services}\nworkload: {{{workload}: {{clients: 3, keys: 2}}}}\nduration: 50ms\n")
    assert splitbrain("run", file, "--quiet", store=tmp_path / "runs").code == 0
    assert splitbrain("export", "@last", "--to", "edn", "--out", out, store=tmp_path / "runs").code == 0
    events = edn_format.loads_all(out.read_text())
    functions = {step[0] for event in events for step in event[edn_format.Keyword("value")]}
    assert functions == {edn_format.Keyword("r"), edn_format.Keyword(write_step)}

    older = tmp_path / "older.edn"
    older.write_text(out.read_text().replace("[:r ", '["r" ').replace(f"[:{write_step} ", f'["{write_step}" '))
    assert list(read_history(out).history) == list(read_history(older).history)
    assert splitbrain("check", out, "--model", workload, "--consistency", "serializable").code == 0


@pytest.mark.parametrize(
    ("function", "key", "value", "text"),
    [
        ("txn", "", (("send", "0", 1), ("poll",)), '[[:send "0" 1] [:poll]]'),
        ("txn", "k", (("w", "r", "r"),), '["k" [[:w "r" "r"]]]'),
        ("txn", "", (("two words", 1), (), "r", (1, 2)), '[["two words" 1] [] "r" [1 2]]'),
        ("txn", "", None, "nil"),
        ("write", "", (("r", 1, 2),), '[["r" 1 2]]'),
    ],
)
def test_only_the_name_of_a_step_becomes_a_keyword(function: str, key: str, value: Any, text: str) -> None:
    asked = {"process": 1, "node": 0, "workload": "w", "intended_ns": 1, "invoke_ns": 1, "return_ns": 2}
    lines = edn_lines([Operation(**asked, function=function, key=key, value=value, result=value, outcome="ok")])
    assert [f":value {text}, :time" in line for line in lines] == [True, True]


def test_a_text_stays_one_in_a_spreadsheet(store: Path, tmp_path: Path) -> None:
    cells = {"a": "=HYPERLINK(1)", "b": "-5", "c": "@x", "d": "-x", "e": "plain"}
    select = ", ".join(f"'{text}' AS {name}" for name, text in cells.items())
    out = tmp_path / "x.csv"
    said = splitbrain("export", "--to", "csv", "--sql", f"SELECT {select}, 1 AS a", "--out", out, store=store)
    assert said.code == 0, said
    with out.open(newline="") as file:
        _, row = csv.reader(file)
    assert row == ["'=HYPERLINK(1)", "-5", "'@x", "'-x", "plain", "1"]
    assert said.err.endswith("(Parquet keeps them): 3 (warning)\n")


def test_sql_gives_each_value_exactly_or_warns(store: Path) -> None:
    long = "1.234567890123456789012"
    select = f"SELECT 1 a_3, 2 a, 3 a, {2**53 + 1} b, {long} c, 0.1 d, ['nan'::DOUBLE, 'inf'] e"
    select += ", TIMESTAMP_NS '2020-01-01' f"
    said = splitbrain("sql", select, "--json", store=store)
    assert list(said.document["rows"][0].values())[:-1] == [1, 2, 3, 2**53 + 1, long, 0.1, [None, None]]
    assert said.document["omitted"] == {"non_finite": 2}
    assert ("column f is cut" in said.err, len(said.document["warnings"])) == (True, 2)


def test_parquet_warns_of_integers_that_it_may_round(store: Path, tmp_path: Path) -> None:
    select = "SELECT sum(seed) AS total, sum(seed)::BIGINT AS exact FROM runs"
    said = splitbrain("export", "--to", "parquet", "--sql", select, "--out", tmp_path / "x", "--json", store=store)
    assert [message.split()[1] for message in said.document["warnings"]] == ["total"]


def test_a_run_in_another_store_is_refused_instead_of_giving_no_rows(store: Path, tmp_path: Path) -> None:
    run = find_run(store, "@last").path
    said = splitbrain("export", run, "--to", "csv", "--out", tmp_path / "x.csv", store=tmp_path)
    assert (said.code, f"add --store {store}" in said.err) == (2, True)


def test_a_run_without_tables_is_named(store: Path, tmp_path: Path) -> None:
    with create(tmp_path / "runs", find_run(store, "@last").plan, group="killed"):
        pass
    for command in (("sql", "FROM history"), ("export", "--to", "csv", "--out", tmp_path / "x.csv")):
        said = splitbrain(*command, "--json", store=tmp_path / "runs")
        (message,) = said.document["warnings"]
        assert (said.code, "is cut off" in message, message in said.err) == (0, True, True)


def test_a_history_of_several_workloads_says_that_it_mixes_them(tmp_path: Path) -> None:
    file = """{name: two, system: database, cluster: {nodes: 1}, duration: 50ms,
        workload: [{name: x, register: {clients: 1}}, {name: y, register: {clients: 1}}]}"""
    splitbrain("run", write(tmp_path, file), store=tmp_path / "runs")
    assert "2 workloads are mixed" in splitbrain("export", "@last", "--to", "edn", store=tmp_path / "runs").err


def test_jepsens_tools_find_keys_in_the_values() -> None:
    asked = {"process": 1, "node": 0, "workload": "w", "key": "k", "intended_ns": 1, "invoke_ns": 1, "return_ns": 2}
    lines = edn_lines([Operation(**asked, function="read", value=None, result=5, outcome="ok")])
    assert [line[line.index(":value") : line.index(", :time")] for line in lines] == [
        ':value ["k" nil]',
        ':value ["k" 5]',
    ]


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (float("inf"), "##Inf"),
        (float("-inf"), "##-Inf"),
        (float("nan"), "##NaN"),
        ("\x1b[2J", r'"\u001b[2J"'),
        ((True, None, {"a": 1}), '[true nil {"a" 1}]'),
    ],
)
def test_values_as_edn_has_them(value: object, text: str) -> None:
    assert edn(value) == text
