"""The workload `bank` keeps its total exactly at the levels that forbid lost updates and read skew."""

import pytest

import splitbrain


@pytest.mark.parametrize(("level", "is_valid"), [("read-committed", False), ("snapshot", True)])
def test_the_total_needs_snapshot_isolation(tmp_path, level, is_valid):
    workload = {"bank": {"clients": 4, "level": level, "accounts": 3, "balance": 10}}
    file = {"name": "bank", "cluster": {"nodes": 1}, "system": "transactions", "workload": workload}
    verdict = splitbrain.run(file | {"duration": "300ms", "check": ["bank"]}, store=tmp_path).runs[0].verdicts["bank"]
    assert verdict.valid is is_valid
    assert not is_valid or verdict.evidence["total"] == 30
