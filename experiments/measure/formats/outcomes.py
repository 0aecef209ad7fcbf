"""The usual words for an operation's outcome, and what a failed one shows about the state."""

import re
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.errors import meaning_of
from splitbrain.experiments.measure.checkers.columns import FAIL, INFO, OK
from splitbrain.experiments.measure.checkers.functions import COMPARES, plain
from splitbrain.experiments.measure.checkers.history.queues import DEQUEUES
from splitbrain.experiments.measure.formats.values import Truth

UNSET: Any = msgspec.UNSET
INVOKE = -1
TYPES = {"invoke": INVOKE, "ok": OK, "fail": FAIL, "info": INFO}
WORDS = {
    **TYPES,
    **dict.fromkeys(("call", "invocation"), INVOKE),
    **dict.fromkeys(("success", "succeeded", "okay", "return", "response"), OK),
    **dict.fromkeys(("failed", "failure"), FAIL),
    **dict.fromkeys(("unknown", "timeout", "timed-out", "indeterminate", "pending", "maybe"), INFO),
}
OBSERVED = ("compare-failed", "wrong-type")  # errors that carry the observed value, as our own export writes them
TIMED_OUT = ("timed-out", "timeout")
COMPARED = re.compile(r"compare|\bcas\b|mismatch|precondition|not-(?:equal|expected)|unexpected|expected-.*but")
TIME_OUT = re.compile(r"timed?-?out")
REFUSABLE = (*COMPARES, "acquire", "lock", "try-lock")
EMPTY = re.compile(r"empty|exhausted|no-(?:message|element|item)s?\b")


def outcome_of(word: Any) -> int | None:
    """The index in OUTCOMES that a word means, or INVOKE for an invocation; None if the word is unknown.

    False gives info, because an operation that did not succeed may still have happened.
    """
    if isinstance(word, bool):
        return OK if word else INFO
    return WORDS.get(plain(word.strip().removeprefix(":"))) if isinstance(word, str) else None


def outcome_of_error(error: Any) -> int:
    """The outcome that an error implies: FAIL if it is a definite error, else INFO."""
    name = error[0] if isinstance(error, tuple) and error else error
    meaning = meaning_of(name) if isinstance(name, str) else None
    return FAIL if meaning is not None and meaning.outcome == "fail" else INFO


def was_refused(function: str, answer: Any) -> bool:
    """Whether an operation returned without effect: a compare or an acquire that returned false."""
    return answer is Truth.FALSE and plain(function) in REFUSABLE


class Failure(NamedTuple):
    """The interpretation of a failed operation."""

    outcome: int
    result: Any
    error: str | None  # a name that checkers know, or None; other errors show nothing about the state


def failure(function: str, error: Any, result: Any) -> Failure:
    """What a failed operation shows about the state.

    A dequeue that found the queue empty counts as ok. A failed compare shows that the state differed, unless its error
    names another cause. If it has no error, this depends on the format.

    Args:
        error: as in the history; `[name value]` also gives the observed value.
        result: the observed value, if it has a separate field; else UNSET.
    """
    if isinstance(error, tuple) and len(error) == 2 and error[0] in OBSERVED:
        return Failure(FAIL, error[1], error[0])
    if isinstance(error, str) and error in OBSERVED and result is not UNSET:
        return Failure(FAIL, result, error)
    words = plain(" ".join(map(str, error)) if isinstance(error, tuple) else str(error or ""))
    if plain(function) in DEQUEUES and EMPTY.search(words):
        return Failure(OK, None, None)
    if TIME_OUT.search(words):
        return Failure(FAIL, None, "timed-out")
    if plain(function) not in COMPARES or not words or COMPARED.search(words):
        return Failure(FAIL, None, None)
    if isinstance(error, str) and ": " in error and outcome_of_error(error) == FAIL:  # our own `refused:` or `busy:`
        return Failure(FAIL, None, error)
    return Failure(FAIL, None, "timed-out")
