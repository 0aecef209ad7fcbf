"""Finds damage in a Parquet file that has no checksum of its own.

In a file written by `parquet_file.py` each page is a gzip member with a CRC-32, which DuckDB does not test, and the
metadata can be computed from the pages. The pages of DuckDB's own files have no checksum: they are read, and compared
with the statistics. The numbers of Thrift fields are those of parquet.thrift in
https://github.com/apache/parquet-format.
"""

import io
import struct
import zlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any, BinaryIO

from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import connection_for
from splitbrain.experiments.results.store.parquet_columns import KINDS, LENGTH, Encoded, in_dictionary
from splitbrain.experiments.results.store.parquet_file import (
    DATA_PAGE,
    DICTIONARY_PAGE,
    GZIP,
    GZIP_HEADER,
    MAGIC,
    OPTIONAL,
    PLAIN,
    RLE,
    RLE_DICTIONARY,
    STRUCT,
    UTF8,
)

TAIL_BYTES = 128  # the end of the file, which holds the writer's name
BLOOM_HEADER_BYTES = 32  # at most
OTHER_COLUMNS = "its columns are not those of this table"
WHOLE_NUMBERS = ("INTEGER", "BIGINT")
METADATA = "its metadata don't match its pages"


class _Damage(Exception):
    """A failed check; the message says what is wrong with the file."""


def damage_of(path: Path, columns: Mapping[str, str]) -> str:
    """What is wrong with a file; empty if nothing is found.

    Args:
        columns: the expected columns, name -> type.

    Raises: OSError.
    """
    with path.open("rb") as file:
        file.seek(max(0, file.seek(0, io.SEEK_END) - TAIL_BYTES))
        tail = file.read()
        try:
            _require(tail.endswith(MAGIC), "it does not end as a Parquet file does")
            if b"splitbrain" in tail and b"DuckDB" not in tail:
                _check_pages(file, columns)
            else:
                _check_values(path, columns)
        except _Damage as damage:
            return str(damage)
    return ""


def _require(condition: bool, otherwise: str = METADATA) -> None:
    if not condition:
        raise _Damage(otherwise)


# Files written by parquet_file.py


def _check_pages(file: BinaryIO, columns: Mapping[str, str]) -> None:
    try:
        size = file.seek(-8, io.SEEK_END)
        (length,) = LENGTH.unpack(file.read(4))
        footer = _read_struct(stream := _part(file, size - length, length))
        _require(not stream.read() and _part(file, 0, 4).read() == MAGIC)
        schema = [{4: b"rows", 5: len(columns)}, *(_schema_of(name, kind) for name, kind in columns.items())]
        _require(footer[2] == schema, OTHER_COLUMNS)
        _require(footer.keys() == {1, 2, 3, 4, 6, 7} and footer[3] == sum(group[3] for group in footer[4]))
        for group in footer[4]:
            _require(group.keys() == {1, 2, 3})
            for (name, kind), chunk in zip(columns.items(), group[1], strict=True):
                _require(chunk.keys() == {2, 3} and chunk[3][3] == [name.encode()] and chunk[3][5] == group[3])
                _check_chunk(file, chunk[2], chunk[3], kind)
    except zlib.error as error:
        raise _Damage("a page fails the checksum of gzip") from error
    except (LookupError, TypeError, ValueError, AttributeError, OverflowError, RecursionError, struct.error) as error:
        raise _Damage(METADATA) from error


def _schema_of(name: str, kind: str) -> dict[int, Any]:
    return {1: KINDS[kind].number, 3: OPTIONAL, 4: name.encode()} | ({6: UTF8} if kind == "VARCHAR" else {})


def _part(file: BinaryIO, begin: int, length: int) -> io.BytesIO:
    _require(0 <= begin <= begin + length <= file.seek(0, io.SEEK_END))
    file.seek(begin)
    return io.BytesIO(file.read(length))


def _check_chunk(file: BinaryIO, begin: int, metadata: dict[int, Any], kind: str) -> None:
    """Check one column of a row group against its ColumnMetaData."""
    pages, texts, encoding, rows = _part(file, begin, metadata[7]), [], PLAIN, metadata[5]
    expected = {1: KINDS[kind].number, 4: GZIP}
    if 11 in metadata:
        header, data = _read_page(pages)
        texts, encoding, expected[11] = _texts_of(data), RLE_DICTIONARY, begin
        _require(header == {1: DICTIONARY_PAGE, 7: {1: len(texts), 2: PLAIN}})
    expected[9] = begin + pages.tell()
    header, data = _read_page(pages)
    _require(header == {1: DATA_PAGE, 5: {1: rows, 2: encoding, 3: RLE, 4: RLE}} and not pages.read())
    _require(expected.items() <= metadata.items() and metadata.keys() - expected.keys() <= {2, 3, 5, 6, 7, 12, 14})
    _require(metadata[2] == [PLAIN, RLE, encoding])
    column = in_dictionary(b"", b"", texts) if texts else _statistics_of(data, kind, rows)
    if 12 in metadata:
        least, most = column.bounds or (None, None)
        _require(metadata[12] == ({} if texts else {3: column.nulls}) | {5: most, 6: least, 7: True, 8: True})
    if 14 in metadata:
        bloom, first_variant = column.bloom or b"", {1: dict[int, Any]()}
        stored = _part(file, metadata[14], BLOOM_HEADER_BYTES + len(bloom))
        _require(_read_struct(stored) == {1: len(bloom), 2: first_variant, 3: first_variant, 4: first_variant})
        _require(stored.read(len(bloom)) == bloom)


def _read_page(pages: BinaryIO) -> tuple[dict[int, Any], bytes]:
    """A page's header without its two sizes, and its content."""
    header = _read_struct(pages)
    size, packed = header.pop(2), pages.read(packed_size := header.pop(3))
    gzip = zlib.decompressobj(GZIP_HEADER)
    data = gzip.decompress(packed, size + 1)
    has_flags = packed[3] != 0  # zlib accepts some gzip flags that DuckDB refuses
    _require(gzip.eof and not gzip.unused_data and not has_flags and (len(data), len(packed)) == (size, packed_size))
    return header, data


def _texts_of(dictionary: bytes) -> list[str]:
    stream, texts = io.BytesIO(dictionary), []
    while length := stream.read(4):
        texts.append(stream.read(*LENGTH.unpack(length)).decode())
    return texts


def _statistics_of(page: bytes, kind: str, rows: int) -> Encoded:
    """The bounds and the number of nulls of a data page, if it holds integers."""
    if kind not in WHOLE_NUMBERS:
        return Encoded(b"")
    code, values = KINDS[kind].code, page[4 + LENGTH.unpack_from(page)[0] :]
    numbers = struct.unpack(f"<{len(values) // struct.calcsize(code)}{code}", values)
    bounds = (struct.pack(f"<{code}", min(numbers)), struct.pack(f"<{code}", max(numbers))) if numbers else None
    return Encoded(b"", bounds=bounds, nulls=rows - len(numbers))


def _read_struct(stream: BinaryIO) -> dict[int, Any]:
    """Read a struct in Thrift's compact protocol; supports only the types that `parquet_file.py` writes."""
    fields, number = {}, 0
    while head := stream.read(1)[0]:
        _require(head >> 4 > 0)
        number += head >> 4
        fields[number] = _read_value(stream, head & 0xF)
    return fields


def _read_value(stream: BinaryIO, kind: int) -> Any:
    if kind == STRUCT:
        return _read_struct(stream)
    if kind == 9:  # a list
        head = stream.read(1)[0]
        count = head >> 4 if head < 0xF0 else _read_varint(stream)
        _require(head & 0xF != 1)
        return [_read_value(stream, head & 0xF) for _ in range(count)]
    if kind == 1:
        return True
    number = _read_varint(stream)
    if kind == 8:  # bytes
        return stream.read(number)
    _require(kind in (5, 6) and number % 2 == 0)  # an integer, which is never negative here
    return number >> 1


def _read_varint(stream: BinaryIO) -> int:
    number = 0
    for shift in range(0, 64, 7):
        byte = stream.read(1)[0]
        number |= (byte & 0x7F) << shift
        if byte < 0x80:
            return number
    raise _Damage(METADATA)


# Files written by DuckDB

_STATISTICS = """
    SELECT path_in_schema, sum(row_group_num_rows), sum(num_values - stats_null_count),
           min(TRY_CAST(stats_min_value AS BIGINT)), max(TRY_CAST(stats_max_value AS BIGINT))
    FROM parquet_metadata(?) GROUP BY ALL
"""


def _check_values(path: Path, columns: Mapping[str, str]) -> None:
    import duckdb  # lazy: files written by `parquet_file.py` are checked without it

    file = [parquet.exactly(path)]
    # The hash makes DuckDB read the values; it would take a plain minimum or count from the statistics.
    expressions = (
        f"(count({name}), min({name}), max({name}), max(hash({name})))" for name in map('"{}"'.format, columns)
    )
    try:
        with connection_for(path) as connection:
            kinds = [row[:2] for row in connection.execute(f"DESCRIBE FROM {parquet.FILE}", file).fetchall()]
            _require(kinds == list(columns.items()), OTHER_COLUMNS)
            query = f"SELECT count(*), {', '.join(expressions)} FROM {parquet.FILE}"
            ((rows, *aggregates),) = connection.execute(query, file).fetchall()
            statistics = connection.execute(_STATISTICS, file).fetchall()
    except duckdb.OutOfMemoryException:
        raise
    except (duckdb.Error, UnicodeDecodeError) as error:
        raise _Damage(f"DuckDB can't read it ({str(error).splitlines()[0]})") from error
    values = dict(zip(columns, aggregates, strict=True))
    for name, listed_rows, present, *bounds in statistics:
        _require(name in values)
        count, least, most, _ = values[name]
        is_bounded = columns[name] not in WHOLE_NUMBERS or bounds in ([least, most], [None, None])
        _require(listed_rows == rows and present in (count, None) and is_bounded)
