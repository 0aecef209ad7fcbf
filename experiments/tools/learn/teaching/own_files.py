"""Collects the user's files that an experiment needs, and rewrites the experiment to find them in its own folder."""

import ast
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.counterexample.shrink.paths import Document, leaves, replaced


class Packed(NamedTuple):
    """An experiment that works in any folder that also holds its files."""

    document: Document
    files: dict[str, Path]  # its name in that folder -> its current path


def packed(document: Document) -> Packed:
    """Collect the files that a document names and their local imports, and rewrite it to use their bare names.

    Raises: BadRequest if two of them would have the same name.
    """
    files: dict[str, Path] = {}
    for where, value in leaves(document):
        if not isinstance(value, str) or (path := _file_in(value)) is None:
            continue
        document = replaced(document, where, value.replace(_path_part(value), path.name, 1))
        for name, file in {path.name: path, **modules_beside(path)}.items():
            if files.setdefault(name, file) != file:
                raise BadRequest(f"{files[name]} and {file} would both be {name}; give one of them another name")
    return Packed(document, files)


def _path_part(value: str) -> str:
    """The path in `path/to/file.py:ClassName`, or the whole value."""
    path, _, name = value.rpartition(":")
    return path if path.endswith(".py") and name.isidentifier() else value


def _file_in(value: str) -> Path | None:
    """The file that a value names, or None. A bare word never counts, even if a file of that name exists."""
    text = _path_part(value)
    if text == value and not Path(value).is_absolute():
        return None
    path = Path(text).resolve()
    return path if path.is_file() else None


def modules_beside(path: Path) -> dict[str, Path]:
    """Name -> file of the modules that a Python file imports from its own folder, and of those that they import."""
    folder, waiting, modules = path.parent, [path] if path.suffix == ".py" else [], dict[str, Path]()
    while waiting:
        for name in _imported(waiting.pop()):
            stem = folder.joinpath(*name.split("."))
            for file in (stem.with_suffix(".py"), stem / "__init__.py"):
                if file.is_file() and file not in (path, *modules.values()):
                    modules[file.relative_to(folder).as_posix()] = file
                    waiting.append(file)
    return modules


def _imported(path: Path) -> Iterator[str]:
    """The modules that a file may import. `from a.b import c` gives a, a.b and a.b.c."""
    for node in ast.walk(ast.parse(path.read_text("utf-8"))):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            names = [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
        else:
            continue
        for name in names:
            parts = name.split(".")
            yield from (".".join(parts[: count + 1]) for count in range(len(parts)))
