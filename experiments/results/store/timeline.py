"""A run's measured time in equal steps, as its summary keeps it for views. These are not the steps of a schedule."""

from typing import NamedTuple

import msgspec

STEPS = 50
FULL, NO_REQUESTS = "9", "."  # in `PoolSteps.served`


class FaultSteps(msgspec.Struct, frozen=True):
    """The steps in which a fault was active."""

    name: str  # of its step in the schedule, or else its kind
    title: str
    first: int
    count: int
    unanswered: int  # operations, as in `FaultEffect`
    label: str = ""  # as in `FaultEffect`
    title_of_target: str | msgspec.UnsetType = msgspec.UNSET  # of a user's fault, with "{nodes}" for a written target


class LeaderSteps(msgspec.Struct, frozen=True):
    """Consecutive steps in which the same servers of a service believed that they led."""

    regions: dict[str, str]  # by the server's name
    first: int
    count: int
    service: str = ""  # "" if the run stored the leaders of only one


class UserGroup(NamedTuple):
    """The users of one function of a workload in one region. It mirrors `Group`, whose module needs numpy."""

    region: str
    workload: str
    function: str


class PoolSteps(msgspec.Struct, frozen=True):
    """A `Pool`: groups of one workload that differ only by chance, and so are measured together."""

    groups: tuple[UserGroup, ...]
    served: str  # for each step, the share in whole tenths, or NO_REQUESTS
    downtime_ms: float
    lasts_to_end: bool

    @property
    def workload(self) -> str:
        return self.groups[0].workload


class Wait(msgspec.Struct, frozen=True, array_like=True):
    """A percentile of the waits for one function, in the whole measured time."""

    users: UserGroup  # an empty region or workload stands for all
    percent: int
    wait_ms: float | None  # None: it falls on a request without an answer
    answered_ms: float | None = None  # then, the same percentile of only the answered requests, if there are any


class UserTimeline(msgspec.Struct, frozen=True, kw_only=True):
    """What screens need of the table of users."""

    pools: tuple[PoolSteps, ...] = ()
    percentiles: tuple[Wait, ...] = ()  # unused, but a stored summary may have it
    closed_loops: tuple[str, ...] = ()
    fault_throughputs_ops_s: dict[str, float] = {}  # of each of those, while any fault was active
    calm_throughputs_ops_s: dict[str, float] = {}  # outside the faults and their recoveries

    @property
    def workloads(self) -> list[str]:
        return sorted({pool.workload for pool in self.pools})


class Timeline(msgspec.Struct, frozen=True, kw_only=True):
    """The faults and the leaders in each step."""

    begin_ns: int
    end_ns: int
    leaders: tuple[LeaderSteps, ...]  # none with many groups
    faults: tuple[FaultSteps, ...]  # only the first few
    fault_count: int
    any_fault: str  # for each step, 1 if any fault was active
