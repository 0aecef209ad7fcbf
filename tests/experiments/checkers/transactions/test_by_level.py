"""A level by its own name judges transactions of every kind."""

import pytest
from support.histories.transactions import Txn, as_registers, at_once, history_of

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.transactions.by_level import NAMED

SKEW = at_once("x= y+1", "y= x+2")
REGISTERS = [Txn(as_registers(one.steps)) for one in at_once("x= y:=1", "y= x:=2")]
LOST = [Txn(as_registers(one.steps)) for one in at_once("x= x:=1", "x= x:=2")]
RANGES = [Txn((("range", ("a", "z"), ()), ("w", key, place))) for place, key in enumerate("xy")]


@pytest.mark.parametrize(
    ("txns", "broken"),
    [
        (SKEW, {"repeatable-read", "serializable", "strict-serializable"}),
        (REGISTERS, {"repeatable-read", "serializable", "strict-serializable"}),
        (RANGES, {"serializable", "strict-serializable"}),  # only ranges show it
    ],
)
def test_write_skew_breaks_what_it_must(txns: list[Txn], broken: set[str]) -> None:
    assert {name for name in NAMED if CHECKERS[name].function(history_of(txns)).valid is False} == broken


def test_a_lost_update_breaks_all_levels_but_the_lowest() -> None:
    assert {name for name in NAMED if CHECKERS[name].function(history_of(LOST)).valid is False} == {*NAMED} - {
        "read-uncommitted",
        "read-committed",
    }


def test_lists_that_were_only_read_are_known_as_lists() -> None:
    assert CHECKERS["serializable"].function(history_of(at_once("y=", "x=1,2")), initial={"x": (1, 2)}).valid is True
