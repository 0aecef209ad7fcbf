"""Takes a snapshot of the files that the user's code may read, and finds those that have changed since.

A snapshot has a bounded cost: it hashes the files nearest to the top. The others are judged by their ctime, and only
when work is resumed. Unlike the mtime, a ctime can't be set back, and `mv` and `cp -p` change it too.
"""

import hashlib
import os
import re
import stat
import time
from collections import deque
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from functools import cache
from itertools import chain, islice
from pathlib import Path

import msgspec

from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.store_folders import is_store, is_store_entry
from splitbrain.experiments.results.store.output_files import output_files

MOST_LISTED = 1_000  # files and folders in a snapshot
MOST_HASHED_BYTES = 16_000_000  # of all its files together
MOST_VISITED = 500_000  # by a search for changes
NO_HASH = ""  # of a folder
OF_TOOLS = re.compile(
    r"\.(git|hg|svn|idea|hypothesis|DS_Store|(pytest|mypy|ruff)_cache|.+\.sw[op]|splitbrain-\w+\.part)|__pycache__"
)


class Snapshot(msgspec.Struct, frozen=True, kw_only=True):
    """The input files at one moment. Paths are absolute, and those of folders end in a slash."""

    taken_ns: int  # since 1970
    folders: tuple[str, ...]
    hashes: dict[str, str]  # by path; unless `is_whole`, also NO_HASH for each folder whose files are all here
    is_whole: bool  # whether `hashes` has all files
    outputs: tuple[str, ...] = ()  # what the command writes
    edited: tuple[str, ...] = ()  # files that were written to during the runs, even if they were restored later

    def name_of(self, path: str) -> str:
        """A path relative to the innermost of the folders that has it."""
        return min(filter(None, (path.removeprefix(folder) for folder in self.folders)), key=len, default=path)


def snapshot_of(folders: Iterable[Path], named: Iterable[Path], store: Path) -> Snapshot:
    """A snapshot of some folders, and of files that may be elsewhere."""
    taken_ns, outputs = time.time_ns(), output_files()
    tops = tuple(sorted({os.path.join(os.path.realpath(folder), "") for folder in folders}))
    listed = list(islice(_walk(tops, store), MOST_LISTED + 1))
    is_whole, left_bytes = len(listed) <= MOST_LISTED, MOST_HASHED_BYTES
    hashes = {} if is_whole else dict.fromkeys(filter(_is_folder, listed), NO_HASH)
    for path in dict.fromkeys((*sorted(map(str, named)), *sorted(listed))):
        if not _is_folder(path) and path not in outputs:
            hashes[path], read_bytes = _file_hash(path, left_bytes // 2)  # one file leaves room for the others
            left_bytes -= read_bytes
    return Snapshot(taken_ns=taken_ns, folders=tops, hashes=hashes, is_whole=is_whole, outputs=tuple(sorted(outputs)))


def _is_folder(path: str) -> bool:
    return path.endswith("/")


def content_hash(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def _file_hash(path: str, most_bytes: int) -> tuple[str, int]:
    """The hash of a file's content, or of its status if it is too large, and how many bytes were read."""
    try:
        status = os.stat(path)
        if status.st_size > most_bytes:
            return content_hash(b"%d %d %d" % (status.st_ino, status.st_size, status.st_ctime_ns)), 0
        with open(path, "rb") as file:
            return content_hash(file.read(status.st_size)), status.st_size
    except OSError:
        return "unreadable", 0


def differing(before: Snapshot, after: Snapshot) -> list[str]:
    """The files that two snapshots show to differ: first the edited ones, then those that only one has."""
    old, new = before.hashes, after.hashes
    paths = [path for path in new if old.get(path, new[path]) != new[path]]
    if before.is_whole and after.is_whole:
        paths += sorted(old.keys() ^ new.keys())
    return [path for path in paths if path not in (*before.outputs, *after.outputs)]


def changed_since(before: Snapshot, now: Snapshot, store: Path) -> list[str]:
    """Some files or folders that have changed since a snapshot; empty only if none has."""
    if changed := differing(before, now) or list(before.edited):
        return changed
    return [] if before.is_whole and now.is_whole else _changed_beyond_hashes(before, now, store)


def _changed_beyond_hashes(before: Snapshot, now: Snapshot, store: Path) -> list[str]:
    """Search what the snapshots don't both list, until the first change. Folders too large to search count as changed.

    Adding, removing or renaming a file sets its folder's ctime, so this also notices files that no snapshot lists.
    """
    if before.folders != now.folders:
        return sorted({*before.folders} ^ {*now.folders})
    need_no_search = {*before.outputs, *now.outputs, *(before.hashes.keys() & now.hashes.keys())}
    for count, path in enumerate(chain(before.hashes, _walk(now.folders, store))):
        if count > MOST_VISITED:
            return list(now.folders)
        if path not in need_no_search and _is_written_since(path, before.taken_ns):
            return [path]
    return []


def written_since(snapshot: Snapshot) -> tuple[str, ...]:
    """The files of a snapshot that were written to or removed since."""
    files = (path for path in snapshot.hashes if not _is_folder(path))
    return tuple(path for path in files if _is_written_since(path, snapshot.taken_ns))


def _is_written_since(path: str, time_ns: int) -> bool:
    try:
        return os.stat(path).st_ctime_ns > time_ns
    except OSError:
        return True


def _walk(tops: Collection[str], store: Path) -> Iterator[str]:
    """The regular files in some folders, breadth first, and each folder after its files. Links are followed."""
    waiting, seen, own_store = deque(tops), set[str](), os.path.realpath(store)
    is_store_cached = cache(is_store)  # it lists the folder again
    while waiting:
        folder = waiting.popleft()
        real = os.path.realpath(folder)
        is_inner_venv = folder not in tops and os.path.exists(f"{folder}pyvenv.cfg")
        if real in seen or is_inner_venv:
            continue
        seen.add(real)
        if is_bundle(folder):  # it counts as one file, and only for the runs that use it
            continue
        has_runs = real == own_store
        with suppress(OSError), os.scandir(folder) as entries:
            for entry in entries:
                if is_store_entry(entry.name) and (has_runs or is_store_cached(Path(folder))):
                    has_runs = True
                elif not OF_TOOLS.fullmatch(entry.name):
                    mode = _mode_of(entry)
                    if stat.S_ISDIR(mode):
                        waiting.append(f"{entry.path}/")
                    elif stat.S_ISREG(mode):
                        yield entry.path
        if not has_runs:  # each new run sets the ctime of its store
            yield folder


def _mode_of(entry: os.DirEntry[str]) -> int:
    try:
        return stat.S_IFDIR if entry.is_dir() else entry.stat().st_mode
    except OSError:  # such as a link that leads nowhere
        return 0
