"""The table's waits and throughput in many steps of time at once, for charts."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.cluster.nearest_rank import rank_of
from splitbrain.experiments.measure.users.requests import FAILED, OK, Groups
from splitbrain.experiments.measure.users.table import Table


class Waits(NamedTuple):
    """The requests that were due in each of some steps. An unanswered one waits for ever, as in a `WindowCell`."""

    lengths_ns: NDArray[np.int64]  # (steps,); 0 after clients stopped sending
    requests: NDArray[np.int64]  # (steps,)
    answered: NDArray[np.int64]  # (steps,)
    ok: NDArray[np.int64]  # (steps,)
    failed: NDArray[np.int64]  # (steps,)
    due_ns: NDArray[np.int64]  # (rows,), ordered by step and then by wait
    waits_ms: NDArray[np.float64]  # (rows,)
    ranks: NDArray[np.int64]  # (rows,): the requests up to and including each row

    def percentile_ms(self, per_mille: int, *, at_least: int = 1) -> list[float | None]:
        """A percentile of each step, by nearest rank; None if the step has too few requests."""
        ranks = [rank_of(count, per_mille) for count in self.requests.tolist()]
        rows = self.ranks.searchsorted(self.requests.cumsum() - self.requests + ranks)
        pairs = zip(rows, self.requests, strict=True)
        return [float(self.waits_ms[row]) if count >= at_least else None for row, count in pairs]

    def per_second(self, counts: NDArray[np.int64]) -> NDArray[np.float64]:
        """A count of each step as a rate. That of `answered` is the throughput."""
        return np.asarray(counts * 1e9 / self.lengths_ns.clip(1), np.float64)


def waits_of(table: Table, groups: Groups, edges_ns: Sequence[int]) -> Waits:
    """The waits of some groups in the steps between ascending times. A `Span` is one step."""
    # In a very long run, a step gets the whole of each row that begins in it, and so must get its time too.
    edges = (-(-np.array(edges_ns) // table.step_ns) * table.step_ns).clip(max=table.span.end_ns)
    parts, count = [table.requests[group] for group in groups], len(edges) - 1
    none = np.zeros(0, np.int64)
    due_ns = np.concatenate([none, *(part.due_ns for part in parts)])
    sizes = np.concatenate([none, *(part.sizes for part in parts)])
    outcomes = np.concatenate([none, *(part.outcomes for part in parts)])
    waits_ms = np.concatenate([np.zeros(0), *(part.waits_ms for part in parts)])
    steps = edges.searchsorted(due_ns, side="right") - 1
    rows = np.flatnonzero((steps >= 0) & (steps < count))
    rows = rows[np.lexsort((waits_ms[rows], steps[rows]))]
    requests, answered, ok, failed = (
        np.bincount(steps[rows], (sizes * counted)[rows], count).astype(np.int64)
        for counted in (np.ones_like(sizes), np.isfinite(waits_ms), outcomes == OK, outcomes == FAILED)
    )
    return Waits(np.diff(edges), requests, answered, ok, failed, due_ns[rows], waits_ms[rows], sizes[rows].cumsum())
