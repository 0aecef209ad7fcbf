"""What the README says of its picture holds in the picture's experiment."""

import pytest
from support.command import ROOT, splitbrain

from splitbrain.experiments.results.opening import find_runs


@pytest.mark.long
@pytest.mark.parametrize(
    ("scenario", "raft_fails_s", "dynamo_fails_s", "is_cut"),
    [
        ("us-down", 3, 2, False),
        ("eu-down", 0, 2, False),
        ("two-down", 10, 4, False),
        ("eu-cut-off", 10, 0, True),
        ("all-cut-off", 10, 0, True),
        ("one-way", 3, 0, True),
        ("slow-network", 0, 0, False),
        ("clock-jump", 0, 0, False),
    ],
)
def test_who_fails_and_who_is_stale(scenario, raft_fails_s, dynamo_fails_s, is_cut, tmp_path):
    assert (
        splitbrain("run", ROOT / "docs/pictures/failures.yaml", "--scenario", scenario, "--store", tmp_path).code == 0
    )
    harms = {run.plan.variant: run.summary.impact.harms for run in find_runs(tmp_path, "@last-group")}
    for design, expected_s in (("raft", raft_fails_s), ("dynamo", dynamo_fails_s)):
        failed_ms = max((harm.length_ms for harm in harms[design] if harm.kind == "failed"), default=0)
        assert failed_ms / 1000 == pytest.approx(expected_s, rel=0.25)
    assert all(harm.kind != "stale" for harm in harms["raft"])
    assert any(harm.kind == "stale" and harm.share > 0.5 for harm in harms["dynamo"]) == is_cut
