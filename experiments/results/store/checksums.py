"""`checksums.sha256`: the SHA-256 of each immutable file of a run, in the format of `sha256sum`.

It is written when the folder is created, and again after the summary, so it lists only complete files whenever the
process is killed. Its first line names the run, in case the plan is damaged. Its last line is the checksum of the rest.
"""

import hashlib
import os
import time
import zlib
from collections.abc import Callable, Collection
from functools import lru_cache, wraps
from pathlib import Path
from typing import TypeVar

import msgspec

from splitbrain.experiments.results.store.errors import DamagedRun, StoreError
from splitbrain.experiments.text.decoding import decode_json

CHECKSUMS = "checksums.sha256"
SETTLED_NS = 100_000_000  # a file changed this recently may change again with the same timestamp
DIFFERS = f"its checksum is not the one in {CHECKSUMS}"
MISSING = "it is missing"
T = TypeVar("T")


class Identity(msgspec.Struct, frozen=True):
    """The fields by which a user's name for a run or a group is resolved."""

    run: str
    group: str
    created_ns: int
    experiment: str


class Checksums(msgspec.Struct, frozen=True):
    """The content of `checksums.sha256`."""

    identity: Identity
    files: dict[str, str]  # path in the run's folder -> SHA-256, in hexadecimal

    def encoded(self) -> bytes:
        """The file's bytes."""
        lines = "".join(f"{digest}  {name}\n" for name, digest in self.files.items())
        body = b"# " + msgspec.json.encode(self.identity) + b"\n" + os.fsencode(lines)
        return body + _last_line(body)


def _last_line(body: bytes) -> bytes:
    return f"# {sha256(body)}\n".encode()


def sha256(data: bytes) -> str:
    """The checksum of these bytes, in hexadecimal."""
    return hashlib.sha256(data).hexdigest()


def of_files(folder: Path, *, without: Collection[str] = ()) -> dict[str, str]:
    """The checksums of all files in and below a folder, except hidden top-level entries and those in `without`."""
    digests: dict[str, str] = {}
    for top in sorted(folder.iterdir()):
        if top.name not in without and not top.name.startswith("."):
            paths = sorted(top.rglob("*")) if top.is_dir() else [top]
            digests |= {str(path.relative_to(folder)): _of_file(path) for path in paths if path.is_file()}
    return digests


def _of_file(path: Path) -> str:
    with path.open("rb", buffering=0) as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def load(folder: Path | str) -> Checksums | None:
    """A run's checksums; None if it has no such file. Raises DamagedRun, or StoreError if they can't be read."""
    data = _content(folder, CHECKSUMS)
    if data is None:
        return None
    body = data[: -len(_last_line(b""))]
    if data != body + _last_line(body):
        raise DamagedRun(Path(folder, CHECKSUMS), "its last line is not the checksum of the others")
    first, _, lines = body.partition(b"\n")
    try:
        identity = decode_json(first[2:], Identity)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise DamagedRun(Path(folder, CHECKSUMS), "its first line names no run") from error
    pairs = (line.partition("  ") for line in os.fsdecode(lines).splitlines())
    return Checksums(identity, {name: digest for digest, _, name in pairs})


def read(folder: Path | str, name: str, checksums: Checksums | None) -> bytes | None:
    """The content of a small file of a run, verified if it has a checksum; None if the run has no such file.

    Raises: DamagedRun, or StoreError if it can't be read.
    """
    data = _content(folder, name)
    expected = checksums.files.get(name) if checksums else None
    if expected is not None and (data is None or sha256(data) != expected):
        raise DamagedRun(Path(folder, name), MISSING if data is None else DIFFERS)
    return data


def _content(folder: Path | str, name: str) -> bytes | None:
    try:
        with open(f"{folder}/{name}", "rb", buffering=0) as file:  # Not `Path`, which would slow `list` down.
            return file.read()
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError as error:
        raise StoreError(f"{folder}/{name} can't be read: {error.strerror or error}") from error


def once_for_each_version(examine: Callable[[Path], T]) -> Callable[[Path], T]:
    """Cache a function of a file's content until the file changes. The wrapper turns OSError into StoreError."""

    @lru_cache(maxsize=4096)
    def cached(path: Path, _stamp: tuple[int, ...]) -> T:
        return examine(path)

    @wraps(examine)
    def examined(path: Path) -> T:
        try:
            status = path.stat()
            if status.st_ctime_ns > time.time_ns() - SETTLED_NS:
                return examine(path)
            return cached(path, (status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns))
        except OSError as error:
            raise StoreError(f"{path} can't be read: {error.strerror or error}") from error

    return examined


of_stored_file = once_for_each_version(_of_file)


def verify(folder: Path, name: str) -> bool:
    """Compare a file of a run with its checksum. Returns whether it has one. Raises DamagedRun, StoreError."""
    checksums = load(folder)
    if checksums is None or name not in checksums.files:
        return False
    compare(folder / name, checksums.files[name])
    return True


def verify_folder(folder: Path, name: str) -> None:
    """Compare the files in a subfolder of a run with their checksums, if any. Raises DamagedRun, StoreError."""
    checksums = load(folder)
    listed = {} if checksums is None else checksums.files
    expected = {folder / file: digest for file, digest in listed.items() if Path(file).parent == Path(name)}
    for path, digest in expected.items():
        compare(path, digest)
    suffixes = {path.suffix for path in expected}
    for path in sorted((folder / name).glob("[!.]*")):
        if path.suffix in suffixes and path not in expected:
            raise DamagedRun(path, f"it is not among the files in {CHECKSUMS}")


def compare(path: Path, digest: str) -> None:
    """Compare a file with its checksum. Raises DamagedRun, StoreError."""
    if not path.is_file():
        raise DamagedRun(path, MISSING)
    if of_stored_file(path) != digest:
        raise DamagedRun(path, DIFFERS)


_KEY = b',"crc32":"'


def with_checksum(document: bytes) -> bytes:
    """Add a CRC-32 of a JSON object as its last key. Readers that don't know the key ignore it."""
    return b'%s%s%08x"}' % (document[:-1], _KEY, zlib.crc32(document[:-1]))


def fails_checksum(document: bytes) -> bool:
    """Whether a result of `with_checksum` has changed. False for JSON without that key."""
    before, key, _ = document.rpartition(_KEY)
    return bool(key) and document != with_checksum(before + b"}")
