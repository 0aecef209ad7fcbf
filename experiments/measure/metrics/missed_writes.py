"""Which acknowledged writes a read of a register or set misses, by the history alone.

A read misses a write that was acknowledged before it began if it lacks the element, or if it returns a value whose
write had ended before that write began. No linearization explains either. Overlapping writes have no known order, so
a register may be staler than its history shows.
"""

from array import array
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import accumulate, filterfalse, islice
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.checker import VALUES
from splitbrain.experiments.measure.checkers.history.sets import ADDS
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import COMPARES, READS, WRITES
from splitbrain.experiments.measure.metrics.sample import NoValue
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, Piece

MODELS = (*VALUES, "linearizable-set")  # under others, the same functions mean something else
MOST_WRITES = 500_000  # of one key; they take about 100 MB


class UnknownValue(NoValue):
    """A read returned a value of unknown age. Other reads can still be judged."""


class Writes:
    """The writes of one key. The acknowledged ones are numbered in the order of their acknowledgements.

    Args:
        writes: those that did not fail, in order of invocation.
        clock_bound_ns: how far clients' clocks may be apart; every operation ends that much later.

    Raises: NoValue, here or for a read, if the history does not show what reads miss.
    """

    def __init__(self, writes: Iterable[Operation], clock_bound_ns: int) -> None:
        self._clock_bound_ns = clock_bound_ns
        self._ended_ns: dict[Any, int] = {None: -ENDLESS_NS}  # by value; a register is None at first
        self._begins_ns, ends_ns, values = array("q"), array("q"), []
        functions, key, count = set(), "", 0
        for write in writes:
            value: Any = write.value
            key, count = write.key, count + 1
            functions.add(write.function)
            if write.function in COMPARES and isinstance(value, tuple) and value:
                value = value[-1]
            self._ended_ns[value] = ENDLESS_NS
            if write.return_ns is not None:
                self._ended_ns[value] = end_ns = write.return_ns + clock_bound_ns
                self._begins_ns.append(write.invoke_ns)
                ends_ns.append(end_ns)
                values.append(value)
        self._is_set = functions.issubset(ADDS)
        if not self._is_set and not functions.issubset(WRITES + COMPARES):
            raise NoValue(f"it needs keys with only writes or only adds, but {key} got {', '.join(sorted(functions))}")
        if not self._is_set and len(self._ended_ns) <= count:
            raise NoValue(f"it needs unique values, but {key} had the same one twice")
        self._order = array("q", sorted(range(len(values)), key=ends_ns.__getitem__))
        self.ends_ns = array("q", sorted(ends_ns))
        self._elements = [values[index] for index in self._order] if self._is_set else []
        self._latest_begins_ns = array("q", accumulate(map(self._begins_ns.__getitem__, self._order), max))

    def missed_by(self, read: Operation, due: int) -> tuple[int, bool] | None:
        """The first write that a read misses of the first `due`, and whether it misses the last; None if it has all.

        Reads must come in order of invocation.
        """
        if self._is_set:
            shown = _elements_of(read) if due else set()
            for element in filterfalse(shown.__contains__, islice(self._elements, due)):
                return self._elements.index(element), self._elements[due - 1] not in shown
            return None
        written_ns = self._ended_ns.get(read.result)
        if written_ns is None:
            raise UnknownValue(f"a read of {read.key} returned a value that no client wrote, or whose write failed")
        if written_ns == ENDLESS_NS:  # the write got no answer, but this read shows that it has taken effect
            self._ended_ns[read.result] = (read.return_ns or 0) + self._clock_bound_ns
        if not due or self._latest_begins_ns[due - 1] <= written_ns:
            return None
        return bisect_right(self._latest_begins_ns, written_ns), self._begins_ns[self._order[due - 1]] > written_ns

    def shown_to(self, reads: Iterable[Operation]) -> Iterator[Operation]:
        """Pass on reads in order of invocation, and note the unanswered writes that they show."""
        for read in reads:
            self.missed_by(read, due=0)
            yield read

    def all_missed_by(self, read: Operation) -> list[int]:
        """Every write that a read misses. It must have been given to `missed_by` or `shown_to`."""
        due = range(bisect_left(self.ends_ns, read.invoke_ns))
        if self._is_set:
            shown = _elements_of(read) if due else set()
            return [number for number in due if self._elements[number] not in shown]
        written_ns = self._ended_ns[read.result]
        later = due[bisect_right(self._latest_begins_ns, written_ns) :]
        return [number for number in later if self._begins_ns[self._order[number]] > written_ns]


def _elements_of(read: Operation) -> set[Any]:
    if not isinstance(read.result, tuple | None):
        raise NoValue(f"a read of {read.key or 'the set'} returned no list of elements")
    return set(read.result or ())


def keys_of(history: Iterable[Operation], clock_bound_ns: int) -> Iterator[tuple[Writes, list[Operation]]]:
    """The writes and the successful reads of each key that was read. Raises NoValue, like `Writes`."""
    reads, writes = defaultdict(list), defaultdict(list)
    for operation in history:
        if operation.function not in READS:
            if operation.outcome != "fail":
                writes[operation.key].append(operation)
        elif operation.outcome == "ok":
            reads[operation.key].append(operation)
    return ((Writes(writes[key], clock_bound_ns), of_key) for key, of_key in reads.items())


def keys_of_piece(piece: Piece, clock_bound_ns: int) -> Iterator[tuple[Writes, Iterable[Operation]]]:
    """Like `keys_of`, for a piece of a long history. The reads of a large key stay on disk."""
    if not piece.is_large:
        yield from keys_of((operation for _, operation in piece), clock_bound_ns)
        return
    writes = piece.history.only(f"key = ? AND function NOT IN {READS} AND outcome != 'fail'", *piece.keys)
    if len(writes) > MOST_WRITES:
        raise NoValue(f"{piece.keys[0]} has more than {MOST_WRITES:,} writes; give the workload more keys")
    reads = piece.history.only(f"key = ? AND function IN {READS} AND outcome = 'ok'", *piece.keys)
    yield Writes(writes, clock_bound_ns), reads
