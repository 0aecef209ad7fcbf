"""Damage is found in a table that `checksums.sha256` does not list, and a whole table is never taken for damaged."""

import tempfile
from pathlib import Path
from random import Random

import duckdb
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from support.releases import RELEASED
from support.stores.damage import flip

from splitbrain.experiments.results.store import parquet_check, parquet_seal, tables
from splitbrain.experiments.results.store.parquet_check import METADATA, OTHER_COLUMNS, damage_of

COLUMNS = {"number": "BIGINT", "text": "VARCHAR"}
OLD_COLUMNS = {name: kind for name, kind in tables.HISTORY_COLUMNS.items() if name != "server"}


def by_arro3(path: Path) -> None:
    tables.write_rows(path, [{"number": number, "text": f"t{number}"} for number in range(50)])


def by_duckdb(path: Path) -> None:
    with duckdb.connect() as connection:
        tables.write_rows_of(path, connection, "SELECT range AS number, 't' || range AS text FROM range(?)", 50)


@pytest.mark.costly
@pytest.mark.parametrize("write", [by_arro3, by_duckdb])
def test_a_flipped_bit_breaks_the_seal_or_only_hides_it(tmp_path, monkeypatch, write):
    monkeypatch.setattr(parquet_seal, "BLOCK_BYTES", 256)
    write(path := tmp_path / "x.parquet")
    data, draw = path.read_bytes(), Random(1)
    prefix = data.index(parquet_seal.PREFIX.encode())
    for byte in range(len(data)):
        flip(path, bit := 8 * byte + draw.randrange(8))
        assert parquet_seal.is_intact(path) is (None if 0 <= byte - prefix < len(parquet_seal.PREFIX) else False)
        flip(path, bit)
    assert not damage_of(path, COLUMNS)
    assert damage_of(path, {"number": "BIGINT"}) == OTHER_COLUMNS
    flip(path, 999)
    assert "checksum" in damage_of(path, COLUMNS)


@pytest.mark.parametrize("kept", [0, 0.5, 0.99])
def test_a_file_that_is_cut_short_is_damaged(tmp_path, kept):
    by_arro3(path := tmp_path / "x.parquet")
    path.write_bytes(path.read_bytes()[: int(kept * path.stat().st_size)])
    assert damage_of(path, COLUMNS)


@pytest.fixture
def old(tmp_path: Path) -> Path:
    """A history of a release that had no checksums but those of gzip."""
    source = next((RELEASED / "d2d33dd/store").glob("*-released-tally-????????")) / tables.HISTORY
    return source.copy_into(tmp_path)


def metadata(path: Path, column: str, expression: str) -> int:
    query = f"SELECT {expression} FROM parquet_metadata(?) WHERE path_in_schema = ?"
    return duckdb.execute(query, [str(path), column]).fetchall()[0][0]


def test_the_checksum_of_a_page_is_tested(old):
    flip(old, 8 * (metadata(old, "invoke_ns", "data_page_offset + total_compressed_size") - 8))
    assert "checksum" in damage_of(old, OLD_COLUMNS)


def test_a_bloom_filter_that_hides_rows_is_damage(old):
    data, end = bytearray(old.read_bytes()), metadata(old, "answered", "data_page_offset")
    data[end - 32 : end] = bytes(32)  # the filter of the column before
    old.write_bytes(data)
    assert duckdb.sql(f"SELECT count(*) FROM '{old}' WHERE outcome = 'ok'").fetchall() == [(0,)]
    assert damage_of(old, OLD_COLUMNS) == METADATA


def test_bounds_that_hide_rows_are_damage(old):
    old.write_bytes(old.read_bytes().replace(b"visits", b"visitz"))
    assert duckdb.sql(f"SELECT count(*) FROM '{old}' WHERE key = 'visits'").fetchall() == [(0,)]
    assert damage_of(old, OLD_COLUMNS) == METADATA


texts = st.text(st.characters(exclude_categories=["Cs"])) | st.sampled_from(["", "NULL", "\\x41", "é" * 300, "\0"])
rows = st.tuples(st.none() | st.integers(-(2**63), 2**63 - 1), st.none() | texts, st.none() | st.floats(0, 1e9))


@pytest.mark.costly
@settings(max_examples=30, deadline=None)
@given(st.lists(rows, min_size=1, max_size=5), st.sampled_from(["zstd", "gzip"]), st.just(1))
@example([(1, "a", 0.1), (None, "b'", None), (3, None, 1 / 3)], "gzip", 1_500)  # three row groups
def test_a_whole_file_without_a_seal_has_no_damage(values, compression, copies):
    with tempfile.TemporaryDirectory() as name, duckdb.connect(config={"threads": 1}) as connection:
        path = Path(name, "x.parquet")
        connection.execute("CREATE TABLE t (number BIGINT, text VARCHAR, share DOUBLE)")
        connection.executemany(f"INSERT INTO t SELECT ?, ?, ? FROM range({copies})", values)
        connection.execute(f"COPY t TO '{path}' (COMPRESSION {compression}, ROW_GROUP_SIZE 2048)")
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(parquet_check, "AT_ONCE", 300)  # so that a batch of rows spans two groups
            assert not damage_of(path, COLUMNS | {"share": "DOUBLE"})
