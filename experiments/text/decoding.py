"""Decoding of files that come from outside: text that users wrote, and the JSON of stored runs."""

import json
from typing import Literal, TypeVar

import msgspec

MAX_JSON_DEPTH = 128
"""Far deeper than any plan or summary, yet shallow enough for every function that recurses into a value."""
_SQUARE = bytes.maketrans(b"{(})", b"[[]]")
_NO_STRUCTURE = bytes(set(range(256)) - set(b'"[]{}()'))
T = TypeVar("T")


def decoded(data: bytes, errors: Literal["strict", "replace"] = "strict") -> str:
    """Decode UTF-8, UTF-16 or UTF-32, and remove the byte-order mark if there is one.

    Legacy code pages are never guessed, because a wrong guess would silently give other characters.

    Args:
        errors: replace: undecodable bytes become U+FFFD; for text that is only displayed.

    Raises: UnicodeDecodeError.
    """
    return data.decode(json.detect_encoding(data), errors).removeprefix("\ufeff")


def undecodable(data: bytes, error: UnicodeDecodeError) -> tuple[int, str]:
    """The line number of the first undecodable byte, and an error message for it."""
    byte = f"byte {error.object[error.start]:#04x} at offset {error.start}"
    return data[: error.start].count(b"\n") + 1, f"this is not text in UTF-8: {byte}; save the file as UTF-8"


def decode_json(data: bytes, kind: type[T]) -> T:
    """Decode JSON as a type. Raises msgspec.DecodeError, also if it is nested too deeply or is not UTF-8."""
    if is_deeper(data, MAX_JSON_DEPTH):
        raise msgspec.DecodeError(f"values are nested more than {MAX_JSON_DEPTH} deep")
    try:
        return msgspec.json.decode(data, type=kind)
    except UnicodeDecodeError as error:
        raise msgspec.DecodeError(str(error)) from error


def is_deeper(data: bytes, depth: int) -> bool:
    """Whether more than `depth` brackets are open at once outside of double quotes. The text is not parsed."""
    if b"\\" in data:
        data = data.replace(b"\\\\", b"").replace(b'\\"', b"")
    marks = data.translate(_SQUARE, _NO_STRUCTURE).replace(b'""', b"")
    brackets = b"".join(marks.split(b'"')[::2])
    if brackets.count(b"[") <= depth:
        return False
    brackets += b"]" * (depth + 1)  # the text may be cut off
    # Each pass takes out the innermost level.
    return all(b"[" in (brackets := brackets.replace(b"[]", b"")) for _ in range(depth))
