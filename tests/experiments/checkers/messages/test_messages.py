"""What a log may have removed by its policy is not missed; all else is."""

import random
from operator import itemgetter
from typing import Any, NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.histories.small import operation

from splitbrain.actors.request_formats import Policy, size_of
from splitbrain.experiments.measure.checkers.messages.log import messages

ALL = {0: ("a", 1), 1: ("b", 2), 2: ("a", 3), 3: ("c", None)}
"""Offset -> (key, value). The last one deletes its key."""
SIZE = size_of(("a",), (1,))


def history(policy: Policy, read_ns: int, shown: dict[int, tuple[str, Any]]) -> list[Any]:
    """The records of ALL, written at 0, 100, 200 and 300 ns, and a read of all offsets."""
    done: list[dict[str, Any]] = [{"function": "leads", "value": None, "result": ((1,), tuple(policy))}]
    for offset, (key, value) in ALL.items():
        done.append({"function": "append", "value": (-1, 7, 0, offset, "plain", (key,), (value,)), "result": offset})
    parts = tuple((offset, (key,), (value,)) for offset, (key, value) in shown.items())
    done.append({"function": "read", "value": (0, 0, True), "result": (4, 4, parts)})
    times = [0, 0, 100, 200, 300, read_ns]
    return [
        operation(place, place, at_ns, at_ns, "ok", key="0", **one)
        for place, (at_ns, one) in enumerate(zip(times, done, strict=True))
    ]


@pytest.mark.parametrize(
    ("policy", "read_ns", "gone", "lost"),
    [
        (Policy(), 400, {0}, 1),
        (Policy(retention_ns=300), 400, {0, 1}, 0),
        (Policy(retention_ns=300), 400, {0, 1, 2}, 1),
        (Policy(retention_size=2 * SIZE), 400, {0, 1}, 0),
        (Policy(retention_size=2 * SIZE), 400, {0, 1, 2}, 1),
        (Policy(compact=True, tombstones_ns=200), 400, {0}, 0),
        (Policy(compact=True, tombstones_ns=200), 400, {0, 1}, 1),
        (Policy(compact=True, tombstones_ns=200), 400, {0, 2}, 1),
        (Policy(compact=True, tombstones_ns=200), 400, {3}, 1),
        (Policy(compact=True, tombstones_ns=200), 500, {0, 3}, 0),
    ],
)
def test_only_what_the_policy_lets_go_may_be_missing(policy: Policy, read_ns: int, gone: set[int], lost: int) -> None:
    shown = {offset: record for offset, record in ALL.items() if offset not in gone}
    verdict = messages(history(policy, read_ns, shown))
    assert verdict.evidence["counts"].get("lost", 0) == lost
    assert verdict.valid is (not lost)


class Written(NamedTuple):
    """A record of a right log."""

    at_ns: int
    key: str
    value: int
    is_shown: bool  # whether its transaction was committed, if it has one


def attempts(rng: random.Random, at_ns: int) -> list[tuple[int, int, str]]:
    """(begin, end, outcome) of all attempts to write a batch that is there from this time on."""
    begin, found = at_ns - rng.randint(1, 300), []
    while True:
        end = begin + rng.randint(2, 200)
        outcomes = ["info", "ok"] if end > at_ns else ["info", "fail"]
        outcome = rng.choice(outcomes if found or end > at_ns else ["info"])
        found.append((begin, end, outcome))
        if outcome == "ok" or (end > at_ns and rng.random() < 0.2):
            return found
        begin = min(end, at_ns - 1) if end < at_ns else end + rng.randint(1, 100)


def right_history(seed: int) -> list[Any]:
    """What several producers and readers saw of a partition. Batches come again until there is an answer."""
    rng = random.Random(seed)
    policy = rng.choice((Policy(), Policy(retention_ns=300), Policy(compact=True), Policy(retention_size=4 * SIZE)))
    log, done, at_ns = list[Written](), [(0, 0, "ok", "leads", None, ((1,), tuple(policy)))], 1_000
    for number in range(12):
        at_ns += rng.randint(1, 100)
        producer, key, is_shown = number + 1, rng.choice("ab"), rng.random() < 0.8
        kind = "plain" if is_shown and rng.random() < 0.7 else "open"
        for begin, end, outcome in attempts(rng, at_ns):
            value = (-1, producer, 0, 0, kind, (key,), (number,))
            done.append((begin, end, outcome, "append", value, len(log) if outcome == "ok" else None))
        if kind == "open":
            done.append((at_ns, at_ns + 1, "ok", "mark", (producer, 0, is_shown), None))
        log.append(Written(at_ns, key, number, is_shown))
        for _ in range(rng.randint(0, 2)):
            begin = rng.randint(0, len(log) - 1)
            parts = tuple(
                (offset, (one.key,), (one.value,))
                for offset, one in enumerate(log)
                if offset >= begin and one.is_shown and not is_removed(policy, log, offset, at_ns)
            )
            done.append(
                (at_ns, at_ns + rng.randint(1, 50), "ok", "read", (begin, 0, True), (len(log), len(log), parts))
            )
    done.sort(key=itemgetter(0))
    return [
        operation(place, place, begin, end, outcome, function=function, key="0", value=value, result=result)
        for place, (begin, end, outcome, function, value, result) in enumerate(done)
    ]


def is_removed(policy: Policy, log: list[Written], offset: int, now_ns: int) -> bool:
    """Whether the log has removed a record; it removes all that it may."""
    if policy.retention_ns is not None:
        return now_ns - log[offset].at_ns >= policy.retention_ns
    if policy.retention_size is not None:
        return (len(log) - 1 - offset) * SIZE >= policy.retention_size
    return policy.compact and any(one.key == log[offset].key and one.is_shown for one in log[offset + 1 :])


@pytest.mark.costly
@settings(max_examples=150)
@given(st.integers(0, 10**9))
def test_a_right_log_is_never_accused_however_often_batches_are_sent(seed: int) -> None:
    verdict = messages(right_history(seed))
    assert verdict.valid is not False, verdict.reason
