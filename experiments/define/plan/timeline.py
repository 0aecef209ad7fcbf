"""A schedule as a timeline: when each fault begins and ends, before anything is run."""

from collections.abc import Iterator
from itertools import islice
from typing import Any, NamedTuple

import msgspec

from splitbrain.actors.settings import settings_from, targets_in
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.schedule import (
    Occurrence,
    fault_of,
    for_in_block_ns,
    keyed,
    length_ns,
    names_in,
    occurrences,
    steps_in_turn,
)
from splitbrain.chaos.targets import LEADER_WORDS, TELLER, how_many, is_drawn
from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.parameters import system_names
from splitbrain.experiments.define.plan.stored import stand_in
from splitbrain.experiments.define.spec.fitted import why_left_out
from splitbrain.experiments.define.spec.setting_text import duration_text, value_text
from splitbrain.experiments.define.spec.systems import short_name
from splitbrain.experiments.text.plurals import counted

WIDTH = 24  # of the bars: most steps fit beside them in 80 columns
AT_RUN_TIME = (*LEADER_WORDS, TELLER, "follower", "hottest", "random", "hit by ")
"""Target words, or their prefixes, whose nodes are known only at injection."""


class Bar(NamedTuple):
    """One injection, as planned."""

    step: int
    what: str
    start_ns: int
    end_ns: int
    resolved_later: bool


def bars(plan: Plan, most: int = 200) -> list[Bar]:
    """The first `most` injections of a plan in order of time; steps without a planned time are left out."""
    injections = []
    steps = keyed(plan.chaos)
    for number, (planned, step) in enumerate(zip(plan.chaos, steps, strict=True)):
        times = occurrences(step, seed=plan.seed, duration_ns=plan.duration_ns)
        for occurrence in islice((candidate for candidate in times if candidate.at_ns < plan.duration_ns), most):
            end_ns = _end_ns(plan, planned, occurrence)
            shown = planned
            if planned.one_of and planned.repeat == 1:
                drawn = steps_in_turn(planned, seed=plan.seed, draw=str(occurrence.number))
                shown = msgspec.structs.replace(planned, one_of=drawn)
            label = f"{describe(shown, plan)}{_conditions_text(planned)}"
            injections.append(Bar(number, label, occurrence.at_ns, end_ns, _later(shown, plan)))
    return sorted(injections, key=lambda bar: (bar.start_ns, bar.step))[:most]


def waiting(plan: Plan) -> Iterator[str]:
    """Describe the steps without a planned time, which wait for an event of the run."""
    if plan.steady_state is not None:
        yield f"nothing before: {plan.steady_state.condition}"
    for step in plan.chaos:
        if step.when is not None or step.after is not None:
            yield conditional(step, plan)
    yield from limits(plan)


def conditional(step: Step, plan: Plan | None = None) -> str:
    """Describe a step that waits for a condition or another step."""
    begins = f"after {' and '.join(names_in(step.after))}" if step.when is None else f"when {step.when}"
    begins += f", by {duration_text(step.timeout_ns)} at the latest" if step.timeout_ns is not None else ""
    begins += f", {counted(step.count, 'time')}" if step.count is not None else ""
    return f"{begins}: {describe(step, plan)}{_duration_text(step)}"


def limits(plan: Plan) -> Iterator[str]:
    """Faults that were left out or clipped, since the system does not claim to survive them, and what ends the run."""
    yield from why_left_out(plan.left_out, system_names(plan), plan.fabric)
    for text in plan.clipped:
        yield f"clipped for {system_names(plan)}: {text}"
    for text in plan.stop_when:
        yield f"the run ends when {text}"


def _end_ns(plan: Plan, step: Step, begun: Occurrence) -> int:
    """When an injection is over, as planned."""
    ends = _ends(plan, step, begun.at_ns, occurrence=str(begun.number), for_ns=begun.for_ns)
    return plan.duration_ns if ends.leaves_fault else min(plan.duration_ns, ends.next_ns)


class _Ends(NamedTuple):
    next_ns: int  # when the next step begins, as far as that is known
    leaves_fault: bool  # whether a fault has no planned end; it does not delay the next step


def _ends(plan: Plan, step: Step, at_ns: int, *, occurrence: str, for_ns: int | None) -> _Ends:
    leaves_fault = bool(step.fault) and for_ns is None and step.until_ns is None and not _ends_by_itself(step, plan)
    for repeat in range(step.repeat):
        draw = f"{occurrence}.{repeat}" if step.repeat > 1 else occurrence  # as the controller names it
        lasts_ns = length_ns(step, for_ns, seed=plan.seed, draw=draw)
        if step.fault and lasts_ns is not None:
            at_ns += lasts_ns
        elif step.until_ns is not None:
            at_ns = max(at_ns, step.until_ns)
        elif step.fault:
            at_ns += _moves_ns(plan, step)
        at_ns += length_ns(step, step.wait_ns, seed=plan.seed, draw=draw) or 0
        block_begin_ns = at_ns
        for child in step.together or steps_in_turn(step, seed=plan.seed, draw=draw):
            begin_ns = block_begin_ns if step.together else at_ns
            inner = _ends(plan, child, begin_ns, occurrence=draw, for_ns=for_in_block_ns(child, for_ns))
            at_ns = max(at_ns, inner.next_ns)
            leaves_fault |= inner.leaves_fault
    return _Ends(at_ns, leaves_fault)


def _ends_by_itself(step: Step, plan: Plan) -> bool:
    fault = _fault_of(step, plan)
    return fault is not None and (fault.is_momentary or fault.ends_with_its_moves)


def _moves_ns(plan: Plan, step: Step) -> int:
    """The duration of a fault that ends by itself."""
    fault = _fault_of(step, plan)
    if fault is None or not fault.ends_with_its_moves:
        return 0
    return fault.moves_ns(how_many(tuple(word for _, word in targets_in(fault)), topology_of(plan)))


def _fault_of(step: Step, plan: Plan | None) -> Fault | None:
    """A step's fault; None if it is from another version or a lost file, or user-defined and there is no plan."""
    if plan is None and ":" in (step.fault or ""):
        return None
    try:
        kind = stand_in(plan, step.fault or "", Fault)
        return fault_of(step) if kind is None else settings_from(step.settings, kind)
    except KeyError, ValueError:
        return None


def describe(step: Step, plan: Plan | None = None) -> str:
    """A step in the words of the file, without its own times, but with those of the steps inside it."""
    if step.fault is None:
        inside = ", ".join(f"{describe(child, plan)}{_duration_text(child)}" for child in step.children)
        return f"{step.name} [{inside}]" if inside else f"wait {_length_text(step)}"
    settings = _fault_of(step, plan)
    if settings is None:
        return f"{short_name(step.fault)} {step.settings or ''}".strip()
    parts = []
    for field in msgspec.structs.fields(type(settings)):
        value = getattr(settings, field.name)
        if field.required or value != field.default:
            key = field.name.removesuffix("_ns")
            parts.append(f"{key}: {_words(value) if isinstance(value, tuple) else value_text(value, field.type)}")
    return f"{short_name(step.fault)} {{{', '.join(parts)}}}"


def _duration_text(step: Step) -> str:
    """The duration and conditions of a step, which a bar can't show."""
    parts = [f" until {duration_text(step.until_ns)}"] if step.until_ns is not None else []
    parts += [f" for {_length_text(step)}{' at most' if step.until else ''}"] if step.for_ns is not None else []
    return "".join(parts) + _conditions_text(step)


def _length_text(step: Step) -> str:
    """The step's `for` or `wait`."""
    longest = duration_text(step.for_ns or step.wait_ns or 0)
    return longest if step.shortest_ns is None else f"{duration_text(step.shortest_ns)}..{longest}"


def _conditions_text(step: Step) -> str:
    """The parts of a step that are decided during the run: its end condition, repeats and probability."""
    parts = [f" until {step.until}"] if step.until is not None else []
    parts += [f" {step.repeat} times"] if step.repeat > 1 else []
    parts += [f" with a chance of {step.probability:.3g}"] if step.probability < 1 else []
    return "".join(parts)


def lines(plan: Plan) -> Iterator[str]:
    """The timeline as text, one line per injection, to scale."""
    scale = plan.duration_ns / WIDTH
    yield f"{'':>10}  |0s{duration_text(plan.duration_ns):>{WIDTH - 2}}|"
    planned = bars(plan)
    for bar in planned:
        start = min(WIDTH - 1, int(bar.start_ns / scale))
        length = max(1, round(bar.end_ns / scale) - start)
        drawn = (" " * start + "=" * length)[:WIDTH]
        later = " *" if bar.resolved_later else ""
        yield f"{duration_text(bar.start_ns):>10}  |{drawn:<{WIDTH}}|  {bar.what}{later}"
    for text in waiting(plan):
        yield f"{'?':>10}  {text}"
    if any(bar.resolved_later for bar in planned):
        yield "* its servers are chosen when it is injected"


def _later(step: Step, plan: Plan) -> bool:
    """Whether a step's targets are known only at run time."""
    if step.fault is None:
        return any(_later(inner, plan) for inner in step.children)
    fault = _fault_of(step, plan)
    if fault is None:
        return True
    if isinstance(fault, Partition) and (fault.halves or fault.bridge):
        return True
    return any(is_drawn(word) or word.removeprefix("not ").startswith(AT_RUN_TIME) for _, word in targets_in(fault))


def _words(value: Any) -> str:
    """A target as the file would have it."""
    if isinstance(value, tuple):
        inner = ", ".join(map(_words, value))
        return inner if len(value) == 1 else f"[{inner}]"
    return str(value)
