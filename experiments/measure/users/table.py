"""What the users of one run saw, for any groups and any time."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.downtime import Downtime, lasts_to_end, of_closed_loop, of_open_loop
from splitbrain.experiments.measure.users.requests import Group, Groups, Requests, merged
from splitbrain.experiments.measure.users.windows import FaultSpan, Window, windows_of


class WindowCell(NamedTuple):
    """What some users saw in some time. A value is None without requests."""

    requests: int  # that were due
    answered: int
    served_share: float | None  # of the requests; in a closed loop, of the clients' time
    wait_p50_ms: float | None  # by nearest rank; an unanswered request waits for ever, so it may be infinite
    wait_p99_ms: float | None
    throughput_ops_s: float | None  # answers; None in an open loop, where the workload sets it
    stale_reads: int
    refused: int = 0  # see `Table.refused`


class Pool(NamedTuple):
    """Groups of one workload that differ only by chance; in a closed loop, all functions of a region."""

    groups: Groups
    downtime: Downtime
    lasts_to_end: bool  # whether its downtime is a lower bound


class _Index(NamedTuple):
    """A group's requests, prepared for cells."""

    totals: NDArray[np.int32]  # (rows + 1, 5): the earlier requests that were due, answered, served, stale, refused
    waits_ms: NDArray[np.float64]
    waiting: NDArray[np.int32]  # the requests of each row that were not refused


@dataclass(frozen=True)
class Table:
    """The requests of a run by group, and the faults that divide its time."""

    span: Span  # the measured time
    faults: Sequence[FaultSpan]
    requests: Mapping[Group, Requests]
    closed_loops: Collection[str]  # workloads without a rate
    step_ns: int = 1  # the resolution of due times; more than 1 only in a very long run
    # The rows that count as refused, in groups that have some. They are not answered, and have no wait.
    refused: Mapping[Group, NDArray[np.bool_]] = field(default_factory=dict)

    @cached_property
    def windows(self) -> list[Window]:
        return windows_of(self.span, self.faults)

    @cached_property
    def pools(self) -> list[Pool]:
        """A partition of the groups."""
        workloads = sorted({group.workload for group in self.requests})
        return [self._pool(groups) for workload in workloads for groups in self._pooled(workload)]

    def groups(self, region: str | None = None, workload: str | None = None, function: str | None = None) -> Groups:
        """The groups that match; None matches all."""
        return tuple(
            group
            for group in self.requests
            if region in (None, group.region) and workload in (None, group.workload)
            if function in (None, group.function)
        )

    def cell(self, groups: Collection[Group], spans: Sequence[Span]) -> WindowCell:
        """The cell of some groups of one workload, in one or more spans that don't overlap."""
        groups = [group for group in groups if group in self.requests]
        if not groups:
            return WindowCell(0, 0, None, None, None, None, 0)
        totals, waits_ms, sizes = np.zeros(5, np.int64), [], []
        edges_ns = np.array([at_ns for span in spans for at_ns in span]).reshape(-1, 2)
        for group in groups:
            requests, index = self.requests[group], self._indexes[group]
            for first, stop in requests.due_ns.searchsorted(edges_ns).tolist():
                totals += index.totals[stop] - index.totals[first]
                waits_ms.append(index.waits_ms[first:stop])
                sizes.append(index.waiting[first:stop])
        count, answered, served, stale, refused = totals.tolist()
        waited = count > refused
        p50 = p99 = None
        if waited:
            all_waits_ms, all_sizes = np.concatenate(waits_ms), np.concatenate(sizes)
            p50, p99 = (weighted_percentile(all_waits_ms, all_sizes, per_mille) for per_mille in (500, 990))
        if groups[0].workload not in self.closed_loops:
            return WindowCell(count, answered, served / count if count else None, p50, p99, None, stale, refused)
        length_ns = max(1, sum(span.end_ns - span.begin_ns for span in spans))
        throughput_ops_s = answered * 1e9 / length_ns
        return WindowCell(count, answered, self.served_time(groups, spans), p50, p99, throughput_ops_s, stale, refused)

    def downtime_ms(self, groups: Collection[Group], *spans: Span) -> float | None:
        """The downtime of the worst of these groups, which is that of its pool; None without groups.

        Args:
            spans: the time that counts, which is by default the measured time.
        """
        hit = self._hit.intersection(groups)
        pools = self._pools_of(hit) if hit else []
        times_ns = [sum(map(pool.downtime.within_ns, spans or [self.span])) for pool in pools]
        return max(times_ns, default=0.0) / 1e6 if groups else None

    def is_lower_bound(self, groups: Collection[Group], span: Span | None = None) -> bool:
        """Whether `downtime_ms` is only a lower bound: some of these users were still down when the run ended."""
        reaches_end = span is None or span.end_ns >= self.span.end_ns
        return reaches_end and any(pool.lasts_to_end for pool in self._pools_of(self._hit.intersection(groups)))

    @cached_property
    def _indexes(self) -> dict[Group, _Index]:
        return {group: _index(requests, self.refused.get(group, False)) for group, requests in self.requests.items()}

    @cached_property
    def _hit(self) -> set[Group]:
        """The groups with a request that was not served. The others have no downtime, whatever their pool."""
        requests = self.requests.items()
        return {group for group, each in requests if not each.served[each.ended_ns >= self.span.begin_ns].all()}

    @cached_property
    def _activity(self) -> dict[Groups, tuple[Span, float]]:
        """For each pool, the time from its first request to its last, and the mean number that were open."""
        activity = {}
        for pool in self.pools:
            parts = [self.requests[group] for group in pool.groups]
            begin_ns = min(int(part.due_ns[0]) for part in parts)
            end_ns = max(int(part.ended_ns.max()) for part in parts) + self.step_ns
            open_ns = sum(int((part.ended_ns.clip(max=self.span.end_ns) - part.due_ns) @ part.sizes) for part in parts)
            activity[pool.groups] = Span(begin_ns, end_ns), max(1, open_ns) / (min(end_ns, self.span.end_ns) - begin_ns)
        return activity

    def served_time(self, groups: Collection[Group], spans: Sequence[Span]) -> float | None:
        """The share of a closed loop's time in which its clients were served; None if they had finished."""
        down_ns, total_ns = self.client_time_ns(groups, spans)
        return max(0.0, 1 - down_ns / total_ns) if total_ns else None

    def client_time_ns(self, groups: Collection[Group], spans: Sequence[Span]) -> tuple[float, float]:
        """The time in which a closed loop's clients were not served, and all their time, summed over the clients."""
        down_ns = total_ns = 0.0
        for pool in self._pools_of(groups):
            active, clients = self._activity[pool.groups]
            down_ns += clients * sum(map(pool.downtime.within_ns, spans))
            total_ns += clients * sum(active.cut(*span) for span in spans)
        return down_ns, total_ns

    def _pools_of(self, groups: Collection[Group]) -> list[Pool]:
        return [pool for pool in self.pools if any(group in groups for group in pool.groups)]

    def _pooled(self, workload: str) -> list[Groups]:
        groups = self.groups(workload=workload)
        if workload in self.closed_loops:
            return list(dict.fromkeys(self.groups(group.region, workload) for group in groups))
        if self._hit.isdisjoint(groups):
            return [groups]
        from splitbrain.experiments.measure.users.pools import pooled  # lazy: many runs serve every request

        return pooled({group: self.requests[group].due_in(self.span) for group in groups})

    def _pool(self, groups: Groups) -> Pool:
        requests = merged([self.requests[group] for group in groups])
        is_closed = groups[0].workload in self.closed_loops
        downtime = (
            of_closed_loop(requests, self.step_ns) if is_closed else of_open_loop(requests, self.span, self.step_ns)
        )
        is_down = downtime.within_ns(self.span) > 0
        return Pool(groups, downtime, is_down and lasts_to_end(requests, self.span, is_closed=is_closed))


def _index(requests: Requests, is_refused: NDArray[np.bool_] | bool) -> _Index:
    _, _, sizes, answered, served, stale, *_ = requests
    totals = np.zeros((len(sizes) + 1, 5), np.int32)
    refused = np.where(is_refused, sizes, 0).astype(np.int32)
    totals[1:] = np.column_stack([sizes, sizes * answered, sizes * served, stale, refused]).cumsum(0)
    return _Index(totals, requests.waits_ms, sizes - refused)
