#!/usr/bin/env python3
"""A broadcast node: it gossips each value to its neighbours until they acknowledge it.

With --mistake it sends each value only once, so a partition loses values.
"""

import json
import sys
import threading
import time
from typing import Any

GOSSIP_INTERVAL_S = 0.1
MISTAKE = "--mistake" in sys.argv


class Node:
    def __init__(self) -> None:
        self.name = ""
        self.values: set[int] = set()
        self.pending: dict[str, set[int]] = {}  # by neighbour: the values that it has not acknowledged

    def send(self, dest: str, **body: Any) -> None:
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def handle(self, src: str, body: dict[str, Any]) -> None:
        def reply(**fields: Any) -> None:
            self.send(src, type=body["type"] + "_ok", in_reply_to=body.get("msg_id"), **fields)

        if body["type"] == "init":
            self.name = body["node_id"]
            reply()
        elif body["type"] == "topology":
            self.pending = {neighbour: set() for neighbour in body["topology"][self.name]}
            reply()
        elif body["type"] == "broadcast":
            self.learn({body["message"]}, src)
            reply()
        elif body["type"] == "read":
            reply(messages=sorted(self.values))
        elif body["type"] == "gossip":
            self.learn(set(body["values"]), src)
            self.send(src, type="ack", values=body["values"])
        elif body["type"] == "ack":
            self.pending[src] -= set(body["values"])

    def learn(self, values: set[int], src: str) -> None:
        """Only new values are passed on. Otherwise they would circle forever."""
        new = values - self.values
        self.values |= new
        for neighbour, pending in self.pending.items():
            if neighbour != src:
                pending |= new

    def gossip(self) -> None:
        for neighbour, pending in self.pending.items():
            if pending:
                self.send(neighbour, type="gossip", values=sorted(pending))
                if MISTAKE:
                    pending.clear()  # a message that is sent may never arrive


def main() -> None:
    node, lock = Node(), threading.Lock()

    def gossip_forever() -> None:
        while True:
            time.sleep(GOSSIP_INTERVAL_S)
            with lock:
                node.gossip()

    threading.Thread(target=gossip_forever, daemon=True).start()
    for line in sys.stdin:
        message = json.loads(line)
        with lock:
            node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main()
