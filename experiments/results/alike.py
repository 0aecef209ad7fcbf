"""Sorts things that are alike, such as groups of users, into sets that can share a row or a column."""

from collections.abc import Callable, Iterable, Sequence
from itertools import chain
from typing import TypeVar

T = TypeVar("T")


def clustered(items: Iterable[T], belongs: Callable[[T, list[T]], bool]) -> list[list[T]]:
    """Each item in turn joins the first cluster to whose members it `belongs`, or else begins a new one."""
    clusters: list[list[T]] = []
    for item in items:
        for members in clusters:
            if belongs(item, members):
                members.append(item)
                break
        else:
            clusters.append([item])
    return clusters


def merged_rows(
    rows: Sequence[tuple[T, ...]],
    *,
    key: Callable[[tuple[T, ...]], object],
    are_alike: Callable[[tuple[T, ...], tuple[T, ...]], bool],
) -> list[tuple[T, ...]]:
    """Joins the rows that have the same key, as long as every two of them are alike. A row is a tuple of its users."""

    def belongs(row: tuple[T, ...], members: Sequence[tuple[T, ...]]) -> bool:
        return key(members[0]) == key(row) and all(are_alike(row, member) for member in members)

    return [tuple(chain.from_iterable(members)) for members in clustered(rows, belongs)]
