"""Finds the terms of a condition: the parts that AND, OR, NOT and parentheses join. It reads no term itself."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.text.bad_request import BadRequest

QUOTED = r"""'(?:[^']|'')*'|"(?:[^"]|"")*["]"""
COMMENT = r"--[^\n]*|/\*.*?(?:\*/|$)"
_TOKEN = re.compile(
    rf"(?P<comment>{COMMENT})|{QUOTED}|\$(?P<tag>\w*)\$.*?\$(?P=tag)\$|\w+(?:[.-]\w+)*|[<>=!]+|\S", re.DOTALL
)
OPENING, CLOSING = ("(", "[", "{"), (")", "]", "}")
STARTS_OF_QUERIES = ("select", "from", "with")
NEGATING_TESTS = (["is", "not", "true"], ["is", "false"])
MAX_NESTING = 50  # deeper parentheses are one term, and so only SQL
SHORT_METRICS = {
    "p50": "latency_p50_ms",
    "p95": "latency_p95_ms",
    "p99": "latency_p99_ms",
}

Token: TypeAlias = re.Match[str]


class Term(NamedTuple):
    """A part of a condition that is true, false or unknown for each run."""

    start: int
    end: int
    text: str
    is_negated: bool  # an odd number of NOT, IS NOT TRUE and IS FALSE apply to it


def terms_of(condition: str) -> list[Term]:
    """The terms, from left to right. A subquery is a part of one term."""
    return list(_terms(tokens_of(condition), nesting=0, is_negated=False))


def requirements_of(condition: str, nesting: int = 0) -> list[str]:
    """The parts that a run must all meet: what the outermost ANDs join, or else the whole condition."""
    tokens = tokens_of(condition)
    if any(depth == 0 and token[0].lower() == "or" for token, depth in _with_depths(tokens)):
        return [_text_of(tokens)]
    requirements = []
    for operand in filter(None, _operands(tokens)):
        inner, rest = _in_parentheses(operand)
        if inner and not rest and nesting < MAX_NESTING:
            requirements += requirements_of(_text_of(inner), nesting + 1)
        else:
            requirements.append(_text_of(operand))
    return requirements


def tokens_of(text: str) -> list[Token]:
    """The words, signs and quoted texts, without comments."""
    return [token for token in _TOKEN.finditer(text) if not token["comment"]]


def pieces_of(term: str) -> list[str]:
    """Split a term at the blanks that stand outside quotes, brackets and CASE."""
    spans: list[tuple[int, int]] = []
    depth_before = 0
    for token, depth in _with_depths(tokens_of(term)):
        is_inside = depth > 0 or depth_before > 0 or token[0] in CLOSING
        depth_before = depth
        if spans and (is_inside or spans[-1][1] == token.start()):
            spans[-1] = spans[-1][0], token.end()
        else:
            spans.append(token.span())
    return [term[start:end] for start, end in spans]


def with_terms_replaced(condition: str, replacements: Mapping[Term, str]) -> str:
    """The condition with other texts in place of some of its terms."""
    for term in sorted(replacements, reverse=True):
        condition = condition[: term.start] + replacements[term] + condition[term.end :]
    return condition


def check_structure(condition: str) -> None:
    """Raise BadRequest if a quote or a bracket lacks its partner, or AND, OR or NOT lacks a term."""
    tokens = tokens_of(condition)
    if not tokens:
        raise BadRequest("the condition is empty; write one such as availability > 99%")
    unclosed: list[Token] = []
    for token in tokens:
        if token[0] in ("'", '"'):
            raise BadRequest(f"the quote {_place(token)} is never closed; add a {token[0]} after the string")
        if token[0] in ("(", "["):
            unclosed.append(token)
        elif token[0] in (")", "]") and not (unclosed and unclosed.pop()[0] + token[0] in ("()", "[]")):
            raise BadRequest(f"the {token[0]} {_place(token)} closes nothing; remove it, or add its partner")
    if unclosed:
        raise BadRequest(f"the {unclosed[-1][0]} {_place(unclosed[-1])} is never closed; add its partner")

    words = ["(", *(token[0].lower() for token in tokens), ")"]
    for before, token, after in zip(words, tokens, words[2:], strict=False):
        word = token[0].lower()
        if word in ("and", "or", "not") and after in ("and", "or", ")"):
            raise BadRequest(f"no condition follows the {token[0]} {_place(token)}; add one, or remove the word")
        if word in ("and", "or") and before == "(":
            raise BadRequest(f"no condition precedes the {token[0]} {_place(token)}; add one, or remove the word")


def _place(token: Token) -> str:
    return f"at character {token.start() + 1}"


def _text_of(tokens: Sequence[Token]) -> str:
    return tokens[0].string[tokens[0].start() : tokens[-1].end()]


def _terms(tokens: Sequence[Token], *, nesting: int, is_negated: bool) -> Iterator[Term]:
    for with_nots in _operands(tokens):
        operand = list(dropwhile(lambda token: token[0].lower() == "not", with_nots))
        negations = is_negated + len(with_nots) - len(operand)
        inner, rest = _in_parentheses(operand)
        if inner and nesting < MAX_NESTING:
            negations += rest in NEGATING_TESTS
            yield from _terms(inner, nesting=nesting + 1, is_negated=negations % 2 == 1)
        elif operand:
            yield Term(operand[0].start(), operand[-1].end(), _text_of(operand), is_negated=negations % 2 == 1)


def _operands(tokens: Sequence[Token]) -> Iterator[list[Token]]:
    """What stands between the outermost ANDs and ORs."""
    operand: list[Token] = []
    is_in_between = False  # BETWEEN has an AND of its own
    for token, depth in _with_depths(tokens):
        word = token[0].lower() if depth == 0 else ""
        if word in ("and", "or") and not is_in_between:
            yield operand
            operand = []
        else:
            operand.append(token)
        if word in ("between", "and"):
            is_in_between = word == "between"
    yield operand


def _in_parentheses(operand: Sequence[Token]) -> tuple[Sequence[Token], list[str]]:
    """The condition in `(...)` or in `(...) IS NOT TRUE`, and the words after it; empty for any other operand."""
    if len(operand) < 3 or operand[0][0] != "(" or operand[1][0].lower() in STARTS_OF_QUERIES:
        return (), []
    for index, (token, depth) in enumerate(_with_depths(operand)):
        if token[0] == ")" and depth == 0:
            rest = [token[0].lower() for token in operand[index + 1 :]]
            return (operand[1:index], rest) if rest[:-1] in (["is"], ["is", "not"]) or not rest else ((), [])
    return (), []


def _with_depths(tokens: Sequence[Token]) -> Iterator[tuple[Token, int]]:
    """Each token with the number of brackets around it."""
    depth = 0
    has_case = {"case", "when"} <= {token[0].lower() for token in tokens}  # otherwise these are words like any other
    for token in tokens:
        is_value = token.string.endswith(":", 0, token.start())  # as in `tag:end`
        keyword = token[0].lower() if has_case and not is_value else ""
        if token[0] in CLOSING or keyword == "end":
            depth -= 1
        yield token, depth
        if token[0] in OPENING or keyword == "case":
            depth += 1
