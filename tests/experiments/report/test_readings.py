"""Bounds, missing seeds and groups by first leader, as views show them."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from splitbrain.experiments.results.judge.claims import Measured
from splitbrain.experiments.results.overview.formatting import precise_value, recovery_text
from splitbrain.experiments.results.overview.readings import key_metrics, metric_text, over_runs
from splitbrain.experiments.results.store.summary import FaultEffect
from splitbrain.experiments.views.notebook.plots import spread
from splitbrain.experiments.views.overview.claim_words import with_range
from splitbrain.experiments.views.overview.leader_groups import leader_lines
from splitbrain.experiments.views.report.strips import strip
from splitbrain.experiments.views.report.sweep_chart import Dot, sweep_chart

RECOVERY = "recovery_max_ms"


def test_the_key_metrics_leave_outages_to_the_table_of_harms():
    assert "longest_outage_ms" not in key_metrics([{"longest_outage_ms": 100}])


@pytest.mark.parametrize(
    ("run", "is_shown"),
    [({"writes_missing": 65}, True), ({"writes_missing": 0}, False), ({"writes_missing": 7, "writes_lost": 7}, False)],
)
def test_a_loss_is_shown_even_if_it_has_only_a_lower_bound(run, is_shown):
    assert ("writes_missing" in key_metrics(iter([{}, run]))) == is_shown


@pytest.mark.parametrize(
    ("state", "text"),
    [({}, "4 s"), ({"open": True}, "> 4 s"), ({"cut_short": True}, "> 4 s"), ({"asked": False}, "no requests")],
)
def test_a_recovery_that_was_not_seen_is_a_bound(state, text):
    row = {"recovery_ns": 4_000_000_000, "open": False, "cut_short": False, "asked": True} | state
    assert recovery_text(Mock(FaultEffect, **row)) == text


def test_tables_claims_and_charts_mark_bounds_and_count_missing_seeds():
    runs = [{RECOVERY: 2000}, {RECOVERY: 4000, "unrecovered": 1}, {}]
    text = "> 3 s (2 to > 4, 2 of 3 runs)"
    assert metric_text(RECOVERY, runs, precise_value) == text
    assert with_range(Measured(RECOVERY, *over_runs(RECOVERY, runs))) == text
    dots = [Dot("1", run.get(RECOVERY), "", "", is_failed=False, is_bound="unrecovered" in run) for run in runs]
    assert text.replace(">", "&gt;") in sweep_chart(RECOVERY, "nodes", ["1"], {"raft": dots})
    dotted = strip(RECOVERY, {"raft": [("a", 2000), ("b", 4000), ("c", None)]}, bounds={"b"})
    assert '&gt; 3 s<span class="more">2 of 3 runs' in dotted
    plot = spread(RECOVERY, {"raft": [2000, 4000, None]}, bounds={"raft": [False, True, False]})
    assert "median &gt; 3,000 (2,000 to &gt; 4,000, 2 of 3 runs)" in plot.svg


def test_a_line_names_the_groups_by_first_leader_for_the_region_that_differs_most():
    def run(leader, eu_ms, ap_ms):
        metrics = {"latency_p50_ms": 30, "latency_p50_ms[region=ap]": ap_ms, "latency_p50_ms[region=eu]": eu_ms}
        return SimpleNamespace(first_leader=leader, metrics=metrics)

    raft = [run("eu", 1, 180), run("us", 70, 220)] * 2
    assert leader_lines({"raft": raft, "dynamo": [run("", 1, 1)] * 4}) == [
        "the seeds of raft differ by the region of their first leader: "
        "latency p50 in eu 1 ms from eu (2 runs), 70 ms from us (2 runs)"
    ]


@pytest.mark.parametrize(
    ("lost", "missing", "shown"), [(0, 0, []), (7, 7, ["writes_missing"]), (7, None, ["writes_lost"])]
)
def test_a_bound_of_lost_writes_is_shown_once_unless_it_is_zero(lost, missing, shown):
    run = {"writes_lost": lost, "writes_missing": missing, "writes_lost_is_bound": 1}
    assert [name for name in key_metrics([run]) if name.startswith("writes_")] == shown
