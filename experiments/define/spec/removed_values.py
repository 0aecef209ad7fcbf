"""Finds the values in a stored file that no setting takes any more, without loading a class of the user's."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.user_class import text_in
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.measure.workloads import WORKLOADS

ROUTING = "routing"


def without_removed_values(file: Tree, folder: Path) -> Tree:
    """A file's tree without the keys that have such a value. `folder` has the Python files that it names."""
    sources = [text_in(str(folder / path)) or "" for path in _python_files(file)]
    return _without(file, "", "\n".join(sources))


def _without(tree: Tree, parent: str, users_code: str) -> Tree:
    """`parent` is the key above the tree. A key may be a dotted path, as in a variant or a matrix."""
    if isinstance(tree.value, list):
        return replace(tree, value=[_without(item, parent, users_code) for item in tree.value])
    if not isinstance(tree.value, dict):
        return tree
    kept = {}
    for key, value in tree.value.items():
        *_, owner, name = (parent, *key.split("."))
        if owner == "with" or "use" in tree.value:
            was_built_in = not re.search(rf"(?m)^\s+{re.escape(name)}\s*:", users_code)  # else it is the user's field
        elif "one_of" in tree.value:
            was_built_in = True
        else:
            was_built_in = owner == ROUTING or owner in SYSTEMS or owner in FAULTS or owner in WORKLOADS
        if not (was_built_in and _is_removed(name, value)):
            kept[key] = _without(value, name, users_code)
    return replace(tree, value=kept, keys={key: mark for key, mark in tree.keys.items() if key in kept})


def _is_removed(name: str, tree: Tree) -> bool:
    values = [item.value for item in tree.value] if isinstance(tree.value, list) else [tree.value]  # of a matrix
    if name == ROUTING:
        return None in values
    return name in ALWAYS and any(value is (not ALWAYS[name]) for value in values)


def _python_files(tree: Tree) -> Iterator[str]:
    """The paths in all values of the form path/to/file.py:Name."""
    if isinstance(tree.value, str) and ".py:" in tree.value:
        yield tree.value.rpartition(":")[0]
    elif isinstance(tree.value, dict | list):
        for inner in tree.value.values() if isinstance(tree.value, dict) else tree.value:
            yield from _python_files(inner)
