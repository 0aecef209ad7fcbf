"""Finalises and judges a long simulated run on a second core, while the simulator still writes its journal.

The process is a fork, and does what `execute` would do afterwards. It leaves the journal in place, and prints no error.
So if it fails, the caller can do the same work from that journal. See `docs/internals/decisions.md`.
"""

import os
import select
import signal
import tempfile
from contextlib import ExitStack, suppress
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.results.anomalies.anomaly import anomalies_of
from splitbrain.experiments.results.impact.runs import impact_of_new_run
from splitbrain.experiments.results.judge import Judged, judge_run
from splitbrain.experiments.results.store.folder import JOURNALS
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.recorded import finalise_growing
from splitbrain.experiments.results.store.summary import Anomaly, Effects
from splitbrain.experiments.results.store.user_code import CODE
from splitbrain.experiments.run.collecting import release_last_run
from splitbrain.experiments.run.effects import effects_of
from splitbrain.experiments.run.first_leader import first_leader
from splitbrain.experiments.run.streaming_checkers import StreamingCheckers

POLL_S = 0.005  # between polls of a journal that has nothing new


class Outcome(NamedTuple):
    """All that a summary takes from a run's record."""

    judged: Judged
    effects: Effects
    first_leader: str
    anomalies: dict[str, Anomaly]
    impact: Impact


def may_have_second_process(folder: Path) -> bool:
    """Whether the run in this folder may have a second process.

    It needs a second core. The run must have no user code, because nothing guarantees that such code's events are read
    back from a journal as they were emitted.
    """
    return cores() > 1 and not (folder / CODE).exists()


class SecondProcess:
    """The second process of one run."""

    def __init__(self, folder: Path, plan: Plan) -> None:
        """Start it. Raises OSError if that fails, or if a fork is not safe."""
        from splitbrain.experiments.measure.checkers.linearizable.workers import (
            Workers,
        )  # imported here: a short run needs no process

        with ExitStack() as stack:
            self._completed, self._complete = os.pipe()  # a byte signals that the journal is complete
            stack.callback(os.close, self._completed)
            stack.callback(os.close, self._complete)
            workers = Workers[None](lambda _: self._judge(folder, plan), 1)
            stack.callback(workers.close)
            self._result = workers.begin(None)
            self._stack = stack.pop_all()

    def outcome(self) -> Outcome | None:
        """Signal that the journal is complete, and wait until the run is finalised and judged; None if that failed."""
        os.write(self._complete, b"!")
        release_last_run()  # judging needs that memory
        with suppress(OSError):
            outcome: Outcome | None = self._result()
            return outcome
        return None

    def close(self) -> None:
        """End the process, whatever it is doing. It writes nothing after this."""
        self._stack.close()

    # in the second process

    def _judge(self, folder: Path, plan: Plan) -> Outcome:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)  # an interrupted run is judged too
        tempfile.tempdir = str(folder / JOURNALS)  # this process is killed in the end, and that folder is removed
        import_module("numpy")  # while there is time; most metrics need it
        checkers = StreamingCheckers(plan)
        recording = finalise_growing(folder, plan, checkers.follow, may_grow=self._may_grow)
        judged = judge_run(plan, recording, known=checkers.verdicts())
        effects, anomalies = effects_of(plan, recording), anomalies_of(judged.verdicts, recording)
        impact = impact_of_new_run(folder, plan, recording, judged.metrics)
        return Outcome(judged, effects, first_leader(recording), anomalies, impact)

    def _may_grow(self) -> bool:
        return not select.select([self._completed], [], [], POLL_S)[0]
