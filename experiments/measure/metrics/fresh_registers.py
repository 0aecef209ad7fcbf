"""A fast path for long histories: shows on columns that no read of some registers is stale, as in most runs."""

from collections.abc import Sequence

import numpy as np

from splitbrain.experiments.measure.metrics.missed_writes import MOST_WRITES
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, OF_KEYS, Piece

_COLUMNS = f"""
SELECT hash(key) AS key, function = 'read' AS is_read, function IN ('read', 'write', 'cas') AS is_known,
    hash(key || ' ' || shown) AS version, shown = 'null' AS is_none, intended_ns >= ? AS is_counted,
    invoke_ns, coalesce(return_ns, -1) AS return_ns
FROM (
    SELECT *, CASE function
        WHEN 'read' THEN result::VARCHAR WHEN 'cas' THEN regexp_extract(value::VARCHAR, ',([^,]*)]$', 1)
        ELSE value::VARCHAR END AS shown
    FROM history WHERE {OF_KEYS} AND (outcome = 'ok' OR (outcome = 'info' AND function != 'read'))
)"""


def fresh_reads_by_age(piece: Piece, run: Recording, edges_ns: Sequence[int]) -> list[int] | None:
    """The reads after the warm-up, counted by the age of their key's last write: below each edge, then all others.

    Returns: None unless these are registers with unique values, a read follows a write, and no read misses one.
    """
    if piece.count > 2 * MOST_WRITES:
        return None
    columns = piece.history.arrays(_COLUMNS, run.warm_up_ns, list(piece.keys))
    is_read, is_none, is_ok = columns["is_read"], columns["is_none"], columns["return_ns"] >= 0
    is_acknowledged = is_ok & ~is_read
    if not columns["is_known"].all() or not is_acknowledged.any():
        return None
    versions, version = np.unique(columns["version"], return_inverse=True)
    writers = np.bincount(version[~is_read], minlength=len(versions))[version]
    span_ns = int(columns["return_ns"].max()) + run.clock_bound_ns + 1
    if (writers != np.where(is_none, 0, 1)).any() or span_ns * len(piece.keys) > ENDLESS_NS:
        return None

    # Each key gets a range of time to itself, so that one search serves all keys.
    origins_ns = np.unique(columns["key"], return_inverse=True)[1] * span_ns
    begins_ns, ends_ns = origins_ns + columns["invoke_ns"], origins_ns + columns["return_ns"] + run.clock_bound_ns
    written_ns = np.full(len(versions), ENDLESS_NS)
    np.minimum.at(written_ns, version[is_ok], ends_ns[is_ok])
    writes = np.flatnonzero(is_acknowledged)[np.argsort(ends_ns[is_acknowledged])]
    last = np.searchsorted(ends_ns[writes], begins_ns[is_read]) - 1
    follows = (last >= 0) & (origins_ns[writes[last]] == origins_ns[is_read])
    is_replaced = np.maximum.accumulate(begins_ns[writes])[last] > written_ns[version[is_read]]
    if not follows.any() or (follows & (is_none[is_read] | is_replaced)).any():
        return None
    ages_ns = np.where(follows, begins_ns[is_read] - ends_ns[writes[last]], ENDLESS_NS)
    bins = np.searchsorted(edges_ns, ages_ns[columns["is_counted"][is_read]], side="right")
    return [int(count) for count in np.bincount(bins, minlength=len(edges_ns) + 1)]
