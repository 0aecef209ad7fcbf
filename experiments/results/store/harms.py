"""A run's result as data: who was harmed, how, for how long, and why. `results/impact` finds it.

A *step* is one of the chaos schedule, and a *row* has the steps that began together. *Usual* is what users get without
faults: in the *calm run*, which is the same run without them, or else before the first fault.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from typing import Literal, NamedTuple, TypeAlias

import msgspec

from splitbrain.experiments.results.store.timeline import UserGroup

Kind: TypeAlias = Literal["check", "lost", "doubled", "failed", "stale", "slow"]  # the gravest first
Slot: TypeAlias = Literal["check", "lost", "doubled", "failed", "refused", "stale", "slow"]  # in the order of a cell
Topic: TypeAlias = Literal[Slot, "outage"]  # of a phrase; `outage` is the time without answers
OutageKind: TypeAlias = Literal["no_leader", "too_few_replicas", "no_server"]
CauseKind: TypeAlias = Literal[OutageKind, "saturated", "silent_server", "starting", "lost_messages", "error"]
SpanMs: TypeAlias = tuple[float, float]  # a beginning and an end, since the start of the run

VERSION = 10  # of the rules for harms; a run whose harms they would change is measured again when it is read
WITH_HIDDEN_LOSSES = 3  # the last in which one loss could hide another
NO_ROW = 0  # the `row` of what follows no step; others count from 1, in the order of `Impact.rows`
MOST_STEP_ROWS = 20
LOAD_CHANGE = "load change"  # the `fault` of a harm that follows a new phase of a workload
TOO_FEW_REPLICAS = ("unavailable", "too-few-replicas")  # the errors by which a store names that cause


class Cause(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A recorded fact that held for most of a harm's requests, or else the error that most of them got."""

    kind: CauseKind
    service: str = ""  # only if the run has several
    servers: tuple[str, ...] = ()  # those that were saturated, silent or starting
    is_cut_off: bool = False  # of an outage's kind: only these users lack it, since a cut keeps them from the rest
    error: str = ""  # of the kind `error`: the commonest one
    timeout_ms: float | None = None  # of the kind `silent_server`: how long its clients wait
    has_retry: bool = False  # and whether they send a request again
    stalled_leaders: tuple[str, ...] = ()  # as in `Outage`


class Reply(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What an HTTP server answered."""

    status: int
    body: str = ""  # the beginning of the run's first such reply


class FirstReply(NamedTuple):
    """The first reply with some status that a client node of some users got."""

    users: UserGroup
    error: str | None  # of its operation
    reply: Reply


class RowCount(NamedTuple):
    """How many lost items were acknowledged in the time of one row."""

    row: int  # NO_ROW: before the first fault
    items: int


class Harm(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One way in which some users fared worse than without the fault."""

    kind: Kind
    users: tuple[UserGroup, ...]  # each group that it hit; none for a check
    share: float | None  # of their requests in `spans_ms`; of a closed loop's failures or lost throughput, of its time
    length_ms: float | None  # of all spans together
    spans_ms: tuple[SpanMs, ...]  # when it was
    cause: Cause | None
    fault: str = ""  # the step of the schedule that last began or ended before it: its name, or else its kind
    count: int = 0  # the harmed requests, or the lost or doubled items
    usual_share: float = 0.0
    traffic_share: float = 1.0  # of the run's requests, those that its users send
    lasts_to_end: bool = False  # the run ended before these users recovered, so the length is a lower bound
    refused: int = 0  # of `failed`: the requests that a service refused
    refusal: str = ""  # and its commonest reason
    wait_ms: float | None = None  # of `slow`: the median of the harmed requests
    longest_wait_ms: float | None = None
    usual_wait_ms: float | None = None
    throughput_ops_s: float | None = None  # of a closed loop's lowered rate, which is `slow` and has no count
    usual_throughput_ops_s: float | None = None
    check: str = ""  # of `check`: its name
    anomaly: str = ""  # and why it failed
    is_expected: bool = False  # and whether the file expects or allows that
    item: str = "write"  # of `lost` and `doubled`: what is counted
    lacking: tuple[str, ...] = ()  # the servers without them, if others had them; now in `Impact.lacking`
    is_unknown: bool = False  # the run can't tell, as when no final read succeeded or requests were too few
    reply: Reply | None = None  # of `failed`: the commonest; of `lost` and `stale`: a 404, if every read got that
    is_total: bool = False  # these users got no answer in `spans_ms`; it is `slow` if all waited that out
    is_overwritten: bool = False  # of `lost`: by a concurrent write, in a store that keeps the last one by design
    is_lower_bound: bool = False  # of `lost`: later writes may hide more
    waited: int = 0  # of a total outage with failures: the other requests, which got a response after it
    acknowledged_by_row: tuple[RowCount, ...] = ()  # of `lost`, in a run with faults: those whose time is known
    row: int = NO_ROW  # that of the step that began its period
    is_of_closed_loop: bool = False

    @property
    def slot(self) -> Slot:
        """Its kind, with refusals apart from other failures."""
        return "refused" if self.refused and self.refused == self.count else self.kind

    @property
    def bursts(self) -> int:
        return len(self.spans_ms)


class AsUsual(msgspec.Struct, frozen=True, kw_only=True):
    """The failed, refused or stale requests after a step that are in no harm, since as many are without a fault."""

    slot: Slot
    fault: str  # as in `Harm`
    count: int
    row: int = NO_ROW


class SlowAnswers(NamedTuple):
    """Answers that a cell states as slow, as held up by an outage, or with a raised latency. Timelines mark them.

    They are those of one group that lie within all of these limits.
    """

    group: int  # an index into `Impact.users`
    first_due_ns: int
    last_due_ns: int
    first_ended_ns: int
    least_wait_ns: int


class LateTime(msgspec.Struct, frozen=True, kw_only=True):
    """A time in which the machine's lag can explain what users saw, so that it is no harm of the system."""

    span_ms: SpanMs
    failed: int = 0  # requests, with the refused ones
    row: int = NO_ROW


class InjectedStep(NamedTuple):
    key: str  # in the plan; its name, if it stands for all steps of that name
    name: str  # as the `fault` of a harm
    labels: tuple[str, ...] = ()  # of its first injections, as in `FaultSteps`


class StepRow(msgspec.Struct, frozen=True, kw_only=True):
    """Steps that began together, once or several times."""

    steps: tuple[InjectedStep, ...]
    in_force: tuple[str, ...] = ()  # the keys of the earlier steps that were not yet healed at any of these times
    begin_ms: float  # the first of them


class Outage(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The cluster's own time: when a service could not work, whatever its clients did."""

    kind: OutageKind
    length_ms: float
    spans_ms: tuple[SpanMs, ...]
    service: str = ""  # only if the run has several
    fault: str = ""  # as in `Harm`
    row: int = NO_ROW
    is_failover: bool = False  # of `no_leader`: one span, which began with a fault and ended with a new leader
    lasts_to_end: bool = False
    is_of_some_keys: bool = False  # of `too_few_replicas`: other keys had theirs, at least for a part of its time
    stalled_leaders: tuple[str, ...] = ()  # of `no_leader`: they kept their role throughout, but could not write

    @property
    def cause(self) -> Cause:
        return Cause(kind=self.kind, service=self.service, stalled_leaders=self.stalled_leaders)

    @property
    def bursts(self) -> int:
        return len(self.spans_ms)


class Exit(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The times that a real server ended by itself with one status, after one step."""

    server: str
    status: int  # negative for a signal
    count: int
    at_ms: float  # of the first
    line: str = ""  # of its output, which most likely says why
    fault: str = ""  # as in `Harm`; empty before the first
    row: int = NO_ROW
    has_restart: bool = True  # whether the setting `restart` applied to it

    @property
    def is_before_run(self) -> bool:
        return self.at_ms <= 0


class FirstStartLoss(msgspec.Struct, frozen=True, kw_only=True):
    """A loss of power that dropped files which a real server had written before the run."""

    server: str
    files: str  # the first few, and how many others
    row: int


def exits_by_key(exits: tuple[Exit, ...]) -> dict[str, tuple[Exit, ...]]:
    """For `--json`, where `exits` has only those during the run to which `restart` applied."""
    restarted = tuple(ended for ended in exits if ended.has_restart and not ended.is_before_run)
    others = tuple(ended for ended in exits if ended not in restarted)
    return {"exits": restarted} | ({"other_exits": others} if others else {})


class Lacking(msgspec.Struct, frozen=True, kw_only=True):
    """Acknowledged items of one kind that the final reads of some servers lack, while another server has them."""

    item: str  # as in `Harm`
    count: int
    by_server: dict[str, int]


class Impact(msgspec.Struct, frozen=True, kw_only=True):
    """All that views say about a run's users."""

    users: tuple[UserGroup, ...] = ()  # all groups, harmed or not
    harms: tuple[Harm, ...] = ()  # what the faults added, the worst first
    outages: tuple[Outage, ...] = ()
    usual_harms: tuple[Harm, ...] = ()  # what is wrong without faults
    usual_waits_ms: tuple[tuple[UserGroup, float], ...] = ()  # each group's median without faults
    usual_throughputs_ops_s: dict[str, float] = {}  # by closed loop
    rows: tuple[StepRow, ...] = ()  # in order of time
    disturbed_from_ms: float | None = None  # the time of the first of them
    has_all_writes: bool = False  # final reads show that no write was lost
    is_against_calm: bool = False  # or else against the time before the faults
    exits: tuple[Exit, ...] = ()  # except those that the calm run has too
    start_harms: tuple[Harm, ...] = ()  # after the warm-up, but before the cluster's first answer
    as_usual: tuple[AsUsual, ...] = ()
    slow_answers: tuple[SlowAnswers, ...] = ()  # also those that are no harm of a fault
    checks_losses: bool = True  # false: clients wrote, but the run has no final reads
    proven_remnants: dict[str, int] = {}  # if final reads differ: how many of a metric such as `resurrected` are no lag
    machine_late: tuple[LateTime, ...] = ()  # in order of time
    lag_factors: dict[str, float] = {}  # by metric, the most by which the machine's lag has multiplied it
    lag_margin_ms: float | None = None  # the most that it has added to any other time; None: not measured
    lag_nears_timeout: bool = False  # whether hosts were late by a good part of the clients' timeout
    lagging_users: tuple[UserGroup, ...] = ()  # those whose usual wait the lag leaves open
    first_start_losses: tuple[FirstStartLoss, ...] = ()
    keeps_last_write: bool = False  # a store drops siblings by design; only metrics call the reads that lack them stale
    lacking: tuple[Lacking, ...] = ()
    items_back: int = 0  # if final reads differ: the removed items that any of them shows
    version: int = 1

    def is_lagging(self, users: Iterable[UserGroup]) -> bool:
        """Whether the lag leaves open the usual wait of any of these users."""
        return any(group in self.lagging_users for group in users)

    @property
    def has_overlapping_steps(self) -> bool:
        """Whether a fault began while another was in force, or while the harm of another lasted."""
        faults = {step.key for row in self.rows for step in row.steps if step.name != LOAD_CHANGE}
        if len(faults) <= 1:
            return False
        numbers, begins_ms = [], []  # of the rows in which a fault began
        for number, row in enumerate(self.rows, 1):
            begun = faults.intersection(step.key for step in row.steps)
            if begun and (len(begun) > 1 or faults.intersection(row.in_force)):
                return True
            if begun:
                numbers.append(number)
                begins_ms.append(row.begin_ms)
        for harm in self.harms:
            for begin_ms, end_ms in harm.spans_ms if harm.row != NO_ROW else ():
                amid = numbers[bisect_right(begins_ms, begin_ms) : bisect_left(begins_ms, end_ms)]
                if any(number != harm.row for number in amid):
                    return True
        return False

    @property
    def hides_lost_records(self) -> bool:
        """Whether its rules counted no lost records, since they took them for the same loss as the lost messages."""
        losses = (harm for harm in (*self.harms, *self.usual_harms) if harm.kind == "lost" and not harm.is_unknown)
        return self.version <= WITH_HIDDEN_LOSSES and any(loss.item == "message" for loss in losses)

    @property
    def is_outdated(self) -> bool:
        """Whether today's rules may find other harms, or say more about them or about the machine's lag."""
        return self.version < VERSION
