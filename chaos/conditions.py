"""Conditions that a schedule may wait for: fixed phrases, and comparisons of an observed value with a number.

leader changes · leader elected · no leader · node stands · node leads · node follows · node crashes · node recovers
each MembersChanged · node logs "sent a snapshot" · node logs /snapshot.* sent/
term > 5 · queue > 1000 · open >= 50 · failed > 10 · commit >= 100 · lag > 2s · Committed.index >= 100

With several services, a condition on one of them is written as: leader changes of db · crashes of db > 2.
"""

import operator
import re
from collections.abc import Callable
from typing import TypeAlias

from splitbrain.actors.settings import MS, SECOND, targets_in
from splitbrain.chaos.cluster_view import ClusterView
from splitbrain.chaos.schedule import Step, fault_of
from splitbrain.chaos.targets import HOTTEST
from splitbrain.cluster.control import DuringCall

GAUGES: dict[str, Callable[[ClusterView], float]] = {
    "term": lambda view: view.term,
    "queue": lambda view: sum(view.waiting.values()),
    "open": lambda view: view.invoked - view.ended,
    "failed": lambda view: view.failed,
    "commit": lambda view: max(view.committed.values(), default=0),
    "crashes": lambda view: view.crashes,
    "elections": lambda view: view.elections,
    "lag": lambda view: view.lag_ns(),
}
"""The values that a condition can compare.

`queue`: arrivals that wait for a free client; `open`: operations that are under way; `lag`: how long the slowest server
has lacked an entry that another server committed. `Event.field` is the last value of that field of an event that any
node emitted.
"""

REQUIRED_EVENTS = {"term": "RoleChanged", "elections": "RoleChanged", "commit": "Committed", "lag": "Committed"}
"""Gauges that only some systems support, with the event that they need."""

COMPARISONS: dict[str, Callable[[float, float], bool]] = {
    ">=": operator.ge,
    "<=": operator.le,
    "==": operator.eq,
    "!=": operator.ne,
    ">": operator.gt,
    "<": operator.lt,
}
UNITS_NS = {"ns": 1, "us": 1_000, "ms": MS, "s": SECOND, "min": 60 * SECOND, "": 1}
_OF = re.compile(r"(.+) of ([A-Za-z][\w-]*)((?: ?[<>=!].*)?)")
_EACH = re.compile(r"each ([A-Za-z_]\w*)")
_LOGS = re.compile(r'(node +logs +(?:"(?P<text>.+)"|/(?P<pattern>.+)/))(?: +of +(?P<service>[A-Za-z][\w-]*))?')
LOGGED = "Logged"  # the event of `node logs`
_COMPARISON = re.compile(r"([A-Za-z_]\w*(?:\.\w+)?)\s*(>=|<=|==|!=|>|<)\s*(\d+(?:\.\d+)?)\s*([a-z]*)")


class MalformedCondition(ValueError):
    """A string that is not a valid condition. The message quotes it, and lists the valid ones."""


Test: TypeAlias = Callable[[ClusterView], bool]
"""Called after each event: returns whether the condition has just become true."""

Watch: TypeAlias = Callable[[ClusterView, bool], Test]
"""Creates a test from the current view.

The second argument is whether a state that already holds counts as becoming true: it does when a step begins to wait,
but not when the step has just acted on that state.
"""


def parse(text: str) -> Watch:
    """Parse a condition. `leader changes`, `node crashes`, `node recovers` and `each ...` are true at each such event.

    Raises: MalformedCondition.
    """
    words, service = split_service(text)
    watch = _watch(words, text)
    return watch if service is None else _of_service(watch, service)


def split_service(text: str) -> tuple[str, str | None]:
    """Split a condition into the part without `of SERVICE`, and that service; None if it names no service."""
    if logs := _LOGS.fullmatch(text.strip()):  # its blanks count, and it may contain " of "
        return logs[1], logs["service"]
    words = " ".join(text.split())
    match = _OF.fullmatch(words)
    return (words, None) if match is None else (match[1] + match[3], match[2])


def event_of(text: str) -> str | None:
    """The class name of the event that `each EVENT` or `node logs` waits for; None for any other condition."""
    words, _ = split_service(text)
    if each := _EACH.fullmatch(words):
        return each[1]
    return LOGGED if _LOGS.fullmatch(words) else None


def is_about_logs(text: str) -> bool:
    """Whether it is meant as `node logs`, even if it is malformed."""
    return text.split()[:2] == ["node", "logs"]


def log_pattern(text: str) -> str | None:
    """The regular expression of `node logs`; None for any other text. Raises MalformedCondition."""
    if not is_about_logs(text):
        return None
    if (logs := _LOGS.fullmatch(text.strip())) is None:
        raise MalformedCondition(f'{text!r} names no log line; write node logs "some text", or node logs /a pattern/')
    if re.search(r"\[:[a-z]+:\]", logs["pattern"] or ""):  # Python would take it for a set of letters
        raise MalformedCondition(rf"{text!r} has a POSIX class; write a pattern as in Python, such as \s or \d")
    try:
        return re.compile(logs["pattern"] or re.escape(logs["text"])).pattern
    except (re.error, OverflowError, ValueError) as error:
        raise MalformedCondition(f"{text!r} has no regular expression: {error}; put plain text in quotes") from None


def _of_service(watch: Watch, service: str) -> Watch:
    def watch_service(start: ClusterView, at_once: bool) -> Test:
        test = watch(start.of(service), at_once)
        return lambda view: test(view.of(service))

    return watch_service


def _watch(words: str, text: str) -> Watch:
    if words in WATCHES:
        return WATCHES[words]
    if (pattern := log_pattern(text)) is not None:
        return _on_log_line(re.compile(pattern))
    if each := _EACH.fullmatch(words):
        kind = each[1]
        return _on_increase(lambda view: view.event_counts.get(kind, 0))
    match = _COMPARISON.fullmatch(words)
    if match is None:
        phrases = ", ".join((*WATCHES, 'node logs "TEXT"'))
        raise MalformedCondition(
            f"{text!r} is not a condition; write one of {phrases}, each EVENT, or a comparison such as term > 5"
        )
    name, comparison, number, unit = match.groups()
    gauge = _gauge(name)
    if unit not in UNITS_NS or (unit and name != "lag"):
        raise MalformedCondition(f"{text!r}: {name} is not measured in {unit!r}")
    if name == "lag" and not unit:
        raise MalformedCondition(f"{text!r}: a lag needs a unit, such as lag > 2s")
    limit, compare = float(number) * UNITS_NS[unit], COMPARISONS[comparison]
    return _on_transition(lambda view: compare(gauge(view), limit))


def subject_of(text: str) -> tuple[str, str] | None:
    """The class name of the event that a condition needs, and the field that it compares, or "".

    None for a condition on clients' events, which every run has. Raises: MalformedCondition.
    """
    parse(text)
    words, _ = split_service(text)
    if (event := event_of(text)) is not None:
        return event, ""
    if words in WATCHES:
        return None if words in ("node crashes", "node recovers") else ("RoleChanged", "")
    match = _COMPARISON.fullmatch(words)
    assert match is not None, "there are no other conditions"
    event, dot, field = match[1].partition(".")
    if dot:
        return event, field
    return (REQUIRED_EVENTS[event], "") if event in REQUIRED_EVENTS else None


def _gauge(name: str) -> Callable[[ClusterView], float]:
    kind, dot, field = name.partition(".")
    if dot:
        return lambda view: view.field_value(kind, field)
    if name not in GAUGES:
        raise MalformedCondition(f"there is no {name!r} to compare; there are {', '.join(GAUGES)}, and Event.field")
    return GAUGES[name]


def _on_transition(holds: Callable[[ClusterView], bool]) -> Watch:
    """A condition on a state: it fires when `holds` changes from false to true."""

    def watch(start: ClusterView, at_once: bool) -> Test:
        before = not at_once and holds(start)

        def begins(view: ClusterView) -> bool:
            nonlocal before
            held, before = before, holds(view)
            return before and not held

        return begins

    return watch


def _on_increase(count: Callable[[ClusterView], int]) -> Watch:
    """A condition on an event: it fires each time that `count` grows."""

    def watch(start: ClusterView, _: bool) -> Test:
        known = count(start)

        def again(view: ClusterView) -> bool:
            nonlocal known
            before, known = known, count(view)
            return known > before

        return again

    return watch


def _on_log_line(pattern: re.Pattern[str]) -> Watch:
    """A condition that fires for each matching line. Other conditions may have asked for other lines."""

    def watch(start: ClusterView, at_once: bool) -> Test:
        has_logged = _on_increase(lambda view: view.event_counts.get(LOGGED, 0))(start, at_once)
        return lambda view: has_logged(view) and bool(pattern.search(getattr(view.last[LOGGED], "line", "")))

    return watch


ON_LEADER: dict[str, Watch] = {
    "leader changes": _on_increase(lambda view: view.roles.changes),
    "leader elected": _on_transition(lambda view: view.roles.leader is not None),
    "no leader": _on_transition(lambda view: bool(view.roles.elections) and view.roles.leader is None),
}
WATCHES: dict[str, Watch] = {
    **ON_LEADER,
    "node stands": _on_increase(lambda view: view.candidacies),
    "node leads": _on_increase(lambda view: view.elections),
    "node follows": _on_increase(lambda view: view.followings),
    "node crashes": _on_increase(lambda view: view.crashes),
    "node recovers": _on_increase(lambda view: view.recoveries),
}
"""Condition -> its watch. `CONDITIONS` describes each of them.
"""

CONDITIONS: dict[str, str] = {
    "leader changes": "a different server is elected than last time",
    "leader elected": "a server becomes leader while there is none",
    "no leader": "the last leader is gone, and no other one is elected yet",
    "node stands": "a server becomes candidate",
    "node leads": "a server wins an election, even if it led before",
    "node follows": "a server enters a term that another server began, usually by voting in it",
    "node crashes": "a server stops, whatever the reason",
    "node recovers": "a server is back after a crash",
    "each EVENT": "a server or a client emits an event of this kind, such as each MembersChanged",
    'node logs "TEXT"': "a real server prints a line with this text; /PATTERN/ in its place is a regular expression",
    "term > 5": "the highest term so far; compare it with >, >=, <, <=, == or !=",
    "elections > 3": "leaders elected so far",
    "crashes > 2": "servers stopped so far",
    "commit > 100": "the highest index that a server knew to be committed",
    "lag > 2s": "how long the slowest server has lacked an entry that another server committed",
    "open > 50": "operations that have begun and not ended",
    "queue > 1000": "arrivals that wait for a free client",
    "failed > 10": "operations that ended without a valid response",
    "EVENT.FIELD > 100": "a field of the last event of this kind, such as Committed.index > 100",
}
"""Condition -> its description for users. A condition fires when its state begins, or each time its event happens."""

ANY = "any event"
OF_ROLES = frozenset((*WATCHES, "each RoleChanged", "each NodeStarted", "each NodeStopped"))
"""Conditions that need only the roles, starts and stops of nodes; all others need every event."""


def awaited_events(step: Step) -> set[str]:
    """The events that a step or its children need besides role changes; ANY if they may need all."""
    events = set().union(*map(awaited_events, step.children))
    for text in (step.when, step.until):
        if text and split_service(text)[0] not in OF_ROLES:
            events.add(event_of(text) or ANY)
    if isinstance(step.during, DuringCall):
        events.add(ANY)
    fault = fault_of(step)
    if fault is not None and any(HOTTEST in word.split() for _, word in targets_in(fault)):
        events.add(ANY)
    return events
