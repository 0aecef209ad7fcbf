"""The operations and leaders that contradict each other, found by looking up a verdict's violations in the record."""

from collections.abc import Collection, Mapping
from typing import NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import seen_by, value_of
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.verdict_text import services_in, violations_in
from splitbrain.experiments.measure.checkers.violation import Violation, located
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.anomalies.operation_words import in_words
from splitbrain.experiments.results.store.source import Source, once_per_source
from splitbrain.experiments.text.plurals import plural

EACH, ALL = 8, 24  # the most shown per checker, and in all
NEIGHBOURS = 6  # nearby operations on the same key


class Interval(NamedTuple):
    """A bar in the picture: an operation, or a time as leader. `to_ns` is None if it never ended."""

    owner: str
    text: str
    node: int
    from_ns: int
    to_ns: int | None
    mark: str  # "stuck": can't be explained; "named": conflicts with that one; "beside": only nearby


class Contradiction(NamedTuple):
    """A violation that a checker found, with the intervals that show it."""

    check: str
    about: str  # the key or the term that it is about; "" if it is about several
    words: str
    intervals: list[Interval]

    @property
    def named(self) -> list[Interval]:
        return [interval for interval in self.intervals if interval.mark != "beside"]

    @property
    def from_ns(self) -> int:
        return min(interval.from_ns for interval in self.named)

    @property
    def to_ns(self) -> int:
        return max(interval.from_ns if interval.to_ns is None else interval.to_ns for interval in self.named)

    @property
    def focus_ns(self) -> int:
        """The time to look at first: the start of the unexplained operation, else of the last named one."""
        stuck = [interval.from_ns for interval in self.named if interval.mark == "stuck"]
        return stuck[0] if stuck else max(interval.from_ns for interval in self.named)


@once_per_source
def contradictions(source: Source) -> tuple[list[Contradiction], int]:
    """The contradictions that invalid verdicts name, and the number of those that are not shown."""
    shown: list[Contradiction] = []
    left_out = 0
    verdicts = source.stored.summary.verdicts if source.stored.summary else {}
    for check, verdict in verdicts.items():
        if verdict.valid is not False:
            continue
        services = _services(source, check, verdict)
        judged = _as_judged(source, check, services)
        violations = violations_of(source, check, verdict)
        left_out += max(0, len(violations) - EACH)
        for violation in violations[:EACH]:
            if violation.terms and len(violation.nodes) > 1:
                about = f"{plural('term', len(violation.terms))} {' and '.join(map(str, violation.terms))}"
                intervals = [bar for term in violation.terms for bar in _leaders(source, term, services)]
            else:
                about, intervals = _operations(judged, violation)
            if intervals:
                shown.append(Contradiction(check, about, violation.text or verdict.reason, intervals))
    return shown[:ALL], left_out + max(0, len(shown) - ALL)


def violations_of(source: Source, check: str, verdict: Verdict) -> list[Violation]:
    """A verdict's violations. If it lists none, they are recovered from its evidence."""
    judged = _as_judged(source, check, _services(source, check, verdict))
    return list(verdict.violations) or violations_in(verdict, judged.placed, resolved=EACH)


def _services(source: Source, check: str, verdict: Verdict) -> set[str]:
    """The services that a verdict is about; all, if it names none."""
    services = set(source.recording.topology.services)
    named = verdict.violations[0].services if verdict.violations else services_in(verdict.evidence)
    return services.intersection([split_check_name(check)[1]]) or services.intersection(named) or services


def _as_judged(source: Source, check: str, services: Collection[str]) -> Source:
    """Restrict the source to these services' clients, with operations numbered as the checker numbered them.

    A checker numbers only the operations that it is given, unless it reads a long history from its file.
    """
    run, checker = source.recording, CHECKERS.get(split_check_name(check)[0])
    clients = [node for node in run.topology.clients if run.topology.service_of(node) in services]
    if len(clients) == len(run.topology.clients):
        return source
    from_file = isinstance(run.history, LongHistory) and checker is not None and not checker.bytes_an_operation
    return source.of_clients(clients, numbered_anew=not from_file)


def _leaders(source: Source, term: int, services: Collection[str]) -> list[Interval]:
    """The servers that believed they led in a term, each with the time for which it did."""
    run = source.recording
    name, service_of = run.topology.name, run.topology.service_of
    return [
        Interval(name(belief.node), f"leads in term {term}", belief.node, belief.start_ns, belief.end_ns, "stuck")
        for belief in beliefs(run.events, run.end_ns)
        if belief.term == term and service_of(belief.node) in services
    ]


def _operations(source: Source, violation: Violation) -> tuple[str, list[Interval]]:
    """A violation's key, and its operations with their neighbours on the same keys, in order of their start."""
    references = (*violation.window, *violation.operations)
    times_ns = [reference.invoke_ns for reference in references]
    candidates = dict(source.placed("list_contains(?, invoke_ns)", times_ns)) if references else {}
    rows_by_reference = located(references, candidates.items())  # the history lacks the calls between services
    if not rows_by_reference:
        return "", []
    named = {index: candidates[index] for index in rows_by_reference.values()}
    numbers = {index: reference.index for reference, index in rows_by_reference.items()}  # as in the violation's text
    stuck = rows_by_reference.get(references[-1], max(named))
    named |= _replacing_write(source, named, stuck)
    rows = [*named.items(), *_neighbours(source, named, stuck)]
    rows.sort(key=lambda row: (row[1].invoke_ns, row[0]))
    keys = {operation.key for operation in named.values()}
    about = keys.pop() if len(keys) == 1 else ""
    return about, [
        _interval(source, numbers.get(index, index), operation, _mark(index, stuck, named)) for index, operation in rows
    ]


def _replacing_write(source: Source, named: Mapping[int, Operation], stuck: int) -> dict[int, Operation]:
    """The write that replaced a lost one: the first put from then on that had not read it."""
    puts = (operation for index, operation in named.items() if operation.function == "put" and index != stuck)
    lost = next(puts, None)
    if lost is None or named[stuck].function != "get":
        return {}
    condition = "key = ? AND function = 'put' AND outcome <> 'fail' AND coalesce(ended_ns, invoke_ns) >= ?"
    later = source.placed(condition, lost.key, lost.invoke_ns)
    others = [(index, put) for index, put in later if value_of(lost) not in (value_of(put), *seen_by(put))]
    return dict(sorted(others, key=lambda row: row[1].invoke_ns)[:1])


def _mark(index: int, stuck: int, named: Mapping[int, Operation]) -> str:
    return "stuck" if index == stuck else "named" if index in named else "beside"


def _neighbours(source: Source, named: Mapping[int, Operation], stuck: int) -> list[tuple[int, Operation]]:
    """Concurrent operations on the same keys that may have written or did read a value. Failed ones are excluded."""
    keys = sorted({operation.key for operation in named.values()})
    begin_ns = min(operation.invoke_ns for operation in named.values())
    end_ns = max(operation.ended_ns or operation.invoke_ns for operation in named.values())
    near = f"arg_min(place, abs(invoke_ns - {named[stuck].invoke_ns}), {NEIGHBOURS})"
    condition = (
        f"list_contains((SELECT {near} FROM history WHERE list_contains(?, key) AND invoke_ns <= ? "
        "AND coalesce(ended_ns, invoke_ns) >= ? AND NOT list_contains(?, place) AND outcome <> 'fail' "
        "AND (outcome = 'ok' OR value <> 'null')), place)"
    )
    return source.placed(condition, keys, end_ns, begin_ns, list(named))


def _interval(source: Source, index: int, operation: Operation, mark: str) -> Interval:
    label = "" if mark == "beside" else f"operation {index} ({operation.function}): "
    owner = f"{source.recording.topology.name(operation.node)} · process {operation.process}"
    return Interval(owner, label + in_words(operation), operation.node, operation.invoke_ns, operation.return_ns, mark)
