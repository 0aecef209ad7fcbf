"""Sets a server up once for all runs of a command, or of a call of the library.

The set-up runs in a node of its own, with a fixed seed and date, and each run gets a copy of its files. The first run
gets a copy too, so no run depends on what was cached. A set-up that does more than write files runs in the server's
node instead, as it does after a wipe. The version command is cached in the same way.
"""

import os
import time
from contextlib import closing
from functools import partial
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.server import RealSettings
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.failures import CannotStep
from splitbrain.cluster.processes.init import version_text
from splitbrain.cluster.processes.private_folders import NODE_FOLDER
from splitbrain.cluster.processes.start_order import system_of
from splitbrain.cluster.processes.virtual import network, socket_frames
from splitbrain.cluster.processes.virtual.container import BOOT_DATE_NS, VirtualContainer, new_stepper
from splitbrain.cluster.processes.virtual.disk import NodeDisk
from splitbrain.cluster.processes.virtual.environment import Environment, environment_of, with_fixed_paths
from splitbrain.cluster.processes.virtual.image import WRITE_REFUSED, mount_in_node
from splitbrain.cluster.processes.virtual.set_up_files import Entry, read_entries, write_entries
from splitbrain.cluster.processes.virtual.stepper import EXITED, OUTPUT, Frame, NodeStepper, exit_code
from splitbrain.cluster.processes.virtual.transcript import PROGRAM_USED, Transcript
from splitbrain.cluster.user_imports import library_calls

LONGEST_NS = 60 * SECOND
DATE_NS = BOOT_DATE_NS - LONGEST_NS  # so that nothing in its files lies in the run's future
MOST_CACHED, MOST_CACHED_BYTES = 100, 512 << 20


class Result(NamedTuple):
    """What a set-up has left."""

    entries: list[Entry]
    frames: list[Frame]  # OUTPUT and PROGRAM_USED
    size_bytes: int

    def output(self) -> bytes:
        return b"".join(frame.data for frame in self.frames if frame.kind == OUTPUT)


_cache: dict[object, Result | None] = {}


def copy_version(setup: Setup, node: NodeId, container: VirtualContainer, transcript: Transcript) -> None:
    """Record what a server's version command prints, or else let the server run it. Raises FabricError."""
    kind, settings = system_of(setup, node)
    if not (command := kind.version_command(settings)):
        return
    if (result := _cached(setup, node, command, container.environment)) is None:
        container.commands.read_version(command, partial(transcript.add_version, node))
    else:
        transcript.add_version(node, version_text(0, result.output().decode(errors="replace")))


def copy_set_up(setup: Setup, node: NodeId, container: VirtualContainer, transcript: Transcript) -> None:
    """Give a server that has never started the files of its set-up, if a copy will do. Raises FabricError."""
    commands = container.commands.given
    if commands.template:
        first = setup.topology.peers(node)[0]
        environment = environment_of(first, setup.topology, *system_of(setup, first))
        result = _cached(setup, first, commands.template, environment)
    else:
        result = _cached(setup, node, commands.setup, container.environment) if commands.setup else None
    if result is None:
        return
    write_entries(container.stepper.root, result.entries)
    container.commands.skip_set_up(result.output())
    for frame in result.frames:
        if frame.kind == PROGRAM_USED:
            transcript.add_program(container.stepper.root, frame.data)


def _cached(setup: Setup, node: NodeId, command: str, environment: Environment) -> Result | None:
    java_batch = system_of(setup, node)[1].java_batch
    key = library_calls(), command, repr(environment), java_batch  # the user may edit a script between two calls
    if key in _cache:
        return _cache[key]
    size_bytes = sum(result.size_bytes for result in list(_cache.values()) if result is not None)
    if len(_cache) >= MOST_CACHED or size_bytes > MOST_CACHED_BYTES:
        _cache.clear()
    try:
        result = _cache[key] = _set_up(setup, node, command, environment)
    except CannotStep as error:
        raise CannotStep(f"on {setup.topology.name(node)}, {error.reason}", *error.args[1:]) from error
    return result


def _set_up(setup: Setup, node: NodeId, command: str, environment: Environment) -> Result | None:
    started_ns = time.time_ns()
    with closing(new_stepper(setup, node, environment, seed=node)) as stepper:
        hosts = stepper.root / "etc/hosts"
        paths_before, hosts_before = _runtime_paths(stepper), hosts.read_bytes()
        if environment.image is not None:
            mount_in_node(stepper, environment.image)
        frames = _run(stepper, node, command, system_of(setup, node)[1])
        has_daemon = sum(map(str.isdigit, os.listdir(stepper.root / "proc"))) > 1
        if frames is None or has_daemon or hosts.read_bytes() != hosts_before:
            return None
        entries = read_entries(
            stepper.root, [NODE_FOLDER, f"{NODE_FOLDER}.tmp", *(_runtime_paths(stepper) - paths_before)]
        )
    if entries is None:
        return None
    real_ns = range(started_ns - SECOND, time.time_ns() + SECOND)  # the stepper replaces a time only when it is read
    entries = [entry._replace(modified_ns=DATE_NS) if entry.modified_ns in real_ns else entry for entry in entries]
    return Result(entries, frames, sum(len(block) for entry in entries for block in entry.blocks.values()))


def _runtime_paths(stepper: NodeStepper) -> set[str]:
    return {f"{folder}/{name}" for folder in ("/run", "/dev/shm") for name in os.listdir(f"{stepper.root}{folder}")}


def _run(stepper: NodeStepper, node: NodeId, command: str, settings: RealSettings) -> list[Frame] | None:
    """A command's frames; None if it fails, takes too long, or sends to another node. Raises CannotStep."""
    sockets = network.NodeNetwork(node, stepper.send)
    disk = NodeDisk(stepper.root, stepper.send, fsync_ns=0, settings=settings)
    stepper.spawn(1, ["/bin/sh", "-ec", with_fixed_paths(command)])
    now_ns, frames, status = 0, [], None
    while status is None and now_ns < LONGEST_NS:
        for kind, key, data in stepper.step(now_ns, DATE_NS + now_ns):
            if kind in (OUTPUT, PROGRAM_USED):
                frames.append(Frame(kind, key, data))
            elif kind == EXITED:
                status = exit_code(data)
            elif kind == WRITE_REFUSED:  # the server's own node reports it
                return None
            elif kind in socket_frames.KINDS:
                sockets.on_frame(kind, key, data, now_ns)
            else:
                disk.on_frame(kind, key, data, now_ns)
        if sockets.take_packets():
            return None
        if not stepper.has_frames:
            now_ns = max(now_ns, stepper.wake_ns)
    return frames if status == 0 else None
