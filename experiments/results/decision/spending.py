"""Counts, in each period of a run, the requests that an objective's labels select, and the bad ones among them.

A request counts in the same period as on the screen. The labels and the denominators are those of the metrics.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import SERVICE
from splitbrain.experiments.measure.metrics.phases import measured_phases
from splitbrain.experiments.measure.metrics.sample import MS, SECOND
from splitbrain.experiments.measure.metrics.user_table import table_of, table_with
from splitbrain.experiments.measure.metrics.users import AVAILABILITY, STALE, groups_of_reads
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.measure.users.requests import Groups
from splitbrain.experiments.measure.users.spans import clipped, covers
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.measure.users.totals import Selection, Totals
from splitbrain.experiments.results.decision.budget import Count, Unit
from splitbrain.experiments.results.decision.objectives import Limit
from splitbrain.experiments.results.harms.evidence.gather import evidence_of_requests
from splitbrain.experiments.results.periods.requests import Requests, measured_requests
from splitbrain.experiments.results.periods.run import RunPeriod
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.store.users import recording_of_users


class Spending(NamedTuple):
    unit: Unit
    counts: list[Count]  # one for each period

    @property
    def bad_share(self) -> float:
        """It is below 0 if nothing was counted."""
        total = sum(count.total for count in self.counts)
        return sum(count.bad for count in self.counts) / total if total else -1.0


def spending_of(limit: Limit, run: StoredRun, periods: Sequence[RunPeriod]) -> Spending:
    """Count a limit that has an `allowed_share`, in a run that has a value for it. Raises StoreError."""
    recording = _recording_for(limit, run)
    # Finding the stale reads takes longer than all the rest.
    needs_stale_reads = limit.metric.name == STALE.name and periods[0].run.summary.metrics[limit.name] > 0
    table = table_of(recording) if needs_stale_reads else table_with(recording, {})
    selected = _SelectedRequests(limit, recording, table, periods=periods)
    if limit.metric.name == AVAILABILITY.name:
        return selected.unavailable()
    if limit.metric.name == STALE.name:
        return selected.stale()
    return selected.too_slow()


def _recording_for(limit: Limit, run: StoredRun) -> Recording:
    """The clients' part of a run; or with the label `service`, all requests to that service."""
    if service := MetricName.parse(limit.name).get(SERVICE):
        return by_service(before_final_wait(recording_of(run)))[service]
    return recording_of_users(run)


class _SelectedRequests:
    """The requests of one run that the labels of a limit select."""

    def __init__(self, limit: Limit, recording: Recording, table: Table, *, periods: Sequence[RunPeriod]) -> None:
        name = MetricName.parse(limit.name)
        self._limit, self._recording, self._table, self._periods = limit, recording, table, periods
        self._users = Selection(name.get("region"), name.get("workload"), name.get("op"))
        phases = measured_phases(recording)
        self._phase = next((phases[label] for label in name.labels if label in phases), self._table.span)
        self._requests = self._with_counted_times().where_due(self._phase)

    def _with_counted_times(self) -> Requests:
        # Evidence leaves out a request for which nobody waited, as if its caller crashed. A metric counts it as failed.
        by_group = self._table.requests
        awaited = {group: rows._replace(served=rows.served & rows.answered) for group, rows in by_group.items()}
        evidence = evidence_of_requests(self._recording, self._table, awaited, {})
        return measured_requests(evidence, self._periods[0].run.intervals, ())

    def unavailable(self) -> Spending:
        """Like `availability`, it takes the worse of the share of requests and the share of a closed loop's time."""
        groups = self._table.groups(*self._users)
        requests = self._of(tuple(group for group in groups if group.workload not in self._table.closed_loops))
        spendings = [self._by_period("requests", requests, bad=requests.failed, total=requests.due)]
        if any(group.workload in self._table.closed_loops for group in groups):
            totals = Totals(self._table, self._table.requests)
            for users in totals.with_same_clients(self._users, self._phase):
                spendings.append(self._time_down(totals, users))
        return max(spendings, key=lambda spending: spending.bad_share)

    def too_slow(self) -> Spending:
        """A request without an answer is too slow, unless the limit is only on the answers."""
        requests = self._of(self._table.groups(*self._users))
        waits_ms, answers = requests.waits_ns / MS, requests.due - requests.failed
        is_slow = waits_ms >= self._limit.bound if self._limit.operator == "<" else waits_ms > self._limit.bound
        slow_answers = np.where(is_slow, answers, 0)
        if self._limit.metric.of_answers:
            return self._by_period("requests", requests, bad=slow_answers, total=answers)
        return self._by_period("requests", requests, bad=slow_answers + requests.failed, total=requests.due)

    def stale(self) -> Spending:
        reads = self._of(groups_of_reads(self._recording, self._table.groups(*self._users)))
        successful = reads.where(reads.errors == 0)
        return self._by_period("reads", successful, bad=successful.stale, total=successful.answered)

    def _of(self, groups: Groups) -> Requests:
        is_chosen = np.array([group in groups for group in self._table.requests], bool)
        return self._requests.where(is_chosen[self._requests.groups])

    def _by_period(self, unit: Unit, requests: Requests, *, bad: Column, total: Column) -> Spending:
        counts = []
        for period in self._periods:
            is_inside = covers(period.spans, requests.counted_ns)
            counts.append(Count(int(bad[is_inside].sum()), int(total[is_inside].sum())))
        return Spending(unit, counts)

    def _time_down(self, totals: Totals, users: Selection) -> Spending:
        counts = []
        for period in self._periods:
            down_ns, total_ns = totals.client_time_ns(users, _parts_in(self._phase, period.spans))
            counts.append(Count(down_ns / SECOND, total_ns / SECOND))
        return Spending("client seconds", counts)


def _parts_in(phase: Span, spans: Sequence[Span]) -> list[Span]:
    parts = (clipped(span, phase) for span in spans)
    return [part for part in parts if part.begin_ns < part.end_ns]
