"""Seals and judges a long simulated run on a second core, from its journal, while the simulator writes that.

The process is a fork, and does what `execute` would do afterwards. It leaves the journal in place. So if it fails in
any way, nothing is lost: the caller does the same work itself, and meets the error there if it is one of the run.
"""

import gc
import os
import signal
import threading
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.judge import Judged, judge_run
from splitbrain.experiments.judge.onlookers import Onlookers
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.run.effects import effects_of
from splitbrain.experiments.store.recorded import seal_growing
from splitbrain.experiments.store.summary import Effects

if TYPE_CHECKING:
    from multiprocessing.connection import Connection
    from multiprocessing.process import BaseProcess

POLL_S = 0.005  # between looks at a journal that has nothing new


class Outcome(NamedTuple):
    """All that a summary takes from a run's record."""

    judged: Judged
    effects: Effects


class SecondProcess(NamedTuple):
    """The process, and the connection to it."""

    process: "BaseProcess"
    connection: "Connection"

    def outcome(self) -> Outcome | None:
        """Say that the journal is complete, and wait until the run is sealed and judged; None if that failed."""
        try:
            self.connection.send(None)
            gc.collect()  # the simulated nodes are in reference cycles, and judging needs their memory
            outcome: Outcome = self.connection.recv()
        except Exception:  # it has ended, or a verdict of the user's own can't be unpickled
            return None
        return outcome

    def close(self) -> None:
        """End the process, whatever it is doing. It writes nothing after this."""
        self.process.kill()
        self.process.join()
        self.connection.close()


def fork(folder: Path, plan: Plan) -> SecondProcess | None:
    """Start the process for a run that goes on.

    Returns: None without a second core; beside another thread, whose locks a fork would inherit; or if forking fails.
    """
    if cores() == 1 or threading.active_count() > 1:
        return None
    with suppress(Exception):  # such as too little memory, or a caller that may have no children
        import multiprocessing  # here: a short run needs none of it

        context = multiprocessing.get_context("fork")
        ours, theirs = context.Pipe()
        with theirs:
            process = context.Process(target=_main, args=(folder, plan, theirs, ours))
            process.start()
        return SecondProcess(process, ours)
    return None


def _main(folder: Path, plan: Plan, connection: "Connection", parents_end: "Connection") -> None:
    """The second process. It prints no error, since its parent will come to the same one."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # an interrupted run is judged too
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    parents_end.close()
    is_complete = threading.Event()
    with suppress(BaseException):
        threading.Thread(target=_listen, args=(connection, is_complete), daemon=True).start()
        import_module("numpy")  # while there is time; most metrics need it
        onlookers = Onlookers(plan)
        recording = seal_growing(folder, plan, onlookers.follow, may_grow=lambda: not is_complete.wait(POLL_S))
        connection.send(Outcome(judge_run(plan, recording, known=onlookers.verdicts()), effects_of(plan, recording)))


def _listen(connection: "Connection", is_complete: threading.Event) -> None:
    """Note when the journal is complete. End this process as soon as its parent is gone."""
    with suppress(EOFError, OSError):
        connection.recv()
        is_complete.set()
        connection.recv()
    os._exit(1)
