"""A finished run's requests by class, as series. They are the counts that the strips draw."""

import math

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.results.harms.evidence.classes import Classes
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.meters.families import DUE_FAMILY
from splitbrain.experiments.results.store.harms import Impact
from splitbrain.experiments.views.exporters.openmetrics import Change, Series


def with_class_counters(series: Series, run: str, *, evidence: Evidence, impact: Impact) -> Series:
    """A run's series, and a counter for each group of users and class. `impact` says which answers were slow.

    A sample counts the requests that were due before it.
    """
    steps = len(series.times_ns)  # one more than lie between the samples, since the last may be a little longer
    due = _due(evidence, impact, steps, step_ns=series.step_ns)
    changes = dict(series.changes)
    for group, users in enumerate(evidence.facts.users):
        labels = ("run", run), ("region", users.region), ("workload", users.workload), ("op", users.function)
        for name, counts in due._asdict().items():
            changes[DUE_FAMILY, (*labels, ("class", name))] = _changes(counts[group])
    return series._replace(changes=changes)


def _due(evidence: Evidence, impact: Impact, steps: int, *, step_ns: int) -> Classes:
    """Counts from the run's start on, (groups, steps). A run of weeks takes several calls, to stay in 64 bits."""
    most_steps = math.isqrt(2**62 // step_ns) or 1
    parts = []
    for first in range(0, steps, most_steps):
        stop = min(first + most_steps, steps)
        parts.append(series_in(evidence, impact, stop - first, Span(first * step_ns, stop * step_ns)).due)
    return Classes._make(np.concatenate(counts, axis=1) for counts in zip(*parts, strict=True))


def _changes(counts: Column) -> list[Change]:
    """The changes of a counter. `counts`: (samples,), what follows each sample. The last sample has all."""
    totals = np.append(counts.cumsum()[:-1] - counts[:-1], counts.sum())
    changed = np.flatnonzero(np.diff(totals, prepend=-1))
    return [(step, (float(totals[step]),)) for step in changed.tolist()]
