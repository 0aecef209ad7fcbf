"""Shrinks a failing order until no step can go, by delta debugging (Zeller and Hildebrandt, 2002).

A run costs as much as it has steps, so the passes that remove most come first. They work on linked steps. The last pass
removes single steps as they are written, as a reader would.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Sequence
from contextlib import suppress
from typing import NamedTuple

from splitbrain.cluster.order_steps import Action, OrderStep
from splitbrain.experiments.measure.checkers.checker import split_check_name
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.results.judge.verdicts import verdicts_of
from splitbrain.experiments.run.trial import CRASHED
from splitbrain.experiments.tools.search.counterexample.shrink.still_fails import LIKE, OutOfBudget
from splitbrain.experiments.tools.search.orders.linked import Follower, Linked, numbered
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject

ENDINGS: dict[Action, Action] = {"crash": "start", "stall": "sync", "cut": "heal"}
SHORT = 60  # steps; a longer order gets the coarse passes again whenever it has halved


class ShrunkOrder(NamedTuple):
    """The result of shrinking."""

    steps: list[OrderStep]
    runs: int
    is_minimal: bool  # False: the budget ran out, or an interrupt came


def shrink_order(
    subject: Subject,
    seed: int,
    steps: Sequence[OrderStep],
    *,
    violation: str,
    budget_runs: int,
    watch: Callable[[int, int], None] = lambda runs, steps: None,
) -> ShrunkOrder:
    """Shrink an order that violates `violation`. An interrupt ends it with the best order so far.

    Args:
        watch: called after each run, with the runs so far and the length of the best order.
    """
    shrinker = _Shrinker(subject, seed, list(steps), violation=violation, budget_runs=budget_runs, watch=watch)
    with suppress(OutOfBudget, KeyboardInterrupt):
        shrinker.remove_linked()
        shrinker.remove_written()
        return ShrunkOrder(shrinker.best, shrinker.runs, is_minimal=True)
    return ShrunkOrder(shrinker.best, shrinker.runs, is_minimal=False)


def failure_kind(violation: str, cases: Sequence[Violation]) -> str:
    """What tells one failure of a check from another: the exception, the property, or an assertion up to its values."""
    if not cases or split_check_name(violation)[0] not in (CRASHED, "invariants", *LIKE):
        return ""
    return re.split(r"[^a-zA-Z ]", cases[0].property)[0]


def failure_of(run: OrderRun, violation: str) -> str | None:
    """The `failure_kind` of a run that has ended; None if it does not show the violation."""
    if violation not in run.violated:
        return None
    if violation == CRASHED:
        return failure_kind(violation, [Violation(property=type(run.error).__name__, text="")])
    return failure_kind(violation, verdicts_of([violation], run.recording)[violation].violations)


class _Shrinker:
    def __init__(
        self,
        subject: Subject,
        seed: int,
        steps: list[OrderStep],
        *,
        violation: str,
        budget_runs: int,
        watch: Callable[[int, int], None],
    ) -> None:
        self.best, self.runs = steps, 0
        self._subject, self._seed, self._violation = subject, seed, violation
        self._budget_runs, self._watch = budget_runs, watch
        self._failure: str | None = None  # of the first run
        self._linked: list[Linked] = []  # the steps of `best`
        self._passed: set[tuple[int, ...]] = set()  # the numbers of the candidates that did not fail

    def remove_linked(self) -> None:
        """Remove the end, groups of steps and ever smaller parts, until none of these can go."""
        self._try(numbered(self.best))
        self._remove([linked.number for linked in self._linked if linked.step.action == "wait"])
        self._remove_end()
        length = len(self._linked) + 1
        while len(self._linked) < length:
            length = len(self._linked)
            self._remove_groups(lambda step: step.key or None)
            self._remove_groups(lambda step: step.name if step.action == "request" else None)
            self._remove_requests()
            self._remove_groups(lambda step: step.node)
            self._remove_groups(lambda step: step.name or ENDINGS.get(step.action, step.action))
            self._remove_pairs()
            self._remove_parts()

    def _remove_end(self) -> None:
        """Bisect for the step after which a history is wrong. A broken invariant has ended its run already."""
        size = len(self._linked) if self._violation not in (CRASHED, "invariants") else 0
        while (size := size // 2) > len(self._linked) // 16:
            self._remove([linked.number for linked in self._linked[-size:]])

    def _remove_groups(self, group_of: Callable[[OrderStep], Hashable]) -> None:
        """Remove all steps of a group at once, the largest group first. None is no group."""
        groups = defaultdict(list)
        for linked in self._linked:
            groups[group_of(linked.step)].append(linked.number)
        groups.pop(None, None)
        for numbers in sorted(groups.values(), key=len, reverse=True):
            self._remove(numbers)

    def _remove_requests(self) -> None:
        """Remove ever fewer requests at a time. Each takes its messages with it."""
        size = sum(linked.step.action == "request" for linked in self._linked)
        while size := size // 2:
            self._remove_each([linked.number for linked in self._linked if linked.step.action == "request"], size)

    def _remove_parts(self) -> None:
        size = length = len(self._linked)
        while (size := size // 2) and not SHORT < len(self._linked) < length // 2:
            self._remove_each([linked.number for linked in self._linked], size)

    def _remove_each(self, numbers: list[int], size: int) -> None:
        for end in range(len(numbers), 0, -size):
            self._remove(numbers[max(0, end - size) : end])

    def _remove_pairs(self) -> None:
        """Remove a fault with the step that ends it: neither can go alone."""
        for first in reversed(self._linked):
            if first.step.action in ENDINGS:
                ending = OrderStep(ENDINGS[first.step.action], first.step.node, first.step.sender)
                later = [one.number for one in self._linked if one.number > first.number and one.step == ending]
                self._remove([first.number, *later[:1]])

    def remove_written(self) -> None:
        """Remove single steps until none can go. That includes the timers which fire without a step."""
        length = len(self.best) + 1
        while len(self.best) < length:
            length = len(self.best)
            for index in reversed(range(length)):
                if index < len(self.best):
                    self._try(numbered(self.best[:index] + self.best[index + 1 :]))

    def _remove(self, numbers: Collection[int]) -> None:
        removed = set(numbers)
        candidate = [linked for linked in self._linked if linked.number not in removed]
        kept = tuple(linked.number for linked in candidate)
        if len(kept) < len(self._linked) and kept not in self._passed and not self._try(candidate):
            self._passed.add(kept)

    def _try(self, candidate: list[Linked]) -> bool:
        """Whether a candidate fails as the first did. If so, its possible steps are the best. Raises OutOfBudget."""
        if self.runs >= self._budget_runs:
            raise OutOfBudget
        self.runs += 1
        with OrderRun(self._subject, self._seed) as run:
            follower = Follower(run)
            follower.follow(candidate)
        self._watch(self.runs, len(self.best))
        failure = failure_of(run, self._violation)
        if failure is None or self._failure not in (None, failure):
            return False
        self._failure, self._linked = failure, follower.taken
        self.best = [run.order.by_function(linked.step) for linked in follower.taken]
        return True
