"""Errors in a file: the position, the mistake and the remedy."""

from collections.abc import Iterable
from typing import TypeAlias

import msgspec

MAX_SHOWN = 500  # characters of a path or a message

Path: TypeAlias = tuple[str | int, ...]
"""The position of a value in a file: keys and list indexes."""
Finding: TypeAlias = tuple[Path, str]
"""The result of a check: a path and a message."""


class Problem(msgspec.Struct, frozen=True):
    """One mistake, or one oddity that is legal."""

    file: str
    line: int  # counts from 1; 0: the file as a whole
    path: str  # such as chaos[0].partition.isolate; empty for the whole file
    message: str


class InvalidFile(Exception):
    """An experiment file with mistakes: all of them, in the order of their lines.

    Attributes: problems: a tuple of `Problem`s.
    """

    def __init__(self, problems: Iterable[Problem]) -> None:
        shown = (Problem(_sayable(one.file), one.line, _short(one.path), _short(one.message)) for one in problems)
        self.problems = tuple(sorted(dict.fromkeys(shown), key=lambda problem: (problem.file, problem.line)))
        super().__init__("; ".join(problem.message for problem in self.problems))

    def __reduce__(self) -> tuple[type["InvalidFile"], tuple[tuple[Problem, ...]]]:
        """Support pickling, so that a worker process can return the error."""
        return InvalidFile, (self.problems,)


def _sayable(text: str) -> str:
    """Escape surrogates, which come from file names that are not in UTF-8."""
    return text.encode("utf-8", "backslashreplace").decode()


def _short(text: str) -> str:
    """Shorten a text, and escape its unprintable characters."""
    readable = "".join(sign if sign.isprintable() else ascii(sign)[1:-1] for sign in text[: MAX_SHOWN + 1])
    return readable if len(readable) <= MAX_SHOWN else f"{readable[: MAX_SHOWN // 2]} ... {text[-MAX_SHOWN // 4 :]}"


def path_text(path: Iterable[str | int]) -> str:
    """A path as people write it: keys with dots, places in lists in brackets."""
    text = ""
    for part in path:
        text += f"[{part}]" if isinstance(part, int) else f".{part}" if text else part
    return text
