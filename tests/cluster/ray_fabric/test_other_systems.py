"""What only Linux has is used where it is there: without it, as on macOS, hosts do the same in another way."""

import os
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import pytest

from splitbrain.cluster.free_memory import free_bytes

HIDDEN = """
import ctypes, os, sys, types
import ray, zmq  # which have asked already where they are
for name in dir(os):
    if name.startswith(("EFD_", "SCHED_", "eventfd", "fdatasync", "memfd", "pidfd", "posix_fa", "sched_", "splice")):
        delattr(os, name)
ctypes.CDLL = lambda *_, **__: types.SimpleNamespace()
sys.platform = "darwin"
"""
AS_A_HOST = """
import time
from pathlib import Path
from random import Random
import splitbrain.cluster.ray_fabric.coordination.coordinator
from splitbrain.cluster.available_cores import cores
from splitbrain.cluster.ray_fabric.hosts.file_disk import FileDisk
from splitbrain.cluster.ray_fabric.hosts.low_latency import tune_for_latency
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, Inbox, Outbox, Waker, listen, new_keys

tune_for_latency()
assert cores() >= 1
waker = Waker()
disk = FileDisk(Path(sys.argv[1]), "h", sync=True, wake=waker.wake)
disk.recover(Random(1))
durable = []
disk.write(0, [(("save", {"term": 1}),)], durable.append)
disk.hand_over()
while not durable:
    disk.run_callbacks()
disk.close()
context = zmq.Context()
print(listen(context.socket(zmq.PULL), LOOPBACK))
"""


REAL_SERVERS = """
import importlib, pkgutil
from splitbrain.actors import real
from splitbrain.cluster import processes
for package in (real, processes):
    for module in pkgutil.iter_modules(package.__path__, f"{package.__name__}."):
        print(importlib.import_module(module.name).__name__)
"""


@pytest.mark.costly
def test_the_modules_of_real_servers_can_be_imported_without_what_only_linux_has() -> None:
    code = HIDDEN + "import socket; del socket.AF_PACKET, socket.AF_NETLINK, socket.MSG_CMSG_CLOEXEC"
    said = subprocess.run([sys.executable, "-c", code + REAL_SERVERS], capture_output=True, text=True)
    assert said.returncode == 0, said.stderr
    assert "processes.namespaces" in said.stdout


@pytest.mark.costly
def test_a_host_works_without_what_only_linux_has(tmp_path: Path) -> None:
    said = subprocess.run([sys.executable, "-c", HIDDEN + AS_A_HOST, tmp_path], capture_output=True, text=True)
    assert said.returncode == 0, said.stderr
    assert said.stdout.startswith("tcp://127.0.0.1:")


def test_free_memory_is_known_without_proc() -> None:
    with patch.object(Path, "read_text", side_effect=FileNotFoundError):
        free = free_bytes()
    assert 10_000_000 < free < os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
