"""The short terms of the table's filter: words and comparisons, all of which must hold.

raft -tag:old result:ok linearizable=passed nodes>=5 fsync=2ms latency_p99_ms<1.5s availability>=99%
"""

import operator
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from typing import Any, TypeAlias

from splitbrain.experiments.define.spec.amounts import amount_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics import METRICS, metric_definition
from splitbrain.experiments.results.overview.check_results import FAILED, PASSED, UNKNOWN, result_word
from splitbrain.experiments.results.store.condition_terms import SHORT_METRICS
from splitbrain.experiments.results.store.expectation_terms import ExpectationJudge
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.limit_terms import limit_in
from splitbrain.experiments.results.store.listed_plans import paths_ending_in
from splitbrain.experiments.results.store.setting_terms import ORDERS, ImpossibleValue, Settings, compare_setting
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.tools.ui.results import RESULTS, result_of
from splitbrain.experiments.tools.ui.run_settings import distinct, settings_of
from splitbrain.experiments.tools.ui.served import store

Test: TypeAlias = Callable[[Entry], bool]
Texts: TypeAlias = Callable[[Entry], Iterable[str]]

TERM = re.compile(r'(-?)(?:([\w.\[\]-]{1,200})\s*(<=|>=|!=|==|[<>=:])\s*)?("[^"]*"?|\S+|$)')
ALIASES = {**SHORT_METRICS, "answered": "availability", "throughput": "throughput_ops_s"}
VERDICTS = {PASSED: PASSED, FAILED: FAILED, UNKNOWN: UNKNOWN, "valid": PASSED, "invalid": FAILED}
FIELDS: dict[str, Texts] = {
    "experiment": lambda entry: [entry.experiment],
    "variant": lambda entry: [entry.variant or ""],
    "result": lambda entry: [result, "not ok"] if (result := result_of(entry)) == "unknown" else [result],
    "tag": lambda entry: entry.tags,
    "group": lambda entry: [entry.group],
    "fabric": lambda entry: [entry.fabric],
    "seed": lambda entry: [str(entry.seed)],
}


def short_matches(entries: Sequence[Entry], text: str) -> set[str]:
    """The folders of the runs that pass some short terms. Raises BadRequest."""
    kept = list(entries)
    for minus, name, sign, quoted in TERM.findall(text):
        value = quoted.strip('"')
        if value and (name or value.lower() != "and"):  # a comparison without a value is still being typed
            test = _comparison(entries, name, sign, value) if name else _word(value.lower())
            wanted = bool(minus) == (sign == "!=")
            kept = [entry for entry in kept if test(entry) == wanted]
    return {entry.folder for entry in kept}


def _word(word: str) -> Test:
    def test(entry: Entry) -> bool:
        texts = (entry.folder, entry.run, entry.experiment, entry.variant or "", entry.group, entry.note, *entry.tags)
        return word in " ".join((*texts, *map(str, entry.params.values()))).lower() or word == result_of(entry)

    return test


def _comparison(entries: Sequence[Entry], name: str, sign: str, value: str) -> Test:
    """The test of a field, a metric, a check or a setting. Raises BadRequest."""
    compare: Callable[[Any, Any], bool] = ORDERS.get(sign, operator.eq)
    metric = name if any(name in entry.metrics for entry in entries) else ALIASES.get(name, name)
    if name in FIELDS:
        texts = FIELDS[name]
        if name == "result":
            value = _one_of(name, value, RESULTS)
    elif metric in METRICS or any(metric in entry.metrics for entry in entries):
        limit = _limit(metric, value)
        if any(entry.metrics.get("failed") for entry in entries) and (term := limit_in(f"{metric} {sign} {limit}")):
            results = term.results(ExpectationJudge(store(), entries))
            return lambda entry: results[entry.folder] is True
        return lambda entry: metric in entry.metrics and compare(entry.metrics[metric], limit)
    elif any(name in entry.verdicts for entry in entries):
        texts = partial(_check_results, name)
        value = VERDICTS[_one_of(name, value, VERDICTS)]
    else:
        settings = {entry.folder: settings_of(entry) for entry in distinct(entries)}
        paths = _paths_named(name, settings, entries)
        texts = partial(_setting_values, paths)
        if not any(value.lower() in map(str.lower, texts(entry)) for entry in distinct(entries)):  # capitals aside
            _check_possible(paths[0], "=" if sign == ":" else sign, value, settings)

    wanted = amount_of(value)
    if compare is operator.eq and (wanted is None or name in FIELDS):
        return lambda entry: value.lower() in map(str.lower, texts(entry))
    if wanted is None:
        raise BadRequest(f"{name}: {value!r} is not an amount, such as 3, 20ms or 100/s")

    def holds(text: str) -> bool:
        amount = amount_of(text)
        if amount and wanted[1] and amount[0] != wanted[0]:
            raise BadRequest(f"{name} has values such as {text}; write {value} in such a unit")
        return amount is not None and compare(amount[1], wanted[1])

    return lambda entry: any(map(holds, texts(entry)))


def _check_possible(path: str, sign: str, value: str, settings: Settings) -> None:
    """Raise BadRequest if a setting can't have a value."""
    try:
        compare_setting(path, sign, value, settings)
    except ImpossibleValue as error:
        raise BadRequest(f"{path}: {error}") from error
    except BadRequest:
        pass  # `--where` would refuse it, but a short term has its own rules


def _one_of(name: str, value: str, words: Collection[str]) -> str:
    """Refuse a word that no run can have: an empty table would say that nothing failed."""
    if value.lower() not in words:
        listed = ", ".join(f'"{word}"' if " " in word else word for word in words)
        raise BadRequest(f"{name} is never {value!r}; write one of {listed}")
    return value.lower()


def _limit(metric: str, text: str) -> float:
    """An amount in the metric's own unit, which a bare number has already."""
    reference = expect.Reference(None, metric, "")
    try:
        number = expect.quantity(text)
    except ValueError as error:
        raise BadRequest(f"{metric}: {text!r} is not an amount, such as 3, 20ms or 99%") from error
    if number.unit and number.dimension != reference.dimension:
        raise BadRequest(f"{metric} is not measured in {number.unit}")
    if not number.unit and number.value > 1 and metric_definition(metric).unit == "share":
        raise BadRequest(f"{metric} is a share; write {text}%")
    return number.value / reference.in_base_units(1) if number.unit else number.value


def _check_results(name: str, entry: Entry) -> list[str]:
    return [result_word(entry.verdicts[name])] if name in entry.verdicts else []


def _setting_values(paths: Sequence[str], entry: Entry) -> list[str]:
    return [settings_of(entry).get(path, "") for path in paths]


def _paths_named(name: str, settings: Settings, entries: Sequence[Entry]) -> list[str]:
    """The paths of the settings that end in a name. Raises BadRequest if there is none."""
    known = [path for of_run in settings.values() for path in of_run]
    if paths := paths_ending_in(name, known):
        return paths
    names = {*FIELDS, *(path.rpartition(".")[2] for path in known), *(known if "." in name else ())}
    names.update(*(entry.metrics | entry.verdicts for entry in distinct(entries)))
    raise BadRequest(f"No run has a metric, check or setting {name!r}; {did_you_mean(name, sorted(names))}")
