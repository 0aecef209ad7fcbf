"""Collects the events of a run, and keeps the frequent kinds out of memory if there are too many.

`Events` collects them. A short run ends up with `HeldEvents`, a plain list; a long one with `LazyEvents`, which reads
the frequent kinds from disk again.
"""

import heapq
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain, islice, starmap
from operator import itemgetter
from typing import NamedTuple, overload

from splitbrain.actors.message import Event, NodeId
from splitbrain.cluster.journal import (
    Entry,
    Written,
)
from splitbrain.experiments.measure.recording.recording import ELSEWHERE, HeldEvents, IndexedEvents, Observed, Reaches

MANY = 200_000
"""A recording with more events than this does not keep them in memory, if they can be read again."""
MANY_OF_A_KIND = 20_000
"""Such a recording still keeps in memory the kinds that have at most this many events."""


class LazyEvents(Sequence[Observed], IndexedEvents):
    """Events that are too many for memory. Those of rare kinds stay there, and the others come from an `EventFile`.

    So the journal is read at most once, however many readers these events and their parts have.
    """

    def __init__(
        self,
        again: Callable[[], Iterable[Entry]],
        count: int | None,
        rare: Mapping[type[Event], Sequence[tuple[int, Observed]] | None],
    ) -> None:
        """Args:
        count: the number of events; None: they are counted on demand.
        rare: kind -> its events, each with its index among all events; None if that kind has too many.
        """
        from splitbrain.experiments.measure.recording.event_file import EventFile  # lazy: few runs are long

        self._again = again
        self._count = count
        self._rare = rare
        self._file = EventFile(lambda: (entry for entry in again() if type(entry.item) not in ELSEWHERE))
        self._filters: tuple[Callable[[Observed], bool], ...] = ()  # those of `only`

    def __len__(self) -> int:
        if self._count is None:
            self._count = sum(1 for _ in self)
        return self._count

    def __iter__(self) -> Iterator[Observed]:
        return self._kept(self._file.read())

    def _kept(self, entries: Iterable[Written]) -> Iterator[Observed]:
        events: Iterator[Observed] = starmap(Observed, entries)
        for keep in self._filters:
            events = filter(keep, events)
        return events

    def of_kinds(self, kinds: tuple[type[Event], ...]) -> Iterator[Observed]:
        lists = [self._rare[kind] for kind in kinds if kind in self._rare]
        rare = [events for events in lists if events is not None]
        if len(rare) == len(lists):
            return (observed for _, observed in heapq.merge(*rare, key=lambda pair: pair[0]))
        return self._kept(self._file.read(kinds))

    def held_if_few(self) -> HeldEvents | LazyEvents:
        """All events in memory, if there are at most MANY; the journal is read again only if a kind is frequent."""
        if len(self) > MANY:
            return self
        rare = [events for events in self._rare.values() if events is not None]
        if len(rare) < len(self._rare):
            return HeldEvents(self._kept(self._file.journal()))
        return HeldEvents(observed for _, observed in sorted(chain.from_iterable(rare), key=itemgetter(0)))

    def only(self, keep: Callable[[Observed], bool]) -> LazyEvents:
        """The events for which `keep` returns true."""
        rare = {
            kind: None if events is None else [pair for pair in events if keep(pair[1])]
            for kind, events in self._rare.items()
        }
        part = LazyEvents(self._again, None, rare)
        part._file, part._filters = self._file, (*self._filters, keep)
        return part

    def __reversed__(self) -> Iterator[Observed]:
        return reversed(list(self))  # the inherited method would read the file once for each event

    @overload
    def __getitem__(self, place: int) -> Observed: ...
    @overload
    def __getitem__(self, place: slice) -> list[Observed]: ...
    def __getitem__(self, place: int | slice) -> Observed | list[Observed]:
        if isinstance(place, slice):
            return list(self)[place]
        if not -len(self) <= place < len(self):
            raise IndexError(place)
        return next(islice(self, place % len(self), None))


class FrequentEvents(NamedTuple):
    """A summary of the events that are too many for memory."""

    counts: Mapping[type[Event], int]  # by kind
    reach: int | None = None  # the largest index of `Committed`, if that is one of the kinds
    reaches: Reaches | None = None  # the same by node
    reaches_before_wait: Reaches | None = None  # the same before the wait of the final phase


def too_many(counts: Mapping[type[Event], int]) -> dict[type[Event], int]:
    """The counts of those kinds of events that `Events` drops because they are too many."""
    recorded = {kind: count for kind, count in counts.items() if kind not in ELSEWHERE}
    return {kind: count for kind, count in recorded.items() if count > MANY_OF_A_KIND and sum(recorded.values()) > MANY}


class Events:
    """Collects the events of a run, and drops frequent kinds from memory if they can be read again."""

    def __init__(self, again: Callable[[], Iterable[Entry]] | None, common: FrequentEvents | None = None) -> None:
        self._again = again
        self._count = 0
        self._all = HeldEvents()
        self._rare: dict[type[Event], list[tuple[int, Observed]] | None] | None = None  # None while all are in memory
        self.let_go: set[type[Event]] = set()  # the frequent kinds, which are dropped
        if common is not None:
            self._rare = dict.fromkeys(common.counts)
            self.let_go.update(common.counts)
            self.count(sum(common.counts.values()))

    def count(self, passed: int) -> None:
        """Add `passed` events of dropped kinds to the total."""
        self._count += passed

    def take(self, time_ns: int, node: NodeId, event: Event) -> None:
        """Add one event."""
        index = self._count
        self._count += 1
        if self._rare is None:
            self._all.append(Observed(time_ns, node, event))
            if self._again is not None and self._count > MANY:
                self._drop_frequent_kinds()
        elif type(event) not in self.let_go:
            self._keep_if_rare(index, Observed(time_ns, node, event), self._rare)

    def hold_less(self) -> None:
        """Drop frequent kinds from now on, even though the total is still below MANY."""
        if self._rare is None:
            self._drop_frequent_kinds()

    def told(self) -> Sequence[Observed]:
        """All events, in the order in which they were added."""
        if self._rare is None or self._again is None:
            return self._all
        return LazyEvents(self._again, self._count, self._rare)

    def _drop_frequent_kinds(self) -> None:
        self._rare = {}
        for index, observed in enumerate(self._all):
            self._keep_if_rare(index, observed, self._rare)
        self._all.clear()

    def _keep_if_rare(
        self, index: int, observed: Observed, rare: dict[type[Event], list[tuple[int, Observed]] | None]
    ) -> None:
        kind = type(observed.event)
        held = rare.setdefault(kind, [])
        if held is None:
            return
        if len(held) < MANY_OF_A_KIND:
            held.append((index, observed))
        else:
            rare[kind] = None
            self.let_go.add(kind)
