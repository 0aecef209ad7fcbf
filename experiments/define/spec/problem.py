"""Errors in a file: the position, the mistake and the remedy."""

import re
from collections.abc import Iterable
from typing import TypeAlias

import msgspec

MAX_SHOWN = 500  # characters of a path or a message
_INDEX = re.compile(r"\[([0-9]+)\](?=[.\[]|$)")

Path: TypeAlias = tuple[str | int, ...]
"""The position of a value in a file: keys and list indexes."""
Finding: TypeAlias = tuple[Path, str]
"""The result of a check: a path and a message."""


class Problem(msgspec.Struct, frozen=True, omit_defaults=True):
    """An error or a warning about a file."""

    file: str
    line: int  # counts from 1; 0: the file as a whole
    path: str  # such as chaos[0].partition.isolate; empty for the whole file
    message: str
    name: str = ""  # of a warning, such as few-keys; empty for an error


class InvalidFile(Exception):
    """Raised for an experiment file with errors.

    Attributes: problems: all of them, as a tuple of `Problem`s in order of line.
    """

    def __init__(self, problems: Iterable[Problem]) -> None:
        shown = (
            Problem(_escape_surrogates(one.file), one.line, _short(one.path), _short(one.message)) for one in problems
        )
        self.problems = tuple(sorted(dict.fromkeys(shown), key=lambda problem: (problem.file, problem.line)))
        super().__init__("; ".join(problem.message for problem in self.problems))

    def __reduce__(self) -> tuple[type[InvalidFile], tuple[tuple[Problem, ...]]]:
        """Support pickling, so that a worker process can return the error."""
        return InvalidFile, (self.problems,)


def _escape_surrogates(text: str) -> str:
    """Escape surrogates, which come from file names that are not in UTF-8."""
    return text.encode("utf-8", "backslashreplace").decode()


def _short(text: str) -> str:
    """Shorten a text, and escape its unprintable characters."""
    readable = "".join(
        character if character.isprintable() else ascii(character)[1:-1] for character in text[: MAX_SHOWN + 1]
    )
    return readable if len(readable) <= MAX_SHOWN else f"{readable[: MAX_SHOWN // 2]} ... {text[-MAX_SHOWN // 4 :]}"


def problem_text(problem: Problem) -> str:
    """A problem as editors and compilers write it: `file:line: path: message`."""
    where = f"{problem.file}:{problem.line}" if problem.line else problem.file
    return ": ".join(str(part) for part in (where, problem.path, problem.message) if part)


def path_text(path: Iterable[str | int]) -> str:
    """Format a path as `chaos[0].crash`: keys joined by dots, list indexes in brackets."""
    text = ""
    for part in path:
        text += f"[{part}]" if isinstance(part, int) else f".{part}" if text else part
    return text


def dotted_path(path: str) -> str:
    """`chaos.0.for` for `chaos[0].for`, which is how messages print it. Any other text stays as it is."""
    return _INDEX.sub(r".\1", path)
