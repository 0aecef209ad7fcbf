"""The condition of `--where`: SQL on the table `runs`, which may also compare settings, as in `cluster.fsync>=5ms`.

A condition that DuckDB accepts is only SQL. In any other, each comparison of a setting is decided here, and a column
with its results takes its place. So no setting's value is ever read as SQL.
"""

import operator
import re
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from splitbrain.experiments.define.spec.amounts import amount_of, size_order
from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans, no_such_name
from splitbrain.experiments.results.store.query import Flags, QueryError, query
from splitbrain.experiments.results.store.views import RUNS, VIEWS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import there_are

_QUOTED = r"""'(?:[^']|'')*'|"(?:[^"]|"")*["]"""
_NAME = re.compile(
    rf"{_QUOTED}|--[^\n]*|/\*.*?(?:\*/|$)|(?<![\w.])(?P<name>[A-Za-z_]\w*(?:\.\w+(?:-\w+)*|\[\d+\])*)", re.DOTALL
)
"""A name, or else a text or a comment, in which nothing is a name."""
_COMPARISON = re.compile(rf"""\s*(?P<sign><=|>=|<>|!=|==?|<|>)\s*(?P<value>{_QUOTED}|[^\s()'"<>=]+)""")

EQUAL = ("=", "==")
ORDERS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


def folders_where(store: Path, candidates: Sequence[Entry], condition: str) -> set[str]:
    """The folders of the runs that match a condition. Raises BadRequest if it is wrong."""
    try:
        try:
            return _folders(store, candidates, condition, {})
        except QueryError:
            return _folders_by_settings(store, candidates, condition)
    except (QueryError, BadRequest) as error:
        raise BadRequest(f"--where {condition}: {error}") from error


def _folders(store: Path, candidates: Sequence[Entry], sql: str, flags: Flags) -> set[str]:
    found = query(store, f"SELECT folder FROM runs WHERE ({sql}\n)", runs=candidates, flags=flags)
    return {folder for (folder,) in found.rows}


def _folders_by_settings(store: Path, candidates: Sequence[Entry], condition: str) -> set[str]:
    plans = ListedPlans(store)
    settings = {entry.folder: plans.settings(entry) for entry in candidates}
    distinct = {entry.setup: settings[entry.folder] for entry in candidates}
    columns = dict.fromkeys((*RUNS, *(metric for entry in candidates for metric in entry.metrics)))
    paths = dict.fromkeys(path for of_run in distinct.values() for path in of_run if path not in columns)
    sql, flags = _with_flags(condition, settings, paths)
    try:
        return _folders(store, candidates, sql, flags)
    except QueryError as error:
        _check_names(sql, str(error), columns, paths)
        raise


def _with_flags(condition: str, settings: Mapping[str, Mapping[str, str]], paths: Collection[str]) -> tuple[str, Flags]:
    """The condition with a column in place of each comparison of a setting, and these columns."""
    sql, flags = "", dict[str, dict[str, bool | None]]()
    copied = position = 0
    while token := _NAME.search(condition, position):
        position, path = token.end(), dotted_path(token["name"] or "")
        if path in paths and (comparison := _COMPARISON.match(condition, position)):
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


def _check_names(sql: str, error: str, columns: Collection[str], paths: Collection[str]) -> None:
    """Raise BadRequest if SQL that DuckDB refused has a misused or unknown name."""
    has_subquery = re.search(r"\bselect\b", sql, re.IGNORECASE)
    roots, ends = {path.split(".")[0] for path in paths}, {path.split(".")[-1] for path in paths}
    for token in _NAME.finditer(sql):
        name = dotted_path(token["name"] or "")
        root, dot, _ = name.partition(".")
        if not name or root.lower() in columns or root in columns or root.lower() in VIEWS:
            continue
        if has_subquery and not (dot and root in roots):  # it may be a column of another table
            continue
        is_unbound = error.startswith("Binder Error") and f'"{name}"' in error.splitlines()[0]
        if name in paths and (dot or is_unbound):
            raise BadRequest(f"compare {name} with a value, by =, !=, <, <=, > or >=")
        if dot or is_unbound or (name in ends and _COMPARISON.match(sql, token.end())):
            raise BadRequest(no_such_name(name, columns, paths))
