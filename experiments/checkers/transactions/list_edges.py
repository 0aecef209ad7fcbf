"""The edges between transactions that follow from the versions of lists."""

from __future__ import annotations

from splitbrain.experiments import numpy_later as np
from splitbrain.experiments.checkers.transactions.graph import RW, WR, WW, Edges, edges, together
from splitbrain.experiments.checkers.transactions.lists import Lists
from splitbrain.experiments.checkers.transactions.passages import Group, Sources, to_all_others


def list_edges(lists: Lists) -> tuple[Edges, int]:
    """The write-write, write-read and read-write edges.

    Returns: the edges, and how many nodes there are: transactions, unknown ones, passages.
    """
    versions, reads = lists.versions, lists.reads
    known = np.flatnonzero(~versions.passed)
    one, two = known[:-1], known[1:]
    same = versions.key[one] == versions.key[two]
    parts = [edges(versions.writer[one[same]], versions.writer[two[same]], WW, versions.row[two[same]])]
    # Versions that imply no order are skipped: the previous and the next version count instead.
    places, count = np.arange(len(versions.key)), len(versions.key)
    before = np.maximum.accumulate(np.where(versions.passed, -1, places))
    behind = np.append(np.minimum.accumulate(np.where(versions.passed, count, places)[::-1])[::-1], count)
    seen = np.flatnonzero(reads.fits & (reads.length > 0))
    begin = versions.first[reads.key[seen]]
    shown = before[begin + reads.length[seen] - 1]
    seen, shown = seen[shown >= begin], shown[shown >= begin]
    parts.append(edges(versions.writer[shown], reads.node[seen], WR, reads.row[seen]))
    parts.append(_of_misfits(lists))
    place, end = versions.first[reads.key] + reads.length, versions.first[reads.key + 1]
    next_one = behind[place]
    unseen = np.flatnonzero(reads.fits & (next_one < end))
    parts.append(edges(reads.node[unseen], versions.writer[next_one[unseen]], RW, versions.row[next_one[unseen]]))
    final = np.flatnonzero(reads.fits & (next_one >= end))
    last = known[np.flatnonzero(np.diff(versions.key[known], append=-1))]  # the last version of each key
    sources = Sources(
        group=np.concatenate((versions.key[last], reads.key[final])),
        node=np.concatenate((versions.writer[last], reads.node[final])),
        kind=np.repeat(np.array((WW, RW), np.int8), (len(last), len(final))),
    )
    appends = lists.appends
    unread = Group(appends.key[appends.last], appends.node[appends.last], appends.row[appends.last])
    tail, nodes = to_all_others(sources, unread, versions.nodes)
    return together([*parts, tail]), nodes


def _of_misfits(lists: Lists) -> Edges:
    """Reads that are not a prefix of the longest one still show the writer of their last element."""
    acts, reads = lists.acts, lists.reads
    rows = np.flatnonzero(~reads.fits)
    if not len(rows):
        return edges(rows, rows, WR)
    appends = lists.appends
    writers = {
        (key, element): node
        for key, element, node, twice in zip(
            appends.key.tolist(),
            acts.values[acts.begin[appends.row]].tolist(),
            appends.node.tolist(),
            appends.twice.tolist(),
            strict=True,
        )
        if not twice
    }
    last = acts.values[acts.begin[reads.row[rows]] + reads.length[rows] - 1]
    shown = [writers.get(pair, -1) for pair in zip(reads.key[rows].tolist(), last.tolist(), strict=True)]
    source = np.array(shown, np.int64)
    there = source >= 0
    return edges(source[there], reads.node[rows[there]], WR, reads.row[rows[there]])
