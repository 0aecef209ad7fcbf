"""The evidence of a run: all that its periods and harms need of its recording.

It has two parts. `RequestColumns` has the users' requests, and `Facts` has the rest, such as faults and outages.
Neither depends on the calm run against which the run is measured, so both can be stored with the run.
"""

from bisect import bisect_right
from collections.abc import Iterator
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec import Struct

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column, Mask, RequestColumns, UserSet, workloads_among
from splitbrain.experiments.measure.users.constants import DELIVERY, REFUSED
from splitbrain.experiments.measure.users.outages import GroupOutage, outages_in
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.store.harms import NO_ROW, Cause, Exit, FirstReply, FirstStartLoss, Harm, Outage
from splitbrain.experiments.results.store.timeline import UserGroup

if TYPE_CHECKING:
    from splitbrain.experiments.results.harms.evidence.turns import RowTurns

SLACK_NS = 100_000_000  # a harm may seem to begin before its step: requests are in flight, and clocks differ


class Planned(NamedTuple):
    """Where a fault stands in the schedule."""

    key: str  # the key of its step; empty if that was not recorded
    at_ns: int  # when the schedule wanted it; it may have begun later
    unused: bool = False  # stored files have a value here
    is_command: bool = False  # an operator's command, which is momentary unless a heal undoes it
    heal_took_ns: int = 0  # from the beginning of its heal to the end of the fault


class _StepChange(NamedTuple):
    """The beginning or the end of a step's fault."""

    at_ns: int
    is_beginning: bool
    step: str


class Facts(Struct, frozen=True, kw_only=True, dict=True):
    """All evidence beside the requests."""

    span: Span  # the measured time
    faults: tuple[FaultSpan, ...]  # with a momentary one for each change of load, in order of time
    step_ns: int  # the resolution of due times; unrelated to the steps of the schedule
    users: tuple[UserGroup, ...]
    closed_loops: frozenset[str]  # the workloads whose clients wait for each answer before they send again
    errors: tuple[str, ...]  # "" stands for none
    causes: tuple[Cause | None, ...]
    outages: tuple[Outage, ...]
    losses: tuple[Harm, ...] | None  # None: the run's reads don't show whether writes were lost
    group_outages: tuple[GroupOutage, ...] | None = None  # the times without answers; older files lack them
    idle_spans: dict[str, tuple[Span, ...]] = {}  # by workload, its phases with a rate of 0
    checks_losses: bool = True  # False if clients wrote, but the run has no final reads
    keeps_last_write: bool = False  # a store settles conflicts by the last write, so it overwrites some
    has_whole_table: bool = False  # no request or fault of the table of users is left out, so it can be made again
    replies: tuple[FirstReply, ...] = ()
    exits: tuple[Exit, ...] = ()
    first_start_losses: tuple[FirstStartLoss, ...] = ()
    proven_remnants: dict[str, int] = {}  # by metric, the removed values that all final reads still show
    planned: dict[str, Planned] = {}  # by the label of each fault
    lag_factors: dict[str, float] = {}  # see `lag_effect.py` for these three
    lag_margin_ms: float | None = None
    lag_nears_timeout: bool = False

    @property
    def disturbed_ns(self) -> int | None:
        """When the first fault or change of load came."""
        return self.faults[0].span.begin_ns if self.faults else None

    def workloads(self) -> Iterator[UserSet]:
        """The users of each workload. Its deliveries count as a workload of their own, since no client sends them."""
        return workloads_among(self.users)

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
        return self.turns.row_at(at_ns)

    @cached_property
    def turns(self) -> RowTurns:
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

    def outages(self) -> list[GroupOutage]:
        """The times in which a group got no answer."""
        facts = self.facts
        if facts.group_outages is not None:
            return list(facts.group_outages)
        return outages_in(
            self.requests, facts.users, span=facts.span, step_ns=facts.step_ns, closed_loops=facts.closed_loops
        )

    def refusals(self) -> Column:
        """At each index, how many requests a service answered with a refusal. A failed compare is no refusal."""
        is_refusal = np.array([error.startswith(REFUSED) for error in self.facts.errors])
        return np.asarray(self.requests.answered * is_refusal[self.requests.errors])
