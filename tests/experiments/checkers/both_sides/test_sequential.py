"""`sequential` from both sides."""

import random
from pathlib import Path
from typing import Any

import pytest
from support.histories.planting import Do, judged, judged_as_files, kinds_named, planted, read, write
from support.histories.register_anomalies import A, B, of_registers
from support.histories.replicated_registers import REGISTERS, lagging

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED

PLANTERS = {
    "never-written": ("foreign-value",),
    "no-order": (
        *("own-write-missed", "non-monotonic-read", "writes-reordered", "cause-missed", "long-fork", "lost-update"),
        "wrongly-refused",
    ),
}
WRONGLY_REFUSED = [
    [write(0, "new", A), Do(0, "cas", "new", (A, B), None, "fail", COMPARE_DIFFERED)],
    [write(0, "new", A), Do(1, "cas", "new", (A, B), A, "fail", "compare-failed")],
]


def correct(seed: int) -> tuple[list[Operation], Any]:
    initial, values = (None, 0)[seed % 2], (None, 4)[seed // 2 % 2]
    return lagging(seed, functions=(*REGISTERS, "delete"), initial=initial, values=values), initial


@pytest.mark.costly
def test_a_correct_history_is_valid(tmp_path: Path) -> None:
    for seed in range(60):
        history, initial = correct(seed)
        verdicts = judged_as_files(history, "sequential", initial, tmp_path) if seed < 4 else []
        assert {verdict.valid for verdict in (judged(history, "sequential", initial), *verdicts)} == {True}, seed


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "anomaly"), [(kind, one) for kind, some in PLANTERS.items() for one in some])
def test_a_planted_anomaly_is_found(kind: str, anomaly: str) -> None:
    for seed in range(1, 12, 2):  # with the initial value 0, which no delete restores
        history, initial = correct(seed)
        for done in (of_registers("k0", "k1", initial) | {"wrongly-refused": WRONGLY_REFUSED})[anomaly]:
            verdict = judged(planted(history, done, among=random.Random(seed)), "sequential", initial)
            assert (verdict.valid, list(verdict.evidence["counts"])) == (False, [kind]), (seed, done)
            assert judged(planted(history, done[:-1]), "sequential", initial).valid is True


def test_each_kind_has_a_planter() -> None:
    named = kinds_named("sequential", lambda: judged(correct(0)[0], "sequential"))
    assert named <= set(PLANTERS).union(*PLANTERS.values())


def test_without_an_answered_read_the_verdict_is_unknown() -> None:
    history = planted([], [write(0, "x", A), read(1, "x", A)._replace(outcome="info")])
    assert judged(history, "sequential").valid == "unknown"
