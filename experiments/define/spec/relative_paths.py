"""Resolves the files that an experiment file names: first in its own folder, else in the current folder."""

import os
import shlex
import unicodedata
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Literal

from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.latency import FILE, names_a_file
from splitbrain.experiments.define.spec.overrides import EXTENDS, REPLACE, SCENARIOS
from splitbrain.experiments.define.spec.program_command import with_absolute_paths
from splitbrain.experiments.define.spec.short_forms import Keys, below, names_a_schedule

NAMING = (
    "capacity",
    "check",
    "client",
    "fault",
    "latency",
    "metrics",
    "model",
    "mutant",
    "prices",
    SCENARIOS,
    "system",
    "use",
)
"""Keys whose values may name a file, or a class or function in a file: path/to/file.py:ClassName."""
WHOLE = ("capacity", "latency", "model", "prices", SCENARIOS)
"""Keys that name a whole file. Under the other keys a plain word such as raft is never taken for a file."""
COMMAND = "program.command"
FOLDER = "client_dir"
IMAGE = "server.image"


def resolve_paths(tree: Tree, folder: Path, key: str = "", *, place: Keys = ()) -> Tree:
    """The tree with absolute paths for the named files that exist in this folder."""
    if isinstance(tree.value, dict):
        children = {
            name: resolve_paths(inner, folder, _naming(key, name), place=below(place, name))
            for name, inner in tree.value.items()
        }
        return Tree(tree.mark, children, tree.keys)
    if isinstance(tree.value, list):
        return Tree(
            tree.mark, [resolve_paths(inner, folder, key, place=below(place, i)) for i, inner in enumerate(tree.value)]
        )
    if names_a_schedule(tree.value, place) and (schedule := file_in(folder, str(tree.value))):
        return Tree(tree.mark, str(schedule.resolve()))
    if key == COMMAND and isinstance(tree.value, str):
        return Tree(tree.mark, with_absolute_paths(tree.value, folder))
    if key == FOLDER and isinstance(tree.value, str) and os.path.isdir(folder / tree.value):
        return Tree(tree.mark, str((folder / tree.value).resolve()))
    if key == IMAGE and isinstance(tree.value, str):
        return Tree(tree.mark, image_path(tree.value, folder))
    if key not in NAMING or not isinstance(tree.value, str) or (key == "latency" and not names_a_file(tree.value)):
        return tree
    path, colon, name = tree.value.rpartition(":") if ".py:" in tree.value else (tree.value, "", "")
    resolved = file_in(folder, path) if name or key in WHOLE else None
    return tree if resolved is None else Tree(tree.mark, f"{resolved.resolve()}{colon}{name}")


def image_path(image: str, folder: Path) -> str:
    """The absolute form of a server's `image`; unchanged if nothing is there, as for a name such as redis:7."""
    path = os.path.expanduser(image)
    for place in (folder / path, Path(path)):
        if image and os.path.exists(place):
            return os.path.abspath(place)
    return image


def map_paths(tree: Tree, change: Callable[[str], str], key: str = "") -> Tree:
    """The tree with `change` applied to each text that `resolve_paths` may take for a path."""
    if isinstance(tree.value, dict):
        children = {name: map_paths(inner, change, _naming(key, name)) for name, inner in tree.value.items()}
        return Tree(tree.mark, children, tree.keys)
    if isinstance(tree.value, list):
        return Tree(tree.mark, [map_paths(inner, change, key) for inner in tree.value])
    if not isinstance(tree.value, str):
        return tree
    text = tree.value
    if key == COMMAND:
        text = map_words(text, change)
    elif key in NAMING and ".py:" in text:
        path, _, name = text.rpartition(":")
        text = f"{change(path)}:{name}"
    elif key in (*WHOLE, FOLDER, IMAGE):
        text = change(text)
    return tree if text == tree.value else Tree(tree.mark, text)


def map_words(command: str, change: Callable[[str], str]) -> str:
    """A command with `change` applied to each of its words."""
    try:
        words = shlex.split(command)
    except ValueError:  # the settings report it
        return command
    changed = [change(word) for word in words]
    return command if changed == words else shlex.join(changed)


def locate(path: str, *, finding: Path) -> str:
    """The absolute form of a path in a finding, which begins with ./ or ../; unchanged if nothing is there.

    A finding may have been copied out of its store. So for ../../src/a.py, src/a.py beside it is tried first, and
    the same in the folder above and in the current folder last.
    """
    if not path.startswith(("./", "../")):
        return path
    folder = finding.resolve().parent
    in_project = Path(*(part for part in Path(path).parts if part != ".."))
    if (folder / in_project).is_file():
        return str(folder / in_project)
    places = (folder / path, folder / in_project, folder.parent / in_project, in_project)
    return next((os.path.abspath(place) for place in places if os.path.exists(place)), path)


def files_named(tree: Tree, key: str = "", place: Keys = ()) -> Iterator[str]:
    """The files that an experiment file refers to, with their paths as written."""
    if isinstance(tree.value, dict):
        for name, inner in tree.value.items():
            yield from files_named(inner, _naming(key, name), below(place, name))
    elif isinstance(tree.value, list):
        for index, inner in enumerate(tree.value):
            yield from files_named(inner, key, below(place, index))
    elif names_a_schedule(tree.value, place):
        yield str(tree.value)
    elif key in NAMING and isinstance(tree.value, str):
        if ".py:" in tree.value:
            yield tree.value.rpartition(":")[0]
        elif key in WHOLE and Path(tree.value).suffix:
            yield tree.value


def _naming(key: str, name: str) -> str:
    """The key that a value counts as: the last part of a dotted path, but `latency` for `latency.file`."""
    for qualified in (COMMAND, IMAGE):
        if f".{key}.{name}".endswith(f".{qualified}"):
            return qualified
    return (
        key if name == REPLACE or (key, name) in (("latency", FILE), (SCENARIOS, EXTENDS)) else name.rpartition(".")[2]
    )


def file_in(folder: Path, name: str) -> Path | None:
    """The path of a file, or None if it isn't there.

    Names are read in Unicode NFC, but some file systems store them decomposed (NFD), so both are tried.
    """
    forms: tuple[Literal["NFC", "NFD"], ...] = ("NFC", "NFD")
    for form in forms:
        try:
            path = folder / unicodedata.normalize(form, name)
            if path.resolve().is_file():
                return path
        except OSError, ValueError, RuntimeError:  # name too long, invalid characters, or a symlink loop
            return None
    return None
