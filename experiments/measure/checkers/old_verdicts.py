"""Recovers violations from the sentences and evidence of a verdict that has none.

Such verdicts come from runs of releases up to 0.9 and from users' checkers. No other module parses a checker's
sentences. The patterns describe what those releases wrote, so they don't follow changes of wording.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import OperationRef, Violation

Select = Callable[..., Sequence[tuple[int, Operation]]]
"""(SQL condition on a history, its parameters) -> (index, operation) for each matching operation."""

MS = 1_000_000  # ns

INDEX = re.compile(r"\bindex (\d+)")
KEY = re.compile(r"^(\S+): |\bkey (\S+?)[,;: ]|\b(?:of|to) (\S+?)(?=,| by\b| is\b| any\b)")
PROCESS = re.compile(r"\bprocess (\d+)|\bc\d+/(\d+)\b")
TERM = re.compile(r"\b(?:leader of|elected in|led in|replaced by \S+ in) term (\d+)")
COMMAND = re.compile(r"\bcommand (\d+)/(\d+)")
PLACE = re.compile(r"\boperation (\d+) \([^()]*? by (?:process |[^\s/]+/)(\d+)\b(?!\), never)")
"""An operation and its process, but not the enqueue of a lost value: a story must not end there."""
MESSAGE = re.compile(r"\bmessage (\d+)")
ELECTION = re.compile(r"\belect|\bvot(?:e|es|ed)\b|Vote\(|\bbecame leader\b")
VOTE_TERM = re.compile(r"Vote\(term=(\d+)")  # of the message whose handler violated an invariant
TRANSACTION = re.compile(r"\btxn (\d+)")
SPAN = re.compile(r"\b(\d+\.\d+)(?:-|\.\.)[\d.]* (m?s)\b")  # an operation's interval; captures its start


class Mentions(NamedTuple):
    """Everything that a reason mentions."""

    indices: frozenset[int]  # of entries
    terms: frozenset[int]  # terms whose leaders are mentioned
    keys: frozenset[str]  # may include words that are not keys
    processes: frozenset[int]
    commands: frozenset[tuple[int, int]]  # (process, serial)
    starts_ns: tuple[tuple[int, int], ...]  # (start of an operation, largest rounding error)
    places: frozenset[tuple[int, int]] = frozenset()  # (an operation's index in the history, its process)
    transactions: frozenset[int] = frozenset()  # their indexes in the history
    message: int | None = None  # the first message that it mentions
    elections: frozenset[int] | None = None  # terms of elections; None if the reason is not about elections

    def names(self, operation: Operation, serial: int, place: int | None = None) -> bool:
        """Whether the reason mentions this operation.

        Args:
            serial: its number within its process, from 1.
            place: its index in the history, from 0.
        """
        if (operation.process, serial) in self.commands or (place, operation.process) in self.places:
            return True
        if operation.function == "txn" and place in self.transactions:
            return True
        began_then = any(abs(operation.invoke_ns - time_ns) <= off_ns for time_ns, off_ns in self.starts_ns)
        return began_then and operation.process in self.processes


def mentions(reason: str) -> Mentions:
    """Parse a checker's reason."""
    commands = frozenset((int(process), int(serial)) for process, serial in COMMAND.findall(reason))
    processes = {int(process or other) for process, other in PROCESS.findall(reason)}
    terms, message = frozenset(map(int, TERM.findall(reason))), MESSAGE.search(reason)
    return Mentions(
        indices=frozenset(map(int, INDEX.findall(reason))),
        terms=terms,
        keys=frozenset(key for groups in KEY.findall(reason) for key in groups if key),
        processes=frozenset(processes | {process for process, _ in commands}),
        commands=commands,
        starts_ns=tuple(_start(began, 1e6 if unit == "ms" else 1e9) for began, unit in SPAN.findall(reason)),
        places=frozenset((int(index), int(process)) for index, process in PLACE.findall(reason)),
        transactions=frozenset(map(int, TRANSACTION.findall(reason))),
        message=int(message[1]) if message else None,
        elections=terms.union(map(int, VOTE_TERM.findall(reason))) if ELECTION.search(reason) else None,
    )


def _start(began: str, unit_ns: float) -> tuple[int, int]:
    return round(float(began) * unit_ns), round(0.51 * unit_ns / 10 ** len(began.partition(".")[2]))


def violation_in(reason: str, history: Sequence[Operation]) -> Violation:
    """All that a reason mentions, as one violation."""
    named, serials, indexes = mentions(reason), Counter[int](), []
    for index, operation in enumerate(history):
        serials[operation.process] += 1
        if named.names(operation, serials[operation.process], index):
            indexes.append(index)
    return Violation.of(
        history,
        *indexes,
        text=reason,
        keys=sorted(named.keys),
        values=() if named.message is None else (named.message,),
        terms=sorted(named.terms.union(named.elections or ())),
        log_indexes=sorted(named.indices),
    )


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
BY_PLACE = re.compile(r"\b([a-z][\w-]*) (\d+) of process (\d+)\b")  # in older stored runs: "read 17 of process 4"
BY_TIME = re.compile(r"/(\d+) \(([a-z][\w-]*), (\d+\.\d)\.\.")  # in older stored runs: "c1/4 (put, 123.4..130.1 ms)"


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
