"""The model of a real server's disk, told of syncs directly."""

import os
import tempfile
from pathlib import Path
from random import Random

import pytest

from splitbrain.cluster.processes.disk import identity
from splitbrain.cluster.processes.disk.blocks import BLOCK_BYTES, CHUNK_BYTES
from splitbrain.cluster.processes.disk.model import Disk, Loss


@pytest.fixture(params=["disk", "memory"])
def folder(request, tmp_path):
    with tempfile.TemporaryDirectory(dir=tmp_path if request.param == "disk" else "/dev/shm") as parent:
        yield tracked(Path(parent, "n1"))


def tracked(folder):
    folder.mkdir()
    Disk(folder).track()
    return folder


def synced(file, content):
    file.write_bytes(content)
    Disk(file.parent).sync(file)
    return file


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(5))
def test_a_file_returns_to_its_last_sync_after_any_writes_and_truncations(folder, seed):
    rng, disk, path, durable = Random(seed), Disk(folder), folder / "file", b""
    with path.open("wb", buffering=0) as file:
        for _ in range(100):
            offset = rng.randrange(5 * CHUNK_BYTES)
            match rng.choice(["write", "write", "truncate", "sync", "lose"]):
                case "write":
                    os.pwrite(file.fileno(), rng.choice([bytes, rng.randbytes])(rng.randrange(9000)), offset)
                case "truncate":
                    file.truncate(offset)
                case "sync":
                    disk.sync(path)
                    durable = path.read_bytes()
                case "lose":
                    has_changed = path.read_bytes().rstrip(b"\0") != durable.rstrip(b"\0")
                    assert bool(disk.lose_power().lost_bytes) == has_changed
                    assert path.read_bytes() == durable


@pytest.mark.costly
def test_a_part_is_torn_at_blocks_and_appended_data_has_no_gap(folder):
    old, new = b"o" * BLOCK_BYTES, b"n" * BLOCK_BYTES
    seen = set()
    for seed in range(150):
        synced(file := folder / "file", 2 * old).write_bytes(3 * new + b"n")
        Disk(folder).lose_power(Random(seed))
        seen.add(file.read_bytes())
    assert seen == {one + two + tail for one in (old, new) for two in (old, new) for tail in (b"", new, new + b"n")}


def test_a_seed_loses_the_same_part_wherever_and_in_whichever_order_the_files_were_made(folder, tmp_path):
    def left(root, names):
        for name in names:
            synced(root / name, bytes(9 * BLOCK_BYTES)).write_bytes(b"n" * 20 * BLOCK_BYTES)
        return Disk(root).lose_power(Random(1)), {name: (root / name).read_bytes() for name in names}

    assert left(folder, "abcdef") == left(tracked(tmp_path / "n2"), "fedcba")


def test_what_survives_one_loss_survives_the_next(folder):
    (folder / "file").write_bytes(b"n" * 50 * BLOCK_BYTES)
    (folder / "server.log").write_text("line")
    assert Disk(folder).lose_power(Random(1), keep=("*.log",)).kept == ("server.log",)
    assert Disk(folder).lose_power() == Loss({})


def test_a_file_is_kept_by_any_of_its_names(folder):
    (folder / "archive").write_text("line")
    (folder / "server.log").hardlink_to(folder / "archive")
    assert Disk(folder).lose_power(keep=("*.log",)) == Loss({}, ("archive",))


def test_preallocated_space_is_not_read(folder, monkeypatch):
    sizes, read = [], os.pread
    monkeypatch.setattr(os, "pread", lambda file, size, offset: sizes.append(size) or read(file, size, offset))
    with (folder / "wal").open("wb", buffering=0) as file:
        os.posix_fallocate(file.fileno(), 0, 32 << 20)
        file.write(b"record")
    Disk(folder).sync(folder / "wal")
    assert 0 < sum(sizes) <= 4 << 20  # a huge page of each file at most


def test_preallocated_space_does_not_count_as_lost(folder):
    (folder / "wal").write_text("record")
    os.truncate(folder / "wal", 32 << 20)
    assert Disk(folder).lose_power() == Loss({"wal": 6})


def test_the_images_of_deleted_files_are_removed(folder):
    synced(folder / "file", b"old").unlink()
    Disk(folder).lose_power()
    assert not any(image.stat().st_size for image in folder.with_suffix(".disk").iterdir())


def test_nothing_outside_the_folder_is_changed(folder):
    (outside := folder.parent / "outside").mkdir()
    (file := outside / "file").write_text("mine")
    (folder / "hard").hardlink_to(file)
    (folder / "soft").symlink_to(file)
    (folder / "folder").symlink_to(outside)
    os.mkfifo(folder / "pipe")
    assert (Disk(folder).lose_power(), file.read_text()) == (Loss({}, ("hard",)), "mine")


def test_a_durable_change_survives_and_syncs_no_other_file(folder):
    file = synced(folder / "file", b"old")
    (folder / "other").write_text("new")
    with Disk(folder).changing_durably():
        file.write_text("damaged")
    assert (Disk(folder).lose_power(), file.read_text()) == (Loss({"other": 3}), "damaged")


def test_a_renamed_file_is_recognised_without_handles(folder, monkeypatch):
    monkeypatch.setattr(identity, "_handle", lambda _: b"")
    (file := synced(folder / "draft", b"old").rename(folder / "file")).write_text("new")
    Disk(folder).lose_power()
    assert file.read_text() == "old"


def test_a_command_does_not_save_the_unsynced_writes_of_a_busy_server(folder):
    file = synced(folder / "file", b"old")
    file.write_text("old, new")
    with Disk(folder).changing_durably():
        file.write_text("old, new, newer")
    Disk(folder).lose_power()
    assert file.read_text() == "old"
