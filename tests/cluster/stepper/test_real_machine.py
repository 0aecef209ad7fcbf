"""The real machine neither changes what a node sees, nor is changed by it. Its failures are not the server's."""

import os
import signal
import subprocess

import pytest
from support.linux_calls import pidfd_send_signal
from support.stepper import LINUX_CALLS, command_for, new_node, run_in_node, run_to_exit, stepper_binary

from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.failures import CannotStep

SHRINK_DISK = """
import ctypes, os, sys
libc, remount = ctypes.CDLL(None), 32
for namespace in [os.open(f"{sys.argv[1]}/ns/{name}", os.O_RDONLY) for name in ("user", "mnt")]:
    assert libc.setns(namespace, 0) == 0
assert libc.mount(None, b"/run/node", None, remount, b"size=4k") == 0
"""
STAT_OWN_DESCRIPTORS = """
import os
for name in "abcdefgh":
    file = os.open(name, os.O_CREAT)
    print(os.stat(f"/proc/self/fd/{file}").st_mtime_ns == os.stat(name).st_mtime_ns)
"""
LEAVE_A_ZOMBIE = """
import os
if not os.fork():
    if child := os.fork():
        os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    os._exit(0)
"""
SEND_RANDOM_BYTES = """
import os
source, (reader, writer) = os.open("/dev/urandom", os.O_RDONLY), os.pipe()
try:
    os.{call}
except OSError:
    os.write(writer, os.read(source, 16))
print(os.read(reader, 16))
"""


def test_a_kill_from_outside_is_no_exit_of_the_server():
    with new_node() as node:
        node.spawn(1, ["sleep", "1"])
        node.step(0, 0)
        server = os.open(node.root / "proc/2", os.O_RDONLY)
        pidfd_send_signal(server, signal.SIGKILL)
        os.close(server)
        with pytest.raises(CannotStep, match="killed from outside"):
            node.step(2 * SECOND, 0)


@pytest.mark.parametrize(
    "write",
    [
        "while True: os.write(file, bytes(9000))",
        "while True: os.sendfile(file, os.open(os.__file__, os.O_RDONLY), 0, 9000)",
        "os.truncate(file, 9000); mmap.mmap(file, 0).write(bytes(9000))",
    ],
    ids=["write", "sendfile", "mmap"],
)
def test_a_lack_of_memory_for_files_is_no_error_of_the_server(write):
    code = f"import mmap, os; file = os.open('file', os.O_RDWR | os.O_CREAT)\n{write}"
    with new_node() as node:
        subprocess.run([*command_for(SHRINK_DISK), node.root.parent], check=True)
        with pytest.raises(CannotStep, match="no room for the files of `python"):
            run_to_exit(node, command_for(code))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("limit", "call"),
    [
        ("-n", "os.open('.', os.O_RDONLY)"),
        ("-n", "os.pipe()"),
        ("-n", "os.dup2(0, 999)"),
        ("-n", "_socket.socket().detach()"),
        ("-f", "os.pwrite(memfd_create(''), b'x', 10**9)"),
        ("-f", "os.posix_fallocate(os.open('file', os.O_RDWR | os.O_CREAT), 0, 10**9)"),
    ],
)
def test_a_low_limit_of_the_users_shell_is_no_error_of_the_server(tmp_path, monkeypatch, limit, call):
    limited = tmp_path / "limited"
    limited.write_text(f'#!/bin/sh\nulimit {limit} 256; exec "{stepper_binary()}" "$@"')
    limited.chmod(0o755)
    monkeypatch.setattr("support.stepper.stepper_binary", lambda: limited)
    with pytest.raises(CannotStep, match=f"`ulimit {limit}`"):
        run_in_node(f"{LINUX_CALLS}import os, _socket\nwhile True: {call}")


def test_data_outside_the_node_is_named_at_its_sync_without_strict_files(tmp_path):
    refused = pytest.raises(CannotStep, match=r"syncs /.*/log, which all nodes")
    with new_node(visible=[tmp_path], shared_paths=None) as node, refused:
        run_to_exit(node, command_for(f"import os; os.fsync(open('{tmp_path}/log', 'w'))"))


def test_a_path_through_proc_self_does_not_touch_the_steppers_files(tmp_path):
    before_ns = tmp_path.stat().st_mtime_ns
    with new_node(visible=[tmp_path]) as node:
        assert run_to_exit(node, command_for(STAT_OWN_DESCRIPTORS)) == "True\n" * 8
    assert tmp_path.stat().st_mtime_ns == before_ns


def test_a_zombie_is_gone_as_soon_as_its_parent_is():
    with new_node() as node:
        node.spawn(1, command_for(LEAVE_A_ZOMBIE))
        node.step(0, 0)
        assert [name for name in os.listdir(node.root / "proc") if name.isdigit()] == ["1"]


def test_many_steps_do_not_carry_a_clock_ahead():
    with new_node() as node:
        node.spawn(1, command_for("import time\nwhile True: time.sleep(0.0001)"))
        for _ in range(200):
            node.step(0, 0)
        assert node.wake_ns < 2 * MS


@pytest.mark.costly
@pytest.mark.parametrize("call", ["sendfile(writer, source, None, 16)", "splice(source, writer, 16)"])
def test_random_bytes_follow_the_seed_however_they_are_copied(call):
    code = SEND_RANDOM_BYTES.format(call=call)
    assert run_in_node(code) == run_in_node(code)
