"""Reads the experiment files that splitbrain stored: findings, plays, and the copies that runs and sweeps keep.

They stay valid despite removed settings, blank keys, restarts with an end and counts that are compared with shares.
They run with today's emulator.
"""

import os
import re
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.chaos.schedule import MINORITY
from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION, REVISION_KEY, WITH_REMOVED_VALUES
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Mark, Tree, parse, text_of, tree_of
from splitbrain.experiments.define.spec.finding_header import has_fields, header_of
from splitbrain.experiments.define.spec.old_findings import is_old_finding
from splitbrain.experiments.define.spec.problem import Problem
from splitbrain.experiments.define.spec.relative_paths import locate, map_paths
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.text.decoding import decode_json

SWEEP_FILE = re.compile(r"s[0-9a-f]{8}\.yaml")
LIMIT_KEY = "max_affected"
LIMITS_ALL_STEPS = 9  # the last revision in which a minority was the limit of every step; its findings rely on that


class _Plan(msgspec.Struct):
    duration_ns: int  # required, since a file of the user's may have the same name
    revision: int = msgspec.field(default=FIRST_REVISION, name=REVISION_KEY)


def read_experiment(path: Path) -> Tree:
    """A file's tree. A stored file loses its removed values, and names its revision unless that is today's.

    Raises: InvalidFile.
    """
    text = text_of(path)
    tree = parse(text, str(path))
    if has_fields(text):
        tree = map_paths(tree, partial(locate, finding=path))
    if (revision := _stored_revision(path, text)) is None:
        return tree
    from splitbrain.experiments.define.spec.removed_values import without_removed_values  # lazy: for stored files
    from splitbrain.experiments.define.spec.restart_ends import without_restart_ends  # lazy: as above

    if (valid := without_removed_values(tree, path.parent)) != tree:
        tree, revision = valid, min(revision, WITH_REMOVED_VALUES)
    document = tree.plain()
    if (rewritten := without_restart_ends(document)) != document:
        tree = tree_of(rewritten, str(path))
    if revision < REVISION or SWEEP_FILE.fullmatch(path.name):  # a sweep's copy does not tell its revision
        tree = as_stored(tree)
    if revision == REVISION:
        return tree
    whole_file = Mark(str(path), 0)
    is_finding = header_of(text) is not None or is_old_finding(text)
    if is_finding and revision <= LIMITS_ALL_STEPS and "chaos" in tree.keys and LIMIT_KEY not in tree.keys:
        tree = overrides.merged(tree, overrides.at_path(LIMIT_KEY, Tree(whole_file, MINORITY), whole_file))
    return overrides.merged(tree, overrides.at_path(REVISION_KEY, Tree(whole_file, revision), whole_file))


def as_stored(tree: Tree) -> Tree:
    """A tree whose values are marked as those of an earlier release, which accepted more."""
    if isinstance(tree.value, dict):
        return replace(tree, value={key: as_stored(inner) for key, inner in tree.value.items()})
    if isinstance(tree.value, list):
        return replace(tree, value=[as_stored(item) for item in tree.value])
    return replace(tree, is_stored=True)


def revision_warnings(tree: Tree) -> list[Problem]:
    """One warning if a valid file is for an earlier revision."""
    if REVISION_KEY not in tree.keys or (revision := tree.plain()[REVISION_KEY]) == REVISION:
        return []
    message = (
        f"the file is for revision {revision} of the emulator, but runs with {REVISION}, "
        "so its results may differ as the changelog says"
    )
    file, line = tree.mark_of((REVISION_KEY,))
    if not line:  # a stored file's revision stands on no line that the user should delete
        return [Problem(file, 0, "", message, Warn.OTHER_RUN.label)]
    return [Problem(file, line, REVISION_KEY, f"{message}. Check them, and delete this key", Warn.OTHER_RUN.label)]


def _stored_revision(path: Path, text: str) -> int | None:
    """The revision that has stored a file; None for a file of the user's."""
    if path.name == "experiment.yaml" and os.path.isfile(plan := path.with_name("plan.json")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return decode_json(plan.read_bytes(), _Plan).revision
    if header := header_of(text):
        return header.revision
    if SWEEP_FILE.fullmatch(path.name):
        return REVISION
    return FIRST_REVISION if is_old_finding(text) else None
