"""Checks that the streams of an event store keep every appended event at its version."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.services.events.appended import append_in
from splitbrain.experiments.checkers.anomalies import named, verdict_of
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.functions import refuse_unknown
from splitbrain.experiments.checkers.verdict import Verdict

APPENDS, READS = ("append",), (("read",), ("load",), ("follow",))
Case: TypeAlias = tuple[str, dict[str, Any]]
"""(kind of anomaly, what was found)"""


def streams(history: Sequence[Operation]) -> Verdict:
    """Each stream is one sequence without gaps, and so are the events of all streams together.

    All readers of a version of a stream see the same event. Each version has one writer: of two appends that expect the
    same version, one is refused. No event of a refused append is stored.

    Sound, because the store gives two events the same time only if they were appended together. Complete for the events
    that were read, and for appends that were acknowledged with the same version.
    """
    refuse_unknown(history, (APPENDS, *READS), "streams")
    found: dict[str, list[Any]] = defaultdict(list)
    seen: dict[Any, Any] = {}  # (stream, version) or a position -> (time, the event there)
    wanted = {
        (one.key, *event) for one in history if one.function in APPENDS and one.outcome != "fail" for event in told(one)
    }
    led_to: dict[Any, set[Any]] = defaultdict(set)  # request -> the versions that it expected to lead to
    for place, one in enumerate(history):
        if one.function in APPENDS:
            led_to[request_of(place, one)].add(hoped_for(one))
    for place, one in enumerate(history):
        if one.outcome != "ok":
            continue
        cases = (
            page(seen, wanted, one)
            if one.function not in APPENDS
            else acknowledged(seen, led_to[request_of(place, one)], one)
        )
        for kind, case in cases:
            found[kind].append({"operation": place, "what": f"{named(one, place)}: {case}"})
    for place, one in taken_for_copies(history):
        what = f"{named(one, place)}: version {one.result[0]} belongs to another append"  # type: ignore[index]
        found["two-events"].append({"operation": place, "what": what})
    read = sum(event is not None for _, event in seen.values())
    unknown = "" if read else "nobody read an event"
    return verdict_of(found, checked=read, method="the event at each version", unknown=unknown)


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
    if refused or not told(append):
        return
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


def page(seen: dict[Any, Any], wanted: set[tuple[Any, ...]], read: Operation) -> Iterator[tuple[str, str]]:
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
        elif version != place:
            yield "gap", f"it shows version {version} of {stream} in place of {place}"
        yield from at(seen, (stream, version), at_ns, event)
        if (stream, *event) not in wanted:
            yield "phantom", f"{event} is in {stream}, but no client appended it"


def at(seen: dict[Any, Any], place: Any, at_ns: int, event: Any) -> Iterator[tuple[str, str]]:
    """Record the event at a place; a different one there is an anomaly. An append supplies only the time."""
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
    properties=("one event at each version",),
)
