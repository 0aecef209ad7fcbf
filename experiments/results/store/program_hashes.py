"""The hashes of the files that a run's programs executed, as its folder has them."""

from contextlib import suppress
from pathlib import Path

from splitbrain.cluster.processes.hashes import HASHES_FILE
from splitbrain.cluster.processes.logs import FOLDER

HASHES = Path(FOLDER, HASHES_FILE)


def kept_hashes(folder: Path) -> dict[str, str]:
    """The hashes in a run's folder, by path. Real servers in virtual time have those of all that they executed."""
    with suppress(OSError):
        lines = (line.partition("  ") for line in (folder / HASHES).read_text(errors="replace").splitlines())
        return {path: kept for kept, _, path in lines}
    return {}
