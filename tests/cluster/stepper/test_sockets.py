"""Sockets show the same in virtual time as on Linux, within a node and between two."""

import shlex
from pathlib import Path

import pytest
from support.requirements import require
from support.socket_nodes import on_linux, stepped
from support.stepper import LINUX_CALLS, command_for, run_in_node

from splitbrain.cluster.failures import CannotStep

PROGRAM = shlex.join(command_for(LINUX_CALLS + (Path(__file__).parent / "programs" / "sockets.py").read_text()))
ONE_NODE = [f"{PROGRAM} serve & exec {PROGRAM} 127.0.0.1"]
TWO_NODES = [f"exec {PROGRAM} 10.77.0.2", f"exec {PROGRAM} serve"]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("commands", [ONE_NODE, TWO_NODES], ids=["one node", "two nodes"])
def test_sockets_conform(commands):
    require("virtual-servers")
    require("unshare")
    assert stepped(commands)[0].splitlines() == on_linux(commands).splitlines()


@pytest.mark.slow
def test_accept_queues_conform():
    require("virtual-servers")
    require("unshare")
    program = shlex.join(command_for((Path(__file__).parent / "programs" / "backlogs.py").read_text()))
    commands = [f"exec {program} 10.77.0.2", f"exec {program} serve"]
    seen = on_linux(commands).splitlines()
    assert "backlog 5: 6 fit" in seen
    assert stepped(commands)[0].splitlines() == seen


@pytest.mark.slow
def test_all_packets_repeat():
    require("virtual-servers")
    assert stepped(TWO_NODES) == stepped(TWO_NODES)


@pytest.mark.costly
def test_ss_lists_sockets_with_their_processes():
    """Galera's script for state transfers waits for that."""
    for needed in ("virtual-servers", "unshare", "ss"):
        require(needed)
    program = """
import os, socket
listener = socket.create_server(("", 7000))
other = socket.create_server(("::1", 7001), family=socket.AF_INET6)
client = socket.create_connection(("127.0.0.1", 7000), source_address=("", 7002))
socket.create_server(("", 7003)).close()
rows = [line.split() for line in os.popen("ss -Hantp 2>/dev/null")]
print(sorted([state, own, peer.replace("[::]", "*"), len(users)] for state, _, _, own, peer, *users in rows))
"""
    commands = [shlex.join(command_for(program))]
    listed = stepped(commands)[0]
    assert "['LISTEN', '0.0.0.0:7000', '0.0.0.0:*', 1]" in listed
    assert listed == on_linux(commands)


def test_each_node_has_a_mac_address_of_its_own():
    require("virtual-servers")
    start = """
import fcntl, socket, time
SIOCGIFHWADDR = 0x8927
mac = fcntl.ioctl(socket.socket(type=socket.SOCK_DGRAM), SIOCGIFHWADDR, b"net0" + bytes(36))[18:24]
"""
    asks = "time.sleep(1); print(mac.hex(), socket.create_connection(('10.77.0.2', 7000)).recv(6).hex())"
    answers = "socket.create_server(('', 7000)).accept()[0].send(mac); time.sleep(9)"
    own, other = stepped([shlex.join(command_for(start + rest)) for rest in (asks, answers)])[0].split()
    assert own != other


def test_a_node_knows_its_name_and_other_names_fail_at_once():
    """Its resolv.conf names no server, so the query goes to its own loopback address."""
    program = """
import socket, time
print(socket.getaddrinfo(socket.gethostname(), 80, flags=socket.AI_ADDRCONFIG)[0][4])
start = time.monotonic()
try:
    socket.getaddrinfo("nothing.invalid", 80)
except socket.gaierror:
    print(time.monotonic() - start < 0.01)
"""
    assert run_in_node(program) == "('10.77.0.1', 80)\nTrue\n"


def test_urgent_data_ends_the_run_with_the_calls_name():
    with pytest.raises(CannotStep, match="sendto with MSG_OOB"):
        run_in_node("import socket; socket.socket().send(b'x', socket.MSG_OOB)")
