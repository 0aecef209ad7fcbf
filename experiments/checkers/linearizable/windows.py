"""One key of a history that is too long to hold, searched a window at a time.

A window is searched together with the operations after it that are loaded. The first part of the linearization is then
kept, and its operations are dropped. If the next window can't continue from there, that choice may have been wrong, and
a longer stretch is searched from an earlier *cut*. So a key is valid only if a linearization was found.

It is found invalid only from a cut that leaves no choice. Such a cut is *settled*: no operation is open there, the last
one shows the state and began when all changes had ended, and the effect of every unknown one had been seen before. So
every linearization passes the cut in that state. The beginning of the history is settled, too.
"""

import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate, islice, takewhile
from typing import NamedTuple

from splitbrain.experiments.checkers.linearizable.models import NOTHING, KeyValue, State
from splitbrain.experiments.checkers.linearizable.objects import ObjectHistory, Placed
from splitbrain.experiments.checkers.linearizable.search import Finding, Limits, Search, return_ns

WINDOW = 8_000  # operations that are searched together
KEPT_SHARE = 0.75  # of a window's returns, that lie before the next cut
LONG_AGO_NS = -(1 << 62)

Reader = Callable[[int], Iterable[Placed]]
"""The definite operations of a key whose place in the history is at least this, in order of invocation."""


class Unknown(NamedTuple):
    """An operation of unknown outcome whose effect may have been seen."""

    operation: Placed
    met_ns: int | None  # the first return of an operation that certainly saw it; None: none did for certain


class Cut(NamedTuple):
    """A configuration in the search: all operations that returned before it have taken effect."""

    place: int  # of the first operation that was not read
    state: State
    waiting: tuple[Placed, ...]  # read, and not yet in effect
    unknown: tuple[Unknown, ...]  # that have not taken effect
    ended_ns: int  # the last return of an operation that took effect
    changed_ns: int  # the last return of one that changed the state
    settled: bool


class Judged(NamedTuple):
    """The result for a key."""

    finding: Finding
    windows: int
    condemned: tuple[Cut, int] | None = None  # from this settled cut to this place no order exists


class Window(NamedTuple):
    """Operations that are searched together."""

    read: list[Placed]  # all of them, in order of invocation
    definite: list[Placed]
    unknown: list[Placed]  # of unknown outcome; then those that are still open at the end
    place: int  # of the first operation that was not read
    is_last: bool


def seen_unknown(unknown: Sequence[Placed], definite: Iterable[Placed], model: KeyValue) -> list[Unknown]:
    """The unknown operations whose effect may have been seen (see `Model.visible`); streams the definite ones."""
    if not unknown:
        return []
    gives = [model.gives(one) for one in unknown]
    givers = Counter(gives)
    met_ns: dict[object, int] = {}
    seen: dict[int, Placed] = {}
    for part in _parts(definite, max(WINDOW, len(unknown))):  # each part takes a pass over the unknown ones
        seen.update((one.place, one) for one in model.visible(unknown, part))
        for one in part:
            if (value := model.needs(one)) in givers:
                met_ns[value] = min(return_ns(one), met_ns.get(value, return_ns(one)))
            if (value := model.gives(one)) in givers:
                givers[value] += 1
    at_first = model.shows(model.initial)
    return [
        Unknown(one, met_ns.get(value) if givers[value] == 1 and value not in (NOTHING, at_first) else None)
        for one, value in zip(unknown, gives, strict=True)
        if one.place in seen
    ]


def _parts(operations: Iterable[Placed], size: int) -> Iterator[list[Placed]]:
    part: list[Placed] = []
    for one in operations:
        part.append(one)
        if len(part) == size:
            yield part
            part = []
    if part:
        yield part


class Windows:
    """The search of one key."""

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
        """Args:
        most: operations that may be searched at once, where a window is not enough.
        """
        self.key = key
        self.model = model
        self.bound_ns = bound_ns
        self.read = read
        self.unknown = tuple(unknown)
        self.most = most
        in_order = sorted(unknown, key=lambda one: one.operation.invoke_ns)
        self._begun_ns = [one.operation.invoke_ns - bound_ns for one in in_order]
        met_ns = (math.inf if one.met_ns is None else one.met_ns + bound_ns for one in in_order)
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
                found = self.search_again([cut, before, settled], window, limits)
                if isinstance(found, Judged):
                    return found
                cut, window, search = found
            elif finding.linearizable is None:
                return Judged(finding, self.windows)
            if window.is_last:
                return Judged(Finding(True, self.configurations), self.windows)
            before, cut = cut, self.next_cut(cut, window, search)
            settled = cut if cut.settled else settled

    def fill(self, cut: Cut, stream: Iterator[Placed]) -> Window:
        """Read the next window after a cut."""
        read = list(cut.waiting)
        for fresh, one in enumerate(stream, start=1):
            read.append(one)
            if len(read) >= WINDOW and fresh >= WINDOW // 4:
                return self.closed(cut, read, one.place + 1, is_last=False)
        return self.closed(cut, read, read[-1].place + 1 if read else 0, is_last=True)

    def closed(self, cut: Cut, read: list[Placed], place: int, *, is_last: bool) -> Window:
        """Close a window. Operations that are still open when the first unread one may begin count as unknown.

        Open read-only operations are left out, since they change nothing. Of the others only the effect matters.
        """
        unknown = [one.operation for one in cut.unknown]
        if is_last:
            return Window(read, read, unknown, place, True)
        horizon_ns = read[-1].invoke_ns - self.bound_ns
        definite = [one for one in read if return_ns(one) + self.bound_ns < horizon_ns]
        unknown = [one for one in unknown if one.invoke_ns <= horizon_ns]
        open_ = (one for one in read if return_ns(one) + self.bound_ns >= horizon_ns)
        unknown += [one for one in open_ if not self.model.only_looks(one.function, one.outcome)]
        return Window(read, definite, unknown, place, False)

    def search(self, cut: Cut, window: Window, limits: Limits) -> tuple[Search, Finding]:
        """Search a window from a cut."""
        self.windows += 1
        search = Search(ObjectHistory(self.key, window.definite, window.unknown, self.bound_ns), self.model)
        finding = search.run(cut.state, limits)
        self.configurations += finding.configurations
        return search, finding._replace(configurations=self.configurations)

    def search_again(
        self, cuts: Sequence[Cut], failed: Window, limits: Limits
    ) -> "tuple[Cut, Window, Search] | Judged":
        """The first of these cuts has no linearization: search from the earlier ones, back to a settled one."""
        tried = cuts[0]
        for cut in cuts[1:]:
            if tried.settled:
                break
            if cut.place == tried.place:
                continue
            fresh = takewhile(lambda one: one.place < failed.place, self.read(cut.place))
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
        returns = sorted(return_ns(one) + self.bound_ns for one in window.definite)
        at_ns = returns[int(len(returns) * KEPT_SHARE)] if returns else LONG_AGO_NS
        settled_ns = self.settled_at(cut, window, at_ns)
        at_ns = at_ns if settled_ns is None else settled_ns
        order = search.order()
        due = [number >= 0 and return_ns(window.definite[number]) + self.bound_ns < at_ns for number, _ in order]
        kept = order[: len(due) - due[::-1].index(True) if any(due) else 0]
        taken = {(window.definite[number] if number >= 0 else window.unknown[~number]).place for number, _ in kept}
        gone = [one for one in window.read if one.place in taken]
        changes = [return_ns(one) for one in gone if not self.model.only_looks(one.function, one.outcome)]
        return Cut(
            place=window.place,
            state=kept[-1][1] if kept else cut.state,
            waiting=tuple(one for one in window.read if one.place not in taken),
            unknown=tuple(one for one in cut.unknown if one.operation.place not in taken),
            ended_ns=max([cut.ended_ns, *map(return_ns, gone)]),
            changed_ns=max([cut.changed_ns, *changes]),
            settled=settled_ns is not None,
        )

    def settled_at(self, cut: Cut, window: Window, until_ns: int) -> int | None:
        """The last moment up to then at which a cut is settled; None if there is none."""
        found = None
        ended_ns, changed_ns, fixes_state = cut.ended_ns, cut.changed_ns, False
        for one in window.read:
            begin_ns = one.invoke_ns - self.bound_ns
            if begin_ns > until_ns:
                break
            if fixes_state and ended_ns + self.bound_ns < begin_ns and self.nothing_unknown_before(begin_ns):
                found = begin_ns
            looks = self.model.only_looks(one.function, one.outcome)
            fixes_state = changed_ns + self.bound_ns < begin_ns and (not looks or self.model.needs(one) is not NOTHING)
            ended_ns = max(ended_ns, return_ns(one))
            if not looks:
                changed_ns = max(changed_ns, return_ns(one))
        return found

    def nothing_unknown_before(self, moment_ns: int) -> bool:
        """Whether all operations of unknown outcome that had begun by then had certainly taken effect."""
        return self._all_met_ns[bisect_left(self._begun_ns, moment_ns)] < moment_ns
