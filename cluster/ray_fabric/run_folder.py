"""The folder in which the coordinator and the hosts on its machine record a run.

Usually that is the run's folder in the store. With Ray Client (`ray://`) the driver is not on a node of the cluster,
so an actor keeps a temporary folder on the head, and the driver copies it in chunks however the run ends.
"""

import os
import secrets
import stat
import tempfile
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext
from pathlib import Path
from typing import Any, NamedTuple

import ray
from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

from splitbrain.cluster.fabric import FabricError, Setup
from splitbrain.cluster.processes import data_folder
from splitbrain.cluster.processes.node_files import BLOCK_BYTES, SMALLEST_BYTES, copied_data_folder
from splitbrain.cluster.ray_fabric.connection import is_client, result_of
from splitbrain.cluster.ray_fabric.hosts.remote_folder import hold_folder, leave
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.ray_fabric.payload import Sent, pack, unpack
from splitbrain.cluster.ray_fabric.startup.ray_init import last_line
from splitbrain.cluster.user_payload import Payload

CHUNK_BYTES = 2 << 20
TIMEOUT_S = 90.0  # for the actor's start, and for each chunk
NOT_COPIED = ("disk", data_folder.FOLDER)  # the nodes' own files; other machines don't send them either


class Block(NamedTuple):
    """A part of a file, or a folder."""

    path: str  # relative
    status: os.stat_result
    offset: int
    data: bytes = b""


def on_drivers_node() -> NodeAffinitySchedulingStrategy:
    """The scheduling strategy for the driver's Ray node; with Ray Client that is the head."""
    return NodeAffinitySchedulingStrategy(ray.get_runtime_context().get_node_id(), soft=False)


@contextmanager
def recording_folder(setup: Setup, folder: Path, sent: Sent | None = None) -> Iterator[Path]:
    """A folder on the driver's Ray node, whose content is in `folder` when the block ends. Raises FabricError."""
    if not is_client():
        with _with_data(setup, folder):
            yield folder
        return
    with _on_head(setup, folder, sent) as path:
        yield path


@contextmanager
def _on_head(setup: Setup, folder: Path, sent: Sent | None) -> Iterator[Path]:
    head = HeadFolderActor.options(num_cpus=0, scheduling_strategy=on_drivers_node()).remote()
    try:
        path = answer_of(head.open.remote(pack(setup, sent)), "the run's folder can't be made on the head")
        try:
            yield path
        finally:
            while chunk := answer_of(head.read.remote(), "the recording can't be copied from the head"):
                write_blocks(folder, chunk)
    finally:
        ray.kill(head)


def _with_data(setup: Setup, folder: Path) -> AbstractContextManager[None]:
    return copied_data_folder(setup, folder) if setup.has_containers else nullcontext()


def answer_of(reference: Any, failure: str) -> Any:
    """The result of a call to an actor that may still be starting. Raises FabricError, which begins with `failure`."""
    try:
        return result_of(reference, scaled_by_load(TIMEOUT_S))
    except ray.exceptions.RayError as error:
        raise FabricError(f"{failure}: {last_line(error)}") from error


class HeadFolder:
    """A temporary folder for a run, which is removed when this process has ended."""

    def open(self, what: Payload) -> Path:
        """Make the folder for a packed setup."""
        setup: Setup = unpack(what)
        self._held = Path(tempfile.gettempdir(), f"splitbrain-{setup.name}-{secrets.token_hex(4)}")
        hold_folder(self._held, "driver")
        folder = self._held / "run"
        (folder / "journal").mkdir(parents=True)
        self._stack = ExitStack()
        self._stack.enter_context(_with_data(setup, folder))
        self._chunks = read_chunks(folder)
        return folder

    def read(self) -> list[Block]:
        """After the run, the next chunk of the folder; an empty one at its end."""
        leave(self._held)
        self._stack.close()
        return next(self._chunks, [])


HeadFolderActor = ray.remote(HeadFolder)


def read_chunks(folder: Path) -> Iterator[list[Block]]:
    """The content of a run's folder, in lists of about CHUNK_BYTES."""
    chunk, size_bytes = [], 0
    for block in _blocks(folder):
        chunk.append(block)
        size_bytes += max(SMALLEST_BYTES, len(block.data))
        if size_bytes >= CHUNK_BYTES:
            yield chunk
            chunk, size_bytes = [], 0
    if chunk:
        yield chunk


def _blocks(folder: Path) -> Iterator[Block]:
    """Blocks of zeros are left out, since real servers allocate large files in advance."""
    tops = [path for path in folder.iterdir() if path.name not in NOT_COPIED]
    for path in sorted(path for top in tops for path in (top, *top.rglob("*"))):
        name, status = str(path.relative_to(folder)), path.stat()
        if stat.S_ISREG(status.st_mode):
            with path.open("rb") as file:
                while data := file.read(BLOCK_BYTES):
                    if data.strip(b"\0"):
                        yield Block(name, status, file.tell() - len(data), data)
        yield Block(name, status, status.st_size)  # for a folder, an empty file, or zeros at the end


def write_blocks(folder: Path, blocks: list[Block]) -> None:
    """Write a chunk into a copy of the folder. Raises OSError."""
    for name, status, offset, data in blocks:
        path, mode = folder / name, stat.S_IMODE(status.st_mode)
        if stat.S_ISDIR(status.st_mode):
            path.mkdir(mode, parents=True, exist_ok=True)
            continue
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, mode), "wb") as file:
            file.truncate(offset)  # blocks come in order, so this only adds the zeros before this one
            file.seek(offset)
            file.write(data)
        os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
