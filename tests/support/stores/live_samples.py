"""The live metrics of a stored run, from a simulation that is sampled at each second of its own time."""

import pytest

from splitbrain.cluster.fabric import unwatched
from splitbrain.experiments.results.meters.about import about
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.watched_director import WatchedDirector
from splitbrain.experiments.views.exporters.openmetrics import SECOND, Series


def live_series(run, folder):
    """Sample n has what happened until second n. The last has all."""
    snapshots, directors = [], []

    class Sampled(WatchedDirector):
        def begin(self, control, record):
            directors.append(self)
            super().begin(control, record)

        def observe(self, node, event, time_ns):
            while len(snapshots) * SECOND < time_ns:
                snapshots.append(self.tell(len(snapshots) * SECOND))
            super().observe(node, event, time_ns)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(runner, "WatchedDirector", Sampled)
        runner.run_plan(run.plan, folder, watch=unwatched, about=about(run.plan, run.origin))
    snapshots.append(directors[0].tell(len(snapshots) * SECOND))
    changes = {}
    for second, snapshot in enumerate(snapshots):
        for family, labels, values in snapshot.metrics:
            changes.setdefault((family, labels), []).append((second, values))
    return Series(0, tuple(second * SECOND for second in range(len(snapshots))), changes)
