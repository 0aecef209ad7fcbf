"""Finds the defaults of a file that has no key `defaults`, although it repeats an earlier run."""

import os
import re
from contextlib import suppress
from pathlib import Path

import msgspec

from splitbrain.experiments import defaults
from splitbrain.experiments.decoding import decode_json
from splitbrain.experiments.spec import overrides
from splitbrain.experiments.spec.document import Tree, parse, text_of

FINDING = r"(?m)^# (written by: splitbrain |Found in run [\d,]+ of a hunt |Found by a hunt over |hunted: \{)"
"""Each finding of a release up to 0.9.5 has one of these comments."""


class _Plan(msgspec.Struct):
    duration_ns: int  # required, since a file of the user's may have the same name
    defaults: int = defaults.FIRST


def read_experiment(path: Path) -> Tree:
    """A file's tree, with the key `defaults` if they are not today's. Raises InvalidFile."""
    text = text_of(path)
    tree = parse(text, str(path))
    if defaults.KEY in tree.keys or (number := _made_with(path, text)) == defaults.CURRENT:
        return tree
    return overrides.merged(tree, overrides.at_path(defaults.KEY, Tree(tree.mark, number), tree.mark))


def _made_with(path: Path, text: str) -> int:
    """A run's folder keeps the file as it was given, so its number is in the plan beside it."""
    if path.name == "experiment.yaml" and os.path.isfile(plan := path.with_name("plan.json")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return decode_json(plan.read_bytes(), _Plan).defaults
    return defaults.FIRST if re.search(FINDING, text) else defaults.CURRENT
