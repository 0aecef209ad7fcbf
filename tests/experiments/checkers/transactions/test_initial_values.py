"""Which values count as initial ones."""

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
from splitbrain.experiments.measure.checkers.transactions.levels import MAIN_LEVELS
from splitbrain.experiments.measure.checkers.verdict import Verdict


def judged(model: str, texts: str, **options: Any) -> Verdict:
    return CHECKERS[model].function(history_of(Planter("", "", texts, timing="in turn").planted(model, 0)), **options)


@pytest.mark.parametrize("model", MODELS)
def test_a_value_that_nobody_wrote_passes_only_as_a_given_initial_one(model: str) -> None:
    assert judged(model, "x=7 y= | x=7").valid is False
    assert judged(model, "x=7 y= | x=7", initial=(("x", (7,) if model == LISTS else 7),)).valid is True
    assert judged(model, "x<7 y= | x=7").valid is True


@pytest.mark.parametrize("model", MODELS)
def test_a_value_that_nobody_wrote_violates_every_level(model: str) -> None:
    for level in MAIN_LEVELS:
        verdict = judged(model, "x=7", consistency=level)
        assert (verdict.valid, set(verdict.evidence["counts"])) == (False, {"unwritten-read"}), level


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
def test_a_value_of_another_key_is_no_initial_one(model: str) -> None:
    assert judged(model, "x<1 | y=1").valid is False


def test_the_command_names_the_option_for_initial_values(tmp_path: Path) -> None:
    file = tmp_path / "h.jsonl"
    file.write_text('{"client": 0, "f": "txn", "call": 0, "return": 5, "value": [["r", "x", 7]]}\n')
    unsaid, empty, given = (
        json.loads(CliRunner().invoke(check, [str(file), "--model", REGISTERS, "--json", *more]).stdout)
        for more in ((), ("--initial", "null"), ("--initial", '{"x": 7}'))
    )
    assert [one["valid"] for one in (unsaid, empty, given)] == [False, False, True]
    assert "--initial VALUE" in unsaid["notes"][0]
