"""The store keeps runs on disk, one self-contained folder for each, valid at any moment. Read `folder.py` first;
`tables.py` writes the Parquet files, and `query.py` answers SQL. The index is only a cache of the folders.

runs/<when>-<name>-<short id>/
  experiment.yaml   as given              plan.json      as resolved, with its origin
  code.json         copies of the user's files that the plan names, if there are any
  start.json        the wall time of time 0, if it runs in real time
  lock              held while it runs    journal/       while it runs: one file per host
  history.parquet   events.parquet        metrics.parquet   once it is over
  verdicts.json     summary.json          a folder without it is running or cut off
  evidence.bin      a cache from which the run's harms are found
  checksums.sha256  of all files above but the lock; `description.py` and `verified.py` verify them
  marks.json        tags and a note, if it has any
runs/.index         a cache of what `list` shows; rebuilt when it is old, broken or missing
runs/.groups        which tables and sweeps are running or have finished; see `groups.py`
runs/.groups/cache  harms, tests and corrected metrics that follow from the runs; see `derived.py`
runs/.activity-ID   the progress of a batch or a hunt; see `activity.py`

`inputs.py` decides whether stored results still stand, for every command that resumes. `naming.py` resolves the names
of runs and groups, and `reruns.py` decides which groups `NAME~N` counts.
To open a run, call `experiments/results/opening.py`.

Names are imported on first use, so that `list` reads the index without loading any checker or fabric.
"""

from typing import TYPE_CHECKING

from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from splitbrain.experiments.results.store.folder import StoredRun, create
    from splitbrain.experiments.results.store.origin import Origin
    from splitbrain.experiments.results.store.recorded import drop_journals, finalise, load_recording, tabled
    from splitbrain.experiments.results.store.summary import Expected, Summary
else:
    __getattr__, __dir__ = lazy_exports(__name__)

__all__ = [
    "Expected",
    "Origin",
    "StoreError",
    "StoredRun",
    "Summary",
    "create",
    "drop_journals",
    "finalise",
    "load_recording",
    "tabled",
]
