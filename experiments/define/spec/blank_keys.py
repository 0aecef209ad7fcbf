"""Finds keys whose value was forgotten. YAML reads them as null, which would silently turn a setting off."""

from collections.abc import Iterator
from functools import reduce
from operator import getitem
from typing import Any

from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.file_model import FileModel, Unreadable
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.problem import Finding, Path

MESSAGE = "it has no value; write one, or leave the key out (null is the value none)"


def blank_errors(tree: Tree) -> Iterator[Finding]:
    """Errors for the blank keys of the schedule's steps, such as a `for:` whose fault would never heal."""
    return ((path, message) for path, message in blank_warnings(tree) if _is_in_step(path))


def blank_warnings(tree: Tree) -> Iterator[Finding]:
    """Warnings for the blank values of a valid file. A blank is right where it means `{}`, as in `raft:`."""
    for path in tree.blanks():
        if _read_with(tree, path, {}) != _read_with(tree, path, None):
            yield path, MESSAGE


def _is_in_step(path: Path) -> bool:
    return path[0] == "chaos" and any(isinstance(part, int) for part in path)


def _read_with(tree: Tree, path: Path, value: Any) -> object:
    """The values of the file with this one at a path; None if it can't be read then."""
    plain = tree.plain()
    reduce(getitem, path[:-1], plain)[path[-1]] = value
    try:
        return _values(file_model().model_validate(plain))
    except Unreadable:
        return None


def _values(value: object) -> object:
    """A value with mappings in place of models, which can't be compared."""
    if isinstance(value, FileModel):
        value = value.model_dump()
    if isinstance(value, dict):
        return {key: _values(inner) for key, inner in value.items()}
    return [_values(inner) for inner in value] if isinstance(value, list | tuple) else value
