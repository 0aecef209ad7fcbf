"""Digests of a plan and of the user's Python code that it runs. They stay the same when the project is moved.

Imports are found by reading the files, because what a process has imported depends on what else it has done.
"""

import ast
import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path

import msgspec

from splitbrain.cluster.user_class import text_in
from splitbrain.cluster.user_places import is_users_file
from splitbrain.experiments.define.plan.file_paths import map_plan_paths
from splitbrain.experiments.define.plan.plan import Plan

LABELS = ("experiment", "description", "variant", "matrix", "scenario", "params", "place", "record")
"""The fields of a plan that change no run."""


def plan_digest(plan: Plan) -> str:
    """A digest of a plan without its labels and the folders of its files."""
    plain = map_plan_paths(msgspec.json.decode(msgspec.json.encode(plan)), os.path.basename)
    return _digest({key: value for key, value in plain.items() if key not in LABELS})


def code_digest(plan: Plan) -> str:
    """A digest of `code_texts`; "" if the plan runs no Python file of the user's."""
    texts = code_texts(plan)
    return _digest(sorted(texts.values())) if texts else ""


def named_files(plan: Plan) -> set[Path]:
    """The Python files that a plan names."""
    paths = set()

    def note(path: str) -> str:
        if path.endswith(".py"):
            paths.add(Path(path).resolve())
        return path

    map_plan_paths(msgspec.json.decode(msgspec.json.encode(plan)), note)
    return paths


def code_texts(plan: Plan) -> dict[Path, str]:
    """The texts of the Python files that a plan names, and of all that they import, except installed packages."""
    return texts_with_imports(named_files(plan))


def texts_with_imports(paths: Iterable[Path]) -> dict[Path, str]:
    """The texts of some Python files, and of the user's files that they import, directly or not."""
    waiting, texts = sorted(paths), dict[Path, str]()
    folders = list(dict.fromkeys((*(path.parent for path in waiting), *map(Path, sys.path), Path())))
    while waiting:
        path = waiting.pop()
        if path not in texts and (text := text_in(str(path))) is not None:
            texts[path] = text
            waiting += (file.resolve() for file in _imported(path, text, folders) if is_users_file(str(file)))
    return texts


def syntax_of(text: str) -> Iterator[ast.AST]:
    """All nodes of a file's syntax tree; none if it is not Python."""
    with suppress(SyntaxError, ValueError):
        yield from ast.walk(ast.parse(text))


def _imported(path: Path, text: str, folders: list[Path]) -> Iterator[Path]:
    for node in syntax_of(text):
        if isinstance(node, ast.Import):
            for alias in node.names:
                yield from _files_of(alias.name, folders)
        elif isinstance(node, ast.ImportFrom):
            bases = list(path.parents[node.level - 1 : node.level]) if node.level else folders
            for alias in node.names:
                yield from _files_of(f"{node.module or ''}.{alias.name}", bases)


def _files_of(name: str, folders: list[Path]) -> list[Path]:
    """The files of a dotted name and of its packages, in the first folder that has any."""
    parts = name.strip(".").split(".")
    if parts[0] == "splitbrain":
        return []
    for folder in folders:
        stems = [folder.joinpath(*parts[: index + 1]) for index in range(len(parts))]
        files = [file for stem in stems for file in (stem.with_suffix(".py"), stem / "__init__.py")]
        if existing := list(filter(os.path.isfile, files)):
            return existing
    return []


def _digest(value: object) -> str:
    return blake2b(msgspec.json.encode(value, order="sorted"), digest_size=8).hexdigest()
