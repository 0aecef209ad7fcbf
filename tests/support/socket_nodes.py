"""Runs a client on n1 and a server on n1 or n2, either with Linux's network stack or stepped.

Both return what the client prints. The network delivers nothing from the first packet on that contains PARTITION.
"""

import select
import socket
import subprocess
import sys
from contextlib import ExitStack

from support.stepper import new_node

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.processes import device
from splitbrain.cluster.processes.virtual.network import NodeNetwork
from splitbrain.cluster.processes.virtual.socket_frames import KINDS
from splitbrain.cluster.processes.virtual.stepper import EXITED, OUTPUT, exit_code

PARTITION = b"PARTITION"
WITH_DEVICE = f"""
import os, runpy, socket, sys
wire = runpy.run_path({device.__file__!r})["create_device"](sys.argv[1], {NETMASK!r}, 1500)
socket.send_fds(socket.socket(fileno=os.dup(0)), [b"x"], [wire.fileno()])
os.execvp("sh", ["sh", "-c", sys.argv[2]])
"""


def _start_on_linux(stack, node, command):
    ours, theirs = socket.socketpair()
    arguments = ["unshare", "-Urnp", "--kill-child", sys.executable, "-ISc", WITH_DEVICE, address_of(node), command]
    with ours:
        with theirs:
            process = stack.enter_context(subprocess.Popen(arguments, stdin=theirs, stdout=subprocess.PIPE, bufsize=0))
        stack.callback(process.kill)
        return process, stack.enter_context(socket.socket(fileno=socket.recv_fds(ours, 1, 1)[1][0]))


def on_linux(commands):
    """`commands` has a shell command for each node."""
    with ExitStack() as stack:
        (client, *_), wires = zip(*(_start_on_linux(stack, *each) for each in enumerate(commands)), strict=True)
        printed, is_cut = b"", False
        while ready := select.select([client.stdout, *wires], [], [], 60)[0]:
            if ready[0] is not client.stdout:
                packet = ready[0].recv(2000)
                is_cut |= PARTITION in packet
                if not is_cut:
                    wires[wires.index(ready[0]) - 1].send(packet)
            elif data := client.stdout.read(4096):
                printed += data
            else:
                break
        assert client.wait(10) == 0, printed.decode()
        return printed.decode()


def stepped(commands):
    """Also returns all packets, with their times."""
    with ExitStack() as stack:
        nodes = []
        for node, command in enumerate(commands):
            stepper = stack.enter_context(new_node(number=node + 1))
            stepper.spawn(1, ["/bin/sh", "-c", command])
            nodes.append((stepper, NodeNetwork(node, stepper.send)))
        return _simulate(nodes)


def _simulate(nodes):
    printed, packets, is_cut = "", [], False
    for now_ns in range(0, 30 * SECOND, MS):
        for node, (stepper, network) in enumerate(nodes):
            network.time_out(now_ns)
            is_due = stepper.has_frames or stepper.wake_ns <= now_ns
            for kind, key, data in stepper.step(now_ns, now_ns) if is_due else ():
                if kind in KINDS:
                    network.on_frame(kind, key, data, now_ns)
                elif kind == OUTPUT:
                    printed += data.decode()
                elif kind == EXITED and node == 0:
                    assert exit_code(data) == 0, printed
                    return printed, packets
            for target, packet in network.take_packets():
                packets.append((now_ns, packet))
                is_cut |= PARTITION in packet
                if not is_cut:
                    nodes[target][1].put_packet(packet, now_ns)
    raise AssertionError(f"it does not end after:\n{printed}")
