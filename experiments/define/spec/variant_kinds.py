"""Decides which variants get a value of the command line: those that have its setting.

A value never changes the *kinds* that variants have chosen: their system, their services, and their workloads.
"""

from collections.abc import Collection, Iterable
from typing import TypeAlias

from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.measure.workloads import WORKLOADS

Kinds: TypeAlias = dict[str, list[str]]
"""The names of what each part of a file runs: `system`, `workload`, and `services.NAME` for each service."""


def chosen_parts(base: Tree, variants: Iterable[Tree]) -> set[str]:
    """The parts whose kind some variant names or changes. The kind of any other part is the file's."""
    parts: set[str] = set()
    for variant in variants:
        named = _kinds(overrides.merged(Tree(variant.mark, {}), variant))
        parts.update(part for part, names in named.items() if names)
        parts.update(_changed_parts(base, overrides.merged(base, variant)))
    return parts


def keeps_kinds(variant: Tree, changed: Tree, chosen: Collection[str]) -> bool:
    """Whether a change of a variant's tree leaves the chosen parts their kinds."""
    parts = _changed_parts(variant, changed).intersection(chosen)
    if _kinds(changed).get("system") == []:  # a wrong key, for which the validator has the better error
        parts.discard("system")
    return not parts


def has_place(variant: Tree, base: Tree, path: str) -> bool:
    """Whether a variant has kept what holds a path in the file: it may have other steps, or null for a section."""
    is_in_list = False
    for key in path.split(".")[:-1]:
        inner_base, inner = overrides.children(base).get(key), overrides.children(variant).get(key)
        if inner_base is None:
            return True
        is_in_list = is_in_list or isinstance(variant.value, list)
        if inner is None:
            return not is_in_list
        if inner.value is None and inner_base.value is not None:
            return key in SYSTEMS or key in WORKLOADS  # there null stands for the default settings
        base, variant = inner_base, inner
    return True


def _changed_parts(before: Tree, after: Tree) -> set[str]:
    old, new = _kinds(before), _kinds(after)
    return {part for part in (*old, *new) if old.get(part) != new.get(part)}


def _kinds(file: Tree) -> Kinds:
    sections, kinds = overrides.children(file), {}
    if "system" in sections:
        kinds["system"] = _names(sections["system"], SYSTEMS)
    if "workload" in sections:
        kinds["workload"] = _names(sections["workload"], WORKLOADS)
    for name, service in overrides.children(sections.get("services", overrides.NOTHING)).items():
        kinds[f"services.{name}"] = _names(service, SYSTEMS)
    return kinds


def _names(part: Tree, built_in: Collection[str]) -> list[str]:
    """The built-in systems or workloads that a part names, and its classes."""
    if isinstance(part.value, list):
        return [name for item in part.value for name in _names(item, built_in)]
    if not isinstance(part.value, dict):
        return [str(part.value)] if part.value in built_in else []
    names = sorted(key for key in part.value if key in built_in)
    return [*names, str(part.value["use"].value)] if "use" in part.value else names
