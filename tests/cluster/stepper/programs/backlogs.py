"""Fills accept queues on another node, and prints how many connections fit after each of some random changes."""

import select
import socket
import struct
import sys
import time
from random import Random

CONTROL_PORT, CLOSED_PORT, MOST = 7000, 7001, 12


def serve():
    control, listeners = socket.create_server(("", CONTROL_PORT)).accept()[0], {}
    for line in control.makefile():
        action, port, backlog = line.split()
        if port not in listeners:
            listeners[port] = socket.create_server(("", int(port)))
        if action == "listen":
            listeners[port].listen(int(backlog))
        elif action == "accept":
            listeners[port].accept()[0].close()
        else:
            listeners.pop(port).close()
        control.send(b".")


def begin(host, port):
    """Returns the socket, and whether it has connected."""
    client = socket.socket()
    client.setblocking(False)
    client.connect_ex((host, port))
    for _ in ("SYN", "ACK"):  # the refusal of a later SYN shows that the server has handled each
        with socket.socket() as later:
            later.connect_ex((host, CLOSED_PORT))
    return client, bool(select.select([], [client], [], 0)[1])


def fill(host, port):
    """Closed and reset connections keep their places."""
    for count in range(MOST):
        client, has_connected = begin(host, port)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", count % 2, 0))
        client.close()
        if not has_connected:
            return count
    return MOST


def call(host):
    while (control := socket.socket()).connect_ex((host, CONTROL_PORT)):
        time.sleep(0.05)

    def ask(action, port, backlog=0):
        control.send(f"{action} {port} {backlog}\n".encode())
        control.recv(1)

    rng = Random(0)
    for port, backlog in enumerate([0, 1, 5, -1, 2**31 - 1], 8000):
        ask("listen", port, backlog)
        print(f"backlog {backlog}: {fill(host, port)} fit")
        for _ in range(10):
            change = rng.choice(["listen", "accept"]), port, rng.randrange(MOST)
            ask(*change)
            print(*change, fill(host, port))
    for action in ("accept", "close"):
        ask("listen", 9000)
        fill(host, 9000)
        client, has_connected = begin(host, 9000)
        ask(action, 9000)
        select.select([], [client], [])
        print("repeated SYN", action, has_connected, client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


if sys.argv[1] == "serve":
    serve()
else:
    call(sys.argv[1])
