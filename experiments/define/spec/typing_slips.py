"""Finds what YAML reads otherwise than it was typed, between brackets or braces: `1,000/s` and `count:2`.

Advice on YAML's reading of these would change the value, so their errors are made from the typed text alone.
"""

import re
from typing import Any

_LINE_BREAK = re.compile("\r\n|[\r\n\x85\u2028\u2029]")
_REST_OF_NUMBER = re.compile(r"(?<=\d)(?:,\d[^,:#\]}]*+(?!:))+")  # but not a key that has a value
_KEY_AND_VALUE = re.compile(r"([\w.-]+)(?<!\.py)(?: *[:=] *| +)(.+)")


class SplitNumbers:
    """Follows the parser through a text, and finds the plain values that a comma between digits has split."""

    def __init__(self, text: str) -> None:
        self.lines = _LINE_BREAK.split(text.removeprefix("\ufeff"))
        self.typed = ""  # the last such value
        self.end = (0, 0)  # its line and column

    def around(self, event: Any) -> str:
        """The typed text of which the event's value is a part; empty if it is whole."""
        if self.covers(event):
            return self.typed
        line, column = event.end_mark.line, event.end_mark.column
        rest = _REST_OF_NUMBER.match(self.lines[line], column) if line < len(self.lines) else None
        if rest is None:
            return ""
        self.typed, self.end = f"{event.value}{rest[0].rstrip()}", (line, rest.end())
        return self.typed

    def covers(self, event: Any) -> bool:
        """Whether an event belongs to the last split value."""
        return (event.start_mark.line, event.start_mark.column) < self.end


def split_at_comma(typed: str) -> str:
    """The error for a value that YAML has split."""
    from splitbrain.experiments.text.commas import comma_advice  # lazy: only for errors

    advice = comma_advice(typed) or "put a space after each comma between values"
    return f"YAML ends a value at each comma of {typed}; {advice}"


def lacking_colon(key: str) -> str:
    """The error for a key without a value that holds one; empty for any other key."""
    parts = _KEY_AND_VALUE.fullmatch(key)
    if parts is None:
        return ""
    return f"YAML reads {key} as a key without a value; write a colon and a space: {parts[1]}: {parts[2]}"
