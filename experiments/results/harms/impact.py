"""The *impact* of a run: all its harms, measured against the same design without faults.

That baseline is the design's *calm run*, which has no faults, or else the run's own time before its first fault.
Each measured request is in one of three periods, whose harms are kept apart:

- *start*: it waited for the cluster's first answer, as during the first election.
- *usual*: it ended before the first fault, and there is no calm run. If there is one, its harms are the usual ones.
- *disturbed*: any other. What is worse here than in the baseline is blamed on the faults.
"""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import percentiles
from splitbrain.experiments.results.harms.baseline import Baseline, baseline_of, first_answer_ns
from splitbrain.experiments.results.harms.evidence.classes import classify
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts, Mask
from splitbrain.experiments.results.harms.measure.severity import is_about_as_many, worst_first
from splitbrain.experiments.results.store.harms import VERSION, Exit, Harm, HarmSums, Impact, StepRow
from splitbrain.experiments.results.store.timeline import UserGroup


class Calm(NamedTuple):
    """A run without faults, against which others are measured."""

    evidence: Evidence
    harms: tuple[Harm, ...]  # all that is wrong in it
    sums: tuple[Harm, ...]  # its harms of each kind, measured as one


class _Periods(NamedTuple):
    """For each period, which requests are in it."""

    is_start: Mask
    is_usual: Mask
    is_disturbed: Mask


def calm_of(evidence: Evidence) -> Calm:
    """Measures a run without faults once, so that many others can be measured against it."""
    impact = impact_of(evidence)
    return Calm(evidence, (*impact.usual_harms, *impact.harms), impact.all_sums)


def impact_of(evidence: Evidence, calm: Calm | None = None) -> Impact:
    """The harms of a run, except its failed checks and its doubles, which `checks_and_doubles.py` adds."""
    evidence = _without_start_outages(evidence)
    baseline = baseline_of(evidence, calm.evidence if calm else None)
    impact = _harms_of_requests(evidence, baseline, calm)
    impact = _with_losses(impact, evidence.facts, has_calm=calm is not None)
    impact = _with_facts(impact, evidence, baseline, calm)
    if not evidence.requests.lag_ns.any():
        return impact
    return _with_lag(impact, evidence, baseline)


def _with_lag(impact: Impact, evidence: Evidence, baseline: Baseline) -> Impact:
    """Adds when the machine kept the run's hosts waiting, and for which users that lag is most of their usual wait."""
    from splitbrain.experiments.results.harms.search import machine_lag  # lazy: only hosts on Ray lag

    best_waits_ms = dict(_median_waits_ms(machine_lag.without_lag(baseline.usual)))
    impact = machine_lag.with_lateness(impact, evidence)
    lagging = machine_lag.lagging_users(impact.usual_waits_ms, best_waits_ms, is_late=bool(impact.machine_late))
    return replace(impact, lagging_users=lagging)


def _harms_of_requests(evidence: Evidence, baseline: Baseline, calm: Calm | None) -> Impact:
    """Searches each of the three periods, and gathers their harms in one impact."""
    periods = _periods(evidence, has_calm=calm is not None)
    if calm:
        usual = Impact(usual_harms=calm.harms, sums=HarmSums(usual=calm.sums))
    else:
        usual = _undisturbed_harms(evidence, baseline, periods.is_usual)
    start = _undisturbed_harms(evidence, baseline, periods.is_start)
    disturbed = Impact()
    if evidence.facts.faults or calm:
        from splitbrain.experiments.results.harms.periods import disturbed_harms  # lazy: only runs with faults need it

        disturbed = disturbed_harms(evidence, baseline, periods.is_disturbed)
    return replace(
        disturbed,
        usual_harms=usual.usual_harms,
        start_harms=worst_first(_never_throughout(start.usual_harms)),
        sums=replace(disturbed.sums, start=_never_throughout(start.sums.usual), usual=usual.sums.usual),
        machine_late=(*start.machine_late, *usual.machine_late, *disturbed.machine_late),
    )


def _periods(evidence: Evidence, *, has_calm: bool) -> _Periods:
    measured, due_ns = evidence.facts.span, evidence.requests.due_ns
    is_measured = (measured.begin_ns <= due_ns) & (due_ns < measured.end_ns)
    is_start = is_measured & _is_of_start(evidence)
    is_after_start = is_measured & ~is_start
    is_usual = np.zeros_like(is_measured) if has_calm else is_after_start & evidence.ended_undisturbed()
    return _Periods(is_start, is_usual, is_disturbed=is_after_start & ~is_usual)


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


def _with_facts(impact: Impact, evidence: Evidence, baseline: Baseline, calm: Calm | None) -> Impact:
    """Adds what the views need beside the harms, such as the users, the rows of the table, and the usual waits."""
    facts = evidence.facts
    usual_exits = {_exit_kind(ended) for ended in calm.evidence.facts.exits} if calm else set()
    return replace(
        impact,
        users=facts.users,
        outages=facts.outages,
        usual_waits_ms=tuple(_median_waits_ms(baseline.usual)),
        usual_throughputs_ops_s=_throughputs_ops_s(baseline.usual) if facts.closed_loops else {},
        rows=tuple(_step_rows(facts)) if facts.faults else (),
        disturbed_from_ms=None if facts.disturbed_ns is None else facts.disturbed_ns / 1e6,
        has_all_writes=facts.losses == (),  # None would mean that the run's reads can't tell
        checks_losses=facts.checks_losses or facts.losses is not None,
        keeps_last_write=facts.keeps_last_write,
        proven_remnants=facts.proven_remnants,
        is_against_calm=calm is not None,
        exits=tuple(ended for ended in facts.exits if _exit_kind(ended) not in usual_exits),
        first_start_losses=facts.first_start_losses,
        version=VERSION,
    )


def _step_rows(facts: Facts) -> Iterator[StepRow]:
    """The rows of the run's table. A row has no requests if all workloads paused while its faults were in force."""
    workloads = {group.workload for group in facts.users}
    for number, row in enumerate(facts.turns.rows(), 1):
        faults = facts.turns.faults_of(number)
        are_all_idle = all(_is_idle(facts, workload, fault.span) for workload, fault in product(workloads, faults))
        yield replace(row, has_requests=not workloads or not are_all_idle)


def _is_idle(facts: Facts, workload: str, span: Span) -> bool:
    """Whether a span has a length, and lies within one of a workload's phases without requests."""
    pauses = facts.idle_spans.get(workload, ())
    return any(pause.begin_ns <= span.begin_ns < span.end_ns <= pause.end_ns for pause in pauses)


def _never_throughout(harms: Sequence[Harm]) -> tuple[Harm, ...]:
    """The harms of the start, marked so that views give their lengths: they fill the start, but not the run."""
    return tuple(replace(harm, is_throughout=False) for harm in harms)


def _undisturbed_harms(evidence: Evidence, baseline: Baseline, is_searched: Mask) -> Impact:
    """What is wrong with some requests that no fault met, as the `usual_harms` of an impact."""
    is_fine = classify(evidence).fine == evidence.requests.sizes
    if is_fine[is_searched].all():
        return Impact()
    from splitbrain.experiments.results.harms.periods import undisturbed_harms  # lazy: most calm runs have no harm

    return undisturbed_harms(evidence, baseline, is_searched)


def _has_started_undisturbed(evidence: Evidence) -> bool:
    """Whether the cluster gave its first answer before any fault or change of load."""
    return evidence.facts.disturbed_ns is None or first_answer_ns(evidence) <= evidence.facts.disturbed_ns


def _is_of_start(evidence: Evidence) -> Mask:
    """Which requests waited for the cluster's first answer, and for no fault."""
    is_early = evidence.requests.due_ns < first_answer_ns(evidence)
    # A slow start explains no stale read and no refusal.
    has_no_wrong_answer = evidence.requests.stale + evidence.refusals() == 0
    # If the first answer came before any fault, a request that was still open at the fault counts as of the start.
    met_no_fault = evidence.ended_undisturbed() | _has_started_undisturbed(evidence)
    return np.asarray(is_early & has_no_wrong_answer & met_no_fault)


def _without_start_outages(evidence: Evidence) -> Evidence:
    """The evidence without the outages that ended by the cluster's first answer, unless a fault came before that."""
    started_ns = first_answer_ns(evidence) if _has_started_undisturbed(evidence) else 0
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
            yield group, percentiles(answers.waits_ns / 1e6, answers.sizes.astype(np.int32), 50)[0]


def _throughputs_ops_s(usual: Evidence) -> dict[str, float]:
    """The throughput of each closed loop, by the name of its workload."""
    from splitbrain.experiments.results.harms.search.throughput import Throughput  # lazy: few runs have a closed loop

    throughput = Throughput(usual)
    by_workload = {}
    for users in usual.facts.workloads():
        if not usual.facts.is_closed(users):
            continue
        rate_ops_s = throughput.overall_ops_s(users)
        if rate_ops_s is not None:
            workload = usual.facts.users[min(users)].workload
            by_workload[workload] = rate_ops_s
    return by_workload


def _is_usual_loss(loss: Harm, usual_harms: Sequence[Harm]) -> bool:
    """Whether the calm run lost about as many items of the same kind."""
    for usual in usual_harms:
        if _loss_kind(usual) == _loss_kind(loss) and is_about_as_many(loss.count, usual.count):
            return True
    return False


def _loss_kind(harm: Harm) -> tuple[str, str, bool, bool]:
    """A key that is equal for losses whose counts can be compared."""
    return harm.kind, harm.item, harm.is_unknown, harm.is_overwritten


def _exit_kind(ended: Exit) -> tuple[str, int, bool]:
    """A key that is equal if a server's process ended in the same way. An exit of the calm run is no news."""
    return ended.server, ended.status, ended.is_before_run
