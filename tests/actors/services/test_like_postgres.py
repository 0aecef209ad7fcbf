"""Interleavings whose waits, aborts and values were observed on PostgreSQL 15. The keys a, b and c hold 1, 2 and 3."""

from collections import Counter
from typing import Any

import pytest
from support.stores.driven import DrivenStore

WAITS, DOOMED = "waits", "refused: not serializable"
LEVELS = pytest.mark.parametrize("level", ["read-committed", "snapshot", "serializable"])


def last_answer(script: str, level: str = "serializable", **settings: Any) -> Any:
    """Play steps such as `1 w a 5`, of which all but the last must succeed at once. Returns: the last one's answer."""
    store = DrivenStore(level, **settings)
    for value, key in enumerate("abc", 1):
        store.told(9, "write", key, value)
    names: dict[int, str] = {}
    counts, answer = Counter[int](), None
    for step in script.split(", "):
        assert answer not in (WAITS, DOOMED), f"before {step}"
        who, f, *given = step.split()
        process, numbers = int(who), tuple(map(int, given[1:]))
        name = names.get(process) or names.setdefault(process, store.begin(process))
        counts[process] += 1
        if f == "commit":
            sent = store.ask(process, f, name)
        else:
            key = ("a", "z") if f == "range" else given[0]
            sent = store.ask(process, "step", name, (counts[process], f, key, numbers[0] if f == "w" else numbers))
        error, found = store.answers.get(sent, (WAITS, None))
        answer = error or found
    return answer


@pytest.mark.parametrize(
    "script",
    [
        pytest.param("1 range, 2 w b 7, 2 commit, 3 range, 3 commit, 1 w a 0", id="the reader has committed"),
        pytest.param("1 r b, 2 w b 7, 2 commit, 3 r a, 3 r b, 1 w a 0", id="the reader is open"),
        pytest.param("1 r a, 1 r b, 2 r a, 2 r b, 1 w a 11, 2 w b 21, 1 commit, 2 commit", id="write skew"),
        pytest.param(
            "2 r b, 2 w a 21, 1 w b 10, 3 range, 1 commit, 3 r b, 3 commit, 2 commit", id="doomed by a commit"
        ),
    ],
)
def test_the_pivot_is_aborted_as_soon_as_the_structure_is_complete(script: str) -> None:
    assert last_answer(script) == DOOMED


@LEVELS
@pytest.mark.parametrize("other", ["1 add a 1 1", "1 w a 0"])
def test_an_add_whose_condition_is_false_does_not_wait(level: str, other: str) -> None:
    assert last_answer(f"{other}, 2 add a 1 1", level) == (1, 1)


@LEVELS
def test_an_add_whose_condition_is_true_waits(level: str) -> None:
    assert last_answer("1 w a 0, 2 add a 1 5", level) == WAITS


@LEVELS
def test_a_key_without_a_value_is_locked_unless_the_settings_ask_for_postgresql(level: str) -> None:
    assert last_answer("1 lock d, 2 lock d", level, locks_missing=False) is None
    assert last_answer("1 lock a, 2 lock a", level, locks_missing=False) == WAITS
    assert last_answer("1 lock d, 2 lock d", level) == WAITS
