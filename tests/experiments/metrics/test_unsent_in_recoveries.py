"""Operations that no client was free to send count in a recovery."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

import splitbrain


def measured(store: Path, chaos: list[dict[str, Any]], **workload: Any) -> Mapping[str, float]:
    """The metrics of ten seconds of an open loop."""
    experiment = {
        "name": "slow",
        "cluster": {"nodes": 3},
        "system": {"raft": {"election_timeout": "500ms..1s"}},
        "workload": {"register": {"rate": "100/s", **workload}},
        "duration": "10s",
        "chaos": chaos,
    }
    (run,) = splitbrain.run(experiment, store=store).runs
    return run.metrics


@pytest.mark.parametrize("timeout", ["1s", "3s"])
def test_a_recovery_lasts_while_most_operations_are_never_sent(tmp_path: Path, timeout: str) -> None:
    """Every operation that a client was free for is answered. Others are given up until the delay ends."""
    delay = {"at": "3s", "delay": {"nodes": "all", "time": "50ms"}, "for": "5s"}
    metrics = measured(tmp_path, [delay], clients=3, timeout=timeout)
    assert 4_900 < metrics["recovery_max_ms"] < 5_500
    assert metrics["unrecovered"] == 0


@pytest.mark.parametrize("clients", [1, 60])
def test_a_recovery_is_open_though_no_client_was_free_to_ask_after_the_fault(tmp_path: Path, clients: int) -> None:
    crash = {"at": "9.9s", "crash": {"nodes": "leader"}, "max_affected": "all"}
    pause = {"at": "9.8s", "pause": {"nodes": "leader"}, "for": "150ms"}
    assert measured(tmp_path, [pause, crash], clients=clients)["unrecovered"] == 2
