"""`set` and `set-full` from both sides."""

from pathlib import Path
from typing import Any

import pytest
from support.histories import objects
from support.histories.planting import NEW, Do, judged, judged_as_files, kinds_named, planted, read

CHECKERS = pytest.mark.parametrize("checker", ["set", "set-full"])
INITIAL = [(), (-1, -2)]
DECLARED = {"lost-write": "lost", "phantom-element": "unexpected"}
"""The name of an anomaly -> its kind in verdicts."""


def planters(there: tuple[Any, ...], initial: tuple[Any, ...]) -> dict[str, list[list[Do]]]:
    """By kind, ways to go wrong in the set k0, which has these elements."""
    add, with_new = Do(0, "add", "k0", NEW), read(1, "k0", (*there, NEW))
    return {
        "lost": [
            [add, read(1, "k0", there)],
            [add, with_new, read(1, "k0", there), add],
            *([[read(1, "k0", there[1:])]] if initial else []),
        ],
        "unexpected": [
            [with_new],
            [add._replace(outcome="fail"), with_new],
            [with_new, add],
            [add._replace(key="k1"), with_new],
        ],
        "duplicated": [[add, read(1, "k0", (NEW, *there, NEW))]],
    }


@CHECKERS
def test_a_correct_history_is_valid(checker: str, tmp_path: Path) -> None:
    for seed in range(40):
        initial = INITIAL[seed % 2]
        history, _ = objects.sets(seed, initial)
        verdicts = judged_as_files(history, checker, initial, tmp_path) if seed < 2 else []
        assert {verdict.valid for verdict in (judged(history, checker, initial), *verdicts)} == {True}, seed


@CHECKERS
def test_each_planted_anomaly_is_found(checker: str) -> None:
    for seed in range(6):
        initial = INITIAL[seed % 2]
        history, elements = objects.sets(seed, initial)
        for kind, ways in planters(elements["k0"], initial).items():
            for done in ways:
                verdict = judged(planted(history, done), checker, initial)
                assert (verdict.valid, verdict.evidence["counts"].get(kind)) == (False, 1), (seed, done)


@CHECKERS
def test_each_kind_has_a_planter(checker: str) -> None:
    named = kinds_named(checker, lambda: judged(objects.sets(0, ())[0], checker))
    assert {DECLARED.get(kind, kind) for kind in named} == set(planters((), ()))


@CHECKERS
@pytest.mark.parametrize(
    "done",
    [
        [Do(0, "add", "x", 1)],
        [read(0, "x", ())],
        [read(0, "x", ()), Do(0, "add", "x", 1)],
        [Do(0, "add", "x", 1), read(0, "x", (1,)), read(0, "x", 1)],
    ],
    ids=["no read", "no add", "a read before the add", "a read of no list"],
)
def test_with_nothing_to_judge_the_verdict_is_unknown(checker: str, done: list[Do]) -> None:
    assert judged(planted([], done), checker).valid == "unknown"
