"""Transactions that contradict themselves: a read differs from what they read or wrote before.

Array operations find the suspects, which are then checked one by one.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import OK
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.checkers.transactions.lists import Lists
from splitbrain.experiments.checkers.transactions.store import READ, Ints

if TYPE_CHECKING:
    from numpy.typing import NDArray

MOST = 10_000  # transactions that are looked at


def contradictions(lists: Lists) -> Iterator[tuple[str, Case]]:
    """`internal`: another list than the transaction itself had left; `future-read`: what it appends only later.

    `own-write-unseen` is the case of `internal` that no level allows (Adya 1999).
    """
    suspects = _suspects(lists)[:MOST].tolist()
    repeated = {lists.acts.step(row)[1:] for row in lists.appends.row[lists.appends.twice].tolist() if suspects}
    for node in suspects:
        found = problem_with(lists.acts.of(node), repeated)
        if found is not None:
            kind, what = found
            yield kind, case(f"txn {node} {what}", node)
            unseen = _own_write_unseen(lists.acts.of(node))
            if unseen is not None:
                yield "own-write-unseen", case(f"txn {node} {unseen}", node)


def _own_write_unseen(steps: Sequence[tuple[str, Any, Any]]) -> str | None:
    """The end of a sentence, if a read lacks an earlier append of its transaction or does not end with the last one."""
    added: dict[Any, tuple[Any, ...]] = {}
    for function, key, value in steps:
        own = added.get(key, ())
        if function == "append":
            added[key] = (*own, value)
        elif own and not (set(own) <= set(value or ()) and value[-1] == own[-1]):
            return f"read {show(value or ())} in {show(key)} after it had appended {show(own)}"
    return None


def problem_with(steps: Sequence[tuple[str, Any, Any]], repeated: Container[tuple[Any, Any]]) -> tuple[str, str] | None:
    """What is wrong with a transaction on lists in itself: the anomaly, and the end of a sentence.

    Args:
        repeated: keys and elements that were appended more than once, so that their writer is unknown.
    """
    known: dict[Any, tuple[Any, ...]] = {}  # what it had read
    added: dict[Any, tuple[Any, ...]] = {}  # what it appended since
    for place, (function, key, value) in enumerate(steps):
        if function == "append":
            added[key] = (*added.get(key, ()), value)
            continue
        found, own = value or (), added.get(key, ())
        later = [one for kind, where, one in steps[place:] if (kind, where) == ("append", key)]
        early = [one for one in later if one in found and (key, one) not in repeated]
        if early:
            return "future-read", f"read {show(early[0])} in {show(key)} before it appended that"
        if key in known and found != known[key] + own:
            return "internal", f"read {show(found)} in {show(key)} instead of {show(known[key] + own)}"
        if own and found[-len(own) :] != own:
            return "internal", f"read {show(found)} in {show(key)} after it had appended {show(own)}"
        known[key], added[key] = found, ()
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
    rows, pair = rows[several], pair[several]  # of keys that a transaction uses more than once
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
    found: Ints = np.unique(acts.node[rows[wrong]])
    return found


def _last_read(pair: Ints, is_read: NDArray[np.bool_]) -> Ints:
    """For each row the last read before it of the same transaction and key; -1 if there is none."""
    last = np.maximum.accumulate(np.where(is_read, np.arange(len(pair)), -1))
    before = np.concatenate(([-1], last[:-1]))
    return np.where((before >= 0) & (pair[before] == pair), before, -1)


def _wrong_lengths(pair: Ints, is_read: NDArray[np.bool_], length: Ints) -> NDArray[np.bool_]:
    """Reads that are not longer than the one before by what was appended since."""
    before = _last_read(pair, is_read)
    appended = np.cumsum(~is_read)
    wrong: NDArray[np.bool_] = is_read & (before >= 0) & (length != length[before] + appended - appended[before])
    return wrong


def _wrong_ends(values: Ints, begin: Ints, pair: Ints, is_read: NDArray[np.bool_], length: Ints) -> NDArray[np.bool_]:
    """Appends that the next read does not show in their place, counted from its end."""
    count = len(pair)
    behind = np.minimum.accumulate(np.where(is_read, np.arange(count), count)[::-1])[::-1]
    read = np.minimum(behind, count - 1)
    checked: NDArray[np.bool_] = ~is_read & (behind < count) & (pair[read] == pair)
    appended = np.cumsum(~is_read)
    place = length[read] - (appended[read] - appended) - 1
    there = np.flatnonzero(checked & (place >= 0))
    right = there[values[begin[read[there]] + place[there]] == values[begin[there]]]
    checked[right] = False
    return checked
