"""What a loss of power leaves of the files of one container, without Ray."""

import os
import shlex
import sys
import tempfile
from contextlib import contextmanager

import pytest
from support import file_writer
from support.real_servers import HOSTS, needs
from support.stepper import LINUX_CALLS
from support.waiting import until

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.container import Executed, Exited
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes import fsyncs
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.disk.durable_names import UNDONE
from splitbrain.cluster.processes.disk.model import Disk, Loss
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.ray_fabric.payload import pack

pytestmark = [pytest.mark.costly, needs()]


@pytest.fixture
def folder(tmp_path):
    return tmp_path / "n1"


@contextmanager
def running(folder, command, setup="", **fields):
    spec = ContainerSpec("n1", address_of(0), NETMASK, 1500, HOSTS, folder, False, setup, (command,), dict(os.environ))
    spec = spec._replace(sync_file=folder.with_suffix(".syncs"), tracks_syncs=True, **fields)
    container = LinuxContainer(spec, pack(AgentSpec(Connection, None, None)), log=folder.with_suffix(".log"), nodes=1)
    try:
        yield container
    finally:
        container.close()
        container.wait()


def await_success(container, kind):
    reports = []
    until(lambda: reports.extend(report for report in container.take_reports() if isinstance(report, kind)) or reports)
    assert reports[0].status == 0, reports[0]


def run(folder, command, setup="", **fields):
    with running(folder, command, setup, **fields) as container:
        await_success(container, Exited)


def test_each_way_to_sync_is_seen_or_refused(folder):
    run(folder, shlex.join([sys.executable, "-BIc", LINUX_CALLS + "from support.file_writer import main; main()"]))
    Disk(folder).lose_power()
    assert {file.name: file.read_text() for file in folder.iterdir()} == file_writer.AFTER_POWER_LOSS


def test_the_setup_is_durable_and_the_writes_of_a_killed_process_are_not(folder):
    run(folder, "echo first >> file; echo data > /tmp/data-of-n1", setup="echo setup > file")
    run(folder, "grep first file; echo second >> file")
    assert Disk(folder).lose_power() == Loss({"file": 13, "../n1.tmp/tmp/data-of-n1": 5})
    assert (folder / "file").read_text() == "setup\n"


def test_what_the_command_of_a_fault_writes_is_durable(folder):
    with running(folder, "sleep 600") as container:
        container.execute(1, "echo new > config", 60)
        await_success(container, Executed)
    Disk(folder).lose_power()
    assert (folder / "config").read_text() == "new\n"


@pytest.mark.parametrize("fault", [{"extra_ns": 600 * SECOND}, {"fails": True}])
def test_a_sync_that_is_under_way_or_has_failed_makes_nothing_durable(folder, fault):
    state = fsyncs.shared_state(folder.with_suffix(".syncs"))
    setattr(state, *next(iter(fault.items())))
    with running(folder, "echo new > file; sync file"):
        until(lambda: state.delayed or state.failed)
    assert Disk(folder).lose_power() == Loss({"file": 4})


AFTER_A_FAILED_SYNC = """
import contextlib, os
writes = {
    "retry": lambda file: None,
    "pwrite": lambda file: os.pwrite(file, b"n", 0),
    "pwritev": lambda file: os.pwritev(file, [b"n", b"e"], 0),
    "pwritev2": lambda file: pwritev2(file, [b"n", b"e"], 0),
    "write": lambda file: (os.lseek(file, 0, os.SEEK_SET), os.write(file, b"n")),
    "elsewhere": lambda file: os.pwrite(file, b"x", 4096),
}
files = {os.open(name, os.O_RDWR | os.O_CREAT): write for name, write in writes.items()}
for file in files:
    os.write(file, b"new")
    with contextlib.suppress(OSError): os.fsync(file)
while True:
    with contextlib.suppress(OSError): os.fsync(os.open(".", os.O_RDONLY)); break
for file, write in files.items(): write(file), os.fsync(file)
os.rename("write", "unsynced name")
"""


def test_only_a_write_saves_a_failed_block_and_only_its_folders_sync_a_name(folder):
    state = fsyncs.shared_state(folder.with_suffix(".syncs"))
    state.fails = True
    program = shlex.join([sys.executable, "-BISc", LINUX_CALLS + AFTER_A_FAILED_SYNC])
    with running(folder, program, tracks_writes=True, names=UNDONE) as container:
        until(lambda: state.failed > 6)
        state.fails = False
        await_success(container, Exited)
    Disk(folder).lose_power()
    saved = {file.name: file.read_bytes()[:3] == b"new" for file in folder.iterdir()}
    rewritten = dict.fromkeys(("pwrite", "pwritev", "pwritev2", "write"), True)
    assert saved == rewritten | {"retry": False, "elsewhere": False}


def test_files_beyond_disk_size_end_the_container(folder):
    with pytest.raises(FabricError, match="exceed the server's `disk_size` of 4,096 bytes"):
        run(folder, "head -c 99999 /dev/zero > file; sleep 600", disk_size=4096)


def test_a_call_that_cannot_be_read_keeps_all_files(folder):
    program = shlex.join([sys.executable, "-Ic", "import ctypes, os; ctypes.CDLL(None).open(None, os.O_DSYNC)"])
    with tempfile.NamedTemporaryFile(dir="/tmp"):  # the node sees the machine's file, but it is none of its own
        run(folder, f"echo new > file; {program}")
    assert Disk(folder).lose_power() == Loss({}, ("file",))
