"""The checkers of sessions, `causal`, `pram` and `staleness`, from both sides, on registers and on lists."""

import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.histories.planting import Do, judged, judged_as_files, kinds_named, planted, read, write
from support.histories.register_anomalies import A, B, of_lists, of_registers
from support.histories.replicated_registers import LISTS, REGISTERS, lagging

from splitbrain.actors.history import Operation

CYCLE = "own-future-read"
OF_PRAM = {"out-of-order": ("own-write-missed", "non-monotonic-read", "writes-reordered")}
PLANTERS: dict[str, dict[str, tuple[str, ...]]] = {
    "read-your-writes": {"read-your-writes": ("own-write-missed",), "never-written": ("foreign-value",)},
    "monotonic-reads": {"monotonic-reads": ("non-monotonic-read",)},
    "monotonic-writes": {"monotonic-writes": ("writes-reordered",)},
    "writes-follow-reads": {"writes-follow-reads": ("cause-missed",)},
    "pram": OF_PRAM | {"never-written": ("foreign-value",)},
    "causal": {
        "stale": ("own-write-missed", "writes-reordered", "cause-missed"),
        "out-of-order": ("non-monotonic-read",),
        "cyclic": (CYCLE,),
        "never-written": ("foreign-value",),
    },
    "staleness": {"stale": ("stale-read",)},
    "sessions": {
        "read-your-writes": ("own-write-missed", "foreign-value"),
        "monotonic-reads": ("non-monotonic-read",),
        "monotonic-writes": ("writes-reordered",),
        "writes-follow-reads": ("cause-missed",),
        "causal": (CYCLE,),
        "pram": ("writes-reordered",),
    },
}
"""Checker -> each kind in its verdicts -> the anomalies that are planted for it."""
STORES = [(REGISTERS, None), (REGISTERS, 0), (LISTS, None), (LISTS, (-2, -1))]


def correct(checker: str, seed: int, count: int) -> tuple[list[Operation], Any, bool]:
    """A history, its initial value, and whether it is one of lists."""
    functions, initial = STORES[seed % len(STORES)]
    lag = 0 if checker == "staleness" else 4
    return lagging(seed, count, functions=functions, initial=initial, lag=lag), initial, functions is LISTS


def ways(anomaly: str, initial: Any, *, of_list: bool) -> Iterator[list[Do]]:
    if anomaly == CYCLE and not of_list:
        yield [read(0, "k0", B), write(0, "k1", A), read(1, "k1", A), write(1, "k0", B)]
    yield from (of_lists if of_list else of_registers)("k0", "k1", initial).get(anomaly, ())


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("checker", PLANTERS)
def test_a_correct_history_is_valid(checker: str, tmp_path: Path) -> None:
    for seed in range(24):
        history, initial, _ = correct(checker, seed, 60)
        verdicts = judged_as_files(history, checker, initial, tmp_path) if seed < len(STORES) else []
        assert {verdict.valid for verdict in (judged(history, checker, initial), *verdicts)} == {True}, seed


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("checker", PLANTERS)
def test_each_planted_anomaly_is_found(checker: str) -> None:
    for kind, anomalies in PLANTERS[checker].items():
        counted = set()
        for seed, anomaly in ((seed, anomaly) for seed in range(len(STORES)) for anomaly in anomalies):
            history, initial, of_list = correct(checker, seed, 20)
            for done in ways(anomaly, initial, of_list=of_list):
                among = None if checker == "staleness" else random.Random(seed)
                verdict = judged(planted(history, done, among=among), checker, initial)
                assert verdict.valid is False, (seed, done)
                assert anomaly == CYCLE or judged(planted(history, done[:-1]), checker, initial).valid is not False
                counted |= set(verdict.evidence["counts"])
        assert kind in counted


@pytest.mark.parametrize("checker", PLANTERS)
def test_each_kind_has_a_planter(checker: str) -> None:
    history = correct(checker, 0, 20)[0]
    named = kinds_named(checker, lambda: judged(history, checker)) | set(
        judged(history, checker).evidence.get("verdicts", ())
    )
    assert named <= set(PLANTERS[checker]).union(*PLANTERS[checker].values())


@pytest.mark.costly
@pytest.mark.parametrize("checker", PLANTERS)
def test_a_value_that_nobody_wrote_never_passes(checker: str) -> None:
    for seed in range(len(STORES)):
        history, initial, of_list = correct(checker, seed, 30)
        for done in ways("foreign-value", initial, of_list=of_list):
            assert judged(planted(history, done), checker, initial).valid is not True, done


@pytest.mark.parametrize("checker", PLANTERS)
@pytest.mark.parametrize(
    ("done", "initial"),
    [
        ([write(0, "x", A), write(0, "x", 0), read(0, "x", 0), read(0, "x", 0)], 0),
        ([write(0, "x", (1, 2)), write(0, "x", (2, 1)), read(0, "x", (2, 1)), read(0, "x", (2, 1))], None),
        ([Do(0, "append", "x", "a"), Do(0, "append", "x", "b"), read(0, "x", "ab")], None),
        ([write(0, "x", (1,)), Do(0, "append", "x", 2), read(0, "x", (1, 2))], None),
    ],
    ids=["the initial value is written", "lists are written", "a text grows", "a written list grows"],
)
def test_unusual_values_are_not_accused(checker: str, done: list[Do], initial: Any) -> None:
    assert judged(planted([], done), checker, initial).valid is not False


def test_writes_follow_reads_is_not_blamed_where_no_writer_had_read() -> None:
    history = planted([], [write(0, "x", A), write(0, "x", B), read(1, "x", B), read(1, "x", A)])
    assert judged(history, "writes-follow-reads").valid == "unknown"


@pytest.mark.parametrize(
    ("checker", "done"),
    [
        *((checker, [write(0, "x", A), write(1, "x", B)]) for checker in PLANTERS),
        ("read-your-writes", [write(0, "x", A), read(1, "x", A)]),
        ("monotonic-reads", [read(0, "x", None), read(0, "x", None)]),
        ("monotonic-writes", [write(0, "x", A), write(1, "x", B), read(2, "x", A), read(2, "x", B)]),
        ("writes-follow-reads", [write(0, "x", A), write(0, "x", B), read(2, "x", A), read(2, "x", B)]),
        ("staleness", [read(0, "x", None), write(1, "x", A)]),
    ],
)
def test_with_nothing_to_judge_the_verdict_is_unknown(checker: str, done: list[Do]) -> None:
    assert judged(planted([], done), checker).valid == "unknown"
