"""The loop that looks at invariants gives the run of the fast loop, and tells what is broken."""

from typing import Any

import pytest

from splitbrain.experiments.run.trial import try_document

DOCUMENT: dict[str, Any] = {
    "name": "checked",
    "cluster": {"nodes": 3, "latency": "lan"},
    "system": {"raft": {"election_timeout": "150ms..300ms", "pre_vote": True, "check_quorum": True}},
    "workload": {"register": {"clients": 4, "rate": "60/s", "keys": 3, "timeout": "500ms"}},
    "duration": "2s",
    "chaos": [
        {"at": "0s", "reorder": {"nodes": "all", "share": "30%", "time": "20ms"}},
        {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}},
        {"every": "400ms", "crash": {"nodes": "leader"}, "for": "100ms"},
    ],
}


def run(check: list[str], seed: int, mutant: str | None = None) -> Any:
    raft = DOCUMENT["system"]["raft"] | {"mutant": mutant}
    return try_document({**DOCUMENT, "check": check, "system": {"raft": raft}}, seed)


def test_looking_changes_nothing() -> None:
    for seed in range(3):
        looked, unseen = run(["invariants"], seed), run([], seed)
        assert looked.digest == unseen.digest
        assert not looked.violated


@pytest.mark.costly
def test_what_only_grows_and_goes_back_is_told() -> None:
    told = [run(["invariants"], seed, "match-goes-back").reasons.get("invariants", "") for seed in range(5)]
    assert any("match of node" in reason and "only grows" in reason for reason in told)


@pytest.mark.costly
def test_an_assertion_that_does_not_hold_is_told_by_its_sentence() -> None:
    told = [run(["invariants"], seed, "next-not-above-match").reasons.get("invariants", "") for seed in range(8)]
    assert any("a follower is not sent what it is known to hold" in reason for reason in told)
