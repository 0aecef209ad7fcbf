"""A broadcast node for the tests of the runtime. Its arguments name its mistakes."""

import json
import os
import signal
import subprocess
import sys
import time

MOODS = sys.argv[1:]
RAW = {
    "text": b"got a value\n",
    "bytes": b'{"src":"n0","dest":"n1","body":{"type":"\xff"}}\n',
    "empty": b"\n",
    "list": b'{"src":"n0","dest":"n1","body":[]}\n',
    "deep": b'{"src":"n0","dest":"lin-kv","body":{"key":' + b"[" * 700 + b"]" * 700 + b"}}\n",
    "deeper": b'{"src":"n0","dest":"lin-kv","body":{"key":' + b"[" * 99_999 + b"]" * 99_999 + b"}}\n",
    "stranger": b'{"src":"n0","dest":"n9","body":{}}\n',
    "reply-list": b'{"src":"n0","dest":"c1","body":{"in_reply_to":[1]}}\n',
    "reply-none": b'{"src":"n0","dest":"c1","body":{"type":"read_ok"}}\n',
    "reply-huge": b'{"src":"n0","dest":"c1","body":{"in_reply_to":' + b"9" * 30 + b"}}\n",
    "c123": b'{"src":"n0","dest":"c123","body":{"type":"read_ok","in_reply_to":1}}\n',
    "forwarded": b'{"src":"c1","dest":"n1","body":{"type":"hello"}}\n',
}
seen, name, peers = set(), "", []


def send(to, body):
    print(json.dumps({"src": name, "dest": to, "body": body}), flush="unflushed" not in MOODS)


def act():
    print("about to act", file=sys.stderr, flush=True)
    os.write(1, b"".join(RAW.get(mood, b"") for mood in MOODS))
    if "huge" in MOODS:
        print("x" * (17 << 20), end="", flush=True)
    if "verbose" in MOODS:
        print("y" * (9 << 20), "the end", file=sys.stderr, flush=True)
    if "raise" in MOODS:
        raise KeyError("planted")
    if "signal" in MOODS:
        os.kill(os.getpid(), signal.SIGKILL)
    if "spin" in MOODS:  # `times` is not among the stepper's clocks, and costs it no step
        end = os.times().user + 3
        while os.times().user < end:
            sum(range(100_000))


if "slow-start" in MOODS:
    time.sleep(0.6)
if "child" in MOODS:
    subprocess.Popen([sys.executable, "-S", "-c", "import time; time.sleep(600)", *sys.argv[2:]], close_fds=False)
if "ticks" in MOODS:
    import threading

    def tick():
        while True:
            os.write(2, f"\ntick {time.monotonic()} {time.time()}\n".encode())
            time.sleep(0.05)

    threading.Thread(target=tick, daemon=True).start()
if "retries" in MOODS:
    import threading

    def retry():
        while True:
            time.sleep(0.1)
            if name == "n1":
                os.write(1, b'{"src":"n1","dest":"n0","body":{"type":"hello"}}\n' * 100)

    threading.Thread(target=retry, daemon=True).start()

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    kind, answer = body["type"], {"type": f"{body['type']}_ok", "in_reply_to": body.get("msg_id")}
    if kind == "init":
        name, peers = body["node_id"], [peer for peer in body["node_ids"] if peer != body["node_id"]]
        print("I am", name, "with", *sorted(os.environ), file=sys.stderr, flush=True)
        answer["in_reply_to"] = 1
        if "slow-init" in MOODS:
            time.sleep(0.6)
    if "numbered" in MOODS:
        print("id", message["id"], file=sys.stderr, flush=True)
    if kind == "hello" and "retries" in MOODS:
        send(message["src"], {"type": "ack"})
    elif kind == "hello":
        print("hello from", message["src"], file=sys.stderr)
    if kind == "read":
        answer["messages"] = "none" if "malformed" in MOODS else sorted(seen)
        if "pid" in MOODS:
            send(name, {"type": "hello", "pid": os.getpid()})
    if kind == "broadcast":
        is_new = body["message"] not in seen
        seen.add(body["message"])
        if is_new and len(seen) == 3 and name == "n0":
            act()
        if (is_new and "msg_id" in body) or "storm" in MOODS:
            for peer in peers:
                send(peer, {"type": kind, "message": body["message"]})
    if "msg_id" in body:
        print("request from", message["src"], file=sys.stderr)
        send(message["src"], answer)
