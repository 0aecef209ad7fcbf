"""Builds a run's record while the simulator emits the events, so that no journal has to be read again."""

import time
from collections.abc import Sequence
from pathlib import Path

from splitbrain.cluster.journal import Written
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.judge.onlookers import Onlookers
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.store import seal
from splitbrain.experiments.store.recorded import Sealing


class RunRecorder:
    """Follows what a run journals. If it has missed entries, as on Ray, or has failed, it reads the journals
    instead."""

    def __init__(self, folder: Path, plan: Plan) -> None:
        self._folder, self._plan = folder, plan
        self._onlookers: Onlookers | None = None
        self._sealing: Sealing | None = None  # None: it has not seen everything
        self._failed = False
        self.took_s = 0.0  # of the run's time

    def follow(self, entries: Sequence[Written]) -> None:
        """Take the next entries. An error must not end the run: it comes again when the journals are read."""
        if self._failed:
            return
        began_s, sealing, self._failed = time.monotonic(), self._sealing, True  # set until all entries are taken
        try:
            if sealing is None:
                self._onlookers = Onlookers(self._plan)
                sealing = Sealing(self._folder, self._plan, self._onlookers.follow)
            sealing.take(entries)
        except Exception:
            self._sealing = None
            return
        self._sealing, self._failed = sealing, False
        self.took_s += time.monotonic() - began_s

    def finish(self) -> tuple[Recording, dict[str, Verdict]]:
        """The recording, whose files are on disk when this returns, and the verdicts of the streaming checkers.

        Raises: StoreError if the journals must be read and can't be.
        """
        if self._failed or self._sealing is None or self._onlookers is None:
            self._sealing, onlookers = None, Onlookers(self._plan)
            return seal(self._folder, self._plan, onlookers.follow), onlookers.verdicts()
        return self._sealing.told(), self._onlookers.verdicts()
