"""Builds the anomaly of a failed check from its first violation and the run's history."""

import textwrap
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.history import Operation
from splitbrain.actors.programs.lines import ProgramFailed
from splitbrain.actors.real.events import ProcessExited
from splitbrain.cluster.processes.stack_traces import fatal_exception
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.final_state.replacements import shown_by, value_of
from splitbrain.experiments.measure.checkers.linearizable.single import APART
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import Violation, located
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import HELD, LongHistory
from splitbrain.experiments.results.anomalies.anomaly import WIDTH
from splitbrain.experiments.results.anomalies.anomaly_titles import SESSIONS, TOPICS, anomaly_words, key_name, title
from splitbrain.experiments.results.anomalies.operation_words import LISTED, READS, in_words
from splitbrain.experiments.results.anomalies.wrong_reads import (
    ADDITIONS,
    ASSIGNMENTS,
    WrongRead,
    written,
    wrong_read,
    wrong_type,
)
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.summary import Anomaly, AnomalyStep
from splitbrain.experiments.text.printable import one_line

LONGEST_TITLE = 2 * WIDTH
OF_READS = ("linearizable", "staleness")  # checks whose violations name a read, but not what is wrong with it
PLAIN_MODELS = ("kv", "register", "cas-register", "linearizable-set")  # those that `wrong_read` understands
OF_CLIENTS = ("causal", "pram", "sequential")  # checks for which it matters which client ran an operation
PROPERTIES = {"linearizable": "linearizability", "election-safety": "election safety", "writes-kept": "lost-write"}
"""The property of a check's violations, if its verdict lists none. For any other check it is the check's name."""


def anomaly_of(check: str, verdict: Verdict, run: Recording) -> Anomaly:
    """The anomaly of a failed check. The violations of a user's check get no other words than their own."""
    violation = verdict.violations[0] if verdict.violations else Violation()
    checker, text = split_check_name(check)[0], violation.text or verdict.reason
    operations = _operations(violation, run.history)
    is_built_in = checker in CHECKERS and checker not in run.own.checks and checker != "invariants"
    words = anomaly_words(violation) if is_built_in else ""
    topic = TOPICS.get(violation.property, "") if is_built_in else ""
    if checker == "servers-up" and (exception := _exception(violation, run)):  # a screen may cut the detail
        return in_checkers_words(check, text, f"{topic}, after {exception}" if topic else exception)
    if not operations:
        steps = _elections(violation, run) if words else ()
        return Anomaly(title(check, words), steps) if steps else in_checkers_words(check, text, words or topic)
    return _of_operations(check, replace(violation, text=text), operations, run, words=words, topic=topic)


def _of_operations(
    check: str, violation: Violation, operations: list[Operation], run: Recording, *, words: str, topic: str
) -> Anomaly:
    """The anomaly of a violation that names operations. If the last is a wrong read, that gives more exact words."""
    checker, last, elements = split_check_name(check)[0], operations[-1], violation.values
    key = violation.keys[0] if last.function == "txn" and len(violation.keys) == 1 else last.key
    is_explainable = checker in OF_READS and run.models.get(last.workload, "kv") in (*PLAIN_MODELS, *APART)
    on_key = _on_key(key, last, run) if is_explainable or (words and last.function != "txn") else []
    has_all_on_key = len(on_key) < HELD  # else the write that explains a read may be missing
    if is_explainable and has_all_on_key:
        for read in _accesses(last, key):
            if wrong := wrong_read(read, [other for other in on_key if other != read], 2 * run.clock_bound_ns):
                words, operations, elements = _read_words(read, key, wrong), [*wrong.causes, read], wrong.elements
                break
    last = operations[-1]
    if has_all_on_key and (wrong := wrong_type(last, on_key, elements)):
        words, operations, elements = _read_words(last, key, wrong), [*wrong.causes, last], wrong.elements
    if words and last.function != "txn":
        operations = [*_writes_read(operations, on_key, elements), *operations]
    by_client = violation.property in SESSIONS or checker in OF_CLIENTS
    steps = _steps(operations, run, replace(violation, values=elements), by_client=by_client)
    if words:
        return Anomaly(title(check, words), steps)
    return replace(in_checkers_words(check, violation.text, topic), steps=steps)


def _read_words(read: Operation, key: str, wrong: WrongRead) -> str:
    subject = "a read" if read.function == "read" else "a compare-and-set"
    return f"{subject} of {key_name(key)} {wrong.words}" if key else f"{subject} {wrong.words}"


def in_checkers_words(check: str, text: str, topic: str = "") -> Anomaly:
    """An anomaly without steps, titled by the checker's sentence; if that is long, by `topic` or by its start."""
    text = one_line(" ".join(text.split()))
    if len(title(check, text)) <= (WIDTH if topic else LONGEST_TITLE):
        return Anomaly(title(check, text))
    return Anomaly(title(check, topic or textwrap.shorten(text, WIDTH // 2, placeholder=" ...")), detail=text)


def anomaly_in_record(check: str, verdict: Verdict, stored: StoredRun) -> Anomaly:
    """The anomaly of a check whose run stored none. Raises StoreError if the record can't be read."""
    from splitbrain.experiments.results.anomalies.contradictions import violations_of  # lazy: these two load DuckDB
    from splitbrain.experiments.results.store.source import opened

    with opened(stored) as source:
        cases = violations_of(source, check, verdict)[:1]
        if cases and not verdict.violations:
            checker = split_check_name(check)[0]
            cases = [replace(cases[0], property=PROPERTIES.get(checker, checker))]
        run = source.recording
        if not run.history and cases and cases[0].operations:
            run = replace(run, history=[operation for _, operation in source.placed("true")])
        return anomaly_of(check, replace(verdict, violations=tuple(cases)), run)


def _exception(violation: Violation, run: Recording) -> str:
    """The exception that a server or a program has logged before this failure; "" if there is none."""
    for seen in of_kinds(run.events, ProcessExited, ProgramFailed):
        if seen.time_ns == violation.time_ns and run.topology.name(seen.node) in violation.nodes:
            match seen.event:
                case ProcessExited(log=log) | ProgramFailed(last_errors=log):
                    lines = log.splitlines()
                    for raised in fatal_exception(lines)[:1]:
                        return textwrap.shorten(one_line(lines[raised.line]), WIDTH, placeholder=" ...")
    return ""


def _operations(violation: Violation, history: Sequence[Operation]) -> list[Operation]:
    """The operations of a violation; none if the one that shows it is a call between services."""
    times_ns = [reference.invoke_ns for reference in violation.operations]
    if not times_ns:
        return []
    placed: Iterable[tuple[int, Operation]] = enumerate(history)
    if isinstance(history, LongHistory):
        placed = history.placed("list_contains(?, invoke_ns)", times_ns)
    candidates = {index: operation for index, operation in placed if operation.invoke_ns in times_ns}
    indexes = located(violation.operations, candidates.items())
    return [candidates[index] for index in indexes.values()] if violation.operations[-1] in indexes else []


def _on_key(key: str, last: Operation, run: Recording) -> list[Operation]:
    """The accesses to a key of an operation's service that may have begun before it ended; the last HELD."""
    history, service_of = run.history, run.topology.service_of
    until_ns = (last.ended_ns or last.return_ns or last.invoke_ns) + 2 * run.clock_bound_ns
    if isinstance(history, LongHistory):
        history = history.only("(key = ? OR function = 'txn') AND invoke_ns <= ?", key, until_ns)
    accesses = (access for other in history if other.invoke_ns <= until_ns for access in _accesses(other, key))
    return list(deque((access for access in accesses if service_of(access.node) == service_of(last.node)), HELD))


def _accesses(operation: Operation, key: str) -> Iterator[Operation]:
    """An operation, if it is on a key; of a transaction, each step on that key as an operation of its own."""
    if operation.function != "txn":
        yield from [operation] if operation.key == key else []
        return
    steps = operation.result if operation.outcome == "ok" and operation.result else operation.value
    if not isinstance(steps, tuple):
        return
    for step in steps:
        match step:
            case "r", its_key, result if str(its_key) == key:
                yield replace(operation, function="read", key=key, value=None, result=result)
            case "w" | "append" as function, its_key, value if str(its_key) == key:
                yield replace(operation, function="write" if function == "w" else function, key=key, value=value)


def _writes_read(shown: Sequence[Operation], on_key: Sequence[Operation], elements: Sequence[Any]) -> list[Operation]:
    """The writes of the values that the shown reads returned, where one write alone can have been the source."""
    reads = [read for read in shown if read.function in READS and read.outcome == "ok" and read.key == shown[-1].key]
    values = [*elements, *(value for read in reads for value in _values_read(read))]
    writes = [other for other in on_key if other.function in (*ASSIGNMENTS, *ADDITIONS, "put")]
    writes = [write for write in writes if write.outcome != "fail"]
    sources = ([write for write in writes if _value_written(write) == value] for value in values if value is not None)
    return [found[0] for found in sources if len(found) == 1]


def _values_read(read: Operation) -> tuple[Any, ...]:
    """The value of a register, or a few siblings. The elements of a set or a list explain nothing."""
    return shown_by(read)[:LISTED] if read.function == "get" and shown_by(read) else (read.result,)


def _value_written(write: Operation) -> Any:
    return value_of(write) if write.function == "put" and write.value else written(write)


def _steps(
    operations: Sequence[Operation], run: Recording, violation: Violation, *, by_client: bool
) -> tuple[AnomalyStep, ...]:
    """A step for each operation. The last is the wrong one, unless it is a write or one transaction of a cycle."""
    last, topology = operations[-1], run.topology
    distinct = {(operation.invoke_ns, operation.process, operation.function): operation for operation in operations}
    has_culprit = last.function in (*READS, "cas") or len(distinct) == 1
    has_keys = len({operation.key for operation in operations}) > 1
    steps = []
    for _, operation in sorted(distinct.items()):
        action = in_words(operation, keys=violation.keys, elements=violation.values[:LISTED])
        action = f"{one_line(key_name(operation.key))}: {action}" if has_keys and operation.key else action
        is_wrong = has_culprit and operation == last
        if is_wrong and operation.server is not None:
            action += f", from {topology.name(operation.server)}"
        place = topology.regions[operation.node] + (f", client {operation.process}" if by_client else "")
        steps.append(AnomalyStep(operation.invoke_ns, one_line(place), action, is_wrong))
    return tuple(steps)


def _elections(violation: Violation, run: Recording) -> tuple[AnomalyStep, ...]:
    """When each of a violation's servers became leader of its term."""
    steps: dict[str, AnomalyStep] = {}
    for observed in of_kinds(run.events, RoleChanged):
        event, name = observed.event, run.topology.name(observed.node)
        is_election = isinstance(event, RoleChanged) and event.role == "leader" and event.term in violation.terms
        if is_election and name in violation.nodes and name not in steps:
            region = one_line(run.topology.regions[observed.node])
            steps[name] = AnomalyStep(observed.time_ns, region, f"{name} became leader", is_wrong=bool(steps))
    return tuple(steps.values())
