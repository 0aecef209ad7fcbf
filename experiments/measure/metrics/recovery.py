"""Recovery times: for each fault, how long it took until the system served its clients again.

`faults.py` has the definition, and `queries.sql` the same rule in SQL.

Source: a bad stretch ends at the change point that a cumulative sum estimates; Hinkley, "Inference about the
change-point from cumulative sum tests", Biometrika 58, 1971.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics import outages
from splitbrain.experiments.measure.metrics.columns import NEVER
from splitbrain.experiments.measure.metrics.outages import ServedBatches, Slices, Span
from splitbrain.experiments.measure.metrics.phases import steady_state
from splitbrain.experiments.measure.metrics.shared_counts import SharedCounts
from splitbrain.experiments.measure.recording import Recording

USUAL = 0.9
"""A client node does badly while its uptime is below this share of its uptime in steady state."""
ENOUGH = 10
"""This many answers, or else a second, must follow a bad stretch to show that it has ended."""


class Recovery(msgspec.Struct, frozen=True, kw_only=True):
    """The time from a fault's injection until the system served operations again, and kept doing so."""

    number: int
    fault: str
    nodes: tuple[NodeId, ...]
    injected_ns: int
    recovery_ns: int
    open: bool  # clients stopped sending before a recovery was seen, so recovery_ns is a lower bound
    asked: bool = True  # False if no operation was due or waiting afterwards, so the recovery is unknown


class _Outcome(NamedTuple):
    """What a window shows of a recovery."""

    at_ns: int  # when the system had recovered; a lower bound unless it is seen
    is_seen: bool


class _Window(NamedTuple):
    """The time from an injection until the next one, or until clients stopped sending."""

    span: Span
    judged: Span  # at first without the last second before a fault, whose operations that fault may have hit


class _Answers(NamedTuple):
    """The answers that a client node got after some moment, to operations that were due in a window."""

    first_ns: int = NEVER
    judged: int = 0  # those to operations that were due after that moment, and in the judged time
    after_ns: int = -1  # that moment
    due: int = 0  # operations of the window, answered or not


def recoveries(recording: Recording, shared: SharedCounts | None = None) -> list[Recovery]:
    """One `Recovery` for each fault, in order of injection.

    Args:
        shared: the counts of the recording, if the caller has them already.
    """
    if not recording.faults:
        return []
    return recoveries_of(recording, (shared or SharedCounts(recording)).served(None, None))


def recoveries_of(recording: Recording, clients: ServedBatches) -> list[Recovery]:
    """Like `recoveries`, but from `clients` instead of the history."""
    stop_ns = recording.asked_until_ns
    starts_ns = sorted({fault.injected_ns for fault in recording.faults if fault.injected_ns < stop_ns})
    spans = [Span(*times_ns) for times_ns in pairwise([*starts_ns, stop_ns])]
    outcomes = _outcomes(recording, clients, [_window(span, stop_ns) for span in spans])
    # Users may have recovered in the last second before the next fault.
    unseen = [span for span in spans[:-1] if span not in outcomes or not outcomes[span].is_seen]
    if unseen:
        outcomes |= _outcomes(recording, clients, [_Window(span, judged=span) for span in unseen])
    by_start = _until_recovered(outcomes)
    rows = []
    for fault in recording.faults:
        outcome = by_start.get(fault.injected_ns)
        rows.append(
            Recovery(
                number=fault.number,
                fault=fault.fault,
                nodes=fault.nodes,
                injected_ns=fault.injected_ns,
                recovery_ns=0 if outcome is None else outcome.at_ns - fault.injected_ns,
                open=outcome is not None and not outcome.is_seen,
                asked=outcome is not None,
            )
        )
    return rows


def _window(span: Span, stop_ns: int) -> _Window:
    judged_until_ns = span.end_ns - outages.LONG_NS if span.end_ns < stop_ns else span.end_ns
    return _Window(span, Span(span.begin_ns, max(span.begin_ns, judged_until_ns)))


def _until_recovered(outcomes: Mapping[Span, _Outcome]) -> dict[int, _Outcome]:
    """The outcome by time of injection. A recovery that the next fault interrupts ends with that fault's recovery."""
    by_start = {}
    following = None
    for span in sorted(outcomes, reverse=True):
        if outcomes[span].is_seen or following is None:
            following = outcomes[span]
        by_start[span.begin_ns] = following
    return by_start


def _outcomes(recording: Recording, clients: ServedBatches, windows: Sequence[_Window]) -> dict[Span, _Outcome]:
    """The outcomes of the windows in which an operation shows anything."""
    steady, stop_ns = steady_state(recording), recording.asked_until_ns
    of_nodes = [list(_of_node(served, steady, windows, stop_ns)) for served in clients.of_node.values()]
    outcomes = {}
    for window, *nodes in zip(windows, *of_nodes, strict=True):
        if (outcome := _outcome(window, nodes, stop_ns)) is not None:
            outcomes[window.span] = outcome
    return outcomes


def _outcome(window: _Window, nodes: Sequence[tuple[_Answers, _Answers | None]], stop_ns: int) -> _Outcome | None:
    after_stretches = [answers for _, answers in nodes if answers is not None]
    if not after_stretches and not any(answers.due for answers, _ in nodes):
        return None
    at_ns = max([min(answers.first_ns for answers, _ in nodes), *(answers.first_ns for answers in after_stretches)])
    judged = window.judged
    have_ended = (each.judged >= ENOUGH or each.after_ns + outages.LONG_NS <= judged.end_ns for each in after_stretches)
    if at_ns < stop_ns and judged.end_ns > judged.begin_ns and all(have_ended):
        return _Outcome(at_ns, is_seen=True)
    return _Outcome(min(at_ns, window.span.end_ns), is_seen=False)


def _of_node(
    served: ServedBatches, steady: Span, windows: Sequence[_Window], stop_ns: int
) -> Iterator[tuple[_Answers, _Answers | None]]:
    """For each window, a client node's answers since the injection, and those after its bad stretch if it had one."""
    whole_ns = up_ns = 0
    for slices in served.slices(stop_ns):
        if slices.times.begin_ns[0] >= steady.end_ns:
            break
        _, lengths_ns, ups_ns = slices.within(steady)
        whole_ns, up_ns = whole_ns + int(lengths_ns.sum()), up_ns + int(ups_ns.sum())
    least_uptime = USUAL * (up_ns / whole_ns if whole_ns else 1)
    lasts_ns = _last_due_ns(served.slices(stop_ns), [window.judged for window in windows], least_uptime)
    since_start, after_stretch = [_Answers()] * len(windows), [_Answers()] * len(windows)
    for slices in served.slices(stop_ns):
        for index, (window, last_ns) in enumerate(zip(windows, lasts_ns, strict=True)):
            since_start[index] = _with_answers(since_start[index], slices, window, after_ns=-1)
            if last_ns is not None:
                after_stretch[index] = _with_answers(after_stretch[index], slices, window, after_ns=last_ns)
    for every, after, last_ns in zip(since_start, after_stretch, lasts_ns, strict=True):
        yield every, None if last_ns is None else after


def _last_due_ns(batches: Iterable[Slices], spans: Sequence[Span], least_uptime: float) -> list[int | None]:
    """For each span, when the last operation of its bad stretch was due; None if it has no such stretch."""
    lasts_ns: list[int | None] = [None] * len(spans)
    whole_ns, up_ns, worst_ns = [0] * len(spans), [0] * len(spans), [0.0] * len(spans)
    for slices in batches:
        for index, span in enumerate(spans):
            operations, lengths_ns, ups_ns = slices.within(span)
            if len(lengths_ns):
                wholes_ns, ups_ns = whole_ns[index] + lengths_ns.cumsum(), up_ns[index] + ups_ns.cumsum()
                whole_ns[index], up_ns[index] = int(wholes_ns[-1]), int(ups_ns[-1])
                behind_ns = least_uptime * wholes_ns - ups_ns
                if behind_ns[worst := behind_ns.argmax()] > worst_ns[index]:
                    worst_ns[index], lasts_ns[index] = behind_ns[worst], int(operations.intended_ns[worst])
    return lasts_ns


def _with_answers(answers: _Answers, slices: Slices, window: _Window, *, after_ns: int) -> _Answers:
    """Add those of a batch."""
    due = slices.operations.where(slice(*slices.times.begin_ns.searchsorted(window.span)))
    due_ns, ended_ns, *_ = due.where(due.answered)
    return _Answers(
        int(ended_ns[ended_ns > after_ns].min(initial=answers.first_ns)),
        answers.judged + int(((after_ns < due_ns) & (due_ns < window.judged.end_ns)).sum()),
        after_ns,
        answers.due + len(due.answered),
    )
