"""A program's pause is SIGSTOP and SIGCONT with both clocks."""

import shlex
import sys

import pytest
from support import moody
from support.toolchains import needs_stepper

import splitbrain

WAITER = """import ctypes, json, sys, time
c = ctypes.CDLL(None, use_errno=True)
for _ in "init", "topology":
    message = json.loads(input())
    body = {"type": message["body"]["type"] + "_ok", "in_reply_to": message["body"]["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
while c.epoll_wait(c.epoll_create(1), bytes(16), 1, -1):
    print(ctypes.get_errno(), round(time.time() % 60, 1), file=sys.stderr)
"""


def logged(folder, clock):
    """No message reaches the program, so only SIGCONT can make it run."""
    (folder / "waiter.py").write_text(WAITER)
    system = {"program": {"command": shlex.join([sys.executable, "-S", str(folder / "waiter.py")]), "clock": clock}}
    chaos = [
        {"at": "0s", "loss": {"nodes": "n0", "share": "100%"}, "for": "4900ms"},
        {"at": "4s", "pause": {"nodes": "n0"}, "for": "500ms"},
    ]
    done = splitbrain.run(moody.experiment(system=system, chaos=chaos, duration="5s"), store=folder / "runs")
    log = done.runs[0].stored.path / "logs/n0.log"
    return log.read_text().split() if log.exists() else []


@pytest.mark.costly
@needs_stepper
def test_in_virtual_time_epoll_fails_at_the_resume(tmp_path):
    assert logged(tmp_path, "virtual") == ["4", "4.5"]


@needs_stepper
@pytest.mark.slow
def test_in_real_time_too(tmp_path):
    assert logged(tmp_path, "real")[:-1] == ["4"]
