"""The keys of `--sort`, and the order that they give the rows of any table."""

import re
from collections.abc import Container, Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.text.bad_request import BadRequest

COMMA_OUTSIDE_LABELS = re.compile(r",(?![^\[]*\])")


class SortKey(NamedTuple):
    """What to sort by, and in which direction."""

    name: str
    is_descending: bool = False

    def __str__(self) -> str:
        return f"-{self.name}" if self.is_descending else self.name


def sort_keys(options: Iterable[str], titles: Container[str] = ()) -> list[SortKey]:
    """The keys in the values of `--sort`, the most significant first.

    Args:
        titles: names that stay whole even if they have a comma.

    Raises: BadRequest if a key is empty.
    """
    keys = []
    for option in options:
        texts = [option] if option.removeprefix("-") in titles else COMMA_OUTSIDE_LABELS.split(option)
        for text in map(str.strip, texts):
            key = SortKey(text.removeprefix("-"), is_descending=text.startswith("-"))
            if not key.name:
                raise BadRequest(f"--sort '{option}': a key is empty; write such as -availability,latency_p99_ms")
            keys.append(key)
    return keys


def sorted_indexes(
    indexes: Sequence[int], values: Sequence[Any], *, is_descending: bool, tiers: Sequence[int] = ()
) -> list[int]:
    """Sort rows by one key. Equal rows keep their order, so several keys are applied from the last to the first.

    Args:
        values: of each row, by its index. Rows with None come at the very end, in either direction.
        tiers: of each row, if any. A row of a later tier comes later, whatever its value and the direction.
    """
    with_value = [index for index in indexes if values[index] is not None]
    with_value.sort(key=values.__getitem__, reverse=is_descending)
    if tiers:
        with_value.sort(key=tiers.__getitem__)
    return with_value + [index for index in indexes if values[index] is None]
