"""Reads the experiment files that splitbrain stored: findings, plays, and the copies that runs and sweeps keep.

They stay valid whatever they say of removed settings, and run with today's emulator.
"""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from splitbrain.actors.removed_settings import ALWAYS
from splitbrain.cluster.user_class import text_in
from splitbrain.experiments.define.revision import FIRST_REVISION, REVISION, too_new
from splitbrain.experiments.define.spec.document import Tree, parse, text_of
from splitbrain.experiments.define.spec.finding_header import has_fields, header_of
from splitbrain.experiments.define.spec.old_findings import is_old_finding
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.relative_paths import locate, map_paths
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.text.decoding import decode_json

REVISION_KEY = "defaults"
SWEEP_FILE = re.compile(r"s[0-9a-f]{8}\.yaml")
MAY_DIFFER = "so its results may differ as the changelog says"
WARNING = Warn.OTHER_RUN.label


class _Plan(msgspec.Struct):
    duration_ns: int  # required, since a file of the user's may have the same name
    revision: int = msgspec.field(default=FIRST_REVISION, name=REVISION_KEY)


def read_experiment(path: Path) -> Tree:
    """A file's tree, with a finding's paths located, and without a stored file's removed settings.

    Raises: InvalidFile.
    """
    text = text_of(path)
    tree = _parsed(text, path)
    if (revision := _stored_revision(path, text)) is None:
        return tree
    if message := too_new(revision):
        raise InvalidFile([Problem(str(path), 0, "", message)])
    return _without(tree, [value for _, value in _removed_settings(tree, path.parent)])


def revision_warnings(tree: Tree, path: Path) -> list[Problem]:
    """One warning if the run of a valid file may have changed since it was written. `tree` is as it will run."""
    text = text_of(path) if os.path.isfile(path) else ""
    stored = _stored_revision(path, text)
    revision = tree.plain()[REVISION_KEY] if REVISION_KEY in tree.keys else stored or REVISION
    if revision < REVISION:
        message = f"the file is for revision {revision} of the emulator, but runs with {REVISION}, {MAY_DIFFER}"
        if stored is None:
            return [tree.problem((REVISION_KEY,), f"{message}. Check them, and delete this key", WARNING)]
        return [Problem(str(path), 0, "", message, WARNING)]
    if stored is not None:
        for name, value in _removed_settings(_parsed(text, path), path.parent):
            if name not in ALWAYS or value.plain() not in (ALWAYS[name], [ALWAYS[name]]):  # a matrix has a list
                message = f"this value was removed, and the file runs without it, {MAY_DIFFER}"
                return [Problem(*value.mark, name, message, WARNING)]
    return []


def _parsed(text: str, path: Path) -> Tree:
    tree = parse(text, str(path))
    return map_paths(tree, partial(locate, finding=path)) if has_fields(text) else tree


def _stored_revision(path: Path, text: str) -> int | None:
    """The revision that has stored a file, unless the file itself names one. None for a file of the user's."""
    if path.name == "experiment.yaml" and os.path.isfile(plan := path.with_name("plan.json")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return decode_json(plan.read_bytes(), _Plan).revision
    if header := header_of(text):
        return header.revision
    if SWEEP_FILE.fullmatch(path.name):
        return REVISION
    return FIRST_REVISION if is_old_finding(text) else None


def _removed_settings(file: Tree, folder: Path) -> Iterator[tuple[str, Tree]]:
    """The name and the value of each, also behind the dotted keys of variants and of a matrix."""
    for key, value in _entries(file):
        name = key.rpartition(".")[2]
        is_removed = name in ALWAYS or (name == "routing" and value.value is None)
        if is_removed and not _is_users_field(name, file, folder):
            yield name, value


def _is_users_field(name: str, file: Tree, folder: Path) -> bool:
    """Whether a Python file that an experiment names declares this field. Reading must not execute it."""
    places = [value.value for _, value in _entries(file) if isinstance(value.value, str) and ".py:" in value.value]
    sources = (text_in(str(folder / place.rpartition(":")[0])) or "" for place in places)
    return any(re.search(rf"(?m)^\s+{name}\s*:", source) for source in sources)


def _entries(tree: Tree) -> Iterator[tuple[str, Tree]]:
    """The keys and values of all mappings in a tree."""
    if isinstance(tree.value, dict):
        for key, inner in tree.value.items():
            yield key, inner
            yield from _entries(inner)
    elif isinstance(tree.value, list):
        for inner in tree.value:
            yield from _entries(inner)


def _without(tree: Tree, dropped: list[Tree]) -> Tree:
    """A tree without the keys that have these very values."""
    if isinstance(tree.value, list):
        return replace(tree, value=[_without(inner, dropped) for inner in tree.value])
    if not isinstance(tree.value, dict):
        return tree
    kept = {key: _without(inner, dropped) for key, inner in tree.value.items() if all(inner is not v for v in dropped)}
    return replace(tree, value=kept, keys={key: mark for key, mark in tree.keys.items() if key in kept})
