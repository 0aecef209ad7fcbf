"""Decides the levels that say which transactions a reader must see: atomic views, read atomic, causal consistency.

Each level has a rule for what is *visible* to a read. A visible transaction that wrote the key must precede the writer
of the version that was read. The level holds iff some order of all transactions satisfies these constraints and the
known dependencies (Biswas and Enea, OOPSLA 2019, section 3; the axioms are those of Cerone and others, CONCUR 2015).

Constraints are generated lazily: take an order, add those that it breaks, and repeat until none is broken or no order
is left. So only writers between a version and its reader are examined, which are few.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.experiments.measure.checkers.components import in_order
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.observed import (
    Observation,
    Observed,
    OutOfBudget,
    Pair,
    a_cycle,
    listed,
    path,
    without_order,
)
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL
from splitbrain.experiments.measure.checkers.transactions.time_order import process_order

STEPS, STEPS_A_READ = 5_000_000, 200  # the search budget: a base, plus steps per read
BITS_A_STEP = 4_096
MOST = 1_000  # cases reported at most


class Visible(NamedTuple):
    """A rule for which transactions must be visible to a read, besides those whose writes it returned."""

    later_reads: bool = False  # those observed by later reads of its transaction, not only by earlier ones
    transitive: bool = False  # and all that were visible to them
    sessions: bool = False  # and the earlier transactions of its process


class Missed(NamedTuple):
    """A read, and a visible writer of its key that is ordered after the version that the read returned."""

    read: Observation
    writer: int


def violations(observed: Observed, rule: Visible) -> list[Case]:
    """The reads that no order of the transactions explains under a rule. Raises OutOfBudget."""
    return _Search(observed, rule).violations()


def conflict_violations(observed: Observed, rule: Visible) -> list[Case]:
    """Like `violations`, where of two writers of a key the later one must see the earlier (the axiom NoConflict).

    Where the order of two writes is unknown, both are tried. Raises OutOfBudget.
    """
    return _Search(observed, rule).conflict_violations()


class _Search:
    """Lazy constraint generation for one visibility rule."""

    def __init__(self, observed: Observed, rule: Visible) -> None:
        self.observed, self.rule = observed, rule
        self.steps = STEPS + STEPS_A_READ * len(observed.reads)
        self.reads: dict[int, list[Observation]] = defaultdict(list)
        self.saw: dict[int, dict[int, None]] = defaultdict(dict)
        for read in observed.reads:
            if rule.later_reads or not read.lacked:  # repeatable read implies atomic views, and allows phantoms
                self.reads[read.node].append(read)
                self.saw[read.node].update(dict.fromkeys(read.seen))
        self.known = list(observed.dependencies())
        if rule.sessions:
            sessions = process_order(observed.acts.history)
            for earlier, later in zip(sessions.source.tolist(), sessions.target.tolist(), strict=True):
                self.saw[later][earlier] = None
                self.known.append((earlier, later))

    def violations(self) -> list[Case]:
        ends = self.observed.ends()
        added: dict[Pair, Missed] = {}
        while (order := in_order((*self.known, *added), ends)) is not None:
            self._spend(len(order) + len(self.known))
            missed = list(self._missed(order))
            certain = [miss for miss in missed if self._is_certain(miss)]
            if certain or not missed:
                return [self._case([miss]) for miss in certain[:MOST]]
            added |= {(miss.writer, miss.read.writer): miss for miss in missed}
        cycle = a_cycle([*self.known, *added])
        return [self._case([added[pair] for pair in pairwise(cycle) if pair in added], cycle)]

    def conflict_violations(self) -> list[Case]:
        read_from, known = self.saw, set(self.known)
        involved: set[int] = set()

        def repairs(order: list[int]) -> list[Pair] | None:
            self.saw = self._with_earlier_writers(read_from, order)
            missed = next(self._missed(order), None)
            if missed is None:
                return None
            read, writer = missed
            chain = path(self.saw, read.node, writer)
            involved.update(chain)
            reversals = [(reader, seen) for reader, seen in pairwise(chain) if seen not in read_from[reader]]
            options = reversals if read.writer == INITIAL else [*reversals, (writer, read.writer)]
            return [(reader, seen) for reader, seen in options if (seen, reader) not in known]

        on_cycles = without_order(self.known, self.observed.ends(), repairs)
        if on_cycles is None:
            return []
        nodes = involved | on_cycles
        description = f"in every order of {listed(nodes)}, one of them misses a write that it must see"
        return [case(f"{description}, since a writer of a key sees the writers before it", *nodes)]

    def _with_earlier_writers(self, saw: dict[int, dict[int, None]], order: list[int]) -> dict[int, dict[int, None]]:
        """Add to what each transaction saw the writers of its keys that precede it in `order`."""
        index = {node: position for position, node in enumerate(order)}
        extended = defaultdict(dict, {node: dict(seen) for node, seen in saw.items()})
        for nodes in self.observed.writes.values():
            writers = sorted(nodes, key=index.__getitem__)
            for position, node in enumerate(writers[1:], 1):
                earlier = writers[position - 1 if self.rule.transitive else 0 : position]
                self._spend(len(earlier))
                extended[node].update(dict.fromkeys(earlier))
        return extended

    def _spend(self, steps: int) -> None:
        self.steps -= steps
        if self.steps < 0:
            raise OutOfBudget

    def _is_certain(self, missed: Missed) -> bool:
        """Whether the writer is known to follow the version that was read."""
        read = missed.read
        return read.writer == INITIAL or missed.writer in self.observed.following.get((read.key, read.writer), ())

    def _missed(self, order: Sequence[int]) -> Iterator[Missed]:
        """For each read, the last visible writer that `order` puts between the version and the reader."""
        index = {node: position for position, node in enumerate(order)} | {INITIAL: -1}
        writers = {key: sorted(index[node] for node in nodes) for key, nodes in self.observed.writes.items()}
        between: dict[int, list[tuple[Observation, range]]] = defaultdict(list)
        oldest: dict[int, int] = {}  # reader -> the lowest index of such a writer
        for node, reads in self.reads.items():
            for read in reads:
                positions = writers.get(read.key, ())
                span = range(bisect_right(positions, index[read.writer]), bisect_left(positions, index[node]))
                if span:
                    between[node].append((read, span))
                    oldest[node] = min(oldest.get(node, len(order)), positions[span[0]])
        pasts = (
            self._pasts(order, index, oldest)
            if self.rule.transitive
            else ((candidate, self.saw[candidate]) for candidate in oldest)
        )
        for node, past in pasts:
            for read, span in between[node]:
                self._spend(len(span))
                visible = past if self.rule.later_reads else self._seen_before(read)
                last = (order[writers[read.key][position]] for position in reversed(span))
                writer = next((candidate for candidate in last if candidate in visible), None)
                if writer is not None:
                    yield Missed(read, writer)

    def _seen_before(self, read: Observation) -> set[int]:
        reads = self.reads[read.node]
        count = next(position for position, other in enumerate(reads) if other is read)
        return {node for other in reads[:count] for node in other.seen}

    def _pasts(
        self, order: Sequence[int], index: dict[int, int], oldest: dict[int, int]
    ) -> Iterator[tuple[int, Container[int]]]:
        """The causal past of each reader in `oldest`, back to that index. A past is kept only while it is needed."""
        needed = dict(oldest)
        last_user: dict[int, int] = {}
        for node in reversed(order):
            if node not in needed:
                continue
            for other in self.saw[node]:
                if index[other] > needed[node]:
                    needed[other] = min(needed.get(other, len(order)), needed[node])
                    last_user.setdefault(other, node)
        pasts: dict[int, int] = {}  # bit d represents the transaction d positions earlier
        for node in filter(needed.__contains__, order):
            past, width = 1, index[node] - needed[node] + 1
            for other in self.saw[node]:
                if index[other] >= needed[node]:
                    self._spend(1 + width // BITS_A_STEP)
                    theirs = pasts.pop(other) if last_user.get(other) == node else pasts.get(other, 1)
                    past |= theirs << index[node] - index[other]
            past &= (1 << width) - 1
            if node in last_user:
                pasts[node] = past
            if node in oldest:
                yield node, _Past(past.to_bytes(width // 8 + 1, "little"), index[node], index)

    def _case(self, missed: Sequence[Missed], cycle: Sequence[int] = ()) -> Case:
        """Describe reads that contradict one another or the known edges of a cycle."""
        parts, keys, nodes = [], [], list(cycle)
        for read, writer in missed:
            _, key, value = self.observed.acts.step(self.observed.writes[read.key][writer])
            chain = path(self.saw, read.node, writer)
            through = f" through {', '.join(f'txn {node}' for node in chain[1:-1][:4])}" if len(chain) > 2 else ""
            description = f"txn {read.node} saw txn {writer}{through}, but missed its {show(value)} in {show_key(key)}"
            parts.append(
                description if read.writer == INITIAL else f"{description} and read txn {read.writer}'s version"
            )
            nodes += [*chain, read.writer]
            keys.append(key)
        description = ", and ".join(parts) + ("; no order of these writes allows that" if cycle else "")
        return case(description, *(node for node in nodes if node != INITIAL), keys=keys)


class _Past:
    """The causal past of a transaction, as far back as it was computed."""

    def __init__(self, bits: bytes, own: int, index: dict[int, int]) -> None:
        self._bits, self._own, self._index = bits, own, index

    def __contains__(self, node: object) -> bool:
        assert isinstance(node, int)
        back = self._own - self._index[node]
        return bool(self._bits[back >> 3] >> (back & 7) & 1)
