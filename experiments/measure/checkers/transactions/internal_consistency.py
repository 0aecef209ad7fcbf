"""Internal consistency: finds transactions with a read that contradicts their own earlier reads or writes.

Array operations find the suspects, which are then checked one by one.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import OK
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.lists import Lists
from splitbrain.experiments.measure.checkers.transactions.store import READ, Ints

if TYPE_CHECKING:
    from numpy.typing import NDArray

MOST = 10_000  # suspects checked at most


def contradictions(lists: Lists, *, dirty_writes: bool = False) -> Iterator[tuple[str, Case]]:
    """Yield (anomaly, case) for each transaction that contradicts itself.

    `internal`: a read differs from the list that the transaction's earlier steps imply. `future-read`: it has an
    element that the transaction appends only later. `own-write-unseen`: the case of `internal` that no level allows
    (Adya 1999). With `dirty_writes`, appends of others may follow its own.
    """
    suspects = _suspects(lists)[:MOST].tolist()
    repeated = {lists.acts.step(row)[1:] for row in lists.appends.row[lists.appends.twice].tolist() if suspects}
    for node in suspects:
        problem = problem_with(lists.acts.of(node), repeated)
        if problem is not None:
            kind, description = problem
            yield kind, case(f"txn {node} {description}", node)
            unseen = _own_write_unseen(lists.acts.of(node), dirty_writes)
            if unseen is not None:
                yield "own-write-unseen", case(f"txn {node} {unseen}", node)


def _own_write_unseen(steps: Sequence[tuple[str, Any, Any]], dirty_writes: bool) -> str | None:
    """Describe a read that lacks an earlier append of its transaction or does not end with the last one, if any."""
    added: dict[Any, tuple[Any, ...]] = {}
    for function, key, value in steps:
        own = added.get(key, ())
        if function == "append":
            added[key] = (*own, value)
        elif own and not (set(own) <= set(value or ()) and (dirty_writes or value[-1] == own[-1])):
            return f"read {show(value or ())} in {show_key(key)} after it had appended {show(own)}"
    return None


def problem_with(steps: Sequence[tuple[str, Any, Any]], repeated: Container[tuple[Any, Any]]) -> tuple[str, str] | None:
    """The first internal inconsistency of a transaction on lists, as (anomaly, the rest of a sentence "txn N ...").

    Args:
        repeated: (key, element) pairs that were appended more than once, so that their writer is unknown.
    """
    last_read: dict[Any, tuple[Any, ...]] = {}  # key -> the list that it last read
    added: dict[Any, tuple[Any, ...]] = {}  # key -> what it has appended since
    for index, (function, key, value) in enumerate(steps):
        if function == "append":
            added[key] = (*added.get(key, ()), value)
            continue
        returned, own = value or (), added.get(key, ())
        later = [element for kind, step_key, element in steps[index:] if (kind, step_key) == ("append", key)]
        early = [element for element in later if element in returned and (key, element) not in repeated]
        if early:
            return "future-read", f"read {show(early[0])} in {show_key(key)} before it appended that"
        if key in last_read and returned != last_read[key] + own:
            return "internal", f"read {show(returned)} in {show_key(key)} instead of {show(last_read[key] + own)}"
        if own and returned[-len(own) :] != own:
            return "internal", f"read {show(returned)} in {show_key(key)} after it had appended {show(own)}"
        last_read[key], added[key] = returned, ()
    return None


def _suspects(lists: Lists) -> Ints:
    """Transactions that may contradict themselves."""
    acts, reads = lists.acts, lists.reads
    rows = np.flatnonzero(acts.outcome == OK)
    pair = acts.node[rows] * acts.keys + acts.key[rows]
    order = np.argsort(pair, kind="stable")
    rows, pair = rows[order], pair[order]
    same = np.diff(pair) == 0
    several = np.concatenate((same, [False])) | np.concatenate(([False], same)) if len(rows) else same
    rows, pair = rows[several], pair[several]  # only keys that a transaction uses more than once
    if not len(rows):
        return rows
    is_read = acts.kind[rows] == READ
    length = np.maximum(acts.length[rows], 0)
    wrong = _wrong_lengths(pair, is_read, length) | _wrong_ends(acts.values, acts.begin[rows], pair, is_read, length)
    version = np.full(len(acts.node), np.iinfo(np.int64).max)
    made = lists.appends.version >= 0
    version[lists.appends.row[made]] = lists.appends.version[made]
    before = _last_read(pair, is_read)
    seen = np.where(before >= 0, lists.versions.first[acts.key[rows]] + length[before], 0)
    wrong |= ~is_read & (version[rows] < seen)
    wrong |= np.isin(rows, reads.row[~reads.fits])
    suspects: Ints = np.unique(acts.node[rows[wrong]])
    return suspects


def _last_read(pair: Ints, is_read: NDArray[np.bool_]) -> Ints:
    """For each row the last read before it of the same transaction and key; -1 if there is none."""
    last = np.maximum.accumulate(np.where(is_read, np.arange(len(pair)), -1))
    before = np.concatenate(([-1], last[:-1]))
    return np.where((before >= 0) & (pair[before] == pair), before, -1)


def _wrong_lengths(pair: Ints, is_read: NDArray[np.bool_], length: Ints) -> NDArray[np.bool_]:
    """Reads whose length is not that of the previous read plus the number of appends since."""
    before = _last_read(pair, is_read)
    appended = np.cumsum(~is_read)
    wrong: NDArray[np.bool_] = is_read & (before >= 0) & (length != length[before] + appended - appended[before])
    return wrong


def _wrong_ends(values: Ints, begin: Ints, pair: Ints, is_read: NDArray[np.bool_], length: Ints) -> NDArray[np.bool_]:
    """Appends that the next read does not have at the expected index, counted from its end."""
    count = len(pair)
    next_read = np.minimum.accumulate(np.where(is_read, np.arange(count), count)[::-1])[::-1]
    read = np.minimum(next_read, count - 1)
    checked: NDArray[np.bool_] = ~is_read & (next_read < count) & (pair[read] == pair)
    appended = np.cumsum(~is_read)
    index = length[read] - (appended[read] - appended) - 1
    in_range = np.flatnonzero(checked & (index >= 0))
    right = in_range[values[begin[read[in_range]] + index[in_range]] == values[begin[in_range]]]
    checked[right] = False
    return checked
