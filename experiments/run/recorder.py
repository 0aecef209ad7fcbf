"""Builds a run's record while the simulator emits the events, so that no journal has to be read again."""

import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.cluster.journal import Written
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.judge.streaming_checkers import StreamingCheckers
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.run.second_process import Outcome, SecondProcess, can_fork
from splitbrain.experiments.store import finalise
from splitbrain.experiments.store.recorded import Finaliser

FORK_AFTER = 10_000  # entries; a run with fewer is over before a second process has paid off


class RunRecorder:
    """Follows what a run journals; reads the journals instead if it has missed entries, as on Ray, or has failed."""

    def __init__(self, folder: Path, plan: Plan, *, second_core: bool = False) -> None:
        """Args:
        second_core: leave a long run to a second process, if that can be forked; see `outcome`.
        """
        self._folder, self._plan = folder, plan
        self._first: list[Written] | None = [] if second_core else None  # entries, until the run is known to be long
        self._second: SecondProcess | None = None
        self._onlookers: StreamingCheckers | None = None
        self._sealing: Finaliser | None = None  # None: it has not seen everything
        self._failed = False
        self.took_s = 0.0  # of the run's time

    def follow(self, entries: Sequence[Written]) -> None:
        """Take the next entries. An error must not end the run: it comes again when the journals are read."""
        if self._first is not None:
            self._first += entries
            if len(self._first) < FORK_AFTER:
                return
            entries, self._first = self._first, None
            with suppress(OSError):
                self._second = SecondProcess(self._folder, self._plan) if can_fork(self._folder) else None
        if self._second is None:
            self._seal(entries)

    def _seal(self, entries: Sequence[Written]) -> None:
        if self._failed:
            return
        began_s, sealing, self._failed = time.monotonic(), self._sealing, True  # set until all entries are taken
        try:
            if sealing is None:
                self._onlookers = StreamingCheckers(self._plan)
                sealing = Finaliser(self._folder, self._plan, self._onlookers.follow)
            sealing.take(entries)
        except Exception:
            self._sealing = None
            return
        self._sealing, self._failed = sealing, False
        self.took_s += time.monotonic() - began_s

    def outcome(self) -> Outcome | None:
        """What the second process found; the tables are on disk then. None: there is none or it failed, so `finish`."""
        return None if self._second is None else self._second.outcome()

    def close(self) -> None:
        """End the second process, if there is one."""
        if self._second is not None:
            self._second.close()

    def finish(self) -> tuple[Recording, dict[str, Verdict]]:
        """The recording, whose files are on disk when this returns, and the verdicts of the streaming checkers.

        Raises: StoreError if the journals must be read and can't be.
        """
        self.close()
        if self._first:
            self._seal(self._first)
            self._first = None
        if self._failed or self._sealing is None or self._onlookers is None:
            self._sealing, onlookers = None, StreamingCheckers(self._plan)
            return finalise(self._folder, self._plan, onlookers.follow), onlookers.verdicts()
        return self._sealing.told(), self._onlookers.verdicts()
