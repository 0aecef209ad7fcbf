"""Staleness by age: measured and predicted, a row each, under one head."""

import pytest

import splitbrain
from splitbrain.experiments.measure.metrics.staleness_curves import HEAD, staleness_curves


def run(measured: float, predicted: float) -> dict[str, float]:
    return {"stale_share[age=0-10ms]": measured, "pbs_stale_share[age=0-10ms]": predicted, "availability": 1.0}


def test_each_point_has_both_curves_of_medians_over_its_runs() -> None:
    curves = list(staleness_curves({"r1": [run(0.1, 0.3), run(0.2, 0.3), run(0.9, 0.3)], "other": [{}]}))
    assert curves == [("r1 measured", "20.0% (10.0% to 90.0%)", "", "", "", ""), ("r1 PBS", "30.0%", "", "", "", "")]
    assert HEAD[1:] == ("0-10ms", "10-20ms", "20-40ms", "40-80ms", "80-160ms")


def test_runs_without_curves_have_no_rows() -> None:
    assert list(staleness_curves({"one": [{"availability": 1.0}]})) == []


@pytest.mark.costly
def test_the_prediction_is_the_same_whether_the_system_or_the_workload_names_the_levels(tmp_path) -> None:
    def predicted(of_system: dict[str, int], of_workload: dict[str, int]) -> float:
        document = {
            "name": "levels",
            "cluster": {"regions": {"us-east-1": 1, "us-west-2": 1, "eu-west-1": 1}},
            "system": {"dynamo": {"quorum": "strict", "trace_trips": True, **of_system}},
            "workload": {"siblings": {"clients": 30, "rate": "200/s", "keys": 10, **of_workload}},
            "duration": "2s",
        }
        return splitbrain.run(document, seed=1, store=tmp_path).runs[0].metrics["pbs_stale_share[age=0-10ms]"]

    levels = {"r": 1, "w": 1}
    assert predicted({}, levels) == predicted(levels, {}) > 0


@pytest.mark.costly
def test_workloads_with_different_levels_have_a_measured_curve_and_no_prediction(tmp_path) -> None:
    document = {
        "name": "levels",
        "cluster": {"regions": {"us-east-1": 1, "us-west-2": 1, "eu-west-1": 1}},
        "system": {"dynamo": {"quorum": "strict", "trace_trips": True}},
        "workload": [
            {"name": "hasty", "siblings": {"r": 1, "w": 1, "clients": 30, "rate": "200/s", "keys": 10}},
            {"name": "careful", "siblings": {"clients": 3, "rate": "20/s"}},
        ],
        "duration": "2s",
    }
    metrics = splitbrain.run(document, seed=1, store=tmp_path).runs[0].metrics
    assert metrics["stale_share[age=0-10ms]"] > 0
    assert [*staleness_curves({"one": [metrics]})]
    assert "pbs_stale_share[age=0-10ms]" not in metrics
