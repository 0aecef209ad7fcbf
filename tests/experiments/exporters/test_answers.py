"""Live and backfilled counters count the answers that the run's own metrics count."""

from collections import Counter
from pathlib import Path

import pytest
from support.command import splitbrain, write

from splitbrain.cluster.fabric import unwatched
from splitbrain.experiments.cli.prometheus import series
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.watched_director import WatchedDirector

FILE = """{name: counted, system: raft, cluster: {nodes: 3}, duration: 3s, warm_up: 0s,
    workload: {register: {rate: 50/s, timeout: 2s}}, %s}"""
CASES = {
    "no quorum until the end": "chaos: [{at: 2s, pause: {nodes: [n1, n2]}}]",
    "a small delay until the end": "chaos: [{at: 1s, delay: {nodes: all, time: 30ms}}]",
    "a fault that ends before": "chaos: [{at: 2s, pause: {nodes: all}, for: 990ms}]",
    "final reads": "final: {wait: 100ms}",
}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("case", CASES)
def test_counters_agree_with_the_summary(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, case: str) -> None:
    ran = splitbrain("run", write(tmp_path, FILE % CASES[case]), store=tmp_path / "runs")
    assert ran.code == 0, ran.err
    run, directors = find_run(tmp_path / "runs", "@last"), []

    def kept(*arguments, **options) -> WatchedDirector:
        directors.append(WatchedDirector(*arguments, **options))
        return directors[0]

    monkeypatch.setattr(runner, "WatchedDirector", kept)
    runner.run_plan(run.plan, tmp_path, watch=unwatched, about={"run": "live"})
    live = [(metric.family, metric.values) for metric in directors[0].tell(0).metrics]
    backfilled = [(family, changes[-1][1]) for (family, _), changes in series(run, None).changes.items()]
    expected = run.summary.metrics
    for metrics in (live, backfilled):
        totals = Counter()
        for family, values in metrics:
            totals[family] += values[-2] if len(values) > 1 else values[0]
        assert totals["splitbrain_operations"] == expected["operations"]
        due = totals["splitbrain_operations"] + totals["splitbrain_operations_unsent"]
        assert totals["splitbrain_operation_latency_seconds"] / due == expected["availability"]
