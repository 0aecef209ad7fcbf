"""The requests of all groups of users in one table. A run stores it as a part of its evidence."""

from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import DELIVERY, EXPLAINS
from splitbrain.experiments.measure.users.requests import Group, Requests

Column: TypeAlias = NDArray[np.int64]
Indexes: TypeAlias = NDArray[np.intp]
Mask: TypeAlias = NDArray[np.bool_]
UserSet: TypeAlias = frozenset[int]  # indexes into `Facts.users`
Users: TypeAlias = Sequence[tuple[str, str, str]]  # the region, the workload and the function of each group


class RequestColumns(NamedTuple):
    """The requests of all users as columns, in the order in which they were due.

    Each index stands for one request. In a very long run it stands for several alike, as in `Requests`.
    """

    users: Column  # an index into `Facts.users`
    due_ns: Column
    ended_ns: Column
    sizes: Column  # how many requests the index stands for
    answered: Column  # how many of them got an answer
    late: Column  # how many got it only after the workload's `late_margin`
    stale: Column  # how many got a stale answer
    errors: Column  # an index into `Facts.errors`
    causes: Column  # an index into `Facts.causes`
    lag_ns: Column  # how much of the wait the machine's lag can explain; 0 except on Ray

    @property
    def waits_ns(self) -> Column:
        return self.ended_ns - self.due_ns

    @property
    def is_mostly_lag(self) -> Mask:
        """The requests of whose wait the machine's lag can explain at least the share `EXPLAINS`."""
        return np.asarray((self.lag_ns > 0) & (self.lag_ns >= EXPLAINS * self.waits_ns))

    def where(self, chosen: slice | NDArray[np.bool_] | Indexes) -> RequestColumns:
        """The requests that a slice, a mask or some indexes choose."""
        return RequestColumns._make(column[chosen] for column in self)

    def due_in(self, span: Span) -> RequestColumns:
        return self.where(slice(*self.due_ns.searchsorted(span)))

    def of(self, users: UserSet, span: Span | None = None) -> Indexes:
        """The indexes of some users' requests: of all, or of those that were due in a span."""
        first, stop = self.due_ns.searchsorted(span) if span else (0, len(self.users))
        is_chosen = _mask_of(users).take(self.users[first:stop], mode="clip")
        return is_chosen.nonzero()[0] + int(first)


@lru_cache(maxsize=1024)  # the same few sets are asked for many times
def _mask_of(users: UserSet) -> Mask:
    """For each group's index, whether it is among `users`. The last entry is false, and stands for all later groups."""
    is_chosen = np.zeros(max(users) + 2, bool)
    is_chosen[list(users)] = True
    return is_chosen


def in_columns(
    requests_by_group: Mapping[Group, Requests],
    errors: Mapping[Group, Column] | None = None,
    causes: Mapping[Group, Column] | None = None,
) -> RequestColumns:
    """The requests for which somebody waited. The groups are numbered in their order.

    Args:
        errors, causes: each group's part of the columns with these names. By default they are 0.
    """
    tables = [np.zeros((len(RequestColumns._fields), 0), np.int64)]  # so that a run without requests has empty columns
    for index, (group, requests) in enumerate(requests_by_group.items()):
        zeros = np.zeros(len(requests.sizes), np.int64)
        answered = requests.sizes.astype(np.int64) * requests.answered
        columns = RequestColumns(
            users=zeros + index,
            due_ns=requests.due_ns,
            ended_ns=requests.ended_ns,
            sizes=requests.sizes.astype(np.int64),
            answered=answered,
            late=np.where(requests.served, 0, answered),
            stale=requests.stale.astype(np.int64),
            errors=errors[group] if errors else zeros,
            causes=causes[group] if causes else zeros,
            lag_ns=zeros,
        )
        tables.append(np.array(columns, np.int64)[:, requests.is_awaited])
    unordered = RequestColumns._make(np.concatenate(tables, axis=1))
    return unordered.where(np.argsort(unordered.due_ns, kind="stable"))


def workloads_among(users: Users) -> Iterator[UserSet]:
    """The users of each workload. Its deliveries count as a workload of their own, since no client sends them."""
    by_workload: dict[tuple[str, bool], list[int]] = {}
    for index, (_, workload, function) in enumerate(users):
        by_workload.setdefault((workload, function == DELIVERY), []).append(index)
    return map(frozenset, by_workload.values())
