"""Recovers the version order of each list, and the writer of each version.

The longest read of a key gives the order of its versions. Every other read must be a prefix of it; what nobody read
was appended later (Kingsbury and Alvaro, VLDB 2020, section 4).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, OK
from splitbrain.experiments.measure.checkers.linearizable.models import BadOperation
from splitbrain.experiments.measure.checkers.transactions.micro_ops import MicroOps
from splitbrain.experiments.measure.checkers.transactions.store import ALONE, APPEND, READ, Ints, ranges

if TYPE_CHECKING:
    from numpy.typing import NDArray

AT_ONCE = 1 << 21  # elements that are compared at a time


class Reads(NamedTuple):
    """All reads of successful transactions."""

    row: Ints
    node: Ints
    key: Ints
    length: Ints
    fits: NDArray[np.bool_]  # whether it is a prefix of the key's longest read


class Versions(NamedTuple):
    """The versions of all keys that were read, concatenated. Each is identified by its last element."""

    first: Ints  # start of each key's versions, and the end of the last
    key: Ints
    element: Ints
    writer: Ints  # a transaction, or a placeholder node for an unknown writer
    row: Ints  # the append; -1: unknown
    aborted: NDArray[np.bool_]  # whether only a transaction that failed appended it
    again: NDArray[np.bool_]  # whether the element also occurs earlier in the list
    passed: NDArray[np.bool_]  # whether it implies no order: it is repeated, aborted, or has several writers
    nodes: int  # number of transactions and unknown writers


class Appends(NamedTuple):
    """All appends, except those of failed transactions."""

    row: Ints
    node: Ints
    key: Ints
    version: Ints  # the version that it created, or -1 if that was never read
    twice: NDArray[np.bool_]  # whether an equal element was appended to the same list
    last: NDArray[np.bool_]  # whether it is unread, and so comes after all versions


class Lists(NamedTuple):
    """All that is known of a history's lists."""

    acts: MicroOps
    reads: Reads
    versions: Versions
    appends: Appends
    failed: Ints  # rows of failed appends, except where a transaction that did not fail appended the same element


def lists_of(acts: MicroOps) -> Lists:
    """The lists of a history. Raises BadOperation if a read returned no list, or an append has no single element."""
    _refuse(
        acts, (acts.kind == READ) & (acts.outcome == OK) & (acts.length == ALONE), "reads a value that is not a list"
    )
    _refuse(acts, (acts.kind == APPEND) & (acts.length != ALONE), "appends something else than one value")
    row = np.flatnonzero((acts.kind == READ) & (acts.outcome == OK))
    reads = Reads(row, acts.node[row], acts.key[row], np.maximum(acts.length[row], 0), np.ones(len(row), np.bool_))
    order = np.lexsort((reads.length, reads.key))
    key = reads.key[order]
    longest = order[np.flatnonzero(np.diff(key, append=-1))]  # a read of each key that was read
    size = np.zeros(acts.keys, np.int64)
    size[reads.key[longest]] = reads.length[longest]
    first = np.concatenate(([0], np.cumsum(size)))
    element = acts.values[ranges(acts.begin[reads.row[longest]], reads.length[longest])]
    reads = reads._replace(fits=_fitting(acts, reads, first, element))
    return _joined(acts, reads, first, element)


def _refuse(acts: MicroOps, wrong: NDArray[np.bool_], problem: str) -> None:
    rows = np.flatnonzero(wrong)
    if len(rows):
        raise BadOperation(f"{acts.step(rows[0])!r} {problem}", place=int(acts.node[rows[0]]))


def _fitting(acts: MicroOps, reads: Reads, first: Ints, element: Ints) -> NDArray[np.bool_]:
    """Which reads are prefixes of the longest one of their key."""
    fits = np.ones(len(reads.row), np.bool_)
    ends = np.cumsum(reads.length)
    cuts = np.searchsorted(ends, np.arange(AT_ONCE, (ends[-1] if len(ends) else 0) + AT_ONCE, AT_ONCE)) + 1
    begin = 0
    for end in np.unique(np.minimum(cuts, len(ends))).tolist():
        batch = slice(begin, end)
        length = reads.length[batch]
        actual = acts.values[ranges(acts.begin[reads.row[batch]], length)]
        expected = element[ranges(first[reads.key[batch]], length)]
        wrong = np.flatnonzero(actual != expected)
        fits[begin + np.searchsorted(np.cumsum(length), wrong, side="right")] = False
        begin = end
    return fits


class _Elements:
    """Numbers (key, element) pairs, so that equal pairs get the same number."""

    def __init__(self, *elements: Ints) -> None:
        self._known = np.unique(np.concatenate(elements))

    def of(self, key: Ints, element: Ints) -> Ints:
        """The number of each pair. Every element must have been passed to the constructor."""
        numbers: Ints = key * len(self._known) + np.searchsorted(self._known, element)
        return numbers


def _joined(acts: MicroOps, reads: Reads, first: Ints, element: Ints) -> Lists:
    """Match each version with the append that made it."""
    not_failed = np.flatnonzero((acts.kind == APPEND) & (acts.outcome != FAIL))
    failed = np.flatnonzero((acts.kind == APPEND) & (acts.outcome == FAIL))
    non_prefix = reads.row[~reads.fits]
    non_prefix_elements = acts.values[ranges(acts.begin[non_prefix], acts.length[non_prefix])]
    appended, lost = acts.values[acts.begin[not_failed]], acts.values[acts.begin[failed]]
    elements = _Elements(appended, lost, element, non_prefix_elements)
    key = np.repeat(np.arange(acts.keys), np.diff(first))
    version, append = elements.of(key, element), elements.of(acts.key[not_failed], appended)
    by_version, by_append = np.argsort(version, kind="stable"), np.argsort(append, kind="stable")
    again = np.zeros(len(version), np.bool_)
    again[by_version[1:]] = np.diff(version[by_version]) == 0
    twice = np.zeros(len(append), np.bool_)
    same = np.diff(append[by_append]) == 0
    twice[by_append[1:]] |= same
    twice[by_append[:-1]] |= same
    made_by = _find(append, by_append, version)
    known = (made_by >= 0) & ~twice[made_by] if len(append) else np.zeros(len(version), np.bool_)
    rolled_back = elements.of(acts.key[failed], lost)
    aborted = (made_by < 0) & np.isin(version, rolled_back)
    passed = again | aborted | ((made_by >= 0) & ~known)
    nodes = len(acts.history)
    writer = np.where(known, acts.node[not_failed][made_by] if len(not_failed) else 0, nodes + np.cumsum(~known) - 1)
    read_as = _find(version, by_version, append)
    in_non_prefix = np.isin(
        append, elements.of(np.repeat(acts.key[non_prefix], acts.length[non_prefix]), non_prefix_elements)
    )
    row = np.where(known, not_failed[made_by] if len(not_failed) else -1, -1)
    return Lists(
        acts=acts,
        reads=reads,
        versions=Versions(first, key, element, writer, row, aborted, again, passed, nodes + int((~known).sum())),
        appends=Appends(
            not_failed,
            acts.node[not_failed],
            acts.key[not_failed],
            read_as,
            twice,
            (read_as < 0) & ~twice & ~in_non_prefix,
        ),
        failed=failed[~np.isin(rolled_back, append)],
    )


def _find(known: Ints, order: Ints, sought: Ints) -> Ints:
    """The first position of each sought number in `known`, which `order` sorts; -1 if it is absent."""
    if not len(known):
        return np.full(len(sought), -1)
    index = order[np.minimum(np.searchsorted(known, sought, sorter=order), len(known) - 1)]
    return np.where(known[index] == sought, index, -1)
