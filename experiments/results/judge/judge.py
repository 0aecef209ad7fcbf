"""Judges a run: its checkers, its metrics, its expectations, and whether it passes. A *line* is an expectation."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from types import MappingProxyType

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.scenarios import design_of, scenario_of
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.checkers.own.errors import check_errors, metric_errors
from splitbrain.experiments.measure.checkers.verdict import NO_FINAL_PHASE, Verdict
from splitbrain.experiments.measure.expect.judgement import WORST_FIRST
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import SERVICE, measure_with_reasons, storable
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.measure.metrics.phases import why_no_phase
from splitbrain.experiments.measure.metrics.reading import why_only_a_bound
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import ordinary_operations
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.results.judge.lost_clients import lost_clients, lost_clients_verdict
from splitbrain.experiments.results.judge.schedule import schedule_verdict, stop_of
from splitbrain.experiments.results.judge.successes import success_verdict
from splitbrain.experiments.results.judge.unanswered_limits import why_unanswered
from splitbrain.experiments.results.judge.untested import clauses_of, gaps_of, gaps_without_checks, steps_left_out
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.results.store.lag import LagRange, as_group_run, lag_in
from splitbrain.experiments.results.store.summary import (
    SCHEDULE,
    Anomaly,
    Expected,
    GroupExpected,
    LostClient,
    Stop,
    Summary,
    why_partial,
)

CLIENTS = "clients"
"""The name of an extra verdict, added when clients were lost, had no success, or learned or preloaded too little."""
PRIVATE_STATE = "private-state"
"""The name of an extra verdict, added when servers on Ray shared state without which the simulator fails them."""


class Judged(msgspec.Struct, frozen=True, kw_only=True):
    """The results of a run's checks, with its metrics and expectations."""

    verdicts: dict[str, Verdict]
    metrics: dict[str, float]  # those that the run has
    expect: tuple[Expected, ...]
    ok: bool
    notes: tuple[str, ...] = ()  # what limits the meaning of the verdicts
    no_value: dict[str, str] = {}  # metrics whose assumptions don't hold in the run, each with the reason
    stored: tuple[str, ...] = ()  # the verdicts that were taken from the run's folder instead of judged again
    untested: tuple[str, ...] = ()  # what the checks that passed had no chance to find
    anomalies: dict[str, Anomaly] = {}  # by failed check; only of a stored run that is checked again
    lost_clients: tuple[LostClient, ...] = ()
    stopped: Stop | None = None


def judge_run(
    plan: Plan,
    recording: Recording,
    *,
    too_small: bool = False,
    known: Mapping[str, Verdict] = MappingProxyType({}),
    with_metrics: bool = True,
    impact_of: Callable[[Mapping[str, float]], Impact] = lambda _: Impact(),
) -> Judged:
    """Judge a recording by its plan. On a machine that was too small, metrics of performance count as ranges.

    A checker that an expectation names runs even if `check` doesn't list it, and is judged by that expectation alone;
    every other one must find the run valid. If a step was not tested, or an operator's command was not
    carried out, the run did not test what it should. Then `schedule` is unknown, unless the file allows that.
    If no request succeeded, `clients` is unknown. In a run that lost clients or that `stop_when` ended, one of the two
    is unknown, and so is every expectation that would pass.

    Args:
        known: verdicts of checkers that have judged already.
        with_metrics: False: measure only if an expectation names a metric. Measuring takes longer than a short run.
        impact_of: gives the run's impact for its metrics. Only with `too_small` is it needed, for the lag.
    """
    # Lazy: showing results needs no checker.
    from splitbrain.experiments.results.judge.verdicts import needs_own_model, stored_verdict, verdicts_of

    named = named_checkers(plan)
    names = dict.fromkeys((*plan.check, *named))
    views = by_service(recording)
    stored = {name: stored_verdict(name, recording) for name in names if needs_own_model(name, recording, views)}
    given = {**stored, **known}
    computed = verdicts_of([name for name in names if name not in given], recording, views)
    verdicts = {name: given[name] if name in given else computed[name] for name in names}
    if recording.final is None:
        verdicts = {name: _without_final_reads(name, verdict) for name, verdict in verdicts.items()}
    if (unmet := schedule_verdict(recording, plan)) is not None:
        verdicts[SCHEDULE] = unmet
    lost, stop = lost_clients(recording), stop_of(plan, recording)
    if (unanswered := _clients_verdict(plan, recording, lost)) is not None:
        verdicts[CLIENTS] = unanswered
    needs_metrics = with_metrics or any(expect.parse(line).references for line in plan.expect)
    measured, no_value = measure_with_reasons(recording, views) if needs_metrics else ({}, {})
    metrics = storable(measured)
    without_lag = lag_in(impact_of(metrics), metrics, too_small=True).best_values() if too_small and plan.expect else {}
    run = expect.GroupRun(None, (), measured, verdicts, without_lag=without_lag)
    reasons = _why_unusable(run, _why_missing(plan.expect, measured, no_value))
    expected = tuple(_unless_partial(judged_line(line, run, reasons), why_partial(lost, stop)) for line in plan.expect)
    unnamed = [verdict for name, verdict in verdicts.items() if name not in named]
    is_met = all(line.holds is True for line in expected) and all(verdict.valid is True for verdict in unnamed)
    judged = Judged(
        verdicts=verdicts,
        metrics=metrics,
        expect=expected,
        ok=is_met and not check_errors(verdicts) and not metric_errors(no_value),
        notes=(*_client_notes(plan, recording), *filter(None, _notes(recording, measured, expected))),
        no_value=no_value,
        untested=_untested(plan, recording, verdicts),
        lost_clients=lost,
        stopped=stop,
    )
    judged = with_stored(judged, plan.own_checks, "it is in a Python file that the run names", recording)
    return with_stored(judged, stored, "its model is in a Python file that the run names", recording)


def _without_final_reads(check: str, verdict: Verdict) -> Verdict:
    """A verdict on a run without a final phase, as when a stored run gets a further check. It may hide any loss."""
    from splitbrain.experiments.measure.checkers.table import needs_final_reads  # lazy: views need no checker

    if verdict.valid is True and needs_final_reads(check):
        return Verdict(valid="unknown", checked=verdict.checked, method=verdict.method, reason=NO_FINAL_PHASE)
    return verdict


def _clients_verdict(plan: Plan, recording: Recording, lost: Sequence[LostClient]) -> Verdict | None:
    """Unknown if the clients left too little to judge; else None."""
    if lost:
        return lost_clients_verdict(lost, recording.topology)
    if kind_of(plan).checks_clients:
        from splitbrain.experiments.results.judge.real_clients import clients_verdict  # lazy: few systems need it

        over_http = [service.name for service in plan.parts if isinstance(service.system.settings.get("client"), dict)]
        if verdict := clients_verdict(recording, over_http):
            return verdict
    if any(workload.settings.get("preload") for workload in plan.workloads):
        from splitbrain.experiments.results.judge.preload import preload_verdict  # lazy: few workloads preload keys

        if verdict := preload_verdict(plan, recording):
            return verdict
    return success_verdict(plan, recording)


def _notes(recording: Recording, metrics: Mapping[str, float | None], expected: Sequence[Expected]) -> Iterator[str]:
    """What limits the meaning of the verdicts; some are empty. The imports are lazy, since few commands need them."""
    from splitbrain.experiments.measure.checkers import one_client

    yield from one_client.notes_on(ordinary_operations(recording))
    if recording.final:
        from splitbrain.experiments.results.judge.failed_final_reads import failed_final_reads_note

        yield failed_final_reads_note(recording)
    yield clients_ran_out(metrics)
    if failed := [line.text for line in expected if line.holds is False]:
        from splitbrain.experiments.results.judge.first_election import warm_up_notes

        yield from warm_up_notes(failed, recording, metrics)


def _client_notes(plan: Plan, recording: Recording) -> tuple[str, ...]:
    """The notes that name what the `client` of a real server lacks."""
    if not kind_of(plan).has_containers:
        return ()
    from splitbrain.experiments.results.judge.client_advice import redirect_notes  # lazy: few runs have real servers

    return redirect_notes(plan, recording)


def with_verdicts(judged: Judged, verdicts: Mapping[str, Verdict]) -> Judged:
    """Add verdicts that come from other runs than the one that was judged."""
    is_ok = judged.ok and all(verdict.valid is True for verdict in verdicts.values())
    return msgspec.structs.replace(judged, verdicts={**judged.verdicts, **verdicts}, ok=is_ok)


def _untested(plan: Plan, recording: Recording, verdicts: Mapping[str, Verdict]) -> tuple[str, ...]:
    """What a run left untested; nothing if a check failed, since a failure needs no such warning."""
    results = {verdict.valid for verdict in verdicts.values()}
    if False in results:
        return ()
    gaps = gaps_of(plan, recording) if True in results else {}
    if not verdicts:
        gaps = gaps_without_checks(plan, recording)
    clauses: Iterable[str] = clauses_of(gaps)
    if kind_of(plan).has_containers:
        from splitbrain.experiments.results.judge.untested_servers import with_count  # lazy: for servers

        clauses = (with_count(clause, recording) for clause in clauses)
    return (*clauses, *steps_left_out([plan]))


def with_stored(judged: Judged, names: Iterable[str], reason: str, recording: Recording) -> Judged:
    """Mark these verdicts as the stored ones, with a note that gives the reason."""
    names = [name for name in names if name in (recording.stored_verdicts or ())]
    notes = [f"{name}: the stored result, since {reason}; --trust executes the code and checks again" for name in names]
    return msgspec.structs.replace(judged, stored=(*judged.stored, *names), notes=(*judged.notes, *notes))


def named_checkers(plan: Plan) -> tuple[str, ...]:
    """The checkers that the plan's expectations name, in their order."""
    excused = plan.scenario.may_fail if plan.scenario else ()
    return tuple(dict.fromkeys((*expect.checkers_named((*plan.expect, *plan.group_expect), plan.variant), *excused)))


def _why_missing(
    lines: Iterable[str], metrics: Mapping[str, float | None], no_value: Mapping[str, str]
) -> dict[str, str]:
    """The reasons in `no_value`, and those for the metrics with labels that these lines name and the run lacks."""
    reasons = dict(no_value)
    for text in lines:
        for reference in expect.parse(text).references:
            name = reference.name + reference.labels
            of_all_users = MetricName(reference.name).with_labels(service=MetricName.parse(name).get(SERVICE))
            if metrics.get(name) is None and name not in no_value:
                reasons[name] = no_value.get(str(of_all_users)) or why_no_phase(name, metrics)
    return {name: reason for name, reason in reasons.items() if reason}


def _why_unusable(run: expect.GroupRun, no_value: Mapping[str, str]) -> dict[str, str]:
    """For each metric of a run that has no exact value, the reason, worded to follow its name."""
    reasons = {}
    for name, value in run.metrics.items():
        ends = LagRange(name, value, run.without_lag[name]) if value is not None and name in run.without_lag else None
        if why_bound := why_only_a_bound(name, run.metrics):
            is_lag = ends is not None and bool(ends.bound)
            reasons[name] = (
                "may be only scheduling delay: the machine was too small"
                if is_lag
                else f"is only a lower bound: {why_bound}"
            )
        elif ends:
            reasons[name] = f"is {ends.text}: the machine was too small to tell more"
    return reasons | {name: f"has no value: {reason}" for name, reason in no_value.items()}


def judged_line(text: str, run: expect.GroupRun, reasons: Mapping[str, str] = MappingProxyType({})) -> Expected:
    """Judge an expectation by one run. `reasons` are those of `_why_unusable`."""
    line = expect.parse(text)
    holds, value = expect.judge(line, run.metrics, run.verdicts, without_lag=run.without_lag)
    swapped = _right_side_first(line)
    right = expect.judge(swapped, run.metrics, run.verdicts)[1] if swapped else msgspec.UNSET
    reason = _reason(line, [(None, reasons)] if holds == "unknown" else ())
    reason = why_unanswered(line._replace(variants=()), [run]) or reason
    return Expected(text=text, holds=holds, value=value, reason=reason, right=right)


def _unless_partial(line: Expected, why: str) -> Expected:
    """An expectation's result, with unknown in place of a pass if the run is partial for this reason."""
    if why and line.holds is True:
        return msgspec.structs.replace(line, holds="unknown", reason=f"it is met, but by a partial run ({why})")
    return line


def _right_side_first(line: expect.Expectation) -> expect.Expectation | None:
    """A comparison with its sides exchanged, to get the value of the right one; None unless that names a metric."""
    if not isinstance(line.claim, expect.Comparison):
        return None
    left, operator, right = line.claim
    if not line._replace(claim=expect.Comparison(right, operator, right)).references:
        return None
    return line._replace(claim=expect.Comparison(right, operator, left))


def _reason(line: expect.Expectation, runs: Iterable[tuple[str | None, Mapping[str, str]]]) -> str | msgspec.UnsetType:
    """The first metric of a line that has no exact value in one of the runs, with the reason.

    Args:
        runs: the variant and the `_why_unusable` of each.
    """
    for variant, reasons in runs:
        for reference in line.references:
            name = reference.name + reference.labels
            if name in reasons and reference.variant in (None, variant):
                prefix = f"{variant}." if reference.variant else ""
                return f"{prefix}{name} {reasons[name]}"
    return msgspec.UNSET


def judge_group(runs: Sequence[tuple[Plan, Summary]]) -> tuple[GroupExpected, ...]:
    """Judge the expectations on several runs: lines that compare variants, or that must hold in a share of the runs.

    Runs are paired by seed, fabric and their point in the matrix, whatever their variant. A line about a
    variant that was not run, as with `--variant` or a plan run again by itself, is left out. Each scenario is judged
    by itself.
    """
    by_line: dict[str, dict[str, GroupExpected]] = {}
    for name, of_scenario in by_scenario(runs).items():
        present = {plan.variant for plan, _ in of_scenario}
        for text in dict.fromkeys(text for plan, _ in of_scenario for text in plan.group_expect):
            if variants_of(text) <= present:
                by_line.setdefault(text, {})[name] = _group_expected(text, of_scenario)
    return tuple(map(_over_scenarios, by_line.values()))


def by_scenario(runs: Sequence[tuple[Plan, Summary]]) -> dict[str, list[tuple[Plan, Summary]]]:
    """Runs by the name of their scenario; "" for those without one."""
    runs_by_name: dict[str, list[tuple[Plan, Summary]]] = {}
    for plan, summary in runs:
        runs_by_name.setdefault(plan.scenario.name if plan.scenario else "", []).append((plan, summary))
    return runs_by_name


def _over_scenarios(results: Mapping[str, GroupExpected]) -> GroupExpected:
    """A line's worst result in any scenario, with the names and the values of the scenarios that have it."""
    worst = min(results.values(), key=lambda result: WORST_FIRST.index(result.holds))
    if list(results) == [""]:
        return worst
    alike = {name: result for name, result in results.items() if result.holds == worst.holds}
    return msgspec.structs.replace(
        worst,
        value=[value for result in alike.values() for value in result.value or ()] or None,
        right=[value for result in alike.values() for value in result.right or ()] or msgspec.UNSET,
        scenarios=tuple(alike),
    )


def _group_expected(text: str, runs: Sequence[tuple[Plan, Summary]]) -> GroupExpected:
    group = group_runs(runs)
    line = expect.parse(text)
    holds, value, variants = expect.judge_group(line, group)
    meant = [(plan, summary) for plan, summary in runs if not variants or plan.variant in variants]
    relevant = (
        (plan.variant, _why_unusable(run, _why_missing([text], summary.metrics, summary.no_value)))
        for (plan, summary), run in zip(meant, group_runs(meant), strict=True)
    )
    reason = why_unanswered(line, group) or _reason(line, relevant if holds == "unknown" else ())
    partial = [summary.why_partial for _, summary in meant if summary.why_partial]
    if holds == "unknown" and reason is msgspec.UNSET and partial:
        reason = f"it depends on a partial run ({partial[0]})"
    right = expect.judge_group(swapped, group)[1] if (swapped := _right_side_first(line)) else msgspec.UNSET
    return GroupExpected(text=text, holds=holds, value=value, variants=variants, reason=reason, right=right)


def group_runs(runs: Sequence[tuple[Plan, Summary]]) -> list[expect.GroupRun]:
    """What expectations see of the runs of a group."""
    # Where each variant has one fabric, such as an emulated and a real one, their runs are paired across fabrics.
    by_fabric = len({(plan.variant, plan.fabric) for plan, _ in runs}) > len({plan.variant for plan, _ in runs})
    return [_group_run(plan, summary, by_fabric=by_fabric) for plan, summary in runs]


def variants_of(text: str) -> set[str | None]:
    """The variants without which a line can't be judged."""
    line = expect.parse(text)
    return {*line.variants, *(reference.variant for reference in line.references if reference.variant)}


def _group_run(plan: Plan, summary: Summary, *, by_fabric: bool) -> expect.GroupRun:
    run = as_group_run(summary, plan.variant, (plan.seed, plan.fabric if by_fabric else None))
    point = {path: str(value) for path, value in plan.matrix.items()}
    scenario = scenario_of(plan)
    return run._replace(point=point, case=(design_of(without_seed_axis(plan)), scenario and scenario.name))
