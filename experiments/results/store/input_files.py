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
from itertools import chain, islice
from pathlib import Path

import msgspec

from splitbrain.cluster.processes.bundle.folder import is_bundle
from splitbrain.cluster.store_folders import is_store, is_store_entry
from splitbrain.experiments.results.store.output_files import output_files

MOST_LISTED = 1_000  # files and folders in a snapshot
MOST_HASHED_BYTES = 16_000_000  # of all its files together
MOST_VISITED = 500_000  # by a search for changes
OF_TOOLS = re.compile(
    r"\.(git|hg|svn|idea|hypothesis|DS_Store|(pytest|mypy|ruff)_cache|.+\.sw[op]|splitbrain-\w+\.part)|__pycache__"
)


class Snapshot(msgspec.Struct, frozen=True, kw_only=True):
    """The input files at one moment. Paths are absolute, and those of folders end in a slash."""

    taken_ns: int  # since 1970
    folders: tuple[str, ...]
    hashes: dict[str, str]  # by path
    is_whole: bool  # whether `hashes` has all files; if not, it also has the folders whose files it has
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
    hashes = {} if is_whole else {path: "" for path in listed if path.endswith("/")}
    for path in dict.fromkeys((*sorted(map(str, named)), *sorted(listed))):
        if not path.endswith("/") and path not in outputs:
            hashes[path], read_bytes = _file_hash(path, left_bytes // 2)  # one file leaves room for the others
            left_bytes -= read_bytes
    return Snapshot(taken_ns=taken_ns, folders=tops, hashes=hashes, is_whole=is_whole, outputs=tuple(sorted(outputs)))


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
    """Files that have changed since a snapshot; empty only if none has. Folders too large to search count too."""
    changed = differing(before, now) or list(before.edited)
    if changed or (before.is_whole and now.is_whole):
        return changed
    if before.folders != now.folders:
        return sorted({*before.folders} ^ {*now.folders})
    settled = {*before.outputs, *now.outputs, *(before.hashes.keys() & now.hashes.keys())}
    for count, path in enumerate(chain(before.hashes, _walk(now.folders, store))):
        if count > MOST_VISITED:
            return list(now.folders)
        if path not in settled and _is_written_since(path, before.taken_ns):
            return [path]
    return []


def written_since(snapshot: Snapshot) -> tuple[str, ...]:
    """The files of a snapshot that were written to or removed since."""
    files = (path for path in snapshot.hashes if not path.endswith("/"))
    return tuple(path for path in files if _is_written_since(path, snapshot.taken_ns))


def _is_written_since(path: str, time_ns: int) -> bool:
    try:
        return os.stat(path).st_ctime_ns > time_ns
    except OSError:
        return True


def _walk(tops: Collection[str], store: Path) -> Iterator[str]:
    """The regular files in some folders, breadth first, and each folder after its files. Links are followed."""
    waiting, seen, own_store = deque(tops), set[str](), os.path.realpath(store)
    while waiting:
        folder = waiting.popleft()
        if (real := os.path.realpath(folder)) in seen or (folder not in tops and os.path.exists(f"{folder}pyvenv.cfg")):
            continue
        seen.add(real)
        if is_bundle(folder):  # it counts as one file, and only for the runs that use it
            continue
        has_runs = True if real == own_store else None  # None: no name has suggested it so far
        with suppress(OSError), os.scandir(folder) as entries:
            for entry in entries:
                if is_store_entry(entry.name):
                    has_runs = is_store(Path(folder)) if has_runs is None else has_runs
                    if has_runs:
                        continue
                mode = 0 if OF_TOOLS.fullmatch(entry.name) else _mode_of(entry)
                if stat.S_ISDIR(mode):
                    waiting.append(f"{entry.path}/")
                elif stat.S_ISREG(mode):
                    yield entry.path
        if not has_runs:
            yield folder


def _mode_of(entry: os.DirEntry[str]) -> int:
    try:
        return stat.S_IFDIR if entry.is_dir() else entry.stat().st_mode
    except OSError:  # such as a link that leads nowhere
        return 0
