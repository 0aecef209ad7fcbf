"""A recursive-descent parser for the arithmetic in files, which is never passed to `eval`:

    sum     = product {("+" | "-") product}
    product = factor {("*" | "/") factor}
    factor  = NUMBER[UNIT] | NAME | "(" sum ")"

A subclass defines what numbers and names mean, and how two values are combined.
"""

import re
from collections.abc import Iterator
from typing import ClassVar, Generic, NoReturn, TypeVar

MAX_LENGTH = 500
MAX_NESTING = 20
TYPESET = {"\u2264": "<=", "\u2265": ">=", "\u2260": "!="}  # as word processors and web pages write them

T = TypeVar("T")


class MalformedExpectation(ValueError):
    """A line that can't be parsed, or compares incompatible units. The message says where, and how to fix it."""


class ArithmeticReader(Generic[T]):
    """Reads the tokens of a line one after another. All methods raise MalformedExpectation."""

    token: ClassVar[re.Pattern[str]]
    """Matches one token and the blanks before it; has the groups number, name and sign, one of which matches."""
    example: ClassVar[str]
    """An example of a correct line."""
    factor: ClassVar[str] = "a name or a number"

    def __init__(self, text: str) -> None:
        if len(text) > MAX_LENGTH:
            raise MalformedExpectation(f"the line has {len(text)} characters; {MAX_LENGTH} are allowed")
        self.tokens = list(self._tokens(text))
        self.at = 0
        self.depth = 0

    def number(self, match: re.Match[str]) -> T:
        """The value of a number with its unit."""
        raise NotImplementedError

    def name(self, match: re.Match[str]) -> T:
        """The value of a name."""
        raise NotImplementedError

    def combined(self, sign: str, left: T, right: T) -> T:
        """The result of + - * or / on two values."""
        raise NotImplementedError

    def peek(self) -> str:
        """The next token; "" at the end."""
        return self.tokens[self.at][0] if self.at < len(self.tokens) else ""

    def next(self, wanted: str) -> tuple[str, re.Match[str]]:
        """Consume the next token. `wanted` describes it in the error if the line has ended."""
        if self.at >= len(self.tokens):
            raise MalformedExpectation(f"the line ends where {wanted} is expected")
        self.at += 1
        return self.tokens[self.at - 1]

    def whole(self) -> T:
        """Parse a sum that must end the line."""
        value = self.sum()
        if self.at < len(self.tokens):
            self.left_over()
        return value

    def alone(self) -> T:
        """Parse a single factor that must end the line."""
        value = self._factor()
        if self.at < len(self.tokens):
            self.left_over()
        return value

    def left_over(self) -> NoReturn:
        """Raise for tokens that remain after the end."""
        raise MalformedExpectation(f"{self.peek()!r} is left over")

    def sum(self) -> T:
        """Parse a sum."""
        left = self._product()
        while self.peek() in ("+", "-"):
            sign, _ = self.next("")
            left = self.combined(sign, left, self._product())
        return left

    def _product(self) -> T:
        left = self._factor()
        while self.peek() in ("*", "/"):
            sign, _ = self.next("")
            left = self.combined(sign, left, self._factor())
        return left

    def _factor(self) -> T:
        token, match = self.next(self.factor)
        if token == "(":
            return self._bracketed()
        if match["number"] is not None:
            return self.number(match)
        if match["name"] is not None:
            return self.name(match)
        raise MalformedExpectation(f"found {token!r} where {self.factor} is expected")

    def _bracketed(self) -> T:
        self.depth += 1
        if self.depth > MAX_NESTING:
            raise MalformedExpectation(f"brackets are nested more than {MAX_NESTING} deep")
        inner = self.sum()
        closing, _ = self.next(")")
        if closing != ")":
            raise MalformedExpectation(f"found {closing!r} where ) is expected")
        self.depth -= 1
        return inner

    def _tokens(self, text: str) -> Iterator[tuple[str, re.Match[str]]]:
        at = 0
        while text[at:].strip():
            match = self.token.match(text, at)
            if match is None:
                raise MalformedExpectation(f"{text[at:].strip()[:20]!r} can't be read; {self._fix_hint(text, at)}")
            at = match.end()
            sign = match["sign"]
            yield match[0].strip() if sign is None else TYPESET.get(sign, sign), match

    def _fix_hint(self, text: str, at: int) -> str:
        """A hint on how to fix a line that can't be read from here on."""
        from splitbrain.experiments.text.commas import comma_advice  # lazy: only for errors

        for number in re.finditer(r"\d[\d.,]*\d", text):
            if number.start() < at < number.end() and (advice := comma_advice(number[0])):
                return advice
        return f"such as: {self.example}"
