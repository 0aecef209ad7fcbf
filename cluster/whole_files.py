"""Writes files atomically: a temporary file (the draft) beside the target is renamed when it is complete.

Each writer has its own draft, so two concurrent ones both succeed and the later one wins. An error or an interrupt
removes the draft and leaves the old file. All functions raise OSError.

`write_atomically` and `draft_of` are for paths that splitbrain chooses. They replace whatever has that name, because a
link that came with a copied run must not direct a write elsewhere. `write_output` and `draft_of_output` are for paths
that the user names, and write where `open` would: through links, into pipes and devices. Pass such a path to
`guard_output` first (`experiments/views/exporters/guard.py`).
"""

import errno
import os
import shutil
import stat
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

STANDARD_OUTPUT = Path("/dev/stdout")
DRAFT = ".part"
DRAFTS = f".splitbrain-*{DRAFT}"
"""The names of drafts, as a glob. They don't hold the file's name, which may be as long as a name can be."""
NOT_REPLACEABLE = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
"""Errors of a read-only or sticky folder, and of a file that is a mount point: the file itself may be writable."""


def write_atomically(path: Path, data: bytes) -> None:
    """Write a file. It is on disk when this returns."""
    with draft_of(path) as draft:
        draft.write_bytes(data)


@contextmanager
def draft_of(path: Path, *, durable: bool = True) -> Iterator[Path]:
    """An empty file that replaces `path` if the block ends without an error.

    Args:
        durable: whether the file is on disk then; a cache need not be.
    """
    with _empty_file(path.parent, private=_regular(path) is not None) as draft:
        yield draft
        _rename(draft, path, durable=durable)
    if durable:
        sync_folder(path.parent)


@contextmanager
def draft_of_folder(path: Path) -> Iterator[Path]:
    """An empty folder that becomes `path` if the block ends without an error. A folder with files is not replaced."""
    draft = _new_name(path.parent)
    try:
        draft.mkdir(parents=True)
        yield draft
        draft.rename(path)
    finally:
        shutil.rmtree(draft, ignore_errors=True)


def write_output(path: Path, parts: Iterable[bytes]) -> int:
    """Write to a path that the user named, and return the number of bytes. A pipe or a device is streamed to."""
    with ExitStack() as stack:
        file = stack.enter_context(_stream(path) or stack.enter_context(draft_of_output(path)).open("wb"))
        return sum(map(file.write, parts))


@contextmanager
def draft_of_output(path: Path) -> Iterator[Path]:
    """An empty file whose content goes to a path that the user named, if the block ends without an error.

    A writable file that can't be replaced is overwritten, once the draft is complete and there is room for it.
    """
    if (stream := _stream(path)) is not None:
        with stream, _temporary_file() as draft:
            yield draft
            _copy(draft, stream)
        return
    target = Path(os.path.realpath(path))
    if exists := target.exists():
        os.close(os.open(target, os.O_WRONLY))  # a rename would replace a write-protected file too
    with ExitStack() as stack:
        try:
            draft, is_beside = stack.enter_context(_empty_file(target.parent, private=exists)), True
        except OSError as error:
            if not exists or error.errno not in NOT_REPLACEABLE:
                raise
            draft, is_beside = stack.enter_context(_temporary_file()), False
        yield draft
        if not (is_beside and _has_replaced(draft, target)):
            _overwrite(draft, target)


def is_stream(path: Path) -> bool:
    """Whether an output to a path is streamed, as to a pipe, a device or /dev/stdout, and so replaces no file."""
    try:
        is_file = stat.S_ISREG(path.stat().st_mode)  # raises for a symlink cycle, so the loop in `_descriptor` ends
    except FileNotFoundError:
        return False
    return not is_file or _descriptor(path) is not None


def sync_folder(folder: Path) -> None:
    """Make the names in a folder durable."""
    _sync(folder)


def _new_name(folder: Path) -> Path:
    return folder / DRAFTS.replace("*", os.urandom(8).hex())


@contextmanager
def _empty_file(folder: Path, *, private: bool) -> Iterator[Path]:
    """A new file, which is removed in the end unless it was renamed. If it is not private, the umask gives its mode."""
    draft = _new_name(folder)
    try:
        draft.touch(0o600 if private else 0o666, exist_ok=False)
        yield draft
    finally:
        with suppress(OSError):  # on a read-only file system, unlinking fails even for a missing file
            draft.unlink()


@contextmanager
def _temporary_file() -> Iterator[Path]:
    import tempfile  # imported here, because few commands need it

    with _empty_file(Path(tempfile.gettempdir()), private=True) as draft:
        yield draft


def _rename(draft: Path, path: Path, *, durable: bool) -> None:
    """Replace a file, keeping its mode, and its group and owner if this user may change them."""
    if durable:
        _sync(draft)  # some file systems report a full disk only now
    if (old := _regular(path)) is not None:
        with suppress(OSError):  # a file system may not support modes either
            draft.chmod(old.st_mode & 0o777)
            os.chown(draft, -1, old.st_gid)
            os.chown(draft, old.st_uid, -1)
    draft.rename(path)


def _regular(path: Path) -> os.stat_result | None:
    """The status of a regular file; None if the name is free, or is that of a link or anything else."""
    try:
        status = path.lstat()
    except FileNotFoundError:
        return None
    return status if stat.S_ISREG(status.st_mode) else None


def _has_replaced(draft: Path, path: Path) -> bool:
    try:
        _rename(draft, path, durable=True)
    except OSError as error:
        if error.errno not in NOT_REPLACEABLE or not path.exists():
            raise
        return False
    return True


def _overwrite(draft: Path, path: Path) -> None:
    """Copy a draft into a file. The part beyond the old end is written first, so a full disk keeps the old content."""
    with draft.open("rb") as new, open(os.open(path, os.O_WRONLY), "wb") as file:
        old_bytes = new.seek(file.seek(0, os.SEEK_END))
        try:
            with open(os.dup(file.fileno()), "wb") as end:
                shutil.copyfileobj(new, end)
        except BaseException:
            file.truncate(old_bytes)
            raise
        file.seek(0)
        _copy(draft, file)
        file.truncate()


def _copy(draft: Path, file: BinaryIO) -> None:
    with draft.open("rb") as source:
        shutil.copyfileobj(source, file)


def _stream(path: Path) -> BinaryIO | None:
    """Open a pipe, a device, or a descriptor such as /dev/stdout. None for a regular file, and if there is none."""
    if not is_stream(path):
        return None
    if (descriptor := _descriptor(path)) is None:
        return path.open("wb")
    return open(os.dup(descriptor), "wb")  # a copy shares the offset, so that `>>` and later output lose nothing


def _descriptor(path: Path) -> int | None:
    """The descriptor of this process to which an existing path leads, as /dev/stdout does; None if there is none."""
    link, descriptors = path, os.path.realpath("/dev/fd")
    while os.path.realpath(link.parent) != descriptors or not link.name.isdigit():
        if not link.is_symlink():
            return None
        link = link.parent / link.readlink()
    return int(link.name)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
