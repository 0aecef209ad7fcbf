"""The run of each crash point is judged with the models and bounds that the file gives its checkers."""

import pytest

import splitbrain

WORKLOAD = {"clients": 3, "rate": "300/s", "keys": 4, "mix": {"read": "97%", "write": "3%"}, "read_at": "near"}


@pytest.mark.parametrize(
    ("check", "objects"),
    [
        pytest.param("linearizable", True, id="the workload's model"),
        pytest.param({"linearizable": {"model": "linearizable-set"}}, False, id="a model that can't judge writes"),
        pytest.param("convergence", False, id="the default bound, which is longer than the run"),
        pytest.param({"convergence": {"within": "1ms"}}, True, id="a short bound"),
    ],
)
def test_a_checkers_options_count_at_each_crash_point(check, objects, tmp_path):
    """The servers hardly gossip, so they disagree until the end. Whether a checker objects depends on its options."""
    experiment = {
        "name": "options",
        "cluster": {"nodes": 3},
        "system": {"gossip": {"interval": "10s"}},
        "workload": {"register": {**WORKLOAD, "timeout": "100ms"}},
        "duration": "300ms",
        "crash_points": "all",
        "check": [check],
    }
    verdict = splitbrain.run(experiment, store=tmp_path).runs[0].verdicts["crash-points"]
    assert verdict.checked > 0
    assert len(verdict.evidence["failed"]) == (verdict.checked if objects else 0)
