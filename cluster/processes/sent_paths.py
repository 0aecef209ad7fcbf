"""Decides which paths in the user's folders go to other machines, and which stay behind."""

import os
from collections.abc import Iterator
from enum import Enum, auto
from functools import cache
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.processes.ignore_files import IgnoreFiles, Pattern, matches_name
from splitbrain.cluster.store_folders import is_store, is_store_entry

DEPENDENCY_FOLDERS = ("node_modules", "vendor", "deps", "site-packages", "__pypackages__")
BUILD_FOLDERS = ("build", "_build", "dist", "target", "out", "bin", "obj", "lib", "libs", "classes")
BUILD_PARTS = frozenset((*BUILD_FOLDERS, "debug", "release", "x64", "x86"))  # in lower case
COMPILED = frozenset((".so", ".dylib", ".dll", ".class", ".jar", ".beam", ".node", ".wasm"))
CODE = COMPILED | {".py", ".js", ".mjs", ".cjs", ".rb", ".sh"}


class UserFiles(NamedTuple):
    """What an experiment needs of this machine, as absolute paths."""

    folders: frozenset[Path] = frozenset()
    named: frozenset[Path] = frozenset()  # files that are sent even if their folder stays behind
    named_folders: frozenset[Path] = frozenset()  # these are sent even if they are ignored, but not all inside them
    programs: frozenset[Path] = frozenset()  # the folders of programs, whose dependencies and builds are sent
    bundles: frozenset[Path] = frozenset()  # the images of servers, which are never sent


class Kind(Enum):
    """How a path is treated, and what is in it unless a rule says otherwise."""

    STAYS = auto()
    SOURCE = auto()
    BUILD = auto()  # patterns for the whole build, or for a type of code, don't apply
    DEPENDENCY = auto()  # nothing can be ignored


class Selection:
    """The rules for the files of one experiment."""

    def __init__(self, files: UserFiles) -> None:
        self._files = files
        self._git, self._ray = IgnoreFiles(".gitignore", files.folders), IgnoreFiles(".rayignore", files.folders)
        self._above_programs = {folder for path in files.programs for folder in (path, *path.parents)}
        self._above_named = {folder for path in files.named | files.folders for folder in path.parents}
        self._is_store = cache(is_store)

    def walk(self, place: Path) -> Iterator[tuple[Path, bool]]:
        """A folder or a named file, and the paths below it, each with whether it is sent. Raises OSError.

        A folder that stays behind as a whole is not read. Links below the place are not followed.
        """
        yield place, True
        if place.is_dir():
            kind = Kind.SOURCE
            for folder in (*reversed(place.parents), place)[1:]:
                is_inside = not self._files.folders.isdisjoint(folder.parents)
                is_top = not is_inside and os.path.exists(folder / ".git")
                kind = Kind.SOURCE if is_top else self._by_patterns(folder, kind, is_inside=is_inside)
            yield from self._below(place, kind)

    def _below(self, folder: Path, outer: Kind) -> Iterator[tuple[Path, bool]]:
        for path in folder.iterdir():
            if not path.is_symlink() and not (os.access(path, os.R_OK) and (path.is_dir() or path.is_file())):
                continue
            kind = Kind.STAYS if self._is_private(path) else self._by_patterns(path, outer, is_inside=True)
            yield path, kind is not Kind.STAYS or path in self._files.named
            if not path.is_symlink() and path.is_dir() and (kind is not Kind.STAYS or self._has_exception(path)):
                yield from self._below(path, kind)

    def _has_exception(self, folder: Path) -> bool:
        negated = (pattern for pattern in self._ray.patterns(folder.parent) if pattern.is_negated)
        return folder in self._above_named or any(pattern.leads_into(folder) for pattern in negated)

    def _is_private(self, path: Path) -> bool:
        """Whether a path stays although no ignore file lists it. A `!*` is too vague to send such a path."""
        if path.name.startswith("."):
            return not self._request(path).startswith(".")
        if is_bundle(path):  # each machine has its own
            return True
        if self._is_store(path.parent) and is_store_entry(path.name):
            return not (self._request(path) or self._request(path.parent))
        is_only_store = path not in self._above_named and path not in self._files.folders and self._is_store(path)
        is_generated = is_only_store or path.name == "__pycache__" or os.path.exists(path / "pyvenv.cfg")
        return is_generated and not self._request(path)

    def _request(self, path: Path) -> str:
        """The name by which a `!` in `.rayignore` asks for a path; empty if none does."""
        pattern = self._ray.match(path)
        return pattern.name if pattern and pattern.is_negated and not pattern.matches_any_name else ""

    def _by_patterns(self, path: Path, outer: Kind, *, is_inside: bool) -> Kind:
        """The kind of a path in a folder of the kind `outer`. `is_inside`: it is below one of the user's folders."""
        if outer is Kind.DEPENDENCY:
            return outer
        if is_inside and path.parent in self._above_programs and os.path.isdir(path):
            if path.name in DEPENDENCY_FOLDERS:
                return Kind.DEPENDENCY
            if path.name in BUILD_FOLDERS:
                return Kind.BUILD
        of_ray = self._ray.match(path)
        if path in self._files.named_folders or (of_ray and of_ray.is_negated):
            return Kind.SOURCE if outer is Kind.STAYS else outer
        if outer is Kind.BUILD:
            return Kind.STAYS if self._is_ignored_in_build(path) else outer
        pattern = of_ray or self._git.match(path)
        if outer is Kind.STAYS or pattern is None or pattern.is_negated:
            return outer
        is_library = not COMPILED.isdisjoint(path.suffixes) and not self._files.programs.isdisjoint(path.parents)
        is_python_extension = path.match("*.cpython-*.so") or path.match("*.abi3.so")
        return outer if is_library or is_python_extension else Kind.STAYS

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


def _names_part(pattern: Pattern, path: Path, build: Path) -> bool:
    """Whether a pattern names a path in a build, or a folder between the two.

    Lines such as `debug/` stand for whole builds, so those folders and dependencies count only with the build's name.
    """
    names = list(path.relative_to(build).parts)
    globs = pattern.named_below(build.parent)
    if not any(matches_name(build.name, glob) for glob in globs[:-1]):
        is_dependency = any(name in DEPENDENCY_FOLDERS for name in names)
        names = [] if is_dependency else [name for name in names if name.lower() not in BUILD_PARTS]
    return bool(globs) and any(matches_name(name, globs[-1]) for name in names)


def is_code(file: Path) -> bool:
    """Whether a file is a program or a library, going by its name and mode."""
    return not CODE.isdisjoint(file.suffixes) or (not file.suffix and os.access(file, os.X_OK))
