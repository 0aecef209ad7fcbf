"""A node for the workloads of sets, counters, ids and echoes. Its arguments are the workload and its mistake."""

import json
import sys

WORKLOAD, MISTAKE = sys.argv[1], sys.argv[2]
name, peers, added, generated = "", [], {}, 0  # `added` has each request's number, by a key of its own


def send(to, body):
    print(json.dumps({"src": name, "dest": to, "body": body}), flush=True)


def add(key, number):
    added[key] = number
    for peer in peers:
        if not (MISTAKE == "skips-n0" and peer == "n0"):
            send(peer, {"type": "replicate", "key": key, "number": number})
    return {"type": "error", "code": int(MISTAKE[6:])} if MISTAKE.startswith("error-") and len(added) % 2 else {}


def read():
    numbers = [*added.values(), *{"twice": [0] if added else [], "invents": [-7]}.get(MISTAKE, [])]
    value = sum(numbers) if WORKLOAD.endswith("counter") else numbers
    if MISTAKE == "texts":
        value = [str(number) for number in numbers]
    return {"messages" if WORKLOAD == "broadcast" else "value": value}


for line in sys.stdin:
    message = json.loads(line)
    body, answer = message["body"], {}
    kind = body["type"]
    if kind == "replicate":
        added[body["key"]] = body["number"]
        continue
    if MISTAKE == "forwards" and kind != "init":  # no mistake: the service answers the client
        print(json.dumps(message | {"dest": "lin-kv"}), flush=True)
        continue
    if kind == "init":
        name, peers = body["node_id"], [peer for peer in body["node_ids"] if peer != body["node_id"]]
    elif kind in ("add", "broadcast"):
        number = next(body[field] for field in ("element", "message", "delta") if field in body)
        answer = add(f"{message['src']} {body['msg_id']}", number)
    elif kind == "read":
        if MISTAKE == "mute" and name == "n1":
            continue
        answer = {} if MISTAKE == "empty" else read()
    elif kind == "generate":
        generated += 1
        answer = {"id": generated if MISTAKE == "local" else [name, generated << 70]}
    elif kind == "echo":
        answer = {"echo": body["echo"].upper() if MISTAKE == "shouts" else body["echo"]}
        answer |= {"node": name} if MISTAKE == "signs" else {}
    send(message["src"], {"type": f"{kind}_ok", "in_reply_to": body["msg_id"], **answer})
