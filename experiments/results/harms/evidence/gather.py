"""The evidence of a run: all that the search for harms needs of its recording.

It has two parts. `RequestColumns` has the users' requests, and `Facts` has the rest, such as faults and outages.
Neither depends on the baseline against which the run is measured, so both can be stored with the run.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

import numpy as np
from msgspec import Struct
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.cluster.fabric_table import RAY
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.metrics.downtime import table_of
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import FAILED, Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.windows import FaultSpan, fault_label, numbered
from splitbrain.experiments.results.harms.causes.calls import overwriting_workloads
from splitbrain.experiments.results.harms.causes.outages import outages_of
from splitbrain.experiments.results.harms.causes.request_causes import causes_of
from splitbrain.experiments.results.harms.evidence.deliveries import deliveries_of
from splitbrain.experiments.results.harms.losses.lost_writes import checks_losses, losses_of
from splitbrain.experiments.results.store.harms import (
    DELIVERY,
    LOAD_CHANGE,
    NO_ROW,
    Cause,
    Exit,
    FirstReply,
    FirstStartLoss,
    Harm,
    Outage,
)
from splitbrain.experiments.results.store.lag import EXPLAINS
from splitbrain.experiments.results.store.summary import NEVER_SENT
from splitbrain.experiments.results.store.timeline import UserGroup

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.evidence.turns import RowTurns

Column: TypeAlias = NDArray[np.int64]
Indexes: TypeAlias = NDArray[np.intp]
Mask: TypeAlias = NDArray[np.bool_]
UserSet: TypeAlias = frozenset[int]  # indexes into `Facts.users`

REFUSED = "refused: "  # how the error of a refusal begins
SLACK_NS = 100_000_000  # a harm may seem to begin before its step: requests are in flight, and clocks differ


class RequestColumns(NamedTuple):
    """The requests of all users as columns, in the order in which they were due.

    Each index stands for one request. In a very long run it stands for several alike, as in `Requests`.
    """

    users: Column  # an index into `Facts.users`
    due_ns: Column
    ended_ns: Column
    sizes: Column  # how many requests the index stands for
    answered: Column  # how many of them got an answer
    late: Column  # how many got it only after the workload's `late_margin`
    stale: Column  # how many got a stale answer
    errors: Column  # an index into `Facts.errors`
    causes: Column  # an index into `Facts.causes`
    lag_ns: Column  # how much of the wait the machine's lag can explain; 0 except on Ray

    @property
    def waits_ns(self) -> Column:
        return self.ended_ns - self.due_ns

    @property
    def is_mostly_lag(self) -> Mask:
        return np.asarray((self.lag_ns > 0) & (self.lag_ns >= EXPLAINS * self.waits_ns))

    def where(self, chosen: slice | NDArray[np.bool_] | Indexes) -> "RequestColumns":
        """The requests that a slice, a mask or some indexes choose."""
        return RequestColumns._make(column[chosen] for column in self)

    def of(self, users: UserSet, span: Span | None = None) -> Indexes:
        """The indexes of some users' requests: of all, or of those that were due in a span."""
        first, stop = self.due_ns.searchsorted(span) if span else (0, len(self.users))
        is_chosen = _mask_of(users).take(self.users[first:stop], mode="clip")
        return is_chosen.nonzero()[0] + int(first)


@lru_cache(maxsize=1024)  # a search asks for the same few sets thousands of times
def _mask_of(users: UserSet) -> Mask:
    """For each group's index, whether it is among `users`. The last entry is false, and stands for all later groups."""
    is_chosen = np.zeros(max(users) + 2, bool)
    is_chosen[list(users)] = True
    return is_chosen


class Planned(NamedTuple):
    """Where a fault stands in the schedule."""

    key: str  # the key of its step; empty in the runs of earlier releases
    at_ns: int
    is_intermittent: bool = False  # it strikes now and then, as lossy links and restart loops do
    is_command: bool = False  # an operator's command, which is momentary unless a heal undoes it
    heal_took_ns: int = 0  # as in `FaultRecord`


class _StepChange(NamedTuple):
    """The beginning or the end of a step's fault."""

    at_ns: int
    is_beginning: bool
    step: str


class Facts(Struct, frozen=True, kw_only=True, dict=True):
    """All evidence beside the requests."""

    span: Span  # the measured time
    faults: tuple[FaultSpan, ...]  # with a momentary one for each change of load, in order of time
    step_ns: int  # the resolution of due times
    users: tuple[UserGroup, ...]
    closed_loops: frozenset[str]  # the workloads whose clients wait for each answer before they send again
    errors: tuple[str, ...]  # "" stands for none
    causes: tuple[Cause | None, ...]
    outages: tuple[Outage, ...]
    losses: tuple[Harm, ...] | None  # None: the run's reads don't show whether writes were lost
    idle_spans: dict[str, tuple[Span, ...]] = {}  # by workload, its phases with a rate of 0
    checks_losses: bool = True  # see `Impact` for these two
    keeps_last_write: bool = False
    has_whole_table: bool = False  # no request or fault of the table of users is left out, so it can be made again
    replies: tuple[FirstReply, ...] = ()
    exits: tuple[Exit, ...] = ()
    first_start_losses: tuple[FirstStartLoss, ...] = ()
    proven_remnants: dict[str, int] = {}  # see `Impact`
    planned: dict[str, Planned] = {}  # by the label of each fault
    lag_factors: dict[str, float] = {}  # see `Impact` for these three
    lag_margin_ms: float | None = None
    lag_nears_timeout: bool = False

    @property
    def disturbed_ns(self) -> int | None:
        """When the first fault or change of load came."""
        return self.faults[0].span.begin_ns if self.faults else None

    def workloads(self) -> Iterator[UserSet]:
        """The users of each workload. Its deliveries count as a workload of their own, since no client sends them."""
        by_workload: dict[tuple[str, bool], list[int]] = {}
        for index, group in enumerate(self.users):
            by_workload.setdefault((group.workload, group.function == DELIVERY), []).append(index)
        return map(frozenset, by_workload.values())

    def workload_of(self, users: UserSet) -> UserSet:
        """All users of the workload to which these users belong."""
        return next(everyone for everyone in self.workloads() if users <= everyone)

    def is_closed(self, users: UserSet) -> bool:
        """Whether these users all wait for each answer before they send again."""
        groups = (self.users[index] for index in users)
        return all(group.workload in self.closed_loops and group.function != DELIVERY for group in groups)

    def groups(self, users: UserSet) -> tuple[UserGroup, ...]:
        return tuple(sorted(self.users[index] for index in users))

    def fault_before(self, at_ns: float) -> str:
        """The name of the step that last began or ended by some time, or else of the first step; "" without faults."""
        if not self.faults:
            return ""
        passed = bisect_right(self._changes, at_ns, key=lambda change: change.at_ns)
        return self._changes[passed - 1].step if passed else self.faults[0].step

    def row_at(self, at_ns: int) -> int:
        """The row that covers a time; NO_ROW before the first fault."""
        if self.disturbed_ns is None or at_ns < self.disturbed_ns:
            return NO_ROW
        return self.turns.at(at_ns).row

    @cached_property
    def turns(self) -> "RowTurns":
        from splitbrain.experiments.results.harms.evidence.turns import RowTurns  # lazy: only faults and harms need it

        return RowTurns(self.faults, self.planned, self.span.end_ns)

    @cached_property
    def _changes(self) -> list[_StepChange]:
        """When each step began or ended, in order. At the same time, a beginning comes last."""
        changes = []
        for fault in self.faults:
            for at_ns in fault.span:
                changes.append(_StepChange(at_ns, at_ns == fault.span.begin_ns, fault.step))
        return sorted(changes)


class Evidence(NamedTuple):
    """A run's requests, and the facts beside them."""

    facts: Facts
    requests: RequestColumns

    def ended_undisturbed(self) -> Mask:
        """The requests that ended before the first fault or change of load."""
        return self.requests.ended_ns < (np.inf if self.facts.disturbed_ns is None else self.facts.disturbed_ns)

    def measured_groups(self) -> list[int]:
        """The indexes into `Facts.users`, without the groups of a load that has ended within the warm-up.

        The clients of a closed loop never stop, but they may wait for all of the measured time.
        """
        sending = set(np.unique(self.requests.users[self.requests.due_ns >= self.facts.span.begin_ns]).tolist())
        groups = enumerate(self.facts.users)
        return [index for index, group in groups if index in sending or group.workload in self.facts.closed_loops]

    def refusals(self) -> Column:
        """At each index, how many requests a service answered with a refusal. A failed compare is no refusal."""
        is_refusal = np.array([error.startswith(REFUSED) for error in self.facts.errors])
        return np.asarray(self.requests.answered * is_refusal[self.requests.errors])


def evidence_of(
    plan: Plan, recording: Recording, metrics: Mapping[str, float], verdicts: Iterable[Verdict] = ()
) -> Evidence:
    """The evidence in a run's whole recording.

    A run's final phase waits, and then reads what was written. Requests, their causes and outages count only up to that
    wait, where the run would have ended without the phase. Losses and remnants need the whole `recording`, since the
    final reads prove them. Deliveries, replies, exits and lag are taken from the whole too.
    """
    before_wait = before_final_wait(recording)
    if overwriting := overwriting_workloads(plan, before_wait):
        from splitbrain.experiments.results.harms.losses.last_write_wins import (
            table_by_last_writes,  # lazy: few runs have siblings
        )

        table = table_by_last_writes(before_wait, overwriting)
    else:
        table = table_of(before_wait)
    by_group = {**table.requests, **deliveries_of(recording, table)}
    facts, requests = evidence_of_requests(before_wait, table, by_group, causes_of(plan, before_wait, table, by_group))
    facts = replace(
        facts,
        outages=outages_of(plan, before_wait),
        losses=losses_of(plan, recording, metrics, verdicts, row_at=facts.row_at if facts.faults else None),
        keeps_last_write=bool(overwriting),
        checks_losses=checks_losses(plan, recording),
        has_whole_table=_is_kept_whole(table) and not overwriting,
    )
    if final_reads_differ(recording):
        from splitbrain.experiments.results.harms.losses.remnants import (
            proven_remnants,  # lazy: most replicas have converged
        )

        facts = replace(facts, proven_remnants=proven_remnants(recording, metrics))
    if has_real_servers(plan):
        facts = _with_replies_and_exits(facts, plan, recording)
    if plan.fabric == RAY:
        from splitbrain.experiments.results.harms.evidence.request_lag import (
            with_lag,  # lazy: only hosts on Ray have lag
        )

        facts, requests = with_lag(Evidence(facts, requests), plan, recording, metrics)
    return Evidence(_with_outages_by_step(facts), requests)


def evidence_of_requests(
    recording: Recording,
    table: Table,
    requests_by_group: Mapping[Group, Requests],
    causes_by_group: Mapping[Group, Sequence[Cause | None]],
) -> Evidence:
    """The evidence without outages and losses, which is enough to classify requests."""
    requests, distinct_errors, distinct_causes = _request_columns(requests_by_group, causes_by_group)
    facts = Facts(
        span=table.span,
        faults=_faults_and_load_changes(recording, table),
        step_ns=table.step_ns,
        users=tuple(UserGroup(*group) for group in requests_by_group),
        closed_loops=frozenset(table.closed_loops),
        errors=distinct_errors,
        causes=distinct_causes,
        outages=(),
        losses=None,
        planned={
            fault_label(step, occurrence): _planned(fault) for step, occurrence, fault in numbered(recording.faults)
        },
        idle_spans={name: tuple(map(Span._make, spans)) for name, spans in recording.idle_spans.items()},
    )
    return Evidence(facts, requests)


def _request_columns(
    requests_by_group: Mapping[Group, Requests], causes_by_group: Mapping[Group, Sequence[Cause | None]]
) -> tuple[RequestColumns, tuple[str, ...], tuple[Cause | None, ...]]:
    """The requests of all groups in one table, and the errors and the causes to which its indexes refer."""
    error_indexes: dict[str, int] = {"": 0}
    cause_indexes: dict[Cause | None, int] = {None: 0}
    tables = [np.zeros((len(RequestColumns._fields), 0), np.int64)]  # so that a run without requests has empty columns
    for group_index, (group, requests) in enumerate(requests_by_group.items()):
        count = len(requests.sizes)
        errors = _errors(requests).tolist()
        causes = causes_by_group.get(group, [None] * count)
        answered = requests.sizes * requests.answered
        columns = RequestColumns(
            users=np.full(count, group_index),
            due_ns=requests.due_ns,
            ended_ns=requests.ended_ns,
            sizes=requests.sizes.astype(np.int64),
            answered=answered.astype(np.int64),
            late=np.where(requests.served, 0, answered),
            stale=requests.stale.astype(np.int64),
            errors=np.array([error_indexes.setdefault(error, len(error_indexes)) for error in errors]),
            causes=np.array([cause_indexes.setdefault(cause, len(cause_indexes)) for cause in causes]),
            lag_ns=np.zeros(count, np.int64),
        )
        tables.append(np.array(columns, np.int64)[:, _is_awaited(requests)])
    unordered = RequestColumns._make(np.concatenate(tables, axis=1))
    in_order = unordered.where(np.argsort(unordered.due_ns, kind="stable"))
    return in_order, tuple(error_indexes), tuple(cause_indexes)


def _is_awaited(requests: Requests) -> Mask:
    """False for the requests that count as served without an answer: nobody waited for those, so they show nothing."""
    return requests.answered | ~requests.served


def _faults_and_load_changes(recording: Recording, table: Table) -> tuple[FaultSpan, ...]:
    """All that began before the end of the measured time, in order. A change of load is a fault without length."""
    load_changes = [FaultSpan(LOAD_CHANGE, 1, Span(at_ns, at_ns)) for at_ns in recording.measured_changes_ns]
    faults = [fault for fault in (*table.faults, *load_changes) if fault.span.begin_ns < table.span.end_ns]
    return tuple(sorted(faults, key=lambda fault: fault.span.begin_ns))


def _planned(fault: FaultRecord) -> Planned:
    has_unsteady_links = any(0 < trouble.loss < 1 or trouble.flap_ns for trouble in fault.troubles)
    return Planned(
        key=fault.key,
        at_ns=fault.planned_ns,
        is_intermittent=has_unsteady_links or fault.traits.keeps_restarting,
        is_command=fault.traits.is_command,
        heal_took_ns=fault.heal_took_ns,
    )


def _with_replies_and_exits(facts: Facts, plan: Plan, recording: Recording) -> Facts:
    from splitbrain.experiments.results.harms.evidence.exits import (  # lazy: only real servers have these
        exits_of,
        first_start_losses,
    )
    from splitbrain.experiments.results.harms.evidence.replies import first_replies, nothing_found

    def step_at(at_ns: int) -> tuple[str, int]:
        """The name and the row of the step that an event at some time follows."""
        felt_ns = at_ns + SLACK_NS
        if felt_ns < (facts.disturbed_ns or 0):
            return "", NO_ROW
        return facts.fault_before(felt_ns), facts.turns.at(felt_ns).row

    replies = tuple(first_replies(plan, recording))
    losses = facts.losses
    if losses:
        losses = tuple(replace(loss, reply=nothing_found(replies, loss.users)) for loss in losses)
    return replace(
        facts,
        replies=replies,
        losses=losses,
        exits=tuple(exits_of(recording, step_at)),
        first_start_losses=tuple(first_start_losses(recording, step_at)),
    )


def _is_kept_whole(table: Table) -> bool:
    """Whether the evidence has all requests and faults of a table of users, so that the table can be made again."""
    has_all_requests = all(_is_awaited(requests).all() for requests in table.requests.values())
    has_all_faults = all(fault.span.begin_ns < table.span.end_ns for fault in table.faults)
    # What a user has named like a change of load, or like deliveries, could not be told from those.
    has_reserved_step = any(fault.step == LOAD_CHANGE for fault in table.faults)
    return has_all_requests and has_all_faults and not has_reserved_step and not table.groups(function=DELIVERY)


def _errors(requests: Requests) -> NDArray[np.object_]:
    """The error of each request. One that failed without one was never sent."""
    is_unsent = (requests.outcomes == FAILED) & (requests.errors == "")
    return np.where(is_unsent, NEVER_SENT, requests.errors)


def _with_outages_by_step(facts: Facts) -> Facts:
    """The facts, in which each outage names the step that it follows. Those with one cause and step become one."""
    by_cause_and_step: dict[tuple[Cause, str, int], list[Outage]] = {}
    for outage in facts.outages:
        begin_ms, _ = outage.spans_ms[0]
        felt_ns = begin_ms * 1e6 + SLACK_NS
        key = (outage.cause, facts.fault_before(felt_ns), facts.turns.at(felt_ns).row)
        by_cause_and_step.setdefault(key, []).append(outage)
    joined = [_as_one_outage(outages, step, row) for (_, step, row), outages in by_cause_and_step.items()]
    return replace(facts, outages=tuple(joined))


def _as_one_outage(outages: Sequence[Outage], step: str, row: int) -> Outage:
    return replace(
        outages[-1],  # only the last can last to the end of the run
        fault=step,
        row=row,
        length_ms=sum(outage.length_ms for outage in outages),
        spans_ms=tuple(span_ms for outage in outages for span_ms in outage.spans_ms),
        is_failover=len(outages) == 1 and outages[0].is_failover,
        is_of_some_keys=any(outage.is_of_some_keys for outage in outages),
    )
