"""Packs a value for a task or an actor, with the import path and the user's files that it needs.

Classes go as the text that the sender has loaded, which may be that of a stored run. Their folders go through Ray's
object store, and each machine that lacks them makes one copy.
"""

import os
import secrets
import sys
import tempfile
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import ray
from ray import cloudpickle

from splitbrain.cluster import user_payload
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.processes.inherited_variables import inherited_values, sent_variables
from splitbrain.cluster.processes.sent_folders import archive_of, extract, is_here
from splitbrain.cluster.processes.sent_paths import UserFiles
from splitbrain.cluster.ray_fabric.hosts.remote_folder import hold_folder, leave
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.cluster.sending_notes import show_notes
from splitbrain.cluster.user_class import loaded_sources, local_copies
from splitbrain.cluster.user_modules import imported_beside
from splitbrain.cluster.user_payload import Payload

_announced: set[UserFiles] = set()  # each run in real time sends its files, but a command says so once


class Sent(NamedTuple):
    """The user's files in Ray's object store."""

    name: str  # of the temporary folder for a machine's copy
    archive: Any  # the reference to an `Archive`
    working_folder: str  # of the sender
    variables: tuple[tuple[str, str], ...] = ()  # the names and values of those that programs inherit


def send(files: UserFiles | None, address: str | None) -> Sent | None:
    """Give files to the cluster that this process has joined, and say so. None if it needs none. Raises FabricError."""
    if files is None or not any(files) or not joins_cluster(address):
        return None
    variables = tuple(inherited_values(files.variables).items())
    archive = archive_of(files)
    if files not in _announced:
        _announced.add(files)
        show_notes(archive.notes)
    return Sent(f"splitbrain-{secrets.randbits(64)}", ray.put(archive), os.getcwd(), variables)


def pack(value: Any, sent: Sent | None = None) -> Payload:
    """Pickle a value; its classes are pickled by reference."""
    content = cloudpickle.dumps(value)
    return Payload(tuple(sys.path), loaded_sources(), content, imported_beside(), dict(local_copies), sent)


def unpack(parcel: Payload) -> Any:
    """The value, in a process of Ray, which from now on uses what was sent. Raises FabricError."""
    sent_variables.clear()
    if parcel.sent is not None:
        sent_variables.update(parcel.sent.variables)
    return user_payload.unpack(parcel._replace(copies={} if parcel.sent is None else _receive(parcel.sent)))


@cache
def _receive(sent: Sent) -> dict[str, str]:
    """Make this machine's copy, which is removed when the last process that has used it ends. Returns its places."""
    archive, copies, working_folder = ray.get(sent.archive), {}, sent.working_folder
    if not is_here(archive):
        folder = Path(tempfile.gettempdir(), sent.name).resolve()
        try:
            hold_folder(folder, str(os.getpid()))
            leave(folder)
            copies, working_folder = extract(archive, folder / "files"), f"{folder}/files{working_folder}"
        except OSError as error:
            raise FabricError(f"a machine of the cluster can't store your files: {error}") from error
    if os.access(working_folder, os.X_OK):
        os.chdir(working_folder)  # for relative paths in the user's code
    return copies
