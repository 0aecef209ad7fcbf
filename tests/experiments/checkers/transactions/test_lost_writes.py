"""Final reads of transactions, and the acknowledged writes that they lack."""

import pytest
from msgspec.structs import replace
from support.histories.final_reads import FINAL_MS, operation, recording

import splitbrain
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.transactions.by_level import NAMED

SILENT = "no answer"


def txn(begin_ms, *steps, outcome="ok", process=None, lasts_ms=1):
    """A transaction on one key. Each step is (function, value)."""
    done = tuple((function, "k", value) for function, value in steps)
    requested = tuple((function, key, None if function == "r" else value) for function, key, value in done)
    return operation(process or begin_ms, "txn", begin_ms, begin_ms + lasts_ms, outcome, requested, done)


def verdict_on(model, ordinary, finals, level="read-uncommitted"):
    reads = [
        txn(FINAL_MS, ("r", value), outcome="info" if value == SILENT else "ok", process=100 + server)
        for server, value in enumerate(finals)
    ]
    return CHECKERS[level](replace(recording([], []), history=[*ordinary, *reads], models={"w": model}))


@pytest.mark.parametrize("level", [*NAMED, "list-append"])
def test_a_lost_append_fails_every_level(level):
    verdict = verdict_on("list-append", [txn(1, ("append", 1)), txn(5, ("append", 2))], [(1,)] * 3, level)
    assert (verdict.valid, verdict.evidence["keeps"], verdict.violations[0].property) == (False, [], "lost-write")
    assert [reference.index for reference in verdict.violations[0].operations] == [1, 2]


@pytest.mark.parametrize(
    ("outcome", "finals", "valid"),
    [
        ("ok", [None] * 3, False),
        ("info", [None] * 3, True),
        ("fail", [None] * 3, True),
        ("ok", [None, (1,), None], True),
        ("ok", [None, SILENT, None], "unknown"),
    ],
)
def test_an_append_is_lost_only_if_it_was_acknowledged_and_every_server_lacks_it(outcome, finals, valid):
    assert verdict_on("list-append", [txn(1, ("append", 1), outcome=outcome)], finals).valid == valid


@pytest.mark.parametrize(
    ("ordinary", "final", "valid"),
    [
        pytest.param([txn(1, ("w", 1))], None, False, id="empty"),
        pytest.param([txn(1, ("w", 1)), txn(5, ("r", 1), ("w", 2))], 1, False, id="older"),
        pytest.param([txn(1, ("w", 1)), txn(5, ("w", 2))], 1, True, id="ordered-otherwise"),
        pytest.param([txn(1, ("w", 1), lasts_ms=9), txn(5, ("r", 1), ("w", 2))], 1, True, id="dirty-read"),
        pytest.param([txn(1, ("w", 1)), txn(5, ("w", None), outcome="info")], None, True, id="deleted"),
    ],
)
def test_a_write_is_lost_only_if_its_register_is_known_to_be_older(ordinary, final, valid):
    assert verdict_on("rw-register", ordinary, [final] * 3).valid is valid


@pytest.mark.costly
@pytest.mark.parametrize("workload", ["list-append", "rw-register"])
def test_final_reads_follow_redirects_and_cover_every_written_key(workload, tmp_path):
    document = {
        "name": "final",
        "cluster": {"nodes": 3},
        "system": "transactions",
        "workload": {workload: {"rate": "50/s", "writes_per_key": 2}},
        "duration": "1s",
        "final": {"wait": "1s"},
        "check": ["read-committed"],
    }
    (run,) = splitbrain.run(document, store=tmp_path).runs
    recorded = run.recording()
    history = [one for one in recorded.history if one.outcome == "ok"]
    written = {key for one in history for function, key, _ in one.result if function != "r"}
    read = {key for one in history if one.invoke_ns >= recorded.final.reads_from_ns for _, key, _ in one.result}
    assert run.verdicts["read-committed"].valid is True
    assert len(written) > 8
    assert written <= read
