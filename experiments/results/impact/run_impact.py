"""The *impact* of a run: all its harms, measured against the same design without faults.

That is the design's *calm run*, which has no faults, or else the run's own time before its first fault.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.harms.severity import is_about_as_many, worst_first
from splitbrain.experiments.results.periods.requests import STALL_NS, requests_as_due
from splitbrain.experiments.results.periods.usual import first_answer_ns, undisturbed, with_users_of
from splitbrain.experiments.results.store.harms import VERSION, Exit, Harm, Impact
from splitbrain.experiments.results.store.lag import LagRange
from splitbrain.experiments.results.store.timeline import UserGroup


class Calm(NamedTuple):
    """A run without faults, against which others are measured."""

    evidence: Evidence
    harms: tuple[Harm, ...]  # all that is wrong in it


def calm_of(plan: Plan, evidence: Evidence) -> Calm:
    """Measures a run without faults once, so that many others can be measured against it."""
    impact = impact_of(plan, evidence)
    return Calm(evidence, (*impact.usual_harms, *impact.harms))


def impact_of(plan: Plan, evidence: Evidence, calm: Calm | None = None) -> Impact:
    """The harms of a run, except its failed checks and its doubles, which `checks_and_doubles.py` adds."""
    evidence = _without_start_outages(evidence)
    usual = undisturbed(with_users_of(evidence.facts, calm.evidence) if calm else evidence)

    impact = Impact()
    if evidence.facts.span.length_ns > 0 and (calm or evidence.facts.faults or _may_have_harm(evidence)):
        from splitbrain.experiments.results.impact.request_harms import harms_of_requests  # lazy: a plain run has none

        impact = harms_of_requests(plan, evidence, usual, calm.evidence if calm else None)
    if calm:
        impact = replace(impact, usual_harms=calm.harms)
    impact = _with_losses(impact, evidence.facts, has_calm=calm is not None)
    impact = _with_facts(impact, evidence, usual, calm)
    if not evidence.requests.lag_ns.any():
        return impact

    from splitbrain.experiments.results.impact import machine_lag  # lazy: the simulator has no lag

    impact = machine_lag.with_lateness(impact, evidence)
    best_waits_ms = dict(_median_waits_ms(machine_lag.without_lag(usual)))
    lagging = []  # the groups whose median wait the lag leaves open
    for group, wait_ms in impact.usual_waits_ms:
        if LagRange("latency_p50_ms", wait_ms, best_waits_ms[group], bool(impact.machine_late)).bound:
            lagging.append(group)
    return replace(impact, lagging_users=tuple(lagging))


def _may_have_harm(evidence: Evidence) -> bool:
    """False if the cell of a run without faults can state no harm, since all got a right answer without delay."""
    requests = requests_as_due(evidence).during(evidence.facts.span)
    if (requests.failed + requests.refused + requests.stale + requests.late).any():
        return True
    if requests.due.sum() <= 1 and not evidence.facts.closed_loops:  # one answer is its own median, and no outage
        return False
    is_early = requests.due_ns < first_answer_ns(evidence)  # the usual waits leave these out, so they may stand out
    return bool((is_early | (requests.waits_ns >= STALL_NS)).any())


def _with_losses(impact: Impact, facts: Facts, *, has_calm: bool) -> Impact:
    """Adds the run's lost writes to the harms or to the usual harms, and sorts both, the worst first."""
    losses = facts.losses or ()
    harms = list(impact.harms)
    if facts.faults or has_calm:
        usual_losses = [loss for loss in losses if _is_usual_loss(loss, impact.usual_harms)]
        harms += [loss for loss in losses if loss not in usual_losses]
        # The run's own losses take the place of the calm run's.
        usual_harms = [harm for harm in impact.usual_harms if harm.kind != "lost"] + usual_losses
    else:
        usual_harms = [*impact.usual_harms, *losses]
    return replace(impact, harms=worst_first(harms), usual_harms=worst_first(usual_harms))


def _with_facts(impact: Impact, evidence: Evidence, usual: Evidence, calm: Calm | None) -> Impact:
    """Adds what the views need beside the harms, such as the users, the rows of the table, and the usual waits."""
    facts = evidence.facts
    usual_exits = {_exit_kind(ended) for ended in calm.evidence.facts.exits} if calm else set()
    return replace(
        impact,
        users=facts.users,
        outages=facts.outages,
        usual_waits_ms=tuple(_median_waits_ms(usual)),
        usual_throughputs_ops_s=dict(_throughputs_ops_s(usual)),
        rows=tuple(facts.turns.rows()) if facts.faults else (),
        disturbed_from_ms=None if facts.disturbed_ns is None else facts.disturbed_ns / 1e6,
        has_all_writes=facts.losses == (),  # None would mean that the run's reads can't tell
        checks_losses=facts.checks_losses,
        keeps_last_write=facts.keeps_last_write,
        proven_remnants=facts.proven_remnants,
        is_against_calm=calm is not None,
        exits=tuple(ended for ended in facts.exits if _exit_kind(ended) not in usual_exits),
        first_start_losses=facts.first_start_losses,
        version=VERSION,
    )


def _without_start_outages(evidence: Evidence) -> Evidence:
    """The evidence without the outages that ended by the cluster's first answer, unless a fault came before that."""
    started_ns, disturbed_ns = first_answer_ns(evidence), evidence.facts.disturbed_ns
    if disturbed_ns is not None and disturbed_ns < started_ns:
        started_ns = 0
    outages = []
    for outage in evidence.facts.outages:
        _, end_ms = outage.spans_ms[-1]
        if end_ms * 1e6 > started_ns:
            outages.append(outage)
    return Evidence(replace(evidence.facts, outages=tuple(outages)), evidence.requests)


def _median_waits_ms(usual: Evidence) -> Iterator[tuple[UserGroup, float]]:
    """Each group of users that got an answer, with its median wait."""
    for index, group in enumerate(usual.facts.users):
        answers = usual.requests.where(np.flatnonzero((usual.requests.users == index) & (usual.requests.answered > 0)))
        if len(answers.sizes):
            yield group, weighted_percentile(answers.waits_ns, answers.sizes, 500) / 1e6


def _throughputs_ops_s(usual: Evidence) -> Iterator[tuple[str, float]]:
    """The name of each closed loop that got an answer, with its throughput."""
    for users in filter(usual.facts.is_closed, usual.facts.workloads()):
        indexes = usual.requests.of(users)
        sent = usual.requests.where(indexes)
        if sent.answered.any():
            served = int((sent.answered - usual.refusals()[indexes]).sum())
            sending_ns = int(sent.ended_ns.max() - sent.due_ns[0]) + usual.facts.step_ns
            yield usual.facts.users[min(users)].workload, served * SECOND / sending_ns


def _is_usual_loss(loss: Harm, usual_harms: Sequence[Harm]) -> bool:
    """Whether the calm run lost about as many items of the same kind."""
    alike = (usual for usual in usual_harms if _loss_kind(usual) == _loss_kind(loss))
    return any(is_about_as_many(loss.count, usual.count) for usual in alike)


def _loss_kind(harm: Harm) -> tuple[str, str, bool, bool]:
    """A key that is equal for losses whose counts can be compared."""
    return harm.kind, harm.item, harm.is_unknown, harm.is_overwritten


def _exit_kind(ended: Exit) -> tuple[str, int, bool]:
    """A key that is equal if a server's process ended in the same way. An exit of the calm run is no news."""
    return ended.server, ended.status, ended.is_before_run
