"""The hashes of the files that a program's command names, which a run keeps so that it notices a changed program."""

import os
from collections.abc import Iterator
from pathlib import Path

from splitbrain.cluster.processes.hashes import hash_of
from splitbrain.cluster.processes.logs import FOLDER
from splitbrain.cluster.user_class import local_path
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec.program_command import files_of
from splitbrain.experiments.results.store.program_hashes import HASHES, kept_hashes


def keep_hashes(folder: Path, plan: Plan) -> None:
    """Write the hashes into the folder of a run of programs. Raises OSError."""
    (folder / FOLDER).mkdir(exist_ok=True)
    lines = (f"{hash_of(local_path(path))}  {path}\n" for path in files_of(plan.system.settings["command"]))
    write_atomically(folder / HASHES, "".join(lines).encode(errors="replace"))


def changed_files(folder: Path) -> Iterator[str]:
    """A line for each file of a run's program that has changed since the run."""
    for path, kept in kept_hashes(folder).items():
        if os.path.isfile(path) and hash_of(path) != kept:
            yield f"executing {path}: it has changed since the run, so this is another run"
