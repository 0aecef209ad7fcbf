"""What is written as Parquet without DuckDB is what DuckDB reads."""

import tempfile
import zlib
from pathlib import Path

import duckdb
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.requirements import skip_without

from splitbrain.experiments.results.store import parquet_columns, parquet_file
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


@settings(max_examples=60, deadline=None)
@given(groups())
@example([[(number % 3 == 0, number, number, 0.5, str(number)) for number in range(300)]])  # more texts than a byte has
def test_duckdb_reads_what_was_written(parts):
    with tempfile.TemporaryDirectory() as name:
        path = Path(name, "x.parquet")
        write(path, parts)
        assert duckdb.sql(f"SELECT * FROM '{path}'").fetchall() == [row for part in parts for row in part]
        assert not damage_of(path, {kind: kind for kind in VALUES})
        kinds = duckdb.sql(f"DESCRIBE SELECT * FROM '{path}'").fetchall()
        assert [column[:2] for column in kinds] == [(kind, kind) for kind in VALUES]


@skip_without("compiled")
@given(st.sampled_from([*VALUES]), st.data())
def test_the_compiled_columns_are_the_readable_ones(kind, data):
    values = data.draw(st.lists(VALUES[kind] | st.none()))
    many = [str(number) for number in range(data.draw(st.integers(250, 260)))] if kind == "VARCHAR" else []
    assert parquet_file.quick_encoded(kind, values + many) == parquet_columns.encoded(kind, values + many)


def test_a_column_can_be_left_out_in_the_end(tmp_path):
    write(tmp_path / "x.parquet", [[(True, 1, 2, 3.0, "four")]], without=["INTEGER", "VARCHAR"])
    assert duckdb.sql(f"SELECT * FROM '{tmp_path / 'x.parquet'}'").fetchall() == [(True, 2, 3.0)]


@settings(deadline=None)
@given(
    st.lists(
        st.lists(st.text(st.characters(exclude_categories=["Cs"]), max_size=40), min_size=1), min_size=1, max_size=3
    )
)
def test_a_reader_who_seeks_a_text_passes_by_no_group_that_has_it(parts):
    """The bounds and the Bloom filter of a group tell readers whether they may."""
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
    monkeypatch.setattr(parquet_file, "BYTES", 10_000)
    rows = [{"place": place, "fields": str(place) * (5_000 if place % 7 == 0 else 1)} for place in range(50)]
    write_rows(tmp_path / "x.parquet", rows)
    found = f"'{tmp_path / 'x.parquet'}'"
    assert duckdb.sql(f"SELECT * FROM {found}").fetchall() == [tuple(row.values()) for row in rows]
    sizes = duckdb.sql(f"SELECT DISTINCT row_group_bytes, row_group_num_rows FROM parquet_metadata({found})").fetchall()
    assert all(size <= 10_000 or count == 1 for size, count in sizes)


operations = st.tuples(
    st.integers(0, 3_000_000_000),
    st.sampled_from(["eu", "us"]),
    st.sampled_from(["read", "write"]),
    st.sampled_from(["ok", "fail", "info"]),
    st.booleans(),
    st.none() | st.integers(0, 10_000_000_000),
)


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


def test_the_uncompressed_sizes_include_the_headers_of_the_pages(tmp_path):
    """parquet.thrift, ColumnMetaData: a column's two sizes differ by what gzip saved, and a group's is their sum."""
    path = tmp_path / "x.parquet"
    write(path, [[(True, 1, 2, 3.0, "four")] * 100])
    sizes = "coalesce(dictionary_page_offset, data_page_offset), total_compressed_size, total_uncompressed_size"
    chunks = duckdb.sql(f"SELECT {sizes}, row_group_bytes FROM parquet_metadata('{path}')").fetchall()
    for begin, compressed, uncompressed, of_group in chunks:
        rest, expected = path.read_bytes()[begin : begin + compressed], 0
        while rest:
            header_bytes, gzip = rest.index(b"\x1f\x8b\x08"), zlib.decompressobj(31)
            expected += header_bytes + len(gzip.decompress(rest[header_bytes:]))
            rest = gzip.unused_data
        assert (uncompressed, of_group) == (expected, sum(chunk[2] for chunk in chunks))
