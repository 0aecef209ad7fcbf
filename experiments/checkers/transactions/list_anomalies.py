"""Anomalies of one or two transactions on lists: all except cycles.

Array operations find the few suspects, which are then checked one by one.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import TYPE_CHECKING, Any

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.columns import NEVER_NS, OK
from splitbrain.experiments.checkers.linearizable.explanation import show
from splitbrain.experiments.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.checkers.transactions.descriptions import Case, case
from splitbrain.experiments.checkers.transactions.initial import INFERRED, by_key
from splitbrain.experiments.checkers.transactions.lists import Lists
from splitbrain.experiments.checkers.transactions.store import Ints, ranges

if TYPE_CHECKING:
    from numpy.typing import NDArray

MOST = 1_000  # cases of a kind that are looked at


def duplicates(lists: Lists) -> Iterator[Case]:
    """An element that was appended once occurs twice in one read: one case for each key."""
    acts, reads, versions, appends = lists.acts, lists.reads, lists.versions, lists.appends
    longest = np.isin(reads.key, versions.key[versions.again]) & reads.fits & (reads.length == _sizes(lists)[reads.key])
    some = np.concatenate((np.flatnonzero(~reads.fits), np.array(_one_a_key(lists, longest), np.int64)))
    read = np.repeat(some, reads.length[some])
    element = acts.values[ranges(acts.begin[reads.row[some]], reads.length[some])]
    order = np.lexsort((element, read))
    twice = order[:-1][(np.diff(read[order]) == 0) & (np.diff(element[order]) == 0)]
    appended = acts.values[acts.begin[appends.row]]
    once = ~appends.twice & np.isin(appended, element[twice])
    known = set(zip(appends.key[once].tolist(), appended[once].tolist(), strict=True))
    wrong = zip(reads.key[read[twice]].tolist(), element[twice].tolist(), read[twice].tolist(), strict=True)
    one_a_key = {key: (code, one) for key, code, one in wrong if (key, code) in known}
    for code, one in list(one_a_key.values())[:MOST]:
        node, (_, key, value) = int(reads.node[one]), acts.step(reads.row[one])
        shown = show(acts.store.values.decode_one(code))
        yield case(f"txn {node} read {show(value)} in {show(key)}, with {shown} twice", node, keys=[key])


def incompatible_orders(lists: Lists) -> Iterator[Case]:
    """Two reads of a key of which neither is a prefix of the other: one case for each key."""
    acts, reads = lists.acts, lists.reads
    wrong = _one_a_key(lists, ~reads.fits)
    whole = reads.fits & np.isin(reads.key, reads.key[wrong]) & (reads.length == _sizes(lists)[reads.key])
    for read, other in zip(wrong, _one_a_key(lists, whole), strict=True):
        one, two = int(reads.node[read]), int(reads.node[other])
        (_, key, value), (_, _, more) = acts.step(reads.row[read]), acts.step(reads.row[other])
        yield case(
            f"txn {one} read {show(value)} in {show(key)}, but txn {two} read {show(more)}", one, two, keys=[key]
        )


def cyclic_versions(lists: Lists) -> Iterator[Case]:
    """A list has what one transaction appended in another order than that of its steps."""
    acts, versions, appends = lists.acts, lists.versions, lists.appends
    rows = np.flatnonzero((appends.version >= 0) & ~appends.twice)
    rows = rows[~versions.passed[appends.version[rows]]]
    rows = rows[np.lexsort((appends.row[rows], appends.key[rows], appends.node[rows]))]
    same = (np.diff(appends.node[rows]) == 0) & (np.diff(appends.key[rows]) == 0)
    for place in np.flatnonzero(same & (np.diff(appends.version[rows]) < 0))[:MOST].tolist():
        (_, key, one), (_, _, other) = (acts.step(appends.row[row]) for row in rows[place : place + 2])
        node = int(appends.node[rows[place]])
        what = f"txn {node} appended {show(one)} and then {show(other)} to {show(key)}"
        yield case(f"{what}, but reads show them in the opposite order", node, keys=[key])


def _sizes(lists: Lists) -> Ints:
    """The length of each key's longest read."""
    return np.diff(lists.versions.first)


def _one_a_key(lists: Lists, wanted: NDArray[np.bool_]) -> list[int]:
    """The first read of each key that a mask has."""
    reads = np.flatnonzero(wanted)
    _, first = np.unique(lists.reads.key[reads], return_index=True)
    found: list[int] = reads[first][:MOST].tolist()
    return found


def aborted_reads(lists: Lists) -> Iterator[Case]:
    """G1a: a read shows what a transaction that failed had appended."""
    acts, reads, versions = lists.acts, lists.reads, lists.versions
    if not len(lists.failed):
        return
    codes = acts.values[acts.begin[lists.failed]].tolist()
    writers = dict(zip(zip(acts.key[lists.failed].tolist(), codes, strict=True), lists.failed.tolist(), strict=True))
    count = np.concatenate(([0], np.cumsum(versions.aborted)))
    begin = versions.first[reads.key]
    seen = np.where(reads.fits, count[begin + np.where(reads.fits, reads.length, 0)] > count[begin], True)
    for read in np.flatnonzero(seen)[:MOST].tolist():
        place, node, code = int(acts.begin[reads.row[read]]), int(reads.node[read]), int(reads.key[read])
        elements = acts.values[place : place + int(reads.length[read])].tolist()
        row = next((writers[code, one] for one in elements if (code, one) in writers), None)
        if row is not None:
            _, key, value = acts.step(row)
            writer = int(acts.node[row])
            yield case(
                f"txn {node} read {show(value)} in {show(key)} from txn {writer}, which failed",
                writer,
                node,
                keys=[key],
            )


def intermediate_reads(lists: Lists) -> Iterator[Case]:
    """G1b: a read ends with what a transaction had appended before it appended more."""
    acts, reads, versions, appends = lists.acts, lists.reads, lists.versions, lists.appends
    order = np.lexsort((appends.row, appends.key, appends.node))
    more = (np.diff(appends.node[order]) == 0) & (np.diff(appends.key[order]) == 0)
    partial = np.zeros(len(versions.key), np.bool_)
    rows = order[:-1][more & ~appends.twice[order[:-1]]]
    partial[appends.version[rows[appends.version[rows] >= 0]]] = True
    read = np.flatnonzero(reads.fits & (reads.length > 0))
    last = versions.first[reads.key[read]] + reads.length[read] - 1
    wrong = partial[last] & (versions.writer[last] != reads.node[read])
    for one, version in zip(read[wrong][:MOST].tolist(), last[wrong].tolist(), strict=False):
        writer, node = int(versions.writer[version]), int(reads.node[one])
        _, key, value = acts.step(reads.row[one])
        what = f"txn {node} read {show(value[-1])} in {show(key)} from txn {writer}, which then appended more"
        yield case(what, writer, node, keys=[key])


def unwritten_reads(lists: Lists, initial: Any = INFERRED) -> Iterator[Case]:
    """A read has an element that was never appended and is no initial one, or lacks an initial one."""
    acts, reads, versions = lists.acts, lists.reads, lists.versions
    unknown = (versions.row < 0) & ~versions.passed
    if initial is INFERRED:
        unknown &= ~inferred_elements(lists)
    else:
        sizes = np.zeros(acts.keys, np.int64)
        yield from islice(_without_initial(lists, initial, sizes), MOST)
        unknown &= np.arange(len(unknown)) - versions.first[versions.key] >= sizes[versions.key]
    for version in np.flatnonzero(unknown)[:MOST].tolist():
        code = int(versions.key[version])
        length = version - int(versions.first[code]) + 1
        read = int(np.flatnonzero((reads.key == code) & reads.fits & (reads.length >= length))[0])
        node = int(reads.node[read])
        _, key, value = acts.step(reads.row[read])
        yield case(f"txn {node} read {show(value[length - 1])} in {show(key)}, which nobody appended", node, keys=[key])


def _without_initial(lists: Lists, initial: Any, sizes: Ints) -> Iterator[Case]:
    """The shortest read of each key, if it does not begin with the given list. Writes that list's length to `sizes`."""
    reads, given = lists.reads, by_key(initial, lists=True)
    if given is None and not isinstance(initial, tuple | list | None):
        raise UnusableModel(f"a list can't begin as {initial!r}; give a list, a map of lists, or null")
    order = np.lexsort((reads.length, reads.key))
    for read in order[np.flatnonzero(np.diff(reads.key[order], prepend=-1))].tolist() if initial else ():
        node, (_, key, value) = int(reads.node[read]), lists.acts.step(reads.row[read])
        due = tuple((initial if given is None else given.get(str(key))) or ())
        sizes[reads.key[read]] = len(due)
        if (value or ())[: len(due)] != due:
            yield case(
                f"txn {node} read {show(value or ())} in {show(key)}, which began as {show(due)}", node, keys=[key]
            )


def inferred_elements(lists: Lists) -> NDArray[np.bool_]:
    """The versions that are taken for initial: nobody appended them or one before them, and no read lacks them.

    An element that was appended to another list by then is not, if some list starts empty: it is more likely misplaced.
    """
    acts, reads, versions, appends = lists.acts, lists.reads, lists.versions, lists.appends
    found: NDArray[np.bool_] = (versions.row < 0) & ~versions.passed
    if not found.any():
        return found
    begin = versions.first[versions.key]
    others = np.concatenate(([0], np.cumsum(~found)))
    shortest = _sizes(lists)
    np.minimum.at(shortest, reads.key, reads.length)
    found &= (others[:-1] == others[begin]) & (np.arange(len(found)) - begin < shortest[versions.key])
    if (reads.length == 0).any():
        first_read = np.full(acts.keys, NEVER_NS)
        np.minimum.at(first_read, reads.key, acts.history.return_ns[reads.node])
        elements, began = acts.values[acts.begin[appends.row]], acts.history.invoke_ns[appends.node]
        since = dict(zip(elements[::-1].tolist(), began[::-1].tolist(), strict=True))
        for version in np.flatnonzero(found).tolist():
            found[version] = since.get(int(versions.element[version]), NEVER_NS) > first_read[versions.key[version]]
    return found


def dirty_updates(lists: Lists) -> Iterator[Case]:
    """A successful transaction appended after an element of a failed one: one case for each key."""
    acts, versions = lists.acts, lists.versions
    answered = (versions.row >= 0) & (acts.outcome[versions.row] == OK)
    lost = np.flatnonzero(versions.aborted)
    _, first = np.unique(versions.key[lost], return_index=True)
    for version in lost[first][:MOST].tolist():
        later = np.flatnonzero(answered[version : int(versions.first[versions.key[version] + 1])])
        if len(later):
            row = int(versions.row[version + later[0]])
            node, (_, key, value) = int(acts.node[row]), acts.step(row)
            (element,) = acts.store.values.decode(versions.element[version : version + 1])
            yield case(
                f"txn {node} appended {show(value)} to {show(key)} after {show(element)}, which a failed txn wrote",
                node,
                keys=[key],
            )


def lost_updates(lists: Lists) -> Iterator[Case]:
    """Several transactions read the same version of a key, and each appended to it."""
    acts, reads, appends = lists.acts, lists.reads, lists.appends
    nodes = len(acts.history) + 1
    answered = appends.row[acts.outcome[appends.row] == OK]
    pair = acts.key[answered] * nodes + acts.node[answered]
    order = np.argsort(pair, kind="stable")
    pairs, first = np.unique(pair[order], return_index=True)
    written = answered[order[first]]  # the first append of each transaction to a key
    read_pair = reads.key * nodes + reads.node
    place = np.minimum(np.searchsorted(pairs, read_pair), len(pairs) - 1) if len(pairs) else np.zeros(0, np.int64)
    before = reads.fits & (pairs[place] == read_pair) & (reads.row < written[place]) if len(pairs) else place > 0
    read = np.flatnonzero(before) if len(pairs) else place
    _, one_each = np.unique(read_pair[read], return_index=True)  # of each transaction and key
    read = read[one_each]
    order = read[np.lexsort((reads.node[read], reads.length[read], reads.key[read]))]
    same = (np.diff(reads.key[order]) == 0) & (np.diff(reads.length[order]) == 0)
    begins = np.flatnonzero(same & ~np.concatenate(([False], same[:-1])))
    for begin in begins[:MOST].tolist():
        one, other = int(reads.node[order[begin]]), int(reads.node[order[begin + 1]])
        _, key, value = acts.step(reads.row[order[begin]])
        what = f"txn {one} and txn {other} both read {show(value or ())} in {show(key)}"
        yield case(f"{what} and then appended to it", one, other, keys=[key])
