"""Assigns runs to the sides of a comparison, and pairs the runs of two sides.

A side is requested as `Runs`, a name with its runs. `ready` turns that into a `ComparableSide`: the runs that can be
compared, and their description (`Side`), which is all that views need. `match` pairs it with the baseline.

A run's *coordinates* are its experiment, variant and fabric, and its value on each axis of the matrix.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import product
from string import ascii_lowercase
from typing import Any, NamedTuple, TypeAlias, TypeVar

import msgspec

from splitbrain.experiments.compare.metrics.estimate import FEWEST
from splitbrain.experiments.compare.sides.parameters import parameters
from splitbrain.experiments.define.plan import Plan, plain_text, point_name
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.repeatable import is_repeatable
from splitbrain.experiments.define.plan.scenarios import design_of, design_point, is_baseline, scenario_of
from splitbrain.experiments.define.plan.seed_axis import OF_SEEDS, without_seed_axis
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.lost import lost_runs, names_group
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.plurals import plural

LETTERS = (*ascii_lowercase, *map("".join, product(ascii_lowercase, repeat=2)))  # a, ..., z, aa, ab, ...
BASELINE = "a"  # the letter of the first side, with which all others are compared
MOST_SIDES = len(LETTERS)
MOST_RANGES = 4  # in a list of seeds
PAIR_WORTH = 2  # a seed that both sides ran is worth this many that only one ran, since pairing removes noise

_Key = TypeVar("_Key")


class Side(msgspec.Struct, frozen=True, kw_only=True):
    """The description of one side of a comparison."""

    letter: str  # a, b, c, ...
    name: str  # as requested: a run, a group, a tag, a value of --group-by
    label: str  # a short text with the experiment, variant and fabric
    runs: tuple[str, ...]  # ids, in order of time
    seeds: tuple[int, ...]  # of the runs, in the same order
    left_out: tuple[str, ...] = ()  # the reason for each named run that was excluded
    too_small: int = 0  # runs on a machine that was too small
    title: str = ""  # the name that is displayed instead of the letter: see `titles.py`
    harms: tuple[Harm, ...] = ()  # what its faults added: those of the typical run, and the grave or unknown of any
    filtered_out: int = 0  # runs of its design that the filters left out


class Runs(NamedTuple):
    """A side as it was requested, with its runs in order of time."""

    name: str
    runs: Sequence[StoredRun]


class NewestRuns(list[StoredRun]):
    """A side's runs after some were left out, such as those that newer runs of a tag supersede.

    The list carries the reasons and the count of `Side`, since programs unpack `Runs` as a pair, so it can't grow.
    """

    def __init__(
        self,
        runs: Iterable[StoredRun],
        left_out: Iterable[str],
        *,
        filtered_out: int = 0,
        beside: Mapping[str, int] | None = None,
    ) -> None:
        super().__init__(runs)
        self.left_out = tuple(left_out)
        self.filtered_out = filtered_out
        self._beside = beside or {}  # by the folder of each run, how many of those were of its design

    def filtered_out_of(self, design: Sequence[StoredRun]) -> int:
        """The part of `filtered_out` that one of its designs lost."""
        return max(self._beside.get(run.path.name, 0) for run in design)


class ComparableSide(NamedTuple):
    """A side whose runs can all be compared."""

    side: Side
    runs: Sequence[StoredRun]


def ready(sides: Sequence[Runs]) -> list[ComparableSide]:
    """Assign letters to the sides. Runs that ended early, and exact duplicates of other runs, are left out.

    Raises: BadRequest if there are fewer than two sides or more than MOST_SIDES, or a side is left without a run.
    """
    if len(sides) < 2:
        for side in sides:
            refuse_unfinished(side.runs, side.name)
        name = sides[0].name if sides else "nothing"
        raise BadRequest(
            f"a comparison needs two designs, but there is only {name}; name another run or group, or --group-by"
        )
    if len(sides) > MOST_SIDES:
        raise BadRequest(f"{len(sides)} designs are too many; {MOST_SIDES} are allowed")
    return [_ready(letter, given) for letter, given in zip(LETTERS, sides, strict=False)]


def narrowed(side: Side, runs: Sequence[StoredRun]) -> Side:
    """The description of a side that has only some of its runs."""
    return msgspec.structs.replace(
        side,
        label=label([run.plan for run in runs]),
        runs=tuple(run.origin.run for run in runs),
        seeds=tuple(run.plan.seed for run in runs),
    )


def shared_runs(sides: Iterable[Side]) -> list[str]:
    """The ids of the runs that more than one side has."""
    counts = Counter(run for side in sides for run in set(side.runs))
    return sorted(run for run, count in counts.items() if count > 1)


def refuse_unfinished(runs: Sequence[StoredRun], name: str | None = None) -> None:
    """Raise BadRequest if runs that make only one side are of a group that lacks others, which may be the second.

    Args:
        name: by which the runs were found. If it names a single run, its group does not matter.
    """
    is_single_run = name is not None and len(runs) == 1 and not names_group(name, runs[0])
    if is_single_run or not (lost := lost_runs(runs)):
        return
    state = "is still running" if any(run.state == "running" for run in runs) else "was cut off"
    details = "; ".join(dict.fromkeys((lost[0], lost[-1])))  # the last line counts the runs without a folder
    raise BadRequest(f"the group {state}, and has only one design to compare: {details}")


def _ready(letter: str, given: Runs) -> ComparableSide:
    kept: list[StoredRun] = []
    left_out = list(given.runs.left_out) if isinstance(given.runs, NewestRuns) else []
    digests: set[tuple[str, str]] = set()
    for run in given.runs:
        if run.state != "complete" or run.summary is None:
            left_out.append(f"{run.origin.run} is {run.state}: its values are not those of a whole run")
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
        too_small=sum(map(_is_machine_too_small, kept)),
        filtered_out=given.runs.filtered_out if isinstance(given.runs, NewestRuns) else 0,
    )
    return ComparableSide(side, kept)


def grouped(runs: Iterable[StoredRun], path: str) -> list[Runs]:
    """Split runs by the value of a dotted path in their plans, such as system.raft.pre_vote.

    Raises: BadRequest if no run has that path, or all have the same value there.
    """
    by_value: dict[str, list[StoredRun]] = {}
    all_settings: dict[str, Any] = {}
    for run in as_in_file(runs):
        settings = grouping(run)
        all_settings |= settings
        if path in settings:
            by_value.setdefault(plain_text(settings[path]), []).append(run)
    if not by_value:
        raise BadRequest(f"--group-by {path}: no run has it; {did_you_mean(path, list(all_settings))}")
    if len(by_value) == 1:
        refuse_unfinished(next(iter(by_value.values())))
        raise BadRequest(f"--group-by {path}: it is {next(iter(by_value))} in all runs; name runs that differ in it")
    short = last_word(path)
    return [Runs(f"{short}={value}", members) for value, members in by_value.items()]


def grouping(run: StoredRun) -> dict[str, Any]:
    """All settings that can distinguish runs."""
    written = run.plan.matrix | run.plan.params
    origin = {"group": run.origin.group, "commit": run.origin.commit, "variant": run.plan.variant}
    machine = {f"machine.{name}": value for name, value in run.origin.machine.items()}
    return {**written, **origin, **machine, **parameters(run)}


def runs_by(runs: Iterable[StoredRun], key: Callable[[StoredRun], _Key]) -> dict[_Key, list[StoredRun]]:
    """The runs that have each key, in the given order."""
    by_key: dict[_Key, list[StoredRun]] = {}
    for run in runs:
        by_key.setdefault(key(run), []).append(run)
    return by_key


def sides_by(runs: Iterable[StoredRun], name_of: Callable[[Plan], str]) -> list[Runs]:
    """A side for each name that the runs' plans have, in the order of their file."""
    by_name = runs_by(as_in_file(runs), lambda run: name_of(run.plan))
    return [Runs(name, members) for name, members in by_name.items()]


def by_point(runs: Sequence[StoredRun]) -> list[Runs]:
    """The runs of one group by variant and matrix point, in the order of their file."""
    return sides_by(runs, point_name)


def by_design(runs: Sequence[StoredRun]) -> list[Runs]:
    """Like `by_point`, but if there are several designs, each keeps all its scenarios."""
    designs = sides_by(runs, lambda plan: design_of(without_seed_axis(plan)))
    return designs if len(designs) > 1 else by_point(runs)


def without_baselines(runs: Sequence[StoredRun]) -> Sequence[StoredRun]:
    """Leave out the runs that only serve to measure others, if there are others."""
    return [run for run in runs if not is_baseline(run.plan)] or runs


def as_in_file(runs: Iterable[StoredRun]) -> list[StoredRun]:
    """Sort runs into the file's order, since they start in random order. Old runs without `plan.place` keep theirs."""
    return sorted(runs, key=lambda run: run.plan.place)


def is_closed_loop(run: StoredRun) -> bool:
    """Whether some clients form a closed loop, in which availability hides outages: a waiting client sends nothing."""
    return not all(workload.is_open for workload in workloads_of(run.plan))


def label(plans: Sequence[Plan]) -> str:
    """The experiments, variants and fabrics of a side's runs, such as `bank raft or paxos sim`."""
    experiments = [plan.experiment for plan in plans]
    variants = [plan.variant for plan in plans]
    fabrics = [plan.fabric for plan in plans]
    texts = []
    for names in (experiments, variants, fabrics):
        distinct = [name for name in dict.fromkeys(names) if name]
        if distinct:
            texts.append(" or ".join(distinct))
    return " ".join(texts)


def seeds_text(seeds: Sequence[int]) -> str:
    """Seeds as ranges: seeds 1..8, 11."""
    distinct = sorted(set(seeds))
    ranges: list[list[int]] = []
    for seed in distinct:
        if ranges and ranges[-1][-1] == seed - 1:
            ranges[-1].append(seed)
        else:
            ranges.append([seed])
    texts = [str(numbers[0]) if len(numbers) == 1 else f"{numbers[0]}..{numbers[-1]}" for numbers in ranges]
    if len(texts) > MOST_RANGES:
        texts = [*texts[:MOST_RANGES], "..."]
    return f"{plural('seed', len(distinct))} {', '.join(texts)}"


class Matched(NamedTuple):
    """The runs of two sides that have a partner: a run at the same matrix point and, if `paired`, of the same seed."""

    a: Sequence[StoredRun]
    b: Sequence[StoredRun]
    paired: bool
    alone: int  # runs of either side without a partner, left out
    shared: tuple[str, ...] = ()  # the coordinates in which partners agree

    @property
    def is_controlled(self) -> bool:
        """Whether equal sides would give equal results, because the runs are repeatable and have the same seeds."""
        return self.paired and all(is_repeatable(run.plan) for run in (*self.a, *self.b))

    def for_performance(self) -> Matched:
        """The runs on which performance is tested: without those of too small a machine, if enough seeds remain.

        One such run among many good ones is an outlier, which would hide a change that all the others show.
        """
        a = [run for run in self.a if not _is_machine_too_small(run)]
        b = [run for run in self.b if not _is_machine_too_small(run)]
        if len(a) + len(b) == len(self.a) + len(self.b):
            return self
        if self.paired:
            shared_seeds = _seeds(a) & _seeds(b)
            a = [run for run in a if run.plan.seed in shared_seeds]
            b = [run for run in b if run.plan.seed in shared_seeds]
        if min(len(_seeds(a)), len(_seeds(b))) < FEWEST:
            return self
        return self._replace(a=a, b=b)


def _is_machine_too_small(run: StoredRun) -> bool:
    return run.summary is not None and run.summary.too_small


def _seeds(runs: Iterable[StoredRun]) -> set[int]:
    return {run.plan.seed for run in runs}


Pairs: TypeAlias = Mapping[str, Matched]
"""By the letter of each side but the baseline, its runs matched with the baseline's."""


def is_identical(matched: Matched) -> bool:
    """Whether every run of either side has a partner with the same digest."""
    if not matched.paired or matched.alone:
        return False
    digests_a = {(run.plan.seed, digest_of(run)) for run in matched.a}
    digests_b = {(run.plan.seed, digest_of(run)) for run in matched.b}
    return digests_a == digests_b and all(digest is not None for _, digest in digests_a)


def digest_of(run: StoredRun) -> str | None:
    return run.summary.digest if run.summary else None


def by_letter(pairs: Pairs) -> dict[str, list[StoredRun]]:
    """The runs of each side that have a partner, the baseline's too."""
    baseline = {run.path: run for pair in pairs.values() for run in pair.a}
    return {BASELINE: list(baseline.values())} | {letter: list(pair.b) for letter, pair in pairs.items()}


class MatrixPoint(NamedTuple):
    """A variant and a point of the matrix: what a run has in common with the runs that differ only in their seed."""

    shared: tuple[str, ...]  # the coordinates that its partners on the other side have too
    settings: str  # all the settings that distinguish it from the other points of its side


def matrix_point_of(run: StoredRun, shared: Sequence[str]) -> MatrixPoint:
    """A run's matrix point, given the names of the coordinates that partners share."""
    coordinates = coordinates_of(run)
    changed = {path: plain_text(value) for path, value in run.plan.params.items() if path not in OF_SEEDS}
    return MatrixPoint(_values_on(shared, coordinates), settings=repr(sorted((changed | coordinates).items())))


def match(a: Sequence[StoredRun], b: Sequence[StoredRun]) -> Matched:
    """Find the runs of two sides that can be compared, sorted by seed and matrix point.

    Partners agree in all coordinates, except where the sides have no value in common: that is what is being compared.
    They have the same seed too, unless each side has more than PAIR_WORTH other seeds for each shared one. So with 2
    shared seeds and 5 others on each side, only those others are compared, unpaired.
    """
    shared = _shared_coordinates(a, b)

    def seed_and_point(run: StoredRun) -> tuple[int, tuple[str, ...]]:
        return run.plan.seed, _values_on(shared, coordinates_of(run))

    runs_a, runs_b = runs_by(a, seed_and_point), runs_by(b, seed_and_point)
    common_keys = runs_a.keys() & runs_b.keys()
    common_seeds = {seed for seed, _ in common_keys}

    # Without pairing, the runs of the other seeds would be compared, at the points that both sides have.
    rest_a = {(seed, point) for seed, point in runs_a if seed not in common_seeds}
    rest_b = {(seed, point) for seed, point in runs_b if seed not in common_seeds}
    common_points = {point for _, point in rest_a} & {point for _, point in rest_b}
    keys_a = {(seed, point) for seed, point in rest_a if point in common_points}
    keys_b = {(seed, point) for seed, point in rest_b if point in common_points}
    unpaired_seeds = min(len({seed for seed, _ in keys_a}), len({seed for seed, _ in keys_b}))

    paired = bool(common_seeds) and unpaired_seeds <= PAIR_WORTH * len(common_seeds)
    if paired:
        keys_a = keys_b = common_keys
    kept_a = [run for key in sorted(keys_a) for run in runs_a[key]]
    kept_b = [run for key in sorted(keys_b) for run in runs_b[key]]
    return Matched(kept_a, kept_b, paired, alone=len(a) + len(b) - len(kept_a) - len(kept_b), shared=shared)


def unmatched(runs: Sequence[StoredRun], paired: Sequence[StoredRun]) -> list[str]:
    """The variants and matrix points of a side that have no run among the paired ones, in the file's order."""
    kept = {point_name(run.plan) for run in paired}
    return [point.name for point in by_point(runs) if point.name not in kept]


def coordinates_of(run: StoredRun) -> dict[str, str]:
    """A run's experiment, variant and fabric, and its value on each axis of the matrix."""
    plan = run.plan
    scenario = scenario_of(plan)
    point = design_point(plan) | (scenario.point if scenario else {})
    axes = {path: plain_text(value) for path, value in point.items() if path not in OF_SEEDS}
    return {"experiment": plan.experiment, "variant": plan.variant or "", "fabric": plan.fabric, **axes}


def _shared_coordinates(a: Sequence[StoredRun], b: Sequence[StoredRun]) -> tuple[str, ...]:
    """The coordinates in which partners must agree: each in turn is added, unless no partners would remain.

    For Raft against Paxos, each with 3 and 5 nodes, these are the experiment, the fabric and the number of nodes.
    """
    of_a = [coordinates_of(run) for run in a]
    of_b = [coordinates_of(run) for run in b]
    shared: tuple[str, ...] = ()
    for name in dict.fromkeys(name for coordinates in (*of_a, *of_b) for name in coordinates):
        names = (*shared, name)
        if {_values_on(names, values) for values in of_a} & {_values_on(names, values) for values in of_b}:
            shared = names
    return shared


def _values_on(names: Sequence[str], coordinates: Mapping[str, str]) -> tuple[str, ...]:
    """Some of a run's coordinates; "" for one that it lacks."""
    return tuple(coordinates.get(name, "") for name in names)
