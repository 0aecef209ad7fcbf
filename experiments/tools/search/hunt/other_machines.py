"""Spreads the seeds of servers in virtual time over a Ray cluster, whose machines may have other programs.

A missing program looks like a server's failure, and a pass with another version proves nothing. So this machine repeats
each seed that has failed, and the first seed that has used each set of programs.
"""

import socket
from collections.abc import Iterator
from typing import Any

from msgspec.structs import replace

from splitbrain.cluster.fabric import FabricError, map_function
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.text.printable import one_line
from splitbrain.experiments.tools.search.hunt.attempt import Attempt
from splitbrain.experiments.tools.search.hunt.search import SeedBatch, try_seeds_on_ray
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, try_seed

REMEDY = "Every machine needs the same programs and libraries, and a worker has the PATH of its `ray start`"


def try_on_cluster(
    target: HuntTarget, address: str, batches: Iterator[SeedBatch], deadline_s: float | None = None
) -> Iterator[tuple[int, Any]]:
    """As `Outcomes`, for batches of one seed. Raises FabricError if a machine's result is not this machine's."""
    compared: set[tuple[str, bool]] = set()
    for index, outcome in map_function(
        _try_there, batches, address=address, deadline_s=deadline_s, files=user_files(target, target.swarm.folders)
    ):
        if isinstance(outcome, Exception):
            yield index, outcome
            continue
        machine, there = outcome
        kind = there.programs, bool(there.lost)
        if not there.stopped and (kind not in compared or (there.violated and there.order is None)):
            if difference := difference_of(there, try_seed(target, there.seed, schedule=there.schedule)):
                raise FabricError(f"the machine {machine} {difference}. {REMEDY}")
            compared.add(kind)
        yield index, [there]


def _try_there(batch: SeedBatch, deadline_s: float | None = None) -> tuple[str, Attempt]:
    try:
        (attempt,) = try_seeds_on_ray(batch, deadline_s)
    except FabricError as error:
        attempt = Attempt(seed=batch.seeds[0], violated={}, lost=str(error))
    return socket.gethostname(), replace(attempt, schedule=batch.schedule)


def difference_of(there: Attempt, here: Attempt) -> str | None:
    """How another machine's result of a seed differs from this machine's, as the end of a sentence about the other."""
    if here.lost:
        return None if there.lost else f"can run seed {here.seed}, but this one can't: {one_line(here.lost)}"
    if there.lost:
        return f"can't run seed {here.seed}, but this one can: {one_line(there.lost)}"
    theirs, ours = set(there.programs.split()), set(here.programs.split())
    if theirs != ours:
        only_there, only_here = (" ".join(sorted(only)) or "nothing" for only in (theirs - ours, ours - theirs))
        return f"has other programs: it runs {only_there} where this one runs {only_here} (SHA-256)"
    if there.order is None and there.violated.keys() != here.violated.keys():
        return f"gives seed {here.seed} another result than this one; check that `run --twice` passes"
    return None
