"""The image of a server in virtual time: it is mounted between two steps, and its refused writes are reported."""

import pickle
import subprocess
import sys
from pathlib import Path

from splitbrain.actors.real.container import WriteRefused
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.bundle import root
from splitbrain.cluster.processes.bundle.paths import BUNDLE
from splitbrain.cluster.processes.bundle.root import NodeImage
from splitbrain.cluster.processes.outside_writes import MOST_NAMED
from splitbrain.cluster.processes.virtual.stepper import NodeStepper

WRITE_REFUSED = 76  # the kind of a frame with a path in the image; see stepper/files/outside.c


def mount_in_node(stepper: NodeStepper, image: NodeImage) -> None:
    """Call `mount_image` in a node. That takes a process of its own, which can join the node. Raises FabricError."""
    ended = subprocess.run(
        [sys.executable, "-SPm", root.__name__, str(stepper.pid)],
        input=pickle.dumps(image),
        env={"PYTHONPATH": str(Path(__file__).parents[4])},
        capture_output=True,
        check=False,
    )
    if ended.returncode:
        raise FabricError(f"the image can't be mounted: {ended.stderr.decode(errors='replace').strip()}")


class RefusedWrites:
    """Reports each path once."""

    def __init__(self) -> None:
        self._reported: set[bytes] = set()

    def add(self, path: bytes) -> list[WriteRefused]:
        """The reports for a `WRITE_REFUSED` frame."""
        if path in self._reported or len(self._reported) >= MOST_NAMED:
            return []
        self._reported.add(path)
        return [WriteRefused(path.decode(errors="replace").removeprefix(BUNDLE))]
