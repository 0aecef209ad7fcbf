"""Reads the experiment files that splitbrain stored: findings, plays, and the copies that runs and sweeps keep.

They stay valid despite removed keys, a renamed metric, blank keys, restarts with an end and counts that are compared
with shares. They run with today's emulator, but keep the values that Raft had by default.
"""

import os
import re
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.chaos.schedule import MINORITY
from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION, REVISION_KEY, WITH_REMOVED_VALUES, too_new
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import SourceFile, Tree, parse, text_of, tree_of
from splitbrain.experiments.define.spec.finding_header import has_fields, header_of
from splitbrain.experiments.define.spec.old_findings import is_old_finding
from splitbrain.experiments.define.spec.paper_defaults import HAS_PAPER_DEFAULTS
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.relative_paths import locate, map_paths
from splitbrain.experiments.define.spec.renamed_metric import LAST_REVISION_WITH_NAME, renamed_file
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.text.decoding import decode_json

SWEEP_FILE = re.compile(r"s[0-9a-f]{8}\.yaml")
LIMIT_KEY = "max_affected"
LIMITS_ALL_STEPS = 9  # the last revision in which a minority was the limit of every step; its findings rely on that
WITH_PAPER_DEFAULTS = 10  # the last revision in which Raft's defaults were those of the paper


class _Plan(msgspec.Struct):
    duration_ns: int  # required, since a file of the user's may have the same name
    revision: int = msgspec.field(default=FIRST_REVISION, name=REVISION_KEY)


def read_experiment(path: Path) -> Tree:
    """A file's tree, with its revision in `sources`. A stored file is upgraded. Raises InvalidFile."""
    text = text_of(path)
    tree = parse(text, str(path))
    if has_fields(text):
        tree = map_paths(tree, partial(locate, finding=path))
    revision = _stored_revision(path, text)
    if message := too_new(revision):
        raise InvalidFile([Problem(str(path), 0, "", message)])
    if revision is None:
        revision = REVISION
    else:
        is_finding = header_of(text) is not None or is_old_finding(text)
        tree, revision = _upgraded(tree, path, revision, is_finding=is_finding)
    return replace(tree, sources=(SourceFile(path, path.parent, revision),))


def _upgraded(tree: Tree, path: Path, revision: int, *, is_finding: bool) -> tuple[Tree, int]:
    """A stored file in today's form, and the revision that it counts as."""
    from splitbrain.experiments.define.spec.removed_values import (  # lazy: for stored files
        has_removed_values,
        without_removed_keys,
    )
    from splitbrain.experiments.define.spec.restart_ends import without_restart_ends  # lazy: as above

    if has_removed_values(tree, path.parent):
        revision = min(revision, WITH_REMOVED_VALUES)
    is_sweep = SWEEP_FILE.fullmatch(path.name) is not None  # its copy does not tell its revision
    tree = without_removed_keys(tree, path.parent)
    if revision <= LAST_REVISION_WITH_NAME or is_sweep:
        tree = renamed_file(tree)
    document = tree.plain()
    if (rewritten := without_restart_ends(document)) != document:
        tree = tree_of(rewritten, str(path))
    if revision < REVISION or is_sweep:
        tree = as_stored(tree)
    if is_finding and revision <= LIMITS_ALL_STEPS and "chaos" in tree.keys and LIMIT_KEY not in tree.keys:
        tree = overrides.merged(tree, tree_of({LIMIT_KEY: MINORITY}, str(path)))
    if revision <= WITH_PAPER_DEFAULTS:
        tree = overrides.merged(tree, tree_of({HAS_PAPER_DEFAULTS: True}, str(path)))
    return tree, revision


def as_stored(tree: Tree) -> Tree:
    """A tree whose values are marked as those of an earlier release, which accepted more."""
    if isinstance(tree.value, dict):
        return replace(tree, value={key: as_stored(inner) for key, inner in tree.value.items()})
    if isinstance(tree.value, list):
        return replace(tree, value=[as_stored(item) for item in tree.value])
    return replace(tree, is_stored=True)


def revision_warnings(tree: Tree) -> list[Problem]:
    """One warning if an earlier revision has stored the file, or one that it extends."""
    for path, _, revision in tree.sources:
        if revision != REVISION:
            message = (
                f"the file is for revision {revision} of the emulator, but runs with {REVISION}, "
                "so its results may differ as the changelog says"
            )
            return [Problem(str(path), 0, "", message, Warn.OTHER_RUN.label)]
    return []


def _stored_revision(path: Path, text: str) -> int | None:
    """The revision that has stored a file; None for a file of the user's."""
    if header := header_of(text):  # a run's copy of a finding is as old as the finding
        return header.revision
    if path.name == "experiment.yaml" and os.path.isfile(plan := path.with_name("plan.json")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return decode_json(plan.read_bytes(), _Plan).revision
    if SWEEP_FILE.fullmatch(path.name):
        return REVISION
    return FIRST_REVISION if is_old_finding(text) else None
