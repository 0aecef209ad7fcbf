"""`paused_peer.py serve ADDRESS PORT` counts each connection's bytes. `call` prints what it sees of a pause of that."""

import socket
import sys
import threading
import time

WAIT_S = 0.6


def count(connection):
    total = 0
    while data := connection.recv(1 << 16):
        total += len(data)
        if data == b"?":
            connection.sendall(b"!")
    connection.sendall(b"%d" % total)


def serve(address):
    listener = socket.create_server(address)
    print(listener.getsockname()[1], flush=True)
    while True:
        threading.Thread(target=count, args=listener.accept()[:1]).start()


def outcome(function, *arguments):
    try:
        return repr(function(*arguments))
    except OSError as error:
        return f"{type(error).__name__}:{error.errno}"


def new_socket():
    made = socket.socket()
    made.settimeout(WAIT_S)
    return made


def call(address):
    while (old := new_socket()).connect_ex(address):
        time.sleep(0.1)
    print("connected", flush=True)
    while old.send(b"?") and outcome(old.recv, 1) == "b'!'":  # until the pause
        time.sleep(0.1)
    new = new_socket()
    new.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 400)
    print("saw connect", outcome(new.connect, address))
    print("saw send", outcome(new.sendall, bytes(20_000)))
    print("saw shutdown", outcome(new.shutdown, socket.SHUT_WR))
    print("saw silence", outcome(new.recv, 9), flush=True)  # ETIMEDOUT unless the data is acknowledged
    new.settimeout(10)
    print("saw answer", outcome(new.recv, 9), flush=True)


if __name__ == "__main__":
    {"serve": serve, "call": call}[sys.argv[1]]((sys.argv[2], int(sys.argv[3])))
