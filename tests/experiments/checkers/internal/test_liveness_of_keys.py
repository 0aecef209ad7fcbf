"""Liveness of single keys and functions, and of systems without a leader or with several services."""

import random
from typing import Any

import pytest

import splitbrain
from splitbrain.actors.errors import outcome_of
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import MS, SECOND
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.internal.liveness import liveness
from splitbrain.experiments.measure.recording import FaultRecord

BOUNDS: Any = {"duration_ns": 20 * SECOND, "topology": Topology(("r",) * 4, 3), "within_ns": 4 * SECOND}


def request(at_ns, key, error=None, *, function="read", takes_ns=None):
    outcome = outcome_of(error)
    end_ns = at_ns + (takes_ns or (500 * MS if error == "timed-out" else MS))
    return Operation(
        process=0, node=3, workload="w", function=function, key=key, value=None, intended_ns=at_ns, invoke_ns=at_ns,
        return_ns=None if outcome == "info" else end_ns, outcome=outcome, error=error, ended_ns=end_ns,
    )  # fmt: skip


def history_of(error_of, *, keys=20, seed=0):
    """50 requests a second; `error_of(rng, key, function)` decides each outcome."""
    rng, history = random.Random(seed), []
    for at_ns in range(0, 20 * SECOND, 20 * MS):
        key, function = f"k{rng.randrange(keys)}", rng.choice(("read", "write"))
        history.append(request(at_ns, key, error_of(rng, key, function), function=function))
    return history


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("error", ["timed-out", "busy: overloaded", "busy: locked"])
@pytest.mark.parametrize("share", [0.01, 0.3, 0.7])
@pytest.mark.parametrize("keys", [20, 200, 2000])
def test_requests_that_fail_at_random_are_no_hang(error, share, keys):
    for seed in range(3):
        history = history_of(lambda rng, *_: error if rng.random() < share else None, keys=keys, seed=seed)
        assert liveness(history, [], **BOUNDS).valid is True


@pytest.mark.parametrize("error", ["timed-out", "no-leader", "busy: locked", "failed: lost"])
@pytest.mark.parametrize("share", [0, 0.3])
def test_keys_that_hang_are_named_also_where_others_fail_at_random(error, share):
    history = history_of(lambda rng, key, _: error if key in ("k3", "k7") or rng.random() < share else None)
    verdict = liveness(history, [], **BOUNDS)
    assert (verdict.valid, verdict.evidence["keys"]) == (False, ["k3", "k7"])
    assert "'k3'" in verdict.reason
    assert "'k7'" in verdict.reason


def test_a_share_of_many_keys_that_hangs_is_found_though_each_is_seldom_asked_for():
    history = history_of(lambda _, key, __: "timed-out" if key.endswith(("1", "2")) else None, keys=1000)
    twice = [one for one in history if sum(other.key == one.key for other in history) <= 2]
    verdict = liveness(twice, [], **BOUNDS)
    assert verdict.valid is False
    assert all(key.endswith(("1", "2")) for key in verdict.evidence["keys"])


def test_writes_that_hang_are_found_though_reads_are_answered_and_no_key_comes_twice():
    history = history_of(lambda _, __, function: "timed-out" if function == "write" else None, keys=10**9)
    verdict = liveness(history, [], **BOUNDS)
    assert (verdict.valid, verdict.reason[:21]) == (False, "no write was answered")


@pytest.mark.parametrize(
    ("error", "of_one_key", "of_all"),
    [
        ("refused: sold out", True, True),
        ("busy: overloaded", "unknown", False),
        ("busy: too-many-requests", "unknown", "unknown"),
        ("busy: locked", False, False),
    ],
)
def test_which_refusals_are_progress(error, of_one_key, of_all):
    assert liveness(history_of(lambda _, key, __: error if key == "k3" else None), [], **BOUNDS).valid == of_one_key
    assert liveness(history_of(lambda *_: error), [], **BOUNDS).valid == of_all


@pytest.mark.parametrize(("kind", "valid"), [("loss", True), ("slow_fsync", False)])
def test_a_client_that_waits_for_a_lost_request_shows_no_hang(kind, valid):
    fault = FaultRecord(number=0, fault=kind, planned_ns=0, injected_ns=0, healed_ns=SECOND, nodes=(0,), detail="")
    history = [request(0, "rare", "timed-out", takes_ns=15 * SECOND), *history_of(lambda *_: None)]
    assert liveness(history, [fault], **BOUNDS).valid is valid


def test_clients_that_all_wait_for_lost_requests_show_no_progress():
    fault = FaultRecord(number=0, fault="loss", planned_ns=0, injected_ns=0, healed_ns=SECOND, nodes=(0,), detail="")
    verdict = liveness([request(0, "k", "timed-out", takes_ns=30 * SECOND)], [fault], **BOUNDS)
    assert (verdict.valid, verdict.reason[:23]) == ("unknown", "no request was answered")


def verdict_of(store, **file):
    file = {"name": "calm", "duration": "4s", "check": [{"liveness": {"within": "2s"}}], **file}
    (run,) = splitbrain.run(file, store=store).runs
    return run.verdicts["liveness"]


SAGA = {
    "services": {"bank": {"saga": {}}, "east": {"accounts": {}}, "west": {"accounts": {}}},
    "workload": {"transfers": {"clients": 4, "rate": "10/s", "timeout": "300ms"}},
}
RING = {
    "cluster": {"nodes": 3},
    "system": {"dynamo": {"n": 3, "r": 3, "w": 3}},
    "workload": {"register": {"clients": 4, "rate": "10/s", "timeout": "300ms"}},
}


@pytest.mark.costly
@pytest.mark.parametrize(("file", "server"), [(SAGA, "east"), (RING, "n1")])
def test_a_server_that_stays_down_excuses_a_system_without_voters(file, server, tmp_path):
    crash = {"at": "500ms", "crash": {"nodes": server}, "max_affected": "all"}
    assert verdict_of(tmp_path, **file, chaos=[{**crash, "for": "500ms"}]).valid is True
    assert verdict_of(tmp_path, **file, chaos=[crash]).valid == "unknown"


def test_a_service_that_nobody_asks_leaves_the_verdict_to_the_others(tmp_path):
    services = {**SAGA["services"], "spare": {"gossip": {}}}
    assert verdict_of(tmp_path, **{**SAGA, "services": services}).valid is True


@pytest.mark.costly
def test_the_default_bound_allows_for_a_long_election_timeout(tmp_path):
    file = {
        "cluster": {"nodes": 3},
        "system": {"raft": {"election_timeout": "12s..14s"}},
        "workload": {"register": {"clients": 2, "rate": "2/s", "retry_pause": "500ms"}},
        "check": ["liveness"],
    }
    assert CHECKERS["liveness"].within_ns < 12 * SECOND
    assert verdict_of(tmp_path, **file, duration="20s").valid == "unknown"
    assert verdict_of(tmp_path, **file, duration="60s").valid is True
    assert verdict_of(tmp_path, **{**file, "check": [{"liveness": {"within": "10s"}}]}, duration="60s").valid is False
