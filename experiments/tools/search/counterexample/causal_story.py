"""The story of a violation: the messages, calls, timers and faults that led to it, with their contents."""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from heapq import merge
from itertools import groupby, islice
from pathlib import Path

from splitbrain.actors.meters import CounterAdded, GaugeSet
from splitbrain.actors.programs.lines import ServerReady
from splitbrain.cluster.journal import InvariantBroken
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.run.trial import LIVELOCK
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import without_folders
from splitbrain.experiments.tools.search.counterexample.fault_words import fault_sentences
from splitbrain.experiments.tools.search.counterexample.program_words import program_notes
from splitbrain.experiments.tools.search.counterexample.pruning import operations_of_line, relevant_steps
from splitbrain.experiments.tools.search.counterexample.server_story import server_story
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.counterexample.step_words import StepWords, told_events
from splitbrain.experiments.tools.search.counterexample.steps import Execution, Step, StoryLine
from splitbrain.experiments.tools.search.counterexample.story_layout import Paragraph, Part, Story, TimedLine, rows_of
from splitbrain.experiments.tools.search.counterexample.story_subject import Subject

STORY = "What happens:"  # its heading
LONGEST_WHOLE = 80  # steps of an order
MOST_AFTER_ORDER = 20  # steps that are told because messages were under way at its end
PLAIN_CRASH = re.compile(r"[\w, -]+ crash(es)?")  # the crash's own step says more
OF_SERVERS = "A role is shown when a probe sees it. `splitbrain run FILE` keeps the whole logs."

NOTATION = {
    r"(?m)^ *>": "The checker's message refers to the lines that are marked with >.",
    r" -> .* =>": "a -> b: M => ... means that b handles the message M from a, and then what b does.",
    r"\[\d+ +times]": "[3 times] marks the first of 3 equal steps.",
    r"\bc\d+/\d+:": "c1/4 means process 4 of client c1. A process sends one operation at a time.",
}
"""A pattern in a story -> the sentence that explains it."""


def causal_story(plan: Plan, violations: Sequence[Violation]) -> list[str]:
    """The rows of the story that `tell` tells."""
    return tell(plan, violations).rows


def tell(plan: Plan, violations: Sequence[Violation], *, folders: Collection[Path] = ()) -> Story:
    """Simulate a plan and tell what led to its violations.

    A short order is taken to be shrunk, and is told whole. The last rows say how many steps are left out, and explain
    the notation. Files inside `folders` are named by relative paths.
    """
    if livelock := next((violation for violation in violations if violation.property == LIVELOCK), None):
        return Story([*livelock.values, "Only some of the last steps are shown."], livelock.time_ns or 0)
    if kind_of(plan).has_containers:
        return _tell_of_servers(plan, violations)
    execution = execution_of(plan, violations)
    whole = plan.begins_with_order and len(plan.order or ()) <= LONGEST_WHOLE
    subject = Subject(execution, violations)
    steps = _every_step(execution, subject) if whole else relevant_steps(execution, subject)
    words = StepWords(execution, subject, {step.index for step in steps}, whole=whole)
    end_ns = execution.steps[subject.end].time_ns
    faults = [
        StoryLine(time_ns, text)
        for time_ns, text in sorted(fault_sentences(execution.recording), key=lambda fault: fault[0])
        if time_ns <= end_ns and not PLAIN_CRASH.fullmatch(text)
    ]
    lines = merge(faults, _lines(steps, subject, words, whole=whole), key=lambda line: line.time_ns)
    lines = (line._replace(text=without_folders(line.text, folders)) for line in lines)
    parts: list[Part] = [TimedLine(line, words.time(line.time_ns)) for line in lines]
    if whole and any(isinstance(event, InvariantBroken) for event in execution.steps[subject.end].events):
        parts += [Paragraph(state, hang=2) for state in words.last_states()]
    parts += [Paragraph(text, hang=6) for text in words.assertion()]
    parts += map(Paragraph, _early_sends(execution, steps))
    notes: list[Part] = [*_notation(rows_of(parts))]
    if left_out := sum(step not in steps and not _is_idle_start(step) for step in execution.steps[: subject.end + 1]):
        others = counted(left_out, "other step")
        notes.insert(0, f"Not shown: {others}. `splitbrain replay FILE --around TIME` shows them.")
    if words.is_of_program:
        notes.append(Paragraph(" ".join(program_notes(plan, execution.recording.topology, violations))))
    return Story([*parts, *notes, *_numbers_of_nodes(execution, steps)], end_ns)


def _tell_of_servers(plan: Plan, violations: Sequence[Violation]) -> Story:
    lines = server_story(plan, violations)
    parts = [TimedLine(line, f"{line.time_ns / 1e6:.1f} ms") for line in lines]
    return Story([*parts, OF_SERVERS, *_notation(rows_of(parts))], lines[-1].time_ns if lines else 0)


def _early_sends(execution: Execution, steps: Iterable[Step]) -> Iterable[str]:
    """A sentence for each send and later write in the code, if the message arrived and a told crash lost the write."""
    sentences: dict[object, str] = {}
    for step in (undone for crash in steps for undone in execution.undone_by(crash)):
        for send in (send for send in step.early if send.deliveries):
            sent_at, written_at = (f" ({line})" if line else "" for line in (send.line, step.write_line))
            sentences.setdefault(
                (send.line, step.write_line),
                f"{execution.recording.topology.name(step.node)} sent {type(send.message).__name__}{sent_at} before "
                f"the write{written_at} that its crash lost. A message waits only for the writes before it.",
            )
    return sentences.values()


def _notation(rows: Sequence[str]) -> list[str]:
    return [sentence for pattern, sentence in NOTATION.items() if re.search(pattern, "\n".join(rows))]


def comparable_events(
    failing: Execution, passing: Execution, violations: Sequence[Violation]
) -> tuple[list[StoryLine], list[StoryLine]]:
    """The events of two runs, of the kinds that the failing run's story tells. Meters differ in any two runs."""
    subject = Subject(failing, violations)
    words = StepWords(failing, subject, (), whole=False)
    kinds = {type(event) for step in relevant_steps(failing, subject) for event in told_events(step)}
    kinds -= {CounterAdded, GaugeSet}

    def lines_of(execution: Execution) -> list[StoryLine]:
        return [
            StoryLine(step.time_ns, f"{words.name(step)} {words.event(event)}")
            for step in execution.steps
            for event in told_events(step)
            if type(event) in kinds
        ]

    return lines_of(failing), lines_of(passing)


def _numbers_of_nodes(execution: Execution, steps: Iterable[Step]) -> list[Paragraph]:
    """A note on the ids of nodes, if servers with peers have attributes whose types are not declared."""
    topology = execution.recording.topology
    changing = {step.node for step in steps if step.changes}
    if not any(len(topology.peers(node)) > 1 and not execution.hints[node] for node in changing):
        return []
    numbers = ", ".join(f"{node} is {topology.name(node)}" for node in range(len(topology.regions)))
    return [Paragraph(f"Where the code keeps a node as a number, {numbers}.", most_rows=2)]


def _every_step(execution: Execution, subject: Subject) -> dict[Step, int]:
    steps = execution.steps[: subject.end + 1]
    every = {step: 0 for step in steps if not (step.is_after_order or _is_idle_start(step) or _is_in_vain(step))}
    every |= {step: 0 for step in steps if step.index in subject.marked}
    every |= dict.fromkeys(islice(_left_by_order(steps), MOST_AFTER_ORDER), 0)
    later = relevant_steps(execution, subject) if steps[-1].is_after_order else {}
    every |= {step: repeats for step, repeats in later.items() if step.is_after_order}
    return dict(sorted(every.items(), key=lambda item: item[0].index))


def _left_by_order(steps: Sequence[Step]) -> Iterator[Step]:
    """The deliveries that an order has left to the final phase, and those that they cause."""
    causes = {step.index for step in steps if not step.is_after_order}
    for step in steps:
        if step.is_after_order and step.kind == "message" and step.trigger in causes:
            causes.add(step.index)
            yield step


def _is_in_vain(step: Step) -> bool:
    """Whether a step is a server's timer that only sends messages that never arrive, such as heartbeats."""
    is_only_sending = step.kind == "timer" and step.state and not (step.changes or step.writes or step.events)
    return bool(is_only_sending and step.sent) and not any(send.deliveries for send in step.sent)


def _is_idle_start(step: Step) -> bool:
    is_handshake = step.received is not None and isinstance(step.received.message, ServerReady)
    return (step.previous is None or is_handshake) and not step.sent and not step.writes


def _lines(steps: Mapping[Step, int], subject: Subject, words: StepWords, *, whole: bool) -> Iterator[StoryLine]:
    """A line for each step, with the number of its repeats. Unless `whole`, equal successive steps share one."""

    def likeness(step: Step) -> object:
        if whole:
            return step
        return words.line(step, ""), step.index in subject.marked, operations_of_line(step, subject)

    for _, equal in groupby(steps, key=likeness):
        first, *others = equal
        names = Counter[str]()
        for step in (first, *others):
            names[words.name(step)] += 1 + steps[step]
        text, times = words.line(first, ", ".join(names)), min(names.values())
        repeats = f" [{times} times]" if times > 1 else ""
        yield StoryLine(first.time_ns, f"{text}{repeats}", first.index in subject.marked)
