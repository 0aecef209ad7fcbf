"""`unique-ids` from both sides."""

import random
from pathlib import Path

from support.histories import objects
from support.histories.planting import Do, judged, judged_as_files, kinds_named, planted


def test_a_correct_history_is_valid(tmp_path: Path) -> None:
    for seed in range(10):
        history = objects.identifiers(seed)
        verdicts = judged(history, "unique-ids"), *judged_as_files(history, "unique-ids", None, tmp_path)
        assert {verdict.valid for verdict in verdicts} == {True}


def test_its_one_kind_is_found_where_it_is_planted() -> None:
    history = objects.identifiers(0)
    assert kinds_named("unique-ids", lambda: judged(history, "unique-ids")) == {"duplicate-id", "duplicated"}
    for seed, one in enumerate(one for one in history if one.outcome == "ok"):
        again = planted(history, [Do(0, "generate", "", None, one.result)], among=random.Random(seed))
        assert judged(again, "unique-ids").evidence["counts"] == {"duplicated": 1}


def test_a_single_identifier_tests_nothing() -> None:
    assert judged(planted([], [Do(0, "generate", "", None, 1)]), "unique-ids").valid == "unknown"
