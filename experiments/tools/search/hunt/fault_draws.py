"""Draws the faults of a run's safety phase, in one way for each kind of system."""

from collections.abc import Iterator
from random import Random
from typing import Any, NamedTuple

from splitbrain.experiments.tools.search.hunt import programs
from splitbrain.experiments.tools.search.hunt.adversaries.noise import noise_of
from splitbrain.experiments.tools.search.hunt.adversaries.table import adversaries_of, is_of_outages
from splitbrain.experiments.tools.search.hunt.real_faults import real_faults
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.server_faults import server_faults
from splitbrain.experiments.tools.search.hunt.young_cluster import first_boot


class FaultDraw(NamedTuple):
    """What the faults of one run are drawn from."""

    space: SearchSpace
    seed: int
    rng: Random
    safety_ns: int
    servers: tuple[str, ...]
    is_quiet: bool  # whether the seed prefers adversaries without noise


def of_classes(draw: FaultDraw) -> Iterator[dict[str, Any]]:
    """Adversaries alone, or noise and adversaries."""
    space, seed, rng, safety_ns, servers, is_quiet = draw
    is_quiet = is_quiet or space.has_unsafe or is_of_outages(space)  # only an adversary takes the steps that are unsafe
    steps = [*adversaries_of(space, seed, safety_ns, servers, is_quiet=True)] if is_quiet else []
    if not steps:  # or the file has no faults for those adversaries
        yield from noise_of(space, rng, safety_ns, servers)
        steps = [*adversaries_of(space, seed, safety_ns, servers, is_quiet=False)]
    yield from steps


def of_programs(draw: FaultDraw) -> Iterator[dict[str, Any]]:
    """A few faults as the file has them; as for classes if it has faults of the user's or `hunt.outside`."""
    if draw.space.own or draw.space.outside:
        return of_classes(draw)
    return programs.draw_faults(draw.space, draw.seed, servers=len(draw.servers), duration_ns=draw.safety_ns)


def of_virtual_servers(draw: FaultDraw) -> Iterator[dict[str, Any]]:
    yield from first_boot(draw.space, draw.seed, draw.safety_ns, len(draw.servers))
    yield from server_faults(draw.space, draw.seed, draw.safety_ns, len(draw.servers))


def of_real_time(draw: FaultDraw) -> Iterator[dict[str, Any]]:
    return real_faults(draw.space, draw.rng, draw.safety_ns, draw.servers)
