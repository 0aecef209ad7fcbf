"""The harms of a run, measured against the same design without the fault: its calm run, or else the time before."""

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.harms.baseline import Baseline, baseline_of, first_answer_ns
from splitbrain.experiments.harms.classes import classify
from splitbrain.experiments.harms.evidence import Evidence, Mask
from splitbrain.experiments.harms.severity import is_about_as_many, worst_first
from splitbrain.experiments.harms.throughput import Throughput
from splitbrain.experiments.recording.span import Span
from splitbrain.experiments.store.harms import VERSION, Exit, Harm, HarmSums, Impact, StepRow
from splitbrain.experiments.store.timeline import UserGroup
from splitbrain.experiments.users.requests import percentiles


class Calm(NamedTuple):
    """A run without faults, against which others are measured."""

    evidence: Evidence
    harms: tuple[Harm, ...]  # all that is wrong in it
    sums: tuple[Harm, ...]


def calm_of(run: Evidence) -> Calm:
    impact = impact_of(run)
    return Calm(run, (*impact.usual_harms, *impact.harms), impact.all_sums)


def impact_of(run: Evidence, calm: Calm | None = None) -> Impact:
    """The harms of a run, except its checks."""
    run, is_start = _without_start_outages(run), _is_of_start(run)
    facts, baseline = run.facts, baseline_of(run, calm.evidence if calm else None)
    is_measured = (facts.span.begin_ns <= run.rows.due_ns) & (run.rows.due_ns < facts.span.end_ns)
    is_usual = is_measured & ~is_start & run.ended_undisturbed() & (calm is None)
    is_disturbed = is_measured & ~is_start & ~is_usual
    losses: list[Harm] = []
    added = Impact()
    if calm:
        usual = Impact(usual_harms=calm.harms, sums=HarmSums(usual=calm.sums))
    else:
        usual = _undisturbed_harms(run, baseline, is_usual)
    usual_harms = list(usual.usual_harms)
    start = _undisturbed_harms(run, baseline, is_measured & is_start)
    if facts.faults or calm:
        from splitbrain.experiments.harms.periods import disturbed_harms  # lazy: only runs with faults need it

        added = disturbed_harms(run, baseline, is_disturbed)
        usual_losses = [one for one in facts.losses or () if _is_usual_loss(one, usual_harms)]
        losses += (one for one in facts.losses or () if one not in usual_losses)
        usual_harms = [*(one for one in usual_harms if one.kind != "lost"), *usual_losses]
    else:
        usual_harms += facts.losses or ()
    usual_exits = set(map(_exit_kind, calm.evidence.facts.exits if calm else ()))
    impact = replace(
        added,
        users=facts.users,
        harms=worst_first((*added.harms, *losses)),
        outages=facts.outages,
        usual_harms=worst_first(usual_harms),
        usual_waits_ms=tuple(_median_waits_ms(baseline.usual)),
        usual_throughputs_ops_s=_throughputs_ops_s(baseline.usual) if facts.closed_loops else {},
        rows=tuple(_step_rows(run)) if facts.faults else (),
        disturbed_from_ms=None if facts.disturbed_ns is None else facts.disturbed_ns / 1e6,
        has_all_writes=facts.losses == (),
        checks_losses=facts.checks_losses or facts.losses is not None,
        proven_remnants=facts.proven_remnants,
        is_against_calm=calm is not None,
        exits=tuple(one for one in facts.exits if _exit_kind(one) not in usual_exits),
        first_start_losses=facts.first_start_losses,
        start_harms=worst_first(_with_lengths(start.usual_harms)),
        sums=replace(added.sums, start=_with_lengths(start.sums.usual), usual=usual.sums.usual),
        machine_late=(*start.machine_late, *usual.machine_late, *added.machine_late),
        version=VERSION,
    )
    if not run.rows.lag_ns.any():
        return impact
    from splitbrain.experiments.harms.machine_lag import with_lateness  # lazy: only hosts on Ray lag

    return with_lateness(impact, run)


def _step_rows(run: Evidence) -> Iterator[StepRow]:
    facts = run.facts

    def is_idle(workload: str, time: Span) -> bool:
        pauses = facts.idle_spans.get(workload, ())
        return any(pause.begin_ns <= time.begin_ns < time.end_ns <= pause.end_ns for pause in pauses)

    workloads = {group.workload for group in facts.users}
    for number, row in enumerate(facts.turns.rows(), 1):
        times = (fault.span for fault in facts.turns.faults_of(number))
        is_unseen = bool(workloads) and all(is_idle(workload, time) for workload, time in product(workloads, times))
        yield replace(row, has_requests=not is_unseen)


def _with_lengths(harms: Sequence[Harm]) -> tuple[Harm, ...]:
    return tuple(replace(harm, is_throughout=False) for harm in harms)


def _undisturbed_harms(run: Evidence, baseline: Baseline, is_searched: Mask) -> Impact:
    if (classify(run).fine == run.rows.sizes)[is_searched].all():
        return Impact()
    from splitbrain.experiments.harms.periods import undisturbed_harms  # lazy: most runs without faults have no harm

    return undisturbed_harms(run, baseline, is_searched)


def _has_started_undisturbed(run: Evidence) -> bool:
    return run.facts.disturbed_ns is None or first_answer_ns(run) <= run.facts.disturbed_ns


def _is_of_start(run: Evidence) -> Mask:
    """The rows that waited for the cluster's first answer, and for no fault. A start explains no wrong answer."""
    is_early = (run.rows.due_ns < first_answer_ns(run)) & (run.rows.stale + run.refusals() == 0)
    return np.asarray(is_early & (run.ended_undisturbed() | _has_started_undisturbed(run)))


def _without_start_outages(run: Evidence) -> Evidence:
    started_ns = first_answer_ns(run) if _has_started_undisturbed(run) else 0
    outages = tuple(outage for outage in run.facts.outages if outage.spans_ms[-1][1] * 1e6 > started_ns)
    return Evidence(replace(run.facts, outages=outages), run.rows)


def _median_waits_ms(usual: Evidence) -> Iterator[tuple[UserGroup, float]]:
    for index, group in enumerate(usual.facts.users):
        answers = usual.rows.where(np.flatnonzero((usual.rows.users == index) & (usual.rows.answered > 0)))
        if len(answers.sizes):
            yield group, percentiles(answers.waits_ns / 1e6, answers.sizes.astype(np.int32), 50)[0]


def _throughputs_ops_s(usual: Evidence) -> dict[str, float]:
    facts, throughput = usual.facts, Throughput(usual)
    rates = ((users, throughput.overall_ops_s(users)) for users in facts.workloads() if facts.is_closed(users))
    return {facts.users[min(users)].workload: rate for users, rate in rates if rate is not None}


def _is_usual_loss(loss: Harm, usual_harms: Sequence[Harm]) -> bool:
    """Whether the calm run lost about as many."""
    for usual in usual_harms:
        if _loss_kind(usual) == _loss_kind(loss) and is_about_as_many(loss.count, usual.count):
            return True
    return False


def _loss_kind(harm: Harm) -> tuple[str, str, bool, bool]:
    return harm.kind, harm.item, harm.is_unknown, harm.is_overwritten


def _exit_kind(ended: Exit) -> tuple[str, int, bool]:
    return ended.server, ended.status, ended.is_before_run
