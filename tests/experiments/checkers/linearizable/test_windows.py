"""A key that is judged a window at a time gets the verdict that it gets as a whole, condemned ones included."""

import random
from collections import Counter

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.histories.atomic_registers import register_history
from support.histories.long import on_disk
from support.search import sized

from splitbrain.actors.history import Operation
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.linearizable import long, windows
from splitbrain.experiments.measure.checkers.linearizable.models import model_named
from splitbrain.experiments.measure.checkers.linearizable.objects import object_history
from splitbrain.experiments.measure.checkers.linearizable.recorded import linearizable_run
from splitbrain.experiments.measure.checkers.linearizable.search import Limits, search
from splitbrain.experiments.measure.checkers.linearizable.windows import Windows, seen_unknown
from splitbrain.experiments.measure.recording import long_history

SEEDS = st.integers(0, (1 << 48) - 1)
LIMITS = Limits(float("inf"), 1_000_000)
TOPOLOGY = Topology(("us-east-1",) * 6, 3)


def spoiled(history: list[Operation], rng: random.Random) -> list[Operation]:
    """Some operations are told something else than they should have been, or their values come twice."""
    history = list(history)
    for _ in range(rng.choice((0, 0, 1, 1, 2))):
        place = rng.randrange(len(history))
        one, other = history[place], rng.choice(history)
        if one.function == "read" and one.outcome == "ok":
            history[place] = msgspec.structs.replace(one, result=other.result)
        elif one.function == "write" and other.function == "write":
            history[place] = msgspec.structs.replace(one, value=other.value)
    return history


def a_history(seed: int, *, keys: int) -> list[Operation]:
    rng = random.Random(seed)
    clients, count, unknown = rng.choice((1, 2, 3, 6)), rng.randrange(5, 60), rng.choice((0, 0.05, 0.3))
    history = register_history(count, keys=keys, clients=clients, unknown=unknown, seed=seed)
    stretch = rng.choice((1, 1, 3))  # then clients rest between operations, and cuts are often settled
    if stretch > 1:
        history = [_later(one, (stretch - 1) * (one.invoke_ns // 1000) * 1000) for one in history]
    return spoiled(history, rng)


def _later(one: Operation, by_ns: int) -> Operation:
    end_ns = None if one.return_ns is None else one.return_ns + by_ns
    return msgspec.structs.replace(one, invoke_ns=one.invoke_ns + by_ns, return_ns=end_ns)


def in_windows(history: list[Operation], bound_ns: int) -> windows.Judged:
    model = model_named("kv")
    whole = object_history("k1", enumerate(history), model, bound_ns)
    unknown = seen_unknown(whole.unknown, whole.definite, model)
    read = lambda place: (one for one in whole.definite if one.place >= place)  # noqa: E731
    return Windows("k1", model, bound_ns, read=read, unknown=unknown, most=1_000).judge(LIMITS)


def compare(examples: int, monkeypatch: pytest.MonkeyPatch) -> Counter[object]:
    seen: Counter[object] = Counter()

    @settings(max_examples=examples, deadline=None, database=None)
    @given(SEEDS, st.integers(4, 12), st.sampled_from((0, 0, 0, 40)))
    def agrees(seed: int, window: int, bound_ns: int) -> None:
        monkeypatch.setattr(windows, "WINDOW", window)
        history = a_history(seed, keys=1)
        model = model_named("kv")
        whole = search(object_history("k1", enumerate(history), model, bound_ns), model, LIMITS)
        found = in_windows(history, bound_ns)
        if not bound_ns or whole.linearizable:  # what differs within the bound alone may be let pass
            assert found.finding.linearizable is whole.linearizable
        seen[whole.linearizable] += 1
        seen["settled"] += found.condemned is not None and found.condemned[0].place > 0
        seen["windows"] += found.windows > 3

    agrees()
    return seen


@pytest.mark.costly
def test_windows_judge_as_the_whole_does(monkeypatch):
    seen = compare(150, monkeypatch)
    assert min(seen[True], seen[False], seen["settled"], seen["windows"]) > 5


@pytest.mark.slow
def test_windows_judge_many_histories_as_the_whole_does(monkeypatch):
    assert compare(sized(2_000, search=20_000), monkeypatch)[False] > 100


@pytest.mark.costly
@settings(max_examples=20, deadline=None)
@given(SEEDS)
def test_a_history_on_disk_gets_the_same_verdict_and_names_the_same_operations(seed):
    patch = pytest.MonkeyPatch()
    patch.setattr(long_history, "HELD", 9)
    patch.setattr(windows, "WINDOW", 6)
    history = a_history(seed, keys=3)
    whole = linearizable_run(history)
    with on_disk(history, TOPOLOGY) as stored:
        found = linearizable_run(stored)
    patch.undo()
    assert (found.valid, found.checked, found.reason) == (whole.valid, whole.checked, whole.reason)
    assert found.evidence.get("invalid_keys") == whole.evidence.get("invalid_keys")
    stuck = [[one["operation"] for one in verdict.evidence.get("anomalies", ())] for verdict in (found, whole)]
    assert stuck[0] == stuck[1]


def test_what_lies_before_the_last_cut_without_a_choice_is_not_needed_to_explain(monkeypatch):
    """A stale read behind more operations than may be held; what had been written since is named all the same."""
    monkeypatch.setattr(long_history, "HELD", 50)
    monkeypatch.setattr(long, "may_hold", lambda: 50)
    monkeypatch.setattr(windows, "WINDOW", 16)
    history = register_history(400, keys=1, clients=1, unknown=0, seed=3)
    number = next(place for place in range(350, 400) if history[place].function == "read")
    old = next(one for one in history[20:] if one.function == "write")
    history[number] = msgspec.structs.replace(history[number], result=old.value)
    with on_disk(history, TOPOLOGY) as stored:
        verdict = linearizable_run(stored)
    assert verdict.valid is False
    assert verdict.evidence["anomalies"][0]["operation"]["operation"] == number
    assert "had completed before it began, and nothing wrote" in verdict.reason


def test_an_undecidable_key_says_what_it_needs(monkeypatch):
    monkeypatch.setattr(long_history, "HELD", 5)
    monkeypatch.setattr(long, "may_take_mb", lambda: -1)
    history = [
        msgspec.structs.replace(one, function="append", value=place)
        for place, one in enumerate(register_history(20, keys=1, clients=1, unknown=0, seed=1))
        if one.outcome == "ok"
    ]
    with on_disk(history, TOPOLOGY) as stored:
        verdict = linearizable_run(stored)
    assert verdict.valid == "unknown"
    assert "must be held at once, which takes about" in verdict.reason
