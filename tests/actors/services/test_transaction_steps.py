"""The transactional store, step by step: who waits, who is aborted, and what copies of a request are answered."""

import pytest
from support.stores.driven import DrivenStore

from splitbrain.actors.services.transactions.settings import TransactionSettings
from splitbrain.actors.settings import MS, SECOND


def test_who_gets_a_lock_at_the_moment_of_its_own_end_leaves_none_behind():
    """The first one's client is gone, and the second one's has given up when both are found to be idle."""
    db = DrivenStore("two-phase-locking")
    db.told(1, "step", db.begin(1), (1, "w", "x", 1))
    late = db.ask(2, "txn", "", (("w", "x", 2), ("w", "y", 2)), left_ns=900 * MS)
    db.wait(2 * SECOND)
    assert db.answers[late] == ("refused: over", None)
    assert db.values() == {}
    assert db.told(3, "txn", "", (("w", "x", 3), ("w", "y", 3))) == (("w", "x", 3), ("w", "y", 3))


def test_a_range_takes_no_further_locks_once_its_transaction_is_over():
    db = DrivenStore("repeatable-read")
    for key in "xy":
        db.told(3, "write", key, 0)
    db.told(1, "step", db.begin(1), (1, "w", "x", 1))
    db.ask(2, "step", db.begin(2), (1, "range", ("a", "z"), None), left_ns=900 * MS)
    db.wait(2 * SECOND)
    assert db.told(3, "write", "y", 3) is None


def test_who_has_locked_a_range_reads_and_writes_in_it_ahead_of_those_that_wait():
    db = DrivenStore("two-phase-locking")
    reader = db.begin(1)
    db.told(1, "step", reader, (1, "range", ("a", "z"), None))
    late = db.ask(2, "write", "x", 2)
    assert db.told(1, "step", reader, (2, "r", "x", None)) is None
    assert db.told(1, "step", reader, (3, "w", "x", 1)) is None
    assert late not in db.answers
    db.told(1, "commit", reader)
    assert db.answers[late] == (None, None)
    assert db.values() == {"x": 2}


@pytest.mark.parametrize("checkpoint_every", [1, 2, 100])
def test_a_copy_is_answered_alike_after_a_crash_and_changes_nothing(checkpoint_every):
    db = DrivenStore(checkpoint_every=checkpoint_every)
    names = [db.ask(process, "append", "x", process) for process in (1, 2)]
    for _ in range(3):
        db.restart()
        for name in names:
            db.send(name, "append", "x", name[0])
        assert db.values() == {"x": (1, 2)}


@pytest.mark.parametrize("checkpoint_every", [1, 100])
def test_what_was_refused_or_had_no_effect_has_none_after_a_crash_either(checkpoint_every):
    db = DrivenStore(checkpoint_every=checkpoint_every)
    db.told(3, "write", "x", 1)
    first = "txn", "", (("add", "n", (-1, 0)),)  # nothing is there to be taken
    second = "append", "x", 2  # it is no list
    names = [db.ask(process, *asked) for process, asked in ((1, first), (2, second))]
    told = [db.answers[name] for name in names]
    assert told == [(None, (("add", "n", (0, 0)),)), ("refused: no list", None)]
    db.told(3, "write", "n", 5)
    db.told(3, "write", "x", None)
    db.restart()
    for name, asked in zip(names, (first, second), strict=True):
        db.send(name, *asked)
    assert [db.answers[name] for name in names] == told
    assert db.values() == {"n": 5}


def test_a_late_copy_is_not_carried_out_when_its_caller_has_gone_on():
    db = DrivenStore()
    first = db.ask(1, "append", "x", 1)
    db.told(1, "append", "x", 2)
    db.send(first, "append", "x", 1)
    assert db.values() == {"x": (1, 2)}


def test_a_refused_step_aborts_its_transaction():
    db = DrivenStore()
    assert db.told(1, "txn", "", (("w", "x", 1), ("jump", "x", 1))) == "refused: no step jump"
    assert db.told(2, "write", "x", 2) is None


@pytest.mark.parametrize("hasty", [("commit", None), ("step", (2, "r", "y", None))])
def test_who_goes_on_before_a_step_is_answered_is_aborted_for_good(hasty):
    db = DrivenStore("two-phase-locking")
    first, second = db.begin(1), db.begin(2)
    db.told(1, "step", first, (1, "w", "x", 1))
    waits = db.ask(2, "step", second, (1, "w", "x", 2))
    function, value = hasty
    assert db.told(2, function, second, value) == "refused: a step is open"
    assert db.answers[waits] == ("refused: a step is open", None)
    db.told(1, "commit", first)
    assert db.told(2, "commit", second) == "refused: no such transaction"
    assert db.values() == {"x": 1}


def test_neither_ranges_nor_keys_are_kept_waiting_by_those_that_come_later():
    """Each newcomer finds one of the other kind at work, and one waiting."""
    db = DrivenStore("two-phase-locking")
    steps = {"range": ("range", ("a", "z"), None), "a": ("w", "a", 1), "b": ("w", "b", 1)}
    came = ["a", "range", "b", "a", "range", "range", "b"]
    numbers = [db.begin(process) for process in range(len(came))]
    names = [db.ask(process, "step", numbers[process], (1, *steps[what])) for process, what in enumerate(came)]
    at_once = []
    while waiting := [process for process, name in enumerate(names) if name in db.answers]:
        at_once.append(waiting)
        for process in waiting:
            del db.answers[names[process]]
            db.told(process, "commit", numbers[process])
    assert at_once == [[0], [1], [2, 3], [4, 5], [6]]


@pytest.mark.parametrize(
    ("function", "key", "value"),
    [
        *((function, key, (1, "r", "x", None)) for function in ("step", "commit", "abort") for key in ("k1", "", "-1")),
        *(("step", "1", value) for value in (7, None, (), (1, "r"), ("r", "x", None, None))),
        *(("step", "1", (1, *step)) for step in (("jump", "x", 1), ("r", 7, None), ("range", "x", None))),
        *(("txn", "", value) for value in (7, None, "r", ("r", "x", None), (("r", "x"),), (("add", "x", 1),))),
        ("txn", "chaos", (("r", "x", None),)),
    ],
)
def test_what_makes_no_sense_is_refused(function, key, value):
    db = DrivenStore()
    assert db.begin(1) == "1"
    assert str(db.told(1, function, key, value)).startswith("refused: no ")
    assert db.told(2, "write", "x", 1) is None


def test_a_store_looks_for_idle_transactions_a_thousand_times_a_second_at_most():
    assert TransactionSettings(idle_ns=MS).problems() == []
    assert TransactionSettings(idle_ns=MS - 1).problems() == [("idle_ns", "it must be at least 1ms")]
