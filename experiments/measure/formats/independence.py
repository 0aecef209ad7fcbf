"""Jepsen's independent keys: histories whose values are [key value] pairs, with one object per key."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from splitbrain.experiments.measure.checkers.columns import FAIL, Columns, Names, ValueBuilder
from splitbrain.experiments.measure.formats.building import CAS, key_text
from splitbrain.experiments.measure.formats.errors import HistoryError

READS = ("read", "get")


def keyed(history: Columns, independent: bool | None) -> Columns:
    """Move the keys out of the values, if the values are [key value] pairs.

    Args:
        independent: whether they are such pairs. None: they are if no operation has a key, every value is a pair, and a
            read was invoked with [key nil] or every compare has a pair inside its pair. Pairs that begin with the key
            of their operation, as our own export writes them, are always split.

    Raises: HistoryError if the values must be split, but one is not a pair.
    """
    if not _repeats_keys(history) and (
        independent is False or (independent is None and not _looks_independent(history))
    ):
        return history
    values, results = history.value.decode(), history.result.decode()
    keys, inner_values, inner_results = [], [], []
    for row, (value, result) in enumerate(zip(values, results, strict=True)):
        if not _is_pair(value):
            raise HistoryError(f"operation {row} has the value {value!r}, which is not a [key value] pair")
        keys.append(key_text(value[0]))
        inner_values.append(value[1])
        inner_results.append(result[1] if _is_pair(result) and result[0] == value[0] else result)
    names, builder = Names(), ValueBuilder()
    codes = names.codes(keys)
    builder.extend("value", inner_values)
    builder.extend("result", inner_results)
    return replace(
        history, key=codes, keys=names.listed(), value=builder.build("value"), result=builder.build("result")
    )


def _repeats_keys(history: Columns) -> bool:
    """Whether every value is a pair that begins with its operation's key."""
    keys, values = history.keys, history.value
    return values.table is not None and all(
        _is_pair(values[row]) and values[row][0] == (keys[history.key[row]] or None) for row in range(len(history))
    )


def _looks_independent(history: Columns) -> bool:
    if any(history.keys) or not isinstance(history.value.table, list):
        return False
    rows = np.flatnonzero(history.outcome != FAIL)
    values = history.value.take(rows).decode()
    if not values or not all(map(_is_pair, values)):
        return False
    functions = [history.functions[code] for code in history.function[rows].tolist()]
    return _must_be_keyed(functions, values)


def _must_be_keyed(functions: Sequence[str], values: Sequence[Any]) -> bool:
    """Whether these pairs must be [key value], because a plain register could not have them."""
    reads = [value for function, value in zip(functions, values, strict=True) if function in READS]
    compares = [value for function, value in zip(functions, values, strict=True) if function in CAS]
    nested = all(_is_pair(value[1]) for value in compares)
    return nested and bool(compares or any(value[1] is None for value in reads))


def _is_pair(value: Any) -> bool:
    return isinstance(value, tuple) and len(value) == 2
