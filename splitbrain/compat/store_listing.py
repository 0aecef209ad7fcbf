"""Names of earlier releases that list the runs of a store, and the modules of its package."""

from contextlib import suppress
from pathlib import Path

from splitbrain.experiments.results.store.description import PLAN
from splitbrain.experiments.results.store.errors import StoreError, as_store_error
from splitbrain.experiments.results.store.folder import StoredRun, open_run

MODULES = {
    "folder": ("OpenRun", "StoredRun", "create", "open_run", "runs", "unreadable"),
    "naming": ("find_group", "find_run", "find_runs"),
    "origin": ("Origin",),
    "recorded": ("drop_journals", "load_recording", "finalise", "tabled"),
    "summary": ("Expected", "Summary"),
}


def runs(store: Path) -> list[StoredRun]:
    """All readable runs of a store with their full plans, oldest first. `index.entries` is faster."""
    readable = []
    for path in folders(store):
        with suppress(StoreError):
            readable.append(open_run(path))
    return sorted(readable, key=lambda run: (run.origin.created_ns, run.state != "cut off", run.path.name))


def unreadable(store: Path) -> list[str]:
    """The error message for each run folder of the store that can't be read."""
    reasons = []
    for path in folders(store):
        try:
            open_run(path)
        except StoreError as error:
            reasons.append(str(error))
    return reasons


def folders(store: Path) -> list[Path]:
    """The run folders of a store, sorted by name; empty if the store does not exist."""
    with as_store_error(f"the store {store} can't be read"):
        return sorted(plan.parent for plan in store.glob(f"[!.]*/{PLAN}"))
