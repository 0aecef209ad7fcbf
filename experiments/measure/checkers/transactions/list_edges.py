"""The edges between transactions that follow from the versions of lists."""

from __future__ import annotations

from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.transactions.graph import RW, WR, WW, Edges, edges, together
from splitbrain.experiments.measure.checkers.transactions.group_edges import Group, Sources, to_all_others
from splitbrain.experiments.measure.checkers.transactions.lists import Lists


def list_edges(lists: Lists) -> tuple[Edges, int]:
    """The write-write, write-read and read-write edges.

    Returns: the edges, and the number of nodes (transactions, unknown writers and auxiliary nodes).
    """
    versions, reads = lists.versions, lists.reads
    known = np.flatnonzero(~versions.passed)
    earlier, later = known[:-1], known[1:]
    same = versions.key[earlier] == versions.key[later]
    parts = [edges(versions.writer[earlier[same]], versions.writer[later[same]], WW, versions.row[later[same]])]
    # Versions that imply no order are skipped: the previous and the next version count instead.
    indices, count = np.arange(len(versions.key)), len(versions.key)
    before = np.maximum.accumulate(np.where(versions.passed, -1, indices))
    behind = np.append(np.minimum.accumulate(np.where(versions.passed, count, indices)[::-1])[::-1], count)
    seen = np.flatnonzero(reads.fits & (reads.length > 0))
    begin = versions.first[reads.key[seen]]
    shown = before[begin + reads.length[seen] - 1]
    seen, shown = seen[shown >= begin], shown[shown >= begin]
    parts.append(edges(versions.writer[shown], reads.node[seen], WR, reads.row[seen]))
    parts.append(_of_non_prefix_reads(lists))
    after_read, end = versions.first[reads.key] + reads.length, versions.first[reads.key + 1]
    next_version = behind[after_read]
    unseen = np.flatnonzero(reads.fits & (next_version < end))
    parts.append(
        edges(reads.node[unseen], versions.writer[next_version[unseen]], RW, versions.row[next_version[unseen]])
    )
    final = np.flatnonzero(reads.fits & (next_version >= end))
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


def _of_non_prefix_reads(lists: Lists) -> Edges:
    """Write-read edges for reads that are not a prefix of the longest one, from the writer of their last element."""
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
    last_writers = [writers.get(pair, -1) for pair in zip(reads.key[rows].tolist(), last.tolist(), strict=True)]
    source = np.array(last_writers, np.int64)
    has_writer = source >= 0
    return edges(source[has_writer], reads.node[rows[has_writer]], WR, reads.row[rows[has_writer]])
