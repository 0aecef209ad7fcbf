"""Decides the levels in which each transaction reads a prefix of one order of commits.

Each transaction is split into its start, where it reads, and its commit, where it writes. Prefix consistency holds iff
the halves have a serial order; snapshot isolation, if also no two writers of a key overlap (Biswas and Enea, OOPSLA
2019, sections 4.2 and 4.3). Where the order of versions is known this is one topological sort. Where it is not, both
orders of two writes are tried, within a budget.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import pairwise

from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.measure.checkers.transactions.observed import Observed, Pair, listed, without_order
from splitbrain.experiments.measure.checkers.transactions.registers import INITIAL
from splitbrain.experiments.measure.checkers.transactions.time_order import process_order


def without_snapshots(
    observed: Observed, *, exclusive: bool = False, sessions: bool = False, in_time: bool = False
) -> list[Case]:
    """Return one case if no commit order gives each transaction a prefix to read, else none. Raises OutOfBudget.

    Args:
        exclusive: of two writers of a key, one must commit before the other starts.
        sessions: a snapshot must include the earlier transactions of its process.
        in_time: it must include all transactions that had ended; this takes quadratic time.
    """
    earlier = process_order(observed.acts.history)
    before = list(zip(earlier.source.tolist(), earlier.target.tolist(), strict=True)) if sessions else []
    before += _in_time(observed) if in_time else ()
    known = [*((_commit(first), _start(second)) for first, second in before), *_known(observed, exclusive)]
    priority = [end for end in observed.ends() for _ in range(2)]
    halves = without_order(known, priority, lambda order: next(_conflicts(observed, order, exclusive), None))
    if halves is None:
        return []
    nodes = {half // 2 for half in halves}
    apart = ", with one writer of a key at a time" if exclusive else ""
    return [case(f"no order of commits gives each of {listed(nodes)} a snapshot with what it read{apart}", *nodes)]


def _in_time(observed: Observed) -> Iterator[Pair]:
    """Pairs of which the first had ended when the second began, with no transaction between them."""
    history, slack_ns = observed.acts.history, 2 * observed.clock_bound_ns
    times = list(enumerate(zip(history.invoke_ns.tolist(), history.return_ns.tolist(), strict=True)))
    for node, (begin, _) in times:
        ended = [(other, began, end + slack_ns) for other, (began, end) in times[:node] if end + slack_ns < begin]
        yield from ((other, node) for other, _, end in ended if end >= ended[-1][1])


def _start(node: int) -> int:
    return 2 * node


def _commit(node: int) -> int:
    return 2 * node + 1


def _known(observed: Observed, exclusive: bool) -> Iterator[Pair]:
    """The edges between starts and commits that hold in every order."""
    yield from ((_start(node), _commit(node)) for node in range(len(observed.acts.history)))
    for (_, writer), later in observed.following.items():
        if writer != INITIAL:
            yield from ((_commit(writer), _start(other) if exclusive else _commit(other)) for other in later)
    for read in observed.reads:
        later = observed.following.get((read.key, read.writer), ())
        if read.writer != INITIAL:
            yield _commit(read.writer), _start(read.node)
        yield from ((_start(read.node), _commit(other)) for other in later)


def _conflicts(observed: Observed, order: Sequence[int], exclusive: bool) -> Iterator[Sequence[Pair]]:
    """For each conflict in an order, yield alternative edges, one of which is needed to resolve it."""
    index = {half: position for position, half in enumerate(order)}
    commits = {key: sorted(index[_commit(node)] for node in nodes) for key, nodes in observed.writes.items()}
    for read in observed.reads:
        positions, start = commits.get(read.key, ()), _start(read.node)
        following = 0 if read.writer == INITIAL else bisect_right(positions, index[_commit(read.writer)])
        if following < len(positions) and positions[following] < index[start]:
            other = order[positions[following]]
            yield [(start, other)] if read.writer == INITIAL else [(other, _commit(read.writer)), (start, other)]
    if not exclusive:
        return
    for positions in commits.values():
        for first, other in pairwise(order[position] // 2 for position in positions):
            if index[_start(other)] < index[_commit(first)]:
                yield [(_commit(other), _start(first)), (_commit(first), _start(other))]
