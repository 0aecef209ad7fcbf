"""The data that a host's process gets at its start."""

import tempfile
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.ray_fabric.socket import Keys


class Home(NamedTuple):
    """Where the coordinator runs, and so where the run's folder is."""

    ip: str
    ray_node: str
    apart: bool  # whether another Ray node counts as another machine, even with the same address
    has_driver: bool = True  # False with Ray Client: the user's files are on another machine


class HostPlan(msgspec.Struct, frozen=True, kw_only=True):
    """The configuration of one process of a host."""

    name: str
    number: int  # the host's index within the run
    life: int  # the incarnation: how many processes this host had before
    folder: Path  # the run's folder
    keys: Keys
    home: Home
    ip: str | None  # the address that its sockets bind to; None: its machine's address
    hosts: int = 1  # of the whole run


def far_folder(setup: Setup) -> Path:
    """The temporary folder for the disk and journal of a host on another machine than the driver's."""
    return Path(tempfile.gettempdir()) / f"splitbrain-{setup.name}"
