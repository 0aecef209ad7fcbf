"""Finds keys whose value was forgotten. YAML reads them as null, which would silently turn a setting off."""

from collections.abc import Iterator
from functools import reduce
from operator import getitem
from typing import Any

from splitbrain.experiments.define.spec.document import BLANK, Tree
from splitbrain.experiments.define.spec.plain_settings import plain_settings
from splitbrain.experiments.define.spec.problem import Finding, Path


def blank_errors(tree: Tree) -> Iterator[Finding]:
    """Errors for the blank values of an otherwise valid file. A blank is right where it means `{}`, as in `raft:`."""
    for path in tree.blanks():
        if _read_with(tree, path, {}) != _read_with(tree, path, None):
            yield path, BLANK


def _read_with(tree: Tree, path: Path, value: Any) -> object:
    """The settings of the file with this value at a path; None if it can't be read then."""
    plain = tree.plain()
    reduce(getitem, path[:-1], plain)[path[-1]] = value
    return plain_settings(plain)
