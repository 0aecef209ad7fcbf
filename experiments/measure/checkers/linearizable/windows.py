"""Searches one key of a history that is too long for memory, a window at a time.

A window is searched together with the operations after it that are loaded. The first part of the linearization is then
kept, and its operations are dropped. If the next window can't continue from there, that choice may have been wrong, and
a longer stretch is searched from an earlier *cut*. So a key is valid only if a linearization was found.

It is found invalid only from a cut that leaves no choice. Such a cut is *settled*: no operation is open there, the last
operation determines the state and began after all writes had ended, and the effect of every unknown operation had been
observed before. So every linearization passes the cut in that state. The beginning of the history is settled, too.
"""

import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate, islice, takewhile
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.linearizable.models import NOTHING, KeyValue, State
from splitbrain.experiments.measure.checkers.linearizable.objects import IndexedOperation, ObjectHistory
from splitbrain.experiments.measure.checkers.linearizable.search import Finding, Limits, Search, return_ns

WINDOW = 8_000  # operations that are searched together
KEPT_SHARE = 0.75  # the share of a window's returns that lie before the next cut
LONG_AGO_NS = -(1 << 62)

Reader = Callable[[int], Iterable[IndexedOperation]]
"""Yields the definite operations of a key from a history index on, in order of invocation."""


class Unknown(NamedTuple):
    """An operation of unknown outcome whose effect may have been seen."""

    operation: IndexedOperation
    met_ns: int | None  # the first return of an operation that certainly observed it, if any


class Cut(NamedTuple):
    """A configuration in the search: all operations that returned before it have taken effect."""

    place: int  # history index of the first operation not yet loaded
    state: State
    waiting: tuple[IndexedOperation, ...]  # loaded, but not yet in effect
    unknown: tuple[Unknown, ...]  # that have not taken effect
    ended_ns: int  # the last return of an operation that took effect
    changed_ns: int  # the last return of such an operation that changed the state
    settled: bool


class Judged(NamedTuple):
    """The result for a key."""

    finding: Finding
    windows: int
    condemned: tuple[Cut, int] | None = None  # no order exists from this settled cut to this history index


class Window(NamedTuple):
    """Operations that are searched together."""

    read: list[IndexedOperation]  # all that were loaded, in order of invocation
    definite: list[IndexedOperation]
    unknown: list[IndexedOperation]  # of unknown outcome; then those that are still open at the end
    place: int  # history index of the first operation not yet loaded
    is_last: bool


def seen_unknown(
    unknown: Sequence[IndexedOperation], definite: Iterable[IndexedOperation], model: KeyValue
) -> list[Unknown]:
    """The unknown operations whose effect may have been observed (`Model.visible`). Streams over `definite`."""
    if not unknown:
        return []
    gives = [model.gives(operation) for operation in unknown]
    givers = Counter(gives)
    met_ns: dict[object, int] = {}
    seen: dict[int, IndexedOperation] = {}
    for part in _parts(definite, max(WINDOW, len(unknown))):  # each part takes a pass over the unknown ones
        seen.update((operation.place, operation) for operation in model.visible(unknown, part))
        for operation in part:
            if (value := model.needs(operation)) in givers:
                met_ns[value] = min(return_ns(operation), met_ns.get(value, return_ns(operation)))
            if (value := model.gives(operation)) in givers:
                givers[value] += 1
    initial = model.shows(model.initial)
    return [
        Unknown(operation, met_ns.get(value) if givers[value] == 1 and value not in (NOTHING, initial) else None)
        for operation, value in zip(unknown, gives, strict=True)
        if operation.place in seen
    ]


def _parts(operations: Iterable[IndexedOperation], size: int) -> Iterator[list[IndexedOperation]]:
    part: list[IndexedOperation] = []
    for operation in operations:
        part.append(operation)
        if len(part) == size:
            yield part
            part = []
    if part:
        yield part


class Windows:
    """The windowed search of one key."""

    def __init__(
        self,
        key: str,
        model: KeyValue,
        bound_ns: int,
        *,
        read: Reader,
        unknown: Sequence[Unknown],
        most: int,
    ) -> None:
        """`most` is how many operations may be searched at once when one window is not enough."""
        self.key = key
        self.model = model
        self.bound_ns = bound_ns
        self.read = read
        self.unknown = tuple(unknown)
        self.most = most
        in_order = sorted(unknown, key=lambda entry: entry.operation.invoke_ns)
        self._begun_ns = [entry.operation.invoke_ns - bound_ns for entry in in_order]
        met_ns = (math.inf if entry.met_ns is None else entry.met_ns + bound_ns for entry in in_order)
        self._all_met_ns = list(accumulate(met_ns, max, initial=-math.inf))  # [n]: when the first n had been seen
        self.windows = self.configurations = 0

    def judge(self, limits: Limits) -> Judged:
        """Search window after window."""
        cut = settled = before = Cut(0, self.model.initial, (), self.unknown, LONG_AGO_NS, LONG_AGO_NS, True)
        stream = iter(self.read(0))
        while True:
            window = self.fill(cut, stream)
            search, finding = self.search(cut, window, limits)
            if finding.linearizable is False:
                retried = self.search_again([cut, before, settled], window, limits)
                if isinstance(retried, Judged):
                    return retried
                cut, window, search = retried
            elif finding.linearizable is None:
                return Judged(finding, self.windows)
            if window.is_last:
                return Judged(Finding(True, self.configurations), self.windows)
            before, cut = cut, self.next_cut(cut, window, search)
            settled = cut if cut.settled else settled

    def fill(self, cut: Cut, stream: Iterator[IndexedOperation]) -> Window:
        """Read the next window after a cut."""
        read = list(cut.waiting)
        for fresh, operation in enumerate(stream, start=1):
            read.append(operation)
            if len(read) >= WINDOW and fresh >= WINDOW // 4:
                return self.closed(cut, read, operation.place + 1, is_last=False)
        return self.closed(cut, read, read[-1].place + 1 if read else 0, is_last=True)

    def closed(self, cut: Cut, read: list[IndexedOperation], place: int, *, is_last: bool) -> Window:
        """Close a window. Operations that are still open when the first unread one may begin count as unknown.

        Open read-only operations are left out, since they change nothing. Of the others only the effect matters.
        """
        unknown = [item.operation for item in cut.unknown]
        if is_last:
            return Window(read, read, unknown, place, True)
        horizon_ns = read[-1].invoke_ns - self.bound_ns
        definite = [item for item in read if return_ns(item) + self.bound_ns < horizon_ns]
        unknown = [item for item in unknown if item.invoke_ns <= horizon_ns]
        open_ = (item for item in read if return_ns(item) + self.bound_ns >= horizon_ns)
        unknown += [item for item in open_ if not self.model.only_looks(item.function, item.outcome)]
        return Window(read, definite, unknown, place, False)

    def search(self, cut: Cut, window: Window, limits: Limits) -> tuple[Search, Finding]:
        """Search a window from a cut."""
        self.windows += 1
        search = Search(ObjectHistory(self.key, window.definite, window.unknown, self.bound_ns), self.model)
        finding = search.run(cut.state, limits)
        self.configurations += finding.configurations
        return search, finding._replace(configurations=self.configurations)

    def search_again(self, cuts: Sequence[Cut], failed: Window, limits: Limits) -> tuple[Cut, Window, Search] | Judged:
        """The first of these cuts has no linearization: search from the earlier ones, back to a settled one."""
        tried = cuts[0]
        for cut in cuts[1:]:
            if tried.settled:
                break
            if cut.place == tried.place:
                continue
            fresh = takewhile(lambda operation: operation.place < failed.place, self.read(cut.place))
            read = [*cut.waiting, *islice(fresh, self.most + 1)]
            if len(read) > self.most:
                why = f"the search would have to backtrack over more than {self.most:,} operations"
                return Judged(Finding(None, self.configurations, why), self.windows)
            window = self.closed(cut, read, failed.place, is_last=failed.is_last)
            search, finding = self.search(cut, window, limits)
            if finding.linearizable is None:
                return Judged(finding, self.windows)
            if finding.linearizable:
                return cut, window, search
            tried = cut
        return Judged(Finding(False, self.configurations), self.windows, (tried, failed.place))

    def next_cut(self, cut: Cut, window: Window, search: Search) -> Cut:
        """Keep the first part of the linearization that was found."""
        returns = sorted(return_ns(item) + self.bound_ns for item in window.definite)
        at_ns = returns[int(len(returns) * KEPT_SHARE)] if returns else LONG_AGO_NS
        settled_ns = self.settled_at(cut, window, at_ns)
        at_ns = at_ns if settled_ns is None else settled_ns
        order = search.order()
        due = [number >= 0 and return_ns(window.definite[number]) + self.bound_ns < at_ns for number, _ in order]
        kept = order[: len(due) - due[::-1].index(True) if any(due) else 0]
        taken = {(window.definite[number] if number >= 0 else window.unknown[~number]).place for number, _ in kept}
        gone = [item for item in window.read if item.place in taken]
        changes = [return_ns(item) for item in gone if not self.model.only_looks(item.function, item.outcome)]
        return Cut(
            place=window.place,
            state=kept[-1][1] if kept else cut.state,
            waiting=tuple(item for item in window.read if item.place not in taken),
            unknown=tuple(item for item in cut.unknown if item.operation.place not in taken),
            ended_ns=max([cut.ended_ns, *map(return_ns, gone)]),
            changed_ns=max([cut.changed_ns, *changes]),
            settled=settled_ns is not None,
        )

    def settled_at(self, cut: Cut, window: Window, until_ns: int) -> int | None:
        """The last time up to `until_ns` at which a cut is settled, or None."""
        settled_ns = None
        ended_ns, changed_ns, fixes_state = cut.ended_ns, cut.changed_ns, False
        for operation in window.read:
            begin_ns = operation.invoke_ns - self.bound_ns
            if begin_ns > until_ns:
                break
            if fixes_state and ended_ns + self.bound_ns < begin_ns and self.nothing_unknown_before(begin_ns):
                settled_ns = begin_ns
            read_only = self.model.only_looks(operation.function, operation.outcome)
            fixes_state = changed_ns + self.bound_ns < begin_ns and (
                not read_only or self.model.needs(operation) is not NOTHING
            )
            ended_ns = max(ended_ns, return_ns(operation))
            if not read_only:
                changed_ns = max(changed_ns, return_ns(operation))
        return settled_ns

    def nothing_unknown_before(self, moment_ns: int) -> bool:
        """Whether all operations of unknown outcome that had begun by then had certainly taken effect."""
        return self._all_met_ns[bisect_left(self._begun_ns, moment_ns)] < moment_ns
