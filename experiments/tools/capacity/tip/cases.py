"""The cases that a search compares: the unchanged file, and the file with one change each."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from splitbrain.experiments.define.plan import Plan, encode, matrix_label
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.alike_workloads import with_alike_workloads
from splitbrain.experiments.define.spec.command_line import check_values
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.points import Combination, combinations, with_overrides
from splitbrain.experiments.define.spec.short_forms import long_path

JUDGED = ("check", "expect", "claim", "hunt", "repeat")  # keys that don't affect a run's behaviour
AS_IT_IS = "as the file has it"


class Case(NamedTuple):
    """A file with at most one change, or one point of its matrix."""

    name: str
    variant: str | None
    changes: dict[str, Any]  # dotted path -> value as written; {}: none
    is_single: bool  # whether it is one change away from the first case
    tree: Tree  # the experiment file with the changes applied
    given: Mapping[str, str] = {}  # the values of the command line that it has


def cases_of(
    tree: Tree, path: Path, trigger: Mapping[str, str], *, sets: Mapping[str, str] = {}, combined: bool = False
) -> list[Case]:
    """List the cases: the unchanged file (or its first variant), each other variant, and each matrix value alone.

    A value that the file already has gives no extra case.

    Args:
        path: the file's path.
        trigger: the trigger's path, with a size at which the cases are compared.
        sets: dotted path -> value; the overrides of the command line.
        combined: take every variant at every point of the matrix, as `splitbrain run` does.

    Raises: InvalidFile.
    """
    points = list(combinations(tree, sets))
    check_values(points, sets)
    cases: list[Case] = []
    seen_plans = set[bytes]()
    first = None
    for point in with_alike_workloads(points if combined else _one_by_one(tree, sets)):
        first = first or point
        is_single = not combined or _changes(first, point) == 1
        unjudged = overrides.without(point.tree, JUDGED)
        case = Case(_name(point), point.variant, point.params, is_single, unjudged, point.given)
        plan = encode(msgspec.structs.replace(plan_of(case, path, trigger), params={}))
        if plan not in seen_plans:
            seen_plans.add(plan)
            cases.append(case)
    return cases


def plan_of(case: Case, path: Path, sets: Mapping[str, str]) -> Plan:
    """The plan of a case, with the file's first seed. Raises InvalidFile."""
    plan = unfold(spec_of(case.tree, path, sets), fabric="sim")[0]
    require(plan, "simulate", "tip", "vary the trigger with `splitbrain sweep`")
    return plan


def _one_by_one(tree: Tree, sets: Mapping[str, str]) -> Iterator[Combination]:
    outside_matrix = {path: text for path, text in sets.items() if path.partition(".")[0] != "matrix"}
    variants = list(combinations(overrides.without(tree, ("matrix",)), outside_matrix))
    yield from variants
    base = variants[0].tree
    assert isinstance(base.value, dict)
    matrix = overrides.value_at(with_overrides(tree, sets), "matrix")
    set_paths = set(map(long_path, sets))
    for axis in ({path: values} for path, values in overrides.children(matrix).items() if path not in set_paths):
        single_axis = Tree(matrix.mark, axis, matrix.keys)
        yield from combinations(
            Tree(base.mark, base.value | {"matrix": single_axis}, base.keys | {"matrix": matrix.mark})
        )


def _changes(first: Combination, other: Combination) -> int:
    """The number of changes between two points. A different variant counts as one change, whatever it sets."""
    changed = [path for path, value in first.matrix.items() if other.matrix[path] != value]
    return len(changed) + (first.variant != other.variant)


def _name(point: Combination) -> str:
    return " ".join(filter(None, (point.variant, matrix_label(point.matrix)))) or AS_IT_IS
