"""The operations that contradict each other, found by looking up a checker's evidence in the history.

Evidence comes in several shapes (`experiments/checkers/`): operations with a window around them, indexes into the
history, sentences that name operations, and terms with their leaders. All of them are handled here.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers import CHECKERS
from splitbrain.experiments.checkers.checker import parted
from splitbrain.experiments.checkers.final_state.write_anomalies import seen_by, value_of
from splitbrain.experiments.checkers.internal.election_safety import two_leaders
from splitbrain.experiments.recording.leadership import beliefs
from splitbrain.experiments.recording.long_history import LongHistory
from splitbrain.experiments.report.operation_words import in_words
from splitbrain.experiments.report.source import Source

EACH, ALL = 8, 24  # the most shown per checker, and in all
NEIGHBOURS = 6  # nearby operations on the same key
NAMED = re.compile(r"\boperation (\d+) \(([a-z][\w-]*)[^()]*? by (?:process |[^\s/]+/)(\d+)(?:, (\d+\.\d+)-)?")
"""How checkers name an operation: "operation 17 (put by c1/4, 123.4-130.1 ms)", the time being optional."""
BY_PLACE = re.compile(r"\b([a-z][\w-]*) (\d+) of process (\d+)\b")  # in older stored runs: "read 17 of process 4"
BY_TIME = re.compile(r"/(\d+) \(([a-z][\w-]*), (\d+\.\d)\.\.")  # in older stored runs: "c1/4 (put, 123.4..130.1 ms)"
MS = 1_000_000  # ns


class Interval(NamedTuple):
    """A bar: an operation or a leadership over time. Times in ns; `to_ns` is None if it never ended."""

    owner: str
    text: str
    node: int
    from_ns: int
    to_ns: int | None
    mark: str  # "stuck": can't be explained; "named": conflicts with that one; "beside": only nearby


class Contradiction(NamedTuple):
    """One thing that a checker found wrong."""

    check: str
    about: str  # the key or the term that it is about; "" if it is about several
    words: str
    intervals: list[Interval]

    @property
    def named(self) -> list[Interval]:
        return [one for one in self.intervals if one.mark != "beside"]

    @property
    def from_ns(self) -> int:
        return min(one.from_ns for one in self.named)

    @property
    def to_ns(self) -> int:
        return max(one.from_ns if one.to_ns is None else one.to_ns for one in self.named)

    @property
    def focus_ns(self) -> int:
        """The time to look at first: the start of the unexplained operation, else of the last named one."""
        stuck = [one.from_ns for one in self.named if one.mark == "stuck"]
        return stuck[0] if stuck else max(one.from_ns for one in self.named)


class Case(NamedTuple):
    """A contradiction as the evidence describes it, before its operations are looked up."""

    words: str
    places: tuple[int, ...] = ()  # in the history
    stuck: int | None = None
    term: int | None = None


def contradictions(source: Source) -> tuple[list[Contradiction], int]:
    """The contradictions that invalid verdicts name, and the number of those that are not shown."""
    found: list[Contradiction] = []
    left_out = 0
    verdicts = source.stored.summary.verdicts if source.stored.summary else {}
    for check, verdict in verdicts.items():
        if verdict.valid is not False:
            continue
        cases = list(dict.fromkeys(_cases(verdict.evidence))) or [Case(verdict.reason)]
        left_out += max(0, len(cases) - EACH)
        services = _services(source, check, verdict.evidence)
        for case in cases[:EACH]:
            if case.term is not None:
                about, intervals = f"term {case.term}", _leaders(source, case.term, services)
            else:
                about, intervals = _operations(_as_judged(source, check, services), case)
            if intervals:
                found.append(Contradiction(check, about, case.words or verdict.reason, intervals))
    return found[:ALL], left_out + max(0, len(found) - ALL)


def _services(source: Source, check: str, evidence: Mapping[str, Any]) -> set[str]:
    """The services that a verdict is about. Its evidence may name them: `db`, `web, api` or `group 3 of db`."""
    services = set(source.recording.topology.services)
    named = parted(check)[1] or str(evidence.get("service", "")).rpartition(" of ")[2]
    return services.intersection(named.split(", ")) or services


def _as_judged(source: Source, check: str, services: Collection[str]) -> Source:
    """The operations of these services' clients, with the numbers that the checker gave them.

    It counts those that it is given, unless it reads a long history from its file.
    """
    run, checker = source.recording, CHECKERS.get(parted(check)[0])
    clients = [node for node in run.topology.clients if run.topology.service_of(node) in services]
    if len(clients) == len(run.topology.clients):
        return source
    from_file = isinstance(run.history, LongHistory) and checker is not None and not checker.bytes_an_operation
    return source.of_clients(clients, numbered_anew=not from_file)


def _cases(evidence: Any) -> Iterator[Case]:
    """Walk through evidence of any shape."""
    if isinstance(evidence, list | tuple):
        for item in evidence:
            if isinstance(item, str):
                if _names_operations(item):
                    yield Case(item)
            else:
                yield from _cases(item)
    if not isinstance(evidence, Mapping):
        return
    words = str(evidence.get("what") or evidence.get("explanation") or "")
    window, one, several = (evidence.get(name) for name in ("window", "operation", "operations"))
    if isinstance(window, list) and isinstance(one, Mapping):
        places = tuple(int(other["operation"]) for other in window if isinstance(other, Mapping))
        yield Case(words, places, int(one["operation"]))
    elif isinstance(one, int):
        yield Case(words, (one,), one)
    elif isinstance(several, list) and all(isinstance(place, int) for place in several):
        yield Case(words, tuple(several))
    elif isinstance(evidence.get("term"), int) and "nodes" in evidence and len(evidence["nodes"]) > 1:
        yield Case(words, term=evidence["term"])
    elif "split" in evidence and isinstance(evidence["split"], Mapping):
        for term, nodes in evidence["split"].items():
            yield Case(two_leaders(int(term), list(map(str, nodes))), term=int(term))
    elif _names_operations(words):
        yield Case(words)
    else:
        for item in evidence.values():
            yield from _cases(item)


def _names_operations(words: str) -> bool:
    return any(form.search(words) for form in (NAMED, BY_PLACE, BY_TIME))


def _leaders(source: Source, term: int, services: Collection[str]) -> list[Interval]:
    """The servers that believed they led in a term, each with the time for which it did."""
    run = source.recording
    return [
        Interval(run.topology.name(one.node), f"leads in term {term}", one.node, one.start_ns, one.end_ns, "stuck")
        for one in beliefs(run.events, run.end_ns)
        if one.term == term and run.topology.service_of(one.node) in services
    ]


def _operations(source: Source, case: Case) -> tuple[str, list[Interval]]:
    """A case's key, and its operations with their neighbours on the same keys, in order of their start."""
    places = case.places or tuple(_places_in(source, case.words))
    named = dict(source.placed("list_contains(?, place)", list(places)))
    if not named or (case.places and _are_others(named, case.words)):
        return "", []
    stuck = case.stuck if case.stuck in named else max(named)
    named |= _winner(source, named, stuck)
    rows = [*named.items(), *_neighbours(source, named, stuck)]
    rows.sort(key=lambda row: (row[1].invoke_ns, row[0]))
    keys = {one.key for one in named.values()}
    about = keys.pop() if len(keys) == 1 else ""
    return about, [_interval(source, place, one, _mark(place, stuck, named)) for place, one in rows]


def _are_others(found: Mapping[int, Operation], words: str) -> bool:
    """Whether a sentence means other operations by these numbers, such as the calls between services."""
    named = ((int(place), int(process)) for place, _, process, _ in NAMED.findall(words))
    return any(place in found and found[place].process != process for place, process in named)


def _winner(source: Source, named: Mapping[int, Operation], stuck: int) -> dict[int, Operation]:
    """The write that replaced a lost one: the first put from then on that had not read it."""
    lost = next((one for place, one in named.items() if one.function == "put" and place != stuck), None)
    if lost is None or named[stuck].function != "get":
        return {}
    meanwhile = "key = ? AND function = 'put' AND outcome <> 'fail' AND coalesce(ended_ns, invoke_ns) >= ?"
    puts = source.placed(meanwhile, lost.key, lost.invoke_ns)
    others = [(place, one) for place, one in puts if value_of(lost) not in (value_of(one), *seen_by(one))]
    return dict(sorted(others, key=lambda row: row[1].invoke_ns)[:1])


def _mark(place: int, stuck: int, named: Mapping[int, Operation]) -> str:
    return "stuck" if place == stuck else "named" if place in named else "beside"


def _neighbours(source: Source, named: Mapping[int, Operation], stuck: int) -> list[tuple[int, Operation]]:
    """Operations on the same keys at that time that changed or read a value, not those that failed or got no answer."""
    keys = sorted({one.key for one in named.values()})
    begin_ns = min(one.invoke_ns for one in named.values())
    end_ns = max(one.ended_ns or one.invoke_ns for one in named.values())
    near = f"arg_min(place, abs(invoke_ns - {named[stuck].invoke_ns}), {NEIGHBOURS})"
    wanted = (
        f"list_contains((SELECT {near} FROM history WHERE list_contains(?, key) AND invoke_ns <= ? "
        "AND coalesce(ended_ns, invoke_ns) >= ? AND NOT list_contains(?, place) AND outcome <> 'fail' "
        "AND (outcome = 'ok' OR value <> 'null')), place)"
    )
    return source.placed(wanted, keys, end_ns, begin_ns, list(named))


def _places_in(source: Source, words: str) -> Iterator[int]:
    """The indexes of the operations that a sentence names, if they are in the history."""
    named = NAMED.findall(words)
    by_place = [(function, place, process) for place, function, process, invoked_ms in named if not invoked_ms]
    by_time = [(process, function, invoked_ms) for _, function, process, invoked_ms in named if invoked_ms]
    for function, place, process in (*by_place, *BY_PLACE.findall(words)):
        for found, one in source.placed("place = ?", int(place)):
            if one.function == function and one.process == int(process):
                yield found
    for process, function, invoked_ms in (*by_time, *BY_TIME.findall(words)):
        near = "process = ? AND function = ? AND abs(invoke_ns - ?) <= ?"
        values = (int(process), function, round(float(invoked_ms) * MS), MS // 20 + 1)
        yield from (place for place, _ in source.placed(near, *values))


def _interval(source: Source, place: int, one: Operation, mark: str) -> Interval:
    text = in_words(one) if mark == "beside" else f"operation {place} ({one.function}): {in_words(one)}"
    owner = f"{source.recording.topology.name(one.node)} · process {one.process}"
    return Interval(owner, text, one.node, one.invoke_ns, one.return_ns, mark)
