"""Decoding of text files that users wrote."""

import json
from typing import Literal


def decoded(data: bytes, errors: Literal["strict", "replace"] = "strict") -> str:
    """Decode UTF-8, UTF-16 or UTF-32, and remove the byte-order mark if there is one.

    Legacy code pages are never guessed, because a wrong guess would silently give other letters.

    Args:
        errors: replace: undecodable bytes become U+FFFD; for text that is only displayed.

    Raises: UnicodeDecodeError.
    """
    return data.decode(json.detect_encoding(data), errors).removeprefix("\ufeff")


def undecodable(data: bytes, error: UnicodeDecodeError) -> tuple[int, str]:
    """The line number of the first undecodable byte, and an error message for it."""
    byte = f"byte {error.object[error.start]:#04x} at offset {error.start}"
    return data[: error.start].count(b"\n") + 1, f"this is not text in UTF-8: {byte}; save the file as UTF-8"
