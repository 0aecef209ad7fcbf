"""The current impairments of one node: of its disk, clocks, CPU, inbox and fail points."""

from collections.abc import Iterable

import msgspec

from splitbrain.cluster.models.distributions import Distribution, added


class NodeImpairments(msgspec.Struct, frozen=True, kw_only=True):
    """The impairments of a node's disk, clocks, CPU and process.

    The defaults describe a healthy node, and several impairments add up.
    """

    fsync_extra_ns: int | Distribution = 0  # each sync takes this much longer
    fsync_fails: bool = False  # the next sync fails; the node stops, since it can't know what its disk holds
    fsync_lies: bool = False  # syncs report success, and write nothing
    tears_write: bool = False  # the next write is cut off in the middle, and the node stops
    no_writes: bool = False  # no write reaches the disk; messages that need it wait
    no_appends: bool = False  # the disk is full: logs can't grow
    clock_offset_ns: int = 0  # added to the wall clock
    clock_ppm: int = 0  # both clocks and all timers run this much faster
    clock_stands: bool = False  # the wall clock is frozen
    cpu_extra_ns: int = 0  # each message and timer keeps the node busy for this long
    inbox: int = 0  # the most messages that may wait; more are dropped. 0: unlimited
    injection: int = -1  # the number of the fault that set `inbox`
    points: tuple[tuple[str, float], ...] = ()  # fail points by name, each with its chance of failing
    version: int = 0  # the code version from the next start on; 0: as in its settings
    settings: tuple[tuple[str, int], ...] = ()  # override the file's settings from the next start on
    memory_taken: float = 0.0  # the share of its memory that other processes use
    keeps_writes: bool = False  # a crash ends only its process, so unsynced writes and a program's files survive
    resets: bool = False  # a crash leaves its machine up, which resets its connections and refuses new requests
    is_silent: bool = False  # its machine is off, so it sends no refusals either
    refuses_requests: bool = False  # it drains: it refuses new requests, but gets all other messages


HEALTHY = NodeImpairments()


def combined(impairments: Iterable[NodeImpairments]) -> NodeImpairments:
    """Combine impairments: times and rates add up; the smallest inbox and the latest version win."""
    parts = list(impairments)
    if len(parts) <= 1:
        return parts[0] if parts else HEALTHY
    narrowest = min((part for part in parts if part.inbox), key=lambda part: part.inbox, default=HEALTHY)
    return NodeImpairments(
        fsync_extra_ns=added(part.fsync_extra_ns for part in parts),
        fsync_fails=any(part.fsync_fails for part in parts),
        fsync_lies=any(part.fsync_lies for part in parts),
        tears_write=any(part.tears_write for part in parts),
        no_writes=any(part.no_writes for part in parts),
        no_appends=any(part.no_appends for part in parts),
        clock_offset_ns=sum(part.clock_offset_ns for part in parts),
        clock_ppm=sum(part.clock_ppm for part in parts),
        clock_stands=any(part.clock_stands for part in parts),
        cpu_extra_ns=sum(part.cpu_extra_ns for part in parts),
        inbox=narrowest.inbox,
        injection=narrowest.injection,
        points=tuple(point for part in parts for point in part.points),
        version=next((part.version for part in reversed(parts) if part.version), 0),
        settings=tuple(setting for part in parts for setting in part.settings),
        memory_taken=min(1.0, sum(part.memory_taken for part in parts)),
        keeps_writes=any(part.keeps_writes for part in parts),
        resets=any(part.resets for part in parts),
        is_silent=any(part.is_silent for part in parts),
        refuses_requests=any(part.refuses_requests for part in parts),
    )
