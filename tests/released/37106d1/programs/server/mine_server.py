"""A store of registers that speaks lines of JSON. Replace it with your own program in mine.yaml."""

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
            self.wfile.write(json.dumps(found).encode() + b"\n")


socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
