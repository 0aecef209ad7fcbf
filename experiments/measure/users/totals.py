"""The numbers of any users in any phase of a run, from which the metrics of users take their values."""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import in_columns
from splitbrain.experiments.measure.users.constants import REFUSED
from splitbrain.experiments.measure.users.outages import outages_in
from splitbrain.experiments.measure.users.requests import OK, Group, Requests, merged
from splitbrain.experiments.measure.users.spans import clipped
from splitbrain.experiments.measure.users.table import Table


class Selection(NamedTuple):
    """The users that the labels of a metric select. None selects all."""

    region: str | None = None
    workload: str | None = None
    function: str | None = None

    def has(self, group: Group) -> bool:
        return all(wanted in (None, name) for wanted, name in zip(self, group, strict=True))


class Counts(NamedTuple):
    """Requests that were due in a phase."""

    due: int = 0
    answered: int = 0
    refused: int = 0  # of the answered ones
    ok: int = 0  # likewise
    stale: int = 0  # of those that were ok


class Totals:
    """The requests and the outages of one run."""

    def __init__(self, table: Table, with_deliveries: Mapping[Group, Requests]) -> None:
        self.table = table
        self.groups = tuple(with_deliveries)
        self._requests = with_deliveries
        self._counts_of: Callable[[Group, tuple[Span, ...]], Counts] = cache(self._count)
        self._of_function: Callable[[str | None], Table] = cache(self._table_of_function)

    def counts(self, groups: Collection[Group], spans: Sequence[Span]) -> Counts:
        by_group = [self._counts_of(group, tuple(spans)) for group in groups]
        return Counts(*map(sum, zip(*by_group, strict=True)))

    def time_served(self, users: Selection, spans: Sequence[Span]) -> float | None:
        """The share of the time in which the closed loops among some users were served; None if they had finished."""
        table = self._of_function(users.function)
        return table.served_time(_closed_groups(table, users), spans)

    def client_time_ns(self, users: Selection, spans: Sequence[Span]) -> tuple[float, float]:
        """The two times of `time_served`, as `Table.client_time_ns` gives them."""
        table = self._of_function(users.function)
        return table.client_time_ns(_closed_groups(table, users), spans)

    def with_same_clients(self, users: Selection, spans: Sequence[Span]) -> list[Selection]:
        """Some users, and if their function had an outage, those of all functions.

        The clients of a closed loop may have spent that outage waiting for another function.
        """
        if users.function and any(self.outages(users, spans)):
            return [users, users._replace(function=None)]
        return [users]

    def outages(self, users: Selection, spans: Sequence[Span]) -> list[list[Span]]:
        """For each group among some users, the parts of its outages that lie in some spans."""
        return [_parts_in(spans, outages) for group, outages in self._outages.items() if users.has(group)]

    def longest_wait_ns(self, users: Selection, spans: Sequence[Span]) -> int | None:
        """Of the answered requests that were due in some spans; None without any."""
        longest_ns = []
        for group in filter(users.has, self.groups):
            requests = self._requests[group].due_in_any(spans)
            if requests.answered.any():
                longest_ns.append(int((requests.ended_ns - requests.due_ns)[requests.answered].max()))
        return max(longest_ns, default=None)

    def with_omitted(self, users: Selection, spans: Sequence[Span]) -> Requests | None:
        """Some users' requests in some spans, with those that a closed loop omitted; None if it omitted none."""
        omitted = [requests.due_in_any(spans) for group, requests in self._omitted.items() if users.has(group)]
        if not any(len(requests.sizes) for requests in omitted):
            return None
        due = [self.table.requests[group].due_in_any(spans) for group in self.table.groups(*users)]
        return merged([*due, *omitted])

    @cached_property
    def _omitted(self) -> dict[Group, Requests]:
        from splitbrain.experiments.measure.users.omitted import omitted_requests  # lazy: only for closed loops

        return omitted_requests(self.table)

    def _count(self, group: Group, spans: Sequence[Span]) -> Counts:
        requests = self.table.requests[group].due_in_any(spans)
        refusals = [error for error in set(requests.errors.tolist()) if error.startswith(REFUSED)]
        is_refused = np.isin(requests.errors, refusals) & requests.answered
        is_ok = requests.outcomes == OK
        return Counts(
            due=int(requests.sizes.sum()),
            answered=int(requests.sizes[requests.answered].sum()),
            refused=int(requests.sizes[is_refused].sum()),
            ok=int(requests.sizes[is_ok].sum()),
            stale=int(requests.stale[is_ok].sum()),
        )

    @cached_property
    def _outages(self) -> dict[Group, list[Span]]:
        table = self.table
        requests = in_columns(self._requests)
        found = outages_in(
            requests, self.groups, span=table.span, step_ns=table.step_ns, closed_loops=table.closed_loops
        )
        by_group: dict[Group, list[Span]] = {group: [] for group in self.groups}
        for index, span in found:
            by_group[self.groups[index]].append(span)
        return by_group

    def _table_of_function(self, function: str | None) -> Table:
        """The table pools all functions of a closed loop. So one function is judged by a table that has no others."""
        if function is None:
            return self.table
        requests = {group: self.table.requests[group] for group in self.table.groups(function=function)}
        return replace(self.table, requests=requests)


def _closed_groups(table: Table, users: Selection) -> list[Group]:
    return [group for group in table.groups(*users) if group.workload in table.closed_loops]


def _parts_in(spans: Sequence[Span], outages: Sequence[Span]) -> list[Span]:
    """The parts of one group's outages, which are in order and apart, that lie in some spans."""
    parts: list[Span] = []
    for span in spans:
        first = bisect_right(outages, span.begin_ns, key=lambda outage: outage.end_ns)
        stop = bisect_left(outages, span.end_ns, key=lambda outage: outage.begin_ns)
        parts += (clipped(outage, span) for outage in outages[first:stop])
    return parts
