"""Recovers violations from the sentences and evidence of a verdict that has none.

A user's checker may give such a verdict, and a stored run may have one. No other module parses a checker's sentences.
The patterns must match the sentences that runs have stored, so they don't follow changes of wording.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import OperationRef, Violation

Select = Callable[..., Sequence[tuple[int, Operation]]]
"""(SQL condition on a history, its parameters) -> (index, operation) for each matching operation."""

MS = 1_000_000  # ns


def properties_in(reason: str) -> list[str]:
    """The properties of a reason of the form "property: ...; property: ...", or the error's type in "Type: ..."."""
    return [part.partition(":")[0] for part in reason.split("; ")]


EXCUSE = re.compile(r"\. But |, but consumers|, too soon to tell")
"""Where the finding ends in the reason of a verdict that came too soon."""


def suspected_in(verdict: Verdict) -> Violation | None:
    """What an unknown verdict found in reads that came too soon; None if it is unknown for another reason."""
    if verdict.suspected is not None or "too soon to tell" not in verdict.reason:
        return verdict.suspected
    return Violation(text=EXCUSE.split(verdict.reason)[0])


def services_in(evidence: Mapping[str, Any]) -> list[str]:
    """The services that evidence names as `db`, `web, api` or `group 3 of db`."""
    return str(evidence.get("service", "")).rpartition(" of ")[2].split(", ")


NAMED = re.compile(r"\boperation (\d+) \(([a-z][\w-]*)[^()]*? by (?:process |[^\s/]+/)(\d+)(?:, (\d+\.\d+)-)?")
"""How checkers name an operation: "operation 17 (put by c1/4, 123.4-130.1 ms)", the time being optional."""
BY_PLACE = re.compile(r"\b([a-z][\w-]*) (\d+) of process (\d+)\b")  # "read 17 of process 4"
BY_TIME = re.compile(r"/(\d+) \(([a-z][\w-]*), (\d+\.\d)\.\.")  # "c1/4 (put, 123.4..130.1 ms)"


class Case(NamedTuple):
    """A violation as the evidence describes it, before its operations are looked up."""

    words: str
    places: tuple[int, ...] = ()  # indexes in the history
    stuck: int | None = None
    term: int | None = None
    nodes: tuple[str, ...] = ()  # the leaders of that term


def violations_in(verdict: Verdict, select: Select, *, resolved: int) -> list[Violation]:
    """A violation for each case in a verdict's evidence, or else one for its reason.

    Args:
        resolved: for how many cases the operations are looked up; the others get only their text.
    """
    cases = list(dict.fromkeys(_cases(verdict.evidence))) or [Case(verdict.reason)]
    return [
        _violation(case, select) if number < resolved else Violation(text=case.words)
        for number, case in enumerate(cases)
    ]


def _violation(case: Case, select: Select) -> Violation:
    if case.term is not None:
        return Violation(text=case.words, terms=(case.term,), nodes=case.nodes)
    indexes = case.places or tuple(_indexes_in(case.words, select))
    operations = dict(select("list_contains(?, place)", list(indexes)))
    if not operations or (case.places and _are_others(operations, case.words)):
        return Violation(text=case.words)
    last = case.stuck if case.stuck is not None and case.stuck in operations else max(operations)
    references = [OperationRef.of(index, operations[index]) for index in (*sorted(operations.keys() - {last}), last)]
    return Violation(text=case.words, operations=tuple(references))


def _cases(evidence: Any) -> Iterator[Case]:
    """Walk through evidence of any shape."""
    if isinstance(evidence, list | tuple):
        for item in evidence:
            if not isinstance(item, str):
                yield from _cases(item)
            elif _names_operations(item):
                yield Case(item)
    if not isinstance(evidence, Mapping):
        return
    words = str(evidence.get("what") or evidence.get("explanation") or "")
    window, operation, operations = (evidence.get(name) for name in ("window", "operation", "operations"))
    if isinstance(window, list) and isinstance(operation, Mapping):
        indexes = tuple(int(other["operation"]) for other in window if isinstance(other, Mapping))
        yield Case(words, indexes, int(operation["operation"]))
    elif isinstance(operation, int):
        yield Case(words, (operation,), operation)
    elif isinstance(operations, list) and all(isinstance(index, int) for index in operations):
        yield Case(words, tuple(operations))
    elif isinstance(evidence.get("term"), int) and "nodes" in evidence and len(evidence["nodes"]) > 1:
        yield Case(words, term=evidence["term"], nodes=tuple(map(str, evidence["nodes"])))
    elif "split" in evidence and isinstance(evidence["split"], Mapping):
        for term, nodes in evidence["split"].items():
            names = list(map(str, nodes))
            words = f"{' and '.join(names)} were {'all' if names[2:] else 'both'} elected in term {term}"
            yield Case(words, term=int(term), nodes=tuple(names))
    elif _names_operations(words):
        yield Case(words)
    else:
        for item in evidence.values():
            yield from _cases(item)


def _names_operations(words: str) -> bool:
    return any(form.search(words) for form in (NAMED, BY_PLACE, BY_TIME))


def _are_others(operations: Mapping[int, Operation], words: str) -> bool:
    """Whether these indexes in a sentence refer to another history, such as that of the calls between services."""
    named = ((int(index), int(process)) for index, _, process, _ in NAMED.findall(words))
    return any(index in operations and operations[index].process != process for index, process in named)


def _indexes_in(words: str, select: Select) -> Iterator[int]:
    """The indexes of the operations that a sentence names, if they are in the history."""
    named = NAMED.findall(words)
    by_index = [(function, index, process) for index, function, process, invoked_ms in named if not invoked_ms]
    by_time = [(process, function, invoked_ms) for _, function, process, invoked_ms in named if invoked_ms]
    for function, number, process in (*by_index, *BY_PLACE.findall(words)):
        for index, operation in select("place = ?", int(number)):
            if operation.function == function and operation.process == int(process):
                yield index
    for process, function, invoked_ms in (*by_time, *BY_TIME.findall(words)):
        near = "process = ? AND function = ? AND abs(invoke_ns - ?) <= ?"
        values = (int(process), function, round(float(invoked_ms) * MS), MS // 20 + 1)
        yield from (index for index, _ in select(near, *values))
