"""Steered runs: hosts on real sockets keep to the simulator's order, and show what it found."""

from typing import Any

import pytest

from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import without_mutant
from splitbrain.experiments.tools.search.counterexample.steer import run_steered

pytestmark = [pytest.mark.ray, pytest.mark.usefixtures("ray_session")]


LOAD = {"clients": 2, "keys": 1, "rate": "20/s", "timeout": "500ms"}


def document(mutant: str, chaos: list[dict[str, Any]], **more: Any) -> dict[str, Any]:
    return {
        "name": "steered",
        "cluster": {"nodes": 3},
        "system": {"raft": {"like": "paper", "mutant": mutant, **more.pop("raft", {})}},
        "workload": {
            "register": {"clients": 2, "keys": 1, "rate": "20/s", "timeout": "500ms", **more.pop("register", {})}
        },
        "duration": "1s",
        "seed": 1,
        "chaos": chaos,
        "check": ["raft-safety", "linearizable", "invariants"],
        **more,
    }


CUT = document("no-log-freshness", [{"at": "0s", "partition": {"isolate": ["n2"]}, "for": "600ms"}])
POWER_LOSS = document(
    "acknowledges-unsaved",
    [
        {"at": "300ms", "slow_fsync": {"nodes": ["n2", "n3"], "time": "100ms"}},
        {"at": "500ms", "crash": {"nodes": ["n1", "n2", "n3"]}, "max_affected": "all", "for": "50ms"},
    ],
    register={"rate": "100/s"},
)
LOSSY = document(
    "no-sessions",
    [
        {"at": "200ms", "loss": {"nodes": ["n1", "n2", "n3"], "share": "30%"}},
        {"at": "0s", "reorder": {"nodes": ["n1", "n2"], "share": "20%", "time": "7ms"}},
        {"at": "0s", "duplicate": {"nodes": ["n3"], "share": "10%"}},
    ],
    register={
        "rate": "100/s",
        "mix": {"read": "30%", "write": "40%", "cas": "30%"},
        "retry": {"attempts": 4, "after": "30ms"},
    },
)
CASES = [(CUT, "raft-safety"), (POWER_LOSS, "raft-safety"), (LOSSY, "linearizable")]


def failing(given: dict[str, Any], violation: str) -> dict[str, Any]:
    """The document with the first seed by which it fails on the simulator, where the right code passes."""
    for seed in range(1, 60):
        found = {**given, "seed": seed}
        right = without_mutant(found)
        assert right is not None
        if violation in try_document(found).violated and not try_document(right).violated:
            return found
    raise AssertionError("no seed by which it fails")


@pytest.mark.parametrize(("given", "violation"), CASES, ids=["a cut", "a loss of power", "a lossy network"])
def test_the_order_is_kept_whole_and_the_violation_shown(given, violation):
    found = failing(given, violation)
    steering = run_steered(plan_of(found))
    assert (steering.missed, steering.kept, steering.alike) == ((), steering.turns, steering.messages)
    assert steering.violated == try_document(found).reasons
    assert steering.hosts == 4


@pytest.mark.slow
def test_what_the_order_can_not_be_kept_of_is_said():
    """The right code in the order of the wrong one does something else, and what the script waits for never comes."""
    found = failing(CUT, "raft-safety")
    right = without_mutant(found)
    steering = run_steered(plan_of(right), order_of=plan_of(found))
    assert steering.share_kept < 1
    assert any("no deliver Vote" in missed or "no timer" in missed for missed in steering.missed)
    assert "raft-safety" not in steering.violated
