"""Finds times for the steps of a path, so that the simulator takes the same branches."""

from collections import defaultdict
from collections.abc import Sequence
from typing import TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.cluster.sim.order import STEP_NS
from splitbrain.experiments.tools.search.explore.moves import Move
from splitbrain.experiments.tools.search.explore.start import Start
from splitbrain.experiments.tools.search.explore.transitions import SENT
from splitbrain.experiments.tools.search.explore.zone import ZERO, Guard, Pace

Limit: TypeAlias = tuple[int, int, int]
"""A guard whose variables are the numbers of moves, from 1; 0 is the start."""


def waits_ns(start: Start, path: Sequence[Move], pace: Pace) -> list[int] | None:
    """The shortest wait before each move, or 0 if it needs none; None if no times fit the path."""
    limits, deadlines = _limits(start, path)
    steps_ns = [STEP_NS * move.steps for move in path]
    if path:
        steps_ns[0] += pace.start_ns
    limits += ((number, number + 1, -step_ns) for number, step_ns in enumerate(steps_ns))
    limits.append((len(path), 0, pace.longest_ns))
    while (times_ns := _earliest(limits, len(path) + 1)) is not None:
        gaps_ns = [times_ns[index + 1] - times_ns[index] - step_ns for index, step_ns in enumerate(steps_ns)]
        for set_at, fired_at, most_ns in deadlines:
            if times_ns[set_at] - times_ns[fired_at] == most_ns:  # the timer moves the clock itself
                gaps_ns[fired_at - 1] = 0
        short = next((index for index, gap_ns in enumerate(gaps_ns) if 0 < gap_ns <= STEP_NS), None)
        if short is None:
            return [max(0, gap_ns - STEP_NS) for gap_ns in gaps_ns]
        limits.append((short, short + 1, -steps_ns[short] - 2 * STEP_NS))  # a wait is a step too
    return None


def _limits(start: Start, path: Sequence[Move]) -> tuple[list[Limit], list[Limit]]:
    """All guards of a path, and those that keep a timer from firing early."""
    numbers = {ZERO: 0}  # variable -> the move whose time it is by now
    sent_at: dict[tuple[NodeId, int], list[int]] = defaultdict(list)
    limits: list[Limit] = []
    deadlines: list[Limit] = []

    def limit_of(guard: Guard) -> Limit:
        return numbers[guard.left], numbers[guard.right], guard.most_ns

    for step, sent in start.flying.items():
        sent_at[step.node, sent.given].append(0)  # its envelope has the timers that it waits for
    for number, (action, node, given, transition, guards, lost) in enumerate(path, 1):
        for message in lost:
            sent_at[message].pop()
        if action == "repeat":
            numbers[SENT] = 0
        elif alike := sent_at.get((node, given)):
            numbers[SENT] = alike[0] if action == "duplicate" else alike.pop(0)
        if transition is None:
            continue
        timing = transition.timing
        numbers[timing.now] = number
        limits += map(limit_of, (*timing.guards, *guards))
        if timing.deadline is not None:
            deadlines.append(limit_of(timing.deadline))
        numbers |= {new: numbers[old] for old, new in timing.names}
        for message in transition.sent:
            sent_at[message].append(number)
    return limits, deadlines


def _earliest(limits: Sequence[Limit], count: int) -> list[int] | None:
    """The least times that keep all limits, by Bellman and Ford; None if the limits contradict each other."""
    times_ns = [0] * count
    for _ in range(count + 1):
        before_ns = list(times_ns)
        for left, right, most_ns in limits:
            times_ns[right] = max(times_ns[right], times_ns[left] - most_ns)
        if times_ns == before_ns:
            return times_ns
    return None
