"""Escaping of users' texts: characters that control a terminal or are invalid in XML become escape sequences."""

import re

CONTROL_CHARACTERS = re.compile(
    r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\u202a-\u202e\u2066-\u2069\ud800-\udfff\ufffe\uffff]"
)


def printable(text: str) -> str:
    r"""The text with \x1b and its like in place of control characters; line ends and tabs stay."""
    return CONTROL_CHARACTERS.sub(lambda match: ascii(match[0])[1:-1], text)


def one_line(text: str) -> str:
    """Like `printable`, but line ends and tabs are escaped too."""
    return printable(text).replace("\n", "\\n").replace("\t", "\\t")
