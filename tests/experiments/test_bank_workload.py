"""The workload `bank` keeps its total exactly at the levels that forbid lost updates and read skew."""

import pytest
from msgspec.structs import replace

import splitbrain
from splitbrain.experiments.measure.checkers.history.bank import BANK, bank


@pytest.mark.costly
@pytest.mark.parametrize(("level", "is_valid"), [("read-committed", False), ("snapshot", True)])
def test_the_total_needs_snapshot_isolation(tmp_path, level, is_valid):
    workload = {"bank": {"clients": 4, "level": level, "accounts": 3, "balance": 10}}
    file = {"name": "bank", "cluster": {"nodes": 1}, "system": "transactions", "workload": workload}
    verdict = splitbrain.run(file | {"duration": "300ms", "check": ["bank"]}, store=tmp_path).runs[0].verdicts["bank"]
    assert verdict.valid is is_valid
    assert not is_valid or verdict.evidence["total"] == 30


def recording_of(tmp_path, **settings):
    workload = {"bank": {"clients": 2, "level": "snapshot", "balance": 10, **settings}}
    file = {"name": "bank", "cluster": {"nodes": 1}, "system": "transactions", "workload": workload}
    return splitbrain.run(file | {"duration": "200ms", "check": ["bank"]}, store=tmp_path).runs[0].recording()


def test_money_that_was_lost_before_the_first_read_is_noticed(tmp_path):
    run = recording_of(tmp_path)

    def poorer(steps):
        return tuple((f, name, amount and amount + (name == "a1") * -1) for f, name, amount in steps or ())

    assert (BANK(run).valid, "assumed" in BANK(run).evidence) == (True, False)
    verdict = BANK(replace(run, history=[replace(one, result=poorer(one.result)) for one in run.history]))
    assert (verdict.valid, verdict.evidence["total"]) == (False, 40)
    assert "total of 39 instead of 40" in verdict.reason


def test_a_transfer_that_writes_nothing_is_no_read_of_all_accounts(tmp_path):
    run = recording_of(tmp_path, reads="0%")
    unpaid = next(one for one in run.history if one.outcome == "ok" and len(one.result) == 2)
    history = [one for one in run.history if one is unpaid or len(one.result or ()) > 2]
    assert bank(history, total=40).valid == BANK(replace(run, history=[unpaid])).valid == "unknown"
