"""Resolves the names in an address to runs and files of the store, and to nothing outside it.

`find_run` is of no use here, because it takes paths too.
"""

import os
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from flask import current_app, g
from werkzeug.exceptions import NotFound

from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.index import FOLDER_NAME, Entry, entries, with_todays_metrics

LEADS_OUT = "is not served, because a symbolic link may lead out of the store; replace the link by a copy"
_listing = threading.Lock()


def store() -> Path:
    """The folder that is served, without symbolic links in its path."""
    folder: Path = current_app.config["STORE"]
    return folder


@contextmanager
def one_at_a_time() -> Iterator[None]:
    """For pages that are polled. Listing makes many system calls, and each would wait for a thread that computes."""
    with _listing:
        yield


def served_entries() -> list[Entry]:
    """All runs, oldest first, read once for each request. One with a link out of the store has only its name."""
    if "entries" not in g:
        folder, listed = store(), entries(store())
        links = {child.name for child in os.scandir(folder) if child.is_symlink()} if listed else set()
        served = [
            Entry(folder=entry.folder, problem=f"{entry.folder} {LEADS_OUT}")
            if (entry.may_have_links or entry.folder in links) and _leads_out(folder / entry.folder)
            else entry
            for entry in listed
        ]
        g.entries = with_todays_metrics(folder, served)
    found: list[Entry] = g.entries
    return found


def name_of(entry: Entry) -> str:
    """A run's name in addresses: its id, or its folder if that was renamed, since a copy has the same id."""
    named = FOLDER_NAME.fullmatch(entry.folder)
    return entry.run if named and named[2] == entry.run else entry.folder


def served_entry(name: str) -> Entry:
    """The entry of the run with this id or folder name. Raises NotFound."""
    matches = [entry for entry in served_entries() if name and name in (entry.run, entry.folder)]
    if not matches:
        raise NotFound(f"The store has no run {name!r}. It may have been removed.")
    return max(matches, key=lambda entry: name_of(entry) == name)


def served_run(name: str) -> StoredRun:
    """Open the run with this id or folder name. Raises NotFound, StoreError."""
    return open_run(folder_of(served_entry(name)))


def served_file(name: str) -> Path:
    """The regular file at a path relative to the store. Raises NotFound."""
    path = store() / name
    if os.path.isabs(name) or ".." in path.parts or not os.path.isfile(path) or not is_inside(path):
        raise NotFound(f"The store has no file {name!r}.")
    return path


def folder_of(entry: Entry) -> Path:
    """A run's folder. Raises StoreError if it is a link out of the store, or holds one."""
    if _leads_out(folder := store() / entry.folder):
        raise StoreError(f"{entry.folder} {LEADS_OUT}")
    return folder


def _leads_out(folder: Path) -> bool:
    """Any link to a folder counts, since the walk does not look for links behind it."""
    paths = (Path(parent, name) for parent, folders, files in os.walk(folder) for name in (*folders, *files))
    links = filter(os.path.islink, paths)
    return not is_inside(folder) or any(os.path.isdir(link) or not is_inside(link) for link in links)


def is_inside(path: Path) -> bool:
    """Whether a path is in the store once its links are followed."""
    return Path(os.path.realpath(path)).is_relative_to(store())
