"""A node for lin-kv, the transactions and kafka-log. Its arguments are the ways in which it differs from the plainest.

Each node keeps its own data, so that one alone is strict serializable. With `gossip` it sends its writes to the others.
"""

import json
import sys

WAYS = set(sys.argv[1:])
data, logs, committed, peers = {}, {}, {}, []
me, requests = "", 0


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def error(code):
    return {"type": "error", "code": code}


def sometimes(way):
    return way in WAYS and requests % 7 == 0


def read(key):
    if "zero" in WAYS:
        return {"value": data.get(key, 0)}
    return {"value": data[key]} if key in data and not sometimes("forget") else error(20)


def write(key, value):
    data[key] = value
    return error(11) if sometimes("abort") else None


def cas(key, to, **rest):
    if key not in data or "no-cas" in WAYS:
        return error(20)
    if (data[key] != rest["from"] and "blind-cas" not in WAYS) or sometimes("conflict"):
        return error(22)
    return write(key, to)


def txn(txn):
    before = dict(data)
    for step in txn:
        function, key, value = step
        if function == "r":
            step[2] = (before if "buffered" in WAYS else data).get(key, 0 if "zero" in WAYS else None)
        else:
            data[key] = [*data.get(key, ()), value] if function == "append" else value
    writes = [step[1:] for step in txn if step[0] == "w"]
    for peer in peers if "gossip" in WAYS else ():
        send(peer, {"type": "apply", "writes": writes[:1] if "first-write" in WAYS else writes})
    if sometimes("forget"):
        data.clear()
    if sometimes("abort"):
        return error(14)
    if "only-reads" in WAYS:
        txn = [step for step in txn if step[0] == "r"]
    return {"txn": [[function, str(key), value] for function, key, value in txn] if "text-keys" in WAYS else txn}


def append(key, msg):
    log = logs.setdefault(key, [])
    offset = 1000 + 10 * len(log) if "sparse" in WAYS else len(log)
    if "backwards" in WAYS:
        offset = 1000 - offset
    if not sometimes("reuse"):
        log.append([offset, msg])
    if sometimes("twice"):
        log.append([offset + 1, msg])
    return error(11) if sometimes("abort") else {"offset": offset}


def records(key, begin):
    log = sorted(logs.get(key, ()))
    log = [record for record in log if "from-zero" in WAYS or record[0] >= begin + ("exclusive" in WAYS)]
    if "hole" in WAYS:
        log = [record for record in log if record[0] != 2]
    if "tail" in WAYS:
        log = [record for record in log if record != logs[key][-1]]
    return log[:1] if "one-by-one" in WAYS else log or None


def poll(offsets):
    if "lazy" in WAYS and requests % 20:
        return {"msgs": None}
    msgs = [(key, found) for key, begin in offsets.items() if (found := records(key, begin))]
    return {"msgs": dict(msgs[:1] if "one-by-one" in WAYS else msgs)}


def commit_offsets(offsets):
    committed.update({} if "no-commits" in WAYS else offsets)


def list_committed_offsets(keys):
    if "list-ends" in WAYS:
        return {"offsets": {key: len(logs.get(key, ())) for key in keys}}
    return {"offsets": {key: committed.get(key, -1) + ("list-next" in WAYS) for key in keys}}


HANDLERS = {f.__name__: f for f in (read, write, cas, txn, poll, commit_offsets, list_committed_offsets)}
HANDLERS["send"] = append

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    kind, number = body.pop("type"), body.pop("msg_id", None)
    if kind == "apply":
        data.update(body["writes"])
        continue
    if kind == "init":
        me, answer = body["node_id"], None
        peers += [name for name in body["node_ids"] if name != me]
    else:
        requests += 1
        answer = HANDLERS[kind](**body)
    send(message["src"], {"type": f"{kind}_ok", "in_reply_to": number, **(answer or {})})
