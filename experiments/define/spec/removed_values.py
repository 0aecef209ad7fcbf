"""Drops from a stored file the keys that no file may have any more, without loading a class of the user's."""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import TypeAlias

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.settings import ONLY_IN_PLANS
from splitbrain.cluster.user_class import text_in
from splitbrain.experiments.define.revision import REVISION_KEY
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.measure.workloads import WORKLOADS

ROUTING = "routing"
OF_STEP = "redraw"

IsDropped: TypeAlias = Callable[[str, list[object]], bool]
"""Takes the name of a built-in setting, and its values. It has several in a matrix."""


def without_removed_keys(file: Tree, folder: Path) -> Tree:
    """A file's tree without the removed keys, whatever their values. `folder` has the Python files that it names."""
    return _without(overrides.without(file, (REVISION_KEY,)), "", _users_code(file, folder), _is_removed_key)


def has_removed_values(file: Tree, folder: Path) -> bool:
    """Whether a file asks for a behaviour that was removed after the revision `WITH_REMOVED_VALUES`."""
    return _without(file, "", _users_code(file, folder), _is_removed_value) != file


def _is_removed_key(name: str, values: list[object]) -> bool:
    if name in ALWAYS or name in ONLY_IN_PLANS:
        return any(isinstance(value, bool) for value in values)
    return _is_removed_value(name, values)


def _is_removed_value(name: str, values: list[object]) -> bool:
    if name == ROUTING:
        return None in values
    return name in ALWAYS and any(value is (not ALWAYS[name]) for value in values)


def _without(tree: Tree, parent: str, users_code: str, is_dropped: IsDropped) -> Tree:
    """`parent` is the key above the tree. A key may be a dotted path, as in a variant or a matrix."""
    if isinstance(tree.value, list):
        return replace(tree, value=[_without(item, parent, users_code, is_dropped) for item in tree.value])
    if not isinstance(tree.value, dict):
        return tree
    kept = {}
    for key, value in tree.value.items():
        *_, owner, name = (parent, *key.split("."))
        if owner == "with" or "use" in tree.value:
            was_built_in = not _declares(users_code, name)
        elif name == OF_STEP or _has_built_in_settings(owner):
            was_built_in = True
        else:  # a path may lead through a name that the user chose, such as a workload's
            was_built_in = "." in key and not _declares(users_code, name)
        items = value.value if isinstance(value.value, list) else [value]
        if not (was_built_in and is_dropped(name, [item.value for item in items])):
            kept[key] = _without(value, owner if name == overrides.REPLACE else name, users_code, is_dropped)
    return replace(tree, value=kept, keys={key: mark for key, mark in tree.keys.items() if key in kept})


def _has_built_in_settings(key: str) -> bool:
    return key in (ROUTING, "cluster") or key in SYSTEMS or key in FAULTS or key in WORKLOADS


def _declares(code: str, field: str) -> bool:
    return re.search(rf"(?m)^\s+{re.escape(field)}\s*:", code) is not None


def _users_code(file: Tree, folder: Path) -> str:
    return "\n".join(text_in(str(folder / path)) or "" for path in _python_files(file))


def _python_files(tree: Tree) -> Iterator[str]:
    """The paths in all values of the form path/to/file.py:Name."""
    if isinstance(tree.value, str) and ".py:" in tree.value:
        yield tree.value.rpartition(":")[0]
    elif isinstance(tree.value, dict | list):
        for inner in tree.value.values() if isinstance(tree.value, dict) else tree.value:
            yield from _python_files(inner)
