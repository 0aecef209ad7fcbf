"""Runs of `tests/programs/moody_node.py`, a broadcast node whose arguments name its mistakes."""

import shlex
import sys
from pathlib import Path

import pytest
import yaml
from support.toolchains import needs_stepper

import splitbrain

NODE = Path(__file__).parents[1] / "programs" / "moody_node.py"
CLOCKS = [pytest.param("virtual", marks=needs_stepper), "real"]


def experiment(*arguments, clock="auto", env=None, **more):
    """A run of half a second. Its final reads and timeouts are short, because real time has to wait for them."""
    command = shlex.join([sys.executable, "-S", str(NODE), *map(str, arguments)])
    return {
        "name": "moody",
        "cluster": {"nodes": 2},
        "system": {"program": {"command": command, "clock": clock, "env": env or {}}},
        "workload": {"broadcast": {"clients": 2, "rate": "80/s", "timeout": "300ms"}},
        "duration": "500ms",
    } | more


def run(store, *arguments, fabric=None, **settings):
    return splitbrain.run(experiment(*arguments, **settings), store=store, fabric=fabric).runs[0]


def write(folder, *arguments, **settings):
    path = folder / "moody.yaml"
    path.write_text(yaml.safe_dump(experiment(*arguments, **settings)))
    return path


def log_of(done, node):
    return (done.stored.path / "logs" / f"{node}.log").read_text()


def processes_with(word):
    """The ids of the live processes that have this argument."""
    found = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            found += [int(path.parent.name)] * (str(word).encode() in path.read_bytes().split(b"\0"))
        except OSError:  # it has ended
            continue
    return found
