"""Expands a schedule into a flat list of its steps, and says how often each is due.

A step has `count` *rounds* of `repeat` *turns*. One that recurs without a `count` is due as often as its turn came, and
at least once. A step that chance decides is due whenever it is drawn.
"""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.chaos.schedule import Step, names_in
from splitbrain.experiments.define.plan import Plan


class ExpandedStep(NamedTuple):
    """A step with what the blocks around it add."""

    step: Step
    top: Step  # the outermost block, or the step itself: the one with the trigger
    place: str  # its index in the schedule and in each block: `2.0`
    keys: tuple[str, ...]  # those of the blocks, then its own
    repeats: int  # in one round of `top`
    is_by_chance: bool  # whether a draw decides on it, on a block around it, or on a step that `top` comes `after`
    is_at_random_times: bool  # whether chance decides when `top` begins, or whether it does

    @property
    def key(self) -> str:
        return self.keys[-1]

    @property
    def top_key(self) -> str:
        return self.keys[0]

    @property
    def rounds(self) -> int | None:
        """How often `top` must begin; None if the run decides. Beside `random` or `end`, a count is a maximum."""
        if self.top.at_ns is not None:
            return 1
        if self.top.between_ns or self.top.end_ns is not None:
            return None
        return self.top.count

    @property
    def recurs(self) -> bool:
        """Whether the schedule gives it several turns."""
        top = self.top
        return self.repeats > 1 or bool(top.every_ns or top.between_ns) or (top.count or 1) > 1

    @property
    def due(self) -> int:
        """How many turns it must have at least."""
        return 1 if self.is_by_chance else self.repeats * (self.rounds or 1)


def expanded_steps(plan: Plan) -> list[ExpandedStep]:
    """All steps, blocks too. A step `after` one that chance decides depends on chance as well."""
    by_chance: set[str] = set()
    while True:  # each pass follows the chains of `after` one step further
        steps: list[ExpandedStep] = []
        for index, top in enumerate(plan.chaos):
            is_by_chance = not by_chance.isdisjoint(names_in(top.after))
            is_at_random_times = is_by_chance or bool(top.between_ns)
            steps += _within(ExpandedStep(top, top, "", (), 1, is_by_chance, is_at_random_times), top, index)
        labels = {expanded.step.label for expanded in steps if expanded.is_by_chance and expanded.step.label}
        if labels == by_chance:
            return steps
        by_chance = labels


def _within(block: ExpandedStep, step: Step, index: int) -> Iterator[ExpandedStep]:
    """A step of a block, and those inside it. Keys are those of `chaos.schedule.keyed`."""
    expanded = block._replace(
        step=step,
        place=f"{block.place}.{index}".lstrip("."),
        keys=(*block.keys, step.key or ".".join((*block.keys[-1:], str(index)))),
        repeats=block.repeats * step.repeat,
        is_by_chance=block.is_by_chance or step.probability < 1 or bool(step.between_ns or step.one_of),
    )
    yield expanded
    for child_index, child in enumerate(step.children):
        yield from _within(expanded, child, child_index)


def places_by_key(plan: Plan) -> dict[str, str]:
    """For the key of each step, its `place` in a record."""
    return {expanded.key: expanded.place for expanded in expanded_steps(plan)}
