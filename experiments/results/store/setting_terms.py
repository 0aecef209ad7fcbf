"""The comparisons of settings in a condition, such as `cluster.fsync>=5ms`.

Each is decided here, and a column with its results takes its place. So no setting's value is ever read as SQL.
"""

import operator
import re
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import TypeAlias

from splitbrain.experiments.define.spec.amounts import amount_of, size_order
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.define.spec.shares import beyond_shares
from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.store.condition_terms import COMMENT, QUOTED
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import there_are

_PATH = r"(?P<name>[A-Za-z_]\w*(?:\.\w+(?:-\w+)*|\[\d+\])*)"
_SIGN = r"\s*(?P<sign><=|>=|<>|!=|==?|<|>)\s*"
NAME = re.compile(rf"{QUOTED}|{COMMENT}|(?<![\w.]){_PATH}", re.DOTALL)
"""A name, or else a text or a comment, in which nothing is a name."""
COMPARISON = re.compile(rf"""{_SIGN}(?P<value>{QUOTED}|[^\s()'"<>=]+)""")
"""Its value ends at a blank, since SQL may follow: `IS NULL`, `THEN 1`."""
WHOLE_TERM = re.compile(rf"""{_PATH}{_SIGN}(?P<value>[^\s()'"<>=]+ [^()'"<>=]+)""")

EQUAL = ("=", "==")
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}

Results: TypeAlias = Mapping[str, bool | None]  # of a term, by folder
Settings: TypeAlias = Mapping[str, Mapping[str, str]]  # of each run by its folder: path -> text


class ImpossibleValue(BadRequest):
    """A comparison with a value that the setting can't have: `=` would select no run, and `!=` all."""


def with_flags(condition: str, settings: Settings, paths: Collection[str]) -> tuple[str, dict[str, Results]]:
    """The condition with a column in place of each comparison of a setting, and these columns. Raises BadRequest."""
    sql, flags = "", dict[str, Results]()
    copied = position = 0
    while token := NAME.search(condition, position):
        position, path = token.end(), dotted_path(token["name"] or "")
        if path in paths and (comparison := COMPARISON.match(condition, position)):
            column = f"setting {len(flags) + 1}"
            flags[column] = compare_setting(path, comparison["sign"], unquoted(comparison["value"]), settings)
            sql += f'{condition[copied : token.start()]}"{column}"'
            copied = position = comparison.end()
    return sql + condition[copied:], flags


def with_blanks(term: str, settings: Settings, paths: Collection[str]) -> Results | None:
    """The results of a term whose value has blanks, such as `cluster.fsync >= 5 ms`; None for any other term.

    Raises: BadRequest if the value is wrong.
    """
    comparison = WHOLE_TERM.fullmatch(term)
    if not comparison or (path := dotted_path(comparison["name"])) not in paths:
        return None
    wanted = comparison["value"]
    results = compare_setting(path, comparison["sign"], wanted, settings)
    is_stored = any(of_run.get(path) == wanted for of_run in settings.values())
    is_one_value = _kinds(wanted) or wanted[0] + wanted[-1] in ("[]", "{}")  # other words may lack an AND between them
    return results if is_stored or is_one_value else None


def unquoted(value: str) -> str:
    quote = value[0]
    return value[1:-1].replace(2 * quote, quote) if quote in "'\"" else value


def compare_setting(path: str, sign: str, wanted: str, settings: Settings) -> Results:
    """Decide a comparison for each run that has the setting. A value that has no size is neither larger nor smaller.

    Raises: BadRequest, and ImpossibleValue if the setting can't have the value.
    """
    if wanted.lower() in ("true", "false"):
        wanted = wanted.lower()
    by_folder = {folder: of_run[path] for folder, of_run in settings.items() if path in of_run}
    values = dict.fromkeys(by_folder.values())
    sizes = {value: _size(value) for value in values if _are_alike(value, wanted)}
    equal = {value for value in values if value == wanted or (value in sizes and sizes[value] == _size(wanted))}

    # A limit need not be a value of the setting, as in `cluster.nodes > 0`; and zero needs no unit.
    is_limit = bool(sizes) and (sign in ORDERS or wanted == "0")
    if equal:
        problem = ""
    elif is_limit:
        problem = _beyond_shares(wanted) if any(value.endswith("%") for value in values) else ""
    else:
        problem = _why_impossible(_with_kind_of_workload(path, settings), wanted, values)
    if problem:
        raise ImpossibleValue(problem)

    if sign in ORDERS and not _kinds(wanted):
        raise BadRequest(f"{sign} compares amounts, and {wanted} is none; write = or !=")
    if _kinds(wanted) and not sizes and (amounts := sorted(filter(_kinds, values), key=size_order)):
        raise BadRequest(f"{wanted} has another unit than the values of {path}; {there_are(amounts)}")
    results: dict[str, bool | None]
    if sign in ORDERS:
        results = {value: ORDERS[sign](sizes[value], _size(wanted)) if value in sizes else None for value in values}
    else:
        results = {value: value in equal if sign in EQUAL else value not in equal for value in values}
    return {folder: results[value] for folder, value in by_folder.items()}


def _why_impossible(path: str, wanted: str, values: Collection[str]) -> str:
    from splitbrain.experiments.results.store.setting_values import why_impossible  # lazy: it loads the model of a file

    return why_impossible(path, wanted, values)


def _with_kind_of_workload(path: str, settings: Settings) -> str:
    """`workload.register.rate` for `workload.writers.rate`: a workload's kind determines its settings, not its name."""
    root, *keys = path.split(".")
    if root != "workload" or len(keys) < 2:
        return path
    kind = next(filter(None, (of_run.get(f"{root}.{keys[0]}") for of_run in settings.values())), keys[0])
    return ".".join((root, kind, *keys[1:]))


def _beyond_shares(limit: str) -> str:
    """The message for a plain number that no share reaches; else empty."""
    with suppress(ValueError):
        return "".join(beyond_shares(expect.quantity(limit)))
    return ""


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
