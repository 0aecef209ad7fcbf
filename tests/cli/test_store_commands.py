"""list, tag, note, sql and export: what they answer."""

import csv
from pathlib import Path
from typing import Any

import duckdb
import pytest
from support.command import Said, refused, splitbrain, write
from support.stores.made_store import made_store, make_run

from splitbrain.experiments.define.plan import PartPlan
from splitbrain.experiments.results.store.views import EXAMPLES, VIEWS

HOUR_NS = 3600 * 10**9


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return made_store(tmp_path / "runs")


@pytest.fixture(scope="module")
def real(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A store with two real runs."""
    folder = tmp_path_factory.mktemp("real")
    assert splitbrain("run", write(folder), "--repeat", 2, store=folder / "runs").code == 0
    return folder / "runs"


def numbers(said: Said) -> list[int]:
    assert said.code == 0, said
    return [int(row["run"], 16) for row in said.document["runs"]]


class TestList:
    @pytest.mark.costly
    @pytest.mark.parametrize(
        ("args", "expected"),
        [
            ([], [6, 5, 4, 3, 2, 1, 0]),
            (["--experiment", "beta"], [6, 5, 4]),
            (["--variant", "y"], [3, 1]),
            (["--fabric", "ray"], [2]),
            (["--group", "g00000001"], [6, 5, 4]),
            (["--group", "@last-group~1"], [3, 2, 1, 0]),
            (["--state", "cut off"], [6]),
            (["--state", "failed"], [5]),
            (["--ok"], [4, 3, 2, 0]),
            (["--not-ok"], [6, 5, 1]),
            (["--since", "2023-11-01"], [6, 5, 4, 3, 2, 1, 0]),
            (["--since", "1h"], []),
            (["--where", "latency_p99_ms < 20 AND experiment = 'alpha'"], [1]),
            (["--where", "params['cluster.nodes'] = '5'"], [2]),
            (["--where", "true -- a remark"], [6, 5, 4, 3, 2, 1, 0]),
            (["--sort", "latency_p99_ms"], [4, 5, 1, 3, 0, 6, 2]),
            (["--sort", "-latency_p99_ms", "--limit", "2"], [0, 3]),
            (["--sort", "seed", "--limit", "3"], [0, 1, 2]),
            (["--experiment", "alpha", "--ok", "--sort", "when"], [0, 2, 3]),
        ],
    )
    def test_filters_and_sort(self, store: Path, args: list[str], expected: list[int]) -> None:
        assert numbers(splitbrain("list", *args, "--json", store=store)) == expected

    def test_the_column_of_tags_takes_no_room_while_no_run_has_one(self, tmp_path: Path) -> None:
        make_run(tmp_path, 1)
        assert splitbrain("list", store=tmp_path).out.splitlines()[0].endswith("available")
        assert splitbrain("tag", "@last", "main", store=tmp_path).code == 0
        assert splitbrain("list", store=tmp_path).out.splitlines()[0].endswith("tags")

    def test_runs_of_a_matrix_show_their_place_in_it(self, tmp_path: Path) -> None:
        for number, batch in enumerate((1, 16)):
            system = PartPlan(name="raft", settings={"batch": batch})
            make_run(tmp_path, number, system=system, matrix={"system.raft.batch": batch}, group="g")
        lines = splitbrain("list", store=tmp_path).out.splitlines()[1:]
        assert [line.split()[3:6] for line in lines] == [["made-up", f"batch={batch}", "sim"] for batch in (16, 1)]

    def test_tags_filter_and_show(self, store: Path) -> None:
        for run, tag in (("00000001", "main"), ("00000004", "main"), ("00000004", "fast")):
            assert splitbrain("tag", run, tag, store=store).code == 0
        assert numbers(splitbrain("list", "--tag", "main", "--json", store=store)) == [4, 1]
        assert numbers(splitbrain("list", "--tag", "main", "--tag", "fast", "--json", store=store)) == [4]
        (line,) = [line for line in splitbrain("list", store=store).out.splitlines() if line.startswith("00000004")]
        assert line.endswith("fast main")

    def test_a_row_is_a_line_that_fits_80_columns(self, store: Path) -> None:
        lines = splitbrain("list", store=store).out.splitlines()
        assert len(lines) == 8
        assert max(map(len, lines)) <= 80

    def test_what_is_asked_for_in_vain_is_said(self, store: Path) -> None:
        assert "none of the 7 runs" in splitbrain("list", "--since", "1h", store=store).out

    @pytest.mark.parametrize(
        ("args", "says"),
        [
            (["--experiment", "alpa"], "did you mean alpha"),
            (["--variant", "z"], "--variant z: no run has this variant"),
            (["--since", "yesterday"], "write a time ago such as 2h"),
            (["--sort", "latency_p9_ms"], "did you mean latency_p99_ms"),
            (["--where", "nope > 3"], "nope"),
            (["--where", "1) UNION SELECT 'x' --"], "--where"),
            (["--where", ""], "--where"),
            (["--group", "nope"], "there is no such group"),
            (["faults", "--ok"], "filters, --sort and --limit are for runs"),
            (["--state", "odd"], "'odd' is not one of"),
        ],
    )
    def test_wrong_input_is_one_error(self, store: Path, args: list[str], says: str) -> None:
        assert says in refused(splitbrain("list", *args, store=store))

    def test_a_folder_that_cannot_be_read_is_told_on_standard_error(self, store: Path) -> None:
        (next(store.glob("*00000003")) / "plan.json").write_text("{")
        said = splitbrain("list", "--json", store=store)
        assert 3 not in numbers(said)
        assert "00000003/plan.json is damaged" in said.err


class TestGroups:
    def test_a_line_a_group_names_its_experiment_and_variants_and_counts_its_runs(self, store: Path) -> None:
        said = splitbrain("list", "groups", store=store)
        assert [" ".join(line.split()) for line in said.out.splitlines()[1:3]] == [
            "g00000001 2023-11-14 22:13 beta sim 1 of 3, 1 cut off, 1 failed new",
            "g00000000 2023-11-14 22:13 alpha sim, ray 3 of 4 new: x, y",
        ]
        documents = splitbrain("list", "groups", "--experiment", "alpha", "--json", store=store).document["groups"]
        assert [(one["group"], len(one["runs"]), one["ok"]) for one in documents] == [("g00000000", 4, 3)]

    @pytest.mark.parametrize("name", ["g00000000", "alpha", "@last-group~1"])
    def test_show_takes_a_group_and_an_experiment(self, store: Path, name: str) -> None:
        said = splitbrain("show", name, store=store)
        assert said.code == 0, said
        assert "3 of 4 runs ok" in said.out
        assert "splitbrain report g00000000 --open" in said.out
        document = splitbrain("show", name, "--json", store=store).document
        assert [run["variant"] for run in document["runs"]] == ["x", "y", "x", "y"]

    def test_a_group_that_is_not_over_says_which_run_is_not(self, store: Path) -> None:
        assert "run 00000006 is cut off" in splitbrain("show", "beta", store=store).out

    def test_experiments_are_compared_by_name(self, store: Path) -> None:
        sides = splitbrain("compare", "alpha", "beta", "--json", store=store).document["sides"]
        assert [side["label"] for side in sides] == ["alpha x sim", "alpha y sim", "alpha x ray", "beta sim"]


class TestMarks:
    def test_a_tag_names_its_runs_wherever_a_run_or_a_group_can_stand(self, store: Path) -> None:
        said = splitbrain("tag", "@last-group~1", "main", "v1.2", "--json", store=store)
        assert [len(run["tags"]) for run in said.document["runs"]] == [2, 2, 2, 2]
        assert splitbrain("tag", "--json", store=store).document == {"tags": {"main": 4, "v1.2": 4}}
        assert splitbrain("tag", "main", "--remove", "main", store=store).code == 0
        assert splitbrain("tag", "00000000", "only", store=store).code == 0
        assert splitbrain("show", "only", "--json", store=store).document["run"] == "00000000"
        assert splitbrain("show", "only", "--json", store=store).document["tags"] == ["only", "v1.2"]
        assert len(splitbrain("show", "v1.2", "--json", store=store).document["runs"]) == 4

    def test_a_note_is_written_shown_and_taken_off(self, store: Path) -> None:
        text = "slow disk [see] <b>ticket</b> ünïcode \x1b[31m"
        assert splitbrain("note", "00000004", text, store=store).code == 0
        assert splitbrain("note", "00000004", "--json", store=store).document["note"] == text
        assert splitbrain("list", "--json", store=store).document["runs"][2]["note"] == text
        assert splitbrain("note", "00000004", "", "--json", store=store).document["note"] == ""
        assert not (next(store.glob("*00000004")) / "marks.json").exists()

    @pytest.mark.parametrize("tag", ["", "-x", "@last", "a b", "a/b", "../x", "deadbeef", "g0000000f", "x" * 65, "ä"])
    def test_what_could_be_something_else_is_no_tag(self, store: Path, tag: str) -> None:
        assert "is not a valid tag" in refused(splitbrain("tag", "--store", store, "--", "@last", tag))

    def test_a_note_has_an_end(self, store: Path) -> None:
        assert "10,000 are allowed" in refused(splitbrain("note", "@last", "x" * 10_001, store=store))

    def test_broken_marks_say_what_to_do(self, store: Path) -> None:
        (next(store.glob("*00000004")) / "marks.json").write_text("[")
        assert "delete it" in refused(splitbrain("note", "00000004", "x", store=store))


class TestSql:
    def rows(self, store: Path, select: str) -> list[dict[str, Any]]:
        said = splitbrain("sql", select, "--json", store=store)
        assert said.code == 0, said
        rows: list[dict[str, Any]] = said.document["rows"]
        return rows

    def test_runs_has_a_row_a_run_and_a_column_a_metric(self, store: Path) -> None:
        (row,) = self.rows(store, "SELECT * FROM runs WHERE run = '00000000'")
        assert VIEWS["runs"].columns.keys() <= row.keys()
        assert (row["experiment"], row["variant"], row["seed"], row["latency_p99_ms"]) == ("alpha", "x", 0, 30.0)
        assert (row["created"], row["duration_s"], row["tags"], row["params"]) == ("2023-11-14T22:13:20", 10.0, [], {})

    def test_metrics_has_those_with_labels_too(self, store: Path) -> None:
        rows = self.rows(
            store, "SELECT metric, name, labels, value FROM metrics WHERE run = '00000004' ORDER BY metric"
        )
        assert rows == [
            {"metric": "latency_p99_ms", "name": "latency_p99_ms", "labels": "", "value": 5.0},
            {"metric": "latency_p99_ms[region=lan]", "name": "latency_p99_ms", "labels": "region=lan", "value": 6.0},
        ]

    def test_settings_are_in_the_words_of_a_file(self, store: Path) -> None:
        rows = self.rows(store, "SELECT value FROM settings WHERE run = '00000000' AND path = 'system.raft.pre_vote'")
        assert rows == [{"value": "false"}]

    @pytest.mark.costly
    @pytest.mark.parametrize("table", VIEWS)
    def test_every_table_has_the_columns_that_are_documented(self, real: Path, store: Path, table: str) -> None:
        for of in (real, store):
            described = splitbrain("sql", f"DESCRIBE {table}", "--json", store=of).document["rows"]
            told = {row["column_name"]: row["column_type"] for row in described}
            documented = {name: column.kind for name, column in VIEWS[table].columns.items()}
            assert {name: told[name] for name in documented} == documented
            assert table == "runs" or told.keys() == documented.keys()

    @pytest.mark.sampled(every=3)
    @pytest.mark.parametrize("table", VIEWS)
    def test_every_table_of_real_runs_has_rows_of_both(self, real: Path, table: str) -> None:
        (row,) = self.rows(real, f"SELECT count(*) AS n, count(DISTINCT run) AS runs FROM {table}")
        assert (row["n"] > 1, row["runs"]) == (True, 2)

    @pytest.mark.costly
    @pytest.mark.parametrize("example", EXAMPLES)
    def test_the_examples_of_the_document_are_answered(self, real: Path, example: str) -> None:
        assert isinstance(self.rows(real, example), list)

    def test_a_table_is_shown_with_its_figures(self, real: Path) -> None:
        out = splitbrain("sql", "SELECT run, seed, ok FROM runs ORDER BY seed", store=real).out
        assert [line.split()[1:] for line in out.splitlines()] == [["seed", "ok"], ["1", "true"], ["2", "true"]]
        assert "1 more of 2 rows" in splitbrain("sql", "SELECT run FROM runs", "--limit", 1, store=real).out

    def test_without_a_question_it_tells_the_tables(self, store: Path) -> None:
        assert splitbrain("sql", "--json", store=store).document["tables"].keys() == VIEWS.keys()
        assert all(example in splitbrain("sql", store=store).out for example in EXAMPLES)

    @pytest.mark.sampled(every=4)
    @pytest.mark.parametrize(
        ("select", "says"),
        [
            ("SELECT * FROM nope", "The tables are runs, metrics"),
            ("SELECT nope FROM runs", "nope"),
            ("SELEC", "syntax error"),
            ("", "one SELECT"),
            ("SELECT 1; SELECT 2", "one SELECT"),
            ("DROP TABLE runs", "one SELECT"),
            ("COPY runs TO 'FILE'", "one SELECT"),
            ("EXPLAIN ANALYZE COPY runs TO 'FILE'", "one SELECT"),
            ("ATTACH 'FILE'", "one SELECT"),
            ("INSTALL httpfs", "one SELECT"),
            ("SET enable_external_access = true", "one SELECT"),
            ("SELECT * FROM read_csv('/etc/passwd')", "the store's own tables alone"),
            ("SELECT * FROM read_text('FILE')", "the store's own tables alone"),
            ("SELECT * FROM glob('/*')", "the store's own tables alone"),
            ("SELECT * FROM 'https://example.com/x.csv'", "sql"),
            ("SELECT '\udcff'", "surrogates"),
        ],
    )
    def test_what_does_not_only_read_the_store_is_refused(
        self, store: Path, tmp_path: Path, select: str, says: str
    ) -> None:
        (tmp_path / "secret").write_text("x")
        before = sorted(tmp_path.rglob("*"))
        said = splitbrain("sql", select.replace("FILE", str(tmp_path / "secret")), store=store)
        assert said.code == 2
        assert says in said.err or says == "sql"
        assert (tmp_path / "secret").read_text() == "x"
        assert {path for path in tmp_path.rglob("*") if path.name != ".index"} == {
            path for path in before if path.name != ".index"
        }


class TestExport:
    def test_a_run_without_tables_is_told_not_left_out_silently(self, store: Path, tmp_path: Path) -> None:
        said = splitbrain("export", "@last", "--to", "csv", "--out", tmp_path / "x.csv", store=store)
        assert "is cut off" in said.err
        assert "0 rows" in said.out

    @pytest.mark.costly
    @pytest.mark.sampled(every=2)
    @pytest.mark.parametrize("table", VIEWS)
    def test_a_table_as_parquet_and_csv_has_the_same_rows(self, real: Path, tmp_path: Path, table: str) -> None:
        counts = []
        for form in ("parquet", "csv"):
            out = tmp_path / f"{table}.{form}"
            said = splitbrain("export", "--to", form, "--table", table, "--out", out, "--json", store=real)
            assert said.code == 0, said
            counts.append(said.document["rows"])
        with duckdb.connect() as connection:
            (found,) = connection.execute(
                "SELECT count(*) FROM read_parquet(?)", [str(tmp_path / f"{table}.parquet")]
            ).fetchone()
        with (tmp_path / f"{table}.csv").open(newline="") as file:
            rows = list(csv.DictReader(file))
        assert counts == [found, len(rows)]
        assert VIEWS[table].columns.keys() <= rows[0].keys()
        assert [path.name for path in tmp_path.glob(".*")] == []

    def test_of_the_runs_that_are_named_alone(self, real: Path, tmp_path: Path) -> None:
        said = splitbrain("export", "@last", "--to", "csv", "--table", "runs", "--out", tmp_path / "x.csv", store=real)
        assert "1 row in" in said.out

    def test_an_answer_to_a_question(self, real: Path, tmp_path: Path) -> None:
        sql = "SELECT seed FROM runs ORDER BY seed -- both\n;"
        said = splitbrain("export", "--to", "csv", "--sql", sql, "--out", tmp_path / "x.csv", store=real)
        assert (said.code, (tmp_path / "x.csv").read_text()) == (0, "seed\n1\n2\n")

    @pytest.mark.parametrize(
        ("args", "says"),
        [
            (["--to", "csv"], "needs a file"),
            (["--to", "csv", "--table", "nope", "--out", "OUT"], "there is runs, metrics"),
            (["--to", "csv", "--table", "runs", "--sql", "SELECT 1", "--out", "OUT"], "use only one of them"),
            (["--to", "csv", "--sql", "DROP TABLE runs", "--out", "OUT"], "one SELECT"),
            (["--to", "csv", "--sql", "SELECT nope", "--out", "OUT"], "nope"),
            (["--to", "csv", "--out", "/nope/x.csv"], "can't be written"),
            (["--to", "edn"], "one run; 0 are named"),
            (["@last", "--to", "edn", "--table", "runs"], "go with csv and parquet"),
            (["@last", "--to", "xml"], "there is edn, jsonl, csv, parquet"),
        ],
    )
    def test_wrong_input_is_one_error_and_leaves_no_file(
        self, real: Path, tmp_path: Path, args: list[str], says: str
    ) -> None:
        given = [arg.replace("OUT", str(tmp_path / "out")) for arg in args]
        assert says in refused(splitbrain("export", *given, store=real))
        assert list(tmp_path.iterdir()) == []
