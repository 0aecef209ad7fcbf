"""For commands that take stored runs or an experiment file: a name means what it means to `show`, and else a file."""

import os
from pathlib import Path

from splitbrain.experiments.define.spec.catalogue import experiment_file
from splitbrain.experiments.results.opening import open_run
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.naming import AmbiguousName, groups_by_experiment, latest_folders
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.short_path import near


def stored_runs(target: str, store: Path) -> list[StoredRun]:
    """The runs of a name. Raises StoreError if one is damaged.

    Empty for the path of a file, and for an unknown name, for which `plans_of` has the better error.
    """
    if Path(target).suffix and os.path.isfile(target):
        return []
    try:
        folders = latest_folders(store, target)
    except AmbiguousName:
        raise
    except StoreError:
        return []
    return [open_run(folder) for folder in folders]


def single_target(target: str, store: Path) -> str:
    """For a command that takes one run: the first stored run of an experiment's name, or else the target."""
    is_experiment = experiment_file(Path(target)) != Path(target) or target in groups_by_experiment(entries(store))
    runs = stored_runs(target, store) if is_experiment else []
    return str(min(runs, key=lambda run: run.plan.place).path) if runs else target


def refuse_sets(target: str) -> BadRequest:
    """The error for `--set` beside a name of stored runs."""
    file = experiment_file(Path(target))
    remedy = f"for the file, write {near(file)}" if file != Path(target) else "leave it out"
    return BadRequest(f"--set changes an experiment file, and {target} names stored runs; {remedy}")
