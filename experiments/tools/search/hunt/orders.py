"""Tries the orders of a seed, with the settings that the seed has drawn for its run."""

import time
from collections.abc import Iterable
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.actors.node import Actor, invariant_hooks
from splitbrain.cluster.fabric import SharedState
from splitbrain.cluster.failures import CannotStep
from splitbrain.cluster.guard.unnoticed import unnoticed
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.actors import client_pools, servers_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.measure.checkers.coverage import coverages
from splitbrain.experiments.measure.checkers.own.errors import stop_search
from splitbrain.experiments.results.judge.verdicts import reads_operations
from splitbrain.experiments.run.collecting import collect_last_order
from splitbrain.experiments.run.shared_state import private_document, private_names, with_private
from splitbrain.experiments.run.trial import CRASHED, Trial, plan_of_drawn, try_plan
from splitbrain.experiments.tools.search.counterexample.shrink.programs import LONGER_WAIT
from splitbrain.experiments.tools.search.hunt.order_space import fault_model, file_checks, order_document
from splitbrain.experiments.tools.search.hunt.order_tally import SeedOrders
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.orders.checks import holds_in_any_order
from splitbrain.experiments.tools.search.orders.counterexample import document_of
from splitbrain.experiments.tools.search.orders.probes import Probes, is_users
from splitbrain.experiments.tools.search.orders.random_order import Walked, run_random_order
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject
from splitbrain.experiments.tools.search.orders.traits import Traits
from splitbrain.experiments.tools.search.orders.unreached import parts_of

ENTRIES_PER_ORDER = 350  # of a seed's run; so the orders of a user's code get most of the time
HISTORY_FACTOR = 3  # `check_with_history` slows a timed run, which copies the states that wait for a sync
FEWEST, MOST = 12, 200


class FailingOrder(NamedTuple):
    """An order that has failed, and its run as a file."""

    document: dict[str, Any]
    trial: Trial


class SeedWatch:
    """Notes which of the user's code a seed reaches. Its run and its orders belong inside `with self.probes`."""

    def __init__(self, plan: Plan) -> None:
        servers = dict.fromkeys(server.kind for server in servers_of(plan))
        self._kinds = tuple(dict.fromkeys((*servers, *(pool.kind for pool in client_pools(plan)))))
        self.probes = Probes(self._kinds)
        self.passed: set[int] = set()  # with `probes.passed`, all probes that have run
        self.shared: dict[SharedState, None] = {}  # the state in classes and modules that has changed
        self.tried = SeedOrders(hint=_invariant_hint(servers), shows_states=any(map(is_users, servers)))

    def default_count(self, run: Trial) -> int:
        """How many long orders go with a run. Built-in systems have adversaries, and programs are slow to start."""
        if not self.probes.blocks:
            return 1
        count = run.entries // ENTRIES_PER_ORDER
        if any(kind.check_with_history is not Actor.check_with_history for kind in self._kinds):
            count *= HISTORY_FACTOR
        return min(MOST, max(FEWEST, count))

    def result(self) -> SeedOrders:
        """What the seed has tried and reached."""
        parts = parts_of(self._kinds, self.probes, self.passed.union(self.probes.passed))
        return replace(self.tried, parts=list(parts))


class OrderSearch:
    """The orders of one drawn document."""

    def __init__(
        self, space: SearchSpace, document: dict[str, Any], file: ExperimentFile, judges: frozenset[str] | None
    ) -> None:
        self._checks = file_checks(file, judges)
        self._base = order_document(document, self._checks)
        self._subject = Subject(plan_of_drawn(self._base))
        self._reads_states = kind_of(self._subject.plan).can("read_state")
        self._model = fault_model(space, file, self._subject.topology)
        self._traits = Traits()
        self._private: dict[tuple[SharedState, ...], Subject | None] = {}  # by the state that has changed

    def try_orders(
        self, watch: SeedWatch, seed: int, count: int, *, by_cost: bool = False, deadline_s: float | None = None
    ) -> FailingOrder | None:
        """Try orders until one fails, and add them to `watch`.

        Args:
            by_cost: whether a short order counts only as a part of one.
            deadline_s: by `time.monotonic`; no order starts after it.
        """
        rng, tried, spent = stream(seed, "hunt", "orders"), watch.tried, 0.0
        tried.left_out = [name for name in self._checks if name not in self._subject.plan.check]
        watch.passed.update(watch.probes.passed)
        while spent < count:
            if deadline_s is not None and time.monotonic() >= deadline_s:
                tried.is_unfinished = True
                break
            try:
                run, coverage, cost = self._run_order(self._subject, rng.getrandbits(40), watch)
            except CannotStep as error:
                tried.why_not = f"a program can't run in virtual time: {error.reason}"
                break
            watch.passed |= coverage.blocks()
            tried.count += 1
            spent += cost if by_cost else 1
            if not run.judged <= tried.decided:
                tried.decided |= _tested_by(run)
            tried.steps += len(run.steps)
            stop_search(run.mistakes, "in an interleaving")
            if not run.violated and (run.shared or watch.shared):
                run = self._repeated(run, watch)
            if not run.violated:
                tried.states.append(sorted(coverage.states) if self._reads_states else [])
            elif (failing := self._as_file(run)).trial.violated:
                return failing
            else:  # only the checks of a final phase may pass by its longer wait
                tried.unconfirmed += any(
                    name == CRASHED or holds_in_any_order(name, self._checks.get(name), has_final=False)
                    for name in run.violated
                )
            del run, coverage
            collect_last_order()
        return None

    def _run_order(self, subject: Subject, seed: int, watch: SeedWatch) -> Walked:
        return run_random_order(subject, self._model, seed, watch.probes, self._traits)

    def _repeated(self, run: OrderRun, watch: SeedWatch) -> OrderRun:
        """The order of the same seed, with the changed state private to each server; else the first one."""
        watch.shared.update(dict.fromkeys(run.shared))
        shared, plan = tuple(watch.shared), self._subject.plan
        if shared not in self._private:
            names = private_names(plan, shared)
            self._private[shared] = Subject(with_private(plan, names)) if names else None
        if (subject := self._private[shared]) is None:
            return run
        with unnoticed():
            again = self._run_order(subject, run.seed, watch).run
        watch.shared.update(dict.fromkeys(again.shared))
        return again

    def _as_file(self, run: OrderRun) -> FailingOrder:
        """Run a failing order as a file, with a longer wait in its final phase: a slow system is not wrong."""
        document, final = document_of(self._base, self._subject, run.seed, run.steps), self._subject.plan.final
        if run.subject is not self._subject:
            document = private_document(document, run.subject.setup.private_state)
        if final is not None:
            wait = duration_text(final.wait_ns * LONGER_WAIT)
            document["final"] = {**(document.get("final") or {}), "wait": wait}
        return FailingOrder(document, try_plan(plan_of_drawn(document)))


def _tested_by(run: OrderRun) -> set[str]:
    """The checks that an order has put to the test. One that reads operations needs a read that saw a change."""
    parts = coverages(run.recording.history, run.recording.models)
    if all(any(part.witnesses()) and not part.first_gap() for part in parts):
        return run.decided
    return {name for name in run.decided if name in run.violated or not reads_operations(name)}


def _invariant_hint(servers: Iterable[type[Actor]]) -> str:
    """How invariants would let a hunt of a user's servers find more; "" if they have some."""
    users = [kind for kind in servers if is_users(kind)]
    if any(map(invariant_hooks, users)):
        return ""
    names = " or ".join(kind.__name__ for kind in users)
    hint = f"an invariant of {names} (check_with_peers) would show a bug at its step, before a client sees it"
    return hint if users else ""
