"""Finds a second leader that no client reached. A history can't show a split brain of which it saw only one side."""

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from typing import TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.coverage import Gap
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.leadership import ALL, Belief, beliefs
from splitbrain.experiments.measure.recording.long_history import LongHistory

SECOND_LEADER = "{} was a second leader, but responded to no request"

_Served: TypeAlias = Callable[[NodeId, int, int], bool]
"""Whether a server served an operation that was sent from one time until before another, in ns."""


def leader_gaps(run: Recording, servers: Sequence[NodeId]) -> Iterator[Gap]:
    """For each of a service's servers that was elected while an earlier leader went on serving, whether it was idle.

    An earlier leader that needs a quorum serves nothing that was sent after that election, so it leaves no gap.
    """
    held = [one for one in beliefs(run.events, run.duration_ns) if one.group == ALL and one.node in servers]
    overlaps = list(_overlaps(held))
    served = _served(run.history if overlaps else ())
    for first, second in overlaps:
        if served(first.node, second.start_ns, min(first.end_ns, second.end_ns)):
            is_idle = not served(second.node, second.start_ns, second.end_ns)
            yield Gap(SECOND_LEADER, run.topology.name(second.node), is_idle)


def _overlaps(held: Sequence[Belief]) -> Iterator[tuple[Belief, Belief]]:
    """Each leader with each that was elected while it led. `held` is in order of the starts."""
    leading: list[Belief] = []
    for second in held:
        leading = [first for first in leading if first.end_ns > second.start_ns]
        yield from ((first, second) for first in leading)
        leading.append(second)


def _served(history: Sequence[Operation]) -> _Served:
    if isinstance(history, LongHistory):
        query = "SELECT 1 FROM history WHERE outcome = 'ok' AND server = ? AND invoke_ns >= ? AND invoke_ns < ? LIMIT 1"
        return lambda *span: any(history.ask(query, *span))
    sent = sorted((one.server, one.invoke_ns) for one in history if one.outcome == "ok" and one.server is not None)
    return lambda server, from_ns, to_ns: bisect_left(sent, (server, from_ns)) < bisect_left(sent, (server, to_ns))
