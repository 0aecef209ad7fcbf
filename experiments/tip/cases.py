"""The cases that are compared: a file as it is, and with one change."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.experiments.plan import Plan, encode, words_of_place
from splitbrain.experiments.plan.unfold import unfold
from splitbrain.experiments.spec import overrides
from splitbrain.experiments.spec.document import Tree
from splitbrain.experiments.spec.load import spec_of
from splitbrain.experiments.spec.points import Place, places

JUDGED = ("check", "expect", "claim", "hunt", "repeat")  # keys that don't affect a run's behaviour
AS_IT_IS = "as the file has it"


class Case(NamedTuple):
    """A file with at most one change, or a place in its matrix."""

    name: str
    variant: str | None
    changes: dict[str, Any]  # dotted path -> value as written; {}: none
    is_single: bool  # whether it is one change away from the first case
    tree: Tree  # the file of one run, except for the seed


def cases_of(tree: Tree, path: Path, sets: Mapping[str, str], *, combined: bool = False) -> list[Case]:
    """The file as it is, or its first variant; each other variant; and each value of the matrix by itself.

    A value that the file already has gives no extra case.

    Args:
        path: the file's.
        sets: dotted path -> value, which all cases have in common.
        combined: every variant in every place of the matrix, as a run has them.

    Raises: InvalidFile.
    """
    tree = overrides.without(tree, JUDGED)
    found: list[Case] = []
    known = set[bytes]()
    first = None
    for place in places(tree) if combined else _one_by_one(tree):
        first = first or place
        case = Case(_name(place), place.variant, place.params, not combined or _changes(first, place) == 1, place.tree)
        plan = encode(msgspec.structs.replace(plan_of(case, path, sets), params={}))
        if plan not in known:
            known.add(plan)
            found.append(case)
    return found


def plan_of(case: Case, path: Path, sets: Mapping[str, str]) -> Plan:
    """The plan of a case, with the file's first seed. Raises InvalidFile."""
    return unfold(spec_of(case.tree, path, sets), fabric="sim")[0]


def _one_by_one(tree: Tree) -> Iterator[Place]:
    alone = list(places(overrides.without(tree, ("matrix",))))
    yield from alone
    base = alone[0].tree
    assert isinstance(tree.value, dict)
    assert isinstance(base.value, dict)
    matrix = tree.value.get("matrix")
    if matrix is None or matrix.value is None:
        return
    axes = [{key: values} for key, values in matrix.value.items()] if isinstance(matrix.value, dict) else [matrix.value]
    for axis in axes:
        alone_in_it = Tree(matrix.mark, axis, matrix.keys)
        yield from places(Tree(base.mark, base.value | {"matrix": alone_in_it}, base.keys | {"matrix": matrix.mark}))


def _changes(first: Place, other: Place) -> int:
    """How many changes lead from one place to another; a variant is one, whatever it sets."""
    changed = [path for path, value in first.matrix.items() if other.matrix[path] != value]
    return len(changed) + (first.variant != other.variant)


def _name(place: Place) -> str:
    return " ".join(filter(None, (place.variant, words_of_place(place.matrix)))) or AS_IT_IS
