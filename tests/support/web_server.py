"""A web server whose replies have no length. Its argument says how the nodes misbehave, except for n2."""

import os
import signal
import socket
import sys
import time

HEAD = b"HTTP/1.0 %d X\r\n\r\n"
DEATH_AT_REQUEST = 5


def serve(style):
    listener = socket.create_server(("", 8000))  # in the node's own network
    if style == "quitting":
        signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    requests = 0
    while True:
        with listener.accept()[0] as connection:
            if not connection.recv(4096):
                continue
            requests += 1
            if style == "failing":
                connection.sendall(HEAD % 500 + b"no\ntable")
                continue
            connection.sendall(HEAD % 200 + b"12")
            if style == "exiting" and requests == DEATH_AT_REQUEST:
                os._exit(1)
            time.sleep(0 if style == "healthy" else 0.3)
            connection.sendall(b"34")


if __name__ == "__main__":
    serve(sys.argv[1] if os.environ["NAME"] != "n2" else "healthy")
