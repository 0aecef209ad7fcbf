"""Searches the orders near a saved one, for a bug that has outlived a change of the code.

Each attempt keeps the old requests, faults and sequence, and guesses what has changed. Some kinds of message are taken
to be new, and arrive at once. A message or timer that is missing is taken to be renamed, or to need further steps
first. Only first deliveries and timers are added, so no attempt has a fault that the old order lacks.
"""

from collections.abc import Mapping, Sequence
from random import Random
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.call_names import function_in
from splitbrain.cluster.sim.order import Sent, overdue_timer
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.parts import systems_of
from splitbrain.experiments.run.trial import CRASHED, plan_of, try_document
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order
from splitbrain.experiments.tools.search.orders.counterexample import document_of
from splitbrain.experiments.tools.search.orders.run import LATEST_NS, OrderRun, Subject
from splitbrain.experiments.tools.search.orders.shrink import shrink_order

RUNS, SLOW_RUNS = 300, 20  # attempts, and as many runs for shrinking; the latter for programs
MOST_STEPS = 30_000  # of all attempts, so that a long order gets fewer
MOST_ADDED = 8  # steps in a row, to make an old one possible or after the last
MOST_PROMPT = 50  # deliveries in a row, since new messages may cause one another without end
ORIGIN = "Found near the interleaving of an earlier counterexample, after a change."


class Nearby(NamedTuple):
    """The result of a search."""

    runs: int = 0
    failing: dict[str, Any] | None = None  # the document of a shrunk order with the same violation


def search_nearby(document: Mapping[str, Any], violation: str) -> Nearby:
    """Try orders near that of a valid document; none unless it begins with an order. The same ones each time."""
    plan = plan_of(document)
    is_sound = holds_in_any_order(violation, plan.check_options.get(violation), has_final=plan.final is not None)
    if not (plan.begins_with_order and plan.order and (is_sound or violation == CRASHED)):
        return Nearby()
    subject, latest_ns = Subject(replace(plan, order=())), _latest_ns(document)
    most_runs = SLOW_RUNS if kind_of(plan).is_slow else RUNS
    runs = steps = 0
    while runs < most_runs and steps < MOST_STEPS:
        with OrderRun(subject, plan.seed) as run:
            run.start()
            _Attempt(run, plan.order, Random(runs), latest_ns=latest_ns).follow()
        runs, steps = runs + 1, steps + len(run.steps)
        if violation in run.violated:
            shrunk = shrink_order(subject, plan.seed, run.steps, violation=violation, budget_runs=most_runs)
            failing = document_of(document, subject, plan.seed, shrunk.steps)
            if violation in try_document(failing).violated:
                return Nearby(runs, failing)
    return Nearby(runs)


def _latest_ns(document: Mapping[str, Any]) -> int:
    """How far an added timer may move the clock: a system need not survive every delay."""
    systems = systems_of(file_model().model_validate(document)).values()
    limits = (system.tolerance(beyond=False).delay_limit() for system in systems)
    return min((limit.most_ns for limit in limits if limit is not None), default=LATEST_NS)


class _Attempt:
    """Follows an old order loosely, in a run that has started."""

    def __init__(self, run: OrderRun, old: Sequence[OrderStep], rng: Random, *, latest_ns: int) -> None:
        self._run, self._order, self._old, self._rng, self._latest_ns = run, run.order, old, rng, latest_ns
        self._old_names = {function_in(step.name) for step in old}
        self._prompt_share = rng.choice((0.0, 0.5, 0.5, 1.0))  # of the kinds that the old order does not name
        self._noise = rng.choice((0.0, 0.0, 1.5 / len(old)))  # the chance to leave a step out, and to add one
        self._is_prompt = dict.fromkeys(self._old_names, False)  # by function or type
        self._new_names: dict[str, str] = {}  # of messages, by their old ones
        self._held: list[Sent] = []  # all messages that did not arrive at once
        self._sorted = 0  # how many messages were delivered at once or held
        self._matches: dict[OrderStep, Sent] = {}  # by old step, so that a duplicate stays one

    def follow(self) -> None:
        """Take all steps. Raises what `OrderRun.take` raises."""
        rng = self._rng
        self._sort()
        for old in self._old:
            if rng.random() < self._noise:
                self._add_step()
            if old.action not in ("deliver", "timer") or rng.random() >= self._noise:
                self._follow(old)
        for _ in range(rng.choice((0, MOST_ADDED))):
            self._add_step()

    def _follow(self, old: OrderStep) -> None:
        step = self._step_for(old)
        for _ in range(self._rng.choice((0, 2, MOST_ADDED, MOST_ADDED))):
            if step is None:
                self._add_step(old.node if old.action == "timer" else old.sender)
                step = self._step_for(old)
        if step is not None:
            self._run.take(step)
            self._sort()

    def _step_for(self, old: OrderStep) -> OrderStep | None:
        """The step that takes an old one's place; None if its message or timer is missing."""
        if old.action == "timer":
            timers = [timer for timer in self._timers() if timer.node == old.node and timer.name not in self._old_names]
            return old if self._order.is_possible(old) else next(iter(timers), None)
        if old.action == "wait" and self._noise:  # a time-out may have changed
            time_ns = round(old.time_ns * self._rng.triangular(0.5, 2, 1))
            return replace(old, time_ns=time_ns) if self._run.loop.now_ns + time_ns <= self._latest_ns else old
        if old.action not in ("deliver", "drop"):
            return old
        if (sent := self._matches.get(old) or self._message_for(old)) is None:
            return None
        self._matches[old] = sent
        return replace(sent.delivery, action=old.action)

    def _message_for(self, old: OrderStep) -> Sent | None:
        rng, name = self._rng, self._new_names.get(old.name, old.name)
        on_link = [sent for sent in self._held if (sent.delivery.sender, sent.delivery.node) == (old.sender, old.node)]
        alike = [sent for sent in on_link if name in (sent.delivery.name, self._name(sent))]
        if not alike and old.name not in self._new_names:
            unknown = [new for new in map(self._name, on_link) if function_in(new) not in self._old_names]
            if unknown and rng.random() < 0.8:
                self._new_names[old.name] = rng.choice(unknown)
                return self._message_for(old)
        if old.nth <= len(alike) and alike[old.nth - 1].is_pending and rng.random() >= self._noise:
            return alike[old.nth - 1]
        pending = [sent for sent in alike if sent.is_pending]
        return rng.choice(pending) if pending and rng.random() < 0.3 else None

    def _name(self, sent: Sent) -> str:
        return self._order.calls.delivery(sent).name

    def _timers(self) -> list[OrderStep]:
        """The first timer of each node."""
        return [timer for node in self._run.loop.nodes.values() if (timer := overdue_timer(node, self._latest_ns))]

    def _add_step(self, node: int | None = None) -> None:
        """Deliver a pending message or fire a timer, mostly at this node."""
        steps = [*(sent.delivery for sent in self._held if sent.is_pending), *self._timers()]
        if steps:
            self._run.take(self._rng.choices(steps, [8 if step.node == node else 1 for step in steps])[0])
            self._sort()

    def _sort(self) -> None:
        """Deliver each new message at once, or hold it for the old steps."""
        delivered = 0
        while self._sorted < len(self._order.sent):
            sent = self._order.sent[self._sorted]
            self._sorted += 1
            kind = function_in(self._name(sent))
            if self._is_prompt.setdefault(kind, self._rng.random() < self._prompt_share) and delivered < MOST_PROMPT:
                delivered += 1
                self._run.take(sent.delivery)
            else:
                self._held.append(sent)
