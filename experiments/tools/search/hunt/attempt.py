"""What a hunt may spend, and the result of one of its seeds."""

from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.remarks import Remarks
from splitbrain.cluster.fabric import SharedState
from splitbrain.experiments.results.judge.untested import Gaps
from splitbrain.experiments.run.trial import LIVELOCK
from splitbrain.experiments.tools.search.hunt.order_tally import SeedOrders
from splitbrain.experiments.tools.search.hunt.reached import Reached
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.stopped import Stopped

RERUNS = 3
FABRIC = "fabric"  # the cause of a run that is lost through no fault of its file


class Effort(NamedTuple):
    """How much a hunt may cost."""

    runs: int
    until_found: bool = False
    budget_s: float | None = None
    jobs: int | None = None  # processes; None: one per core
    address: str | None = None  # of a Ray cluster
    reruns: int = RERUNS  # of a failing schedule of servers, in real time
    orders: int | None = 0  # for each seed; None: a number that suits the system
    patience: int | None = None  # if set, it ends so many runs after the first finding of its latest kind


class OwnRun(NamedTuple):
    """A run that follows the file's own schedule."""

    space: int  # its index in the swarm
    document: dict[str, Any]
    is_varied: bool


class Attempt(msgspec.Struct, frozen=True, kw_only=True):
    """The result of one seed."""

    seed: int
    violated: dict[str, str]  # property -> reason, for the properties that the hunt looks for
    beside: dict[str, str] = {}  # the same for other properties, if the mutant is known to break certain ones
    right_violated: tuple[str, ...] = ()  # those of `violated` that the correct code breaks too: our own bug
    faults: int = 0
    met: tuple[str, ...] = ()  # lines of `sometimes` that it satisfied
    wall_s: float = 0.0
    lost: str = ""  # the error, if its worker failed
    is_cut_off: bool = False  # it took too many steps to be judged
    unknown: dict[str, str] = {}  # checker or expectation on metrics -> why it could not judge the run
    decided: tuple[str, ...] = ()  # the checkers that found it valid or invalid
    decided_limits: tuple[str, ...] = ()  # the expectations on metrics that it has met or missed
    run: str = ""  # the folder of a failing run of real servers
    order: dict[str, Any] | None = None  # the document of a failing order; None if the seed's own run failed
    orders: SeedOrders | None = None  # what its orders reached, until `Progress` has taken that
    gaps: Gaps = {}  # what its timed run left untested, likewise
    programs: str = ""  # that servers in virtual time have used, as `short_hashes` writes them
    shared: tuple[SharedState, ...] = ()  # the state in classes and modules that its runs have changed
    remarks: Remarks = {}  # on the user's code in its timed run
    private_state: tuple[str, ...] = ()  # if its timed run has failed only when repeated with this state private
    only_checks: tuple[str, ...] = ()  # of that repetition; see `Repetition`
    stopped: Stopped | None = None  # if it has no result
    cause: str = ""  # of a real server's crash, or `LIVELOCK` or `FIRST_BOOT`; of a lost run, `FABRIC`
    why_cut_off: str = ""
    samples: dict[str, int] = {}  # as in `Profile`, until `Progress` has taken them
    schedule: Schedule | None = None  # if the hunt has planned its faults; None: the seed has drawn them
    reached: Reached | None = None  # by servers in virtual time, until `Progress` has taken that
    moved: dict[str, Any] | None = None  # the failing document, if a crash of the drawn one was moved to an early send
    own: OwnRun | None = None  # if it is the result of this run, and not of one that the seed has drawn

    @property
    def is_found(self) -> bool:
        """Whether a property is violated that holds for the correct code."""
        return bool(set(self.violated) - set(self.right_violated))

    @property
    def ends_hunt(self) -> bool:
        """Whether it has found a livelock. Every further one would take seconds too."""
        return self.is_found and self.cause == LIVELOCK

    @property
    def is_unfinished(self) -> bool:
        """Whether it was stopped, or the budget ended before its last order."""
        return self.stopped is not None or (self.orders is not None and self.orders.is_unfinished)

    @property
    def accuses_the_right(self) -> bool:
        """Whether the correct code fails, too."""
        return bool(self.right_violated)
