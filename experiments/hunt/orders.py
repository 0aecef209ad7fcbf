"""Tries the orders of a seed, with the settings that the seed has drawn for its run."""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple
from zlib import crc32

from splitbrain.actors.node import Actor
from splitbrain.cluster.failures import CannotStep
from splitbrain.cluster.streams import stream
from splitbrain.experiments.checkers.checker import split_check_name
from splitbrain.experiments.counterexample.shrink.programs import LONGER_WAIT
from splitbrain.experiments.hunt.order_space import fault_model, order_document
from splitbrain.experiments.hunt.order_tally import Reached, SeedOrders
from splitbrain.experiments.hunt.search_space import SearchSpace
from splitbrain.experiments.orders.corpus import Recipe
from splitbrain.experiments.orders.counterexample import document_of
from splitbrain.experiments.orders.probes import INVARIANTS, Probes, is_users
from splitbrain.experiments.orders.random_order import draw_recipe, walk_recipe
from splitbrain.experiments.orders.run import OrderRun, Subject
from splitbrain.experiments.orders.unreached import parts_of
from splitbrain.experiments.plan.programs import has_programs
from splitbrain.experiments.run.trial import Trial, plan_of_drawn, try_plan
from splitbrain.experiments.spec.models import ExperimentFile
from splitbrain.experiments.spec.setting_text import duration_text

ENTRIES_PER_ORDER = 350  # of a seed's run; so the orders of a user's code get about three quarters of the time
FEWEST, MOST = 12, 200


class FailingOrder(NamedTuple):
    """An order that fails as a file too."""

    document: dict[str, Any]
    trial: Trial


class OrderSearch:
    """The orders of one drawn document. Its run and `try_orders` belong inside `with self.probes`."""

    def __init__(
        self, space: SearchSpace, document: dict[str, Any], file: ExperimentFile, judges: frozenset[str] | None
    ) -> None:
        self._base = order_document(document, file, judges)
        self._subject = Subject(plan_of_drawn(self._base))
        self._model = fault_model(space, file, self._subject.topology)
        self._kinds = tuple(dict.fromkeys(actor.kind for actor in self._subject.setup.actors))
        self.probes = Probes(self._kinds)
        self.tried = SeedOrders(hint=_invariant_hint(self._subject))

    def default_count(self, run: Trial) -> int:
        """How many orders go with a run. Built-in systems have adversaries, and programs are slow to start."""
        return min(MOST, max(FEWEST, run.entries // ENTRIES_PER_ORDER)) if self.probes.blocks else 1

    def try_orders(self, seed: int, count: int, kept: Sequence[Recipe]) -> FailingOrder | None:
        """Try orders until one fails, and add them to `tried`.

        Args:
            kept: recipes of earlier orders; it goes on from those that have the same settings.
        """
        rng, tried, passed = stream(seed, "hunt", "orders"), self.tried, set(self.probes.passed)
        settings = crc32(repr(self._base).encode())
        kept = [recipe for recipe in kept if recipe.settings == settings]
        failing = None
        while failing is None and tried.count < count:
            recipe = draw_recipe(rng, settings, kept)
            try:
                run, coverage = walk_recipe(self._subject, self._model, recipe, self.probes)
            except CannotStep as error:
                tried.why_not = f"a program can't run in virtual time: {error.reason}"
                break
            tried.count += 1
            tried.steps += len(run.steps)
            if run.violated:
                failing = self._confirmed(run)
            else:
                steps, states = coverage.features()
                tried.reached.append(Reached(recipe, steps, {} if has_programs(self._subject.plan) else states))
            passed |= coverage.blocks
        tried.parts = list(parts_of(self._kinds, self.probes, passed))
        return failing

    def _confirmed(self, run: OrderRun) -> FailingOrder | None:
        """Run a failing order as a file, with a longer wait in its final phase: a slow system is not wrong."""
        document, final = document_of(self._base, self._subject, run.seed, run.steps), self._subject.plan.final
        if final is not None:
            wait = duration_text(final.wait_ns * LONGER_WAIT)
            document["final"] = {**(document.get("final") or {}), "wait": wait}
        trial = try_plan(plan_of_drawn(document))
        self.tried.unconfirmed += not trial.violated and final is None
        return FailingOrder(document, trial) if trial.violated else None


def _invariant_hint(subject: Subject) -> str:
    """How invariants would let a hunt of a user's servers find more; "" if it has them."""
    kinds = dict.fromkeys(subject.setup.actors[server].kind for server in subject.topology.servers)
    users = [kind for kind in kinds if is_users(kind)]
    if not users:
        return ""
    names = " and ".join(kind.__name__ for kind in users)
    if not _have_invariants(users):
        return f"an invariant of {names} (check_with_peers) would show a bug at its step, before a client sees it"
    is_checked = any(split_check_name(name)[0] == "invariants" for name in subject.plan.check)
    return "" if is_checked else f"the invariants of {names} are not checked; add invariants to check"


def _have_invariants(kinds: Iterable[type[Actor]]) -> bool:
    return any(getattr(kind, name) is not getattr(Actor, name) for kind in kinds for name in INVARIANTS)
