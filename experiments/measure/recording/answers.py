"""Which operations of a run count as answered: those with a reply that the heal at its end did not make possible.

The controller heals all faults when clients stop sending, while their last operations still wait. Some of these would
have been answered anyway, as under a small delay, and others never, as without a quorum. Their latency separates them.
"""

from collections.abc import Iterator
from copy import copy
from typing import NamedTuple

from splitbrain.actors.errors import PASSED_ON, is_answered
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS, LongHistory
from splitbrain.experiments.measure.recording.parquet import quoted
from splitbrain.experiments.measure.recording.recording import Recording

SLOWER = 2
"""A reply after that heal counts if it took at most this many times as long as the slowest recent one."""
RECENT_NS = 1_000_000_000  # operations since the last injection are recent, and at least those of this last stretch
REPLIED = f"answered AND NOT coalesce(error IN ({', '.join(map(quoted, sorted(PASSED_ON)))}), false)"
"""`is_answered` in SQL. A stored history may mark a refusal that passes on a time-out as answered."""


class FinalHeal(NamedTuple):
    """The heal at the end of a run."""

    recent_from_ns: int
    at_ns: int
    reads_from_ns: int  # operations from then on belong to the final phase, and don't wait for the heal


def answered_in(run: Recording) -> list[bool]:
    """For each operation of a history in memory, whether it was answered."""
    replied = [is_answered(operation) for operation in run.history]
    if (heal := _final_heal(run)) is None:
        return replied
    slowest_ns: dict[tuple[NodeId, str], int] = {}
    late = []
    for index, operation in enumerate(run.history):
        if replied[index] and operation.return_ns is not None and operation.invoke_ns < heal.reads_from_ns:
            users, took_ns = (operation.node, operation.function), operation.return_ns - operation.intended_ns
            if operation.return_ns > heal.at_ns:
                late.append((index, users, took_ns))
            elif operation.intended_ns >= heal.recent_from_ns:
                slowest_ns[users] = max(took_ns, slowest_ns.get(users, 0))
    for index, users, took_ns in late:
        replied[index] = took_ns <= SLOWER * slowest_ns.get(users, 0)
    return replied


def with_answers(run: Recording) -> LongHistory:
    """A run's long history, in which the column `answered` has the values of `answered_in`."""
    assert isinstance(run.history, LongHistory)
    history = copy(run.history)
    history.answered_sql = " AND ".join([REPLIED, *exclusions(run)])
    return history


def exclusions(run: Recording) -> Iterator[str]:
    """SQL conditions that exclude those replies of a long history that the final heal made possible, if any."""
    assert isinstance(run.history, LongHistory)
    if (heal := _final_heal(run)) is None:
        return
    took, is_late = "return_ns - intended_ns", f"return_ns > {heal.at_ns} AND invoke_ns < {heal.reads_from_ns}"
    slowest = f"max({took}) FILTER (intended_ns >= {heal.recent_from_ns} AND return_ns <= {heal.at_ns})"
    query = f"""SELECT node, function, {SLOWER} * coalesce({slowest}, 0) AS limit_ns FROM history WHERE {REPLIED}
                GROUP BY node, function HAVING max({took}) FILTER ({is_late}) > limit_ns ORDER BY ALL"""
    for node, function, limit_ns in run.history.ask(query):
        yield f"NOT (node = {node} AND function = {quoted(function)} AND {is_late} AND {took} > {limit_ns})"


def _final_heal(run: Recording) -> FinalHeal | None:
    """None unless a fault lasted until clients stopped sending."""
    end_ns = run.asked_until_ns
    faults = [fault for fault in run.faults if fault.injected_ns < end_ns]
    if not any(fault.healed_ns is not None and fault.healed_ns >= end_ns for fault in faults):
        return None
    wait_from_ns = run.final.wait_from_ns if run.final else None
    recent_from_ns = min(max(fault.injected_ns for fault in faults), end_ns - RECENT_NS)
    return FinalHeal(recent_from_ns, end_ns, wait_from_ns or ENDLESS_NS)
