"""Says what is wrong with a term of a condition that DuckDB refused, in the words of conditions and not of DuckDB."""

import re
from collections.abc import Collection

import duckdb

from splitbrain.experiments.define.spec.problem import dotted_path
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.store.condition_terms import QUOTED, tokens_of
from splitbrain.experiments.results.store.expectation_terms import parse_term, why_of_group
from splitbrain.experiments.results.store.listed_plans import no_such_name
from splitbrain.experiments.results.store.query import QueryError
from splitbrain.experiments.results.store.setting_terms import COMPARISON, NAME
from splitbrain.experiments.results.store.views import RUNS, VIEWS
from splitbrain.experiments.text.near_words import comes_near, did_you_mean, same_or_mistyped

FORMS = "write terms such as availability > 99%, cluster.fsync >= 5ms or fabric = 'sim', and join them by AND or OR"
LABELS = re.compile(r"\[\s*[A-Za-z][^\]]*\]")
WITH_UNIT = re.compile(r"(?<![\w.])\d+(?:[.,]\d+)?(?:%(?!\s*\d)|/?[^\W\d]+)")
VERDICT = re.compile(r"\bis\s+(?!not\b|null\b)\w+$")
SUBQUERY = re.compile(r"\bselect\b", re.IGNORECASE)


def why_refused(term: str, error: QueryError, columns: Collection[str], paths: Collection[str]) -> str:
    """The mistake in a term, with the remedy.

    Args:
        columns: those of the table `runs`, with the metrics.
        paths: those of the settings of any run.
    """
    metrics = [column for column in columns if column not in RUNS]
    try:
        line = parse_term(term, metrics)
    except expect.MalformedExpectation as malformed:
        as_expectation = str(malformed)
    else:
        if line.of_group and not any(dotted_path(name) in paths for name in NAME.findall(term)):
            return why_of_group(line)
        as_expectation = ""
    return (
        _unquoted_text(term, error)
        or _wrong_name(term, error, columns, paths)
        or _wrong_expectation(term, as_expectation)
        or why_not_sql(term, error)
    )


def needs_value(path: str) -> str:
    """The error for a setting that stands alone."""
    return f"compare {path} with a value, by =, !=, <, <=, > or >="


def _wrong_name(term: str, error: QueryError, columns: Collection[str], paths: Collection[str]) -> str:
    """The error for a misused or unknown name; empty if there is none."""
    text = LABELS.sub("", term)
    has_subquery = SUBQUERY.search(text)
    roots = {path.split(".")[0] for path in paths}
    for token in NAME.finditer(text):
        name = dotted_path(token["name"] or "")
        root, dot, _ = name.partition(".")
        is_compared = COMPARISON.match(text, token.end())
        if name == "group" and is_compared:
            return 'group is a keyword of SQL; write "group"'
        if not name or root.lower() in columns or root in columns or root.lower() in VIEWS or name in METRICS:
            continue
        if has_subquery and not (dot and root in roots):  # it may be a column of another table
            continue
        is_unbound = name == _unbound_name(error)
        if name in paths:
            if not is_compared and (dot or is_unbound):
                return needs_value(name)
        elif dot or is_unbound or (is_compared and token.start() == 0):
            return _no_such_name(name, columns, paths)
    return ""


def _no_such_name(name: str, columns: Collection[str], paths: Collection[str]) -> str:
    """The name may be the mistyped last word of a setting."""
    near = [path for path in paths if same_or_mistyped(name, [path.rpartition(".")[2]])]
    if near and not comes_near(name, columns):
        return f"no run has a column, metric or setting {name}; did you mean {' or '.join(near[:3])}?"
    return no_such_name(name, columns, paths)


def _unquoted_text(term: str, error: QueryError) -> str:
    """The error for `fabric = sim` or `fabric = "sim"`; empty for any other term."""
    words = [token[0].strip('"') for token in tokens_of(term)]
    is_of_text = words[0] in RUNS and RUNS[words[0]].kind == "VARCHAR"
    if is_of_text and (name := _unbound_name(error)) and name in words[1:] and not SUBQUERY.search(term):
        return f"there is no column {name}; a string needs single quotes: '{name}'"
    return ""


def _unbound_name(error: QueryError) -> str:
    unbound = re.search(r'Referenced column "(.*?)"', str(error))
    return unbound[1] if unbound else ""


def _wrong_expectation(term: str, problem: str) -> str:
    """The problem that the parser of expectations has, if the term was meant as one; else empty."""
    text = re.sub(QUOTED, "", term)
    words = [token[0].lower() for token in tokens_of(text)]
    if not (LABELS.search(text) or WITH_UNIT.search(text) or VERDICT.search(text)):
        return ""
    if SUBQUERY.search(text):
        return "a subquery is plain SQL; write its numbers without units, and find labels in the table metrics"
    if "between" in words:
        return "BETWEEN takes no units or labels; write two comparisons, joined by AND"
    if words[0] in RUNS and words[0] not in METRICS:
        return f"{words[0]} is a column of SQL and takes no unit; write a plain number, or a string in single quotes"
    if "is left over" in problem:
        return f"{problem.partition(';')[0]}; join terms by AND or OR"
    return problem


def why_not_sql(text: str, error: QueryError) -> str:
    """What is wrong with some SQL, by the kind of DuckDB's error. Only names are taken from its message."""
    cause, message = error.__cause__, str(error)
    if isinstance(cause, duckdb.ParserException):
        near = re.search(r'at or near "(.+)"', message)
        if near and near[1] in text and near[1] != ")":  # the query closes a parenthesis after the text
            return f"it can't be read at `{near[1]}`; {FORMS}"
        return f"it is incomplete; {FORMS}"
    if table := re.search(r"Table with name (\S+)", message):
        return f"there is no table {table[1]}; {did_you_mean(table[1], VIEWS)}"
    if function := re.search(r"Function with name (\S+)", message):
        near = re.search(r'Did you mean "(.+)"', message)
        return f"there is no function {function[1]}; {f'did you mean {near[1]}?' if near else 'see those of DuckDB'}"
    if name := _unbound_name(error):
        known = dict.fromkeys(column for view in VIEWS.values() for column in view.columns)
        return f"there is no column {name} here; {did_you_mean(name, known, '`splitbrain sql`')}"
    if "aggregate" in message or "window function" in message:
        return "a condition sees one run at a time; put a function over several runs into a subquery: (SELECT ...)"
    if isinstance(cause, duckdb.PermissionException):
        return f"a condition reads only the store's tables: {', '.join(VIEWS)}"
    if isinstance(cause, duckdb.BinderException | duckdb.ConversionException):
        return (
            "its values don't fit together; compare a number with a number, and a string with a quoted string; "
            "`splitbrain sql` lists the type of each column"
        )
    return f"it can't be evaluated; {FORMS}"
