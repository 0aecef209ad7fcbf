"""Stored plans, files and findings may name the metric `unanswered`, which had the same value as `failed`."""

import re
from dataclasses import replace

from splitbrain.experiments.define.spec.document import Tree

OLD_NAME, NEW_NAME = "unanswered", "failed"
LAST_REVISION_WITH_NAME = 10  # later, a metric of that name is the user's own
KEYS_WITH_METRICS = ("expect", "sometimes", "metric", "shown_by", "measured")

_SCOPE, _LABELS = r"^[^:]*:", r"\[[^\]]*\]"
_METRIC = rf"(?<!\w)(?<!\w-){OLD_NAME}(?![\w.]|-\w| +(?:is|of) )"  # neither a variant, a check nor a service
_SKIPPED_OR_METRIC = re.compile(rf"({_SCOPE}|{_LABELS})|{_METRIC}")


def renamed_line(text: str) -> str:
    """An expectation, or an expression of metrics, with the new name."""
    return _SKIPPED_OR_METRIC.sub(lambda match: match[1] or NEW_NAME, text)


def renamed_file(file: Tree) -> Tree:
    """A stored file's tree with the new name, unless the file has a metric of its own with the old one."""
    return file if OLD_NAME in file.at(["metrics"]).keys else _renamed(file, "")


def _renamed(tree: Tree, key: str) -> Tree:
    """`key` is the one above the tree. It may be a dotted path, as in a variant."""
    if isinstance(tree.value, dict):
        return replace(tree, value={name: _renamed(inner, name) for name, inner in tree.value.items()})
    if isinstance(tree.value, list):
        return replace(tree, value=[_renamed(item, key) for item in tree.value])
    if isinstance(tree.value, str) and key.rpartition(".")[2] in KEYS_WITH_METRICS:
        return replace(tree, value=renamed_line(tree.value))
    return tree
