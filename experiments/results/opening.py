"""Opens stored runs in today's format. Whatever shows, compares or repeats a run gets it from here.

The code below this module uses `store.folder.read_run`, which leaves the summary as it was stored.
"""

from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import asdict

from splitbrain.experiments.results.store.folder import StoredRun, read_run
from splitbrain.experiments.results.store.naming import group_folders, latest_folders, run_folder
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.results.upgrade import is_summary_current

if TYPE_CHECKING:
    from splitbrain.experiments.results.store.filters import RunFilter


class _UpgradedRun(StoredRun, frozen=True, dict=True):
    """A run whose summary is upgraded when it is first used, since that may read the whole recording.

    The inherited field holds the summary as it was stored, and the property of the same name hides it.
    """

    @property
    def stored_summary(self) -> Summary | None:
        return super().summary

    @cached_property  # type: ignore[misc]
    def summary(self) -> Summary | None:
        from splitbrain.experiments.results.upgrade.summary import upgraded_summary  # lazy: few runs need it

        return upgraded_summary(StoredRun(**asdict(self)))


def open_run(path: Path) -> StoredRun:
    """Open a run's folder without running user code. Raises DamagedRun, or StoreError if it can't be read as a run."""
    run = read_run(path)
    if run.summary is not None and is_summary_current(run.summary):
        return run
    return _UpgradedRun(**asdict(run))


def find_run(store: Path, name: str) -> StoredRun:
    """Open the run that a name refers to. `store/naming.py` has the meanings of names.

    Raises: StoreError if it matches no run or several; the message lists candidates.
    """
    return open_run(run_folder(store, name))


def find_group(store: Path, name: str) -> list[StoredRun]:
    """The runs of a group or with a tag, in the order in which they ran. The name of a run gives that run alone.

    Raises: StoreError if the name matches nothing, or is ambiguous.
    """
    return [open_run(folder) for folder in group_folders(store, name)]


def find_runs(store: Path, name: str) -> list[StoredRun]:
    """Like `find_group`, for read-only commands, in which an experiment's name refers to its latest group.

    Raises: StoreError if the name matches nothing, or more than one run or group.
    """
    return [open_run(folder) for folder in latest_folders(store, name)]


def select_runs(store: Path, filters: RunFilter, name: str | None = None) -> list[StoredRun]:
    """Open the runs that `select_entries` selects. Raises as that does, and StoreError if a run can't be read."""
    from splitbrain.experiments.results.store.filters import select_entries  # lazy: most commands have no filters

    return [open_run(store / entry.folder) for entry in select_entries(store, filters, name)]
