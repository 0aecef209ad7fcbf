"""Checks that the streams of an event store keep every appended event at its version."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Sequence
from itertools import chain
from operator import itemgetter
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.request_formats import append_in
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.functions import refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict

APPENDS, READS = ("append",), (("read",), ("load",), ("follow",))
"""(kind of anomaly, case)"""
Indexed: TypeAlias = Sequence[tuple[int, Operation]]
"""Operations with their index in the history."""


def streams(history: Sequence[Operation]) -> Verdict:
    """Each stream is one sequence without gaps, and so are the events of all streams together.

    All readers of a version of a stream see the same event: the one that was acknowledged with it. Each version has one
    writer: of two appends that expect the same version, one is refused. No event of a refused append is stored, and no
    event twice. A read up to a time shows what was acknowledged until then; other reads may be stale.

    Corner cases:

    Sound, because the store gives two events the same time only if they were appended together. Complete for the events
    that were read, and for appends that were acknowledged with the same version.
    """
    refuse_unknown(history, (APPENDS, *READS), "streams")
    appends = [(index, operation) for index, operation in enumerate(history) if operation.function in APPENDS]
    reads = [
        (index, operation)
        for index, operation in enumerate(history)
        if operation.function not in APPENDS and operation.outcome == "ok"
    ]
    requests = {index: request_of(index, operation) for index, operation in appends}
    allowed = _allowed_events(appends, requests)
    seen: dict[Any, Any] = {}  # (stream, version) or a position -> (time, the event there)
    cases = [(index, operation, case) for index, operation in reads for case in page(seen, allowed, operation)]
    read = len(seen)
    led_to: dict[Any, set[Any]] = defaultdict(set)  # request -> the versions that it expected to lead to
    for index, operation in appends:
        led_to[requests[index]].add(version_after(operation))
    for index, operation in appends:
        if operation.outcome == "ok":
            cases += [(index, operation, case) for case in acknowledged(seen, led_to[requests[index]], operation)]
    cases += [
        (index, operation, ("two-events", "its version belongs to another append"))
        for index, operation in taken_for_copies(history)
    ]
    anomalies: dict[str, list[Any]] = defaultdict(list)
    for index, operation, (kind, description) in chain(cases, _lost(appends, reads)):
        anomalies[kind].append({"operation": index, "what": f"{named(operation, index)}: {description}"})
    for kind, stream, description in chain(_doubled(seen, allowed), _gaps_of_all(seen)):
        anomalies[kind].append({"what": description, "about": {"keys": (str(stream),)}})
    unknown = "" if read else "nobody read an event"
    return verdict_of(anomalies, history=history, checked=read, method="the event at each version", unknown=unknown)


def _allowed_events(appends: Indexed, requests: dict[int, Any]) -> Counter[tuple[Any, ...]]:
    """How often each (stream, kind, data) may be stored. Of the copies of a request, one is carried out."""
    by_request = dict[Any, list[tuple[Any, ...]]]()
    for index, operation in appends:
        request = append_in(operation.value)
        result: Any = operation.result
        if (
            request is None
            or operation.outcome == "fail"
            or (operation.outcome == "ok" and result[2] != request.refused)
        ):
            continue  # in the last case it got the refusal of an earlier copy
        events = [(operation.key, *event) for event in zip(request.kinds, request.data, strict=True)]
        if (allowed := by_request.setdefault(requests[index], events)) != events:
            allowed += (Counter(events) - Counter(allowed)).elements()
    return Counter(chain.from_iterable(by_request.values()))


def _doubled(seen: dict[Any, Any], allowed: Counter[tuple[Any, ...]]) -> Iterator[tuple[str, str, str]]:
    """Events that are stored at more versions than they were appended."""
    stored = Counter((key[0], *event) for key, (_, event) in seen.items() if isinstance(key, tuple) and event)
    for (stream, *event), count in stored.items():
        if count > (appended := allowed[stream, *event]) > 0:
            yield "doubled", stream, f"{event} is in {stream} {count} times, but only {appended} were appended"


def _gaps_of_all(seen: dict[Any, Any]) -> Iterator[tuple[str, str, str]]:
    """Positions among the events of all streams that leave out a version of a stream, or repeat one."""
    last = dict[str, tuple[int, int]]()  # stream -> (position, version)
    unread = before = 0  # the last position that nobody read, and the last that somebody did
    for position in sorted(key for key in seen if isinstance(key, int)):
        unread, before = unread if position == before + 1 else position - 1, position
        stream, version = seen[position][1]
        since, last_version = last.get(stream, (0, 0))
        if version <= last_version or (version > last_version + 1 and unread <= since):
            yield (
                "gap",
                stream,
                f"position {position} holds version {version} of {stream}, which follows version {last_version}",
            )
        last[stream] = position, version


def _lost(appends: Indexed, reads: Indexed) -> Iterator[tuple[int, Operation, tuple[str, str]]]:
    """Reads up to a time that end before an event of that time, which was acknowledged before they began."""
    outcomes = defaultdict[str, list[tuple[int, int, int]]](list)  # stream -> (version, time, when acknowledged)
    for _, operation in appends:
        if operation.outcome == "ok":
            result: Any = operation.result
            outcomes[operation.key].append((result[0], result[1], operation.return_ns or 0))
    for acknowledgements in outcomes.values():
        acknowledgements.sort()
    for history_index, operation in reads:
        value: Any = operation.value
        result = operation.result
        if operation.function == "follow" or value[1] is None or (operation.function == "read" and result[0]):
            continue  # it may be stale, or go on in another page
        end, acknowledgements = result[0] if operation.function == "load" else value[0], outcomes[operation.key]
        for index in range(bisect_right(acknowledgements, end, key=itemgetter(0)), len(acknowledgements)):
            version, at_ns, acknowledged_ns = acknowledgements[index]
            if at_ns > value[1]:
                break
            if acknowledged_ns < operation.invoke_ns:
                yield (
                    history_index,
                    operation,
                    ("lost", f"{operation.key} ends at version {end}, but {version} had been acknowledged"),
                )
                break


def events_of(append: Operation) -> list[tuple[Any, Any]]:
    """(kind, data) of the events in an append request."""
    request = append_in(append.value)
    return list(zip(request.kinds, request.data, strict=True)) if request else []


def request_of(place: int, append: Operation) -> Any:
    """The request that an append belongs to. Retries of one request may expect different versions."""
    request = append_in(append.value)
    return (append.key, request.name) if request and request.name else place


def version_after(append: Operation) -> int | None:
    """The version after this append, if it succeeds; None if it expects no version."""
    request = append_in(append.value)
    return request.expected + len(request.kinds) if request and request.expected is not None else None


def acknowledged(seen: dict[Any, Any], led_to: set[Any], append: Operation) -> Iterator[tuple[str, str]]:
    """What is wrong with the version that an append returned, as (anomaly, description)."""
    result: Any = append.result
    version, at_ns, refused = result[:3]
    events = events_of(append)
    if refused or not events:
        return
    if result[3:] == (False,):  # else an earlier copy was carried out, which may have had other events
        for own, event in enumerate(events, version - len(events) + 1):
            yield from at(seen, (append.key, own), at_ns, list(event))
    else:
        yield from at(seen, (append.key, version), at_ns, None)
    if None not in led_to and version not in led_to:
        yield "unexpected", f"it created version {version} of {append.key}, but its condition allows {sorted(led_to)}"


def taken_for_copies(history: Sequence[Operation]) -> Iterator[tuple[int, Operation]]:
    """Appends that were acknowledged with the version of another request, so that their own events are missing.

    Requests of which one copy had no events are left out: they may have appended nothing, and then rightly return
    another request's version.
    """
    appends = [
        (index, operation, request_of(index, operation))
        for index, operation in enumerate(history)
        if operation.function in APPENDS
    ]
    without_events = {request for _, operation, request in appends if not events_of(operation)}
    writers: dict[Any, Any] = {}  # (stream, version) -> a request
    for index, operation, request in appends:
        if operation.outcome == "ok" and request not in without_events:
            result: Any = operation.result
            version, _, refused = result[:3]
            if not refused and writers.setdefault((operation.key, version), request) != request:
                yield index, operation


def page(seen: dict[Any, Any], wanted: Container[tuple[Any, ...]], read: Operation) -> Iterator[tuple[str, str]]:
    """What is wrong with the events that one read returned, as (anomaly, description)."""
    columns: Any = read.result
    value: Any = read.value
    since = value if read.function == "follow" else value[0]
    if read.function == "load":
        _, snapshot, columns = columns
        since = snapshot[0] if snapshot else 0
    for position, (stream, version, at_ns, _, *event) in enumerate(zip(*columns, strict=True), since + 1):
        if read.function == "follow":
            yield from at(seen, position, at_ns, (stream, version))
        elif (stream, version) != (read.key, position):
            yield "gap", f"it shows version {version} of {stream} in place of version {position} of {read.key}"
        yield from at(seen, (stream, version), at_ns, event)
        if (stream, *event) not in wanted:
            yield "phantom", f"{event} is in {stream}, but no client appended it"


def at(seen: dict[Any, Any], place: Any, at_ns: int, event: Any) -> Iterator[tuple[str, str]]:
    """Record the event at a position or (stream, version), and yield any conflict. None: only its time is known."""
    before_ns, recorded = seen.get(place, (at_ns, None))
    if before_ns != at_ns or (event is not None and recorded not in (None, event)):
        where = f"position {place}" if isinstance(place, int) else f"version {place[1]} of {place[0]}"
        yield "two-events", f"{where} holds {event or 'its event'}, but another operation saw a different event there"
    else:
        seen[place] = at_ns, event or recorded


STREAMS = Checker(
    "streams",
    streams,
    lambda run: streams(run.history),
    models=("events",),
    bytes_an_operation=5_000,
    finds=("lost-write", "lost-update", "foreign-value"),
    properties=("one event at each version",),
    any_order=True,
)
