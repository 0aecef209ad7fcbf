"""The durable content of a node's files.

The real files stand for the page cache. Each has an *image*, a copy as of its last sync, to which a loss of power
returns it. So a file that was never synced becomes empty, if it keeps its name (`durable_names.py`). Where the model
can't know what is durable it keeps the file: that may hide a bug, but accuses no correct program.

All state is in the folder of images, so it outlives a killed node, and several processes may report syncs.
"""

import fcntl
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path
from random import Random
from typing import NamedTuple

from splitbrain.cluster.processes.disk import blocks, failed_blocks
from splitbrain.cluster.processes.disk.blocks import BLOCK_BYTES, opened, size_of
from splitbrain.cluster.processes.disk.durable_names import MOST_WALKS, UNDONE, DurableNames
from splitbrain.cluster.processes.disk.first_start import FirstStart
from splitbrain.cluster.processes.disk.identity import identity, identity_at

KEPT = ".kept"  # the suffix of the mark beside the image of a file that loses nothing
TRACKED, UNTRACKED = "tracked", "untracked"  # the names of one mark; a rename works on a full disk too
FAILED = ".failed"  # the suffix of the marks of a file's failed blocks
DROPPED = "dropped"  # lists the files whose images were freed
FREE_EVERY_BYTES = 1 << 20  # the growth of the images between two searches for those of deleted files


class Loss(NamedTuple):
    """What a loss of power did. Paths are relative to the node's folder, and sorted."""

    lost_bytes: dict[str, int]  # by file; an overwritten block counts in full, and preallocated space not at all
    kept: tuple[str, ...] = ()  # the files with content that were left alone, whatever was synced
    names: tuple[str, ...] = ()  # those whose folder was not synced; only the undone ones if any can be


class Disk:
    """The disk under a node's folder and its temporary folders.

    A file is given by any path that opens it, such as /proc/7/fd/3. It may be elsewhere, since it may be moved in
    later. Anything but a regular file or a folder is ignored. All methods raise OSError.
    """

    def __init__(self, folder: Path, *, names: str | None = None) -> None:
        """`names` is the mode in which `track` begins (see `DurableNames.mode`), or None to track no names."""
        self._roots = folder, folder.with_suffix(".tmp")
        self._images = folder.with_suffix(".disk")
        self._names, self._names_mode = DurableNames(self._roots, self._images), names
        self._allowance_bytes = 0  # how much the images may grow before the next search

    def track(self) -> None:
        """Begin anew, with all present files durable. Until then the other methods do nothing."""
        self._images.mkdir(exist_ok=True)
        self._begin(self._names_mode)

    def sync(self, file: str | Path, changed: range = blocks.EVERYWHERE) -> None:
        """Make a file's content or a folder's names durable. `changed` has all offsets overwritten since its last."""
        if not os.path.isdir(self._images):
            return
        if stat.S_ISDIR(mode := os.stat(file).st_mode):
            self._names.sync(file)
        elif stat.S_ISREG(mode):
            self._sync_content(file, changed)
            if self._allowance_bytes < 0:
                self._free_images()

    def fail_sync(self, file: str | Path) -> str | None:
        """Keep a file's unsynced blocks out of later syncs. Returns its identity, or None if this does nothing."""
        if not (self._images.is_dir() and stat.S_ISREG(os.stat(file).st_mode)):
            return None
        with opened(file, os.O_RDONLY) as source:
            if self._is_marked_kept(own := identity(source)):
                return None
            with self._image(source) as image:
                failed_blocks.add(self._marks(own), source, image)
        return own

    def has_failed_syncs(self) -> bool:
        """Whether `note_write` or `lose_failed_blocks` may have anything to do."""
        return any(self._images.glob(f"*{FAILED}"))

    def note_write(self, file_identity: str, written: range = blocks.EVERYWHERE) -> None:
        """Let the next sync write the blocks at these offsets, even if an earlier one has failed."""
        failed_blocks.remove(self._marks(file_identity), written)

    def sync_all(self) -> None:
        """Make the present content of all files durable, and all names."""
        if not self._images.is_dir():
            return
        self._names.sync_all()
        synced: set[Path] = set()
        for _ in range(MOST_WALKS):  # a walk can miss a file that is renamed meanwhile
            if not (files := set(self._files()) - synced):
                return
            for file in files:
                with suppress(FileNotFoundError):
                    self.sync(file)
            synced |= files

    def keep(self, file: str | Path) -> None:
        """Count all writes to a file as durable until the next loss of power, as when it is opened with O_DSYNC."""
        if self._images.is_dir():
            (self._images / (identity_at(file) + KEPT)).touch()

    def keep_all(self) -> None:
        """Let the next loss of power lose nothing, because a sync may have been missed."""
        with suppress(FileNotFoundError):
            (self._images / TRACKED).rename(self._images / UNTRACKED)

    @contextmanager
    def changing_durably(self) -> Iterator[None]:
        """Sync the files that are written while the block runs: for a fault, which no loss of power must undo.

        A file that has unsynced writes already is left out, since it is most likely the server that goes on writing.
        """
        before = self._versions()
        unsynced = {file for file, _ in before if self._is_unsynced(file)}
        try:
            with self._names.changing_durably():
                yield
        finally:
            for file in sorted({file for file, _ in self._versions() - before} - unsynced):
                with suppress(FileNotFoundError):
                    self.sync(file)

    def first_start(self) -> FirstStart:
        """What the folders had when the run began."""
        return FirstStart(self._roots, self._images)

    def undoes_names(self) -> bool:
        """Whether a loss of power undoes the unsynced names."""
        return self._names.mode() == UNDONE

    def lose_failed_blocks(self, keep: tuple[str, ...] = ()) -> dict[str, int]:
        """Return each file that has failed blocks to its image. No process may be using the files.

        Returns the number of bytes that change, by file. `keep` has shell patterns of the files to leave alone.
        """
        lost_bytes = {}
        for links in _by_inode(self._files()) if self.has_failed_syncs() else ():
            if os.path.exists(marks := self._marks(identity_at(links[0]))):
                with _permitted(links[0], stat.S_IRUSR), opened(links[0], os.O_RDONLY) as file:
                    has_failed = bool(failed_blocks.offsets(marks, file))
                if has_failed and not self._is_kept(links, keep):
                    lost_bytes[self._relative(links[0])] = self._undo(links[0], None)
                    os.unlink(marks)
        return lost_bytes

    def lose_power(self, rng: Random | None = None, keep: tuple[str, ...] = ()) -> Loss:
        """Undo the unsynced writes, and count or undo the unsynced names.

        What remains is durable. No process may be using the files.

        Args:
            rng: draws the part that is lost; None: all are lost.
            keep: shell patterns of the files to leave alone.
        """
        if not self._images.is_dir():
            return Loss({})
        lost_bytes, kept = self.lose_failed_blocks(keep), []
        for links in _by_inode(self._files()):
            name = self._relative(links[0])
            if self._is_kept(links, keep):
                if links[0].stat().st_size:  # each file of the machine's /tmp has an empty mount point here
                    kept.append(name)
            elif size_bytes := self._undo(links[0], rng):
                lost_bytes[name] = size_bytes
        names = self._names.lose_power(rng, partial(self._is_spared, keep), self._recreate)
        self._begin(self._names.mode())
        return Loss(lost_bytes, tuple(kept), tuple(map(self._relative, names)))

    def _sync_content(self, path: str | Path, changed: range) -> None:
        with opened(path, os.O_RDONLY) as file, self._image(file) as image:
            before_bytes = size_of(image)
            if os.path.exists(marks := self._marks(identity(file))):
                failed_blocks.copy_others(marks, file, image, changed)
            else:
                blocks.copy(file, image, changed)
            self._allowance_bytes -= max(size_of(image) - before_bytes, 0 if before_bytes else BLOCK_BYTES)

    def _free_images(self) -> None:
        """Remove the images of files without a name. One that gets a name after all is kept until its next sync."""
        images = {name for name in os.listdir(self._images) if name[0].isdigit() and "." not in name}
        named = self._names.named_identities()
        with opened(self._images / DROPPED, os.O_WRONLY | os.O_CREAT | os.O_APPEND) as dropped:
            os.write(dropped, "".join(f"{name}\n" for name in images - named).encode())
        for name in images - named:
            for suffix in ("", FAILED):
                (self._images / (name + suffix)).unlink(missing_ok=True)
        self._allowance_bytes = max(FREE_EVERY_BYTES, BLOCK_BYTES * len(named))  # so that the walks cost little

    def _recreate(self, file_identity: str, path: str) -> None:
        flags = os.O_RDWR | os.O_CREAT
        with opened(self._images / file_identity, flags) as image, opened(path, flags) as file:
            blocks.copy(image, file)
            os.utime(file, ns=(synced_ns := os.fstat(image).st_mtime_ns, synced_ns))

    def _marks(self, file_identity: str) -> str:
        return f"{self._images}/{file_identity}{FAILED}"

    def _relative(self, path: str | Path) -> str:
        return os.path.relpath(path, self._roots[0])

    def _is_unsynced(self, path: Path) -> bool:
        try:
            if not (self._images / identity_at(path)).exists():
                return path.stat().st_size > 0
            with opened(path, os.O_RDONLY) as file, self._image(file) as image:
                return size_of(file) != size_of(image) or any(blocks.differing(file, image, size_of(file)))
        except FileNotFoundError, PermissionError:
            return False

    def _is_kept(self, links: list[Path], keep: tuple[str, ...]) -> bool:
        """Whether a file is spared, or has another name outside the folder, where nothing may be changed."""
        own = identity_at(links[0])
        return links[0].stat().st_nlink > len(links) or any(self._is_spared(keep, link, own) for link in links)

    def _is_spared(self, keep: tuple[str, ...], path: str | Path, file_identity: str | None) -> bool:
        if not (self._images / TRACKED).exists() or any(fnmatchcase(self._relative(path), one) for one in keep):
            return True
        return file_identity is not None and self._is_marked_kept(file_identity)

    def _is_marked_kept(self, file_identity: str) -> bool:
        """Whether a file's durable content is unknown."""
        if (self._images / (file_identity + KEPT)).exists():
            return True
        is_missing = not (self._images / file_identity).exists() and (self._images / DROPPED).exists()
        return is_missing and f"{file_identity}\n".encode() in (self._images / DROPPED).read_bytes()

    def _undo(self, path: Path, rng: Random | None) -> int:
        with (
            _permitted(path, stat.S_IRUSR | stat.S_IWUSR),
            opened(path, os.O_RDWR) as file,
            self._image(file) as image,
        ):
            before = os.fstat(file)
            synced_ns = min(before.st_mtime_ns, os.fstat(image).st_mtime_ns)  # the image of an unsynced file is new
            lost_bytes = _undo_all(file, image) if rng is None else _undo_part(file, image, rng)
            if os.fstat(file).st_mtime_ns != before.st_mtime_ns:
                os.utime(file, ns=(before.st_atime_ns, synced_ns))
            return lost_bytes

    def _begin(self, names_mode: str | None) -> None:
        """Sync all files and names, and remove all marks and all other images."""
        unused = set(os.listdir(self._images))
        for path in self._files():
            with _permitted(path, stat.S_IRUSR), opened(path, os.O_RDONLY) as file, self._image(file) as image:
                blocks.copy(file, image)
                unused.discard(identity(file))
        for name in unused:
            (self._images / name).unlink()
        if names_mode is not None:
            self._names.begin(names_mode)
        (self._images / TRACKED).touch()

    @contextmanager
    def _image(self, file: int) -> Iterator[int]:
        with opened(f"{self._images}/{identity(file)}", os.O_RDWR | os.O_CREAT) as image:
            fcntl.flock(image, fcntl.LOCK_EX)  # or the slower of two syncs could write the older content
            yield image

    def _files(self) -> list[Path]:
        """The regular files, sorted. Symbolic links are not followed."""
        roots = (root for root in self._roots if not root.is_symlink())
        paths = (f"{parent}/{name}" for root in roots for parent, _, names in os.walk(root) for name in names)
        return [Path(path) for path in sorted(paths) if os.path.isfile(path) and not os.path.islink(path)]

    def _versions(self) -> set[tuple[Path, tuple[int, int, int]]]:
        versions = set()
        for file in self._files() if self._images.is_dir() else ():
            with suppress(FileNotFoundError):
                status = file.stat()
                versions.add((file, (status.st_ctime_ns, status.st_mtime_ns, status.st_size)))  # mtime may be virtual
        return versions


def _undo_all(file: int, image: int) -> int:
    """Return a file to its image. Returns the number of bytes that change."""
    common = min(size_of(file), size_of(image))
    changed = sum(len(block) for _, block in blocks.differing(image, file, common))
    changed += blocks.data_bytes(file, common) + blocks.data_bytes(image, common)
    if changed or size_of(file) != size_of(image):
        blocks.copy(image, file)
    return changed


def _undo_part(file: int, image: int, rng: Random) -> int:
    """Undo each overwritten block or not, and cut what was appended at a block. Returns the bytes that change.

    Appended data gets no gaps, since a journaling file system stores a new size only after the data.
    """
    size, synced_size = size_of(file), size_of(image)
    if size < synced_size:
        return _undo_all(file, image) if rng.getrandbits(1) else 0
    changed = 0
    for offset, block in blocks.differing(image, file, synced_size):
        if rng.getrandbits(1):
            blocks.write(file, block, offset)
            changed += len(block)
    if size > synced_size:
        boundary = rng.randrange(synced_size - synced_size % BLOCK_BYTES, size + BLOCK_BYTES, BLOCK_BYTES)
        end = min(max(synced_size, boundary), size)
        changed += blocks.data_bytes(file, end)
        os.ftruncate(file, end)
    return changed


def _by_inode(files: list[Path]) -> list[list[Path]]:
    """The hard links of each file, in the order of the paths."""
    links: dict[int, list[Path]] = {}
    for file in files:
        links.setdefault(file.stat().st_ino, []).append(file)
    return list(links.values())


@contextmanager
def _permitted(path: Path, permissions: int) -> Iterator[None]:
    mode = path.stat().st_mode
    if is_lacking := permissions & ~mode:
        path.chmod(mode | permissions)
    try:
        yield
    finally:
        if is_lacking:
            path.chmod(mode)
