"""The runs that filters selected for `load_runs`. They remember what is left out, which `compare` must know."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter, select_entries, without_results
from splitbrain.experiments.results.store.naming import latest_folders
from splitbrain.results import Run


class FilteredRuns(list[Run]):
    """The list carries these facts, since programs unpack `Runs` as five fields, so it can't grow."""

    def __init__(self, runs: Sequence[Run], store: Path, names: Sequence[str], filters: RunFilter) -> None:
        super().__init__(runs)
        self.store = store.absolute()
        selected = {run.stored.path.name for run in runs}
        wider = without_results(store, filters)
        unfiltered = selected
        self.dropped: set[str] = set()  # the folders that only their results left out
        if wider != filters:
            by_name = [select_entries(store, wider, name) for name in names] or [select_entries(store, wider)]
            unfiltered = {entry.folder for of_name in by_name for entry in of_name}
            self.dropped = unfiltered - selected
            if names and wider == NO_FILTER:  # then an experiment's name would have meant only its last group
                unfiltered = {folder.name for name in names for folder in latest_folders(store, name)}
        self.depends_on_results = unfiltered != selected

    def dropped_runs(self) -> list[StoredRun]:
        """The runs that only their results left out, unless they were removed since."""
        runs = []
        for folder in sorted(self.dropped):
            with suppress(StoreError):
                runs.append(open_run(self.store / folder))
        return runs
