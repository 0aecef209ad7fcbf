"""`linearizable` from both sides: with each of its models, and key by key for transactions."""

from pathlib import Path
from typing import Any

import pytest
from support.histories import objects
from support.histories.planting import Do, append, judged, judged_as_files, planted, read, write
from support.histories.register_anomalies import A, B, C, of_lists, of_registers
from support.histories.replicated_registers import LISTS, REGISTERS, lagging

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED, MODELS

STARTS: dict[str, tuple[Any, Any]] = {
    "register": (7, 7),
    "cas-register": (2, 2),
    "kv": ("c", "c"),
    "linearizable-counter": (5, 5),
    "linearizable-set": (frozenset((1, 7)), (1, 7)),
    "fifo-queue": ((7, 8), (7, 8)),
    "unordered-queue": ((7, 7), (7, 7)),
    "stack": ((7, 8), (7, 8)),
    "mutex": (True, True),
    "fencing-lock": ((None, 2), 2),
    "multi-register": ((("x", 7),), (("x", 7),)),
}
"""Model -> a state of its machine, and the same as `--initial` gives it."""
STORES: dict[str, list[tuple[tuple[str, ...], Any]]] = {
    "register": [(("read", "write"), None), (("read", "write"), 0)],
    "cas-register": [(REGISTERS, None), (REGISTERS, 0)],
    "kv": [((*REGISTERS, "delete"), 0), (LISTS, None), (LISTS, (-2, -1))],
    "linearizable": [((*REGISTERS, "delete"), 0), (LISTS, None)],
}


def do(function: str, value: Any = None, result: Any = None, process: int = 0) -> Do:
    return Do(process, function, "new", value, result)


def txn(*steps: tuple[str, str, Any]) -> Do:
    return Do(0, "txn", "", tuple((f, key, None if f == "r" else value) for f, key, value in steps), steps)


OF_QUEUES = [
    [do("enqueue", A), do("dequeue", None, None)],
    [do("enqueue", A), do("dequeue", None, A), do("dequeue", None, A)],
    [do("enqueue", A)._replace(outcome="fail"), do("dequeue", None, A)],
]
PLANTERS: dict[str, list[list[Do]]] = {
    "register": [[write(0, "new", A), read(1, "new", None)]],
    "cas-register": [[write(0, "new", A), Do(1, "cas", "new", (A, B), None, "fail", COMPARE_DIFFERED)]],
    "kv": [
        [write(0, "new", "a"), do("delete"), read(1, "new", "a")],
        [do("append", "a"), do("append", "b"), read(1, "new", "ba")],
    ],
    "linearizable-counter": [[do("add", 2), do("read", None, 0)], [do("add", 2), do("read", None, 4)]],
    "linearizable-set": [
        [do("add", A), do("read", None, ())],
        [do("add", A), do("remove", A), do("read", None, (A,))],
        [do("add", A), do("read", None, (A, A))],
    ],
    "fifo-queue": [*OF_QUEUES, [do("enqueue", A), do("enqueue", B), do("dequeue", None, B)]],
    "unordered-queue": OF_QUEUES,
    "stack": [[do("push", A), do("push", B), do("pop", None, A)], [do("push", A), do("pop")]],
    "mutex": [[do("acquire"), do("acquire", process=1)], [do("release")]],
    "fencing-lock": [
        [do("acquire", None, A), do("acquire", None, B, 1)],
        [do("acquire", None, B), do("release", B), do("acquire", None, A, 1)],
        [do("acquire", None, A), do("release", B)],
    ],
    "lease": [[do("acquire", 500), do("acquire", 500, process=1)], [do("acquire", 500), do("renew", 500, process=1)]],
    "fenced-lease": [
        [do("acquire", 500, A), do("acquire", 500, B, 1)],
        [do("acquire", 500, B), do("release", B), do("acquire", 500, A, 1)],
        [do("acquire", 500, A), do("renew", B)],
    ],
    "multi-register": [[txn(("w", "p", A), ("w", "q", A)), txn(("r", "p", A), ("r", "q", None))]],
}
"""Model -> ways to be not linearizable, on a key of their own; the last operation is the wrong one."""


def correct(model: str, seed: int, start: Any = None) -> list[Operation]:
    timed = {"lease": objects.leases, "fenced-lease": objects.fenced_leases}
    return timed[model](seed) if model in timed else objects.of_model(model, seed, start)


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("model", MODELS)
def test_a_correct_history_of_a_model_is_valid(model: str, tmp_path: Path) -> None:
    seen = []
    for seed in range(24):
        start, initial = STARTS[model] if seed % 2 and model in STARTS else (None, None)
        history = correct(model, seed, start)
        seen += [
            judged(history, model, initial),
            *(judged_as_files(history, model, initial, tmp_path) if seed < 2 else ()),
        ]
    assert not [verdict.reason for verdict in seen if verdict.valid is False]
    assert sum(verdict.valid is True for verdict in seen) > 20


@pytest.mark.costly
@pytest.mark.parametrize("model", MODELS)
def test_what_a_model_forbids_is_found(model: str) -> None:
    for seed, done in ((seed, done) for seed in range(3) for done in PLANTERS[model]):
        history = correct(model, seed)
        assert judged(planted(history, done), model).valid is False, (seed, done)
        assert judged(planted(history, done[:-1]), model).valid is not False, (seed, done)


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("model", "functions", "initial"), [(model, *store) for model, stores in STORES.items() for store in stores]
)
def test_a_store_is_valid_until_an_anomaly_is_planted(model: str, functions: tuple[str, ...], initial: Any) -> None:
    for seed in range(10):
        history = lagging(seed, 40, functions=functions, initial=initial, lag=0, values=(None, 4)[seed % 2])
        assert judged(history, model, initial).valid is True, seed
    history = lagging(0, 30, functions=functions, initial=initial, lag=0)
    for ways in (of_lists if functions is LISTS else of_registers)("x", "y", initial).values():
        for done in (done for done in ways if {one.function for one in done} <= set(functions)):
            assert judged(planted(history, done), model, initial).valid is False, done


def test_each_model_and_each_kind_has_a_planter() -> None:
    assert set(PLANTERS) == set(MODELS)
    assert set(CHECKERS["linearizable"].finds) <= set(of_registers("x", "y", None))


@pytest.mark.costly
@pytest.mark.parametrize(("function", "initial"), [("append", None), ("append", ()), ("w", None), ("w", 0)])
def test_transactions_are_judged_key_by_key(function: str, initial: Any, tmp_path: Path) -> None:
    for seed in range(10):
        history = objects.transactions(seed, function, initial)
        verdicts = judged_as_files(history, "linearizable", initial, tmp_path) if seed < 2 else []
        assert {one.valid for one in (judged(history, "linearizable", initial), *verdicts)} == {True}, seed
    first = (A,) if function == "append" else A
    for done in (
        [txn((function, "x", A)), txn((function, "x", B), (function, "y", C)), txn(("r", "x", first))],
        [txn((function, "x", A))._replace(outcome="fail"), txn(("r", "y", initial), ("r", "x", first))],
        [txn((function, "x", A)), txn(("r", "x", initial))],
    ):
        verdict = judged(planted(history, done), "linearizable", initial)
        assert verdict.valid is False
        assert verdict.reason.startswith(f"x: operation {len(history) + len(done) - 1} (read by")


@pytest.mark.parametrize(
    ("model", "done"),
    [
        ("register", write(0, "x", A)),
        ("cas-register", Do(0, "cas", "x", (A, B), None, "fail")),
        ("kv", append(0, "x", A)),
        ("kv", do("delete")),
        ("linearizable-counter", do("add", 1)),
        ("linearizable-set", do("add", 1)),
        ("fifo-queue", do("enqueue", 1)),
        ("unordered-queue", do("enqueue", 1)),
        ("stack", do("push", 1)),
        ("multi-register", txn(("w", "x", A))),
        ("linearizable", txn(("append", "x", A))),
        ("mutex", do("acquire")._replace(outcome="info")),
    ],
)
def test_without_an_answer_that_could_be_wrong_the_verdict_is_unknown(model: str, done: Do) -> None:
    assert judged(planted([], [done, done._replace(process=1)]), model).valid == "unknown"
