"""Encodes Parquet columns: definition levels (which values are present), then the values, plain or by dictionary."""

import struct
from collections.abc import Collection, Sequence
from math import ceil
from typing import Any, NamedTuple

from splitbrain.experiments.results.store.parquet_bloom import bloom

MANY_TEXTS = 256  # most distinct strings in a dictionary, since an index is one byte
LENGTH = struct.Struct("<I")


class Kind(NamedTuple):
    """A column type."""

    number: int  # Parquet's number for the physical type
    code: str = ""  # the `struct` format of a value


KINDS = {
    "BOOLEAN": Kind(0),
    "INTEGER": Kind(1, "i"),
    "BIGINT": Kind(2, "q"),
    "DOUBLE": Kind(5, "d"),
    "VARCHAR": Kind(6),
}
"""Keyed by DuckDB's names of the types."""


class Encoded(NamedTuple):
    """An encoded column of a row group."""

    data: bytes
    dictionary: bytes = b""
    texts: int = 0  # strings in the dictionary; 0: there is no dictionary
    bounds: tuple[bytes, bytes] | None = None  # the smallest and largest value, so that readers can skip the group
    bloom: bytes | None = None  # a Bloom filter of the dictionary, for the same purpose
    nulls: int = 0

    def size(self) -> int:
        """The size in bytes."""
        return len(self.data) + len(self.dictionary)


def encoded(kind: str, values: Sequence[Any]) -> Encoded:
    """Encode a column; None is NULL."""
    present = [value for value in values if value is not None]
    definition_levels = levels(values, len(present))
    if kind == "VARCHAR" and 0 < len(texts := dict.fromkeys(present)) <= MANY_TEXTS:
        numbers = {text: number for number, text in enumerate(texts)}
        return in_dictionary(definition_levels, bytes(map(numbers.__getitem__, present)), texts)
    if kind == "VARCHAR":
        return Encoded(definition_levels + _texts(present))
    if kind == "BOOLEAN":
        return Encoded(definition_levels + _bits(present))
    code = KINDS[kind].code
    bounds = (struct.pack(f"<{code}", min(present)), struct.pack(f"<{code}", max(present))) if present else None
    data = definition_levels + struct.pack(f"<{len(present)}{code}", *present)
    nulls = len(values) - len(present)
    return Encoded(data) if kind == "DOUBLE" else Encoded(data, bounds=bounds, nulls=nulls)


def in_dictionary(which: bytes, numbers: bytes, texts: Collection[str]) -> Encoded:
    """A dictionary-encoded column of at most MANY_TEXTS distinct strings.

    Args:
        which: which values are present; the result of `levels`.
        numbers: for each present value, its index in `texts`.
    """
    filtered = bloom(texts)
    bounds = None if filtered is None else (min(texts).encode(), max(texts).encode())
    return Encoded(which + _indexes(numbers), _texts(texts), len(texts), bounds, filtered)


def varint(number: int) -> bytes:
    """Encode an unsigned integer with seven bits per byte, the lowest first."""
    data = bytearray()
    while number > 0x7F:
        data.append(number & 0x7F | 0x80)
        number >>= 7
    data.append(number)
    return bytes(data)


def levels(values: Sequence[Any], present: int) -> bytes:
    """Definition levels: one run if all or no values are present, else a bit each. Empty `values`: all are present."""
    count = len(values) or present
    if present in (0, count):
        runs = varint(count << 1) + bytes([present > 0])  # a header's lowest bit: 0 repeats a value, 1 packs bits
    else:
        runs = varint(ceil(count / 8) << 1 | 1) + _bits([value is not None for value in values])
    return LENGTH.pack(len(runs)) + runs


def _bits(flags: Sequence[bool]) -> bytes:
    """Pack booleans into bits, the first one lowest."""
    digits = "".join("1" if flag else "0" for flag in reversed(flags))
    return int(digits or "0", 2).to_bytes(ceil(len(flags) / 8), "little")


def _texts(texts: Collection[str]) -> bytes:
    """Encode strings, each prefixed by its length."""
    encoded_texts = [text.encode() for text in texts]
    parts = [b""] * (2 * len(encoded_texts))
    parts[::2] = map(LENGTH.pack, map(len, encoded_texts))
    parts[1::2] = encoded_texts
    return b"".join(parts)


def _indexes(numbers: bytes) -> bytes:
    """Encode dictionary indexes: the bit width, then one bit-packed run in groups of eight."""
    groups = ceil(len(numbers) / 8)
    return b"\x08" + varint(groups << 1 | 1) + numbers.ljust(groups * 8, b"\0")
