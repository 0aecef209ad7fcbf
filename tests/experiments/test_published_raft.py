"""Raft against the published results that docs/systems/emulator-and-reality.md lists."""

import statistics

import pytest
from support.raft.election_model import UNEQUAL_LOGS, median_downtime_ms

import splitbrain

pytestmark = pytest.mark.costly

FIGURE_16_MS = {  # election time-out -> the median of Ongaro's 1,000 trials
    (150, 155): 287,
    (150, 175): 141,
    (150, 200): 146,
    (150, 300): 171,
    (100, 200): 120,
    (50, 100): 67,
    (25, 50): 43,
    (12, 24): 30,
}


@pytest.mark.parametrize("name", ["raft-figure-16", "cloudflare-2020", "omni-paxos-scenarios"])
def test_the_file_meets_its_expectations(name, tmp_path):
    runs = splitbrain.run(name, store=tmp_path)
    assert runs.ok, runs.verdicts()


@pytest.mark.parametrize(
    ("shortest", "longest", "sync_ms", "tolerance"),
    [
        (150, 300, 7.5, 0.1),
        (25, 50, 7.5, 0.1),
        # These medians move in steps of one time-out, and a run has fewer elections.
        (150, 155, 7.5, 0.35),
        (150, 155, 3, 0.35),
    ],
)
def test_an_election_takes_as_long_as_in_an_independent_model(shortest, longest, sync_ms, tolerance, tmp_path):
    sets = {"cluster.fsync": f"{sync_ms}ms"}
    (row,) = splitbrain.run("raft-figure-16", variant=f"t{shortest}-{longest}", sets=sets, store=tmp_path).metrics()
    assert row["reelection_p50_ms"] == pytest.approx(median_downtime_ms((shortest, longest), sync_ms), rel=tolerance)


@pytest.mark.parametrize(("timeout_ms", "published_ms"), FIGURE_16_MS.items())
def test_faster_syncs_and_unequal_logs_close_the_gap_to_figure_16_in_the_model(timeout_ms, published_ms):
    assert median_downtime_ms(timeout_ms, 3, UNEQUAL_LOGS) == pytest.approx(published_ms, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variant", "published_ms", "interval_ms"), [("quorum-loss", 1824, 492), ("quorum-loss-guarded", 1548, 190)]
)
def test_a_lost_quorum_costs_the_downtime_that_omni_paxos_measured(variant, published_ms, interval_ms, tmp_path):
    runs = splitbrain.run("omni-paxos-scenarios", variant=variant, repeat=30, store=tmp_path)
    mean_ms = statistics.mean(row["longest_outage_ms"] for row in runs.metrics())
    assert mean_ms == pytest.approx(published_ms, abs=interval_ms)
