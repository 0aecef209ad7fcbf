"""What a hunt looks for, and the document and the result that each seed gives it."""

import copy
from typing import Any, NamedTuple

from msgspec.structs import replace

from splitbrain.actors.remarks import merged
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.quantities import duration_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.warning_checks import idle_mutant
from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.results.judge.untested import add_gaps
from splitbrain.experiments.tools.search.hunt.attempt import Attempt, OwnRun
from splitbrain.experiments.tools.search.hunt.kinds import hunt_kind
from splitbrain.experiments.tools.search.hunt.own_schedule import own_run
from splitbrain.experiments.tools.search.hunt.schedule import Schedule
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.seed_runs import DrawnRun
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, draw_document, draw_space

DRAWN_ANEW = 20  # maximum; some mutants need a value that is seldom drawn, such as a kind of reads


class HuntTarget(NamedTuple):
    """What a hunt looks for, in the form that is sent to its workers."""

    swarm: Swarm
    mutant: str | None = None
    properties: frozenset[str] | None = None  # the checkers that count; None: all
    first: int | None = None  # the seed that begins with the file's own schedule; None: all runs are drawn

    def own_run(self, seed: int) -> OwnRun | None:
        """The run with the file's own schedule that belongs to a seed, if any."""
        return None if self.first is None else own_run(self.swarm, seed, self.first)

    @property
    def name(self) -> str:
        """The name for this hunt's files: the experiment's name, plus that of the mutant or of the user's class."""
        return self.swarm.name if self.mutant is None else f"{self.swarm.name}-{self.mutant.rpartition(':')[2]}"


class Drawn(NamedTuple):
    """The experiment of one seed."""

    space: SearchSpace
    document: dict[str, Any]
    file: Any  # the validated model of the document


def has_calm(target: HuntTarget) -> bool:
    """Whether runs need the recovery phase, because a relevant property may only be judged there."""
    names = target.properties
    return names is None or not all(name in CHECKERS and CHECKERS[name].detects_at_once for name in names)


def drawn_for(target: HuntTarget, seed: int, schedule: Schedule | None = None) -> dict[str, Any]:
    """The document of a seed, redrawn while the target's mutant would behave like the correct code in it."""
    return draw_seed(target, seed, schedule).document


def read_for(target: HuntTarget, seed: int) -> tuple[dict[str, Any], Any]:
    """Like `drawn_for`, but also returns the validated model, because validating takes as long as drawing."""
    return draw_seed(target, seed)[1:]


def space_for(target: HuntTarget, seed: int, schedule: Schedule | None = None) -> SearchSpace:
    """The variant and the cell of the matrix that the document of a seed comes from."""
    return draw_seed(target, seed, schedule).space


def space_of(target: HuntTarget, attempt: Attempt) -> SearchSpace:
    """As `space_for`, for the run that an attempt reports."""
    return target.swarm.spaces[attempt.own.space] if attempt.own else space_for(target, attempt.seed, attempt.schedule)


def draw_seed(target: HuntTarget, seed: int, schedule: Schedule | None = None) -> Drawn:
    """All that a seed draws. A schedule replaces the seed and its faults."""
    if schedule is not None:
        space, document, _ = draw_seed(target, schedule.seed)
        if longer_ns := schedule.safety_ns - (space.duration_ns - space.calm_ns):
            document["duration"] = duration_text(duration_ns(document["duration"]) + longer_ns)
        document["chaos"] = copy.deepcopy(schedule.steps)
        return Drawn(space, document, file_model().model_validate(document))
    drawing_seed = seed
    document = draw_document(target.swarm, seed, calm=has_calm(target))
    file = file_model().model_validate(document)
    if target.mutant is not None:
        rng = stream(seed, "hunt", "anew")
        for _ in range(DRAWN_ANEW):
            if idle_mutant(file) is None:
                break
            drawing_seed = rng.randrange(1 << 62)
            document = draw_document(target.swarm, drawing_seed, calm=has_calm(target)) | {"seed": seed}
            file = file_model().model_validate(document)
    return Drawn(draw_space(target.swarm, drawing_seed), document, file)


def try_seed(
    target: HuntTarget,
    seed: int,
    unseen: tuple[str, ...] = (),
    *,
    orders: int | None = 0,
    deadline_s: float | None = None,
    schedule: Schedule | None = None,
) -> Attempt:
    """Draw the document of a seed and run it, and then its orders. The keywords are as in `SeedBatch`.

    A run with the file's own schedule comes before that, and not in its place, so the search loses no draw to it.
    """
    before = try_own(target, seed, own, unseen, is_watched=orders != 0) if (own := target.own_run(seed)) else None
    if before is not None and before.violated:
        return before
    attempt = _run(DrawnRun(seed, *draw_seed(target, seed, schedule), target.properties, unseen, orders, deadline_s))
    if before is None or attempt.lost:
        return attempt
    add_gaps(attempt.gaps, before.gaps)
    if attempt.orders is not None and before.orders is not None:
        attempt.orders.parts += before.orders.parts
    attempt = replace(attempt, remarks=merged(before.remarks, attempt.remarks))
    met = tuple(dict.fromkeys((*attempt.met, *before.met)))
    return replace(attempt, faults=attempt.faults + before.faults, wall_s=attempt.wall_s + before.wall_s, met=met)


def try_own(
    target: HuntTarget, seed: int, own: OwnRun, unseen: tuple[str, ...], *, is_watched: bool = False
) -> Attempt:
    """Simulate a run with the file's own schedule, without orders."""
    drawn = Drawn(target.swarm.spaces[own.space], own.document, file_model().model_validate(own.document))
    run = DrawnRun(seed, *drawn, target.properties, unseen, 0, None, not own.is_varied, is_watched)
    return replace(_run(run), own=own)


def _run(drawn: DrawnRun) -> Attempt:
    run = hunt_kind(drawn.space.system_kind).run
    assert run is not None, "servers in real time need `RealRuns`"
    return run(drawn)
