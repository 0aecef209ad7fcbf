"""Which values count as initial ones, and the note for each that is inferred."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.histories.planted_transactions import LISTS, MODELS, PREDICATES, REGISTERS, Planter
from support.histories.transactions import history_of

from splitbrain.experiments.cli.check import check
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.linearizable.models import UnusableModel
from splitbrain.experiments.measure.checkers.verdict import Verdict


def judged(model: str, texts: str, **options: Any) -> Verdict:
    return CHECKERS[model].function(history_of(Planter("", "", texts, timing="in turn").planted(model, 0)), **options)


@pytest.mark.parametrize("model", MODELS)
def test_an_inferred_initial_value_has_a_note_and_a_given_one_has_none(model: str) -> None:
    inferred = judged(model, "x=7 y= | x=7")
    assert inferred.valid is True
    assert "in 'x' was read but never written" in inferred.evidence["assumed"][0]
    given = judged(model, "x=7 y= | x=7", initial=(("x", (7,) if model == LISTS else 7),))
    assert (given.valid, "assumed" in given.evidence) == (True, False)
    assert "assumed" not in judged(model, "x<7 y= | x=7").evidence


@pytest.mark.parametrize("model", MODELS)
def test_nothing_is_inferred_where_keys_are_said_to_start_empty(model: str) -> None:
    assert set(judged(model, "x=7", initial=None).evidence["counts"]) == {"unwritten-read"}


@pytest.mark.parametrize(
    ("model", "texts", "initial"),
    [(LISTS, "x=", (7,)), (LISTS, "x=7,8", (7,)), (REGISTERS, "x=", 7), (PREDICATES, "*=", {"x": 7})],
)
def test_a_read_must_agree_with_the_given_initial_value(model: str, texts: str, initial: Any) -> None:
    assert set(judged(model, texts, initial=initial).evidence["counts"]) == {"unwritten-read"}


def test_a_list_can_not_begin_as_a_number() -> None:
    with pytest.raises(UnusableModel, match="give a list"):
        judged(LISTS, "x=7", initial=7)


@pytest.mark.parametrize("model", [LISTS, REGISTERS])
def test_a_value_of_another_key_is_initial_only_if_it_was_written_later_or_no_key_starts_empty(model: str) -> None:
    assert judged(model, "x<1 | y=1 z=").valid is False
    assert judged(model, "y=1 z= | x<1").valid is True
    assert judged(model, "x<1 | y=1").valid is True


def test_the_command_prints_the_note_and_takes_null_for_empty(tmp_path: Path) -> None:
    file = tmp_path / "h.jsonl"
    file.write_text('{"client": 0, "f": "txn", "call": 0, "return": 5, "value": [["r", "x", 7]]}\n')
    inferred, empty, given = (
        json.loads(CliRunner().invoke(check, [str(file), "--model", REGISTERS, "--json", *more]).stdout)
        for more in ((), ("--initial", "null"), ("--initial", '{"x": 7}'))
    )
    assert [one["valid"] for one in (inferred, empty, given)] == [True, False, True]
    assert "--initial null" in inferred["notes"][0]
