"""Expands the short forms of a file, such as `kill: leader`, before overrides are merged.

Only the bare name of a system or a workload stays until the file is parsed; `long_choice` expands it.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from functools import cache
from typing import Any, TypeAlias

import msgspec

from splitbrain.actors.settings import file_key
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.problem import dotted_path

REPLACE = "$replace"  # no setting, service or variant can have this name
NESTING = ("sequence", "together", "one_of")
WORKLOAD_ALIASES = {"kv": "register"}
_USUAL_KEYS = {"crash": "nodes", "partition": "isolate"}  # of the faults that take one of several keys

Keys: TypeAlias = tuple[str, ...]


def names_a_schedule(value: object, place: Keys = ("chaos",)) -> bool:
    """Whether the value at a place of a file is a schedule's file. A user's class may have a setting `chaos` too."""
    match place:
        case ("variants" | "scenarios", _, *inner):
            return names_a_schedule(value, tuple(inner))
        case ("matrix", *inner, index) | ("hunt", "vary", *inner, index) if index.isdecimal():
            return names_a_schedule(value, tuple(inner))
    return place == ("chaos",) and isinstance(value, str) and value.lower().endswith((".yaml", ".yml"))


def below(place: Keys, key: str | int) -> Keys:
    """The place of the value under a key, which may be dotted, or at an index."""
    return place if key == REPLACE else (*place, *str(key).split("."))


@cache
def bare_key(fault: str) -> str | None:
    """The key that a fault's bare value stands for: its only required one."""
    required = [file_key(field.name) for field in msgspec.structs.fields(FAULTS[fault]) if field.required]
    return required[0] if len(required) == 1 else _USUAL_KEYS.get(fault)


def has_two_ends(fault: str) -> bool:
    """Whether `between: [a, b]` stands for a fault's `nodes` and `peers`."""
    return "peers" in FAULTS[fault].__struct_fields__


def expanded(tree: Tree, path: Keys = (), *, is_override: bool = False) -> Tree:
    """The value at a path of a file, in long forms. Raises InvalidFile for a schedule's file that can't be read."""
    tree = _without_aliases(tree, path)
    match path:
        case ("variants" | "scenarios", _, *inner) if inner:
            return expanded(tree, tuple(inner), is_override=True)
        case ("scenarios", _) if isinstance(tree.value, list):
            return expanded(tree, ("chaos",))
        case ("matrix", *inner) if inner and isinstance(tree.value, list):
            return _each(tree, lambda _, value: expanded(value, tuple(inner), is_override=True))
        case ("cluster", "regions") | ("services", _, "regions"):
            return _regions(tree, is_override=is_override)
        case _ if names_a_schedule(tree.value, path):
            from splitbrain.experiments.define.spec.schedule_files import read_schedule  # lazy: few files name one

            return expanded(read_schedule(tree), ("chaos",))
        case ("chaos", *_, index, key) | ("hunt", "outside", *_, index, key) if (
            index.isdecimal() and key not in NESTING
        ):
            return _settings(key, tree) if key in FAULTS else tree
        case ("hunt", "vary", *inner):
            return expanded(tree, ("matrix", *inner))
        case () | ("variants" | "scenarios" | "matrix" | "cluster" | "services" | "chaos" | "hunt" | "workload", *_):
            return _each(tree, lambda keys, value: expanded(value, (*path, *keys), is_override=is_override))
    return tree


def long_choice(written: Any) -> Any:
    """A system or a workload as a mapping, if it is only a name (`raft`) or a user's class (`store.py:Store`)."""
    if not isinstance(written, str):
        return written
    return {"use": written} if ":" in written else {written: {}}


def long_path(dotted: str, place: Keys = ()) -> str:
    """A key at a place of a file, or a dotted path, with a workload's name in place of its alias."""
    match place:
        case () | ("variants" | "scenarios", _) | ("matrix",) | ("hunt", "vary"):
            dotted = dotted_path(dotted)
    keys = dotted.split(".")
    return ".".join(
        WORKLOAD_ALIASES[key] if key in WORKLOAD_ALIASES and names_a_workload((*place, *keys[:index])) else key
        for index, key in enumerate(keys)
    )


def names_a_workload(place: Keys) -> bool:
    """Whether the keys or the value at a place of a file are names of workloads."""
    match place:
        case ("variants" | "scenarios", _, *inner) | ("matrix", *inner) | ("hunt", "vary", *inner):
            return names_a_workload(tuple(inner))
        case ("workload", index):
            return index.isdecimal()
    return place == ("workload",)


def _without_aliases(tree: Tree, place: Keys) -> Tree:
    """An alias beside the name itself stays, and is reported as an unknown key."""
    if isinstance(tree.value, str) and names_a_workload(place):
        return replace(tree, value=WORKLOAD_ALIASES.get(tree.value, tree.value))
    if not isinstance(tree.value, dict):
        return tree
    names = {key: name for key in tree.value if (name := long_path(key, place)) not in tree.value}
    if not names:
        return tree
    value = {names.get(key, key): inner for key, inner in tree.value.items()}
    return replace(tree, value=value, keys={names.get(key, key): mark for key, mark in tree.keys.items()})


def _each(tree: Tree, change: Callable[[Keys, Tree], Tree]) -> Tree:
    """A collection with each value changed, given the keys that lead to it."""
    if isinstance(tree.value, list):
        return replace(tree, value=[change(below((), index), item) for index, item in enumerate(tree.value)])
    if isinstance(tree.value, dict):
        inner = {key: change(below((), key), item) for key, item in tree.value.items()}
        return replace(tree, value=inner)
    return tree


def _regions(tree: Tree, *, is_override: bool) -> Tree:
    """A server for each region of a list. In an override it replaces the regions before, as any list does."""
    if not isinstance(tree.value, list) or not all(isinstance(item.value, str) for item in tree.value):
        return tree
    counts = Counter(str(item.value) for item in tree.value)
    regions = _mapping(tree, {region: Tree(tree.mark, count) for region, count in counts.items()})
    return _mapping(tree, {REPLACE: regions}) if is_override else regions


def _settings(fault: str, tree: Tree) -> Tree:
    value = tree.value
    if isinstance(value, dict):
        ends = value["between"].value if "between" in value and has_two_ends(fault) else None
        if not isinstance(ends, list) or len(ends) != 2 or value.keys() & {"nodes", "peers"}:
            return tree
        rest = {key: inner for key, inner in value.items() if key != "between"}
        return _mapping(tree, {"nodes": ends[0], "peers": ends[1]} | rest)
    key = bare_key(fault)
    if fault == "partition" and isinstance(value, list):  # [n1, n2] may be one side or two
        key = "between" if any(isinstance(side.value, list) for side in value) else None
    return tree if key is None or value is None else _mapping(tree, {key: tree})


def _mapping(written: Tree, value: dict[str, Tree]) -> Tree:
    return Tree(written.mark, value, {key: written.keys.get(key, inner.mark) for key, inner in value.items()})
