"""Tells whether a loss of power has dropped something that `sync_at_start` would have made durable.

As the run begins, a record is made of each file and folder, with its unsynced blocks. The loss has dropped a file of
the first start if it removes the file, or returns one of these blocks to what was durable then. The server may have
changed the block meanwhile.
"""

import marshal
import os
import stat
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryFile
from typing import TypeAlias
from zlib import crc32

from splitbrain.cluster.processes.disk import blocks, names

RECORD = "first-start"  # in the folder of images, from which a loss of power or a wipe removes it

Block: TypeAlias = tuple[int, int, int]
"""Its offset, its size in bytes, and the checksum of its durable content."""
Remnant: TypeAlias = tuple[str, Block | None]
"""The identity of a file or folder, with one of its recorded blocks, or with None for itself."""


class FirstStart:
    """What a node's folders had when the run began. Methods raise OSError."""

    def __init__(self, roots: tuple[Path, Path], images: Path) -> None:
        """Read the record, if there is one."""
        self._roots, self._images = roots, images
        self._unsynced: dict[str, list[Block]] = {}  # by identity
        with suppress(FileNotFoundError):
            self._unsynced = marshal.loads((images / RECORD).read_bytes())

    def record(self) -> None:
        """Note the present files, if the disk is tracked. The server may go on writing meanwhile."""
        if not self._images.is_dir():
            return
        for path, inode in self._inodes():
            self._unsynced[inode.identity] = []
            if stat.S_ISREG(inode.mode):
                with suppress(FileNotFoundError, PermissionError):
                    self._unsynced[inode.identity] = _unsynced_blocks(path, self._images / inode.identity)
        with blocks.opened(self._images / RECORD, os.O_WRONLY | os.O_CREAT | os.O_TRUNC) as file:
            blocks.write(file, marshal.dumps(self._unsynced), 0)

    def remnants(self) -> dict[Remnant, str]:
        """What is still there, each with its path relative to the node's folder."""
        if not self._unsynced:
            return {}
        remnants: dict[Remnant, str] = {}
        for path, inode in self._inodes():
            if inode.identity in self._unsynced:
                name = os.path.relpath(path, self._roots[0])
                for block in (None, *_newer_than_recorded(path, self._unsynced[inode.identity])):
                    remnants[inode.identity, block] = name
        return remnants

    def _inodes(self) -> Iterator[tuple[str, names.Inode]]:
        tree = names.read_tree(self._roots)
        return ((tree.path(name), inode) for name, inode in tree.names.items())


def _unsynced_blocks(path: str, image_path: Path) -> list[Block]:
    """A file without an image has never been synced."""
    with open(path, "rb") as file, open(image_path, "rb") if image_path.exists() else TemporaryFile() as image:
        differing = blocks.differing(file.fileno(), image.fileno(), blocks.size_of(file.fileno()))
        return [(offset, len(data), _checksum(image.fileno(), offset, len(data))) for offset, data in differing]


def _newer_than_recorded(path: str, recorded: list[Block]) -> Iterator[Block]:
    if not recorded:
        return
    with suppress(PermissionError), blocks.opened(path, os.O_RDONLY) as file:
        for offset, size_bytes, checksum in recorded:
            if _checksum(file, offset, size_bytes) != checksum:
                yield offset, size_bytes, checksum


def _checksum(descriptor: int, offset: int, size_bytes: int) -> int:
    """A file counts as zeros after its end."""
    return crc32(os.pread(descriptor, size_bytes, offset).ljust(size_bytes, b"\0"))
