"""Figures of transactions over several services, from a run that shows each of them."""

from pathlib import Path

import pytest

import splitbrain
from splitbrain.experiments.define.spec.catalogue import CATALOG


@pytest.mark.slow
def test_sagas_show_half_transfers_and_take_some_back(tmp_path: Path) -> None:
    accounts = {"accounts": {}}
    document = {
        "name": "sagas",
        "services": {"bank": {"saga": {}}, "east": accounts, "west": accounts, "north": accounts},
        "workload": {"transfers": {"places": ["east", "west", "north"], "customers": 5, "most": 80}},
        "duration": "1s",
    }
    (run,) = splitbrain.run(document, store=tmp_path).runs
    assert run.metrics["partial_reads"] > 10
    assert run.metrics["compensations"] > 1
    assert "blocked_max_ms" not in run.metrics, "nobody has promised anything"


@pytest.mark.slow
def test_each_way_to_tell_of_orders_has_its_own_mistakes(tmp_path: Path) -> None:
    told = ("events_lost", "events_phantom", "events_doubled")
    runs = splitbrain.run(CATALOG / "outbox.yaml", seed=2, store=tmp_path)
    wrong = {run.stored.plan.variant: {name for name in told if run.metrics[name]} for run in runs.runs}
    assert wrong == {
        "polling-relay": set(),
        "log-relay": set(),
        "no-inbox": {"events_doubled"},
        "call-after": {"events_lost"},
        "call-before": {"events_phantom"},
        "polling-no-faults": set(),
        "log-no-faults": set(),
    }
