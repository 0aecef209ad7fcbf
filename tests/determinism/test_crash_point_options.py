"""The run of each crash point is judged with the models and bounds that the file gives its checkers."""

import pytest

import splitbrain

pytestmark = pytest.mark.costly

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


def crash_points_of(tmp_path, invariant, chaos=()):
    """The verdict on a gossip whose invariant between servers is this expression."""
    (tmp_path / "own.py").write_text(
        "from splitbrain.actors.protocols.gossip import Gossip\n"
        f"class Own(Gossip):\n    def check_with_peers(self, peers):\n        assert {invariant}, 'its own rule'\n"
    )
    experiment = {
        "name": "own",
        "cluster": {"nodes": 2},
        "system": {"use": f"{tmp_path / 'own.py'}:Own"},
        "workload": {"register": {"clients": 1, "rate": "100/s", "mix": {"write": "100%"}, "timeout": "20ms"}},
        "duration": "150ms",
        "chaos": list(chaos),
        "crash_points": "all",
    }
    return splitbrain.run(experiment, store=tmp_path / "runs").runs[0].verdicts["crash-points"]


def test_invariants_between_servers_count_at_each_crash_point(tmp_path):
    assert "assertion failed: its own rule" in crash_points_of(tmp_path, "not self.node.incarnation").reason


def test_a_server_that_the_schedule_holds_down_stays_down_after_a_crash_point(tmp_path):
    down = {"at": "50ms", "crash": {"nodes": "all"}, "for": "80ms", "max_affected": "all"}
    assert crash_points_of(tmp_path, "not 50e6 < self.node.now_ns() % 10**9 < 130e6", [down]).valid is True
