"""The comparisons of settings in a condition, such as `cluster.fsync>=5ms`.

Each is decided here, and a column with its results takes its place. So no setting's value is ever read as SQL.
"""

import operator
import re
from collections.abc import Collection, Mapping

from splitbrain.experiments.define.spec.amounts import amount_of, size_order
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.results.store.condition_terms import COMMENT, QUOTED
from splitbrain.experiments.results.store.query import Flags
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import there_are

NAME = re.compile(rf"{QUOTED}|{COMMENT}|(?<![\w.])(?P<name>[A-Za-z_]\w*(?:\.\w+(?:-\w+)*|\[\d+\])*)", re.DOTALL)
"""A name, or else a text or a comment, in which nothing is a name."""
COMPARISON = re.compile(rf"""\s*(?P<sign><=|>=|<>|!=|==?|<|>)\s*(?P<value>{QUOTED}|[^\s()'"<>=]+)""")

EQUAL = ("=", "==")
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def with_flags(condition: str, settings: Mapping[str, Mapping[str, str]], paths: Collection[str]) -> tuple[str, Flags]:
    """The condition with a column in place of each comparison of a setting, and these columns."""
    sql, flags = "", dict[str, dict[str, bool | None]]()
    copied = position = 0
    while token := NAME.search(condition, position):
        position, path = token.end(), dotted_path(token["name"] or "")
        if path in paths and (comparison := COMPARISON.match(condition, position)):
            values = {folder: of_run[path] for folder, of_run in settings.items() if path in of_run}
            results = _results(path, dict.fromkeys(values.values()), comparison["sign"], _unquoted(comparison["value"]))
            column = f"setting {len(flags) + 1}"
            flags[column] = {folder: results[value] for folder, value in values.items()}
            sql += f'{condition[copied : token.start()]}"{column}"'
            copied = position = comparison.end()
    return sql + condition[copied:], flags


def _unquoted(value: str) -> str:
    quote = value[0]
    return value[1:-1].replace(2 * quote, quote) if quote in "'\"" else value


def _results(path: str, values: Collection[str], sign: str, wanted: str) -> dict[str, bool | None]:
    """The result of a comparison for each value of a setting. One that has no size is neither larger nor smaller."""
    if wanted.lower() in ("true", "false"):
        wanted = wanted.lower()
    sizes = {value: _size(value) for value in values if _are_alike(value, wanted)}
    if sign in ORDERS and not _kinds(wanted):
        raise BadRequest(f"{sign} compares amounts, and {wanted} is none; write = or !=")
    if _kinds(wanted) and not sizes and (amounts := [value for value in values if _kinds(value)]):
        raise BadRequest(
            f"{wanted} has another unit than the values of {path}; {there_are(sorted(amounts, key=size_order))}"
        )
    if sign in ORDERS:
        return {value: ORDERS[sign](sizes[value], _size(wanted)) if value in sizes else None for value in values}
    equal = {wanted, *(value for value, size in sizes.items() if size == _size(wanted))}
    return {value: value in equal if sign in EQUAL else value not in equal for value in values}


def _kinds(text: str) -> set[str]:
    """The kinds of amount at the ends of a range, or that of one amount; none for any other text."""
    amounts = [amount_of(end) for end in text.split("..")]
    return {amount[0] for amount in amounts if amount} if all(amounts) else set()


def _are_alike(value: str, wanted: str) -> bool:
    """Whether both are amounts of one kind. Zero needs no unit."""
    if not _kinds(value) or not _kinds(wanted):
        return False
    return _kinds(value) == _kinds(wanted) or "0" in (value, wanted)


def _size(text: str) -> tuple[float, ...]:
    """Rounded, since 99.9% and 0.999 differ in their last bit."""
    return tuple(float(f"{number:.14g}") for number in size_order(text))
