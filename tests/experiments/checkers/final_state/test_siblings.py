"""What became of writes, by histories written out: one that is right, ones that are wrong, ones that say nothing."""

from collections.abc import Sequence

import msgspec
import pytest

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Configured, Held, Owned
from splitbrain.actors.history import Operation, Retried
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.final_state.siblings import (
    acknowledged_kept,
    acknowledged_visible,
    context_sessions,
    deletes_visible,
    no_false_siblings,
    no_resurrection,
)
from splitbrain.experiments.measure.checkers.internal.membership import membership
from splitbrain.experiments.measure.checkers.internal.replicas import replicas_agree
from splitbrain.experiments.measure.recording import Observed

TOPOLOGY = Topology(("lan",) * 4, 3)
S = 1_000_000_000


def op(function: str, at: int, value: object = None, result: object = None, *, outcome: str = "ok") -> Operation:
    """An operation that takes one second from second `at` on."""
    ended = (at + 1) * S
    return Operation(
        process=at,
        node=3,
        workload="siblings",
        function=function,
        key="k1",
        value=value,  # type: ignore[arg-type]
        intended_ns=at * S,
        invoke_ns=at * S,
        return_ns=None if outcome == "info" else ended,
        outcome=outcome,  # type: ignore[arg-type]
        result=result,  # type: ignore[arg-type]
        ended_ns=ended,
    )


def put(at: int, value: int, *seen: int, outcome: str = "ok") -> Operation:
    return op("put", at, (value, *seen), outcome=outcome)


def get(at: int, *siblings: int) -> Operation:
    return op("get", at, None, siblings)


def delete(at: int, *seen: int) -> Operation:
    return op("delete", at, (None, *seen))


def mine(operation: Operation) -> Operation:
    """The same by process 99, whose session this is."""
    return msgspec.structs.replace(operation, process=99)


def at_once(history: list[Operation]) -> list[Operation]:
    """The same history, whose last read begins a hundred milliseconds after the write before it."""
    *before, last = history
    began_ns = (before[-1].ended_ns or 0) + S // 10
    return [*before, msgspec.structs.replace(last, invoke_ns=began_ns)]


RIGHT = [put(0, 1), put(2, 2), get(4, 1, 2), put(6, 3, 1, 2), get(8, 3), delete(10, 3), get(12)]
LOST = [put(0, 1), put(2, 2), get(4, 2)]
COVERED_BY_A_MAYBE = [put(0, 1), put(2, 2, 1, outcome="info"), get(4, 2)]
NEITHER_OLD_NOR_NEW = [put(0, 1), put(2, 2, 1, outcome="info"), get(4)]
MAYBE_DELETED = [put(0, 1), op("delete", 2, (None, 1), outcome="info"), get(4)]
KEPT_IN_VAIN = [put(0, 1), put(2, 2, 1), get(4, 1, 2)]
BACK = [put(0, 1), delete(2, 1), get(4), get(6, 1)]
BACK_FOR_A_WHILE = [put(0, 1), delete(2, 1), get(4, 1), get(6)]
STALE_THEN_FINE = [put(0, 1), get(2), get(4, 1)]
OVERLAPPING = [put(0, 1), op("get", 0, None, ()), get(4, 1)]


@pytest.mark.parametrize(
    ("check", "wrong"),
    [
        (acknowledged_kept, LOST),
        (no_resurrection, [put(0, 1), delete(2, 1), get(4, 1)]),
        (no_false_siblings, KEPT_IN_VAIN),
    ],
)
def test_a_last_read_that_comes_at_once_after_the_last_write_condemns_nobody(check, wrong) -> None:
    """What it misses may be on its way to another continent."""
    assert check(wrong, str).valid is False
    too_soon = check(at_once(wrong), str)
    assert too_soon.valid == "unknown"
    assert "0.100 s after the key's last write, which is too early: give the workload a settle time" in too_soon.reason
    assert check(at_once(RIGHT), str).valid is True


@pytest.mark.parametrize(
    ("check", "history", "valid"),
    [
        (acknowledged_kept, RIGHT, True),
        (acknowledged_kept, LOST, False),
        (acknowledged_kept, COVERED_BY_A_MAYBE, True),
        (acknowledged_kept, NEITHER_OLD_NOR_NEW, False),
        (acknowledged_kept, MAYBE_DELETED, True),
        (acknowledged_kept, [*LOST, put(6, 3, 2)], False),
        (acknowledged_kept, STALE_THEN_FINE, True),
        (acknowledged_kept, [put(0, 1, outcome="fail"), get(2)], True),
        (acknowledged_kept, [put(0, 1)], "unknown"),
        (no_false_siblings, RIGHT, True),
        (no_false_siblings, KEPT_IN_VAIN, False),
        (no_false_siblings, [], "unknown"),
        (no_resurrection, RIGHT, True),
        (no_resurrection, BACK, False),
        (no_resurrection, KEPT_IN_VAIN, True),
        (no_resurrection, [put(0, 1)], "unknown"),
        (deletes_visible, RIGHT, True),
        (deletes_visible, BACK, False),
        (deletes_visible, BACK_FOR_A_WHILE, False),
        (no_resurrection, BACK_FOR_A_WHILE, True),
        (deletes_visible, [put(0, 1), op("get", 2, None, (1,)), delete(2, 1), get(4)], True),
        (deletes_visible, [put(0, 1), get(2, 1)], "unknown"),
        (acknowledged_visible, RIGHT, True),
        (acknowledged_visible, STALE_THEN_FINE, False),
        (acknowledged_visible, OVERLAPPING, True),
        (acknowledged_visible, COVERED_BY_A_MAYBE, True),
        (acknowledged_visible, NEITHER_OLD_NOR_NEW, False),
        (acknowledged_visible, [get(0)], "unknown"),
        (acknowledged_visible, [get(0), put(2, 1)], "unknown"),
        (deletes_visible, [put(0, 1), get(2, 1), delete(4, 1)], "unknown"),
        (context_sessions, [mine(put(0, 1)), mine(get(2, 1)), mine(get(4, 1, 2))], True),
        (context_sessions, [mine(put(0, 1)), mine(get(2))], False),
        (context_sessions, [put(0, 1), mine(get(2, 1)), mine(get(4))], False),
        (context_sessions, [put(0, 1), mine(get(2, 1)), put(4, 2, 1), mine(get(6, 2))], True),
        (context_sessions, [put(0, 1), mine(get(2, 1)), get(4)], "unknown"),
    ],
)
def test_a_history_is_judged_as_it_is(check, history: Sequence[Operation], valid: object) -> None:
    assert check(history, TOPOLOGY.name).valid == valid


def test_a_verdict_names_the_operations() -> None:
    assert acknowledged_kept(LOST, TOPOLOGY.name).reason == (
        "k1: operation 0 (put by c1/0, 0.0-1000.0 ms) wrote 1 and was acknowledged. The last read, operation 2 (get by "
        "c1/4, 4000.0-5000.0 ms), does not return it, and no later write had read 1, so none was allowed to replace it"
    )


@pytest.mark.parametrize(("stopped", "valid"), [((), False), ((0,), False), ((0, 0), False), ((0, 2), True)])
def test_a_store_in_memory_may_lose_a_write_once_as_many_servers_crashed_as_had_it(stopped, valid: bool) -> None:
    """W is 2. A server that crashes twice is one that had it, and one that crashed before the write had nothing."""
    events = [Observed(0, 0, Configured(3, 2, 2, strict=True, forgets=True)), Observed(0, 1, NodeStopped())]
    events += [Observed((place + 2) * S, node, NodeStopped()) for place, node in enumerate(stopped)]
    history = [put(1, 1), put(2, 2), get(8, 2)]
    assert acknowledged_kept(history, TOPOLOGY.name, events).valid is valid
    assert no_resurrection([put(0, 1), delete(1, 1), get(8, 1)], TOPOLOGY.name, events).valid is valid
    assert no_false_siblings([put(0, 1), put(1, 2, 1), get(8, 1, 2)], TOPOLOGY.name, events).valid is valid


# replicas


def told(*held: tuple[int, int, int]) -> list[Observed]:
    """(second, node, fingerprint) of k1; three replicas are wanted."""
    return [Observed(0, 0, Configured(3, 2, 2, True))] + [
        Observed(at * S, node, Held("k1", mark, 1, 1, 10)) for at, node, mark in held
    ]


@pytest.mark.parametrize(
    ("events", "end", "valid"),
    [
        (told((1, 0, 7), (1, 1, 7), (2, 2, 7)), 30, True),
        (told((1, 0, 7), (1, 1, 7), (2, 2, 8)), 30, False),
        (told((1, 0, 7), (1, 1, 7), (2, 2, 8)), 3, "unknown"),
        (told((1, 0, 7), (1, 1, 7)), 30, False),
        ([*told((1, 0, 7), (1, 1, 7)), Observed(3 * S, 2, Owned(2, 0))], 30, True),  # the third has left
        ([*told((1, 0, 7), (1, 1, 7)), Observed(3 * S, 2, Owned(3, 1))], 30, False),
        ([*told((1, 0, 7), (1, 1, 7), (2, 2, 8)), Observed(3 * S, 2, NodeStopped())], 30, False),
        ([], 30, "unknown"),
    ],
)
def test_replicas_agree_or_not(events, end: int, valid: object) -> None:
    verdict = replicas_agree(events, [put(0, 1)], [], end_ns=end * S, topology=TOPOLOGY)
    assert verdict.valid == valid, verdict.reason


# membership

DEAD_AT_2 = [Observed(S, 2, NodeStopped()), *(Observed(3 * S, node, HealthChanged(2, "dead", 0)) for node in (0, 1))]


@pytest.mark.parametrize(
    ("events", "end", "valid"),
    [
        (DEAD_AT_2, 60, True),
        (DEAD_AT_2[:2], 60, False),
        (DEAD_AT_2[:2], 5, "unknown"),
        ([*DEAD_AT_2, Observed(9 * S, 2, NodeStarted(1, "sim"))], 60, False),
        ([Observed(3 * S, 0, HealthChanged(2, "suspect", 0))], 60, True),
        ([], 60, "unknown"),
    ],
)
def test_membership_is_what_it_is(events, end: int, valid: object) -> None:
    assert membership(events, [], end_ns=end * S, topology=TOPOLOGY).valid == valid


def test_a_put_that_was_sent_twice_may_stand_for_two_events_and_nobody_is_blamed() -> None:
    history = [put(0, 1), get(2, 1), put(4, 2, 1), get(6, 1, 2)]
    sent_again = [Observed(S // 2, 3, Retried(0, 2))]
    assert no_false_siblings(history, str).valid is False
    assert no_false_siblings(history, str, sent_again).valid is True
    assert no_false_siblings(history, str, [Observed(S // 2, 3, Retried(1, 2))]).valid is False, "another process"
    deleted = [put(0, 1), get(2, 1), delete(4, 1), get(6, 1)]
    assert no_resurrection(deleted, str).valid is False
    assert no_resurrection(deleted, str, sent_again).valid is True
    assert deletes_visible(deleted, str).valid is False
    assert deletes_visible(deleted, str, sent_again).valid is True
