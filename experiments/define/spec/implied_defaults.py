"""Finds the defaults of a file that has no key `defaults`, although it repeats an earlier run."""

import os
from contextlib import suppress
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.experiments.define import defaults
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree, parse, text_of
from splitbrain.experiments.define.spec.finding_header import has_fields
from splitbrain.experiments.define.spec.old_findings import is_old_finding
from splitbrain.experiments.define.spec.relative_paths import locate, map_paths
from splitbrain.experiments.text.decoding import decode_json


class _Plan(msgspec.Struct):
    duration_ns: int  # required, since a file of the user's may have the same name
    defaults: int = defaults.FIRST


def read_experiment(path: Path) -> Tree:
    """A file's tree, with the key `defaults` if they are not today's, and a finding's paths. Raises InvalidFile."""
    text = text_of(path)
    tree = parse(text, str(path))
    if has_fields(text):
        tree = map_paths(tree, partial(locate, finding=path))
    if defaults.KEY in tree.keys or (number := _made_with(path, text)) == defaults.CURRENT:
        return tree
    return overrides.merged(tree, overrides.at_path(defaults.KEY, Tree(tree.mark, number), tree.mark))


def _made_with(path: Path, text: str) -> int:
    """A run's folder keeps the file as it was given, so its number is in the plan beside it."""
    if path.name == "experiment.yaml" and os.path.isfile(plan := path.with_name("plan.json")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return decode_json(plan.read_bytes(), _Plan).defaults
    return defaults.FIRST if is_old_finding(text) and not has_fields(text) else defaults.CURRENT
