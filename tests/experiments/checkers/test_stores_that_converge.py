"""A store that promises to agree in the end is not accused for what is still on its way."""

from pathlib import Path
from typing import Any

import pytest
from support.plans.without_final import found_without_final_reads

import splitbrain
from splitbrain.experiments.measure.checkers.verdict import Verdict

SEEDS = (1, 2)

EVENTUAL = {
    "name": "eventual",
    "cluster": {"nodes": 5, "latency": "lan"},
    "system": {"dynamo": {"r": 1, "w": 1, "quorum": "strict", "read_repair": "none", "anti_entropy_every": "300ms"}},
    "workload": {"siblings": {"clients": 10, "rate": "150/s", "keys": 20, "settle": "4s"}},
    "duration": "10s",
    "chaos": [{"at": "2s", "partition": {"isolate": "n1"}, "for": "3900ms"}],
}
BY_REGION = {
    "name": "by-region",
    "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "ap-southeast-1": 1}},
    "system": {"dynamo": {"r": "local-quorum", "w": "local-quorum", "spread": "regions"}},
    "workload": {"siblings": {"clients": 12, "rate": "100/s", "keys": 20}},
    "duration": "5s",
}


def verdicts(tmp_path: Path, file: dict[str, Any], check: Any, **sets: Any) -> list[Verdict]:
    """What the one checker says, by seed."""
    runs = splitbrain.run({**file, "check": [check], "seed": list(SEEDS)}, sets=sets, store=tmp_path).runs
    return [verdict for run in runs for verdict in run.verdicts.values()]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("check", "valid"), [("convergence", {True, "unknown"}), ({"convergence": {"within": "2s"}}, {True})]
)
@pytest.mark.sampled(every=2)
def test_its_replicas_have_a_while_to_agree(tmp_path: Path, check: Any, valid: set[object]) -> None:
    assert {verdict.valid for verdict in verdicts(tmp_path, EVENTUAL, check)} <= valid


@pytest.mark.costly
def test_a_write_on_its_way_to_another_continent_is_not_lost(tmp_path: Path) -> None:
    for seed in SEEDS:
        found = found_without_final_reads(BY_REGION | {"check": ["writes-kept"], "seed": seed})
        assert found.verdicts["writes-kept"].valid == "unknown"
    settled = verdicts(tmp_path, BY_REGION, "writes-kept")
    assert {verdict.valid for verdict in settled} == {True}
