"""The rule for all advice: it drops no number that was typed, and it writes no null that was not."""

import re
from collections import Counter
from collections.abc import Iterator
from typing import Any

from splitbrain.experiments.define.spec.hints.edits import ABSENT, Edit

CALCULATED = ("retry", "mix", "cpu", "cluster", "seed")
"""Keys whose advice is calculated from what was typed, as attempts are from retries, and shares from weights."""


def keeps_values(edit: Edit, before: Any) -> bool:
    """Whether an edit keeps the value that it replaces. A number may get a unit, or become a percentage."""
    if before is ABSENT:
        return True
    if not set(_null_keys(edit.value, edit.new[-1])) <= set(_null_keys(before, edit.old[-1])):
        return False  # a key without a value may hold that value, as `count2` does
    lengths = Counter(_significant(len(listed)) for listed in _lists(edit.value))  # a count may become a list
    return edit.new[-1] in CALCULATED or Counter(_numbers(before)) <= Counter(_numbers(edit.value)) + lengths


def _null_keys(value: Any, key: str | int) -> Iterator[str | int]:
    if value is None:
        yield key
    elif isinstance(value, dict):
        for inner_key, inner in value.items():
            yield from _null_keys(inner, inner_key)


def _lists(value: Any) -> Iterator[list[Any]]:
    if isinstance(value, list):
        yield value
    elif isinstance(value, dict):
        for inner in value.values():
            yield from _lists(inner)


def _numbers(value: Any) -> list[str]:
    """The numbers in a value and in its keys."""
    return [_significant(number) for number in re.findall(r"\d+(?:\.\d+)?", str(value))]


def _significant(number: object) -> str:
    """The digits that a number keeps as a percentage."""
    return str(number).replace(".", "").strip("0")
