"""Finds partners that ran under unequal faults, and cuts their tables of users to the time in which those agree.

*Partners* are two runs, one of each side, that are compared with each other. An *edge* is the begin or the end of a
fault. The faults of a scenario grow with the timeouts of its designs, so a change of a setting may change them too.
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
from splitbrain.experiments.compare.sides.pairing import Matched, matrix_point_of
from splitbrain.experiments.compare.users.periods import SAME_TIME_NS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import StepRecord

TARGETS = ("nodes", "region", "isolate", "between")  # the settings of faults that a scenario's place fills in
_TIMES = tuple(name for name in Step.__struct_fields__ if name.endswith("_ns"))


def has_equal_faults(matched: Matched) -> bool:
    """Whether all partners have the same schedule. Each design has its own nodes at a scenario's place."""
    return all(_schedule(a.plan, b.plan) == _schedule(b.plan, a.plan) for a, b in _partners(matched))


def spared_steps(runs: Sequence[StoredRun], others: Sequence[StoredRun]) -> list[StepRecord]:
    """The untested steps of some runs, of the faults that fell short more often per run in them than in the others."""
    shortfalls, other_shortfalls = _shortfalls(runs), _shortfalls(others)
    spared = []
    for step in _untested(runs):
        if shortfalls[step.fault] * len(others) > other_shortfalls[step.fault] * len(runs):
            spared.append(step)
    return spared


def _untested(runs: Sequence[StoredRun]) -> Iterator[StepRecord]:
    for run in runs:
        if run.summary:
            yield from run.summary.untested_steps


def _shortfalls(runs: Sequence[StoredRun]) -> Counter[str]:
    """By fault, the injections that are missing. A step that was injected in vain counts once."""
    counts: Counter[str] = Counter()
    for step in _untested(runs):
        counts[step.fault] += max(1, step.written - step.injected)
    return counts


def has_unequal_times(matched: Matched) -> bool:
    """Whether a scenario's faults have other times on each side. Without scenarios, that is what the user compares."""
    for run, partner in _partners(matched):
        scenario, other = run.plan.scenario, partner.plan.scenario
        if scenario and other and scenario.name == other.name and _times(run.plan) != _times(partner.plan):
            return True
    return False


def cut_to_equal_faults(sides: Iterable[Matched], tables: Mapping[str, Table]) -> dict[str, Table]:
    """The tables, by run id, with their first faults at one time, and ending where the faults of partners diverge."""
    edges_ns = {run_id: _edges_ns(table) for run_id, table in tables.items() if table.faults}
    length_ns = _shortest_agreement_ns(sides, edges_ns)
    begin_ns = max((run_edges_ns[0] for run_edges_ns in edges_ns.values()), default=0)
    equal_tables = dict(tables)
    for run_id, run_edges_ns in edges_ns.items():
        table = _delayed(tables[run_id], begin_ns - run_edges_ns[0])
        if length_ns is not None:
            table = _cut(table, Span(begin_ns, begin_ns + length_ns))
        equal_tables[run_id] = table
    return equal_tables


def _shortest_agreement_ns(sides: Iterable[Matched], edges_ns: Mapping[str, Sequence[int]]) -> int | None:
    """For how long the faults of all partners agree; None if they never diverge. `edges_ns` is by run id."""
    lengths_ns = []
    for matched in sides:
        for run, partner in _partners(matched):
            if run.origin.run in edges_ns and partner.origin.run in edges_ns:
                lengths_ns.append(_agree_for_ns(edges_ns[run.origin.run], edges_ns[partner.origin.run]))
    return min((length_ns for length_ns in lengths_ns if length_ns is not None), default=None)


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


def _times(plan: Plan) -> list[list[int | None]]:
    return [[getattr(step, name) for name in _TIMES] for step in every_step(plan.chaos)]


def _schedule(plan: Plan, partner: Plan) -> list[tuple[Step, int, int, int]]:
    """Each step without its name, and with the sizes of its blocks in place of their steps."""
    ignored = TARGETS if _has_place(plan) or _has_place(partner) else ()
    servers = min(len(plan.cluster.regions), len(partner.cluster.regions))  # `max_affected: all` is stored as a number

    def bare(step: Step) -> Step:
        settings = {name: value for name, value in _settings(step).items() if name not in ignored}
        most = min(step.max_affected, servers) if step.max_affected else step.max_affected
        return msgspec.structs.replace(
            step, settings=settings, max_affected=most, label="", key="", sequence=(), together=(), one_of=()
        )

    return [(bare(step), len(step.sequence), len(step.together), len(step.one_of)) for step in every_step(plan.chaos)]


def _has_place(plan: Plan) -> bool:
    return bool(plan.scenario and plan.scenario.place)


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
        group: rows._replace(due_ns=rows.due_ns + by_ns, ended_ns=rows.ended_ns + by_ns)
        for group, rows in table.requests.items()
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
    for group, rows in table.requests.items():
        is_kept = (rows.ended_ns <= equal.end_ns) | (rows.due_ns >= end_ns)
        requests[group] = rows._replace(answered=rows.answered & is_kept, served=rows.served & is_kept)
    faults = [
        fault._replace(span=Span(fault.span.begin_ns, min(fault.span.end_ns, end_ns)))
        for fault in table.faults
        if fault.span.begin_ns < end_ns
    ]
    return replace(table, span=Span(table.span.begin_ns, end_ns), faults=faults, requests=requests)
