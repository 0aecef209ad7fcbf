"""Linearizability: verdicts and their words on small histories, and big histories of a real register."""

import msgspec
import pytest
from support.histories.atomic_registers import op, register_history

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.checkers.linearizable.explanation import span
from splitbrain.experiments.measure.checkers.linearizable.recorded import linearizable_run


def read(result: Value, start: int, end: int | None, **more: int) -> Operation:
    return op("read", None, start, end, result=result, **more)  # type: ignore[arg-type]


def write(value: Value, start: int, end: int | None, **more: int) -> Operation:
    return op("write", value, start, end, **more)  # type: ignore[arg-type]


def cas(expected: int | None, new: int, start: int, end: int | None, found: Value | str = "ok") -> Operation:
    error = None if found == "ok" else "compare-failed"
    return op("cas", (expected, new), start, end, result=new if error is None else found, error=error)


@pytest.mark.parametrize(
    ("history", "valid"),
    [
        ([write(1, 0, 10), read(1, 20, 30)], True),
        ([write(1, 0, 10), read(None, 20, 30)], False),  # a lost write
        ([write(1, 0, 10), read(None, 5, 30)], True),  # concurrent
        ([write(1, 0, 10), read(None, 10, 30)], True),  # intervals that touch are concurrent ...
        ([write(1, 0, 10, process=1), read(None, 10, 30, process=1)], False),  # ... but not of one process
        ([write(1, 0, None), read(None, 20, 30), read(1, 40, 50)], True),  # an unknown outcome acts late
        ([write(1, 0, None), read(1, 20, 30), read(None, 40, 50)], False),  # ... but once
        ([write(1, 20, None), read(1, 0, 10)], False),  # ... and not before its invoke
        ([op("write", 1, 0, 10, error="no-leader"), read(None, 20, 30)], True),  # a definite failure
        ([op("write", 1, 0, 10, error="no-leader"), read(1, 20, 30)], False),
        ([write(1, 0, 10), cas(1, 2, 20, 30), read(2, 40, 50)], True),
        ([write(1, 0, 10), cas(3, 2, 20, 30)], False),
        ([write(1, 0, 10), cas(3, 2, 20, 30, found=1)], True),
        ([write(1, 0, 10), cas(1, 2, 20, 30, found=1)], False),  # failed, though it found what it expected
        ([write(1, 0, 10), cas(3, 2, 20, 30, found=4)], False),  # found what was not there
        ([op("append", 1, 0, 10), op("append", 2, 20, 30), read((1, 2), 40, 50)], True),
        ([op("append", 1, 0, 10), op("append", 2, 20, 30), read((2, 1), 40, 50)], False),
        ([write(7, 0, 10), op("append", 1, 20, 30, result=7, error="wrong-type")], True),
        ([write((), 0, 10), op("append", 1, 20, 30, result=(), error="wrong-type")], False),
        ([write(None, 0, 10), op("append", 1, 20, 30)], False),  # a written None is no list
        (
            [write(1, 0, 10), read(1, 20, 30), op("write", 2, 0, 10, key="k2"), op("read", None, 20, 30, key="k2")],
            False,
        ),
    ],
)
def test_a_history_is_linearizable_iff_an_order_explains_it(history: list[Operation], valid: bool) -> None:
    """Herlihy and Wing 1990, §2.2, with the semantics of the key-value machine."""
    assert linearizable(sorted(history, key=lambda one: one.invoke_ns)).valid is valid


def test_the_clock_bound_widens_intervals_and_the_verdict_says_so() -> None:
    history = [write(1, 0, 10), read(None, 20, 30)]
    verdict = linearizable(history, clock_bound_ns=5_000_000)
    assert verdict.valid is True
    assert "widened by 5 ms" in verdict.method
    assert linearizable(history, clock_bound_ns=4_999_999).valid is False


def test_a_process_stays_in_order_whatever_the_clock_bound() -> None:
    """Its operations are timed by one clock."""
    history = [write(1, 0, 10, process=1), read(None, 20, 30, process=1)]
    assert linearizable(history, clock_bound_ns=1_000_000_000).valid is False


def test_limits_and_empty_histories_give_unknown() -> None:
    assert linearizable([]).valid == "unknown"
    assert linearizable([write(1, 0, None)]).valid == "unknown"
    history = [write(1, 0, 10), write(1, 15, 18), read(1, 20, 30)]  # repeated values: zones can't decide these
    bounded = linearizable([*history, write(2, 40, 50), read(1, 40, 50)], configurations=1)
    assert (bounded.valid, bounded.reason) == (
        "unknown",
        "1 of 1 keys were not decided; k1: its search reached the memory limit at 1 configurations",
    )
    late = linearizable(history, timeout_s=-1)
    assert (late.valid, "time limit" in late.reason) == ("unknown", True)


def test_unknown_models_and_functions_are_named() -> None:
    with pytest.raises(ValueError, match="there is no model 'kw'; did you mean 'kv'"):
        linearizable([], model="kw")
    with pytest.raises(ValueError, match="operation 0: model kv knows read, write, cas, append, delete, but no 'pop'"):
        linearizable([op("pop", None, 0, 10)])


@pytest.mark.parametrize(
    ("history", "words"),
    [
        (
            [write(5, 0, 10), write(7, 20, 30, process=8), read(5, 40, 50, process=4)],
            "k1: operation 2 (read by c1/4, 40.0-50.0 ms) returned 5, but operation 1 (write of 7 by c1/8, "
            "20.0-30.0 ms) had completed before it began, and nothing wrote 5 afterwards",
        ),
        (
            [write(5, 0, 10), read(9, 40, 50, process=4)],
            "k1: operation 1 (read by c1/4, 40.0-50.0 ms) returned 9, but no operation that had begun by then wrote 9",
        ),
        (
            [write(5, 0, 10), cas(1, 9, 20, 30, found=5), read(9, 40, 50, process=4)],
            "k1: operation 2 (read by c1/4, 40.0-50.0 ms) returned 9, but operation 1 (cas by c1/51, 20.0-30.0 ms), "
            "which would have written it, failed",
        ),
        (
            [op("append", 5, 0, 10, process=3), read(None, 40, 50, process=4)],
            "k1: operation 1 (read by c1/4, 40.0-50.0 ms) returned nothing, but operation 0 (append of 5 by c1/3, "
            "0.0-10.0 ms) had completed before it began, so 5 is missing",
        ),
        (
            [
                write(1, 0, 10, process=1),
                write(2, 0, 10, process=2),
                read(1, 20, 30, process=3),
                read(2, 20, 30, process=4),
            ],
            "k1: operation 3 (read by c1/4, 20.0-30.0 ms) returned 2, which no sequential order allows, given "
            "operation 0 (write of 1 by c1/1, 0.0-10.0 ms), operation 1 (write of 2 by c1/2, 0.0-10.0 ms), "
            "operation 2 (read of 1 by c1/3, 20.0-30.0 ms)",
        ),
    ],
)
def test_a_violation_names_the_operations_that_cannot_be_ordered(history: list[Operation], words: str) -> None:
    verdict = linearizable(history, name=lambda node: f"c{node - 4}")
    assert verdict.reason == words


def test_the_stuck_operation_ends_the_shortest_failing_prefix() -> None:
    """Three violations in a row: the first one is told."""
    history = [write(1, 0, 10), *(read(None, 20 * turn, 20 * turn + 5) for turn in (1, 2, 3))]
    anomaly = linearizable(history).evidence["anomalies"][0]
    assert anomaly["operation"]["operation"] == 1
    assert [one["operation"] for one in anomaly["window"]] == [0, 1]


def test_an_interval_has_the_digits_that_tell_its_ends_apart() -> None:
    assert span(write(1, 12_301, 12_345)) == "12301.0-12345.0 ms"
    assert span(msgspec.structs.replace(write(1, 1, 2), return_ns=1_020_000)) == "1.000-1.020 ms"
    assert span(write(1, 12_301, None)) == "sent at 12301.0 ms, never answered"


@pytest.mark.costly
@pytest.mark.parametrize("clients", [5, 20, 40])
@pytest.mark.sampled(every=2)
def test_the_history_of_an_atomic_register_is_valid(clients: int) -> None:
    """20,000 operations over 8 keys with 1% unknown outcomes; `splitbrain bench check` says how fast."""
    history = register_history(20_000, keys=8, clients=clients, unknown=0.01, seed=clients)
    verdict = linearizable(history)
    assert (verdict.valid, verdict.checked) == (True, 20_000)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(5))
def test_one_stale_read_among_many_operations_is_found(seed: int) -> None:
    """A read late in the run is given a value that was overwritten, and read, long before."""
    history = register_history(4_000, keys=8, clients=10, unknown=0.01, seed=seed)
    number, victim = next(
        (number, one)
        for number, one in enumerate(history)
        if number > 3_000 and one.function == "read" and one.return_ns
    )
    old = next(one for one in history[1_000:] if one.key == victim.key and one.function == "read" and one.result)
    history[number] = msgspec.structs.replace(victim, result=old.result)
    verdict = linearizable(history)
    assert verdict.valid is False
    assert verdict.evidence["anomalies"][0]["operation"]["operation"] == number
    assert f"operation {number} (read by" in verdict.reason


def test_a_long_history_needs_no_deep_stack() -> None:
    """One key, one process, 30,000 operations in a row."""
    history = [write(turn, 10 * turn, 10 * turn + 5, process=1) for turn in range(30_000)]
    assert linearizable([*history, read(29_999, 300_000, 300_005)]).valid is True


def test_a_run_that_a_model_does_not_understand_is_unknown_and_says_why() -> None:
    verdict = linearizable_run([op("scan", None, 0, 5)])
    assert (verdict.valid, "but no 'scan'" in verdict.reason) == ("unknown", True)


def test_what_a_service_refuses_tells_nothing_of_its_state() -> None:
    """Nobody knows what `refused: held` means to a model; a lock that says so is held, and no release."""
    asked = [op("acquire", 1, 0, 10), op("acquire", 2, 20, 30, error="refused: held"), op("release", 3, 40, 50)]
    assert linearizable([*asked, op("release", 4, 60, 70, error="refused: free")], model="mutex").valid is True
