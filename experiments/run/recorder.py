"""Builds a run's record while the simulator emits the events, so that no journal has to be read again."""

import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.cluster.journal import Written
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.results.store import finalise
from splitbrain.experiments.results.store.recorded import Finaliser
from splitbrain.experiments.run.streaming_checkers import StreamingCheckers

if TYPE_CHECKING:
    from splitbrain.experiments.run.second_process import Outcome, SecondProcess

FORK_AFTER = 10_000  # entries; a shorter run ends before a second process pays off


class RunRecorder:
    """Consumes a run's entries as they are journalled. Reads the journals if it missed some (on Ray) or failed."""

    def __init__(self, folder: Path, plan: Plan, *, second_core: bool = False) -> None:
        """Create a recorder for the run in `folder`.

        Args:
            second_core: leave a long run to a second process, if one can be forked; see `outcome`.
        """
        self._folder, self._plan = folder, plan
        self._first: list[Written] | None = [] if second_core else None  # entries, until the run is known to be long
        self._second: SecondProcess | None = None
        self._checkers: StreamingCheckers | None = None
        self._finaliser: Finaliser | None = None  # None: it has not received all entries
        self._failed = False
        self.took_s = 0.0  # time spent here, to be subtracted from the run's

    def follow(self, entries: Sequence[Written]) -> None:
        """Consume the next entries. Errors don't end the run: they recur when the journals are read."""
        if self._first is not None:
            self._first += entries
            if len(self._first) < FORK_AFTER:
                return
            # Lazy: only a long run needs it.
            from splitbrain.experiments.run.second_process import SecondProcess, may_have_second_process

            entries, self._first = self._first, None
            if may_have_second_process(self._folder):
                with suppress(OSError):
                    self._second = SecondProcess(self._folder, self._plan)
        if self._second is None:
            self._finalise(entries)

    def _finalise(self, entries: Sequence[Written]) -> None:
        if self._failed:
            return
        began_s, finaliser, self._failed = time.monotonic(), self._finaliser, True  # set until all entries are taken
        try:
            if finaliser is None:
                self._checkers = StreamingCheckers(self._plan)
                finaliser = Finaliser(self._folder, self._plan, self._checkers.follow)
            finaliser.take(entries)
        except Exception:
            self._finaliser = None
            return
        self._finaliser, self._failed = finaliser, False
        self.took_s += time.monotonic() - began_s

    def outcome(self) -> Outcome | None:
        """The second process's result, with the tables on disk. None if there is none or it failed: call `finish`."""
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
            self._finalise(self._first)
            self._first = None
        if self._failed or self._finaliser is None or self._checkers is None:
            self._finaliser, checkers = None, StreamingCheckers(self._plan)
            return finalise(self._folder, self._plan, checkers.follow), checkers.verdicts()
        return self._finaliser.told(), self._checkers.verdicts()
