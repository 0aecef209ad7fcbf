"""The check that a run's folder has all that its hosts have recorded: a verdict on less would be wrong."""

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TypeAlias

from splitbrain.cluster.fabric import FabricError
from splitbrain.cluster.ray_fabric.coordination.host_slot import HostSlot
from splitbrain.cluster.ray_fabric.hosts.event_forwarder import COPIED, JOURNAL, copied_path
from splitbrain.cluster.ray_fabric.hosts.host import HostReport
from splitbrain.cluster.settings import HostLoss

NAMED = 3  # files in the error

Sizes: TypeAlias = dict[str, int | None]
"""A path in the run's folder -> the bytes that were written to it; None if its host has not ended in order."""


def written_sizes(slots: Iterable[HostSlot], reports: Mapping[str, HostReport], host_loss: HostLoss) -> Sizes:
    """What the running hosts have recorded. One without a report is left out if the run may lose hosts."""
    sizes: Sizes = {}
    for slot in slots:
        if (report := reports.get(slot.name)) is not None:
            kinds = report.copied.keys() & COPIED.keys()
            sizes |= {copied_path(slot.name, slot.life, kind): report.copied[kind] for kind in kinds}
        elif slot.actor is not None and host_loss == "fail":
            sizes[copied_path(slot.name, slot.life, JOURNAL)] = None
    return sizes


def check_whole(folder: Path, sizes: Sizes) -> None:
    """Raise FabricError unless a run's folder has these files, each with all of its bytes."""
    problems = [f"{name} {problem}" for name, size in sorted(sizes.items()) if (problem := _lack(folder / name, size))]
    if problems:
        more = f", and {len(problems) - NAMED} more" if len(problems) > NAMED else ""
        raise FabricError(
            f"the recording is incomplete: {', '.join(problems[:NAMED])}{more}. Check the machines' disks, load and "
            "network, and run again"
        )


def _lack(path: Path, size: int | None) -> str | None:
    if size is None:
        return "was not closed by its host"
    if not path.is_file():
        return "is missing"
    found = path.stat().st_size
    return f"has {found:,} of {size:,} bytes" if found < size else None
