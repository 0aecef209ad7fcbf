"""Plans the runs of servers in virtual time from the results of earlier ones.

A bug of several stages needs a run that gets each of them right. So most runs continue one that has reached something
new: its seed and its steps repeat it up to that moment, and other faults follow.

Each result is taken in seed order, and followed by the planning of seeds some way ahead. So a seed's schedule depends
only on the results before a boundary that its number fixes, however many workers there are and whenever the hunt was
resumed. The distance grows with the hunt, so that a cluster has work.
"""

from random import Random
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.settings import MS
from splitbrain.cluster.streams import stream
from splitbrain.experiments.tools.search.counterexample.document_services import server_names
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns
from splitbrain.experiments.tools.search.hunt.corpus import Corpus, Entry
from splitbrain.experiments.tools.search.hunt.failpoint_faults import FailpointDraws
from splitbrain.experiments.tools.search.hunt.failpoints import KnownFailpoints
from splitbrain.experiments.tools.search.hunt.kinds import hunt_kind
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.reached import Moment
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.server_faults import further_faults
from splitbrain.experiments.tools.search.hunt.swarm import fitted_steps
from splitbrain.experiments.tools.search.hunt.target import HuntTarget, draw_seed, space_for

CONTINUED = 0.65  # the largest share of runs that continue an earlier one; with 0, only those at failpoints do
LEAST_AHEAD, MOST_AHEAD = 8, 512  # seeds that are planned, and have no result yet
AHEAD_SHARE = 4  # they grow by one for so many results
LONGEST = 2  # times the file's time with faults
QUIET_RUN, QUIET_LENGTH = 3, 1.5  # the index of the run without faults, and its length in the same unit
FURTHER = (0.4, 0.8)  # the time with faults after the moment, in the same unit


def is_guided(target: HuntTarget) -> bool:
    """Whether a hunt plans its runs. It does not if the file chooses adversaries in place of scenarios."""
    return all(hunt_kind(space.system_kind).learns and not space.themes for space in target.swarm.spaces)


def plan_ahead(target: HuntTarget, progress: Progress) -> None:
    """Plan the seeds whose boundary the hunt has reached."""
    start = progress.first + progress.done
    for seed in range(start, start + min(MOST_AHEAD, LEAST_AHEAD + progress.done // AHEAD_SHARE)):
        if seed not in progress.planned:
            is_quiet = seed == progress.first + QUIET_RUN
            progress.planned[seed] = _quiet(target, seed) if is_quiet else _schedule_of(target, seed, progress.corpus)


def _quiet(target: HuntTarget, seed: int) -> Schedule:
    """A run without faults. Restarts reset a server's timers and counters, so only this one may reach its rare work."""
    space = space_for(target, seed)
    length = 1 if space.base.get("expect") else QUIET_LENGTH
    safety_ns = int(length * (space.duration_ns - space.calm_ns))
    return Schedule(seed=seed, steps=list(space.requests), safety_ns=safety_ns)


def _schedule_of(target: HuntTarget, seed: int, corpus: Corpus) -> Schedule:
    """The next run. It may change the corpus, which is saved with the hunt, and gets its result in `Corpus.take`."""
    if schedule := _at_failpoint(target, seed, corpus.failpoints):
        return schedule
    rng = stream(seed, "hunt", "guidance")
    chosen = corpus.choose(rng) if rng.random() < CONTINUED else None
    if chosen and (schedule := _continued(target, *chosen, corpus, rng)):
        return schedule
    space, document, _ = draw_seed(target, seed)
    steps = document["chaos"]
    kept = [step for step in steps if step in space.requests or rng.random() >= corpus.risk(step)]
    return Schedule(seed=seed, steps=kept or steps, safety_ns=space.duration_ns - space.calm_ns)


def _continued(target: HuntTarget, entry: Entry, moment: Moment, corpus: Corpus, rng: Random) -> Schedule | None:
    """A run that is equal to an entry's until the moment; None if no further fault was drawn."""
    parent = entry.schedule
    space, document, _ = draw_seed(target, parent.seed)
    prefix, safety_ns = _until(moment, parent, space, document, rng)
    drawn = further_faults(
        space.sized_as(document), rng, prefix, moment, end_ns=safety_ns, servers=len(server_names(document))
    )
    steps = [step for step in fitted_steps(space, document, drawn) if rng.random() >= corpus.risk(step)]
    if not steps:
        return None
    return replace(parent, steps=prefix + steps, safety_ns=safety_ns, parent=entry.seed, since_ns=moment.time_ns)


def _at_failpoint(target: HuntTarget, seed: int, failpoints: KnownFailpoints) -> Schedule | None:
    """A run that repeats an earlier one up to a failpoint, and has a fault there; None if it is not their turn."""
    rng = stream(seed, "hunt", "failpoints")
    if (first := failpoints.choose(rng)) is None:
        return None
    parent, moment = failpoints.sources[first.source], rng.choice(first.moments[1:] or first.moments)
    space, document, _ = draw_seed(target, parent.seed)
    prefix, safety_ns = _until(moment, parent, space, document, rng)
    draws = FailpointDraws(space, rng, server_names(document), safety_ns)
    drawn, extras = draws.steps(first, moment, failpoints.extras(first))
    named = ({"name": f"failpoint-{seed}.{number}", **step} for number, step in enumerate(drawn, 1))
    steps = fitted_steps(space, document, named)
    failpoints.note_plan(seed, first, extras)
    if not steps:
        return None
    return Schedule(seed=parent.seed, steps=prefix + steps, safety_ns=safety_ns, since_ns=moment.time_ns)


def _until(
    moment: Moment, parent: Schedule, space: SearchSpace, document: dict[str, Any], rng: Random
) -> tuple[list[dict[str, Any]], int]:
    """The steps that repeat a run until a moment, and a length of the time with faults that leaves room after it."""
    file_ns = space.duration_ns - space.calm_ns
    longest_ns = file_ns if document.get("expect") else LONGEST * file_ns  # its limits may depend on the length
    end_ns = int(moment.time_ns + file_ns * rng.uniform(*FURTHER)) // MS * MS
    safety_ns = max(parent.safety_ns, min(longest_ns, end_ns))
    prefix = [step for step in parent.steps if begins_ns(step) <= moment.time_ns or step in space.requests]
    return prefix, safety_ns
