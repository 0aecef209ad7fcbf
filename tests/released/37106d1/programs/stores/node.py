#!/usr/bin/env python3
"""One node that keeps a counter and lists in memory."""

import json
import sys

total, lists = 0, {}
for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    reply = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if request["type"] == "add":
        total += request["delta"]
    elif request["type"] == "read":
        reply["value"] = total
    elif request["type"] == "txn":
        reply["txn"] = []
        for function, key, value in request["txn"]:
            if function == "append":
                lists[key] = [*lists.get(key, []), value]
            reply["txn"].append([function, key, value if function == "append" else lists.get(key)])
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
