"""Gathers the evidence of a run from its recording: the requests with their causes, the outages and the losses.

The *table* in this file is the table of users, which metrics use too: each group's requests, and the faults.
"""

from collections.abc import Iterable, Mapping, Sequence

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from splitbrain.actors.load import Saturated
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.fabric_table import RAY
from splitbrain.cluster.journal import ServerLoad
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.real_servers import has_real_servers
from splitbrain.experiments.measure.checkers.final_reads import final_reads_differ
from splitbrain.experiments.measure.metrics.user_table import table_of, with_deliveries
from splitbrain.experiments.measure.metrics.users import totals_of
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column, RequestColumns, in_columns
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.outages import GroupOutage
from splitbrain.experiments.measure.users.requests import FAILED, Group, Requests
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.totals import Selection
from splitbrain.experiments.measure.users.windows import FaultSpan, fault_label, numbered
from splitbrain.experiments.results.harms.causes.outages import outages_of
from splitbrain.experiments.results.harms.causes.states import is_ever_impaired
from splitbrain.experiments.results.harms.evidence.evidence import SLACK_NS, Evidence, Facts, Planned
from splitbrain.experiments.results.harms.losses.lost_writes import checks_losses, losses_of
from splitbrain.experiments.results.store.harms import LOAD_CHANGE, Cause, Outage
from splitbrain.experiments.results.store.summary import NEVER_SENT
from splitbrain.experiments.results.store.timeline import UserGroup


def evidence_of(plan: Plan, recording: Recording, metrics: Mapping[str, float]) -> Evidence:
    """The evidence in a run's whole recording.

    A run's final phase waits, and then reads what was written. Requests, their causes and outages count only up to that
    wait, where the run would have ended without the phase. Losses and remnants need the whole `recording`, since the
    final reads prove them. Deliveries, replies, exits and lag are taken from the whole too.
    """
    before_wait = before_final_wait(recording)
    table = table_of(before_wait)
    requests_by_group = with_deliveries(table, recording)
    outages = outages_of(plan, before_wait)
    causes_by_group: Mapping[Group, Sequence[Cause | None]] = {}
    if outages or _may_have_other_causes(plan, before_wait):
        from splitbrain.experiments.results.harms.causes.request_causes import causes_of  # lazy: a calm run has none

        causes_by_group = causes_of(plan, before_wait, table, requests_by_group)
    facts, requests = evidence_of_requests(before_wait, table, requests_by_group, causes_by_group)
    facts = replace(
        facts,
        outages=outages,
        losses=losses_of(recording, row_at=facts.row_at if facts.faults else None),
        keeps_last_write=_keeps_last_write(before_wait),
        checks_losses=checks_losses(recording),
        has_whole_table=_is_kept_whole(table),
    )
    evidence = _with_optional_facts(Evidence(facts, requests), plan, recording, metrics)
    facts = replace(evidence.facts, group_outages=_group_outages(evidence, recording))
    return Evidence(_with_outages_by_step(facts), evidence.requests)


def _group_outages(evidence: Evidence, recording: Recording) -> tuple[GroupOutage, ...]:
    """The metrics have found them already, but they know nothing of the machine's lag."""
    if evidence.requests.lag_ns.any():
        return tuple(evidence.outages())
    outages = []
    for group, spans in enumerate(totals_of(recording).outages(Selection(), [evidence.facts.span])):
        outages += [GroupOutage(group, span) for span in spans]
    return tuple(outages)


def _keeps_last_write(recording: Recording) -> bool:
    """Whether a workload of siblings uses a store that keeps only the last write."""
    if "siblings" not in recording.models.values():
        return False
    from splitbrain.experiments.measure.metrics.last_write_wins import (
        overwriting_clients,  # lazy: few runs have siblings
    )

    return bool(overwriting_clients(recording))


def _may_have_other_causes(plan: Plan, recording: Recording) -> bool:
    """Whether anything but an outage can have held up a request: a fault, an impaired node or a busy server."""
    has_busy_server = any(of_kinds(recording.events, Saturated, ServerLoad, Worked))
    return bool(recording.faults) or is_ever_impaired(plan, recording) or has_busy_server


def _with_optional_facts(
    evidence: Evidence, plan: Plan, recording: Recording, metrics: Mapping[str, float]
) -> Evidence:
    """Adds what only some runs have: remnants, the replies and exits of real servers, and the machine's lag."""
    facts, requests = evidence
    if final_reads_differ(recording):
        from splitbrain.experiments.results.harms.losses import remnants  # lazy: most replicas have converged

        facts = replace(facts, proven_remnants=remnants.proven_remnants(recording, metrics))
    if has_real_servers(plan):
        facts = _with_replies_and_exits(facts, plan, recording)
    if plan.fabric == RAY:
        from splitbrain.experiments.results.harms.evidence import request_lag  # lazy: only hosts on Ray have lag

        return request_lag.with_lag(Evidence(facts, requests), plan, recording, metrics)
    return Evidence(facts, requests)


def evidence_of_requests(
    recording: Recording,
    table: Table,
    requests_by_group: Mapping[Group, Requests],
    causes_by_group: Mapping[Group, Sequence[Cause | None]],
) -> Evidence:
    """The evidence without outages and losses, which is enough to classify requests."""
    requests, distinct_errors, distinct_causes = _request_columns(requests_by_group, causes_by_group)
    planned = {}
    for step, occurrence, fault in numbered(recording.faults):
        planned[fault_label(step, occurrence)] = Planned(
            fault.key, fault.planned_ns, is_command=fault.traits.is_command, heal_took_ns=fault.heal_took_ns
        )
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
        planned=planned,
        idle_spans={name: tuple(map(Span._make, spans)) for name, spans in recording.idle_spans.items()},
    )
    return Evidence(facts, requests)


def _request_columns(
    requests_by_group: Mapping[Group, Requests], causes_by_group: Mapping[Group, Sequence[Cause | None]]
) -> tuple[RequestColumns, tuple[str, ...], tuple[Cause | None, ...]]:
    """The requests of all groups in one table, and the errors and the causes to which its indexes refer."""
    error_indexes: dict[str, int] = {"": 0}
    cause_indexes: dict[Cause | None, int] = {None: 0}
    errors, causes = {}, {}
    for group, requests in requests_by_group.items():
        errors[group] = _numbered(_errors(requests).tolist(), error_indexes)
        causes[group] = _numbered(causes_by_group.get(group, [None] * len(requests.sizes)), cause_indexes)
    return in_columns(requests_by_group, errors, causes), tuple(error_indexes), tuple(cause_indexes)


def _numbered[T](values: Iterable[T], indexes: dict[T, int]) -> Column:
    """The index of each value. A new value is added to `indexes`."""
    return np.array([indexes.setdefault(value, len(indexes)) for value in values], np.int64)


def _faults_and_load_changes(recording: Recording, table: Table) -> tuple[FaultSpan, ...]:
    """All that began before the end of the measured time, in order. A change of load is a fault without length."""
    load_changes = [FaultSpan(LOAD_CHANGE, 1, Span(at_ns, at_ns)) for at_ns in recording.measured_changes_ns]
    faults = [fault for fault in (*table.faults, *load_changes) if fault.span.begin_ns < table.span.end_ns]
    return tuple(sorted(faults, key=lambda fault: fault.span.begin_ns))


def _with_replies_and_exits(facts: Facts, plan: Plan, recording: Recording) -> Facts:
    """Adds what real servers replied and when they exited. A loss gets the 404 that may explain it."""
    # lazy: only real servers have these
    from splitbrain.experiments.results.harms.evidence.exits import exits_of, first_start_losses
    from splitbrain.experiments.results.harms.evidence.replies import first_replies, nothing_found

    replies = tuple(first_replies(plan, recording))
    losses = facts.losses
    if losses:
        losses = tuple(replace(loss, reply=nothing_found(replies, loss.users)) for loss in losses)
    return replace(
        facts,
        replies=replies,
        losses=losses,
        exits=tuple(exits_of(recording, facts)),
        first_start_losses=tuple(first_start_losses(recording, facts)),
    )


def _is_kept_whole(table: Table) -> bool:
    """Whether the evidence has all requests and faults of a table of users, so that the table can be made again."""
    has_all_requests = all(requests.is_awaited.all() for requests in table.requests.values())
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
        key = (outage.cause, facts.fault_before(felt_ns), facts.turns.row_at(felt_ns))
        by_cause_and_step.setdefault(key, []).append(outage)
    joined = [_as_one_outage(outages, step, row) for (_, step, row), outages in by_cause_and_step.items()]
    return replace(facts, outages=tuple(joined))


def _as_one_outage(outages: Sequence[Outage], step: str, row: int) -> Outage:
    """Joins outages that have one cause and follow one step. They come in order of time."""
    return replace(
        outages[-1],  # only the last can last to the end of the run
        fault=step,
        row=row,
        length_ms=sum(outage.length_ms for outage in outages),
        spans_ms=tuple(span_ms for outage in outages for span_ms in outage.spans_ms),
        is_failover=len(outages) == 1 and outages[0].is_failover,
        is_of_some_keys=any(outage.is_of_some_keys for outage in outages),
    )
