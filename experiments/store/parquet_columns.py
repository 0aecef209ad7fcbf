"""Encodes Parquet columns: which values are present, and then the values, plain or with a dictionary."""

import struct
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.store.parquet_bloom import bloom

MANY_TEXTS = 256  # most distinct strings of a dictionary, which numbers each by a byte
LENGTH = struct.Struct("<I")


class Kind(NamedTuple):
    """A type of columns."""

    number: int  # Parquet's
    code: str = ""  # of its values, as `struct` has it


KINDS = {
    "BOOLEAN": Kind(0),
    "INTEGER": Kind(1, "i"),
    "BIGINT": Kind(2, "q"),
    "DOUBLE": Kind(5, "d"),
    "VARCHAR": Kind(6),
}
"""By DuckDB's names for them."""


class Encoded(NamedTuple):
    """A column of a group of rows."""

    data: bytes
    dictionary: bytes = b""
    texts: int = 0  # in the dictionary; 0: there is none
    bounds: tuple[bytes, bytes] | None = None  # the smallest and largest value, so that readers can skip the group
    bloom: bytes | None = None  # a Bloom filter of the dictionary, for the same purpose
    nulls: int = 0

    def size(self) -> int:
        """Its bytes."""
        return len(self.data) + len(self.dictionary)


def encoded(kind: str, values: Sequence[Any]) -> Encoded:
    """A column from its values; None is NULL."""
    present = [value for value in values if value is not None]
    which = levels(values, len(present))
    if kind == "VARCHAR" and 0 < len(texts := dict.fromkeys(present)) <= MANY_TEXTS:
        numbers = {text: number for number, text in enumerate(texts)}
        return in_dictionary(which, bytes(map(numbers.__getitem__, present)), texts)
    if kind == "VARCHAR":
        return Encoded(which + _texts(present))
    if kind == "BOOLEAN":
        return Encoded(which + _bits(present))
    code = KINDS[kind].code
    bounds = (struct.pack(f"<{code}", min(present)), struct.pack(f"<{code}", max(present))) if present else None
    data = which + struct.pack(f"<{len(present)}{code}", *present)
    nulls = len(values) - len(present)
    return Encoded(data) if kind == "DOUBLE" else Encoded(data, bounds=bounds, nulls=nulls)


def in_dictionary(which: bytes, numbers: bytes, texts: Collection[str]) -> Encoded:
    """A column of texts that are numbered, no more than MANY_TEXTS; `which`: see `levels`."""
    filtered = bloom(texts)
    bounds = None if filtered is None else (min(texts).encode(), max(texts).encode())
    return Encoded(which + _numbered(numbers), _texts(texts), len(texts), bounds, filtered)


def varint(number: int) -> bytes:
    """A whole number, seven bits a byte, the lowest first."""
    data = bytearray()
    while number > 0x7F:
        data.append(number & 0x7F | 0x80)
        number >>= 7
    data.append(number)
    return bytes(data)


def levels(values: Sequence[Any], present: int) -> bytes:
    """Which values are present: one run if all or none are, else a bit for each. Empty `values`: all are present."""
    count = len(values) or present
    if present in (0, count):
        found = varint(count << 1) + bytes([present > 0])
    else:
        found = varint(-(-count // 8) << 1 | 1) + _bits([value is not None for value in values])
    return LENGTH.pack(len(found)) + found


def _bits(truths: Sequence[bool]) -> bytes:
    """A bit for each, the first one lowest."""
    digits = "".join("1" if truth else "0" for truth in reversed(truths))
    return int(digits or "0", 2).to_bytes(-(-len(truths) // 8), "little")


def _texts(texts: Collection[str]) -> bytes:
    """Texts, each after its length."""
    encoded_texts = [text.encode() for text in texts]
    parts = [b""] * (2 * len(encoded_texts))
    parts[::2] = map(LENGTH.pack, map(len, encoded_texts))
    parts[1::2] = encoded_texts
    return b"".join(parts)


def _numbered(numbers: bytes) -> bytes:
    """Places in a dictionary: how many bits each has, and one run of them in groups of eight."""
    groups = -(-len(numbers) // 8)
    return b"\x08" + varint(groups << 1 | 1) + numbers.ljust(groups * 8, b"\0")
