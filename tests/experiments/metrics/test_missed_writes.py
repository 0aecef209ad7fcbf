"""Stale reads of registers and sets, against brute force and the checker of linearizability."""

import random

import pytest
from msgspec.structs import replace
from support.histories.long import on_disk

from splitbrain.actors.history import Operation
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.linearizable.checker import linearizable
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.metrics.fresh_registers import fresh_reads_by_age
from splitbrain.experiments.measure.metrics.stale_reads import EDGES_MS, stale_reads
from splitbrain.experiments.measure.recording import long_history, record

MS = 1_000_000
NAMES = ("stale_reads_share", "stale_age_max_ms")


def operation(function, begin_ms, value, *, takes_ms=10, outcome="ok", key="k"):
    """`value` is the result of a read."""
    return Operation(
        process=begin_ms,
        node=3,
        workload="w",
        function=function,
        key=key,
        value=None if function == "read" else value,
        result=value if function == "read" else None,
        intended_ns=begin_ms * MS,
        invoke_ns=begin_ms * MS,
        return_ns=None if outcome == "info" else (begin_ms + takes_ms) * MS,
        outcome=outcome,
    )


def run_of(history, **fields):
    empty = record(Topology(("lan",) * 4, 3), 9_000 * MS, 0, ())
    return replace(empty, **{"history": history, "models": {"w": "kv"}, **fields})


def outcomes(history, **fields):
    sample = Sample(run_of(history, **fields), history)
    return [METRICS[name].outcome(sample) for name in NAMES]


def drawn(rng, function, count, key="k"):
    """A history with ties and overlaps, whose reads return recent values."""
    history, values = [operation(function, 0, 0, key=key)], [0]
    for step in range(1, count + 1):
        more = {"takes_ms": rng.randrange(4) * 400, "key": key}
        if step < count and rng.random() < 0.5:
            values.append(step)
            history.append(operation(function, step * 400, step, outcome=rng.choice(["ok", "ok", "info"]), **more))
        elif function == "add":
            history.append(operation("read", step * 400, tuple(one for one in values if rng.random() < 0.85), **more))
        else:
            history.append(operation("read", step * 400, rng.choice([None, *values][-2:]), **more))
    return history


def missed_ages_ms(read, history):
    writes = [one for one in history if one.function != "read"]
    due = [write for write in writes if write.outcome == "ok" and write.return_ns < read.invoke_ns]
    if isinstance(read.result, tuple):
        due = [write for write in due if write.value not in read.result]
    elif read.result is not None:
        (source,) = (write for write in writes if write.value == read.result)
        first_read = next(one for one in history if one.result == read.result)
        due = [write for write in due if write.invoke_ns > (source.return_ns or first_read.return_ns)]
    return [(read.invoke_ns - write.return_ns) / MS for write in due]


@pytest.mark.costly
@pytest.mark.parametrize(("function", "model"), [("write", "kv"), ("add", "linearizable-set")])
def test_the_metrics_equal_brute_force_and_are_0_if_the_history_is_linearizable(function, model):
    kinds = set()
    for seed in range(120):
        history = drawn(random.Random(seed), function, 8)
        ages = [missed_ages_ms(read, history) for read in history if read.function == "read"]
        share, age_ms = outcomes(history, models={"w": model})
        assert (share, age_ms) == (sum(map(bool, ages)) / len(ages), max(max(one, default=0) for one in ages))
        if linearizable(history, model=model).valid is True:
            assert (share, age_ms) == (0, 0)
            kinds.add("linearizable")
        elif share:
            kinds.add("stale")
    assert kinds == {"linearizable", "stale"}


def test_a_history_on_disk_gives_the_same(monkeypatch):
    rng = random.Random(1)
    keys = [*drawn(rng, "write", 60, "large"), *drawn(rng, "add", 9, "a"), *drawn(rng, "write", 9, "b")]
    history = sorted(keys, key=lambda one: one.invoke_ns)
    expected = outcomes(history)
    with on_disk(history, run_of(history).topology) as stored:
        monkeypatch.setattr(long_history, "HELD", 30)
        assert list(map(str, outcomes(stored))) == list(map(str, expected))
    assert expected[0] > 0


STALE = [operation("write", 0, 1), operation("cas", 20, (1, 2)), operation("read", 45, 1), operation("read", 90, 2)]


def test_the_fast_path_counts_linearizable_keys_and_declines_stale_ones():
    keys = {str(seed): drawn(random.Random(seed), "write", 8, str(seed)) for seed in range(16)}
    keys["k"] = [*STALE[:2], STALE[3]]
    fresh = tuple(key for key, history in keys.items() if linearizable(history).valid is True)
    stale = [key for key, history in keys.items() if outcomes(history)[0]]
    assert min(len(fresh), len(stale)) > 1
    history = sorted((one for of_key in keys.values() for one in of_key), key=lambda one: one.invoke_ns)
    run, edges_ns = run_of([one for one in history if one.key in fresh]), [edge * MS for edge in EDGES_MS[1:]]
    with on_disk(history, run.topology) as stored:
        assert fresh_reads_by_age(long_history.Piece(stored, fresh, 0), run, edges_ns) == stale_reads(run).reads_by_age
        for key in stale:
            assert fresh_reads_by_age(long_history.Piece(stored, (*fresh, key), 0), run, edges_ns) is None


def test_neither_the_warm_up_nor_the_error_of_clocks_makes_a_read_stale():
    assert outcomes(STALE) == [0.5, 15]
    assert outcomes(STALE, warm_up_ns=50 * MS) == outcomes(STALE, clock_bound_ns=10 * MS) == [0, 0]


def test_reads_are_binned_by_the_age_of_the_last_write():
    found = stale_reads(run_of(STALE))
    assert (found.reads_by_age, found.stale_by_age) == ([0, 1, 0, 1, 0, 0], [0, 1, 0, 0, 0, 0])


@pytest.mark.parametrize(
    ("history", "model", "reason"),
    [
        ([*STALE, operation("write", 99, 1)], "kv", "unique values"),
        ([*STALE, operation("delete", 99, None)], "kv", "k got cas, delete, write"),
        ([*STALE, operation("read", 99, 7)], "kv", "no client wrote"),
        ([operation("append", 0, "a"), operation("read", 99, "a")], "kv", "no list"),
        (STALE[:2], "kv", "no read"),
        ([STALE[0], operation("read", 99, None, key="other")], "kv", "no read began after a write"),
        (STALE, "bank", "workload of registers"),
    ],
)
def test_a_history_that_does_not_decide_them_gives_a_reason(history, model, reason):
    assert all(reason in str(outcome) for outcome in outcomes(history, models={"w": model}))
