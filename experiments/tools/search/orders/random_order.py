"""Runs one random order: within small bounds, in bursts, as a walk, in rounds, or as noise."""

from collections.abc import Callable
from functools import partial
from random import Random
from traceback import walk_tb
from typing import NamedTuple

from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.tools.search.orders.bounded import Bounded
from splitbrain.experiments.tools.search.orders.burst_style import draw_burst_style
from splitbrain.experiments.tools.search.orders.bursts import Bursts
from splitbrain.experiments.tools.search.orders.coverage import Coverage
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel
from splitbrain.experiments.tools.search.orders.moves import Moves
from splitbrain.experiments.tools.search.orders.noise import Noise, draw_rates
from splitbrain.experiments.tools.search.orders.probes import Probes
from splitbrain.experiments.tools.search.orders.round_style import draw_round_style
from splitbrain.experiments.tools.search.orders.rounds import Rounds
from splitbrain.experiments.tools.search.orders.run import OrderRun, Subject
from splitbrain.experiments.tools.search.orders.style import draw_style
from splitbrain.experiments.tools.search.orders.traits import Traits
from splitbrain.experiments.tools.search.orders.walk import Walk

# How often each strategy is drawn: bursts, short walks, long walks, rounds, noise and bounded orders. With a leader,
# rounds get about 40% of the time and walks 30%. Without one, bursts get about 40% and bounded orders 35%.
WITH_LEADER, WITHOUT_LEADER = (5, 5, 1, 2, 1.6, 0), (40, 7, 0.3, 0.6, 1.2, 100)
COSTS = (0.125, 0.4, 1, 1, 1, 0.04)  # of an order of each, against a long one
WALK_TURNS, WALK_STYLES, CALM_TURNS = (70, 160, 160, 320), (2, 3), 20
ROUNDS_TURNS, NOISE_TURNS = (1_000, 2_400), (400, 800)
TURNS_AT_ONCE = 200
STEPS_PER_KIND = 40  # an order ends early if its system has so few kinds of steps

Strategy = Callable[[OrderRun, FaultModel, Coverage, Random], None]
"""Takes all steps of a run that has started."""


class Walked(NamedTuple):
    """A run that is over, and what it has reached."""

    run: OrderRun
    coverage: Coverage
    cost: float  # as in `COSTS`


def run_random_order(subject: Subject, model: FaultModel, seed: int, probes: Probes, traits: Traits) -> Walked:
    """Run the order of a seed, inside the `with` block of the subject's probes."""
    rng, run = Random(seed), OrderRun(subject, seed)
    coverage = Coverage(run, probes)
    strategy, cost = _draw_strategy(subject, probes, traits, rng)
    with run:
        run.start()
        strategy(run, model, coverage, rng)
    if run.error is not None and not _is_of_a_step(run.error):
        raise run.error
    traits.note_order(run)
    return Walked(run, coverage, cost)


def _draw_strategy(subject: Subject, probes: Probes, traits: Traits, rng: Random) -> tuple[Strategy, float]:
    """A strategy and its cost. A built-in system gets short walks, to leave the time to its adversaries."""
    is_built_in = not probes.blocks and not subject.setup.system_kind.is_slow
    if is_built_in or all(len(servers) == 1 for servers in subject.topology.services.values()):
        return as_walk, 1
    long_walk = partial(as_walk, styles=rng.choice(WALK_STYLES))
    strategies: list[Strategy] = [partial(in_bursts, traits=traits), as_walk, long_walk, in_rounds, as_noise]
    if not probes.blocks:  # starting a program takes longer than any order
        return rng.choice(strategies[1:]), 1
    strategies.append(partial(within_bounds, traits=traits))
    [index] = rng.choices(range(len(strategies)), WITH_LEADER if traits.has_leader else WITHOUT_LEADER)
    return strategies[index], COSTS[index]


def in_bursts(run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random, *, traits: Traits) -> None:
    moves = Moves(run, model, rng)
    Bursts(run, moves, traits, draw_burst_style(rng), rng).go()
    coverage.note_state()
    moves.drop(run.order.sent)


def within_bounds(run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random, *, traits: Traits) -> None:
    moves = Moves(run, model, rng)
    Bounded(run, moves, traits, rng).go()
    coverage.note_state()
    moves.drop(run.order.sent)


def as_walk(run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random, *, styles: int = 1) -> None:
    walk = Walk(run, model, coverage, rng)
    for _ in range(styles):
        walk.restyle(draw_style(rng, sends_unsaved=coverage.sends_unsaved, any_timer=run.any_timer))
        walk.go(rng.choice(WALK_TURNS))
        if _is_long_enough(run, coverage):
            break
    walk.end(CALM_TURNS)


def in_rounds(run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random) -> None:
    moves = Moves(run, model, rng)
    _go(Rounds(run, moves, coverage, draw_round_style(rng), rng), rng.choice(ROUNDS_TURNS), run, coverage)
    moves.drop(run.order.sent)


def as_noise(run: OrderRun, model: FaultModel, coverage: Coverage, rng: Random) -> None:
    moves = Moves(run, model, rng)
    _go(Noise(run, moves, coverage, draw_rates(rng), rng), rng.choice(NOISE_TURNS), run, coverage)
    moves.drop(run.order.sent)


def _go(search: Rounds | Noise, most_turns: int, run: OrderRun, coverage: Coverage) -> None:
    for _ in range(most_turns // TURNS_AT_ONCE):
        search.go(TURNS_AT_ONCE)
        if _is_long_enough(run, coverage):
            return


def _is_long_enough(run: OrderRun, coverage: Coverage) -> bool:
    """Noise counts no kinds of steps; a system has about half as many as blocks."""
    return len(run.steps) > STEPS_PER_KIND * max(len(coverage.counts), len(coverage.blocks()) // 2)


def _is_of_a_step(error: BaseException) -> bool:
    """Whether an error was raised inside the simulator's loop. Any other is a bug of the search, not the system."""
    return any(
        isinstance(frame.f_locals.get("self"), SimLoop | DrivenNode) for frame, _ in walk_tb(error.__traceback__)
    )
