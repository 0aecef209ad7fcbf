"""Draws recipes of orders, and runs them."""

from collections.abc import Sequence
from random import Random
from traceback import walk_tb
from typing import NamedTuple

from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.orders.corpus import Leg, Recipe
from splitbrain.experiments.orders.coverage import Coverage
from splitbrain.experiments.orders.fault_model import FaultModel
from splitbrain.experiments.orders.probes import Probes
from splitbrain.experiments.orders.run import OrderRun, Subject
from splitbrain.experiments.orders.style import draw_style
from splitbrain.experiments.orders.walk import Walk

TURNS = (70, 160, 160, 320)  # of an order that starts from nothing
FURTHER_TURNS = 100  # of one that goes on from another
CALM_TURNS = 20
GOES_ON = 0.4  # the share of orders that go on from another


class Walked(NamedTuple):
    """A run that is over, and what it has reached."""

    run: OrderRun
    coverage: Coverage


def draw_recipe(rng: Random, settings: int, kept: Sequence[Recipe]) -> Recipe:
    """A recipe that goes on from one of `kept`, which all have these settings, or starts from nothing."""
    seed = rng.getrandbits(40)
    if kept and rng.random() < GOES_ON:
        recipe = rng.choice(kept)
        return recipe._replace(legs=(*recipe.legs, Leg(seed, FURTHER_TURNS, is_restyled=rng.random() < 0.5)))
    return Recipe(settings, (Leg(seed, rng.choice(TURNS)),))


def walk_recipe(subject: Subject, model: FaultModel, recipe: Recipe, probes: Probes) -> Walked:
    """Run a recipe, inside the `with` block of the subject's probes."""
    rng = Random(recipe.legs[0].seed)
    run = OrderRun(subject, recipe.legs[0].seed)
    coverage = Coverage(run, probes)
    with run:
        run.start()
        walk = Walk(run, model, coverage, rng)
        for number, leg in enumerate(recipe.legs):
            if number:
                rng.seed(leg.seed)
            if leg.is_restyled:
                walk.restyle(draw_style(rng, sends_unsaved=probes.sends_unsaved))
            walk.go(leg.turns)
        walk.end(CALM_TURNS)
    if run.error is not None and not _is_of_a_step(run.error):
        raise run.error
    return Walked(run, coverage)


def _is_of_a_step(error: BaseException) -> bool:
    """Whether an error was raised inside the simulator's loop. Any other is a bug of the walk, not the system."""
    return any(isinstance(frame.f_locals.get("self"), SimLoop) for frame, _ in walk_tb(error.__traceback__))
