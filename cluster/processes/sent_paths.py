"""Decides which paths in the user's folders go to other machines, and which stay behind.

A file that the experiment names is sent. For any other path, the first of these rules that applies decides:

1. What is private stays: hidden files, bundles, stores, `__pycache__` and virtual environments. Except for a bundle, a
   `!` in `.rayignore` that names it lifts this rule.
2. A program's dependencies are sent whole. They are the `DEPENDENCY_FOLDERS` in its folder, or above it.
3. A program's builds are sent. They are the `BUILD_FOLDERS` in the same places.
4. What the user asks for is sent: a folder that the experiment names, and what a `!` in `.rayignore` matches.
5. A path in a build stays only if a pattern names that part of the build, or its type of data.
6. A path that `.rayignore` lists, or else git ignores, stays, unless it is a compiled library that code may load.
7. Any other path is treated as its folder is.

Unreadable and special files are skipped. A folder that stays is read only if it may hold something named or asked for.
"""

import os
from collections.abc import Iterator
from enum import Enum, auto
from functools import cache
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.processes.ignore_files import GitIgnores, IgnoreFiles, Pattern, matches_name
from splitbrain.cluster.store_folders import is_store, is_store_entry

DEPENDENCY_FOLDERS = ("node_modules", "vendor", "deps", "site-packages", "__pypackages__")
BUILD_FOLDERS = ("build", "_build", "dist", "target", "out", "bin", "obj", "lib", "libs", "classes")
BUILD_PARTS = frozenset((*BUILD_FOLDERS, "debug", "release", "x64", "x86"))  # in lower case
COMPILED = frozenset((".so", ".dylib", ".dll", ".class", ".jar", ".beam", ".node", ".wasm"))
CODE = COMPILED | {".py", ".js", ".mjs", ".cjs", ".rb", ".sh"}


class UserFiles(NamedTuple):
    """What an experiment needs of this machine. Paths are absolute."""

    folders: frozenset[Path] = frozenset()
    named: frozenset[Path] = frozenset()  # files that are sent even if their folder stays behind
    named_folders: frozenset[Path] = frozenset()  # these are sent even if they are ignored, but not all inside them
    programs: frozenset[Path] = frozenset()  # the folders of programs, whose dependencies and builds are sent
    bundles: frozenset[Path] = frozenset()  # the images of servers, which are never sent
    variables: frozenset[str] = frozenset()  # the names of the environment variables that programs inherit


class Kind(Enum):
    """How a path is treated, and what is in it unless a rule says otherwise."""

    STAYS = auto()
    SOURCE = auto()
    BUILD = auto()  # patterns for the whole build, or for a type of code, don't apply
    DEPENDENCY = auto()  # no pattern applies


class Selection:
    """The rules for the files of one experiment."""

    def __init__(self, files: UserFiles) -> None:
        self._files = files
        self._git, self._ray = GitIgnores(files.folders), IgnoreFiles(".rayignore", files.folders)
        self._above_programs = {folder for path in files.programs for folder in (path, *path.parents)}
        self._above_named = {folder for path in files.named | files.folders for folder in path.parents}
        self._is_store = cache(is_store)

    def walk(self, place: Path) -> Iterator[tuple[Path, bool]]:
        """A folder or a named file, and the paths below it, each with whether it is sent. Raises OSError.

        A folder that stays behind as a whole is not read. Links below the place are not followed.
        """
        yield place, True
        if place.is_dir():
            yield from self._below(place, self._kind_of_place(place))

    def _kind_of_place(self, place: Path) -> Kind:
        """The kind of the folder at which a walk begins. The folders above it count, up to the top of a repository."""
        kind = Kind.SOURCE
        for folder in (*reversed(place.parents), place)[1:]:
            is_inside = not self._files.folders.isdisjoint(folder.parents)
            if not is_inside and os.path.exists(folder / ".git"):
                kind = Kind.SOURCE
            else:
                kind = self._kind(folder, kind, is_inside=is_inside)
        return kind

    def _below(self, folder: Path, outer: Kind) -> Iterator[tuple[Path, bool]]:
        for path in filter(_can_be_sent, folder.iterdir()):
            kind = Kind.STAYS if self._is_private(path) else self._kind(path, outer, is_inside=True)
            yield path, kind is not Kind.STAYS or path in self._files.named
            if path.is_symlink() or not path.is_dir():
                continue
            if kind is not Kind.STAYS or self._may_hold_request(path):
                yield from self._below(path, kind)

    def _may_hold_request(self, folder: Path) -> bool:
        """Whether the experiment names a path below a folder, or a `!` in `.rayignore` spells one out."""
        negated = (pattern for pattern in self._ray.patterns(folder.parent) if pattern.is_negated)
        return folder in self._above_named or any(pattern.leads_into(folder) for pattern in negated)

    def _is_private(self, path: Path) -> bool:
        """Rule 1."""
        if path.name.startswith("."):
            return not self._requested_name(path).startswith(".")
        if is_bundle(path):  # each machine has its own
            return True
        if self._is_store(path.parent) and is_store_entry(path.name):
            return not self._requested_name(path) and not self._requested_name(path.parent)
        if self._is_only_a_store(path) or path.name == "__pycache__" or os.path.exists(path / "pyvenv.cfg"):
            return not self._requested_name(path)
        return False

    def _is_only_a_store(self, path: Path) -> bool:
        """A store may also hold the user's code. Then only its entries are private."""
        return path not in self._above_named and path not in self._files.folders and self._is_store(path)

    def _requested_name(self, path: Path) -> str:
        """The name by which a `!` in `.rayignore` asks for a path; empty if none does. A `!*` is too vague to count."""
        pattern = self._ray.match(path)
        return pattern.name if pattern and pattern.is_negated and not pattern.matches_any_name else ""

    def _kind(self, path: Path, outer: Kind, *, is_inside: bool) -> Kind:
        """Rules 2 to 7, for a path in a folder of the kind `outer`. `is_inside`: it is below a folder of the user's."""
        if outer is Kind.DEPENDENCY:  # rule 2
            return Kind.DEPENDENCY
        is_by_program = is_inside and path.parent in self._above_programs and os.path.isdir(path)
        if is_by_program and path.name in DEPENDENCY_FOLDERS:
            return Kind.DEPENDENCY
        if is_by_program and path.name in BUILD_FOLDERS:  # rule 3
            return Kind.BUILD
        if self._is_asked_for(path):  # rule 4
            return Kind.BUILD if outer is Kind.BUILD else Kind.SOURCE
        if outer is Kind.BUILD:  # rule 5
            return Kind.STAYS if self._is_ignored_in_build(path) else Kind.BUILD
        if self._is_ignored(path) and not self._is_library(path):  # rule 6
            return Kind.STAYS
        return outer  # rule 7

    def _is_asked_for(self, path: Path) -> bool:
        pattern = self._ray.match(path)
        return path in self._files.named_folders or (pattern is not None and pattern.is_negated)

    def _is_ignored_in_build(self, path: Path) -> bool:
        """Whether any pattern since the last `!` names this part of a build, or this type of data."""
        builds = (folder for folder in path.parents if folder.name in BUILD_FOLDERS)
        build = next(folder for folder in builds if folder.parent in self._above_programs)
        is_data = not (os.path.isdir(path) or is_code(path))
        for pattern in (*self._ray.patterns(path.parent), *self._git.patterns(path.parent)):
            if not pattern.matches(path):
                continue
            if pattern.is_negated:
                return False
            if (is_data and not pattern.matches_any_name) or _names_part(pattern, path, build):
                return True
        return False

    def _is_ignored(self, path: Path) -> bool:
        pattern = self._ray.match(path) or self._git.match(path)
        return pattern is not None and not pattern.is_negated

    def _is_library(self, path: Path) -> bool:
        """Whether it is a Python extension module, or a compiled file below a program's folder."""
        if path.match("*.cpython-*.so") or path.match("*.abi3.so"):
            return True
        return not COMPILED.isdisjoint(path.suffixes) and not self._files.programs.isdisjoint(path.parents)


def _can_be_sent(path: Path) -> bool:
    """Whether it is a link, or a file or a folder that can be read."""
    return path.is_symlink() or (os.access(path, os.R_OK) and (path.is_dir() or path.is_file()))


def _names_part(pattern: Pattern, path: Path, build: Path) -> bool:
    """Whether a pattern names a path in a build, or a folder between the two.

    Lines such as `debug/` stand for whole builds, so those folders and dependencies count only with the build's name.
    """
    globs = pattern.named_below(build.parent)
    if not globs:
        return False
    *folder_globs, last_glob = globs
    names = path.relative_to(build).parts
    if any(matches_name(build.name, glob) for glob in folder_globs):
        return any(matches_name(name, last_glob) for name in names)
    if any(name in DEPENDENCY_FOLDERS for name in names):
        return False
    return any(matches_name(name, last_glob) for name in names if name.lower() not in BUILD_PARTS)


def is_code(file: Path) -> bool:
    """Whether a file is a program or a library, going by its name and mode."""
    return not CODE.isdisjoint(file.suffixes) or (not file.suffix and os.access(file, os.X_OK))
