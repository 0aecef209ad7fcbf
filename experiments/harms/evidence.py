"""What the search for harms needs of a run. None of it depends on the run against which it is measured."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache
from typing import TYPE_CHECKING, NamedTuple, TypeAlias

import numpy as np
from msgspec import Struct
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.cluster.fabric_table import RAY
from splitbrain.experiments.checkers.final_reads import final_reads_differ
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.harms.calls import overwriting_workloads
from splitbrain.experiments.harms.causes import causes_of
from splitbrain.experiments.harms.deliveries import deliveries_of
from splitbrain.experiments.harms.losses import checks_losses, losses_of
from splitbrain.experiments.harms.outages import outages_of
from splitbrain.experiments.harms.states import states_of
from splitbrain.experiments.metrics.downtime import table_of
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.real_servers import has_real_servers
from splitbrain.experiments.recording import FaultRecord, Recording
from splitbrain.experiments.recording.final_phase import before_final_wait
from splitbrain.experiments.recording.span import Span
from splitbrain.experiments.store.harms import (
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
from splitbrain.experiments.store.summary import NEVER_SENT
from splitbrain.experiments.store.timeline import UserGroup
from splitbrain.experiments.users.requests import FAILED, Group, Requests
from splitbrain.experiments.users.table import Table
from splitbrain.experiments.users.windows import FaultSpan, fault_label, numbered

if TYPE_CHECKING:
    from splitbrain.experiments.harms.turns import RowTurns

Column: TypeAlias = NDArray[np.int64]
Indexes: TypeAlias = NDArray[np.intp]
Mask: TypeAlias = NDArray[np.bool_]
UserSet: TypeAlias = frozenset[int]  # indexes into `Facts.users`

REFUSED = "refused: "  # how the error of a refusal begins
SLACK_NS = 100_000_000  # real processes feel a fault before its injection is recorded


class RequestRows(NamedTuple):
    """The requests of all users, in the order in which they were due. A row is as in `Requests`."""

    users: Column  # an index into `Facts.users`
    due_ns: Column
    ended_ns: Column
    sizes: Column
    answered: Column  # this and the next two count the row's requests
    late: Column  # answered, but only after the workload's `late_margin`
    stale: Column
    errors: Column  # an index into `Facts.errors`
    causes: Column  # an index into `Facts.causes`
    lag_ns: Column  # how much of the wait the machine's lag can explain; 0 except on Ray

    @property
    def waits_ns(self) -> Column:
        return self.ended_ns - self.due_ns

    def where(self, chosen: slice | NDArray[np.bool_] | Indexes) -> "RequestRows":
        return RequestRows._make(column[chosen] for column in self)

    def of(self, users: UserSet, span: Span | None = None) -> Indexes:
        """The rows of some users: all, or those that were due in a span."""
        first, stop = self.due_ns.searchsorted(span) if span else (0, len(self.users))
        return _mask_of(users).take(self.users[first:stop], mode="clip").nonzero()[0] + int(first)


@lru_cache(maxsize=1024)  # a search asks for the same few sets thousands of times
def _mask_of(users: UserSet) -> Mask:
    """By the index of a group, whether it is one of these. The last entry stands for all later groups."""
    is_chosen = np.zeros(max(users) + 2, bool)
    is_chosen[list(users)] = True
    return is_chosen


class Planned(NamedTuple):
    """Where a fault stands in the schedule."""

    key: str  # of its step; empty in the runs of earlier releases
    at_ns: int
    is_intermittent: bool = False  # it strikes now and then, as lossy links and restart loops do
    is_command: bool = False  # an operator's, which is never in force unless a heal undoes it


class Facts(Struct, frozen=True, kw_only=True, dict=True):
    """All evidence beside the requests."""

    span: Span  # the measured time
    faults: tuple[FaultSpan, ...]  # with a momentary one for each change of load, in order of time
    step_ns: int  # the resolution of due times
    users: tuple[UserGroup, ...]
    closed_loops: frozenset[str]
    errors: tuple[str, ...]  # "" stands for none
    causes: tuple[Cause | None, ...]
    outages: tuple[Outage, ...]
    losses: tuple[Harm, ...] | None  # None: the run's reads don't show whether writes were lost
    idle_spans: dict[str, tuple[Span, ...]] = {}  # by workload, its phases with a rate of 0
    checks_losses: bool = True
    has_whole_table: bool = False  # no request or fault of the table of users is left out, so it can be made again
    replies: tuple[FirstReply, ...] = ()
    exits: tuple[Exit, ...] = ()
    first_start_losses: tuple[FirstStartLoss, ...] = ()
    proven_remnants: dict[str, int] = {}  # see `Impact`
    planned: dict[str, Planned] = {}  # by the label of each fault

    @property
    def disturbed_ns(self) -> int | None:
        """When the first fault or change of load came."""
        return self.faults[0].span.begin_ns if self.faults else None

    def workloads(self) -> Iterator[UserSet]:
        """The users of each workload. Deliveries are apart, since no client sends them."""
        keys = [(one.workload, one.function == DELIVERY) for one in self.users]
        return (frozenset(index for index, key in enumerate(keys) if key == own) for own in dict.fromkeys(keys))

    def workload_of(self, users: UserSet) -> UserSet:
        """All users of the one workload of some."""
        return next(everyone for everyone in self.workloads() if users <= everyone)

    def is_closed(self, users: UserSet) -> bool:
        """Whether these users all wait for each answer before they send again."""
        groups = (self.users[index] for index in users)
        return all(group.workload in self.closed_loops and group.function != DELIVERY for group in groups)

    def groups(self, users: UserSet) -> tuple[UserGroup, ...]:
        return tuple(sorted(self.users[one] for one in users))

    def fault_before(self, at_ns: float) -> str:
        """The step that last began or ended by some time, or else the first one."""
        passed = bisect_right(self._changes, at_ns, key=lambda change: change[0])
        return self._changes[passed - 1][-1] if passed else self.faults[0].step if self.faults else ""

    @cached_property
    def turns(self) -> "RowTurns":
        from splitbrain.experiments.harms.turns import RowTurns  # lazy: only faults and harms need it

        return RowTurns(self.faults, self.planned, self.span.end_ns)

    @cached_property
    def _changes(self) -> list[tuple[int, bool, str]]:
        """When each step began or ended, in order. At the same time, a beginning comes last."""
        return sorted((at_ns, at_ns == one.span.begin_ns, one.step) for one in self.faults for at_ns in one.span)


class Evidence(NamedTuple):
    facts: Facts
    rows: RequestRows

    def ended_undisturbed(self) -> Mask:
        """The rows that ended before the first fault or change of load."""
        return self.rows.ended_ns < (np.inf if self.facts.disturbed_ns is None else self.facts.disturbed_ns)

    def refusals(self) -> Column:
        """For each row, the requests that a service answered with a refusal. A failed compare is none."""
        is_refusal = np.array([error.startswith(REFUSED) for error in self.facts.errors])
        return np.asarray(self.rows.answered * is_refusal[self.rows.errors])


def evidence_of(
    plan: Plan, recording: Recording, metrics: Mapping[str, float], verdicts: Iterable[Verdict] = ()
) -> Evidence:
    """The evidence in a run's whole recording."""
    run = before_final_wait(recording)
    if overwriting := overwriting_workloads(plan, run):
        from splitbrain.experiments.harms.last_write_wins import table_by_last_writes  # lazy: few runs have siblings

        table = table_by_last_writes(run, overwriting)
    else:
        table = table_of(run)
    requests = {**table.requests, **deliveries_of(recording, table)}
    facts, rows = evidence_of_requests(run, table, requests, causes_of(plan, run, table, requests))
    facts = replace(
        facts,
        outages=outages_of(plan, run),
        losses=losses_of(plan, recording, metrics, verdicts),
        checks_losses=checks_losses(plan, recording),
        has_whole_table=_is_kept_whole(table) and not overwriting,
    )
    if final_reads_differ(recording):
        from splitbrain.experiments.harms.remnants import proven_remnants  # lazy: most replicas have converged

        facts = replace(facts, proven_remnants=proven_remnants(recording, metrics))
    if has_real_servers(plan):
        facts = _with_replies_and_exits(facts, plan, recording)
    if plan.fabric == RAY:
        from splitbrain.experiments.harms.request_lag import with_lag  # lazy: only hosts on Ray have lag

        facts, rows = with_lag(Evidence(facts, rows), recording, states_of(plan, run).values())
    return Evidence(_with_faults_named(facts), rows)


def evidence_of_requests(
    run: Recording, table: Table, requests: Mapping[Group, Requests], known: Mapping[Group, Sequence[Cause | None]]
) -> Evidence:
    """The evidence without outages and losses, which is enough to classify requests. `known` has their causes."""
    errors: dict[str, int] = {"": 0}
    causes: dict[Cause | None, int] = {None: 0}
    parts = [np.zeros((len(RequestRows._fields), 0), np.int64)]
    for index, (group, own) in enumerate(requests.items()):
        error_codes = [errors.setdefault(error, len(errors)) for error in _errors(own).tolist()]
        cause_codes = [causes.setdefault(cause, len(causes)) for cause in known.get(group, [None] * len(own.sizes))]
        answered = own.sizes * own.answered
        columns = (own.due_ns, own.ended_ns, own.sizes, answered, answered * ~own.served, own.stale)
        no_lag_ns = np.zeros_like(answered)
        part = np.array([[index] * len(answered), *columns, error_codes, cause_codes, no_lag_ns], np.int64)
        parts.append(part[:, own.answered | ~own.served])  # nobody waited for the others
    rows = RequestRows._make(np.concatenate(parts, axis=1))
    changes = (FaultSpan(LOAD_CHANGE, 1, Span(at_ns, at_ns)) for at_ns in sorted(set(run.rate_changes_ns)))
    faults = (one for one in (*table.faults, *changes) if one.span.begin_ns < table.span.end_ns)
    facts = Facts(
        span=table.span,
        faults=tuple(sorted(faults, key=lambda one: one.span.begin_ns)),
        step_ns=table.step_ns,
        users=tuple(UserGroup(*group) for group in requests),
        closed_loops=frozenset(table.closed_loops),
        errors=tuple(errors),
        causes=tuple(causes),
        outages=(),
        losses=None,
        planned={fault_label(step, occurrence): _planned(fault) for step, occurrence, fault in numbered(run.faults)},
        idle_spans={name: tuple(map(Span._make, spans)) for name, spans in run.idle_spans.items()},
    )
    return Evidence(facts, rows.where(np.argsort(rows.due_ns, kind="stable")))


def _planned(fault: FaultRecord) -> Planned:
    is_unsteady = any(0 < trouble.loss < 1 or trouble.flap_ns for trouble in fault.troubles)
    return Planned(fault.key, fault.planned_ns, is_unsteady or fault.traits.keeps_restarting, fault.traits.is_command)


def _with_replies_and_exits(facts: Facts, plan: Plan, run: Recording) -> Facts:
    from splitbrain.experiments.harms.exits import exits_of, first_start_losses  # lazy: only real servers have these
    from splitbrain.experiments.harms.replies import first_replies, nothing_found

    def step_at(at_ns: int) -> tuple[str, int]:
        felt_ns = at_ns + SLACK_NS
        if felt_ns < (facts.disturbed_ns or 0):
            return "", NO_ROW
        return facts.fault_before(felt_ns), facts.turns.at(felt_ns).row

    replies = tuple(first_replies(plan, run))
    losses = facts.losses and tuple(replace(one, reply=nothing_found(replies, one.users)) for one in facts.losses)
    exits, dropped = tuple(exits_of(run, step_at)), tuple(first_start_losses(run, step_at))
    return replace(facts, replies=replies, losses=losses, exits=exits, first_start_losses=dropped)


def _is_kept_whole(table: Table) -> bool:
    is_awaited = all((own.answered | ~own.served).all() for own in table.requests.values())
    is_in_time = all(one.span.begin_ns < table.span.end_ns and one.step != LOAD_CHANGE for one in table.faults)
    return is_awaited and is_in_time and not table.groups(function=DELIVERY)


def _errors(requests: Requests) -> NDArray[np.object_]:
    is_unsent = (requests.outcomes == FAILED) & (requests.errors == "")
    return np.where(is_unsent, NEVER_SENT, requests.errors)


def _with_faults_named(facts: Facts) -> Facts:
    """The outages with one cause that follow the same step become one."""
    parts: dict[tuple[Cause, str, int], list[Outage]] = {}
    for outage in facts.outages:
        felt_ns = outage.spans_ms[0][0] * 1e6 + SLACK_NS
        parts.setdefault((outage.cause, facts.fault_before(felt_ns), facts.turns.at(felt_ns).row), []).append(outage)
    outages = (
        replace(
            same[-1],
            fault=fault,
            row=row,
            length_ms=sum(one.length_ms for one in same),
            spans_ms=tuple(span for one in same for span in one.spans_ms),
            is_failover=len(same) == 1 and same[0].is_failover,
            is_of_some_keys=any(outage.is_of_some_keys for outage in same),
        )
        for (_, fault, row), same in parts.items()
    )
    return replace(facts, outages=tuple(outages))
