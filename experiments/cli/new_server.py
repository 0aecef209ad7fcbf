"""The files of `splitbrain new --server`, as templates for `str.format`."""

EXPERIMENT = """\
# Run it:      splitbrain run {file}
# Look it up:  splitbrain explain server; guides/real-servers.md in the manual
name: {name}
description: A real server keeps every acknowledged write through a crash and packet loss.

cluster: {{nodes: 1}} # each node has its own address, name (n1, n2, ...) and folder

system:
  server:
    # setup: ... # fills the node's empty folder: at the first start, and after a wipe
    run: exec "$PYTHON" "$CLIENT_DIR/{server}" # a shell command that stays in the foreground
    client: {code}:Client
    # clock: virtual # on the simulator, where a seed repeats the run and a hunt shrinks its findings

workload:
  register:
    clients: 6
    rate: 40/s
    keys: 4
    mix: {{read: 50%, write: 30%, cas: 20%}}
    timeout: 1s

duration: 10s

chaos: # the faults, and when they happen
  - {{at: 2s, crash: {{nodes: n1}}, for: 1s}}
  - {{at: 6s, loss: {{nodes: n1, share: 20%}}, for: 1s}}

check: [linearizable]

expect:
  - availability >= 20%
"""

SERVER = '''\
"""A store of registers that speaks lines of JSON. Replace it with your own program in {file}."""

import json
import socketserver
import sqlite3
import threading

lock = threading.Lock()
# The file is in the node's folder. With ":memory:" a crash loses writes, and the check fails.
database = sqlite3.connect("registers.db", isolation_level=None, check_same_thread=False)
database.execute("PRAGMA journal_mode = WAL")
database.execute("CREATE TABLE IF NOT EXISTS registers (key PRIMARY KEY, value)")


def execute(function, key, value):
    """Execute an operation, and return the value that the key had before."""
    (found,) = database.execute("SELECT value FROM registers WHERE key = ?", [key]).fetchone() or [None]
    if function == "write":
        database.execute("REPLACE INTO registers VALUES (?, ?)", [key, value])
    elif function == "cas" and found == value[0]:
        database.execute("REPLACE INTO registers VALUES (?, ?)", [key, value[1]])
    return found


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            with lock:
                found = execute(*json.loads(line))
            self.wfile.write(json.dumps(found).encode() + b"\\n")


socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
'''

CLIENT = '''\
"""The client of {file}. It must never retry, since the server would apply a write twice."""

import json
import socket

from splitbrain.servers import CompareFailed, Connection


class Client(Connection):
    functions = ("read", "write", "cas")

    def __init__(self, address, settings, timeout_s):
        """An exception here means that nothing was sent. The server is ready once this returns."""
        self.socket = socket.create_connection((address, 7000), timeout_s)
        self.replies = self.socket.makefile()

    def invoke(self, function, key, value):
        """Any exception other than CompareFailed, Refused and NotHere makes the outcome unknown."""
        self.socket.sendall(json.dumps([function, key, value]).encode() + b"\\n")
        found = json.loads(self.replies.readline())
        if function == "cas" and found != value[0]:
            raise CompareFailed(found)
        return found if function == "read" else None

    def close(self):
        self.replies.close()
        self.socket.close()
'''
