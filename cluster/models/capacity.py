"""A machine's measured costs, from `splitbrain calibrate`: with them the simulator can be compared with Ray."""

import math
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from splitbrain.cluster.whole_files import write_output

FORMAT = 2


class CapacityError(Exception):
    """A file is not a valid capacity profile. The message names the file and the remedy."""


class Cost(msgspec.Struct, frozen=True):
    """The cost of an action on a message: a fixed time, and a time for each byte of its encoded size."""

    each_ns: int = 0
    byte_ns: float = 0.0

    def of_ns(self, size: int) -> int:
        """The cost for a message of this size."""
        return self.each_ns + round(self.byte_ns * size)


class MachineModel(msgspec.Struct, frozen=True, kw_only=True):
    """The costs of hosts, in processor time of one core."""

    cores: int
    turn_ns: int = 0  # one iteration of the event loop: waking up, polling sockets, writing journal and disk log
    frame_ns: int = 0  # sending or receiving a frame
    sync_ns: int = 0  # the CPU work of a sync, on top of the disk's time
    wake_ns: int = 0  # latency of waking a sleeping host; uses no processor time
    send: Cost = Cost()  # sending a message to another host
    receive: Cost = Cost()  # receiving one from another host
    handle: Cost = Cost()  # handling any message


class Capacity(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The capacity profile of one machine."""

    format: int = FORMAT
    machine: str = ""  # its name, and the date of the measurement
    fsync_ns: int  # the median fdatasync of a small record
    costs: MachineModel  # of the Ray fabric's hosts, measured with Raft's handlers


def write_capacity(path: Path, capacity: Capacity) -> None:
    """Write a profile as YAML. Raises OSError."""
    write_output(path, [msgspec.yaml.encode(capacity)])


def read_capacity(path: str | os.PathLike[str]) -> Capacity:
    """Read a profile. Raises CapacityError."""
    import yaml  # imported late: few runs have a profile

    try:  # not with msgspec.yaml, whose C loader crashes the process on deeply nested values
        capacity = msgspec.convert(yaml.safe_load(Path(path).read_bytes()), Capacity)
    except OSError as error:
        raise CapacityError(
            f"{path} can't be read: {error.strerror}; `splitbrain calibrate {path}` makes it"
        ) from error
    except (msgspec.MsgspecError, yaml.YAMLError, ValueError) as error:
        raise CapacityError(f"{path} is not a capacity profile: {error}; `splitbrain calibrate` makes one") from error
    except RecursionError as error:
        raise CapacityError(f"{path} is not a capacity profile: its values are nested too deeply") from error
    if capacity.format > FORMAT:
        raise CapacityError(f"{path}: format {capacity.format} is newer than this splitbrain's ({FORMAT})")
    if wrong := ", ".join(_impossible(capacity)):
        raise CapacityError(f"{path}: no machine has {wrong}; `splitbrain calibrate` measures what this one has")
    return capacity


def _impossible(part: Any, path: str = "") -> Iterator[str]:
    """Yield "path: value" for each impossible number: a negative or infinite cost, or fewer than one core."""
    for field in part.__struct_fields__:
        value = getattr(part, field)
        if isinstance(value, msgspec.Struct):
            yield from _impossible(value, f"{path}{field}.")
        elif isinstance(value, int | float) and not (field == "cores") <= value < math.inf:
            yield f"{path}{field}: {value}"
