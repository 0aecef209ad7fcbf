"""What is written as Parquet without DuckDB is what DuckDB reads."""

import signal
import tempfile
from itertools import batched, chain
from pathlib import Path
from unittest.mock import patch

import duckdb
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from splitbrain.experiments.results.store import row_groups
from splitbrain.experiments.results.store.parquet_check import damage_of
from splitbrain.experiments.results.store.parquet_file import ParquetFile
from splitbrain.experiments.results.store.seconds import EACH_SECOND, SECOND_COLUMNS, SOURCE, each_second
from splitbrain.experiments.results.store.tables import HISTORY_COLUMNS, write_rows

VALUES = {
    "BOOLEAN": st.booleans(),
    "INTEGER": st.integers(-(2**31), 2**31 - 1),
    "BIGINT": st.integers(-(2**63), 2**63 - 1),
    "DOUBLE": st.floats(allow_nan=False),
    "VARCHAR": st.text(st.characters(exclude_categories=["Cs"]), max_size=4),
}


@st.composite
def groups(draw) -> list[list[tuple]]:
    """Groups of rows with a column of each type; some columns are full, some empty, most have gaps."""
    columns = [draw(st.sampled_from([values, st.none(), values | st.none()])) for values in VALUES.values()]
    return draw(st.lists(st.lists(st.tuples(*columns), max_size=20), max_size=3))


def write(path: Path, parts: list[list[tuple]], **without: object) -> None:
    with ParquetFile(path, {kind: kind for kind in VALUES}) as file:
        for part in parts:
            file.add(dict(zip(VALUES, zip(*part, strict=True), strict=True)) if part else dict.fromkeys(VALUES, ()))
        file.end(**without)


@pytest.mark.costly
@settings(max_examples=60, deadline=None)
@given(groups())
def test_duckdb_reads_what_was_written(parts):
    with tempfile.TemporaryDirectory() as name:
        path = Path(name, "x.parquet")
        write(path, parts)
        assert duckdb.sql(f"SELECT * FROM '{path}'").fetchall() == [row for part in parts for row in part]
        assert not damage_of(path, {kind: kind for kind in VALUES})
        kinds = duckdb.sql(f"DESCRIBE SELECT * FROM '{path}'").fetchall()
        assert [column[:2] for column in kinds] == [(kind, kind) for kind in VALUES]
        assert list(Path(name).iterdir()) == [path]


@pytest.mark.costly
@settings(max_examples=60, deadline=None)
@given(groups())
def test_each_column_of_each_row_group_has_its_count_of_nulls(parts):
    """DataFusion takes a missing count for zero, and then finds no row for `IS NULL`."""
    with tempfile.TemporaryDirectory() as name, patch.object(row_groups, "ROWS", 7):
        path = Path(name, "x.parquet")
        write(path, parts)
        counts = f"SELECT stats_null_count FROM parquet_metadata('{path}') ORDER BY row_group_id, column_id"
        in_groups = batched((row for part in parts for row in part), 7, strict=False)
        expected = [(column.count(None),) for rows in in_groups for column in zip(*rows, strict=True)]
        assert duckdb.sql(counts).fetchall() == expected


def test_rows_that_wait_leave_no_file_for_a_killed_run(tmp_path):
    with ParquetFile(tmp_path / "x.parquet", {"number": "BIGINT"}) as file:
        for number in range(3):
            file.add({"number": [number]})
        assert not list(tmp_path.iterdir())


def test_an_interrupt_during_the_write_stays_an_interrupt(tmp_path):
    """arro3 turns what Python code raises inside it into a plain `Exception`."""
    before = signal.signal(signal.SIGVTALRM, signal.default_int_handler)

    def interrupted(file: ParquetFile) -> None:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0.002)
        while True:
            file.end()

    try:
        with ParquetFile(tmp_path / "x.parquet", {"number": "BIGINT"}) as file:
            file.add({"number": range(500_000)})
            with pytest.raises(KeyboardInterrupt):
                interrupted(file)
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, before)


def test_a_column_can_be_left_out_in_the_end(tmp_path):
    write(tmp_path / "x.parquet", [[(True, 1, 2, 3.0, "four")]], without=["INTEGER", "VARCHAR"])
    assert duckdb.sql(f"SELECT * FROM '{tmp_path / 'x.parquet'}'").fetchall() == [(True, 2, 3.0)]


@pytest.mark.costly
@settings(deadline=None)
@given(
    st.lists(
        st.lists(st.text(st.characters(exclude_categories=["Cs"]), max_size=80), min_size=1), min_size=1, max_size=3
    )
)
def test_a_reader_who_seeks_a_text_passes_by_no_group_that_has_it(parts):
    """The bounds of a group tell readers whether they may."""
    with tempfile.TemporaryDirectory() as name:
        path = Path(name, "x.parquet")
        with ParquetFile(path, {"text": "VARCHAR"}) as file:
            for part in parts:
                file.add({"text": part})
            file.end()
        texts = [text for part in parts for text in part]
        sought = f"SELECT count(*) FROM '{path}' WHERE text = ?"
        assert all(duckdb.execute(sought, [text]).fetchall() == [(texts.count(text),)] for text in set(texts))


def test_rows_that_hold_whole_logs_come_in_small_groups(tmp_path, monkeypatch):
    """A server that restarts tells its whole log, which grows with the run, and readers hold a group of rows."""
    monkeypatch.setattr(row_groups, "BYTES", 10_000)
    rows = [{"place": place, "fields": str(place) * (5_000 if place % 7 == 0 else 1)} for place in range(50)]
    write_rows(tmp_path / "x.parquet", rows)
    found = f"'{tmp_path / 'x.parquet'}'"
    assert duckdb.sql(f"SELECT * FROM {found}").fetchall() == [tuple(row.values()) for row in rows]
    sizes = duckdb.sql(f"SELECT DISTINCT row_group_bytes, row_group_num_rows FROM parquet_metadata({found})").fetchall()
    assert all(size <= 2 * 10_000 and count < 10 for size, count in sizes)


@settings(deadline=None)
@given(st.lists(st.lists(st.sampled_from([0, 3, 90, 400]), min_size=1, max_size=60), min_size=1, max_size=12))
def test_no_burst_of_large_rows_makes_a_group_too_large_to_read(parts):
    """That holds however the rows come in, and also if no further group is wanted."""
    limits = {"ROWS": 100, "BYTES": 400, "MOST_BYTES": 1_200, "SPARE_GROUPS": 1}
    with patch.multiple(row_groups, **limits):
        groups = row_groups.RowGroups()
        for sizes in parts:
            groups.add(len(sizes), sum(sizes), [["x" * size for size in sizes]])
        largest = max(map(sum, batched(chain.from_iterable(parts), groups.rows_in_each, strict=False)))
    assert largest <= limits["MOST_BYTES"] + 2 * limits["BYTES"]


def test_one_huge_row_does_not_give_each_other_row_a_group(tmp_path, monkeypatch):
    monkeypatch.setattr(row_groups, "BYTES", 10_000)
    path = tmp_path / "x.parquet"
    with ParquetFile(path, {"fields": "VARCHAR"}) as file:
        file.add({"fields": ["x" * 20_000]})
        file.add({"fields": [""] * 500})
        file.end()
    assert duckdb.sql(f"SELECT num_rows, num_row_groups FROM parquet_file_metadata('{path}')").fetchall() == [(501, 1)]


operations = st.tuples(
    st.integers(0, 3_000_000_000),
    st.sampled_from(["eu", "us"]),
    st.sampled_from(["read", "write"]),
    st.sampled_from(["ok", "fail", "info"]),
    st.booleans(),
    st.none() | st.integers(0, 10_000_000_000),
)


@pytest.mark.costly
@settings(max_examples=60, deadline=None)
@given(st.lists(operations, max_size=250))
@example([(0, "eu", "read", "ok", True, return_ns) for return_ns in range(200)])
def test_the_seconds_of_a_run_are_those_that_duckdb_finds(rows):
    given = {name: [row[place] for row in rows] for place, name in enumerate(SOURCE)}
    with tempfile.TemporaryDirectory() as name:
        path = Path(name, "x.parquet")
        with ParquetFile(path, {column: HISTORY_COLUMNS[column] for column in SOURCE}) as file:
            file.add(given)
            file.end()
        found = duckdb.sql(f"WITH source AS (FROM '{path}') {EACH_SECOND}")
        kinds = {column: str(kind) for column, kind in zip(found.columns, found.types, strict=True)}
        assert (found.fetchall(), kinds) == (list(zip(*each_second(given).values(), strict=True)), SECOND_COLUMNS)
