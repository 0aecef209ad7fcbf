"""A file appears whole or not at all, and a path that the user names is written where `open` would write."""

import errno
import os
import shutil
import stat
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from support.file_limit import files_of_at_most

from splitbrain.cluster.whole_files import draft_of, draft_of_folder, draft_of_output, write_atomically, write_output

NOBODY = 65534
Write = Callable[[Path, bytes], object]


def in_parts(path: Path, data: bytes) -> None:
    assert write_output(path, [data[:1], data[1:]]) == len(data)


def by_draft(path: Path, data: bytes) -> None:
    with draft_of_output(path) as draft:
        draft.write_bytes(data)


outputs = pytest.mark.parametrize("write", [in_parts, by_draft])
writers = pytest.mark.parametrize("write", [in_parts, by_draft, write_atomically])
drafts = pytest.mark.parametrize("drafted", [draft_of, draft_of_output])


def contents(folder: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.fixture
def old(tmp_path: Path) -> Path:
    (tmp_path / "out").write_bytes(b"old")
    return tmp_path / "out"


@pytest.fixture
def users_file() -> Iterator[Path]:
    """A file of a user for whom permissions count, as they don't for root."""
    user = os.geteuid()
    os.seteuid(user or NOBODY)
    try:
        with tempfile.TemporaryDirectory(dir="/tmp") as folder:
            Path(folder, "out").write_bytes(b"old")
            yield Path(folder, "out")
    finally:
        os.seteuid(user)


@writers
def test_a_full_disk_leaves_the_old_file_and_nothing_else(write: Write, old: Path) -> None:
    for path in (old, old.with_name("new")):
        with pytest.raises(OSError, match="too large"), files_of_at_most(10):
            write(path, bytes(11))
    assert contents(old.parent) == {"out": b"old"}


@drafts
def test_an_interrupt_leaves_the_old_file_and_nothing_else(drafted: Any, old: Path) -> None:
    with pytest.raises(KeyboardInterrupt), drafted(old):
        raise KeyboardInterrupt
    assert contents(old.parent) == {"out": b"old"}


@drafts
def test_of_two_writers_at_once_the_later_wins(drafted: Any, old: Path) -> None:
    with drafted(old) as later:
        later.write_bytes(b"later")
        with drafted(old) as earlier:
            earlier.write_bytes(b"earlier")
            assert old.read_bytes() == b"old"
        assert old.read_bytes() == b"earlier"
    assert contents(old.parent) == {"out": b"later"}


@writers
def test_a_file_keeps_its_mode_and_a_new_one_follows_the_umask(write: Write, old: Path) -> None:
    new = old.with_name("é" * 127)  # 254 bytes
    old.chmod(0o604)
    before = os.umask(0o027)
    try:
        write(old, b"new")
        write(new, b"new")
    finally:
        os.umask(before)
    assert [stat.S_IMODE(path.stat().st_mode) for path in (old, new)] == [0o604, 0o640]


@outputs
@pytest.mark.parametrize("target", ["out", "missing"])
def test_an_output_is_written_through_a_link(write: Write, target: str, old: Path) -> None:
    link = old.with_name("link")
    link.symlink_to(target)
    write(link, b"new")
    assert (link.is_symlink(), old.with_name(target).read_bytes()) == (True, b"new")


def test_a_link_in_a_store_is_replaced_and_not_followed(old: Path) -> None:
    old.with_name("link").symlink_to(old)
    write_atomically(old.with_name("link"), b"new")
    assert contents(old.parent) == {"out": b"old", "link": b"new"}


@outputs
def test_links_in_a_circle_are_an_error(write: Write, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to("link")
    with pytest.raises(OSError, match="symbolic links"):
        write(tmp_path / "link", b"new")


@outputs
def test_a_fifo_a_pipe_and_a_device_get_the_bytes(write: Write, tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "fifo")
    fifo, pipe, terminal = os.open(tmp_path / "fifo", os.O_RDONLY | os.O_NONBLOCK), os.pipe(), os.openpty()
    paths = {fifo: tmp_path / "fifo", pipe[0]: f"/dev/fd/{pipe[1]}", terminal[0]: os.ttyname(terminal[1])}
    for reader, path in paths.items():
        write(Path(path), b"new")
        assert os.read(reader, 10) == b"new"
    for descriptor in (fifo, *pipe, *terminal):
        os.close(descriptor)


@outputs
def test_standard_output_that_goes_to_a_file_keeps_what_comes_before_and_after(write: Write, old: Path) -> None:
    with old.open("wb", buffering=0) as file:
        old.with_name("stdout").symlink_to(f"/dev/fd/{file.fileno()}")
        file.write(b"before ")
        write(old.with_name("stdout"), b"new")
        file.write(b" after")
    assert old.read_bytes() == b"before new after"


@outputs
@pytest.mark.parametrize("data", [b"", b"n", b"much longer"])
def test_a_writable_file_in_a_read_only_folder_is_overwritten(write: Write, data: bytes, users_file: Path) -> None:
    users_file.parent.chmod(0o555)
    write(users_file, data)
    with pytest.raises(PermissionError):
        write(users_file.with_name("new"), data)
    assert contents(users_file.parent) == {"out": data}


def test_such_a_file_stays_if_its_disk_has_no_room_for_the_draft(users_file: Path) -> None:
    users_file.parent.chmod(0o555)
    output = draft_of_output(users_file)
    output.__enter__().write_bytes(bytes(11))
    with pytest.raises(OSError, match="too large"), files_of_at_most(10):
        output.__exit__(None, None, None)
    assert contents(users_file.parent) == {"out": b"old"}


@outputs
def test_a_file_that_is_a_mount_point_is_overwritten(write: Write, old: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def busy(*_: object) -> None:
        raise OSError(errno.EBUSY, os.strerror(errno.EBUSY))

    monkeypatch.setattr(Path, "rename", busy)
    write(old, b"newer")
    assert contents(old.parent) == {"out": b"newer"}


@outputs
def test_a_write_protected_file_is_refused(write: Write, users_file: Path) -> None:
    users_file.chmod(0o444)
    with pytest.raises(PermissionError):
        write(users_file, b"new")
    assert contents(users_file.parent) == {"out": b"old"}


def test_a_folder_appears_with_all_its_files_or_not_at_all(old: Path) -> None:
    folder = old.with_name("folder")
    with pytest.raises(OSError, match="too large"), draft_of_folder(folder) as draft, files_of_at_most(1):
        (draft / "out").write_bytes(b"new")
    assert contents(old.parent) == {"out": b"old"}
    with draft_of_folder(folder) as draft:
        shutil.copy(old, draft)
        assert not folder.exists()
    assert contents(folder) == {"out": b"old"}
