"""Anomalies of one or two transactions on lists: all except cycles.

Array operations find the few suspects, which are then checked one by one.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import TYPE_CHECKING, Any

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import OK
from splitbrain.experiments.measure.checkers.linearizable.explanation import show
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.transactions.descriptions import Case, case, show_key
from splitbrain.experiments.measure.checkers.transactions.initial import by_key
from splitbrain.experiments.measure.checkers.transactions.lists import Lists
from splitbrain.experiments.measure.checkers.transactions.store import Ints, ranges

if TYPE_CHECKING:
    from numpy.typing import NDArray

MOST = 1_000  # cases of each kind examined at most


def duplicates(lists: Lists) -> Iterator[Case]:
    """An element that was appended once occurs twice in one read: one case for each key."""
    acts, reads, versions, appends = lists.acts, lists.reads, lists.versions, lists.appends
    longest = np.isin(reads.key, versions.key[versions.again]) & reads.fits & (reads.length == _sizes(lists)[reads.key])
    candidates = np.concatenate((np.flatnonzero(~reads.fits), np.array(_first_read_per_key(lists, longest), np.int64)))
    read = np.repeat(candidates, reads.length[candidates])
    element = acts.values[ranges(acts.begin[reads.row[candidates]], reads.length[candidates])]
    order = np.lexsort((element, read))
    twice = order[:-1][(np.diff(read[order]) == 0) & (np.diff(element[order]) == 0)]
    appended = acts.values[acts.begin[appends.row]]
    once = ~appends.twice & np.isin(appended, element[twice])
    appended_once = set(zip(appends.key[once].tolist(), appended[once].tolist(), strict=True))
    wrong = zip(reads.key[read[twice]].tolist(), element[twice].tolist(), read[twice].tolist(), strict=True)
    per_key = {key: (code, index) for key, code, index in wrong if (key, code) in appended_once}
    for code, index in list(per_key.values())[:MOST]:
        node, (_, key, value) = int(reads.node[index]), acts.step(reads.row[index])
        shown = show(acts.store.values.decode_one(code))
        yield case(f"txn {node} read {show(value)} in {show_key(key)}, with {shown} twice", node, keys=[key])


def incompatible_orders(lists: Lists) -> Iterator[Case]:
    """Two reads of a key of which neither is a prefix of the other: one case for each key."""
    acts, reads = lists.acts, lists.reads
    wrong = _first_read_per_key(lists, ~reads.fits)
    longest = reads.fits & np.isin(reads.key, reads.key[wrong]) & (reads.length == _sizes(lists)[reads.key])
    for read, other in zip(wrong, _first_read_per_key(lists, longest), strict=True):
        reader, other_reader = int(reads.node[read]), int(reads.node[other])
        (_, key, value), (_, _, other_value) = acts.step(reads.row[read]), acts.step(reads.row[other])
        yield case(
            f"txn {reader} read {show(value)} in {show_key(key)}, but txn {other_reader} read {show(other_value)}",
            reader,
            other_reader,
            keys=[key],
        )


def cyclic_versions(lists: Lists) -> Iterator[Case]:
    """A list has the appends of one transaction in a different order than the transaction made them."""
    acts, versions, appends = lists.acts, lists.versions, lists.appends
    rows = np.flatnonzero((appends.version >= 0) & ~appends.twice)
    rows = rows[~versions.passed[appends.version[rows]]]
    rows = rows[np.lexsort((appends.row[rows], appends.key[rows], appends.node[rows]))]
    same = (np.diff(appends.node[rows]) == 0) & (np.diff(appends.key[rows]) == 0)
    for index in np.flatnonzero(same & (np.diff(appends.version[rows]) < 0))[:MOST].tolist():
        (_, key, first), (_, _, second) = (acts.step(appends.row[row]) for row in rows[index : index + 2])
        node = int(appends.node[rows[index]])
        description = f"txn {node} appended {show(first)} and then {show(second)} to {show_key(key)}"
        yield case(f"{description}, but reads show them in the opposite order", node, keys=[key])


def _sizes(lists: Lists) -> Ints:
    """The length of each key's longest read."""
    return np.diff(lists.versions.first)


def _first_read_per_key(lists: Lists, mask: NDArray[np.bool_]) -> list[int]:
    """For each key, the first read that the mask selects."""
    reads = np.flatnonzero(mask)
    _, first = np.unique(lists.reads.key[reads], return_index=True)
    selected: list[int] = reads[first][:MOST].tolist()
    return selected


def aborted_reads(lists: Lists) -> Iterator[Case]:
    """G1a: a read returned an element that a failed transaction appended."""
    acts, reads, versions = lists.acts, lists.reads, lists.versions
    if not len(lists.failed):
        return
    codes = acts.values[acts.begin[lists.failed]].tolist()
    writers = dict(zip(zip(acts.key[lists.failed].tolist(), codes, strict=True), lists.failed.tolist(), strict=True))
    count = np.concatenate(([0], np.cumsum(versions.aborted)))
    begin = versions.first[reads.key]
    seen = np.where(reads.fits, count[begin + np.where(reads.fits, reads.length, 0)] > count[begin], True)
    for read in np.flatnonzero(seen)[:MOST].tolist():
        offset, node, code = int(acts.begin[reads.row[read]]), int(reads.node[read]), int(reads.key[read])
        elements = acts.values[offset : offset + int(reads.length[read])].tolist()
        row = next((writers[code, element] for element in elements if (code, element) in writers), None)
        if row is not None:
            _, key, value = acts.step(row)
            writer = int(acts.node[row])
            yield case(
                f"txn {node} read {show(value)} in {show_key(key)} from txn {writer}, which failed",
                writer,
                node,
                keys=[key],
            )


def intermediate_reads(lists: Lists) -> Iterator[Case]:
    """G1b: a read ends with an element whose writer went on to append more to that list."""
    acts, reads, versions, appends = lists.acts, lists.reads, lists.versions, lists.appends
    order = np.lexsort((appends.row, appends.key, appends.node))
    more = (np.diff(appends.node[order]) == 0) & (np.diff(appends.key[order]) == 0)
    partial = np.zeros(len(versions.key), np.bool_)
    rows = order[:-1][more & ~appends.twice[order[:-1]]]
    partial[appends.version[rows[appends.version[rows] >= 0]]] = True
    read = np.flatnonzero(reads.fits & (reads.length > 0))
    last = versions.first[reads.key[read]] + reads.length[read] - 1
    wrong = partial[last] & (versions.writer[last] != reads.node[read])
    for index, version in zip(read[wrong][:MOST].tolist(), last[wrong].tolist(), strict=False):
        writer, node = int(versions.writer[version]), int(reads.node[index])
        _, key, value = acts.step(reads.row[index])
        description = (
            f"txn {node} read {show(value[-1])} in {show_key(key)} from txn {writer}, which then appended more"
        )
        yield case(description, writer, node, keys=[key])


def unwritten_reads(lists: Lists, initial: Any = None) -> Iterator[Case]:
    """A read has an element that was neither appended nor initial, or lacks an initial element."""
    acts, reads, versions = lists.acts, lists.reads, lists.versions
    sizes = np.zeros(acts.keys, np.int64)
    yield from islice(_without_initial(lists, initial, sizes), MOST)
    unknown = (versions.row < 0) & ~versions.passed
    unknown &= np.arange(len(unknown)) - versions.first[versions.key] >= sizes[versions.key]
    for version in np.flatnonzero(unknown)[:MOST].tolist():
        code = int(versions.key[version])
        length = version - int(versions.first[code]) + 1
        read = int(np.flatnonzero((reads.key == code) & reads.fits & (reads.length >= length))[0])
        node = int(reads.node[read])
        _, key, value = acts.step(reads.row[read])
        yield case(
            f"txn {node} read {show(value[length - 1])} in {show_key(key)}, which nobody appended", node, keys=[key]
        )


def _without_initial(lists: Lists, initial: Any, sizes: Ints) -> Iterator[Case]:
    """Report each key's shortest read if it does not begin with the initial list. Stores its length in `sizes`."""
    reads, given = lists.reads, by_key(initial, lists=True)
    if given is None and not isinstance(initial, tuple | list | None):
        raise UnusableModel(f"a list can't begin as {initial!r}; give a list, a map of lists, or null")
    if not initial:
        return
    order = np.lexsort((reads.length, reads.key))
    for read in order[np.flatnonzero(np.diff(reads.key[order], prepend=-1))].tolist():
        node, (_, key, value) = int(reads.node[read]), lists.acts.step(reads.row[read])
        expected = tuple((initial if given is None else given.get(str(key))) or ())
        sizes[reads.key[read]] = len(expected)
        if (value or ())[: len(expected)] != expected:
            yield case(
                f"txn {node} read {show(value or ())} in {show_key(key)}, which began as {show(expected)}",
                node,
                keys=[key],
            )


def dirty_updates(lists: Lists) -> Iterator[Case]:
    """A successful transaction appended after an element of a failed one: one case for each key."""
    acts, versions = lists.acts, lists.versions
    succeeded = (versions.row >= 0) & (acts.outcome[versions.row] == OK)
    lost = np.flatnonzero(versions.aborted)
    _, first = np.unique(versions.key[lost], return_index=True)
    for version in lost[first][:MOST].tolist():
        later = np.flatnonzero(succeeded[version : int(versions.first[versions.key[version] + 1])])
        if len(later):
            row = int(versions.row[version + later[0]])
            node, (_, key, value) = int(acts.node[row]), acts.step(row)
            (element,) = acts.store.values.decode(versions.element[version : version + 1])
            yield case(
                f"txn {node} appended {show(value)} to {show_key(key)} after {show(element)}, which a failed txn wrote",
                node,
                keys=[key],
            )


def lost_updates(lists: Lists) -> Iterator[Case]:
    """Several transactions read the same version of a key, and each appended to it."""
    acts, reads, appends = lists.acts, lists.reads, lists.appends
    nodes = len(acts.history) + 1
    succeeded = appends.row[acts.outcome[appends.row] == OK]
    pair = acts.key[succeeded] * nodes + acts.node[succeeded]
    order = np.argsort(pair, kind="stable")
    pairs, first = np.unique(pair[order], return_index=True)
    written = succeeded[order[first]]  # the first append of each transaction to a key
    read_pair = reads.key * nodes + reads.node
    index = np.minimum(np.searchsorted(pairs, read_pair), len(pairs) - 1) if len(pairs) else np.zeros(0, np.int64)
    before = reads.fits & (pairs[index] == read_pair) & (reads.row < written[index]) if len(pairs) else index > 0
    read = np.flatnonzero(before) if len(pairs) else index
    _, one_each = np.unique(read_pair[read], return_index=True)  # one per transaction and key
    read = read[one_each]
    order = read[np.lexsort((reads.node[read], reads.length[read], reads.key[read]))]
    same = (np.diff(reads.key[order]) == 0) & (np.diff(reads.length[order]) == 0)
    begins = np.flatnonzero(same & ~np.concatenate(([False], same[:-1])))
    for begin in begins[:MOST].tolist():
        first_txn, second_txn = int(reads.node[order[begin]]), int(reads.node[order[begin + 1]])
        _, key, value = acts.step(reads.row[order[begin]])
        description = f"txn {first_txn} and txn {second_txn} both read {show(value or ())} in {show_key(key)}"
        yield case(f"{description} and then appended to it", first_txn, second_txn, keys=[key])
