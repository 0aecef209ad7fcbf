"""Stores as people name, copy and damage them: the same answers, or a word on what is missing."""

import re
import shutil
import tempfile
from pathlib import Path

import pytest
from support.command import Said, splitbrain, write

from splitbrain import experiments
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import small_connection
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.tables import EVENTS, HISTORY, write_rows

COUNTED = "SELECT seed, node, count(*) AS n FROM history JOIN runs USING (run) GROUP BY ALL ORDER BY ALL"


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A store with three runs, by seeds 1 to 3."""
    folder = tmp_path_factory.mktemp("made")
    assert splitbrain("run", write(folder), "--repeat", 3, store=folder / "runs").code == 0
    return folder / "runs"


@pytest.fixture
def store(made: Path, tmp_path: Path) -> Path:
    """A copy that may be damaged."""
    return Path(shutil.copytree(made, tmp_path / "runs"))


def folders(store: Path) -> list[Path]:
    """The runs' folders, by their seeds."""
    return sorted((path.parent for path in store.glob("*/plan.json")), key=lambda path: open_run(path).plan.seed)


def answered(said: Said) -> Said:
    assert said.code == 0, said
    return said


@pytest.mark.costly
@pytest.mark.parametrize("name", ["node=3", "run=1/kind=x", "a*", "a?", "[ab]", "it's [x]*?"])
@pytest.mark.sampled(every=4)
def test_a_store_may_have_any_name_and_stands_beside_any_other(made: Path, tmp_path: Path, name: str) -> None:
    """DuckDB takes `node=3` for a column, and `*` for whatever is there."""
    shutil.copytree(made, tmp_path / "ab")
    store = Path(shutil.copytree(made, tmp_path / name))
    asked = answered(splitbrain("sql", COUNTED, "--json", store=store))
    assert (asked.document, asked.err) == (splitbrain("sql", COUNTED, "--json", store=made).document, "")
    assert answered(splitbrain("check", "@last", "--json", store=store)).document["ok"] is True
    out = tmp_path / "x.csv"
    answered(splitbrain("export", "@last", "--to", "csv", "--out", out, store=store))
    lines = out.read_text().splitlines()
    answered(splitbrain("export", "@last", "--to", "csv", "--out", out, store=made))
    assert lines == out.read_text().splitlines()
    answered(splitbrain("prometheus", "@last", "--out", tmp_path / "x.om", store=store))


def test_a_long_record_keeps_its_columns_in_a_folder_that_looks_like_one(tmp_path: Path) -> None:
    path = tmp_path / "node=3" / "x.parquet"
    path.parent.mkdir()
    write_rows(path, [{"node": node} for node in range(3)])
    with small_connection() as connection:
        assert connection.execute(f"SELECT node FROM {parquet.FILE}", [parquet.exactly(path)]).fetchall() == [
            (0,), (1,), (2,),
        ]  # fmt: skip


def test_no_parquet_file_is_read_in_another_way() -> None:
    root = Path(experiments.__path__[0]).resolve()
    for path in root.rglob("*.py"):
        for call in re.findall(r"read_parquet\([^\n]*\n?[^\n]*", path.read_text()):
            assert "hive_partitioning" in call or "batch_size" in call, path  # the latter is arro3's, not DuckDB's


@pytest.mark.parametrize("file", [HISTORY, EVENTS])
def test_a_run_whose_record_is_lost_is_not_one_without_operations(store: Path, file: str) -> None:
    path = folders(store)[0] / file
    path.unlink()
    for command in ("check", "report"):
        said = splitbrain(command, path.parent, store=store)
        assert (said.code, said.out) == (2, "")
        assert f"{path} is damaged: it is missing" in said.err


class TestWhatCannotBeRead:
    """One bad run among many: `sql` answers for the others, says what it leaves out, and exits with 2."""

    def seeds(self, store: Path, table: str, says: str) -> list[int]:
        select = f"SELECT DISTINCT seed FROM {table} JOIN runs USING (run) ORDER BY seed"
        said = splitbrain("sql", select, "--json", store=store)
        assert (said.code, len(said.document["left_out"])) == (2, 1)
        assert says in said.err
        assert said.err.count("\n") == 1
        return [row["seed"] for row in said.document["rows"]]

    def test_a_file_that_was_cut(self, store: Path) -> None:
        path = folders(store)[0] / HISTORY
        path.write_bytes(path.read_bytes()[:1000])
        assert self.seeds(store, "history", f"left out: {path} is damaged") == [2, 3]

    def test_a_file_with_spoiled_values(self, store: Path) -> None:
        """Its end is whole, so that this shows only when rows are read."""
        path = folders(store)[1] / EVENTS
        data = bytearray(path.read_bytes())
        data[4:1000] = b"\xff" * 996
        path.write_bytes(data)
        select = "SELECT run, max(time_ns) FROM events GROUP BY run"
        said = splitbrain("sql", select, "--json", store=store)
        assert (said.code, len(said.document["rows"])) == (2, 2)
        assert f"left out: {path} is damaged" in said.err

    def test_a_file_that_is_gone(self, store: Path) -> None:
        path = folders(store)[0] / HISTORY
        path.unlink()
        assert self.seeds(store, "history", f"left out: {path} is damaged: it is missing") == [2, 3]

    def test_a_summary_that_is_none(self, store: Path) -> None:
        path = folders(store)[0] / "summary.json"
        path.write_text("{")
        assert self.seeds(store, "verdicts", str(path.parent)) == [2, 3]

    def test_a_mistake_in_the_question_is_no_file_s_fault(self, store: Path) -> None:
        said = splitbrain("sql", "SELECT CAST(value AS INTEGER) FROM history", store=store)
        assert said.code == 2
        assert "Conversion Error" in said.err


def test_a_run_that_was_copied_in_its_store_is_a_run_of_its_own(store: Path) -> None:
    original = folders(store)[0]
    shutil.copytree(original, original.with_name(f"{original.name}-copy"))
    said = answered(splitbrain("sql", "SELECT run, count(*) AS n FROM history GROUP BY ALL", "--json", store=store))
    counts = {row["run"]: row["n"] for row in said.document["rows"]}
    assert len(counts) == 4
    assert counts[f"{original.name}-copy"] == counts[original.name.rpartition("-")[2]]
    assert f"called by their folders: {original.name}-copy" in said.err


def test_the_folder_for_drafts_may_have_any_name(store: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    drafts = tmp_path / "it's a=b *"
    drafts.mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(drafts))
    answered(splitbrain("report", "@last", store=store))


def test_a_page_shows_the_file_as_it_was_read(tmp_path: Path) -> None:
    """An editor may save it in UTF-16."""
    path = write(tmp_path)
    path.write_bytes(path.read_text().encode("utf-16"))
    answered(splitbrain("run", path, store=tmp_path / "runs"))
    answered(splitbrain("report", "@last", "-o", tmp_path / "x.html", store=tmp_path / "runs"))
    assert "description: One crash." in (tmp_path / "x.html").read_text()
