"""The short terms of a condition, such as `raft -tag:old linearizable=failed nodes>=5 p99<200ms`.

Words and fields are decided here. Any other short term is written out as an expectation, a setting or SQL.
"""

import re
from collections.abc import Callable, Collection, Iterable, Sequence

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.measure.expect.grammar import UNITS
from splitbrain.experiments.results.store.condition_terms import QUOTED, SHORT_METRICS, pieces_of
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import paths_ending_in
from splitbrain.experiments.results.store.run_result import RESULTS, results_of
from splitbrain.experiments.results.store.setting_terms import Results, unquoted
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

FIELDS: dict[str, Callable[[Entry], Iterable[str]]] = {
    "experiment": lambda entry: [entry.experiment],
    "variant": lambda entry: [entry.variant] if entry.variant else [],
    "result": results_of,
    "tag": lambda entry: entry.tags,
    "group": lambda entry: [entry.group],
    "fabric": lambda entry: [entry.fabric],
    "seed": lambda entry: [str(entry.seed)],
}
VERDICTS = {"passed": True, "failed": False, "unknown": "unknown", "valid": True, "invalid": False}

_BARE = r"""[^\s<>=!:()\[\]'"\u2264\u2265\u2260]+"""
WORD = re.compile(rf'(?!-){_BARE}|"[^"]+"')
FIELD = re.compile(rf"(?P<name>{'|'.join(FIELDS)}):(?P<value>{QUOTED}|{_BARE})")
COMPARISON = re.compile(r"(?P<name>[A-Za-z_][\w.\[\]-]*)\s*(?P<sign><=|>=|<>|!=|==|[<>=:])\s*(?P<value>[^=>].*)")
SHORT_METRIC = re.compile(rf"{QUOTED}|(?<![\w.])(?:{'|'.join(SHORT_METRICS)})\b")

_JOINING = ("and", "or", "in", "is", "like", "ilike", "between", "+", "-", "*", "/", "||")
_SIGNS = tuple("<>=!\u2264\u2265\u2260")
_UNITS = {unit.lower() for unit in UNITS}


def parts_of(term: str) -> list[str]:
    """Split a term at the spaces that stand inside no comparison. Such a space means AND."""
    parts: list[str] = []
    pieces = pieces_of(term)
    words = ["", *map(str.lower, pieces), ""]
    for previous, piece, following in zip(words, pieces, words[2:], strict=False):
        word = piece.lower()
        is_continued = previous.endswith((*_SIGNS, ":", ",")) or previous in (*_JOINING, "not", "under")
        is_unit = word in _UNITS and previous[-1:].isdigit()
        is_joining = (following if word == "not" else word) in _JOINING  # as in `seed NOT IN (1, 2)`
        if parts and (is_continued or is_unit or is_joining or word.startswith(_SIGNS)):
            parts[-1] += f" {piece}"
        else:
            parts.append(piece)
    return parts


def word_results(word: str, entries: Sequence[Entry]) -> Results:
    """Whether each run has a word in its id, its names, its tags, its note or its given values, or as its result."""
    wanted, results = word.strip('"').lower(), {}
    for entry in entries:
        texts = (entry.folder, entry.run, entry.experiment, entry.variant or "", entry.group, entry.note, *entry.tags)
        is_in_texts = wanted in " ".join((*texts, *map(str, entry.params.values()))).lower()
        results[entry.folder] = is_in_texts or wanted in results_of(entry)
    return results


def field_results(name: str, value: str, entries: Sequence[Entry]) -> Results:
    """Whether each run has this value of a field, in any capitals. Raises BadRequest if no run can have it."""
    wanted = unquoted(value).lower()
    if name == "seed" and not wanted.removeprefix("-").isdecimal():
        raise BadRequest(f"seed is never {wanted!r}; write a whole number")
    if possible := {"result": RESULTS, "fabric": FABRIC_TABLE}.get(name):
        _require_one_of(name, wanted, possible)
    return {entry.folder: wanted in map(str.lower, FIELDS[name](entry)) for entry in entries}


def named_results(term: str, entries: Sequence[Entry]) -> Results | None:
    """The results of `variant=raft` or `linearizable!=failed`; None for any other term. Raises BadRequest."""
    comparison = COMPARISON.fullmatch(term)
    if not comparison or comparison["sign"] not in (":", "=", "==", "!=", "<>"):
        return None
    name, value = comparison["name"], comparison["value"]
    results: Results
    if name in FIELDS and re.fullmatch(f"{QUOTED}|{_BARE}", value):
        results = field_results(name, value, [entry for entry in entries if name != "variant" or entry.variant])
    elif checked := [entry for entry in entries if name in entry.verdicts]:
        verdict = VERDICTS[_require_one_of(name, unquoted(value).lower(), VERDICTS)]
        results = {entry.folder: entry.verdicts[name] == verdict for entry in checked}
    else:
        return None
    is_negated = comparison["sign"] in ("!=", "<>")
    return {folder: result != is_negated for folder, result in results.items()}


def _require_one_of(name: str, value: str, words: Collection[str]) -> str:
    """Refuse a word that no run can have: an empty list would say that nothing failed."""
    if value not in words:
        listed = ", ".join(f'"{word}"' if " " in word else word for word in words)
        raise BadRequest(f"{name} is never {value!r}; write one of {listed}")
    return value


def with_whole_metrics(term: str) -> str:
    """A term with `latency_p99_ms` for `p99`."""
    return SHORT_METRIC.sub(lambda found: SHORT_METRICS.get(found[0], found[0]), term)


def with_whole_path(term: str, settings: Iterable[Collection[str]]) -> str:
    """A comparison with `cluster.nodes` for `nodes`, and `=` for a colon; any other term as it is.

    The end of a path means the shortest path that ends in it. That must be the same one in all runs that have any.

    Args:
        settings: the paths of each run.

    Raises: BadRequest if it is not.
    """
    comparison = COMPARISON.fullmatch(term)
    if not comparison:
        return term
    name, sign, value = comparison.groups()
    paths = sorted({path for of_run in settings for path in paths_ending_in(name, of_run)})
    if name in paths:
        paths = [name]
    if len(paths) > 1:
        raise BadRequest(f"{name} is ambiguous; write one of {', '.join(paths)}")
    if not paths or (paths == [name] and sign != ":"):
        return term
    return f"{paths[0]} {'=' if sign == ':' else sign} {value}"


def no_such_word(word: str, entries: Sequence[Entry]) -> str:
    """The error for a word that no run has, which is more likely a mistake than a search."""
    names = {name for entry in entries for name in (entry.experiment, entry.variant, *entry.tags) if name}
    return f"no run has {word} in its id, names, tags or note; {did_you_mean(word, sorted(names))}"
