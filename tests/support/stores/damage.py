"""Ways to change a stored run."""

import json
from pathlib import Path

from splitbrain.experiments.results.store.checksums import CHECKSUMS


def flip(path: Path, bit: int) -> None:
    """Flip one bit of a file; a second call restores it."""
    data = bytearray(path.read_bytes())
    data[bit // 8] ^= 1 << bit % 8
    path.write_bytes(data)


def without_checksums(folder: Path) -> Path:
    """Make a run look like one without checksums, whose files a test may edit."""
    (folder / CHECKSUMS).unlink()
    plan = json.loads((folder / "plan.json").read_text())
    del plan["origin"]["checksums"]
    (folder / "plan.json").write_text(json.dumps(plan))
    return folder
