"""A driver in a process of its own, for tests that interrupt or kill it: a Raft under faults that nothing heals.

Usage: driver.py FOLDER SECONDS. Prints `running` once clients ask and both faults are there, and at its end
what the fabric says.
"""

import signal
import sys
from pathlib import Path

import msgspec
from support.fabrics.runs import entries_of
from support.fabrics.scenario import raft_setup

from splitbrain.actors.history import Invoke
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric import Progress, Setup
from splitbrain.cluster.journal import FaultInjected
from splitbrain.cluster.ray_fabric.fabric import run

CLIENTS = 4


def setup(seconds: float) -> Setup:
    """What the driver runs."""
    return raft_setup(Raft, servers=3, duration_ns=int(seconds * SECOND))


def controller(seconds: float) -> Controller:
    """A crash and a partition that last to the end."""
    lines = (("crash", {"nodes": ["n1"]}, 200), ("partition", {"isolate": ["n2"]}, 300))
    steps = tuple(
        Step(name, msgspec.convert(what, FAULTS[name]), at_ms * MS, None, None) for name, what, at_ms in lines
    )
    return Controller(steps, seed=1, duration_ns=int(seconds * SECOND))


def under_way(seconds: float, folder: Path) -> bool:
    """Whether each client process has asked something, and both faults are injected."""
    recorded = [entry.item for entry in entries_of(setup(seconds), folder)]
    asked = {item.process for item in recorded if isinstance(item, Invoke)}
    return len(asked) >= CLIENTS and sum(isinstance(item, FaultInjected) for item in recorded) == 2


def main() -> None:
    folder, seconds = Path(sys.argv[1]), float(sys.argv[2])
    signal.signal(signal.SIGINT, signal.default_int_handler)
    told = False

    def watch(_: Progress) -> None:
        nonlocal told
        if not told and under_way(seconds, folder):
            told = True
            print("running", flush=True)

    folder.mkdir()
    result = run(setup(seconds), controller(seconds), folder, watch)
    print(f"interrupted={result.interrupted} messages={result.messages}", flush=True)


if __name__ == "__main__":
    main()
