"""Opens the runs of a page. One that is damaged is left out with a note, so that the others can still be seen."""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from pathlib import Path
from typing import Any

from splitbrain.experiments.compare.sides.pairing import Runs
from splitbrain.experiments.pipeline.bundle import MOST_RUNS, by_interest
from splitbrain.experiments.pipeline.run_pages import scene_of, users_of
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.results.store.verified import verify_record
from splitbrain.experiments.tools.ui.layout import address
from splitbrain.experiments.tools.ui.served import folder_of, name_of
from splitbrain.experiments.views.report import overlay
from splitbrain.experiments.views.report.comparison_page import Drawn


class OpenedRuns:
    """The readable ones of some runs."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        """Raises StoreError if none is readable."""
        self.entries = entries
        self.left_out: list[str] = []  # the reason for each run
        self.pages = {entry.run: address("/run", id=name_of(entry)) for entry in entries}
        self._by_folder: dict[str, StoredRun] = {}
        for entry in entries:
            try:
                verify_record(run := open_run(folder_of(entry)))
                self._by_folder[entry.folder] = run
            except StoreError as error:
                self.left_out.append(str(error))
        if not self._by_folder:
            raise StoreError(self.left_out[0])

    def of(self, entries: Iterable[Entry]) -> list[StoredRun]:
        """The readable runs among these."""
        return [self._by_folder[entry.folder] for entry in entries if entry.folder in self._by_folder]

    def drawn(self, sides: Sequence[Runs]) -> Drawn:
        """The data for the strips and the charts over time, of as many runs as can be drawn."""
        runs = by_interest(sides)
        width_ns, timelines, scenes, notes = overlay.bin_width_ns(runs), {}, {}, []
        if len(runs) > MOST_RUNS:
            notes.append(f"The charts over time show {MOST_RUNS} of the {len(runs):,} runs.")
        for run in runs[:MOST_RUNS]:
            read = _over_time if run.summary is None else _finished_over_time
            try:
                timelines[run.origin.run], scenes[run.origin.run] = read(run.path, width_ns)
            except (StoreError, OSError) as error:
                notes.append(f"Not drawn over time: {error}.")
        return Drawn(self.pages, timelines, scenes, notes)


def _over_time(folder: Path, width_ns: int) -> tuple[overlay.Timeline, dict[str, Any]]:
    with opened(open_run(folder)) as source:
        return overlay.timeline(source, users_of(source), width_ns), scene_of(source)


_finished_over_time = lru_cache(maxsize=4 * MOST_RUNS)(_over_time)
