"""Selects the steps of a run that led to a violation.

The causal past of a timed run has nearly all its steps. So the selection begins with the steps that the checker names,
and adds others by priority while there is room, each with the chain of messages that triggered it: the last elections,
the steps that did something to the subject, and other changes of the servers involved. Steps of other operations and
slots, steps that changed nothing, and repeats are left out.
"""

from bisect import bisect
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from typing import Any

from splitbrain.actors.history import Return
from splitbrain.actors.message import NodeId
from splitbrain.actors.programs.lines import Line
from splitbrain.actors.request import Redirect, Reply, Request
from splitbrain.experiments.tools.search.counterexample.state_changes import Change
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Sent, Step
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject, content_of, elections_in

MOST_STEPS = 28  # besides faults; the deliveries of one broadcast count as one
MOST_ELECTIONS = 2
MOST_OTHER_CHANGES = 4
MOST_RESTARTS = 4  # of each server
LONGEST_CHAIN = 8  # steps


def relevant_steps(execution: Execution, subject: Subject) -> dict[Step, int]:
    """The steps of a story, in order, each with the number of its later repeats that are left out."""
    return _Selection(execution, subject).made()


def rank_of(change: Change, step: Step, subject: Subject) -> int | None:
    """How much a change tells: 0 for the subject's, 1 for a mode, 2 for another one, and None for bookkeeping."""
    if subject.has_change(change):
        return 0
    name, depth = str(change.path[-1]), len(change.path)
    is_deadline = depth == 1 and "timeout" not in name and change.after != step.clock_ns
    is_timing = any(str(part).endswith("_ns") for part in change.path) and not is_deadline
    if depth > 2 or is_timing or change.kind in ("delete", "remove") or subject.is_other_value(change):
        return None
    return 1 if depth == 1 and isinstance(change.after, bool) else 2


def operations_of_line(step: Step, subject: Subject) -> frozenset[int]:
    """The operations of a program's message. Equal bodies for two operations are no repeats: see a lost update."""
    is_line = step.received is not None and isinstance(step.received.message, Line)
    return subject.work.of(step.received) if is_line else frozenset()


class _Selection:
    def __init__(self, execution: Execution, subject: Subject) -> None:
        self._execution, self._subject = execution, subject
        self._steps = execution.steps[: subject.end + 1]
        self._servers = execution.recording.topology.servers
        self._late = execution.late_deliveries()
        self._kept: set[int] = set()
        self._repeats: dict[int, list[int]] = {}
        self._starts: dict[NodeId, list[int]] = defaultdict(list)
        for step in self._steps:
            if step.kind == "start":
                self._starts[step.node].append(step.index)

    def made(self) -> dict[Step, int]:
        steps, subject = self._steps, self._subject
        marked = [steps[index] for index in sorted(subject.marked) if index <= subject.end]
        self._kept.update(step.index for step in marked)
        of_subject = self._without_repeats(self._of_subject())
        past = self._execution.past_of(step.index for step in (*marked, *of_subject)) or range(len(steps))
        self._add(marked)
        since = min((step.index for step in (*marked, *of_subject)), default=0) if subject.operations else 0
        elections = self._elections(past)
        self._add([step for step in elections if step.index >= since][-MOST_ELECTIONS:], with_quorum=True)
        self._add([step for step in of_subject if self._is_decisive(step)])
        self._add(of_subject)
        self._add([steps[index] for index in sorted(self._kept)], with_quorum=True)
        self._add(self._other_changes(index for index in past if index >= since))
        self._kept.update([step.index for step in elections if step.index < min(self._kept, default=0)][-1:])
        kept = {index for index in self._kept if not self._is_implied(steps[index])}.union(self._restarts())
        return {steps[index]: len(set(self._repeats.get(index, ())) - kept) for index in sorted(kept)}

    def _of_subject(self) -> Iterator[Step]:
        """The steps that do something to the subject. A write that is only its source is followed to its answer."""
        subject, ended = self._subject, set[int]()
        for step in self._steps:
            ours = subject.work.of_step[step.index] & subject.operations
            only_reads_key = subject.work.of_step[step.index] and not ours and not self._stores(step)
            if (
                not (ours and ours <= ended)
                and not (subject.key and only_reads_key)
                and subject.has_step(step)
                and self._has_effect(step)
            ):
                yield step
            if subject.values:
                continue
            for send in step.sent:
                if (
                    isinstance(send.message, Reply)
                    and send.message.error is None
                    and send.receiver not in self._servers
                ):
                    ended |= subject.work.of(send) & subject.sources

    def _add(self, steps: list[Step], *, with_quorum: bool = False) -> None:
        """Add each step with its chain if there is room, the latest first."""
        for step in reversed(steps):
            heads = [step, *self._quorum(step)] if with_quorum else [step]
            more = self._kept.union(link.index for head in heads for link in self._chain(head))
            if more != self._kept and self._size(more) <= MOST_STEPS:
                self._kept = more

    def _size(self, indexes: Iterable[int]) -> int:
        shown = (step for index in indexes if not self._is_implied(step := self._steps[index]))
        return len({(step.trigger, step.received.message) if step.received else step.index for step in shown})

    def _chain(self, step: Step) -> Iterator[Step]:
        """A step, the one that sent its message, and so on, up to a timer or to the work for another operation."""
        for _ in range(LONGEST_CHAIN):
            yield step
            if step.kind != "message" or step.trigger is None:
                return
            step = self._steps[step.trigger]
            if step.kind == "start" or (self._subject.is_other_step(step) and not _changes_role(step)):
                return

    def _quorum(self, step: Step) -> Iterator[Step]:
        """The earlier answers to the broadcast that a step has an answer to."""
        if (origin := self._asked_in(step)) is not None and step.received is not None:
            for earlier in self._steps[origin : step.index]:
                is_alike = earlier.received and type(earlier.received.message) is type(step.received.message)
                if is_alike and self._changes_state(earlier) and self._asked_in(earlier) == origin:
                    yield earlier

    def _asked_in(self, step: Step) -> int | None:
        """The step in which the node sent the message that it now gets an answer to."""
        answering = None if step.kind != "message" or step.trigger is None else self._steps[step.trigger]
        is_answer = answering and answering.received and answering.received.sender == step.node
        return answering.trigger if answering and is_answer else None

    def _has_effect(self, step: Step) -> bool:
        if step.node not in self._servers:
            ends = self._subject.work.ends.get(step.index, ())
            return any(isinstance(event, Return) and index in self._subject.operations for event, index in ends)
        if step.received is not None and self._subject.has_message(step.received):
            message, is_redirected = step.received.message, any(isinstance(s.message, Redirect) for s in step.sent)
            if step.index in self._late or (isinstance(message, Line | Request) and not is_redirected):
                return True
        return self._changes_state(step) or self._is_decisive(step)

    def _changes_state(self, step: Step) -> bool:
        return any(rank_of(change, step, self._subject) is not None for change in step.changes)

    def _is_decisive(self, step: Step) -> bool:
        """Whether a step stores something of the subject, answers for it, or sends it in vain."""
        sends = [send for send in step.sent if self._subject.has_message(send)]
        return self._stores(step) or any(isinstance(send.message, Reply) or self._is_lost(send) for send in sends)

    def _stores(self, step: Step) -> bool:
        return bool(step.writes) or any(map(self._subject.has_change, step.changes))

    def _is_lost(self, send: Sent) -> bool:
        return not send.deliveries and bool(self._subject.work.of(send) or isinstance(send.message, Line))

    def _is_implied(self, step: Step) -> bool:
        """Whether other lines say all about a step: it only takes a timely answer, and sends the next request."""
        if step.index in self._subject.marked:
            return False
        if step.node not in self._servers:
            ends = self._subject.work.ends.get(step.index, ())
            ours = [event for event, index in ends if index in self._subject.operations]
            if any(isinstance(event, Return) and event.outcome == "info" for event in ours):
                return False
            if step.received is not None and isinstance(step.received.message, Line):
                return False
            return not any(self._subject.has_message(send) and not send.deliveries for send in step.sent)
        is_answer = step.received is not None and isinstance(step.received.message, Reply | Redirect)
        return is_answer and step.index not in self._late and not step.changes and not self._is_decisive(step)

    def _elections(self, past: Iterable[int]) -> list[Step]:
        """The steps that made a leader, in the services where that happened more than once or is all there is."""
        service_of = self._execution.recording.topology.service_of
        elected = [step for index in sorted(past) if elections_in(step := self._steps[index])]
        services = [service_of(step.node) for step in elected]
        return [step for step in elected if services.count(service_of(step.node)) > 1 or not self._subject.operations]

    def _other_changes(self, past: Iterable[int]) -> list[Step]:
        """The last steps in which the servers involved changed their roles or modes, for no other operation."""
        nodes = {self._steps[index].node for index in self._kept} or set(self._servers)
        steps = (self._steps[index] for index in sorted(past) if index not in self._kept)
        changing = (step for step in steps if step.node in nodes and self._changes_mode(step))
        return self._without_repeats(changing)[-MOST_OTHER_CHANGES:]

    def _changes_mode(self, step: Step) -> bool:
        """Beside operations, a save or a flag alone is too weak a sign: gossip makes many."""
        if step.kind == "start" or self._subject.is_other_step(step):
            return False
        is_renamed = any(len(change.path) == 1 and isinstance(change.after, str) for change in step.changes)
        signs = (_changes_role(step), bool(step.writes))
        return is_renamed or (all(signs) if self._subject.operations else any(signs))

    def _without_repeats(self, steps: Iterable[Step]) -> list[Step]:
        """The first of the steps in which one incarnation gets the same input and does the same."""
        first: dict[Hashable, Step] = {}
        for step in steps:
            received = step.received and (step.received.sender, _content(step.received.message))
            sends = (send for send in step.sent if not self._subject.is_other_message(send))
            outputs = tuple((send.receiver, _content(send.message), not send.deliveries) for send in sends)
            changes = [change for change in step.changes if self._subject.has_change(change)]
            life = step.node, bisect(self._starts[step.node], step.index)
            cause = step.timer, received, operations_of_line(step, self._subject)
            earlier = first.setdefault((life, cause, outputs, repr((step.writes, changes))), step)
            if earlier is not step:
                self._repeats.setdefault(earlier.index, []).append(step.index)
        return list(first.values())

    def _restarts(self) -> Iterator[int]:
        by_node: dict[NodeId, list[int]] = {}
        for step in self._steps:
            if step.kind == "crash" or (step.kind == "start" and step.previous is not None):
                by_node.setdefault(step.node, []).append(step.index)
        return (index for indexes in by_node.values() for index in indexes[-2 * MOST_RESTARTS :])


def _changes_role(step: Step) -> bool:
    """Whether a step changes the node's `role`, or an attribute that is True or False."""
    top = (change for change in step.changes if len(change.path) == 1)
    return any(change.path == ("role",) or isinstance(change.after, bool) for change in top)


def _content(message: Any) -> str:
    """A message without what differs between its retries."""
    if isinstance(message, Line):
        return repr(content_of(message))
    return repr(message.command if isinstance(message, Request) else message)
