"""Finds runs that are compared although their faults differ: in their steps, their times, or in what was injected.

*Partners* are two runs, one of each side, that are compared with each other. The faults of a scenario grow with the
timeouts of its designs, so a change of a setting may change them too.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import Step, every_step
from splitbrain.experiments.compare.comparison import CHANGES, AnomalyRow, Comparison, MetricRow
from splitbrain.experiments.compare.sides.pairing import Matched, matrix_point_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import StepRecord

PLACE_SETTINGS = ("nodes", "region", "isolate", "between")  # the settings of faults that a scenario's place fills in
_TIMES = tuple(name for name in Step.__struct_fields__ if name.endswith("_ns"))


def has_equal_faults(matched: Matched) -> bool:
    """Whether all partners have the same schedule. Each design has its own nodes at a scenario's place."""
    return all(_comparable_steps(a.plan, b.plan) == _comparable_steps(b.plan, a.plan) for a, b in partners(matched))


def spared_steps(runs: Sequence[StoredRun], others: Sequence[StoredRun]) -> list[StepRecord]:
    """The steps that some runs were *spared*: they left them untested, and more often than the others did.

    A step is untested if its fault was not injected, or in vain. Missing injections count by fault and per run: 2 in
    2 runs are more than 3 in 4 runs.
    """
    missing, missing_in_others = _missing_injections(runs), _missing_injections(others)
    spared = []
    for step in _untested(runs):
        if missing[step.fault] * len(others) > missing_in_others[step.fault] * len(runs):
            spared.append(step)
    return spared


def _untested(runs: Sequence[StoredRun]) -> Iterator[StepRecord]:
    for run in runs:
        if run.summary:
            yield from run.summary.untested_steps


def _missing_injections(runs: Sequence[StoredRun]) -> Counter[str]:
    """By fault, the injections that are missing. A step that was injected in vain counts once."""
    counts: Counter[str] = Counter()
    for step in _untested(runs):
        counts[step.fault] += max(1, step.written - step.injected)
    return counts


def has_unequal_times(matched: Matched) -> bool:
    """Whether a scenario's faults have other times on each side. Without scenarios, that is what the user compares."""
    for run, partner in partners(matched):
        scenario, other = run.plan.scenario, partner.plan.scenario
        if scenario and other and scenario.name == other.name and _times(run.plan) != _times(partner.plan):
            return True
    return False


def without_whole_runs(part: Comparison, letters: Collection[str]) -> Comparison:
    """The part in which the metrics and expectations of the sides with these letters don't enter the verdict.

    They describe whole runs, and can't be cut to the shorter fault. Checks still count, and so do anomalies that only
    one side has.
    """
    metrics = []
    for row in part.metrics:
        keeps_vote = row.of not in letters or (metric_definition(row.name).is_anomaly and not _occurs_on_both(row))
        metrics.append(row if keeps_vote else replace(row, votes=False))
    anomalies = []
    for anomaly, row in part.anomalies:
        keeps_vote = row.of not in letters or not _occurs_on_both(row)
        anomalies.append(AnomalyRow(anomaly, row if keeps_vote else replace(row, votes=False)))
    judged = []
    for result in part.judged:
        is_in_doubt = result.of in letters and result.kind == "expect" and result.word in CHANGES
        judged.append(replace(result, word="unknown", note="may be due to unequal faults") if is_in_doubt else result)
    return replace(part, metrics=tuple(metrics), anomalies=tuple(anomalies), judged=tuple(judged))


def _occurs_on_both(row: MetricRow) -> bool:
    """Whether a metric is above 0 in some run of each side."""
    return all(spread and spread.high for spread in (row.spread_a, row.spread_b))


def partners(matched: Matched) -> Iterator[tuple[StoredRun, StoredRun]]:
    """Each run of the baseline with each run of the other side at its matrix point, and of its seed if paired."""

    def key(run: StoredRun) -> object:
        seed = run.plan.seed if matched.paired else None
        return matrix_point_of(run, matched.shared).shared, seed

    baseline: dict[object, list[StoredRun]] = {}
    for run in matched.a:
        baseline.setdefault(key(run), []).append(run)
    for run in matched.b:
        for baseline_run in baseline.get(key(run), ()):
            yield baseline_run, run


def _times(plan: Plan) -> list[int | None]:
    times_ns = []
    for step in every_step(plan.chaos):
        times_ns += [getattr(step, name) for name in _TIMES]
    return times_ns


class _BareStep(NamedTuple):
    """A step without its name and its inner steps, which `every_step` lists by themselves."""

    step: Step
    inner_counts: tuple[int, int, int]  # of its `sequence`, `together` and `one_of`


def _comparable_steps(plan: Plan, partner: Plan) -> list[_BareStep]:
    """A plan's steps, without what may differ from a partner that has the same faults."""
    ignored = PLACE_SETTINGS if _has_place(plan) or _has_place(partner) else ()
    servers = min(len(plan.cluster.regions), len(partner.cluster.regions))  # `max_affected: all` is stored as a number
    bare_steps = []
    for step in every_step(plan.chaos):
        settings = {name: value for name, value in _settings(step).items() if name not in ignored}
        max_affected = min(step.max_affected, servers) if step.max_affected else step.max_affected
        bare = replace(
            step, settings=settings, max_affected=max_affected, label="", key="", sequence=(), together=(), one_of=()
        )
        bare_steps.append(_BareStep(bare, (len(step.sequence), len(step.together), len(step.one_of))))
    return bare_steps


def _has_place(plan: Plan) -> bool:
    return bool(plan.scenario and plan.scenario.place)


def _settings(step: Step) -> Mapping[str, Any]:
    """The settings of a step's fault, with the defaults of those that its release did not have yet."""
    settings: Mapping[str, Any] = step.settings
    if step.fault and (kind := FAULTS.get(step.fault)):
        with suppress(msgspec.ValidationError):
            settings = msgspec.structs.asdict(msgspec.convert(settings, kind, strict=False))
    return settings
