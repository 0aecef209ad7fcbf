"""The runs of a store, read from their folders without the index."""

from contextlib import suppress
from pathlib import Path

from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError


def runs(store: Path) -> list[StoredRun]:
    """All readable runs of a store, oldest first."""
    readable = []
    for plan in store.glob("[!.]*/plan.json"):
        with suppress(StoreError):
            readable.append(open_run(plan.parent))
    return sorted(readable, key=lambda run: (run.origin.created_ns, run.state != "cut off", run.path.name))
