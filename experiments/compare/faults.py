"""Finds partners that ran under unequal faults, and cuts their tables of users to the time in which those agree.

The faults of a scenario grow with the timeouts of its designs, so a change of a setting may change the faults too.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import zip_longest
from typing import Any

import msgspec

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.schedule import Step, every_step
from splitbrain.experiments.compare.comparison import CHANGES, AnomalyRow, Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.periods import SAME_TIME_NS
from splitbrain.experiments.compare.sides import Matched, matrix_point_of
from splitbrain.experiments.metrics import metric_definition
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording.span import Span
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.summary import StepRecord
from splitbrain.experiments.users.table import Table

TARGETS = ("nodes", "region", "isolate", "between")  # the settings of faults that a scenario's place fills in
_TIMES = tuple(name for name in Step.__struct_fields__ if name.endswith("_ns"))


def has_equal_faults(matched: Matched) -> bool:
    """Whether all partners have the same schedule. Each design has its own nodes at a scenario's place."""
    return all(_schedule(a.plan, b.plan) == _schedule(b.plan, a.plan) for a, b in _partners(matched))


def spared_steps(runs: Sequence[StoredRun], others: Sequence[StoredRun]) -> list[StepRecord]:
    """The untested steps of some runs, of the faults that fell short more often in them than in the others."""
    here, there = _shortfalls(runs), _shortfalls(others)
    return [step for step in _untested(runs) if here[step.fault] * len(others) > there[step.fault] * len(runs)]


def _untested(runs: Sequence[StoredRun]) -> Iterator[StepRecord]:
    return (step for run in runs if run.summary for step in run.summary.untested_steps)


def _shortfalls(runs: Sequence[StoredRun]) -> Counter[str]:
    """By fault, the injections that are missing. A step that was injected in vain counts once."""
    counts: Counter[str] = Counter()
    for step in _untested(runs):
        counts[step.fault] += max(1, step.written - step.injected)
    return counts


def has_unequal_times(matched: Matched) -> bool:
    """Whether a scenario's faults have other times on each side. Without scenarios, that is what the user compares."""
    return any(
        a.scenario and b.scenario and a.scenario.name == b.scenario.name and _times(a) != _times(b)
        for a, b in ((a.plan, b.plan) for a, b in _partners(matched))
    )


def cut_to_equal_faults(sides: Iterable[Matched], tables: Mapping[str, Table]) -> dict[str, Table]:
    """The tables, by run id, with their first faults at one time, and ending where the faults of partners diverge."""
    edges = {run: _edges_ns(table) for run, table in tables.items() if table.faults}
    pairs = [(a.origin.run, b.origin.run) for matched in sides for a, b in _partners(matched)]
    shared_ns = (_agree_for_ns(edges[a], edges[b]) for a, b in pairs if a in edges and b in edges)
    length_ns = min((one for one in shared_ns if one is not None), default=None)
    begin_ns = max((own[0] for own in edges.values()), default=0)
    moved = {run: _delayed(tables[run], begin_ns - own[0]) for run, own in edges.items()}
    if length_ns is not None:
        moved = {run: _cut(table, Span(begin_ns, begin_ns + length_ns)) for run, table in moved.items()}
    return {**tables, **moved}


def without_whole_runs(part: Comparison, letters: Collection[str]) -> Comparison:
    """Take the vote from these sides' metrics and expectations, which can't be cut to the shorter fault.

    Checks keep theirs, and so do anomalies that only one side has.
    """

    def metric(row: MetricRow, *, is_anomaly: bool) -> MetricRow:
        is_on_both_sides = row.spread_a and row.spread_b and row.spread_a.high and row.spread_b.high
        keeps_vote = row.of not in letters or (is_anomaly and not is_on_both_sides)
        return row if keeps_vote else msgspec.structs.replace(row, votes=False)

    def judged(row: JudgedRow) -> JudgedRow:
        is_open = row.of in letters and row.kind == "expect" and row.word in CHANGES
        return msgspec.structs.replace(row, word="unknown", note="may be due to unequal faults") if is_open else row

    return msgspec.structs.replace(
        part,
        metrics=tuple(metric(row, is_anomaly=metric_definition(row.name).is_anomaly) for row in part.metrics),
        anomalies=tuple(AnomalyRow(anomaly, metric(row, is_anomaly=True)) for anomaly, row in part.anomalies),
        judged=tuple(map(judged, part.judged)),
    )


def _partners(matched: Matched) -> Iterator[tuple[StoredRun, StoredRun]]:
    def key(run: StoredRun) -> object:
        return matrix_point_of(run, matched.shared).shared, matched.paired and run.plan.seed

    baseline: dict[object, list[StoredRun]] = {}
    for run in matched.a:
        baseline.setdefault(key(run), []).append(run)
    return ((a, b) for b in matched.b for a in baseline.get(key(b), ()))


def _times(plan: Plan) -> list[list[int | None]]:
    return [[getattr(step, name) for name in _TIMES] for step in every_step(plan.chaos)]


def _schedule(plan: Plan, partner: Plan) -> list[tuple[Step, int, int, int]]:
    """Each step without its name, and with the sizes of its blocks in place of their steps."""
    ignored = TARGETS if any(one.scenario and one.scenario.place for one in (plan, partner)) else ()
    servers = min(len(plan.cluster.regions), len(partner.cluster.regions))  # `max_affected: all` is stored as a number

    def bare(step: Step) -> Step:
        settings = {name: value for name, value in _settings(step).items() if name not in ignored}
        most = step.max_affected and min(step.max_affected, servers)
        return msgspec.structs.replace(
            step, settings=settings, max_affected=most, label="", key="", sequence=(), together=(), one_of=()
        )

    return [(bare(step), len(step.sequence), len(step.together), len(step.one_of)) for step in every_step(plan.chaos)]


def _settings(step: Step) -> Mapping[str, Any]:
    """The settings of a step's fault, with the defaults of those that its release did not have yet."""
    settings: Mapping[str, Any] = step.settings
    if step.fault and (kind := FAULTS.get(step.fault)):
        with suppress(msgspec.ValidationError):
            settings = msgspec.structs.asdict(msgspec.convert(settings, kind, strict=False))
    return settings


def _edges_ns(table: Table) -> list[int]:
    return sorted(at_ns for fault in table.faults for at_ns in fault.span)


def _agree_for_ns(a: Sequence[int], b: Sequence[int]) -> int | None:
    """The time from the first edge of a fault to the first that only one run has; None if there is none."""
    for pair in zip_longest((at_ns - a[0] for at_ns in a), (at_ns - b[0] for at_ns in b)):
        times_ns = [at_ns for at_ns in pair if at_ns is not None]
        if len(times_ns) == 1 or max(times_ns) - min(times_ns) > SAME_TIME_NS:
            return min(times_ns)
    return None


def _delayed(table: Table, by_ns: int) -> Table:
    def later(span: Span) -> Span:
        return Span(span.begin_ns + by_ns, span.end_ns + by_ns)

    requests = {
        group: each._replace(due_ns=each.due_ns + by_ns, ended_ns=each.ended_ns + by_ns)
        for group, each in table.requests.items()
    }
    faults = [fault._replace(span=later(fault.span)) for fault in table.faults]
    return replace(table, span=later(table.span), faults=faults, requests=requests)


def _cut(table: Table, equal: Span) -> Table:
    """The table without the answers after `equal`, which an earlier heal may have made possible.

    It ends a little sooner, so that its last requests have time for their answers.
    """
    end_ns = min(table.span.end_ns, equal.end_ns - min(LATE_MARGIN_NS, (equal.end_ns - equal.begin_ns) // 2))
    if end_ns <= table.span.begin_ns:  # the faults diverged in the warm-up
        return table
    requests = {}
    for group, each in table.requests.items():
        counts = (each.ended_ns <= equal.end_ns) | (each.due_ns >= end_ns)
        requests[group] = each._replace(answered=each.answered & counts, served=each.served & counts)
    faults = [
        fault._replace(span=Span(fault.span.begin_ns, min(fault.span.end_ns, end_ns)))
        for fault in table.faults
        if fault.span.begin_ns < end_ns
    ]
    return replace(table, span=Span(table.span.begin_ns, end_ns), faults=faults, requests=requests)
