"""The checkers of siblings never accuse a correct history, and never pass one with a planted anomaly.

A planter changes the result of one read. It chooses by the causal order that the model of the store has recorded.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import NamedTuple

import pytest
from msgspec.structs import replace
from support.histories.made import recording
from support.histories.siblings import Made, Write, correct_history
from support.search import sized

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers import CHECKERS

OF_LAST_READS = ("writes-kept", "deletes-final", "no-false-siblings")
ALL = (*OF_LAST_READS, "writes-visible", "deletes-visible", "context-sessions")
SEEDS = [range(120), pytest.param(range(120, sized(500, search=4000)), marks=pytest.mark.slow)]
SITES = 4  # planted in each history, one at a time


def valid(checker: str, made: Made, history: list[Operation]) -> bool | str:
    return CHECKERS[checker](recording(history, events=made.events)).valid


def reads(made: Made) -> list[Operation]:
    return [one for one in made.history if one.function == "get" and one.outcome == "ok"]


def last_reads(made: Made) -> list[Operation]:
    return list({one.key: one for one in reads(made)}.values())


def acknowledged(made: Made, read: Operation, function: str, *, age_ns: int = 0) -> list[Write]:
    """The events of the read's key whose operations were acknowledged at least so long before it."""
    done = (one for one in made.writes if (one.operation.function, one.operation.outcome) == (function, "ok"))
    return [one for one in done if one.operation.key == read.key and one.operation.return_ns + age_ns < read.invoke_ns]


def without(made: Made, read: Operation, value: int) -> Iterator[tuple[int, ...]]:
    """The read's result without a value and all that replaced it; nothing if a delete may have removed it."""
    later = [one for one in made.writes if value in {earlier.value for earlier in one.past}]
    while more := [one for one in made.writes if one not in later and {w.value for w in later} & values_before(one)]:
        later += more  # a put that was sent twice has two events, which a history can't distinguish
    if not any(one.value is None and one.operation.invoke_ns <= read.return_ns for one in later):
        yield tuple(shown for shown in read.result if shown != value and shown not in {one.value for one in later})


def values_before(write: Write) -> set[int]:
    return {one.value for one in write.past if one.value is not None}


def replaced_by(made: Made, write: Write) -> set[int]:
    """The values that the history shows a write to have replaced: it lists no tombstones that its process saw."""
    found = set(write.operation.value[1:])
    for earlier in reversed(made.writes):
        found.update(earlier.operation.value[1:] if earlier.value in found else ())
    assert found <= values_before(write)
    return found


class Planted(NamedTuple):
    """A read, and the result that it gets in place of its own."""

    read: Operation
    result: tuple[int, ...]


def lost_write(made: Made) -> Iterator[Planted]:
    for read in last_reads(made):
        for put in acknowledged(made, read, "put", age_ns=SECOND):
            yield from (Planted(read, result) for result in without(made, read, put.value))


def lost_update(made: Made) -> Iterator[Planted]:
    """Of concurrent puts only the last is kept."""
    return (one for one in lost_write(made) if one.result == (max(one.read.result, default=None),) != one.read.result)


def stale_read(made: Made) -> Iterator[Planted]:
    for read in reads(made):
        for put in acknowledged(made, read, "put")[-3:]:
            yield from (Planted(read, result) for result in without(made, read, put.value))


def _shown_again(made: Made, read: Operation, writes: list[Write]) -> Iterator[Planted]:
    values = set().union(*(replaced_by(made, write) for write in writes[-3:]))
    return (Planted(read, (*read.result, value)) for value in sorted(values - made.resent))


def resurrection(made: Made) -> Iterator[Planted]:
    for read in last_reads(made):
        yield from _shown_again(made, read, acknowledged(made, read, "delete", age_ns=SECOND))


def passing_resurrection(made: Made) -> Iterator[Planted]:
    for read in reads(made):
        yield from _shown_again(made, read, acknowledged(made, read, "delete"))


def false_sibling(made: Made) -> Iterator[Planted]:
    """A value stays beside a put that was acknowledged, or whose outcome is unknown and whose value is shown."""
    for read in last_reads(made):
        ended = (
            one for one in made.writes if (one.operation.ended_ns or one.operation.invoke_ns) + SECOND < read.invoke_ns
        )
        yield from _shown_again(made, read, [one for one in ended if one.value in read.result])
        yield from _shown_again(made, read, acknowledged(made, read, "put", age_ns=SECOND))


def _after(made: Made, function: str) -> Iterator[tuple[Operation, Operation]]:
    """Each read that follows an operation of this function, by the same process on the same key."""
    last: dict[tuple[int, str], Operation] = {}
    for one in (one for one in made.history if one.outcome == "ok"):
        before, last[one.process, one.key] = last.get((one.process, one.key)), one
        if before is not None and (before.function, one.function) == (function, "get"):
            yield before, one


def own_put_missed(made: Made) -> Iterator[Planted]:
    for put, read in _after(made, "put"):
        yield from (Planted(read, result) for result in without(made, read, put.value[0]))


def own_delete_missed(made: Made) -> Iterator[Planted]:
    for delete, read in _after(made, "delete"):
        yield from (Planted(read, (*read.result, value)) for value in delete.value[1:] if value not in made.resent)


def value_vanishes(made: Made) -> Iterator[Planted]:
    for first, second in _after(made, "get"):
        yield from (Planted(second, result) for value in first.result for result in without(made, second, value))


def value_returns(made: Made) -> Iterator[Planted]:
    """The third of three reads shows a value that the first had shown, and the second no longer."""
    pairs = list(_after(made, "get"))
    for first, second in pairs:
        for third in (later for earlier, later in pairs if earlier is second):
            gone = set(first.result) - set(second.result) - made.resent
            yield from (Planted(third, (*third.result, value)) for value in sorted(gone))


Planter = Callable[[Made], Iterator[Planted]]
PLANTERS: list[tuple[str, str | None, Planter]] = [
    ("writes-kept", "lost-write", lost_write),
    ("writes-kept", "lost-update", lost_update),
    ("writes-visible", "stale-read", stale_read),
    ("deletes-final", "resurrection", resurrection),
    ("deletes-visible", "resurrection", passing_resurrection),
    ("no-false-siblings", "false-sibling", false_sibling),
    *(("context-sessions", None, one) for one in (own_put_missed, own_delete_missed, value_vanishes, value_returns)),
]


def test_each_anomaly_that_a_checker_names_has_a_planter() -> None:
    named = {(checker, anomaly) for checker in ALL for anomaly in CHECKERS[checker].finds}
    assert named <= {(checker, anomaly) for checker, anomaly, _ in PLANTERS}


def test_the_histories_have_every_operation_with_every_outcome() -> None:
    made = [correct_history(Random(seed)) for seed in range(40)]
    kinds = {(one.function, one.outcome, one.ended_ns is None) for each in made for one in each.history}
    assert len(kinds) == 3 * 4
    assert any(len(set(one.result)) < len(one.result) for each in made for one in reads(each)), "one put, two events"


@pytest.mark.costly
@pytest.mark.parametrize("seeds", SEEDS, ids=str)
@pytest.mark.parametrize("settles", [True, False])
@pytest.mark.parametrize(("quorum", "checkers"), [(2, ALL), (1, OF_LAST_READS)])
def test_a_correct_history_is_never_accused(
    quorum: int, checkers: tuple[str, ...], settles: bool, seeds: range
) -> None:
    passed = set()
    for seed in seeds:
        made = correct_history(Random(seed), quorum=quorum, settles=settles)
        verdicts = {checker: valid(checker, made, made.history) for checker in checkers}
        assert False not in verdicts.values(), (seed, verdicts)
        passed |= {checker for checker in checkers if verdicts[checker] is True}
    assert passed == set(checkers)


@pytest.mark.costly
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seeds", SEEDS, ids=str)
@pytest.mark.parametrize(("checker", "planter"), [(checker, planter) for checker, _, planter in PLANTERS])
def test_a_planted_anomaly_is_never_passed(checker: str, planter: Planter, seeds: range) -> None:
    """Without a settle time, a last read may be too close to another write to prove it."""
    found = 0
    for seed in seeds:
        rng, settles = Random(seed), seed % 3 > 0
        made = correct_history(rng, settles=settles)
        sites = list(planter(made))
        for read, result in rng.sample(sites, min(SITES, len(sites))):
            verdict = valid(
                checker, made, [replace(one, result=result) if one is read else one for one in made.history]
            )
            may_be_early = checker in OF_LAST_READS and not settles
            assert verdict is False or (may_be_early and verdict == "unknown"), (seed, read, result)
            found += verdict is False
    assert found >= 10
