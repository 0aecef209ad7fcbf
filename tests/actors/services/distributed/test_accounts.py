"""A place with accounts by itself: what it answers to messages that come twice, late, or in the wrong order."""

import pytest
from support.fabrics.fake_node import tell
from support.stores.accounts import CLIENT, COORDINATOR, Place

from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.settings import MS, SECOND

TAKE = (("east/a", -10),)


@pytest.fixture
def place() -> Place:
    return Place()


@pytest.mark.parametrize("crashes", [False, True])
def test_a_promise_holds_until_its_own_transaction_ends(place: Place, crashes: bool) -> None:
    assert place.ask("prepare", "7.3.2", ("bank", TAKE)) == (None, (("east/a", 100),))
    if crashes:
        place.crash()
    place.ask("abort", "7.3.1")  # the same request in the coordinator's life before
    place.ask("commit", "7.2.2")
    assert place.ask("read", value=("east/a",)) == ("refused: locked", None)
    place.ask("commit", "7.3.2")
    place.ask("commit", "7.3.2")
    assert place.ask("read", value=("east/a",)) == (None, (("east/a", 90),))


@pytest.mark.parametrize("end", ["commit", "abort"])
@pytest.mark.parametrize("crashes", [False, True])
def test_a_late_copy_of_a_request_to_prepare_makes_no_new_promise(place: Place, end: str, crashes: bool) -> None:
    """Its coordinator may still answer that the transaction is committed."""
    place.ask("prepare", "7.3.1", ("bank", TAKE))
    place.ask(end, "7.3.1")
    if crashes:
        place.crash()
    assert place.ask("prepare", "7.3.1", ("bank", TAKE)) == ("refused: it has ended", None)
    assert place.ask("prepare", "7.3.2", ("bank", TAKE))[0] is None
    assert place.money() == (90 if end == "commit" else 100)


def test_who_has_promised_and_hears_nothing_asks_and_does_as_it_is_told(place: Place) -> None:
    place.ask("prepare", "7.1.1", ("bank", TAKE))
    for outcome in ("open", "committed"):
        assert place.money() == 100
        place.node.forget()
        place.node.fire(place.accounts, "sleep")
        ((to, asked),) = place.node.sent(TimedRequest)
        assert (to, asked.command.function, asked.command.key) == (COORDINATOR, "outcome", "7.1.1")
        tell(place.accounts, to, Reply(asked.command.process, asked.command.serial, None, outcome))
    assert place.money() == 90


def test_who_asks_in_vain_waits_longer_for_the_next_answer(place: Place) -> None:
    """The coordinator may be farther away than `ask_after`."""
    place.ask("prepare", "7.1.1", ("bank", TAKE))
    waits_ms = []
    for _ in range(7):
        place.node.forget()
        place.node.fire(place.accounts, "sleep")
        ((_, asked),) = place.node.sent(TimedRequest)
        waits_ms.append(asked.left_ns // MS)
        place.node.fire(place.accounts, "deadline")
    assert waits_ms == [50, 100, 200, 400, 800, 1000, 1000]


def test_nobody_gives_more_than_there_is(place: Place) -> None:
    too_much = ("refused: too little money", None)
    assert place.ask("transfer", value=(("east/a", -101), ("east/b", 101))) == too_much
    assert place.ask("prepare", "7.1.1", ("bank", (("east/a", -101),))) == too_much
    assert place.ask("do", "8.1.0", ("east/a", -101)) == too_much
    assert place.money() == 100


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize(
    ("story", "answers", "money"),
    [
        (("do", "do"), (None, None), 90),
        (("do", "undo", "undo"), (None, None, None), 100),
        (("do", "undo", "do"), (None, None, "refused: undone"), 100),
        (("undo", "do", "undo"), (None, "refused: undone", None), 100),
    ],
)
def test_a_step_happens_once_and_never_after_it_was_undone(
    place: Place, crashes: bool, story: tuple[str, ...], answers: tuple[str | None, ...], money: int
) -> None:
    for function, answer in zip(story, answers, strict=True):
        assert place.ask(function, "7.1.0", ("east/a", -10))[0] == answer
        if crashes:
            place.crash()
    assert place.money() == money


def test_a_step_of_a_saga_that_is_over_is_no_new_one(place: Place) -> None:
    place.ask("do", "7.2.0", ("east/a", -10))
    assert place.ask("do", "7.1.0", ("east/a", -10))[0] == "failed: forgotten"
    assert place.money() == 90


def test_a_step_waits_for_a_transaction_to_end(place: Place) -> None:
    place.ask("prepare", "7.1.1", ("bank", TAKE))
    assert place.ask("do", "8.1.0", ("east/a", -10)) == ("busy: locked", None)
    place.ask("abort", "7.1.1")
    assert place.ask("do", "8.1.0", ("east/a", -10)) == (None, None)


def test_a_copy_of_a_transfer_gets_the_same_answer_and_does_nothing(place: Place) -> None:
    transfer = TimedRequest(Command(7, 1, "transfer", "", (("east/a", -10), ("east/b", 10))), SECOND)
    for _ in range(2):
        place.node.forget()
        tell(place.accounts, CLIENT, transfer)
        ((_, reply),) = place.node.sent(Reply)
        assert (reply.error, reply.value) == (None, (("east/a", 90), ("east/b", 110)))
    place.crash()
    tell(place.accounts, CLIENT, transfer)
    assert place.money() == 90
