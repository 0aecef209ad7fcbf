"""Checks that the streams of an event store keep every appended event at its version."""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Sequence
from itertools import chain
from operator import itemgetter
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.request_formats import append_in
from splitbrain.experiments.checkers.anomalies import named, verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict

APPENDS, READS = ("append",), (("read",), ("load",), ("follow",))
Case: TypeAlias = tuple[str, dict[str, Any]]
"""(kind of anomaly, what was found)"""
Indexed: TypeAlias = Sequence[tuple[int, Operation]]
"""Operations with their index in the history."""


def streams(history: Sequence[Operation]) -> Verdict:
    """Each stream is one sequence without gaps, and so are the events of all streams together.

    All readers of a version of a stream see the same event: the one that was acknowledged with it. Each version has one
    writer: of two appends that expect the same version, one is refused. No event of a refused append is stored, and no
    event twice. A read up to a time shows what was acknowledged until then; other reads may be stale.

    Sound, because the store gives two events the same time only if they were appended together. Complete for the events
    that were read, and for appends that were acknowledged with the same version.
    """
    refuse_unknown(history, (APPENDS, *READS), "streams")
    appends = [(place, one) for place, one in enumerate(history) if one.function in APPENDS]
    reads = [(place, one) for place, one in enumerate(history) if one.function not in APPENDS and one.outcome == "ok"]
    requests = {place: request_of(place, one) for place, one in appends}
    wanted = _wanted(appends, requests)
    seen: dict[Any, Any] = {}  # (stream, version) or a position -> (time, the event there)
    cases = [(place, one, case) for place, one in reads for case in page(seen, wanted, one)]
    read = len(seen)
    led_to: dict[Any, set[Any]] = defaultdict(set)  # request -> the versions that it expected to lead to
    for place, one in appends:
        led_to[requests[place]].add(hoped_for(one))
    for place, one in appends:
        if one.outcome == "ok":
            cases += [(place, one, case) for case in acknowledged(seen, led_to[requests[place]], one)]
    cases += [
        (place, one, ("two-events", "its version belongs to another append"))
        for place, one in taken_for_copies(history)
    ]
    found: dict[str, list[Any]] = defaultdict(list)
    for place, one, (kind, what) in chain(cases, _lost(appends, reads)):
        found[kind].append({"operation": place, "what": f"{named(one, place)}: {what}"})
    for kind, stream, what in chain(_doubled(seen, wanted), _gaps_of_all(seen)):
        found[kind].append({"what": what, "about": {"keys": (str(stream),)}})
    unknown = "" if read else "nobody read an event"
    return verdict_of(found, history=history, checked=read, method="the event at each version", unknown=unknown)


def _wanted(appends: Indexed, requests: dict[int, Any]) -> Counter[tuple[Any, ...]]:
    """How often each (stream, kind, data) may be stored. Of the copies of a request, one is carried out."""
    by_request = dict[Any, list[tuple[Any, ...]]]()
    for place, one in appends:
        asked = append_in(one.value)
        result: Any = one.result
        if asked is None or one.outcome == "fail" or (one.outcome == "ok" and result[2] != asked.refused):
            continue  # the last: it got the refusal of an earlier copy
        events = [(one.key, *event) for event in zip(asked.kinds, asked.data, strict=True)]
        if (known := by_request.setdefault(requests[place], events)) != events:
            known += (Counter(events) - Counter(known)).elements()
    return Counter(chain.from_iterable(by_request.values()))


def _doubled(seen: dict[Any, Any], wanted: Counter[tuple[Any, ...]]) -> Iterator[tuple[str, str, str]]:
    """Events that are stored at more versions than they were appended."""
    stored = Counter((key[0], *event) for key, (_, event) in seen.items() if isinstance(key, tuple) and event)
    for (stream, *event), count in stored.items():
        if count > (appended := wanted[stream, *event]) > 0:
            yield "doubled", stream, f"{event} is in {stream} {count} times, but only {appended} were appended"


def _gaps_of_all(seen: dict[Any, Any]) -> Iterator[tuple[str, str, str]]:
    """Positions among the events of all streams that leave out a version of a stream, or repeat one."""
    last = dict[str, tuple[int, int]]()  # stream -> (position, version)
    unread = before = 0  # the last position that nobody read, and the last that somebody did
    for position in sorted(key for key in seen if isinstance(key, int)):
        unread, before = unread if position == before + 1 else position - 1, position
        stream, version = seen[position][1]
        since, known = last.get(stream, (0, 0))
        if version <= known or (version > known + 1 and unread <= since):
            yield (
                "gap",
                stream,
                f"position {position} holds version {version} of {stream}, which follows version {known}",
            )
        last[stream] = position, version


def _lost(appends: Indexed, reads: Indexed) -> Iterator[tuple[int, Operation, tuple[str, str]]]:
    """Reads up to a time that end before an event of that time, which was acknowledged before they began."""
    outcomes = defaultdict[str, list[tuple[int, int, int]]](list)  # stream -> (version, time, when acknowledged)
    for _, one in appends:
        if one.outcome == "ok":
            result: Any = one.result
            outcomes[one.key].append((result[0], result[1], one.return_ns or 0))
    for known in outcomes.values():
        known.sort()
    for place, one in reads:
        value: Any = one.value
        result = one.result
        if one.function == "follow" or value[1] is None or (one.function == "read" and result[0]):
            continue  # it may be stale, or go on in another page
        end, known = result[0] if one.function == "load" else value[0], outcomes[one.key]
        for index in range(bisect_right(known, end, key=itemgetter(0)), len(known)):
            version, at_ns, acknowledged_ns = known[index]
            if at_ns > value[1]:
                break
            if acknowledged_ns < one.invoke_ns:
                yield place, one, ("lost", f"{one.key} ends at version {end}, but {version} had been acknowledged")
                break


def told(append: Operation) -> list[tuple[Any, Any]]:
    """(kind, data) of the events in an append request."""
    asked = append_in(append.value)
    return list(zip(asked.kinds, asked.data, strict=True)) if asked else []


def request_of(place: int, append: Operation) -> Any:
    """The request that an append belongs to. Retries of one request may expect different versions."""
    asked = append_in(append.value)
    return (append.key, asked.name) if asked and asked.name else place


def hoped_for(append: Operation) -> int | None:
    """The version after this append, if it succeeds; None if it expects no version."""
    asked = append_in(append.value)
    return asked.expected + len(asked.kinds) if asked and asked.expected is not None else None


def acknowledged(seen: dict[Any, Any], led_to: set[Any], append: Operation) -> Iterator[tuple[str, str]]:
    """What is wrong with the version that an append returned, as (anomaly, description)."""
    result: Any = append.result
    version, at_ns, refused = result[:3]
    events = told(append)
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
    appends = [(place, one, request_of(place, one)) for place, one in enumerate(history) if one.function in APPENDS]
    without_events = {request for _, one, request in appends if not told(one)}
    writers: dict[Any, Any] = {}  # (stream, version) -> a request
    for place, one, request in appends:
        if one.outcome == "ok" and request not in without_events:
            result: Any = one.result
            version, _, refused = result[:3]
            if not refused and writers.setdefault((one.key, version), request) != request:
                yield place, one


def page(seen: dict[Any, Any], wanted: Container[tuple[Any, ...]], read: Operation) -> Iterator[tuple[str, str]]:
    """What is wrong with the events that one answer shows, as (anomaly, words)."""
    columns: Any = read.result
    value: Any = read.value
    since = value if read.function == "follow" else value[0]
    if read.function == "load":
        _, snapshot, columns = columns
        since = snapshot[0] if snapshot else 0
    for place, (stream, version, at_ns, _, *event) in enumerate(zip(*columns, strict=True), since + 1):
        if read.function == "follow":
            yield from at(seen, place, at_ns, (stream, version))
        elif (stream, version) != (read.key, place):
            yield "gap", f"it shows version {version} of {stream} in place of version {place} of {read.key}"
        yield from at(seen, (stream, version), at_ns, event)
        if (stream, *event) not in wanted:
            yield "phantom", f"{event} is in {stream}, but no client appended it"


def at(seen: dict[Any, Any], place: Any, at_ns: int, event: Any) -> Iterator[tuple[str, str]]:
    """Record the event at a place; a different one there is an anomaly. None: only its time is known."""
    before_ns, known = seen.get(place, (at_ns, None))
    if before_ns != at_ns or (event is not None and known not in (None, event)):
        where = f"position {place}" if isinstance(place, int) else f"version {place[1]} of {place[0]}"
        yield "two-events", f"{where} holds {event or 'its event'}, but another operation saw a different event there"
    else:
        seen[place] = at_ns, event or known


STREAMS = Checker(
    "streams",
    streams,
    lambda run: streams(run.history),
    models=("events",),
    bytes_an_operation=5_000,
    finds=("lost-write", "lost-update", "foreign-value"),
    properties=("one event at each version",),
)
