"""The runs of a plan without some of its steps.

Each step of a schedule has its own random stream, so removing a step changes only its own consequences.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cached_property
from typing import TypeAlias

import msgspec

from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.results.harms.cells.matching import matched_rows, steps_by_key
from splitbrain.experiments.results.harms.cells.step_titles import titles_of
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.reader import RunReader
from splitbrain.experiments.tools.search.counterexample.counts import Counts, Limits, counts_of, slow_limits_ns

Place: TypeAlias = tuple[int, ...]
"""A step's index in the schedule, then in its block, and so on."""

Rerun: TypeAlias = Callable[[Plan, str], Run]
"""Simulates a plan. The text says which one it is, for a line of progress."""


class Omissions:
    """The runs of one plan. Each schedule runs once, when it is first needed."""

    def __init__(self, plan: Plan, rerun: Rerun) -> None:
        self.plan, self._rerun = msgspec.structs.replace(plan, fabric="sim"), rerun
        self.steps = dict(steps_within(plan.chaos))
        self.outermost = tuple(place for place in self.steps if len(place) == 1)
        self._runs: list[Run] = []
        self._counts: dict[frozenset[Place], Counts] = {}

    def plan_without(self, places: Iterable[Place]) -> Plan:
        return msgspec.structs.replace(self.plan, chaos=without_all(self.plan.chaos, places))

    @property
    def foreseen_plans(self) -> list[Plan]:
        """Those with all steps, without each, and without any."""
        return [self.plan_without(places) for places in ((), *([place] for place in self.steps), self.outermost)]

    def without(self, places: Collection[Place]) -> Run:
        """The run without these steps."""
        plan = self.plan_without(places)
        for known in self._runs:
            if known.plan.chaos == plan.chaos:
                return known
        self._runs.append(Run(plan, self._rerun(plan, self._label(places)).summary))
        return self._runs[-1]

    @property
    def whole(self) -> Run:
        return self.without(())

    def counts(self, places: Collection[Place]) -> Counts:
        """Of the run without these steps. Answers are slow from the same waits in all runs."""
        if frozenset(places) not in self._counts:
            run = self.without(places)
            self._counts[frozenset(places)] = counts_of(run, RunReader(()).read(run), self._limits_ns)
        return self._counts[frozenset(places)]

    @cached_property
    def _limits_ns(self) -> Limits:
        whole, calm = map(RunReader(()).read, (self.whole, self.without(self.outermost)))
        return slow_limits_ns(whole, calm) if whole and calm else {}

    def _label(self, places: Collection[Place]) -> str:
        if not places:
            return "with all faults"
        if len(places) == 1:
            (place,) = places
            title, _ = title_and_labels(self.whole, self.steps[place])
            return f"without {step_text(number_of(place), title)}"
        if set(places) == set(self.outermost):
            return "without any fault"
        return f"without steps {some(list(map(number_of, places)))}"


def title_and_labels(run: Run, step: Step) -> tuple[str, tuple[str, ...]]:
    """A step's title, and the labels of its first injections. One that has no row is called by its name."""
    plan, _ = run
    own = list(every_step([step]))
    keys = {key for key, written in steps_by_key(plan.chaos).items() if any(written is member for member in own)}
    rows = [match[0] for match in matched_rows([run])]
    injected = tuple(dict.fromkeys(entry for row in rows for entry in row.row.steps if entry.key in keys))
    labels = tuple(label for entry in injected for label in entry.labels)
    if not injected or (step.label and step.children):
        return step.label or step.name.replace("_", " "), labels
    own_row = rows[0]._replace(row=msgspec.structs.replace(rows[0].row, steps=injected))
    (title,) = titles_of([{0: own_row}])
    return title, labels


def steps_within(steps: Sequence[Step], above: Place = ()) -> Iterator[tuple[Place, Step]]:
    """Yield (place, step) for each step, a block before its members. Waits break nothing and are left out.

    A block's only member is not listed separately.
    """
    for at, step in enumerate(steps):
        members = step.children
        if step.fault is not None or members:
            yield (*above, at), step
        if len(members) > 1:
            yield from steps_within(members, (*above, at))


def without(steps: tuple[Step, ...], path: Place) -> tuple[Step, ...]:
    """The steps without the one at this path. In a sequence a wait replaces it, so later steps keep their times."""
    at, below = path[0], path[1:]
    step = steps[at]
    kept: tuple[Step, ...] = ()
    if below and not step.together:
        gone = step.children[below[0]]
        if len(below) == 1 and (gone.for_ns is not None or step.one_of):  # a shorter `one_of` would draw other steps
            waited = Step(wait_ns=gone.for_ns or 0, shortest_ns=gone.shortest_ns, key=gone.key)
            members = (*step.children[: below[0]], waited, *step.children[below[0] + 1 :])
        else:
            members = without(step.children, below)
        kept = (msgspec.structs.replace(step, **{step.name: members}),)
    elif below:
        kept = (msgspec.structs.replace(step, together=without(step.together, below)),)
    if kept and not kept[0].children:  # a block without members can't run
        kept = (msgspec.structs.replace(kept[0], wait_ns=step.for_ns or 0, for_ns=None),)
    return (*steps[:at], *kept, *steps[at + 1 :])


def without_all(steps: tuple[Step, ...], places: Iterable[Place]) -> tuple[Step, ...]:
    """The steps without those at these places, of which none may lie within another."""
    for place in sorted(places, reverse=True):  # so that the places before it stay valid
        steps = without(steps, place)
    return steps


def name_of(step: Step, *path: int) -> str:
    """A step's name: its label, or else its fault and its position in the schedule, such as 2 or 2.1."""
    return step.label or f"{step.name} (step {number_of(path)})"


def step_text(number: str, title: str) -> str:
    """How the screen names a step: `step 2 (n1 killed)`."""
    return f"step {number} ({title})"


def number_of(place: Place) -> str:
    """A step's position as users count: `2`, `2.1`."""
    return ".".join(str(at + 1) for at in place)


def has_members(place: Place, places: Iterable[Place]) -> bool:
    """Whether some of the places lie within the block at a place."""
    return any(other != place and other[: len(place)] == place for other in places)
