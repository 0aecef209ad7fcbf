"""Stores as an interrupted command leaves them."""

import shutil
from pathlib import Path

from splitbrain.cluster.store_folders import GROUPS
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store.groups import FINISHED


def as_if_never_run(folder):
    """Take a run out of a finished group, as if the command had been killed before it."""
    run = open_run(Path(folder))
    (run.path.parent / GROUPS / f"{run.origin.group}{FINISHED}").unlink(missing_ok=True)
    shutil.rmtree(folder)
