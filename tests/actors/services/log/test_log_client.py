"""Transactions on a log while all its servers restart in turn."""

from typing import Any

import pytest

from splitbrain.experiments.run.trial import try_document

pytestmark = pytest.mark.costly


def document(**broker: Any) -> dict[str, Any]:
    return {
        "name": "transactions",
        "services": {
            "client": {"nodes": 2, "log-client": {"group": {"faster": 50}}},
            "log": {"nodes": 3, "broker": {"partitions": 2, "lag": "200ms", "fetch_every": "50ms", **broker}},
            "keeper": {"keeper": {"session": "200ms", "beat_every": "50ms", "transaction": "1s"}},
        },
        "workload": {"kafka": {"clients": 6, "rate": "60/s", "partitions": 2, "timeout": "3s"}},
        "duration": "6s",
        "chaos": [
            {"at": "1s", "rolling_restart": {"nodes": ["log", "client", "keeper"], "down": "50ms", "pause": "500ms"}}
        ],
        "check": ["kafka", "messages of log"],
    }


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", [1, 2])
def test_transactions_hold_together_through_a_rolling_restart(seed: int) -> None:
    trial = try_document(document(), seed)
    assert trial.violated == frozenset(), trial.reasons
    assert trial.operations > 100


@pytest.mark.parametrize("mutant", [None, "commits-unfenced"])
def test_no_record_is_given_to_two_transactions(mutant: str | None) -> None:
    """A transaction that polls twice may lose between the two what the first one gave: then nothing of it holds."""
    crashing = {
        "services": {
            "client": {"nodes": 3, "log-client": {"group": {"faster": 50}}},
            "log": {"broker": {"partitions": 4, "replicas": 1, "min_in_sync": 1}},
            "keeper": {"keeper": {"session": "200ms", "beat_every": "50ms", "transaction": "1s", "mutant": mutant}},
        },
        "workload": {"kafka": {"clients": 6, "rate": "100/s", "partitions": 4, "timeout": "2s", "sends": "30%"}},
        "chaos": [{"every": "500ms", "crash": {"nodes": "random of client"}, "for": "250ms"}],
    }
    trials = [try_document(document() | crashing, seed) for seed in range(4)]
    assert {name for one in trials for name in one.violated} == ({"kafka"} if mutant else set())
    assert mutant is None or "taken twice" in str([one.reasons for one in trials])


def test_transactions_that_only_send_need_no_group() -> None:
    trial = try_document(
        document()
        | {
            "workload": {"kafka": {"clients": 6, "rate": "60/s", "partitions": 2, "sends": "100%"}},
            "chaos": [],
            "check": [],
            "expect": ["availability == 100%", "ok >= 300"],
        }
    )
    assert trial.violated == frozenset(), trial.reasons


@pytest.mark.parametrize("mutant", [None, "commits-copies"])
def test_a_transaction_that_is_asked_for_again_is_there_once(mutant: str | None) -> None:
    """The server that was asked first may have committed it, and be gone before it tells."""
    keeper = {"keeper": {"session": "200ms", "beat_every": "50ms", "mutant": mutant}}
    retry = {"attempts": 4, "after": "50ms", "backoff": 1}
    asking_again = {
        "services": document()["services"] | {"keeper": keeper},
        "workload": {"kafka": {"clients": 6, "rate": "60/s", "partitions": 2, "retry": retry}},
        "chaos": [{"every": "700ms", "crash": {"nodes": "random of client"}, "for": "300ms"}],
    }
    trial = try_document(document() | asking_again, 1)
    assert trial.violated == ({"kafka"} if mutant else set()), trial.reasons
    assert ("doubled" in str(trial.reasons)) is bool(mutant)


def test_who_shows_open_transactions_is_found_out_by_a_cycle() -> None:
    trial = try_document(document(mutant="shows-open"), 1)
    assert "kafka" in trial.violated
    assert "G1c" in str(trial.reasons)
