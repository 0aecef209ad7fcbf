"""Histories of a log with transactions, as Jepsen's and Maelstrom's kafka tests write them."""

import random
from operator import itemgetter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.histories.small import operation

from splitbrain.experiments.measure.checkers.messages.kafka import kafka


@pytest.mark.parametrize(("kept", "first", "kinds"), [("ab", 0, {"repeated"}), ("ab", 3, {"skipped"}), ("b", 0, set())])
def test_who_keeps_a_partition_by_a_further_assign_reads_on_there(kept: str, first: int, kinds: set[str]) -> None:
    def poll(*offsets: int) -> tuple:
        return (("poll", (("a", tuple((offset, offset + 10) for offset in offsets)),)),)

    sends = [("send", ("send", "a", offset + 10), ("send", "a", (offset, offset + 10))) for offset in range(4)]
    steps = [(0, name, "", (asked,), (answer,)) for name, asked, answer in sends]
    steps += [(1, "assign", "beginning", ("a",), ("a",)), (1, "poll", "", (("poll",),), poll(0, 1))]
    steps += [(1, "assign", "", tuple(kept), tuple(kept)), (1, "assign", "", ("a", "b"), ("a", "b"))]
    steps += [(1, "poll", "", (("poll",),), (("poll", ()),)), (1, "poll", "", (("poll",),), poll(*range(first, 4)))]
    steps += [(2, "assign", "beginning", ("a",), ("a",)), (2, "poll", "", (("poll",),), poll(0, 1, 2, 3))]
    history = [
        operation(at, process, 10 * at, 10 * at + 5, "ok", function=name, key=key, value=value, result=result)
        for at, (process, name, key, value, result) in enumerate(steps)
    ]
    assert {*kafka(history).evidence["counts"]} == kinds


@pytest.mark.parametrize(
    ("polls", "kinds"),
    [
        ([("ok", ("a", ((0, 10),))), ("ok", ("a", ((1, 11),)))], set()),
        ([("ok", ("a", ((0, 10),))), ("ok", ("a", ((0, 10), (1, 11))))], {"taken-twice"}),
        ([("info", ("a", ((0, 10),))), ("fail", ("a", ((0, 10),))), ("ok", ("a", ((0, 10), (1, 11))))], set()),
        ([("ok", ((("a", ((0, 10),)),),)), ("ok", ((("a", ((0, 10), (1, 11))),),))], set()),  # as Jepsen writes it
    ],
    ids=["once", "twice", "not-committed", "not-known-to-be-a-group"],
)
def test_a_group_gets_nothing_again_that_a_transaction_has_committed(polls: list, kinds: set[str]) -> None:
    sent = tuple(("send", "a", (offset, offset + 10)) for offset in range(2))
    done = [("ok", tuple(("send", "a", value) for _, _, (_, value) in sent), sent)]
    done += [(outcome, (("poll",),), (("poll", *told),)) for outcome, told in polls]
    history = [
        operation(at, at, 10 * at, 10 * at + 5, outcome, function="txn", key="", value=asked, result=told)
        for at, (outcome, asked, told) in enumerate(done)
    ]
    verdict = kafka(history)
    assert {*verdict.evidence["counts"]} == kinds
    assert verdict.valid is (not kinds)


@pytest.mark.costly
@settings(max_examples=200)
@given(st.integers(0, 10**9), st.booleans())
def test_committed_offsets_may_be_the_last_ones_or_the_highest(seed: int, keeps_highest: bool) -> None:
    """Each operation takes effect at one moment; one without an answer perhaps later, or never."""
    rng, kept, asked = random.Random(seed), None, []
    for process in range(4):
        now = 0
        for _ in range(6):
            begin = now + rng.randint(1, 9)
            now = begin + rng.randint(2, 30)
            outcome = rng.choice(("ok", "ok", "ok", "info", "fail"))
            late = rng.randint(0, 200) if outcome == "info" else 0
            asked.append((rng.randint(begin, now) + late, begin, now, process, outcome, rng.random() < 0.5))
    done = []
    for _, begin, end, process, outcome, is_commit in sorted(asked):
        offset = rng.randint(0, 9)
        if is_commit and (outcome == "ok" or (outcome == "info" and rng.random() < 0.7)):
            kept = max(offset, kept or 0) if keeps_highest else offset
        told = () if kept is None else (("a", kept),)
        what = ("commit-offsets", (("a", offset),), None) if is_commit else ("list-committed-offsets", ("a",), told)
        done.append((begin, end, process, outcome, *what))
    history = [
        operation(place, process, begin, end, outcome, function=function, key="", value=value, result=result)
        for place, (begin, end, process, outcome, function, value, result) in enumerate(sorted(done, key=itemgetter(0)))
    ]
    assert "committed-offset" not in kafka(history).evidence["counts"]
    wrong = [replace(one, result=(("a", 10),)) if one.function.startswith("list") else one for one in history]
    if any(one.outcome == "ok" for one in wrong if one.function.startswith("list")):
        assert "committed-offset" in kafka(wrong).evidence["counts"]
