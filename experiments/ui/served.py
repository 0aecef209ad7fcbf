"""Resolves the names in an address to runs and files of the store, and to nothing outside it.

`find_run` is of no use here, because it takes paths too.
"""

import os
from pathlib import Path

from flask import current_app
from werkzeug.exceptions import NotFound

from splitbrain.experiments.store import StoredRun, StoreError, open_run
from splitbrain.experiments.store.index import Entry, entries


def store() -> Path:
    """The folder that is served, without symbolic links in its path."""
    folder: Path = current_app.config["STORE"]
    return folder


def served_run(name: str) -> StoredRun:
    """Open the run with this id or folder name. Raises NotFound, StoreError."""
    for entry in entries(store()):
        if name and name in (entry.run, entry.folder):
            return open_run(folder_of(entry))
    raise NotFound(f"The store has no run {name!r}. It may have been removed.")


def served_file(name: str) -> Path:
    """The regular file at a path relative to the store. Raises NotFound."""
    path = store() / name
    if os.path.isabs(name) or ".." in path.parts or not os.path.isfile(path) or not is_inside(path):
        raise NotFound(f"The store has no file {name!r}.")
    return path


def folder_of(entry: Entry) -> Path:
    """A run's folder. Raises StoreError if it is a symbolic link or holds one."""
    folder = store() / entry.folder
    if folder.is_symlink() or any(path.is_symlink() for path in folder.rglob("*")):
        raise StoreError(f"{entry.folder} has a symbolic link, which may lead out of the store; copy the run instead")
    return folder


def is_inside(path: Path) -> bool:
    """Whether a path is in the store once its links are followed."""
    return Path(os.path.realpath(path)).is_relative_to(store())
