"""Syncs in a stepped node: their time, their faults, and what they make durable."""

from pathlib import Path

import pytest
from support.stepper import LINUX_CALLS, assert_conforms, command_for, new_node, run_to_exit

from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.settings import MS
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.models.distributions import Distribution
from splitbrain.cluster.models.node_impairments import HEALTHY, NodeImpairments
from splitbrain.cluster.processes.disk import blocks
from splitbrain.cluster.processes.virtual.disk import NodeDisk

PRELUDE = """
import errno, mmap, os, time
file = os.open("file", os.O_RDWR | os.O_CREAT)
syncing = os.open("file", os.O_WRONLY | os.O_DSYNC)
"""
SYNCS = {
    "fsync": "os.write(file, b'new'); os.fsync(file)",
    "fdatasync": "os.pwrite(file, b'new', 0); os.fdatasync(os.open('file', os.O_RDONLY))",
    "sync": "os.write(file, b'new'); os.sync()",
    "O_DSYNC": "os.write(syncing, b'new')",
    "RWF_DSYNC": LINUX_CALLS + "pwritev2(file, [b'n', b'ew'], 0, RWF_DSYNC)",
    "AIO sync": LINUX_CALLS + "submit(file, 1, 0, b'new'); submit(file, 2)",
    "AIO with RWF_DSYNC": LINUX_CALLS + "submit(file, 1, RWF_DSYNC, b'new')",
    "sendfile": LINUX_CALLS + "os.write(new := memfd_create(''), b'new'); os.sendfile(syncing, new, 0, 3)",
    "splice": "reader, writer = os.pipe(); os.write(writer, b'new'); os.splice(reader, syncing, 3, None, 0)",
    "msync": "mapped = mmap.mmap(file, 0); mapped[:] = b'new'; mapped.flush()",
}
RANDOM_CHANGES = """
import random
rng = random.Random(1)
os.write(file, rng.randbytes(9000))
def write_mapped(target):
    os.pwrite(target, b"a", 5000)
    mapped = mmap.mmap(target, 0)
    mapped[0], os.fsync(target)
    mapped[0] ^= 1
changes = [
    lambda target: os.write(target, rng.randbytes(rng.randrange(80_000))),
    lambda target: os.pwrite(target, rng.randbytes(9), rng.randrange(200_000)),
    lambda target: pwritev2(target, [b"end"], 0, RWF_APPEND),
    lambda target: os.lseek(target, rng.randrange(9000), os.SEEK_SET),
    lambda target: os.ftruncate(target, rng.randrange(200_000)),
    lambda target: os.close(os.open(f"/proc/self/fd/{target}", os.O_WRONLY | os.O_TRUNC)),
    lambda target: os.posix_fallocate(target, 0, 150_000),
    lambda target: os.sendfile(target, file, 0, 9000),
    lambda target: os.utime(target, (1, 1)),
    os.fstat, os.fsync, os.fsync, os.fsync,
]
for number in range(100):
    target = os.open(str(number), os.O_RDWR | os.O_CREAT)
    for change in [*rng.choices(changes, k=12), *[write_mapped] * (number < 3), os.fsync]:
        change(target)
os.fsync(file)
"""


class Machine:
    """A node whose `file` durably holds "old"."""

    def __init__(self, node, **settings):
        self.node, self.disk = node, NodeDisk(node.root, node.send, fsync_ns=3 * MS, settings=RealSettings(**settings))
        (node.root / "run/node/file").write_text("old")
        self.disk.model.track()

    def run(self, code, impairments=HEALTHY):
        """The ms that a statement takes, or the name of its error."""
        self.disk.impair(impairments)
        timed = f"""
try: start = time.monotonic(); exec({code!r}); print(round((time.monotonic() - start) * 1000))
except OSError as error: print(errno.errorcode[error.errno])
"""
        return run_to_exit(self.node, command_for(PRELUDE + timed), self.disk).strip()

    def durable(self, path="run/node/file"):
        self.disk.model.lose_power()
        return (self.node.root / path).read_bytes()


@pytest.fixture
def machine():
    with new_node() as node:
        yield Machine(node)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("way", SYNCS)
def test_a_sync_takes_its_time_and_keeps_only_what_came_before(machine, way):
    assert machine.run(f"{SYNCS[way]}; os.pwrite(file, b'later', 0)", NodeImpairments(fsync_extra_ns=40 * MS)) == "43"
    assert machine.durable() == b"new"


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("way", [way for way in SYNCS if way != "sync"])
def test_a_failed_sync_keeps_nothing(machine, way):
    assert machine.run(SYNCS[way], NodeImpairments(fsync_fails=True)) == "EIO"
    assert machine.durable() == b"old"


def test_each_sync_draws_its_own_time(machine):
    slow = NodeImpairments(fsync_extra_ns=Distribution("exponential", mean_ns=40 * MS))
    assert int(machine.run("for _ in range(200): os.fsync(file)", slow)) == pytest.approx(200 * 43, rel=0.25)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("write", "durable"),
    [
        ("pass", b"old"),
        ("os.write(file, b'n')", b"new"),
        ("os.pwrite(file, b'er', 3)", b"newer"),
        ("os.utime(file)", b"old"),
        ("import mmap; mmap.mmap(file, 3)[:] = b'new'", b"new"),
    ],
    ids=["retry", "same bytes", "append to the block", "new time", "same bytes in a mapping"],
)
def test_the_sync_after_a_failed_one_keeps_only_blocks_that_were_written_again(machine, write, durable):
    machine.run("os.write(file, b'old'); os.fsync(file)")
    machine.run(SYNCS["fsync"], NodeImpairments(fsync_fails=True))
    machine.run(f"{write}; os.fsync(file)")
    assert machine.durable() == durable


def test_a_truncation_saves_only_the_failed_block_that_it_changes(machine):
    machine.run("os.write(file, b'o' * 5000); os.fsync(file)")
    machine.run("os.write(file, b'n' * 5000); os.fsync(file)", NodeImpairments(fsync_fails=True))
    machine.run("os.ftruncate(file, 4100); os.fsync(file)")
    assert machine.durable() == b"o" * 4096 + b"nnnn"


def test_a_file_that_is_emptied_again_after_a_failed_sync_stays_empty(machine):
    reset = "os.ftruncate(file, 0); os.ftruncate(file, 4096); os.fsync(file)"
    machine.run(reset, NodeImpairments(fsync_fails=True))
    machine.run(reset)
    assert machine.durable() == bytes(4096)


def test_a_sync_of_a_folder_makes_its_names_durable():
    with new_node() as node:
        machine = Machine(node, dirsync=False)
        machine.run("os.rename('file', 'synced'); os.fsync(os.open('.', os.O_RDONLY)); os.rename('synced', 'later')")
        assert machine.durable("run/node/synced") == b"old"


def test_files_beyond_disk_size_end_the_run():
    with new_node() as node, pytest.raises(FabricError, match="exceed the server's `disk_size` of 65,536 bytes"):
        Machine(node, disk_size=65536).run("for _ in range(99): os.write(file, bytes(4096))")


@pytest.mark.costly
def test_a_sync_keeps_any_kind_of_change(machine):
    assert machine.run(LINUX_CALLS + RANDOM_CHANGES).isdigit()
    assert machine.disk.model.lose_power().lost_bytes == {}


def test_a_sync_of_a_large_log_reads_only_what_was_written(machine, monkeypatch):
    machine.run("os.write(file, b'x' * (1 << 20)); os.fsync(file)")
    sizes, pread = [], blocks.os.pread
    monkeypatch.setattr(blocks.os, "pread", lambda file, size, at: sizes.append(size) or pread(file, size, at))
    machine.run("os.pwrite(file, bytes(8192), 1 << 19); os.fdatasync(file)")
    assert sizes == [8192]


def test_temporary_files_lose_power_too_but_the_users_files_there_do_not(tmp_path):
    with new_node(visible=[tmp_path]) as node:
        machine = Machine(node)
        machine.run(f"os.system('echo a > /tmp/of-the-node; echo a > {tmp_path}/mine')")
        assert machine.durable("tmp/of-the-node") == b""
    assert (tmp_path / "mine").read_text() == "a\n"


@pytest.mark.costly
@pytest.mark.parametrize(
    ("code", "outcome"),
    [
        ("os.write(file, b'new')", "0"),
        ("os.writev(file, [b'new', b'er'])", "ENOSPC"),
        ("os.posix_fallocate(file, 0, 9)", "ENOSPC"),
        ("assert os.statvfs('.').f_bavail == 0", "0"),
    ],
)
def test_files_cannot_grow_on_a_full_disk(machine, code, outcome):
    assert machine.run(code, NodeImpairments(no_appends=True)) == outcome
    assert machine.run("os.write(file, b'longer')") == "0"


def test_linux_aio_conforms():
    assert "bcdef" in assert_conforms(Path(__file__).parent / "programs" / "aio.c")
