"""The columns of a setting in an exported table: its values as a file has them, and numbers that a sheet can chart."""

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.define.spec.amounts import amount_of
from splitbrain.experiments.measure.formats.csv_history import GUARD

UNITS = {
    "number": ("number", 1),
    "share": ("share", 1),
    "duration_ns": ("ms", 1_000_000),
    "size_bytes": ("bytes", 1),
    "bandwidth_bytes_s": ("bytes_s", 1),
    "rate_s": ("per_s", 1),
}
"""A kind of amount -> the end of its column's name, and the divisor that gives this unit."""
DIGITS = re.compile(r"-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?")
WHOLE = re.compile(r"0|-?[1-9]\d{0,14}")  # a sheet keeps 15 digits


class Column(NamedTuple):
    """A column of values from Python; None is an empty cell."""

    name: str
    kind: str  # VARCHAR, BIGINT or DOUBLE
    values: Sequence[str | float | None]


def setting_columns(path: str, texts: Sequence[str | None], *, for_sheet: bool) -> list[Column]:
    """One column of numbers; or one of texts, and then the amounts among them, such as `cluster.fsync_ms`.

    Args:
        texts: the value in each row; None where the setting means nothing.
        for_sheet: whether a text such as 3.10, which a sheet would turn into 3.1, gets a leading apostrophe.
    """
    given = {text for text in texts if text is not None}
    if all(map(WHOLE.fullmatch, given)):
        return [Column(path, "BIGINT", [None if text is None else int(text) for text in texts])]
    if all(map(_is_number, given)):
        return [Column(path, "DOUBLE", [None if text is None else float(text) for text in texts])]
    if like_numbers := {text for text in given if DIGITS.fullmatch(text) and not _is_number(text)}:
        guarded = {text: GUARD + text for text in like_numbers if for_sheet}
        return [Column(path, "VARCHAR", [text and guarded.get(text, text) for text in texts])]
    return [Column(path, "VARCHAR", texts), *_amount_columns(path, texts)]


def _is_number(text: str) -> bool:
    """Whether a number would be written as this very text, unlike 3.10 and 007."""
    return bool(WHOLE.fullmatch(text) or (DIGITS.fullmatch(text) and repr(float(text)) == text))


def _amount_columns(path: str, texts: Sequence[str | None]) -> Iterator[Column]:
    """A column of the amounts, or two of the ends of ranges; none unless all amounts are of one kind."""
    rows = [_amounts(text or "") for text in texts]
    kinds = {kind for amounts in rows for kind, size in amounts if size or kind != "number"}  # zero needs no unit
    if len(kinds) != 1:
        return
    unit, divisor = UNITS[kinds.pop()]
    has_ranges = any(len(amounts) > 1 for amounts in rows)
    ends = {f"{path}_min_{unit}": 0, f"{path}_max_{unit}": -1} if has_ranges else {f"{path}_{unit}": 0}
    for name, end in ends.items():
        yield Column(name, "DOUBLE", [amounts[end][1] / divisor if amounts else None for amounts in rows])


def _amounts(text: str) -> list[tuple[str, float]]:
    """The kind and the size of an amount, or of each end of a range; empty for any other text."""
    amounts = []
    for end in text.split(".."):
        amount = amount_of(end)
        if amount is None or not math.isfinite(amount[1]):
            return []
        amounts.append(("share", amount[1]) if end.endswith("%") else amount)
    return amounts


def with_free_names(columns: Iterable[Column], taken: Iterable[str]) -> list[Column]:
    """The columns of settings, with `setting.` before a name that is taken. DuckDB ignores the case of names."""
    names = {name.lower() for name in taken}
    renamed = []
    for column in columns:
        name = column.name
        while name.lower() in names:
            name = f"setting.{name}"
        names.add(name.lower())
        renamed.append(column._replace(name=name))
    return renamed
