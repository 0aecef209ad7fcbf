"""The runs of a hunt that follow the file's own schedule: first as it is written, and later with other times."""

import copy
from contextlib import suppress
from random import Random
from typing import Any

from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.products import pasted
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.counterexample.document_services import SYNC_AT_START, system_settings
from splitbrain.experiments.tools.search.counterexample.shrink.schedule import begins_ns
from splitbrain.experiments.tools.search.hunt.attempt import OwnRun
from splitbrain.experiments.tools.search.hunt.file_faults import REQUEST
from splitbrain.experiments.tools.search.hunt.search_space import SearchSpace
from splitbrain.experiments.tools.search.hunt.strength import rounded
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, draw_space, expectations_of_one_run

VARIED_EVERY = 8  # seeds
MOVED = 0.5  # the probability that a step begins at another time
EARLIEST = 0.7  # as a share of its written time; a later step would leave less time to recover than the file does
ADAPTED = ("duration", "check", "expect")  # the keys that a hunt changes to suit the runs that it draws


def own_run(swarm: Swarm, seed: int, first: int) -> OwnRun | None:
    """The run with the file's schedule that belongs to a seed, if any.

    The seeds from `first` on get the runs that `splitbrain run` would make, one each, with the variants in turns.
    """
    written = sorted((turn, index) for index, space in enumerate(swarm.spaces) for turn in range(len(space.own_seeds)))
    if seed - first < len(written):
        turn, index = written[seed - first]
        space = swarm.spaces[index]
        document = _as_written(space) | {"seed": space.own_seeds[turn]}
        if document.get("duration") == space.base.get("duration"):  # else the hunt has added the calm, not the file
            _end_before_calm(_steps(document["chaos"]), space)
        return OwnRun(index, document, is_varied=False)
    if seed % VARIED_EVERY != VARIED_EVERY // 2 or not (space := draw_space(swarm, seed)).own_seeds:
        return None
    varied = _varied(space, seed)
    return None if varied is None else OwnRun(swarm.spaces.index(space), varied, is_varied=True)


def _as_written(space: SearchSpace) -> dict[str, Any]:
    assert space.written is not None
    document = {key: value for key, value in pasted(space.base).items() if key not in ADAPTED}
    document |= {key: value for key, value in space.written.document.items() if key in (*ADAPTED, "chaos")}
    if document.get("expect"):
        document["expect"] = expectations_of_one_run(document["expect"], space.variant)
    return copy.deepcopy(document)


def _steps(chaos: Any) -> list[dict[str, Any]]:
    return [] if isinstance(chaos, str) else chaos if isinstance(chaos, list) else chaos.get("steps", [])


def _end_before_calm(steps: list[dict[str, Any]], space: SearchSpace) -> None:
    """A file with `hunt.calm` counts on that time without new faults; a correct system may fail without it."""
    if not space.calm_ns:
        return
    end_ns = space.duration_ns - space.calm_ns
    for step in filter(_recurs_to_the_end, steps):
        if begins_ns(step) < end_ns:
            step["end"] = duration_text(end_ns)


def _varied(space: SearchSpace, seed: int) -> dict[str, Any] | None:
    """The schedule with another seed and other times; None if it names no times, or the new ones are invalid."""
    chaos = _as_written(space)["chaos"]
    steps = [step for step in _steps(chaos) if not _recurs_to_the_end(step)]
    timed = [step for step in steps if step.get("at") and begins_ns(step) and REQUEST not in step]
    if not timed:
        return None
    if not space.has_unsafe and all(kind.may_hit_all for kind in space.kinds):  # else only their times make them safe
        _move(timed, stream(seed, "hunt", "own schedule"))
    chaos = chaos | {"steps": steps, "mixes": []} if isinstance(chaos, dict) else steps
    document = copy.deepcopy(pasted(space.base)) | {"seed": seed, "chaos": chaos}
    if space.system_kind.has_containers:
        for settings in system_settings(document):
            settings.setdefault(SYNC_AT_START, True)  # see `young_cluster.py`
    with suppress(InvalidFile):
        if space.is_simulated:
            plan_of(document)
        return document
    return None


def _recurs_to_the_end(step: dict[str, Any]) -> bool:
    """Such faults, like those of a mix, would leave a correct system no time to recover with some seeds."""
    return bool(step.keys() & {"random", "every"}) and not step.keys() & {"end", "count", REQUEST}


def _move(steps: list[dict[str, Any]], rng: Random) -> None:
    for step in steps:
        if rng.random() < MOVED:
            step["at"] = duration_text(rounded(int(begins_ns(step) * rng.uniform(EARLIEST, 1))))
