"""Messages on their way to a consumer, as the requests of one more function.

A consumer has a message when it hands it on with the call `take`, as workers, handlers and outboxes do. Clients that
poll or dequeue are no consumers here: their workload decides how long a message waits, not the system.
"""

import heapq
import math
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import suppress
from operator import itemgetter
from typing import Any, NamedTuple

import numpy as np

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import Value
from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.measure.metrics.columns import resolution_ns
from splitbrain.experiments.measure.metrics.once_per_run import once_per_history
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import of_functions
from splitbrain.experiments.measure.recording.services import of_workloads
from splitbrain.experiments.measure.users.constants import DELIVERY, SENDS
from splitbrain.experiments.measure.users.requests import OK, UNKNOWN, Group, Requests

NEVER_DELIVERED = "never delivered"
WAITS_PER_DOUBLING = 16  # in a very long run, the waits at one index are within 5%


@once_per_history
def deliveries_in(recording: Recording) -> dict[Group, Requests] | None:
    """Each group's acknowledged messages; None if the recording has none, or does not show when consumers get them."""
    if SENDS.keys().isdisjoint(recording.models.values()) or CallBegan in recording.unrecorded:
        return None
    with suppress(TypeError, LookupError):  # a user's class may give values of any shape
        return _deliveries(recording)
    return None


def _deliveries(recording: Recording) -> dict[Group, Requests] | None:
    messages = _Messages(recording)
    waiting: dict[Value, Operation] = {}  # the sends of the messages that no consumer has got yet
    first_delivery_ns = None
    for at_ns, message, send in heapq.merge(_sends(recording), _takes(recording), key=itemgetter(0)):
        if send:  # otherwise it is a `take`
            waiting[message] = send
        elif delivered := waiting.pop(message, None):
            messages.add(delivered, got_ns=at_ns)
            if first_delivery_ns is None:
                first_delivery_ns = at_ns
    # Without any delivery, only a fault in a system that is known to have consumers shows that some were due.
    if first_delivery_ns is None and not (recording.faults and EventTaken in (recording.system_events or ())):
        return None
    if waiting and not waiting.keys().isdisjoint(_messages_with_effect(recording)):
        return None  # some consumer works without `take`
    for send in waiting.values():
        messages.add(send, got_ns=None)
    return _requests_with_served(recording, messages, first_delivery_ns)


def _requests_with_served(
    recording: Recording, messages: _Messages, first_delivery_ns: int | None
) -> dict[Group, Requests]:
    """Each group's requests, of which those are `served` that came in time, or that might still have come in time.

    A message is in time if it took at most the usual wait plus its workload's `late_margin`. One that never came is
    excused if it was sent within that margin plus the longest wait before the end of the run.
    """
    faults_ns = [fault.earliest_ns for fault in recording.faults]
    disturbed_ns = min([recording.end_ns, *recording.rate_changes_ns, *faults_ns])
    started_ns = 0
    if first_delivery_ns is not None and first_delivery_ns <= disturbed_ns:
        started_ns = first_delivery_ns  # consumers need a while to start, which is no harm
    by_group = {}
    for group, requests in messages.requests():
        requests = requests.where((requests.due_ns >= started_ns) | ~requests.answered)
        if not len(requests.sizes):
            continue
        margin_ns = recording.late_margins_ns.get(group.workload, LATE_MARGIN_NS)
        came_in_time = requests.ended_ns - requests.due_ns <= _usual_wait_ns(requests, disturbed_ns) + margin_ns
        near_end_ns = recording.end_ns - margin_ns
        may_still_come = requests.due_ns >= near_end_ns - _longest_wait_ns(requests, disturbed_ns, near_end_ns)
        by_group[group] = requests._replace(served=np.where(requests.answered, came_in_time, may_still_come))
    return by_group


def _sends(recording: Recording) -> Iterator[tuple[int, Value, Operation | None]]:
    """The time in ns, the message and the operation of each acknowledged send."""
    functions = {name: SENDS[model] for name, model in recording.models.items() if model in SENDS}
    for send in of_functions(of_workloads(recording.history, functions), *SENDS.values()):
        if send.outcome == "ok" and send.function == functions[send.workload]:
            yield send.invoke_ns, send.value, send


def _takes(recording: Recording) -> Iterator[tuple[int, Value, Operation | None]]:
    """The time in ns and the message of each `take`. The None tells it from a send, with which it is merged."""
    for observed in of_kinds(recording.events, CallBegan):
        call = observed.event
        if isinstance(call, CallBegan) and call.function == "take":
            yield observed.time_ns, call.value, None


def _messages_with_effect(recording: Recording) -> Iterator[Value]:
    """The messages whose effects each workload's last read shows."""
    for name, model in recording.models.items():
        if model not in SENDS:
            continue
        last_result: Any = None
        for read in of_functions(of_workloads(recording.history, [name]), "read"):
            last_result = read.result or last_result
        if last_result:  # a read of `orders` gives the orders, and then their events
            yield from last_result[1] if model == "orders" else last_result


def _usual_wait_ns(requests: Requests, disturbed_ns: int) -> float:
    """The median wait before the first fault; 0 if nothing was delivered by then."""
    usual = requests.where(requests.answered & (requests.ended_ns <= disturbed_ns))
    if not len(usual.sizes):
        return 0
    return weighted_percentile(usual.ended_ns - usual.due_ns, usual.sizes, 500)


def _longest_wait_ns(requests: Requests, disturbed_ns: int, near_end_ns: int) -> int:
    """The longest wait that ended before the first fault, or near the end, when consumers may have a backlog."""
    is_counted = requests.answered & ((requests.ended_ns <= disturbed_ns) | (requests.ended_ns >= near_end_ns))
    return int((requests.ended_ns - requests.due_ns)[is_counted].max(initial=0))


class _Alike(NamedTuple):
    """What the messages that count at one index have in common."""

    due_ns: int
    wait_class: int  # the wait in ns; in a very long run its logarithm, so that similar waits are alike
    is_delivered: bool


class _Messages:
    """Collects messages as `Requests`. In a very long run, those that were sent and got together share an index."""

    def __init__(self, recording: Recording) -> None:
        self._recording = recording
        self._step_ns = resolution_ns(recording)
        self._counts: dict[Group, Counter[_Alike]] = defaultdict(Counter)
        self._ended_ns: dict[Group, dict[_Alike, int]] = defaultdict(dict)  # of the first of those that are alike

    def add(self, send: Operation, *, got_ns: int | None) -> None:
        """Counts a message that a consumer got at `got_ns`, or never if that is None."""
        if send.invoke_ns >= self._recording.asked_until_ns:
            return
        due_ns = send.invoke_ns // self._step_ns * self._step_ns
        wait_ns = (self._recording.end_ns if got_ns is None else got_ns) - send.invoke_ns
        wait_class = wait_ns if self._step_ns == 1 else int(math.log2(max(1, wait_ns)) * WAITS_PER_DOUBLING)
        alike = _Alike(due_ns, wait_class, is_delivered=got_ns is not None)
        group = Group(self._recording.topology.regions[send.node], send.workload, DELIVERY)
        self._counts[group][alike] += 1
        self._ended_ns[group].setdefault(alike, due_ns + wait_ns)

    def requests(self) -> Iterator[tuple[Group, Requests]]:
        """Each group's requests, all of which count as served."""
        for group in sorted(self._counts):
            in_order = sorted(
                (alike.due_ns, self._ended_ns[group][alike], count, alike.is_delivered)
                for alike, count in self._counts[group].items()
            )
            due_ns, ended_ns, counts, got = np.array(in_order, np.int64).T
            sizes = counts.astype(np.int32)
            answered = got > 0
            outcomes = np.where(answered, OK, UNKNOWN).astype(np.int8)
            errors = np.full(len(sizes), "", object)
            errors[~answered] = NEVER_DELIVERED
            served = np.ones_like(answered)
            yield group, Requests(due_ns, ended_ns, sizes, answered, served, np.zeros_like(sizes), outcomes, errors)
