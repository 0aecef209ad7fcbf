"""The hashes of the files that a program's command names, which a run keeps so that it notices a changed program."""

import hashlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from splitbrain.cluster.processes.logs import FOLDER
from splitbrain.cluster.whole_files import write_atomically
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.spec.program_command import files_of

HASHES = Path(FOLDER, "program.version")  # in the format of `sha256sum`


def keep_hashes(folder: Path, plan: Plan) -> None:
    """Write the hashes into the folder of a run of programs. Raises OSError."""
    (folder / FOLDER).mkdir(exist_ok=True)
    lines = (f"{_hash_of(path)}  {path}\n" for path in files_of(plan.system.settings["command"]))
    write_atomically(folder / HASHES, "".join(lines).encode(errors="replace"))


def changed_files(folder: Path) -> Iterator[str]:
    """A line for each file of a run's program that has changed since the run."""
    with suppress(OSError):
        for line in (folder / HASHES).read_text(errors="replace").splitlines():
            kept, _, path = line.partition("  ")
            if Path(path).is_file() and _hash_of(path) != kept:
                yield f"executing {path}: it has changed since the run, so this is another run"


def _hash_of(path: str) -> str:
    try:
        with Path(path).open("rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()
    except OSError:
        return "unreadable"
