"""Names, failed blocks and freed copies in the model of a real server's disk, against models that observe each call."""

import os
import shutil
import tempfile
import time
from contextlib import contextmanager, suppress
from pathlib import Path
from random import Random

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from splitbrain.cluster.processes.disk.blocks import BLOCK_BYTES
from splitbrain.cluster.processes.disk.durable_names import COUNTED, UNDONE
from splitbrain.cluster.processes.disk.identity import identity_at
from splitbrain.cluster.processes.disk.model import FREE_EVERY_BYTES, Disk


@contextmanager
def tracked(files=(), names=UNDONE):
    """A disk and its folder, whose files hold their own first paths."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as parent:
        (root := Path(parent, "n1")).mkdir()
        for file in files:
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            (root / file).write_text(file)
        Disk(root, names=names).track()
        yield Disk(root), root


def contents(root):
    return {str(path.relative_to(root)): path.read_text() for path in root.rglob("*") if path.is_file()}


def create(disk, path, text):
    path.write_text(text)
    disk.sync(path)


OFFSETS = st.integers(0, 3 * BLOCK_BYTES)
WRITES = st.tuples(OFFSETS, st.sampled_from([1, 100, BLOCK_BYTES + 1]), st.sampled_from([b"a", b"b"]))


@pytest.mark.costly
@given(st.lists(WRITES | st.sampled_from(["sync", "fail"]), max_size=12))
def test_a_sync_writes_only_the_dirty_pages_and_a_failed_one_cleans_them(steps):
    cache, platter, dirty, changed = bytearray(), bytearray(), set(), range(0)
    with tracked() as (disk, root), (root / "log").open("wb", buffering=0) as file:
        disk.sync(root)
        for step in steps:
            if step == "sync":
                disk.sync(file.name, changed)
                platter, changed = platter.ljust(len(cache), b"\0"), range(0)
                for page in (slice(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES) for index in dirty):
                    platter[page] = cache[page]
            elif step == "fail":
                disk.fail_sync(file.name)
            else:
                offset, size, byte = step
                os.pwrite(file.fileno(), size * byte, offset)
                disk.note_write(identity_at(file.name), range(offset, offset + size))
                cache = cache.ljust(offset, b"\0")
                cache[offset : offset + size] = size * byte
                dirty |= {at // BLOCK_BYTES for at in (offset, offset + size - 1)}
                changed = range(min(offset, changed.start if changed else offset), max(offset + size, changed.stop))
                continue
            dirty.clear()
        disk.lose_power()
        assert (root / "log").read_bytes() == platter


def test_a_restart_loses_only_files_with_failed_blocks():
    with tracked(["log", "other"]) as (disk, root):
        for name in ("log", "other"):
            (root / name).write_text(f"{name}, more")
        disk.fail_sync(root / "log")
        assert disk.lose_failed_blocks() == {"log": 6}
        assert contents(root) == {"log": "log", "other": "other, more"}


NAMES = st.sampled_from(["a", "b", "c"])
IN_ONE_FOLDER = st.tuples(st.sampled_from(["create", "rename", "link", "unlink", "sync"]), NAMES, NAMES)


@pytest.mark.costly
@given(st.lists(IN_ONE_FOLDER, max_size=12), st.sampled_from([COUNTED, UNDONE]))
@example([("unlink", "a", "a"), ("create", "a", "a")], COUNTED)
def test_a_folder_returns_to_its_last_sync_or_its_changes_are_counted(steps, mode):
    with tracked(["a"], mode) as (disk, root):
        durable = contents(root)
        for number, (call, name, other) in enumerate(steps):
            with suppress(FileNotFoundError, FileExistsError):
                if call == "create":
                    (root / name).touch(exist_ok=False)
                    create(disk, root / name, str(number))
                elif call == "sync":
                    disk.sync(root)
                    durable = contents(root)
                else:
                    getattr(os, call)(root / name, *([] if call == "unlink" else [root / other]))
        present = contents(root)
        assert disk.lose_power().names == tuple(name for name in "abc" if present.get(name) != durable.get(name))
        assert contents(root) == (durable if mode == UNDONE else present)
        assert disk.lose_power().names == ()


MOVES = st.tuples(st.sampled_from(["rename", "rename", "mkdir", "rmdir", "sync"]), *2 * [st.integers(0, 99)])


@pytest.mark.costly
@given(st.lists(MOVES, max_size=14), st.none() | st.integers(0, 99))
def test_no_renames_and_syncs_leave_a_file_without_a_name_or_with_two(steps, seed):
    files = ["d/e/x", "d/y", "f/z"]
    with tracked(files) as (disk, root):
        for number, (call, first, second) in enumerate(steps):
            paths = sorted(root.rglob("*"))
            folders = [root, *filter(Path.is_dir, paths)]
            path, folder = paths[first % len(paths)], folders[second % len(folders)]
            with suppress(OSError):
                {
                    "rename": lambda: path.rename(folder / str(number)),  # noqa: B023
                    "mkdir": (folder / str(number)).mkdir,
                    "rmdir": path.rmdir,
                    "sync": lambda: disk.sync(folder),  # noqa: B023
                }[call]()
        disk.lose_power(None if seed is None else Random(seed))
        assert sorted(contents(root).values()) == files


@pytest.mark.parametrize(("synced", "left"), [("new", {}), (".", {"new/first": "text"})])
def test_a_new_folder_needs_its_parents_sync_and_comes_with_the_names_that_it_has_then(synced, left):
    with tracked() as (disk, root):
        (root / "new").mkdir()
        create(disk, root / "new/first", "text")
        disk.sync(root / synced)
        create(disk, root / "new/second", "text")
        disk.lose_power()
        assert contents(root) == left


def test_a_removed_folder_comes_back_with_its_links_and_modes():
    with tracked(["d/e/x"]) as (disk, root):
        (root / "d/link").symlink_to("e/x")
        (root / "d/e/x").chmod(0o500)
        disk.sync_all()
        shutil.rmtree(root / "d")
        disk.lose_power()
        assert contents(root) == {"d/e/x": "d/e/x", "d/link": "d/e/x"}
        assert (root / "d/e/x").stat().st_mode & 0o777 == 0o500


def test_a_part_has_the_old_or_the_new_file():
    seen = set()
    for seed in range(20):
        with tracked(["file"]) as (disk, root):
            create(disk, root / "draft", "new")
            (root / "draft").rename(root / "file")
            disk.lose_power(Random(seed))
            seen.add(tuple(contents(root).items()))
    assert seen == {(("file", "file"),), (("file", "new"),)}


def test_the_names_of_a_command_and_of_kept_files_stay():
    with tracked(["rotten", "unknown"]) as (disk, root):
        create(disk, root / "server.log", "line")
        disk.keep(root / "unknown")
        (root / "unknown").unlink()
        with disk.changing_durably():
            (root / "rotten").unlink()
        disk.lose_power(keep=("*.log",))
        assert contents(root) == {"server.log": "line"}


@pytest.mark.parametrize(("mode", "left"), [(None, "new"), (COUNTED, "new"), (UNDONE, "fil")])
def test_the_copies_of_replaced_files_are_freed_unless_they_can_come_back(mode, left):
    with tracked(["file"], mode) as (disk, root):
        for _ in range(12):
            create(disk, root / "draft", "new" + FREE_EVERY_BYTES // 2 * " ")
            (root / "draft").rename(root / "file")
        assert sum(image.stat().st_size for image in root.with_suffix(".disk").iterdir()) < 3 * FREE_EVERY_BYTES
        disk.lose_power()
        assert contents(root)["file"][:3] == left


def test_a_synced_file_that_gets_its_name_after_its_copy_was_freed_loses_nothing():
    with tracked(names=COUNTED) as (disk, root):
        create(disk, root.parent / "elsewhere", "text")
        (root.parent / "elsewhere").rename(root / "file")
        disk.lose_power()
        assert contents(root) == {"file": "text"}


def test_a_loss_of_power_gives_no_file_its_own_time():
    with tracked(["overwritten", "deleted"]) as (disk, root):
        (root / "overwritten").write_text("other")
        (root / "deleted").unlink()
        written_ns = time.time_ns()
        time.sleep(0.02)  # longer than a tick of the kernel's clock
        disk.lose_power()
        assert {path.name: path.stat().st_mtime_ns <= written_ns for path in root.iterdir()} == {
            "overwritten": True,
            "deleted": True,
        }
