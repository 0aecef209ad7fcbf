"""Compares runs whose faults have unequal times only for as long as those faults agree.

*Partners* are two runs, one of each side, that are compared with each other. An *edge* is the begin or the end of a
fault.

If one side crashes from 2 to 6 s and the other from 3 to 9 s, the first table is delayed by 1 s. The faults then agree
from 3 to 7 s. Both tables end at 6 s, which leaves their last requests a second for their answers.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest

from msgspec import structs

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.compare.comparison import CHANGES, AnomalyRow, Comparison, MetricRow
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.faults import partners
from splitbrain.experiments.compare.users.periods import SAME_TIME_NS
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.table import Table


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
        for run, partner in partners(matched):
            if run.origin.run in edges_ns and partner.origin.run in edges_ns:
                lengths_ns.append(_agree_for_ns(edges_ns[run.origin.run], edges_ns[partner.origin.run]))
    return min((length_ns for length_ns in lengths_ns if length_ns is not None), default=None)


def _edges_ns(table: Table) -> list[int]:
    return sorted(at_ns for fault in table.faults for at_ns in fault.span)


def _agree_for_ns(a: Sequence[int], b: Sequence[int]) -> int | None:
    """The time from the first edge of a fault to the first that only one run has; None if there is none."""
    offsets_a_ns = [at_ns - a[0] for at_ns in a]
    offsets_b_ns = [at_ns - b[0] for at_ns in b]
    for pair in zip_longest(offsets_a_ns, offsets_b_ns):
        times_ns = [at_ns for at_ns in pair if at_ns is not None]
        if len(times_ns) == 1 or max(times_ns) - min(times_ns) > SAME_TIME_NS:
            return min(times_ns)
    return None


def _delayed(table: Table, by_ns: int) -> Table:
    """The table with all its times later by so much."""

    def later(span: Span) -> Span:
        return Span(span.begin_ns + by_ns, span.end_ns + by_ns)

    by_group = {
        group: requests._replace(due_ns=requests.due_ns + by_ns, ended_ns=requests.ended_ns + by_ns)
        for group, requests in table.requests.items()
    }
    faults = [fault._replace(span=later(fault.span)) for fault in table.faults]
    return replace(table, span=later(table.span), faults=faults, requests=by_group)


def _cut(table: Table, equal: Span) -> Table:
    """The table without the answers after `equal`, which an earlier heal may have made possible.

    It ends a little sooner, so that its last requests have time for their answers.
    """
    time_to_answer_ns = min(LATE_MARGIN_NS, (equal.end_ns - equal.begin_ns) // 2)
    end_ns = min(table.span.end_ns, equal.end_ns - time_to_answer_ns)
    if end_ns <= table.span.begin_ns:  # the faults diverged in the warm-up
        return table
    by_group = {}
    for group, requests in table.requests.items():
        is_kept = (requests.ended_ns <= equal.end_ns) | (requests.due_ns >= end_ns)
        by_group[group] = requests._replace(answered=requests.answered & is_kept, served=requests.served & is_kept)
    faults = [
        fault._replace(span=Span(fault.span.begin_ns, min(fault.span.end_ns, end_ns)))
        for fault in table.faults
        if fault.span.begin_ns < end_ns
    ]
    return replace(table, span=Span(table.span.begin_ns, end_ns), faults=faults, requests=by_group)


def without_whole_runs(part: Comparison, letters: Collection[str]) -> Comparison:
    """The part in which the metrics and expectations of the sides with these letters don't enter the verdict.

    They describe whole runs, and can't be cut to the shorter fault. Checks still count, and so do anomalies that only
    one side has.
    """

    def without_vote(row: MetricRow, *, is_anomaly: bool) -> MetricRow:
        occurs_on_both = all(spread and spread.high for spread in (row.spread_a, row.spread_b))
        still_counts = row.of not in letters or (is_anomaly and not occurs_on_both)
        return row if still_counts else structs.replace(row, votes=False)

    metrics = [without_vote(row, is_anomaly=metric_definition(row.name).is_anomaly) for row in part.metrics]
    anomalies = [AnomalyRow(anomaly, without_vote(row, is_anomaly=True)) for anomaly, row in part.anomalies]
    judged = []
    for row in part.judged:
        is_in_doubt = row.of in letters and row.kind == "expect" and row.word in CHANGES
        judged.append(structs.replace(row, word="unknown", note="may be due to unequal faults") if is_in_doubt else row)
    return structs.replace(part, metrics=tuple(metrics), anomalies=tuple(anomalies), judged=tuple(judged))
