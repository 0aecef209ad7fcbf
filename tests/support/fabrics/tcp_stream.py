"""A program for containers: it writes to its partner every 100 ms, and prints when the partner's data arrives.

The partner of the i-th of 2k servers is the (i + k)-th. Each direction has a connection of its own.
"""

import os
import socket
import threading
import time

PORT, EVERY_S = 7000, 0.1


def receive(listener):
    connection, _ = listener.accept()
    while connection.recv(1 << 16):
        print("arrived", time.monotonic_ns(), flush=True)


def connect(name):
    while True:
        try:
            return socket.create_connection((name, PORT))
        except OSError:
            time.sleep(EVERY_S)


def main():
    servers = os.environ["SERVERS"].split()
    threading.Thread(target=receive, args=(socket.create_server(("", PORT)),), daemon=True).start()
    connection = connect(servers[servers.index(os.environ["NAME"]) - len(servers) // 2])
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    while True:
        connection.sendall(b"0123456789")
        time.sleep(EVERY_S - time.monotonic() % EVERY_S)


if __name__ == "__main__":
    main()
