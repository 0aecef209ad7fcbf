"""The advice for an undecided gate: a command that runs all sides again with twice the seeds."""

import shlex
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.one_sided import differ_in_design
from splitbrain.experiments.compare.sides.pairing import is_identical, match
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.program_hashes import kept_hashes
from splitbrain.experiments.text.short_path import near

USUAL_SEEDS = 8  # in place of twice one seed, since two allow no test either


class Options(NamedTuple):
    """The options of the user's `compare` that the advice repeats."""

    default_store: Path | None = None  # one that needs no --store
    metrics: Sequence[str] = ()
    flags: Sequence[str] = ()  # such as `--pool`
    group_by: str | None = None
    baseline: str | None = None
    splits_a_group: bool = False  # whether the user named one group, and not its parts


def advised_seeds(comparison: Comparison) -> int:
    """Twice the seeds of the side that has the fewest."""
    seeds = min(len(set(side.seeds)) for side in comparison.sides)
    return 2 * seeds if seeds > 1 else USUAL_SEEDS


def command_for_more_seeds(comparison: Comparison, fail_on: str, options: Options) -> str:
    """A line for a shell; empty if the stored runs can't repeat each side.

    It ends with the comparison of the new runs, if their groups make the same sides.
    """
    runs = [run for side_runs in comparison.runs.values() for run in side_runs]
    stores = {run.path.parent.resolve() for run in runs}
    if len(stores) != 1 or _differ_in_programs(runs) or _differ_in_other_files(comparison):
        return ""
    seeds = ["--repeat", str(advised_seeds(comparison))]
    if len({min(side.seeds) for side in comparison.sides}) > 1:  # the same seeds take most of the noise out
        seeds += ["--seed", str(min(comparison.sides[0].seeds))]

    targets, new_sides = _targets_and_new_sides(comparison, runs, options)
    commands = [["run", target, *seeds] for target in targets]
    if new_sides:
        judging = [*_option("--metric", *options.metrics), *options.flags, "--fail-on", fail_on]
        commands.append(["compare", *new_sides, *judging])
    (store,) = stores
    in_store = [] if store == options.default_store else ["--store", near(store)]
    # Not `&&`: a run that is not ok exits with 1, and is still compared.
    return "; ".join(shlex.join(["splitbrain", *words, *in_store]) for words in commands)


def _targets_and_new_sides(
    comparison: Comparison, runs: Sequence[StoredRun], options: Options
) -> tuple[list[str], list[str]]:
    """What to run again, and the arguments of `compare` that make the same sides of the new runs, if any do."""
    sizes = Counter(run.origin.group for run in runs)
    groups = list(sizes)
    are_whole = all(sizes[run.origin.group] >= run.origin.group_size for run in runs)
    if are_whole and len(groups) == 1 and options.splits_a_group:
        splitting = [*_option("--group-by", options.group_by), *_option("--baseline", options.baseline)]
        return groups, [*_latest_groups(1), *splitting]
    if are_whole and _has_group_for_each_side(comparison, groups):
        return groups, _latest_groups(len(groups))
    if len(runs) == len(comparison.sides):
        return [run.origin.run for run in runs], _latest_groups(len(runs))
    return groups, []


def _option(name: str, *values: str | None) -> Iterator[str]:
    for value in values:
        if value is not None:
            yield from (name, value)


def _differ_in_programs(runs: Sequence[StoredRun]) -> bool:
    """A run keeps the user's Python files, but no program, and not splitbrain. All sides would get today's build."""
    builds: set[tuple[str, str | None]] = set()
    for run in runs:
        builds.update(kept_hashes(run.path).items())
        builds.add(("splitbrain", run.origin.sources))
    return len(builds) > len({program for program, _ in builds})


def _differ_in_other_files(comparison: Comparison) -> bool:
    """Whether the same settings, code and seeds gave other runs, as after an edit of a file that the code reads."""
    baseline, *others = comparison.runs.values()
    pairs = (match(baseline, runs)._replace(alone=0) for runs in others)
    return any(pair.is_controlled and not is_identical(pair) and not differ_in_design(pair) for pair in pairs)


def _has_group_for_each_side(comparison: Comparison, groups: Sequence[str]) -> bool:
    groups_by_side = [{run.origin.group for run in runs} for runs in comparison.runs.values()]
    return groups_by_side == [{group} for group in groups]


def _latest_groups(count: int) -> list[str]:
    """The names of so many of the newest groups, the oldest first."""
    return [f"@last-group~{back}" if back else "@last-group" for back in reversed(range(count))]
