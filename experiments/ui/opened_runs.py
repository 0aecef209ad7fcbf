"""Opens the runs of a page. One that is damaged is left out with a note, so that the others can still be seen."""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from pathlib import Path

from splitbrain.experiments.report import overlay
from splitbrain.experiments.report.bundle import MOST_RUNS
from splitbrain.experiments.report.source import opened
from splitbrain.experiments.store import StoredRun, StoreError, open_run
from splitbrain.experiments.store.index import Entry
from splitbrain.experiments.store.verified import verify_record
from splitbrain.experiments.ui.layout import address
from splitbrain.experiments.ui.served import folder_of, name_of


class OpenedRuns:
    """The readable ones of some runs."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        """Raises StoreError if none is readable."""
        self.notes: list[str] = []
        self.pages = {entry.run: address("/run", id=name_of(entry)) for entry in entries}
        self._by_folder: dict[str, StoredRun] = {}
        for entry in entries:
            try:
                verify_record(run := open_run(folder_of(entry)))
                self._by_folder[entry.folder] = run
            except StoreError as error:
                self.notes.append(f"Left out: {error}.")
        if not self._by_folder:
            raise StoreError(self.notes[0])

    def of(self, entries: Iterable[Entry]) -> list[StoredRun]:
        """The readable runs among these."""
        return [self._by_folder[entry.folder] for entry in entries if entry.folder in self._by_folder]

    def timelines(self, runs: Sequence[StoredRun]) -> dict[str, overlay.Timeline]:
        """The data for the charts over time, of as many of the first runs as can be drawn."""
        width_ns, timelines = overlay.bin_width_ns(runs), {}
        if len(runs) > MOST_RUNS:
            self.notes.append(f"The charts over time show {MOST_RUNS} of the {len(runs):,} runs.")
        for run in runs[:MOST_RUNS]:
            read = _timeline if run.summary is None else _finished_timeline
            try:
                timelines[run.origin.run] = read(run.path, width_ns)
            except (StoreError, OSError) as error:
                self.notes.append(f"Not drawn over time: {error}.")
        return timelines


def _timeline(folder: Path, width_ns: int) -> overlay.Timeline:
    with opened(open_run(folder)) as source:
        return overlay.timeline(source, width_ns)


_finished_timeline = lru_cache(maxsize=20 * MOST_RUNS)(_timeline)
