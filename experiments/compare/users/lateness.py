"""Holds all sides to one limit for a late answer, so that a side that is always slow gains nothing by it.

An answer is late if it takes longer than its group's usual wait plus a *margin*: the workload's `late_margin`, by
default 1 s. If one side usually takes 5 ms and the other 800 ms, the limit for both is 1,005 ms.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from math import inf
from statistics import median

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.users.requests import Group
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.store import StoredRun


def with_shared_limits(sides: Collection[Sequence[StoredRun]], tables: Mapping[str, Table]) -> dict[str, Table]:
    """The tables, by run id, in which an answer is late if it would be on any side."""
    limits_ns: dict[Group, float] = {}
    for runs in sides:
        for group, limit_ns in _limits_ns(runs, tables).items():
            limits_ns[group] = min(limit_ns, limits_ns.get(group, inf))
    return {run: _limited(table, limits_ns) for run, table in tables.items()}


def _limits_ns(runs: Sequence[StoredRun], tables: Mapping[str, Table]) -> dict[Group, float]:
    """Each group's median wait before the faults plus its margin, as a median over a side's runs."""
    limits_ns: dict[Group, list[float]] = {}
    for run in runs:
        if run.origin.run not in tables:
            continue
        table = tables[run.origin.run]
        margins_ns = _margins_ns(run.plan)
        first_fault_ns = min((fault.span.begin_ns for fault in table.faults), default=inf)
        for group, requests in table.requests.items():
            is_before_faults = (requests.due_ns >= table.span.begin_ns) & (requests.ended_ns <= first_fault_ns)
            is_usual = requests.answered & is_before_faults
            if is_usual.any():
                usual_ms = weighted_percentile(requests.waits_ms[is_usual], requests.sizes[is_usual], 500)
                margin_ns = margins_ns.get(group.workload, LATE_MARGIN_NS)
                limits_ns.setdefault(group, []).append(usual_ms * 1e6 + margin_ns)
    return {group: median(run_limits_ns) for group, run_limits_ns in limits_ns.items()}


def _margins_ns(plan: Plan) -> dict[str, int]:
    """Each workload's `late_margin`. It is read from the stored settings, since a user's class may no longer load."""
    margins = {workload.called: workload.settings.get("late_margin_ns") for workload in plan.workloads}
    return {name: margin_ns for name, margin_ns in margins.items() if isinstance(margin_ns, int)}


def _limited(table: Table, limits_ns: Mapping[Group, float]) -> Table:
    """The table in which a request that took longer than its group's limit is not served."""
    by_group = {}
    for group, requests in table.requests.items():
        is_in_time = requests.ended_ns - requests.due_ns <= limits_ns.get(group, inf)
        by_group[group] = requests._replace(served=requests.served & is_in_time)
    return replace(table, requests=by_group)
