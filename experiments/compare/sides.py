"""Assigns runs to the sides of a comparison, and pairs the runs of two sides."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from string import ascii_lowercase
from typing import Any, NamedTuple

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.compare.comparison import Side
from splitbrain.experiments.compare.parameters import parameters
from splitbrain.experiments.near_words import did_you_mean
from splitbrain.experiments.plan import Plan, plain_text, point_name
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.store import StoredRun

MOST_SIDES = len(ascii_lowercase)


class Runs(NamedTuple):
    """A side as it was requested, with its runs in order of time."""

    name: str
    runs: Sequence[StoredRun]


class Ready(NamedTuple):
    """A side whose runs can all be compared."""

    side: Side
    runs: Sequence[StoredRun]


def ready(sides: Sequence[Runs]) -> list[Ready]:
    """The sides with their letters; runs that ended early, or that are another one's repetition, are left out.

    Raises: BadRequest if there are not two sides, or more than letters, or one is left without a run.
    """
    if len(sides) < 2:
        name = sides[0].name if sides else "nothing"
        raise BadRequest(
            f"a comparison takes two sides, and there is {name} alone; name another run or group, or --group-by"
        )
    if len(sides) > MOST_SIDES:
        raise BadRequest(f"{len(sides)} sides are more than one can look at; {MOST_SIDES} are allowed")
    return [_ready(letter, given) for letter, given in zip(ascii_lowercase, sides, strict=False)]


def _ready(letter: str, given: Runs) -> Ready:
    kept: list[StoredRun] = []
    left_out = []
    digests: set[tuple[str, str]] = set()
    for run in given.runs:
        if run.state != "complete" or run.summary is None:
            left_out.append(f"{run.origin.run} is {run.state}: its figures are not those of a whole run")
            continue
        digest = (run.summary.digest or run.origin.run, point_name(run.plan))
        if digest in digests:
            left_out.append(f"{run.origin.run} is the same run as another, bit for bit: it adds nothing")
            continue
        digests.add(digest)
        kept.append(run)
    if not kept:
        raise BadRequest(f"{given.name} can't be compared: {'; '.join(left_out) or 'it holds no run'}")
    side = Side(
        letter=letter,
        name=given.name,
        label=label([run.plan for run in kept]),
        runs=tuple(run.origin.run for run in kept),
        seeds=tuple(run.plan.seed for run in kept),
        left_out=tuple(left_out),
        too_small=sum(run.summary is not None and run.summary.too_small for run in kept),
    )
    return Ready(side, kept)


def grouped(runs: Iterable[StoredRun], path: str) -> list[Runs]:
    """Split runs by the value of a dotted path in their plans, such as system.raft.pre_vote.

    Raises: BadRequest if no run has that path, or all have the same value there.
    """
    found: dict[str, list[StoredRun]] = {}
    known: dict[str, Any] = {}
    for run in _as_in_file(runs):
        settings = grouping(run)
        known |= settings
        if path in settings:
            found.setdefault(plain_text(settings[path]), []).append(run)
    if not found:
        raise BadRequest(f"--group-by {path}: no run has it; {did_you_mean(path, list(known))}")
    if len(found) == 1:
        raise BadRequest(f"--group-by {path}: it is {next(iter(found))} in all runs; name runs that differ in it")
    short = last_word(path)
    return [Runs(f"{short}={value}", those) for value, those in found.items()]


def grouping(run: StoredRun) -> dict[str, Any]:
    """All settings that can distinguish runs."""
    written = run.plan.matrix | run.plan.params
    origin = {"group": run.origin.group, "commit": run.origin.commit, "variant": run.plan.variant}
    machine = {f"machine.{name}": value for name, value in run.origin.machine.items()}
    return {**written, **origin, **machine, **parameters(run)}


def by_point(runs: Sequence[StoredRun]) -> list[Runs]:
    """The runs of one group by variant and place in the matrix, in the order of their file."""
    points: dict[str, list[StoredRun]] = {}
    for run in _as_in_file(runs):
        points.setdefault(point_name(run.plan), []).append(run)
    return [Runs(name, those) for name, those in points.items()]


def _as_in_file(runs: Iterable[StoredRun]) -> list[StoredRun]:
    """Sort runs into the file's order, since their start order is random. Runs of releases without `place`
    keep theirs."""
    return sorted(runs, key=lambda run: run.plan.place)


def label(plans: Sequence[Plan]) -> str:
    """The experiments, variants and fabrics of a side's runs."""
    parts: list[Callable[[Plan], str]] = [
        lambda plan: plan.experiment,
        lambda plan: plan.variant or "",
        lambda plan: plan.fabric,
    ]
    texts = (" or ".join(dict.fromkeys(filter(None, map(part, plans)))) for part in parts)
    return " ".join(filter(None, texts))


class Matched(NamedTuple):
    """Runs of two sides: pairs of the same seed, or all of both if they share no seed."""

    a: Sequence[StoredRun]
    b: Sequence[StoredRun]
    paired: bool
    alone: int  # runs of either side without a partner, left out


def match(a: Sequence[StoredRun], b: Sequence[StoredRun]) -> Matched:
    """Pair the runs of two sides by seed, and by variant and place in the matrix if the sides have any in common.

    Where a seed was run several times on a side, as is useful on Ray, the runs are paired in order.
    """
    by_point = not _points(a).isdisjoint(_points(b))
    left, right = _keyed(a, by_point), _keyed(b, by_point)
    keys = [key for key in left if key in right]
    if not keys:
        return Matched(a, b, paired=False, alone=0)
    alone = len(left) + len(right) - 2 * len(keys)
    return Matched([left[key] for key in keys], [right[key] for key in keys], paired=True, alone=alone)


def unmatched(runs: Sequence[StoredRun], paired: Sequence[StoredRun]) -> list[str]:
    """The variants and places in the matrix of a side that have no run among the paired ones, in the file's order."""
    kept = _points(paired)
    return [point.name for point in by_point(runs) if point.name not in kept]


def _points(runs: Sequence[StoredRun]) -> set[str]:
    return {point_name(run.plan) for run in runs}


def _keyed(runs: Sequence[StoredRun], by_point: bool) -> Mapping[tuple[Any, ...], StoredRun]:
    keyed: dict[tuple[Any, ...], StoredRun] = {}
    times: dict[tuple[Any, ...], int] = {}
    for run in runs:
        key = (run.plan.seed, point_name(run.plan) if by_point else "")
        times[key] = times.get(key, -1) + 1
        keyed[(*key, times[key])] = run
    return keyed
