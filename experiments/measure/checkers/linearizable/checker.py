"""The linearizability checker: splits a history by key, decides each key, and explains what can't be ordered."""

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.checkers.columns import FAIL, OK, Columns, Ints, columns_of
from splitbrain.experiments.measure.checkers.linearizable.explanation import (
    Naming,
    explain,
    facts_of,
    failed_writer,
    window,
)
from splitbrain.experiments.measure.checkers.linearizable.judging import judge_objects
from splitbrain.experiments.measure.checkers.linearizable.models import (
    BadOperation,
    KeyValue,
    Model,
    UnknownFunction,
    model_named,
)
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import READS
from splitbrain.experiments.measure.checkers.linearizable.objects import (
    IndexedOperation,
    ObjectHistory,
    in_model_terms,
    key_alone,
    object_history,
    rows_by_key,
)
from splitbrain.experiments.measure.checkers.linearizable.prefix import (
    shortest_failing_prefix,
    shortest_prefix_that_clashes,
)
from splitbrain.experiments.measure.checkers.linearizable.search import Limits, return_ns
from splitbrain.experiments.measure.checkers.linearizable.zones import Zones, zones
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import OperationRef, Violation

TIMEOUT_S = 60.0
CONFIGURATIONS = 2_000_000  # the most search states held for one key; about 250 bytes each
ANOMALIES_LISTED = 10
EXPLAINING_S = 10.0  # time limit for finding a key's shortest failing prefix, if the check has that much left
SOON_S = 0.1  # the least time for that, even after the deadline
SEARCH = "Wing-Gong search with Lowe's memoisation, just in time, key by key"
ZONES = "zones of unique writes (Gibbons and Korach)"
NOTHING_TESTED = "no operation has a response that depends on the state, as a read has, so nothing was tested"


class Anomaly(NamedTuple):
    """A key that is not linearizable. `facts` is its machine-readable evidence, including an `explanation`."""

    key: str
    found_ns: int  # when the violating operation returned
    facts: dict[str, Any]
    violation: Violation = Violation()


def linearizable(
    history: Sequence[Operation],
    *,
    model: str | Model = "kv",
    timeout_s: float = TIMEOUT_S,
    clock_bound_ns: int = 0,
    configurations: int = CONFIGURATIONS,
    name: Callable[[NodeId], str] | None = None,
    called: str | None = None,
    numbers: Sequence[int] | None = None,
) -> Verdict:
    """Whether all operations can be put in an order that respects real time and that the model allows.

    Linearizability (Herlihy and Wing, TOPLAS 12(3), 1990) is local: the history is linearizable iff that of each key
    is. Operations of one process are ordered; others only if one's interval ended before the other's began, each
    widened by the clock bound on both sides. An info may take effect at any later time or never; a fail is left out,
    unless it reveals the state (`answered` in `splitbrain.actors.errors`), which is checked against the model.

    Keys that are only read and written, each value once, are decided by their zones in O(n log n); others by search.

    Sound: an invalid history has no such order under any clocks within the bound. Complete if the bound is 0: a valid
    history has an order. With a larger bound, differences within it are accepted. A limit that is reached gives
    unknown.

    Args:
        history: operations in order of invocation.
        model: a name in MODELS, `path/to/file.py:ClassName`, or a model.
        timeout_s: for all keys together; time that one key does not use goes to the others.
        clock_bound_ns: how far a host's clock may be off the common time.
        configurations: how many the search may hold at once, which bounds its memory.
        name: client node -> its name in explanations.
        called: the model's name in explanations, if it has none of its own.
        numbers: each operation's number in explanations, if that is not its index.

    Returns: invalid with the operations that can't be ordered; unknown if a limit was met or nothing was read.
    Raises: ValueError if there is no such model, or it does not understand an operation.
    """
    rules = model_named(model) if isinstance(model, str) else model
    columns, deadline_s = columns_of(history), time.monotonic() + timeout_s
    check_functions(rules, columns, called or (model if isinstance(model, str) else type(rules).__name__))
    naming = Naming(name, columns.timed, numbers)
    part = judge_part(columns, rules, clock_bound_ns, Limits(deadline_s, configurations), naming)
    return verdict_of_parts([part], clock_bound_ns)


class Part(NamedTuple):
    """The result for some keys of a history."""

    checked: int  # operations
    tested: bool  # whether any result depends on the state
    zoned: int  # keys that zones decided
    searched: int
    configurations: int
    undecided: dict[str, str]  # key -> reason
    anomalies: list[Anomaly]
    windows: int = 0  # of keys that were judged a window at a time


def judge_part(columns: Columns, rules: Model, bound_ns: int, limits: Limits, naming: Naming) -> Part:
    """Check keys whose operations are all in `columns`."""
    explaining_s = min(EXPLAINING_S, max(SOON_S, limits.deadline_s - time.monotonic()))
    by_zones = zones_of(columns, rules, bound_ns)
    objects = searched(columns, rules, by_zones, bound_ns)
    if not (columns.outcome == OK).any() and not any(item.definite for item in objects):
        return Part(len(columns), False, len(by_zones.decided), len(objects), 0, {}, [])
    judged = judge_objects(objects, rules, limits)
    explaining = Limits(time.monotonic() + explaining_s, limits.configurations)
    broken = [item for item in judged if item.finding.linearizable is False]
    failing = [shortest_failing_prefix(item.history, rules, explaining, item.finding.furthest_ns) for item in broken]
    rows = dict(rows_by_key(columns, together=rules.together)) if broken or by_zones.clashes else {}
    clashing = (key_alone(columns, rows[columns.keys[clash.key]]) for clash in by_zones.clashes)
    failing += [shortest_prefix_that_clashes(item, 0, rules, bound_ns, explaining) for item in clashing]
    return Part(
        checked=len(columns),
        tested=bool(failing) or _is_observed(columns, rules, objects),
        zoned=len(by_zones.decided),
        searched=len(judged),
        configurations=sum(item.finding.configurations for item in judged),
        undecided={item.history.key: item.finding.reason for item in judged if item.finding.linearizable is None},
        anomalies=[
            anomaly_of(prefix, stuck, rules, naming, _failed(columns, rows[prefix.key], rules))
            for prefix, stuck in failing
        ],
    )


def _is_observed(history: Columns, model: Model, objects: Sequence[ObjectHistory]) -> bool:
    """Whether the model could have rejected any operation."""
    if isinstance(model, KeyValue):  # keys that zones decide are not among the objects
        reads = [code for code, function in enumerate(history.functions) if function in READS]
        if ((history.outcome == OK) & np.isin(history.function, reads)).any():
            return True
    return not all(model.is_blind(operation) for object_ in objects for operation in object_.definite)


def _failed(history: Columns, of_key: Ints, model: Model) -> Iterator[IndexedOperation]:
    """The failed operations among the rows of a key, as far as the model understands their values."""
    rows = of_key[history.outcome[of_key] == FAIL]
    for index, operation in zip(history.places(rows), history.take(rows), strict=True):
        with suppress(BadOperation):
            yield in_model_terms(operation, index, model)


def check_functions(model: Model, history: Columns, named: str) -> None:
    """Raises UnknownFunction for the first operation whose function the model does not know."""
    unknown = [code for code, function in enumerate(history.functions) if not model.known(function)]
    if unknown and len(rows := np.flatnonzero(np.isin(history.function, unknown))):
        check_function(model, history.functions[history.function[rows[0]]], int(rows[0]), named)


def check_function(model: Model, function: str, place: int, named: str) -> None:
    """Raises UnknownFunction if the model does not know `function`. `place` is the operation's history index."""
    if not model.known(function):
        known = ", ".join(model.functions)
        raise UnknownFunction(f"model {named} knows {known}, but no {function!r}", place=place)


def zones_of(history: Columns, model: Model, bound_ns: int) -> Zones:
    """Decide as many keys as possible by zones. Only key-value and register models qualify."""
    if not isinstance(model, KeyValue):
        return Zones(frozenset(), [], frozenset())
    return zones(history, initial=model.reads_at_first, bound_ns=bound_ns)


def searched(history: Columns, model: Model, by_zones: Zones, bound_ns: int) -> list[ObjectHistory]:
    """The objects that zones did not decide."""
    names = {history.keys[code] for code in by_zones.decided}
    objects = []
    for key, rows in rows_by_key(history, together=model.together):
        if model.together or key not in names:
            operations = zip(history.places(rows), history.take(rows), strict=True)
            objects.append(object_history(key, operations, model, bound_ns))
    return objects


def anomaly_of(
    prefix: ObjectHistory,
    stuck: IndexedOperation,
    model: Model,
    naming: Naming,
    failed: Iterable[IndexedOperation] = (),
) -> Anomaly:
    """Explain why `stuck` can't be ordered. `failed` holds the key's failed operations, which may be the cause."""
    from splitbrain.experiments.measure.checkers.picture import text_picture  # lazy: only for anomalies

    writer = failed_writer(prefix, stuck, failed, model) if isinstance(model, KeyValue) else None
    operations = window(prefix, stuck)
    if writer is not None and all(other.place != writer.place for other in operations):
        operations = sorted([*operations, writer], key=lambda other: other.invoke_ns)
    shown = [facts_of(operation, naming) for operation in operations]
    in_sentence: list[IndexedOperation] = []
    explanation = explain(prefix, stuck, naming._replace(in_sentence=in_sentence), model, writer)
    facts = {
        "key": prefix.key,
        "explanation": explanation,
        "operation": facts_of(stuck, naming),
        "window": shown,
        "picture": text_picture(shown, naming.number(stuck)),
    }
    named = {naming.number(other): other for other in (*in_sentence, stuck)}
    others = {naming.number(other): other for other in operations if naming.number(other) not in named}
    violation = Violation.of(
        named,
        *sorted(named),
        naming.number(stuck),
        property="linearizability",
        text=explanation,
        window=[OperationRef.of(index, other) for index, other in others.items()],
    )
    return Anomaly(prefix.key, return_ns(stuck), facts, violation)


def verdict_of_parts(parts: Sequence[Part], bound_ns: int) -> Verdict:
    """One verdict on all keys."""
    if not any(part.tested for part in parts):
        return Verdict(valid="unknown", checked=0, reason=NOTHING_TESTED)
    undecided = {key: why for part in parts for key, why in part.undecided.items()}
    anomalies = sorted((anomaly for part in parts for anomaly in part.anomalies), key=lambda anomaly: anomaly.found_ns)
    zoned, keys = sum(part.zoned for part in parts), sum(part.zoned + part.searched for part in parts)
    evidence: dict[str, Any] = {
        "keys": keys,
        "configurations": sum(part.configurations for part in parts),
        "clock_bound_ns": bound_ns,
    }
    reason = ""
    if undecided:
        evidence["undecided"] = undecided
        key, why = next(iter(undecided.items()))
        reason = f"{len(undecided)} of {keys} keys were not decided; {key}: {why}"
    if anomalies:
        evidence["invalid_keys"] = sorted(anomaly.key for anomaly in anomalies)
        evidence["anomalies"] = [anomaly.facts for anomaly in anomalies[:ANOMALIES_LISTED]]
        reason = evidence["anomalies"][0]["explanation"]
    widened = f"; intervals widened by {bound_ns / 1e6:g} ms on both sides" if bound_ns else ""
    windows = sum(part.windows for part in parts)
    in_windows = f", {windows:,} windows in turn" if windows else ""
    return Verdict(
        valid=False if anomalies else "unknown" if undecided else True,
        checked=sum(part.checked for part in parts),
        method=_method(zoned, keys - zoned) + in_windows + widened,
        reason=reason,
        evidence=evidence,
        violations=first_in_reason(anomaly.violation for anomaly in anomalies[:ANOMALIES_LISTED]),
    )


def _method(zoned: int, searched: int) -> str:
    """The name of the algorithm that ran. If both ran, each with its number of keys."""
    if zoned and searched:
        return f"{ZONES} on {zoned} keys, {SEARCH} on {searched}"
    return ZONES if zoned else SEARCH
