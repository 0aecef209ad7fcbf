"""The search for one order of all steps, which learns from each dead end.

Steps are appended to an order, by the time of their return where there is a choice. A step that can't come next has a
`Wait`: as long as some pairs of steps are ordered as they are now, one of some other steps must precede it. The search
follows these waits to a step that can come next. If they only lead to each other, no order has all those pairs: the
search takes back the latest write among them, and keeps the pairs as a further `Wait` of that write. A dead end without
any pair proves that there is no order at all.

Each dead end gives a wait that its write did not have, so the search ends. It is conflict-driven learning as in SAT
solvers (Marques-Silva and Sakallah, "GRASP", 1999), on the order of pairs of steps.
"""

import time
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Hashable, Sequence
from heapq import heappop, heappush
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.measure.checkers.linearizable.models import NOTHING
from splitbrain.experiments.measure.checkers.sequential.steps import NONE, Steps

LATER = 1 << 62
"""The position of a step that is not in the order yet."""
MOST_PAIRS = 3_000_000  # in all that was learned; about 100 bytes each
TURN_S = 0.2  # the time slice of each of the two searches
CHECK_CLOCK_EVERY = 64  # loop iterations

Pair: TypeAlias = tuple[int, int]
"""(write, step): the write takes effect, and the step does not precede it."""


class Wait(NamedTuple):
    """In every order with all these pairs, a step takes effect only after one of `others`."""

    pairs: Sequence[Pair]
    others: Sequence[int]
    dead_end: int | None = None  # index of the dead end that it was learned from


class DeadEnd(NamedTuple):
    """The steps and earlier dead ends that a dead end follows from."""

    steps: tuple[int, ...]
    earlier: tuple[int, ...]  # dead ends


class Finding(NamedTuple):
    """The result of a search."""

    ordered: bool | None  # None: a limit was reached
    steps: list[int]  # if there is no order, those that the proof uses
    dead_ends: int
    limit: str = ""  # which one was reached


def search(steps: Steps, deadline_s: float) -> Finding:
    """Decide whether the steps have an order, until `time.monotonic()` is past the deadline.

    If values repeat, a read has many possible sources, and the search of all orders can take very long. Most systems
    apply writes in real-time order, and an order of that kind is found much sooner. So a second search takes turns
    with the first and tries only those; that it finds none proves nothing.
    """
    every, in_time = Search(steps), None
    while True:
        finding = every.run(min(deadline_s, time.monotonic() + TURN_S))
        if finding.limit != "time" or time.monotonic() > deadline_s:
            return finding
        in_time = in_time or Search(steps, in_time=True)
        narrow = in_time.run(min(deadline_s, time.monotonic() + TURN_S))
        if narrow.ordered:
            return narrow
        if narrow.limit != "time":
            return every.run(deadline_s)


class Search:
    """The order so far, and what was learned."""

    def __init__(self, steps: Steps, *, in_time: bool = False) -> None:
        """With `in_time` it tries only orders in which writes keep their order in real time."""
        self._in_time = in_time
        self._steps, self._all = steps, steps.all
        self._order: list[int] = []
        self._position = [LATER] * len(self._all)
        self._done = [0] * len(steps.chains)  # how many steps of each chain are in the order
        self._writes: dict[str, list[int]] = defaultdict(lambda: [NONE])  # of each key, in the order
        self._next_reads: dict[str, set[int]] = defaultdict(set)  # by key: reads that are the next of their chain
        self._learned: dict[int, list[Wait]] = defaultdict(list)
        self._dead_ends: list[DeadEnd] = []
        self._pairs = 0
        # (key, write) -> of each chain, the last definite step that can have found no other write's value.
        self._readers: dict[tuple[str, int], dict[int, int]] = defaultdict(dict)
        for number, step in enumerate(self._all):
            if step.definite and step.needs is not NOTHING and (source := steps.only_source(step)) is not None:
                self._readers[step.key, source][step.chain] = number
        definite = (number for number, step in enumerate(self._all) if step.definite)
        self._goals = sorted(definite, key=steps.times_ns.__getitem__)
        self._rank = {number: rank for rank, number in enumerate(self._goals)}
        self._goal = 0  # all goals before this one are in the order
        self._first_write = 0  # likewise, for goals that write
        self._take_reads([read for chain in range(len(self._done)) for read in self._offer_next(chain)])

    def run(self, deadline_s: float) -> Finding:
        """Go on until there is an order of all definite steps, none can exist, or a limit is reached."""
        turns = 0
        while self._goal < len(self._goals):
            if self._position[self._goals[self._goal]] != LATER:
                self._goal += 1
                continue
            turns += 1
            if turns % CHECK_CLOCK_EVERY == 0 and time.monotonic() > deadline_s:
                return Finding(None, [], len(self._dead_ends), "time")
            if self._pairs > MOST_PAIRS:
                return Finding(None, [], len(self._dead_ends), "memory")
            next_step = self._follow(self._goals[self._goal])
            if isinstance(next_step, int):
                self._take_reads(self._take(next_step))
            elif not self._learn(self._smaller(next_step)):
                return Finding(False, self._proof(), len(self._dead_ends))
        return Finding(True, [], len(self._dead_ends))

    def _follow(self, first: int) -> int | dict[int, Wait]:
        """Follow waits from `first` to a step that can come next. If there is none, return all waits visited."""
        waits: dict[int, Wait] = {}
        heap, seen, times_ns = [(0, first)], {first}, self._steps.times_ns
        while heap:
            number = heappop(heap)[1]
            wait = self._wait(number)
            if wait is None:
                return number
            if not wait.others and self._all[number].definite:
                return {number: wait}
            waits[number] = wait
            for other in wait.others:
                if other not in seen:
                    seen.add(other)
                    heappush(heap, (times_ns[other], other))
        return waits

    def _smaller(self, waits: dict[int, Wait]) -> dict[int, Wait]:
        """Keep the waits reachable from the last definite step: the path to a cycle is not part of the conflict."""
        reached = [next(number for number in reversed(waits) if self._all[number].definite)]
        kept = {reached[0]: waits[reached[0]]}
        for number in reached:
            for other in waits[number].others:
                if other not in kept:
                    kept[other] = waits[other]
                    reached.append(other)
        return kept

    def _wait(self, number: int) -> Wait | None:
        """Why a step can't come next; None if it can."""
        step, position = self._all[number], self._position
        if step.previous != NONE and position[step.previous] == LATER:
            chain = self._all[step.previous].chain
            return Wait((), (self._steps.chains[chain][self._done[chain]],))
        if not step.accepts(self._value(step.key)):
            return self._for_value(number)
        if step.leaves is NOTHING:
            return None
        if self._in_time and (earlier := self._earlier_write(number)) is not None:
            return Wait((), (earlier,))
        last = self._writes[step.key][-1]
        for reader in self._readers.get((step.key, last), {}).values():
            if position[reader] == LATER and reader != number:
                return Wait(() if last == NONE else ((last, number),), (reader,))
        for wait in reversed(self._learned.get(number, ())):
            if all(position[other] == LATER for other in wait.others) and all(
                position[write] < position[other] for write, other in wait.pairs
            ):
                return wait
        return None

    def _earlier_write(self, number: int) -> int | None:
        """A write that is not in the order, and returned before this step began."""
        while self._first_write < len(self._goals):
            write = self._goals[self._first_write]
            if self._position[write] == LATER and self._all[write].leaves is not NOTHING:
                return write if self._steps.times_ns[write] < self._steps.calls_ns[number] else None
            self._first_write += 1
        return None

    def _for_value(self, number: int) -> Wait:
        """A step that needs another value waits for a write of it, since the earlier ones were overwritten."""
        step = self._all[number]
        last = self._writes[step.key][-1]
        pairs, others = [], []
        for chain, writers in self._steps.sources(step).items():
            done = bisect_left(writers, LATER, key=self._position.__getitem__)
            if done:
                pairs.append((writers[done - 1], last))
            if done < len(writers) and chain != step.chain:
                others.append(writers[done])
        if last != NONE and (pairs or step.accepts(self._steps.initial)):
            pairs.append((last, number))
        return Wait(pairs, others)

    def _value(self, key: str) -> Hashable:
        last = self._writes[key][-1]
        return self._steps.initial if last == NONE else self._all[last].leaves

    def _take(self, number: int) -> list[int]:
        """Append a step to the order. Returns: the reads that may have become possible."""
        step = self._all[number]
        self._position[number] = len(self._order)
        self._order.append(number)
        self._done[step.chain] += 1
        if step.leaves is NOTHING:
            self._next_reads[step.key].discard(number)
            return self._offer_next(step.chain)
        self._writes[step.key].append(number)
        return [*self._next_reads[step.key], *self._offer_next(step.chain)]

    def _next_read(self, chain: int) -> list[int]:
        """The next step of a chain, if it only reads."""
        done = self._done[chain]
        return [number for number in self._steps.chains[chain][done : done + 1] if self._all[number].leaves is NOTHING]

    def _offer_next(self, chain: int) -> list[int]:
        reads = self._next_read(chain)
        for read in reads:
            self._next_reads[self._all[read].key].add(read)
        return reads

    def _take_reads(self, reads: list[int]) -> None:
        """Take each read that is possible, and those after it: a read changes nothing, so earlier is never worse."""
        while reads:
            number = reads.pop()
            step = self._all[number]
            if self._position[number] == LATER and step.accepts(self._value(step.key)):
                reads += self._take(number)

    def _take_back(self, length: int) -> None:
        """Shorten the order."""
        while len(self._order) > length:
            number = self._order.pop()
            step = self._all[number]
            for read in self._next_read(step.chain):
                self._next_reads[self._all[read].key].discard(read)
            self._position[number] = LATER
            self._done[step.chain] -= 1
            self._offer_next(step.chain)
            if step.leaves is not NOTHING:
                self._writes[step.key].pop()
            self._goal = min(self._goal, self._rank.get(number, LATER))
            self._first_write = min(self._first_write, self._rank.get(number, LATER))

    def _learn(self, waits: dict[int, Wait]) -> bool:
        """Learn a wait from a dead end, and backtrack. Returns False if no choice led to the dead end."""
        pairs = {pair for wait in waits.values() for pair in wait.pairs}
        earlier = tuple(wait.dead_end for wait in waits.values() if wait.dead_end is not None)
        self._dead_ends.append(DeadEnd(tuple({*waits, *(number for pair in pairs for number in pair)}), earlier))
        self._pairs += len(pairs) + len(waits)
        chosen = sorted(pair for pair in pairs if self._all[pair[0]].chain != self._all[pair[1]].chain)
        if not chosen:
            return False
        latest = max((write for write, _ in chosen), key=self._position.__getitem__)
        others = [other for write, other in chosen if write == latest]
        rest = [pair for pair in chosen if pair[0] != latest]
        self._learned[latest].append(Wait(rest, others, len(self._dead_ends) - 1))
        self._take_back(self._position[latest])
        return True

    def _proof(self) -> list[int]:
        """The steps from which the last dead end follows."""
        used, steps = {len(self._dead_ends) - 1}, set[int]()
        for index in reversed(range(len(self._dead_ends))):
            if index in used:
                steps.update(self._dead_ends[index].steps)
                used.update(self._dead_ends[index].earlier)
        return sorted(steps)
