"""A real server that observes faults from inside: it logs its datagrams, connections, syncs and clocks.

Each observation is a line of JSON in the file $OBSERVATIONS, with the machine's monotonic time in seconds.
"""

import errno
import itertools
import json
import os
import socket
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

PORT, TICK_S, DATAGRAM_BYTES = 7000, 0.01, 400


def observe(kind, **fields):
    line = json.dumps({"kind": kind, "node": os.environ["NAME"], "time": time.monotonic(), **fields})
    with open(os.environ["OBSERVATIONS"], "a") as file:
        file.write(line + "\n")


def tick():
    for number in itertools.count():
        before = time.monotonic()
        observe("tick", wall=time.time(), before=before)
        time.sleep(TICK_S)
        if number % 10 == 0:
            threading.Event().wait(TICK_S)  # a deadline on the monotonic clock, through another function of libc


def send_datagrams(udp):
    peers = [name for name in os.environ["SERVERS"].split() if name != os.environ["NAME"]]
    for number in itertools.count():
        for peer in peers:
            datagram = json.dumps({"sender": os.environ["NAME"], "number": number, "sent": time.monotonic()})
            udp.sendto(datagram.ljust(DATAGRAM_BYTES).encode(), (peer, PORT))
        time.sleep(TICK_S)


def receive_datagrams(udp):
    while True:
        observe("datagram", **json.loads(udp.recv(DATAGRAM_BYTES)))


def echo(connection):
    with connection:
        try:
            while data := connection.recv(100):
                connection.sendall(data)
        except OSError as error:
            observe("accepted connection ended", error=errno.errorcode.get(error.errno))


def stay_connected(kind):
    """Keep a connection to the first server, which is "busy" or "idle"."""
    while True:
        try:
            with socket.create_connection((os.environ["FIRST"], PORT)) as connection:
                while kind == "busy":
                    sent = time.monotonic()
                    connection.sendall(b"ping")
                    connection.recv(100)
                    observe("echo", sent=sent)
                    time.sleep(5 * TICK_S)
                connection.recv(1)
        except OSError as error:
            observe(f"{kind} connection ended", error=errno.errorcode.get(error.errno))
        time.sleep(10 * TICK_S)


def sync():
    """Sync a file. Only n3 exits if that fails, and n1 never syncs."""
    with open("data", "w") as file:
        for call in itertools.cycle(() if os.environ["NAME"] == "n1" else (os.fsync, os.fdatasync)):
            began, error = time.monotonic(), None
            try:
                call(file)
            except OSError as failure:
                error = errno.errorcode[failure.errno]
            observe("sync", began=began, call=call.__name__, error=error)
            if error and os.environ["NAME"] == "n3":
                os._exit(1)
            time.sleep(5 * TICK_S)


def serve():
    with open("starts", "a") as starts:
        observe("start", earlier=starts.tell(), preload=os.getenv("LD_PRELOAD"))
        starts.write(".")
    observe("seccomp", filters=Path("/proc/self/status").read_text().partition("Seccomp_filters:")[2].split()[0])
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind(("", PORT))
    dual_stack = {"family": socket.AF_INET6, "dualstack_ipv6": True} if socket.has_dualstack_ipv6() else {}
    listener = socket.create_server(("", PORT), **dual_stack)
    tasks = [(tick,), (sync,), (send_datagrams, udp), (receive_datagrams, udp)]
    for task, *arguments in (*tasks, (stay_connected, "busy"), (stay_connected, "idle")):
        threading.Thread(target=task, args=arguments).start()
    while True:
        with suppress(ConnectionAbortedError):
            threading.Thread(target=echo, args=(listener.accept()[0],)).start()


def set_up():
    observe("setup", found=os.listdir())


if __name__ == "__main__":
    {"serve": serve, "set-up": set_up}[sys.argv[1]]()
else:
    from splitbrain.servers import Connection

    class Client(Connection):
        """Reads return the machine's monotonic time in microseconds."""

        def __init__(self, address, settings, timeout_s):
            self.socket = socket.create_connection((address, PORT), timeout_s)

        def invoke(self, function, key, value):
            began_us = time.monotonic_ns() // 1000
            observe("client", wall=time.time())
            self.socket.sendall(b"ping")
            self.socket.recv(100)
            return began_us

        def role(self):
            observe("probe", wall=time.time())

        def close(self):
            self.socket.close()
