"""The client of mine.yaml. It must never retry, since the server would apply a write twice."""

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
        self.socket.sendall(json.dumps([function, key, value]).encode() + b"\n")
        found = json.loads(self.replies.readline())
        if function == "cas" and found != value[0]:
            raise CompareFailed(found)
        return found if function == "read" else None

    def close(self):
        self.replies.close()
        self.socket.close()
