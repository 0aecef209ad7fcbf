"""Counts, in each period of a run, the requests that an objective's labels select, and the bad ones among them.

A request counts in the same period as on the screen. The labels and the denominators are those of the metrics.
"""

import dataclasses
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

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
from splitbrain.experiments.measure.users.omitted import omitted_requests
from splitbrain.experiments.measure.users.requests import Groups, merged
from splitbrain.experiments.measure.users.spans import covers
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
    if service := MetricName.parse(limit.name).get(SERVICE):
        recording = by_service(before_final_wait(recording_of(run)))[service]
    else:
        recording = recording_of_users(run)
    counter = _Counter(limit, recording, periods)
    if limit.metric.name == AVAILABILITY.name:
        return counter.unavailable()
    if limit.metric.name == STALE.name:
        return counter.stale()
    return counter.too_slow()


class _Counter:
    """Counts the requests of one recording that the labels of a limit select."""

    def __init__(self, limit: Limit, recording: Recording, periods: Sequence[RunPeriod]) -> None:
        name = MetricName.parse(limit.name)
        self._limit, self._recording, self._periods = limit, recording, periods
        self._users = Selection(name.get("region"), name.get("workload"), name.get("op"))
        phases = measured_phases(recording)
        self._phase = next((phases[label] for label in name.labels if label in phases), None)

    def unavailable(self) -> Spending:
        """Like `availability`, it takes the worse of the share of requests and the share of a closed loop's time."""
        table = table_with(self._recording, {})
        groups = table.groups(*self._users)
        of_open_loops = tuple(group for group in groups if group.workload not in table.closed_loops)
        if of_open_loops == groups:
            return self._failed(self._all_requests())
        spendings = [self._failed(self._requests(table, of_open_loops))]
        totals, spans = Totals(table, table.requests), self._phase or (table.span,)
        for users in totals.with_same_clients(self._users, spans):
            spendings.append(self._time_down(totals, users, spans))
        return max(spendings, key=lambda spending: spending.bad_share)

    def too_slow(self) -> Spending:
        """A failed request is too slow and an omitted one counts, unless the limit is only on the answers."""
        requests = self._all_requests(with_omitted=not self._limit.metric.of_answers)
        waits_ms, answers = requests.waits_ns / MS, requests.due - requests.failed
        is_slow = waits_ms >= self._limit.bound if self._limit.operator == "<" else waits_ms > self._limit.bound
        slow_answers = np.where(is_slow, answers, 0)
        if self._limit.metric.of_answers:
            return self._by_period("requests", requests, bad=slow_answers, total=answers)
        return self._by_period("requests", requests, bad=slow_answers + requests.failed, total=requests.due)

    def stale(self) -> Spending:
        has_stale_reads = self._periods[0].run.summary.metrics[self._limit.name] > 0  # finding them takes long
        table = table_of(self._recording) if has_stale_reads else table_with(self._recording, {})
        reads = self._requests(table, groups_of_reads(self._recording, table.groups(*self._users)))
        successful = reads.where(reads.errors == 0)
        return self._by_period("reads", successful, bad=successful.stale, total=successful.answered)

    def _all_requests(self, *, with_omitted: bool = False) -> Requests:
        """With the calls that services made after the clients had stopped, which a metric of the history counts too."""
        recording = self._recording
        if recording.whole:
            recording = replace(recording, duration_ns=recording.end_ns)
        table = table_with(recording, {})
        if with_omitted and table.closed_loops:
            omitted = omitted_requests(table_with(self._recording, {}))
            of_both = {group: merged([table.requests[group], rows]) for group, rows in omitted.items()}
            table = dataclasses.replace(table, requests={**table.requests, **of_both})
        return self._requests(table, table.groups(*self._users))

    def _requests(self, table: Table, groups: Groups) -> Requests:
        """Those of some groups that were due in the limit's phase, each with a time that lies in a period."""
        # Evidence leaves out a request for which nobody waited, as if its caller crashed. A metric counts it as failed.
        awaited = {group: rows._replace(served=rows.served & rows.answered) for group, rows in table.requests.items()}
        intervals = self._periods[0].run.intervals
        requests = measured_requests(evidence_of_requests(self._recording, table, awaited, {}), intervals, ())
        requests = requests._replace(counted_ns=requests.counted_ns.clip(max=intervals[-1].span.end_ns - 1))
        is_of_groups = np.array([group in groups for group in awaited], bool)[requests.groups]
        return requests.where(is_of_groups & covers(self._phase or [table.span], requests.due_ns))

    def _failed(self, requests: Requests) -> Spending:
        return self._by_period("requests", requests, bad=requests.failed, total=requests.due)

    def _by_period(self, unit: Unit, requests: Requests, *, bad: Column, total: Column) -> Spending:
        counts = []
        for period in self._periods:
            is_inside = period.covers(requests.counted_ns)
            counts.append(Count(int(bad[is_inside].sum()), int(total[is_inside].sum())))
        return Spending(unit, counts)

    def _time_down(self, totals: Totals, users: Selection, spans: Sequence[Span]) -> Spending:
        counts = []
        for period in self._periods:
            parts = [part for span in spans for part in period.parts_of(span)]
            down_ns, total_ns = totals.client_time_ns(users, parts)
            counts.append(Count(down_ns / SECOND, total_ns / SECOND))
        return Spending("client seconds", counts)
