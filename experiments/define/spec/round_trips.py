"""Reads round-trip times between regions from CSV: either a matrix, or a table with a row for each pair.

A matrix has the regions as its column and row headers, and the trip from row to column in each cell; one half of it
is enough. A table has columns named from, to and rtt_ms, and may have others. Numbers are in ms, unless a cell, the
top-left corner or the column's header gives another unit. Ambiguous input is refused.
"""

import csv
import re
import unicodedata
from collections.abc import Iterable, Mapping, Sequence
from fractions import Fraction
from pathlib import Path
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.define.spec.document import text_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.define.spec.quantities import LONGEST_NS, NS
from splitbrain.experiments.text.near_words import did_you_mean

FROM = ("from", "source", "src", "origin", "from region", "source region")
TO = ("to", "target", "destination", "dest", "dst", "to region", "target region", "destination region")
TRIP = ("rtt", "round trip", "round trip time", "latency", "ping", "ms", "median", "p50", "mean", "avg", "average")
NOTHING = ("", "-", "\u2013", "\u2014", "x", "n/a", "na", "nan", "null", "none")  # cells without a measurement
SEPARATORS = (";", "\t", "|")  # the separator is a comma if none of these is used
UNITS = {unit: NS[unit] for unit in ("ns", "us", "\u00b5s", "ms", "s")} | {
    "\u03bcs": NS["us"], "microseconds": NS["us"], "milliseconds": NS["ms"], "sec": NS["s"], "seconds": NS["s"],
}  # fmt: skip
_UNIT = re.compile(rf"(?:^|[\s_(\[])({'|'.join(UNITS)})[)\]]?$", re.IGNORECASE)
_NUMBER = re.compile(r"(\d{0,9})(?:([.,])(\d{1,18}))?(?:[eE]([-+]?\d{1,2}))?\s*([^\W\d_]*)")

Matrix: TypeAlias = dict[str, dict[str, int]]  # from -> to -> ns


class Row(NamedTuple):
    """A row that is not empty."""

    line: int
    cells: list[str]


class Trip(NamedTuple):
    """One cell, with its line and its pair of regions."""

    line: int
    source: str
    target: str
    text: str


class Trips(NamedTuple):
    """A file's cells, and the heading that may give their unit."""

    head: str
    cells: list[Trip]


def read_round_trips(path: Path, where: Mapping[str, str] | None = None) -> Matrix:
    """The round trips of a CSV file.

    Args:
        where: column -> the value that rows of a table must have there; None: all rows count.

    Raises: ValueError with the file's name, the line and the remedy.
    """
    try:
        rows = _rows(text_of(path))
        return _measured(_table(rows, where or {}) or _matrix(rows, where or {}))
    except (InvalidFile, ValueError, csv.Error) as error:
        raise ValueError(f"{path.name}: {error}") from error


def _rows(text: str) -> list[Row]:
    """The rows that are not empty."""
    lines = unicodedata.normalize("NFC", text).splitlines(keepends=True)
    declared = re.fullmatch(r"sep=(.)\s*", lines[0]) if lines else None  # Excel's line that declares the separator
    separator = next((sign for sign in SEPARATORS if sum(sign in line for line in lines) > 1), ",")
    reader = csv.reader(["", *lines[1:]] if declared else lines, delimiter=declared[1] if declared else separator)
    rows = [Row(reader.line_num, [" ".join(cell.split()) for cell in cells]) for cells in reader]
    return [row for row in rows if any(row.cells)]


def _table(rows: Sequence[Row], where: Mapping[str, str]) -> Trips | None:
    """The trips of a table with a row for each pair; None if the file is not such a table."""
    for index, (line, head) in enumerate(rows):
        names = [_plain(cell) for cell in head]
        source, target, trip = (
            next((names.index(name) for name in synonyms if name in names), -1) for synonyms in (FROM, TO, TRIP)
        )
        if min(source, target) < 0:
            continue
        if trip < 0:
            raise ValueError(f"line {line}: no column is called rtt_ms; give that name to the one with the round trips")
        for column in where:
            if column not in head:
                raise ValueError(f"there is no column {column!r}; {did_you_mean(column, head)}")
        below = [Row(at, [*cells, *[""] * (len(head) - len(cells))]) for at, cells in rows[index + 1 :]]
        kept = [row for row in below if all(row.cells[head.index(name)] == value for name, value in where.items())]
        if where and not kept:
            raise ValueError(f"no row has {' and '.join(f'{name}: {value}' for name, value in where.items())}")
        return Trips(head[trip], [Trip(at, row[source], row[target], row[trip]) for at, row in kept])
    return None


def _plain(head: str) -> str:
    """A column's name in lower case, without its unit."""
    return re.sub(r"[\s_-]+", " ", (_UNIT.sub("", head) or head).strip().lower())


def _matrix(rows: Sequence[Row], where: Mapping[str, str]) -> Trips:
    """The trips of a matrix, ignoring any rows above it."""
    if where:
        raise ValueError(f"this is a matrix, and has no column {next(iter(where))!r} to choose rows by")
    names = {row.cells[0] for row in rows} - {""}
    heads = [row for row in rows if names & set(row.cells[1:])] or [row for row in rows if any(row.cells[1:])]
    if not heads or any(map(_is_number, heads[0].cells[1:])):
        raise ValueError("no regions are named; write them over the columns and before the rows")
    line, (corner, *targets) = heads[0]
    trips = []
    for at, (source, *cells) in rows[rows.index(heads[0]) + 1 :]:
        if any(cells[len(targets) :]):
            raise ValueError(f"line {at}: there are more cells than regions in line {line}")
        trips += [Trip(at, source, target, text) for target, text in zip(targets, cells, strict=False)]
    return Trips(corner, trips)


def _measured(trips: Trips) -> Matrix:
    """The trips in ns. Raises ValueError for an invalid cell, and for a pair with two different values."""
    unit = _UNIT.search(trips.head)
    unit_ns = UNITS[unit[1].lower()] if unit else NS["ms"]
    cells = [trip for trip in trips.cells if trip.text.lower() not in NOTHING]
    comma = _has_decimal_commas(trip.text for trip in cells)
    matrix: Matrix = {}
    lines: dict[tuple[str, str], int] = {}
    for line, source, target, text in cells:
        if not source or not target:
            raise ValueError(f"line {line}: {text!r} is in a row or column without a region")
        try:
            value_ns = _trip_ns(text, unit_ns, comma=comma)
        except ValueError as error:
            raise ValueError(f"line {line}: {error}") from error
        first = lines.setdefault((source, target), line)
        if matrix.setdefault(source, {}).setdefault(target, value_ns) != value_ns:
            raise ValueError(
                f"line {line}: the trip from {source} to {target} has another value in line {first}; "
                "keep one, or choose rows by a column: latency: {file: rtt.csv, COLUMN: VALUE}"
            )
    if not matrix:
        raise ValueError("no round trips are in it")
    spelled: dict[str, str] = {}
    for name in (name for trip in cells for name in (trip.source, trip.target)):
        if spelled.setdefault(name.casefold(), name) != name:
            raise ValueError(f"{spelled[name.casefold()]} and {name} are two regions; write one of them like the other")
    return matrix


def _is_number(text: str) -> bool:
    return text[:1].isdecimal() and _NUMBER.fullmatch(text) is not None


def _has_decimal_commas(texts: Iterable[str]) -> bool:
    """Whether commas are decimal marks: true if some number has a comma that can't be a thousands separator."""
    numbers = filter(None, map(_NUMBER.fullmatch, texts))
    return any(number[2] == "," and (len(number[3]) != 3 or number[1] in ("", "0")) for number in numbers)


def _trip_ns(text: str, unit_ns: int, *, comma: bool) -> int:
    """A cell in ns."""
    number = _NUMBER.fullmatch(text)
    if number is None or not (number[1] or number[3]):
        raise ValueError(f"{text!r} is not a round trip; write it as 20 or 20.5, in ms, or with its unit: 20ms")
    whole, sign, decimals, exponent, unit = number.groups()
    if sign and (sign == ",") != comma:
        raise ValueError(f"{text!r} can mean {whole}{decimals} or {whole}.{decimals}; write one of these")
    if unit and unit not in UNITS:
        raise ValueError(f"{text!r}: there is no unit {unit!r} here; {did_you_mean(unit, UNITS)}")
    value = Fraction(f"{whole or 0}.{decimals or 0}e{exponent or 0}") * (UNITS[unit] if unit else unit_ns)
    if value > LONGEST_NS:
        raise ValueError(f"{text!r} is longer than a year")
    return round(value)
