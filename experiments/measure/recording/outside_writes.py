"""The files that real servers have changed outside their folders in real time, or failed to change in their images."""

from collections.abc import Iterator

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.events import WroteOutside, WroteToImage
from splitbrain.actors.real.faults import POWER_LOSS
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.text.printable import printable

PATHS_NAMED = 3
IMAGE_REMEDY = "list the folder in `volumes`, or let it write in the node's folder, /run/node"
REMEDY = "keep data in the node's folder, /run/node, or list the path in `shared_paths`"


def outside_writes(run: Recording) -> dict[NodeId, str]:
    """Each server that has any -> its first paths, and the number of the others."""
    paths: dict[NodeId, dict[str, None]] = {}
    for node, path in _written(run):
        if path:
            paths.setdefault(node, {})[path] = None
    return {node: _listed(list(paths[node])) for node in sorted(paths)}


def outside_remarks(run: Recording, *, has_failed_image: bool) -> Iterator[str]:
    """The lines for a run's summary. `has_failed_image`: whether a server from an image has exited before the run."""
    yield from _image_remarks(run, has_failed_image=has_failed_image)
    for node, paths in outside_writes(run).items():
        yield (
            f"{run.topology.name(node)} wrote outside its folder: {paths}. All nodes and runs share such files, so a "
            f"check may fail on the data of another; {REMEDY}"
        )
    if any(not path for _, path in _written(run)):
        yield "writes outside the servers' folders were not watched: that needs seccomp notifications, of Linux 5.5"


def unreached_files(run: Recording) -> Iterator[str]:
    """A reason for each fault on a disk that could not reach all the files of its server."""
    outside = outside_writes(run)
    if not outside:
        return
    for fault in run.faults:
        if fault.fault == POWER_LOSS or fault.traits.loses_saved_data:
            for node in sorted(outside.keys() & fault.nodes):
                name = run.topology.name(node)
                yield f"{fault.fault} did not reach {outside[node]}, outside the folder of {name}; {REMEDY}"


def _image_remarks(run: Recording, *, has_failed_image: bool) -> Iterator[str]:
    """One line for all servers, since those of one image mostly try the same paths.

    A server may also exit after it has only asked whether a folder is writable, and no event tells of that.
    """
    nodes: set[NodeId] = set()
    paths: set[str] = set()
    for observed in of_kinds((run.whole or run).events, WroteToImage):
        if isinstance(observed.event, WroteToImage):
            nodes.add(observed.node)
            paths.add(observed.event.path)
    if nodes:
        names = _listed([run.topology.name(node) for node in sorted(nodes)])
        yield (
            f"{names} could not write {_listed(sorted(paths))}, because an image is read-only; "
            f"if the server needs that, {IMAGE_REMEDY}"
        )
    elif has_failed_image:
        yield f"an image is read-only outside its volumes; if the server needs a writable folder there, {IMAGE_REMEDY}"


def _written(run: Recording) -> Iterator[tuple[NodeId, str]]:
    for observed in of_kinds((run.whole or run).events, WroteOutside):
        if isinstance(observed.event, WroteOutside):
            yield observed.node, observed.event.path


def _listed(paths: list[str]) -> str:
    more = f" and {len(paths) - PATHS_NAMED:,} more" if paths[PATHS_NAMED:] else ""
    return printable(", ".join(paths[:PATHS_NAMED])) + more
