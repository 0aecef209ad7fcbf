"""The files of a store's cache, `.groups/cache/DIGIT/KEY`: one for each result of `derived.py`.

A file begins with a checksum of its key and its content, so one that is damaged, truncated or renamed is not used. A
file that can't be read or written is no error, and only costs time.

The cache is inside `.groups`, because another splitbrain may take a new name in a store for a user's input file.
"""

import hashlib
import os
import platform
import stat
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.store_folders import GROUPS, is_store
from splitbrain.cluster.whole_files import draft_of
from splitbrain.experiments.results.store.errors import as_store_error
from splitbrain.experiments.results.store.origin import sources_hash, versions

CACHE = Path(GROUPS, "cache")
DIGITS = "0123456789abcdef"  # the first of a key names its folder, so a write lists only a sixteenth of the files
MOST_FOLDER_BYTES = 4_000_000
BLOCK_BYTES = 4096  # the least that a file takes on disk
CHECKSUM_BYTES = 32


class Cached(msgspec.Struct, frozen=True, array_like=True):
    """The content of a file. Only `gc` and `rm` need its `code` and `runs`, since the key covers them."""

    code: str  # see `code_hash`
    runs: frozenset[str]  # the `content_name` of each run that it follows from
    result: bytes


class CacheFile(NamedTuple):
    path: Path
    size_bytes: int
    written_ns: int


@cache
def code_hash() -> str:
    """A hash of splitbrain, its libraries, and the kind of processor, which decides the last digits of a logarithm."""
    return hashlib.sha256(msgspec.json.encode((sources_hash(), versions(), platform.machine()))).hexdigest()[:16]


def content_name(run: str, digest: str | None) -> str:
    """What a run has in common with its copies. Only simulated runs are copied, and they have a digest."""
    return digest or run


def read_cached(store: Path, key: str) -> Cached | None:
    """None unless the store has an intact file for a key, which is hexadecimal."""
    return content_of(store / CACHE / key[0] / key)


def content_of(path: Path) -> Cached | None:
    """None unless this is an intact file of a cache."""
    try:
        status = path.lstat()
        if not stat.S_ISREG(status.st_mode) or status.st_size > MOST_FOLDER_BYTES:
            return None
        data = path.read_bytes()
        checksum, content = data[:CHECKSUM_BYTES], data[CHECKSUM_BYTES:]
        if checksum != _checksum(path.name, content):
            return None
        return msgspec.msgpack.decode(content, type=Cached)
    except OSError, ValueError, msgspec.DecodeError:
        return None


def write_cached(store: Path, key: str, cached: Cached) -> None:
    """Add a file, and remove the oldest ones of its folder that no longer fit.

    Only the store's owner writes. A folder that another user had made would keep the owner's commands out of `.groups`.
    """
    content, folder = msgspec.msgpack.encode(cached), store / CACHE / key[0]
    data = _checksum(key, content) + content
    with suppress(OSError):
        if len(data) > MOST_FOLDER_BYTES or store.stat().st_uid != os.geteuid() or _has_link(folder):
            return
        if not (store / GROUPS).is_dir() and not is_store(store):  # a run may have been copied to any folder
            return
        for missing in (store / GROUPS, store / CACHE, folder):  # but not a store that was removed meanwhile
            missing.mkdir(exist_ok=True)
        with draft_of(folder / key, durable=False) as draft:
            draft.write_bytes(data)
        _trim(folder)


def cache_files(store: Path) -> Iterator[CacheFile]:
    """All files in a store's cache, whatever they hold."""
    for digit in DIGITS:
        if not _has_link(folder := store / CACHE / digit):
            yield from _files_in(folder)


def remove_files(files: Iterable[CacheFile]) -> None:
    """Raises StoreError at the first that can't be removed."""
    for file in files:
        with as_store_error(f"{file.path} can't be removed"):
            file.path.unlink(missing_ok=True)


def _checksum(key: str, content: bytes) -> bytes:
    return hashlib.sha256(os.fsencode(key) + content).digest()


def _has_link(folder: Path) -> bool:
    """A link that came with a copied store must not direct a write or a removal elsewhere."""
    return any(map(os.path.islink, (folder, folder.parent, folder.parent.parent)))


def _files_in(folder: Path) -> list[CacheFile]:
    files = []
    with suppress(OSError), os.scandir(folder) as listing:
        for child in listing:
            with suppress(FileNotFoundError):  # another command has removed it
                status = child.stat(follow_symlinks=False)
                if not stat.S_ISDIR(status.st_mode):
                    files.append(CacheFile(folder / child.name, status.st_size, status.st_mtime_ns))
    return files


def _trim(folder: Path) -> None:
    total_bytes = 0
    for file in sorted(_files_in(folder), key=lambda file: file.written_ns, reverse=True):
        total_bytes += max(file.size_bytes, BLOCK_BYTES)
        if total_bytes > MOST_FOLDER_BYTES:
            file.path.unlink(missing_ok=True)
