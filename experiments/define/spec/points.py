"""Expands one file into several experiments: each variant at each point of the matrix.

The values of the command line apply after a variant's own, and before those of the matrix.
"""

import math
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import reduce
from itertools import product, starmap
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.define.selection import Selection, selects
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import BLANK, Tree
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem, dotted_path
from splitbrain.experiments.define.spec.short_forms import expanded, long_path

BUILT_IN = {name: Path(__file__).with_name("scenarios") / f"{name}.yaml" for name in ("common", "thorough")}
"""The files of scenarios that have a name."""
COMMON = BUILT_IN["common"]
FOLDED = ("variants", "scenarios", "matrix")  # the keys that expand one file into several
FIXED = ("name", *FOLDED, "extends", "repeat", "seed", "expect", "claim", "size")
"""Keys that apply to the whole file; no variant may change them."""
TO_CHANGE_ONE = "to change one anyway, write variants.NAME."
SET_BY_MATRIX = "the matrix sets it again; change the matrix, or leave it out with matrix=null"
MAX_POINTS = 10_000
MAX_UNFOLDED = 50_000_000  # values in all combinations; some 500 bytes each
VARIANT = re.compile(r"(?=.{1,80}\Z)[A-Za-z](?:[A-Za-z0-9_.]|-(?=[A-Za-z0-9]))*")  # what an expectation can name

Axis: TypeAlias = tuple[str, list[Tree]]
"""A dotted path of the matrix, and its values."""
Swept: TypeAlias = tuple[tuple[str, str], ...]
"""A point of a sweep: dotted paths, each with its value as the command line has it."""


class Combination(NamedTuple):
    """A tree with one variant and one point of the matrix applied."""

    variant: str | None
    matrix: dict[str, Any]  # dotted path -> value as written
    params: dict[str, Any]  # every value of the variant and the matrix that it has
    tree: Tree
    scenario: ScenarioPlan | None = None
    swept: Swept = ()
    design: Tree | None = None  # the tree before its scenario was applied
    given: Mapping[str, str] = {}  # the values of the command line that it has
    not_given: Mapping[str, str] = {}  # the paths of those that the file keeps from it, each with the cause and remedy
    displacing: tuple[str, ...] = ()  # the paths of those that have replaced values of its variant


def variant_names(tree: Tree) -> tuple[str, ...]:
    """The names of a file's variants, if it has any."""
    given = _value(tree, "variants")
    return tuple(given.value) if given is not None and isinstance(given.value, dict) else ()


def has_scenarios(tree: Tree) -> bool:
    """Whether a file has scenarios; `--set scenarios=null` removes them."""
    given = _value(tree, "scenarios")
    return given is not None and given.value is not None


def with_overrides(tree: Tree, sets: Mapping[str, str]) -> Tree:
    """A file's tree with values of `--set` in its base: dotted path -> value as the file would write it."""
    base = expanded(tree)  # a mapping from Python comes from no file
    changed = reduce(overrides.merged, starmap(overrides.assigned, sets.items()), base)
    return replace(changed, sources=tree.sources)


def combinations(tree: Tree, sets: Mapping[str, str] | None = None, chosen: Selection = None) -> Iterator[Combination]:
    """Yield all combinations: variants in the file's order, with the matrix's last key changing fastest.

    Args:
        sets: the values of the command line. One for an axis of the matrix takes the place of that axis.
        chosen: the variants that are to run. The others keep their own values, with which they are valid.

    Raises: InvalidFile if variants or matrix are malformed, or make too many combinations.
    """
    sets = sets or {}
    tree = with_overrides(tree, {path: text for path, text in sets.items() if _is_of_whole_file(path)})
    settings = {path: text for path, text in sets.items() if not _is_of_whole_file(path)}
    base = overrides.without(tree, FOLDED)
    base_with_sets = with_overrides(base, settings) if settings else base
    variants, axes = _variants_and_axes(tree, base_with_sets, set(map(long_path, settings)))
    parts = _chosen_parts(base, variants) if settings and None not in variants else ()
    for name, over in variants.items():
        if over is None:
            design = Combination(None, {}, {}, base_with_sets, given=sets)
        elif settings and selects(chosen, name):
            design = _with_settings(_variant(name, base, over), base, sets, parts)
        else:
            design = _variant(name, base_with_sets, over)._replace(given=sets)
        yield from _at_each_point(design, axes)


def _is_of_whole_file(path: str) -> bool:
    return dotted_path(path).partition(".")[0] in FIXED


def _chosen_parts(base: Tree, variants: Mapping[str | None, Tree | None]) -> set[str]:
    from splitbrain.experiments.define.spec.variant_kinds import chosen_parts  # lazy: only for variants with values

    return chosen_parts(base, filter(None, variants.values()))


def _variant(name: str | None, base: Tree, over: Tree) -> Combination:
    return Combination(name, {}, dict(_leaves(over)), overrides.merged(base, over))


def _with_settings(variant: Combination, base: Tree, sets: Mapping[str, str], parts: Collection[str]) -> Combination:
    """A variant with those values of the command line whose settings it has. `parts` keep their kinds."""
    from splitbrain.experiments.define.spec.variant_kinds import has_place, keeps_kinds  # lazy: as above

    tree, not_given, displacing = variant.tree, {}, []
    for path, text in sets.items():
        if _is_of_whole_file(path):
            continue
        changed = overrides.merged(tree, overrides.assigned(path, text))
        if not keeps_kinds(tree, changed, parts):
            not_given[path] = f"a variant keeps its system and its kind of workload; {TO_CHANGE_ONE}{path}"
        elif not has_place(tree, base, long_path(path)):
            not_given[path] = f"a variant has replaced what holds this setting; {TO_CHANGE_ONE}{path}"
        else:
            if _differ_at(variant.params, tree, changed):
                displacing.append(path)
            tree = changed
    tree = _with_own_sets(tree, variant.variant, sets)
    params = {path: value for path, value in variant.params.items() if _is_kept(path, variant.tree, tree)}
    given = {path: text for path, text in sets.items() if path not in not_given}
    return variant._replace(tree=tree, params=params, given=given, not_given=not_given, displacing=tuple(displacing))


def _differ_at(paths: Collection[str], before: Tree, after: Tree) -> bool:
    """Whether two trees have different values at any of these dotted paths."""
    return any(overrides.value_at(before, path) != overrides.value_at(after, path) for path in paths)


def _with_own_sets(tree: Tree, variant: str | None, sets: Mapping[str, str]) -> Tree:
    """Apply the values for `variants.NAME.path` again, since they win over those for all variants."""
    prefix = f"{overrides.VARIANTS}.{variant}."
    for path, text in sets.items():
        if path.startswith(prefix):
            over = overrides.assigned(path.removeprefix(prefix), text)
            if not overrides.survives(over, tree):
                tree = overrides.merged(tree, over)
    return tree


def _is_kept(path: str, before: Tree, after: Tree) -> bool:
    """Whether a variant's value is still true. A name, such as that of its system, may have got settings."""
    old, new = overrides.value_at(before, path), overrides.value_at(after, path)
    return old.plain() == new.plain() or (not isinstance(old.value, list) and overrides.survives(old, new))


def _at_each_point(design: Combination, axes: list[Axis]) -> Iterator[Combination]:
    """A variant at each point of the matrix, with only those values of the command line that are left there."""
    paths = [path for path in design.given if not _is_of_whole_file(path)]
    settings = {path: overrides.assigned(path, design.given[path]) for path in paths}
    standing = {path: over for path, over in settings.items() if overrides.survives(over, design.tree)}
    replaced = settings.keys() - standing.keys()  # by later values of the command line
    for values in product(*(values for _, values in axes)):
        tree, matrix = design.tree, {}
        for (path, _), value in zip(axes, values, strict=True):
            tree = overrides.merged(tree, overrides.at_path(path, value, value.mark))
            matrix[path] = value.plain()
        lost = {path: SET_BY_MATRIX for path, over in standing.items() if not overrides.survives(over, tree)}
        yield design._replace(
            tree=tree,
            matrix=matrix,
            params=design.params | matrix,
            given={path: text for path, text in design.given.items() if path not in replaced and path not in lost},
            not_given={**design.not_given, **lost},
        )


def _variants_and_axes(
    tree: Tree, base: Tree, set_paths: Collection[str]
) -> tuple[dict[str | None, Tree | None], list[Axis]]:
    """A file's variants, and those axes of its matrix that the command line does not set. Raises InvalidFile."""
    blank = [key for key in FOLDED if overrides.value_at(tree, key).is_forgotten and key != overrides.VARIANTS]
    problems = [tree.problem((key,), BLANK) for key in blank]
    variants = _variants(tree, problems)
    axes = [(path, values) for path, values in _matrix(tree, problems) if path not in set_paths]
    count = len(variants) * math.prod(len(values) for _, values in axes)
    if count > MAX_POINTS:
        message = f"variants and matrix make {count:,} combinations; {MAX_POINTS:,} are allowed"
        problems.append(tree.problem(("matrix",), message))
    if 1 < count <= MAX_POINTS and (values_in_all := count * _size(base)) > MAX_UNFOLDED:
        message = f"{count:,} combinations hold {values_in_all:,} values; {MAX_UNFOLDED:,} are allowed, so use fewer"
        problems.append(tree.problem(("matrix" if axes else "variants",), message))
    if problems:
        raise InvalidFile(problems)
    return variants, axes


def _size(tree: Tree) -> int:
    """The number of values in a tree."""
    inner = tree.value.values() if isinstance(tree.value, dict) else tree.value if isinstance(tree.value, list) else ()
    return 1 + sum(map(_size, inner))


def _variants(tree: Tree, problems: list[Problem]) -> dict[str | None, Tree | None]:
    """Name -> its overrides; {None: None} for a file without variants. Appends errors to `problems`."""
    given = _value(tree, "variants")
    if given is None:
        return {None: None}
    if not isinstance(given.value, dict) or not given.value:
        message = "variants are a mapping: a name, and the values that it sets, such as naive: {system.raft.batch: 1}"
        problems.append(tree.problem(("variants",), message))
        return {None: None}
    variants: dict[str | None, Tree | None] = {}
    for name, written in given.value.items():
        over = Tree(written.mark, {}) if written.value is None else written
        problems += _variant_problems(tree, name, over)
        if isinstance(over.value, dict) and all(map(overrides.is_path, over.value)):
            variants[name] = overrides.unfolded_paths(over)
    return variants


def _variant_problems(tree: Tree, name: str, over: Tree) -> Iterator[Problem]:
    yield from override_problems(tree, ("variants", name), over.value if isinstance(over.value, dict) else {})
    if not isinstance(over.value, dict):
        yield tree.problem(("variants", name), "a variant is a mapping of the values that it sets; {} for none")


def override_problems(tree: Tree, here: tuple[str, str], keys: dict[str, Tree]) -> Iterator[Problem]:
    """The errors in the name and the keys of a variant or a scenario."""
    section, name = here
    if not VARIANT.fullmatch(name):
        remedy = "use a to z or A to Z first, then digits, dots and dashes too, 80 at most"
        yield tree.problem(here, f"{name!r} is not a name for a {section.removesuffix('s')}; {remedy}")
    for path in keys:
        if not overrides.is_path(path):
            yield tree.problem((*here, path), "a path is keys joined by dots: system.raft.batch")
    yield from _fixed(tree, here, keys)


def _matrix(tree: Tree, problems: list[Problem]) -> list[Axis]:
    """The matrix's axes: dotted paths with their values. Appends errors to `problems`."""
    given = _value(tree, "matrix")
    if given is None or given.value is None:  # `--set matrix=null` removes it
        return []
    if not isinstance(given.value, dict):
        message = "a matrix is a mapping: a dotted path, and the values that it takes: system.raft.batch: [1, 128]"
        problems.append(tree.problem(("matrix",), message))
        return []
    axes = []
    for path, values in given.value.items():
        if not isinstance(values.value, list) or not values.value:
            problems.append(tree.problem(("matrix", path), "write the values that it takes as a list: [1, 128]"))
        elif not overrides.is_path(path):
            problems.append(tree.problem(("matrix", path), "a path is keys joined by dots: system.raft.batch"))
        else:
            axes.append((path, values.value))
    problems += _fixed(tree, ("matrix",), given.value)
    return axes


def _fixed(tree: Tree, path: tuple[str, ...], keys: dict[str, Tree]) -> Iterator[Problem]:
    for key in keys:
        first = key.partition(".")[0]
        if first in FIXED:
            yield tree.problem((*path, key), f"{first} applies to the whole file; it can't be changed here")


def _value(tree: Tree, key: str) -> Tree | None:
    assert isinstance(tree.value, dict)
    return tree.value.get(key)


def _leaves(over: Tree, prefix: str = "") -> Iterator[tuple[str, Any]]:
    """The leaf values of a tree of overrides, by dotted path. A mapping that replaces another is one value."""
    if isinstance(over.value, dict) and over.value and overrides.replacement(over) is None:
        for key, inner in over.value.items():
            yield from _leaves(inner, f"{prefix}.{key}" if prefix else key)
    elif prefix:
        yield prefix, over.plain()
