"""The advice for an undecided gate: a command that runs all sides again with twice the seeds.

A *group* is the runs that one `splitbrain run` made, and `@last-group` names the newest. The command depends on how the
sides were made of groups. `_rerun` tells four cases apart; each `run` also gets `--repeat`:

    one whole group, split into sides   run GROUP; compare @last-group --group-by KEY
    a whole group for each side         run OLD; run NEW; compare @last-group~1 @last-group
    a single run for each side          run RUN_A; run RUN_B; compare @last-group~1 @last-group
    anything else                       run GROUP, for each group; no `compare` would select the same sides
"""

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

SEEDS_AFTER_ONE = 8  # the advice after a single seed, since two allow no test either


class Options(NamedTuple):
    """The options of the user's `compare` that the advice repeats."""

    default_store: Path | None = None  # one that needs no --store
    metrics: Sequence[str] = ()
    flags: Sequence[str] = ()  # such as `--pool`
    group_by: str | None = None
    baseline: str | None = None
    splits_a_group: bool = False  # whether the user named one group, and not its parts


class _Rerun(NamedTuple):
    """How to repeat the sides of a comparison."""

    targets: Sequence[str]  # the ids of groups or runs, each of which gets a `splitbrain run`
    new_sides: Sequence[str]  # the arguments of `compare` that make the same sides of the new runs; empty if none do


def advised_seeds(comparison: Comparison) -> int:
    """Twice the seeds of the side that has the fewest."""
    seeds = min(len(set(side.seeds)) for side in comparison.sides)
    return 2 * seeds if seeds > 1 else SEEDS_AFTER_ONE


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

    rerun = _rerun(comparison, runs, options)
    commands = [["run", target, *seeds] for target in rerun.targets]
    if rerun.new_sides:
        judging = [*_option("--metric", *options.metrics), *options.flags, "--fail-on", fail_on]
        commands.append(["compare", *rerun.new_sides, *judging])
    (store,) = stores
    in_store = [] if store == options.default_store else ["--store", near(store)]
    # Not `&&`: a run that is not ok exits with 1, and is still compared.
    return "; ".join(shlex.join(["splitbrain", *words, *in_store]) for words in commands)


def _rerun(comparison: Comparison, runs: Sequence[StoredRun], options: Options) -> _Rerun:
    """The first of the four cases at the top of this file that fits."""
    compared_runs_by_group = Counter(run.origin.group for run in runs)
    groups = list(compared_runs_by_group)
    are_whole = all(compared_runs_by_group[run.origin.group] >= run.origin.group_size for run in runs)
    if are_whole and len(groups) == 1 and options.splits_a_group:
        splitting = [*_option("--group-by", options.group_by), *_option("--baseline", options.baseline)]
        return _Rerun(groups, new_sides=[*_latest_groups(1), *splitting])
    groups_by_side = [{run.origin.group for run in side_runs} for side_runs in comparison.runs.values()]
    if are_whole and groups_by_side == [{group} for group in groups]:
        return _Rerun(groups, new_sides=_latest_groups(len(groups)))
    if len(runs) == len(comparison.sides):
        return _Rerun([run.origin.run for run in runs], new_sides=_latest_groups(len(runs)))
    return _Rerun(groups, new_sides=[])


def _option(name: str, *values: str | None) -> Iterator[str]:
    """The words of an option, once for each value that is given: `--metric a --metric b`."""
    for value in values:
        if value is not None:
            yield from (name, value)


def _differ_in_programs(runs: Sequence[StoredRun]) -> bool:
    """Whether the runs used different builds of some program, or of splitbrain.

    A run keeps the user's Python files, but not these. So a rerun would give all sides today's build.
    """
    builds: set[tuple[str, str | None]] = set()
    for run in runs:
        builds.update(kept_hashes(run.path).items())
        builds.add(("splitbrain", run.origin.sources))
    return len(builds) > len({program for program, _ in builds})


def _differ_in_other_files(comparison: Comparison) -> bool:
    """Whether the same settings, code and seeds gave other runs, as after an edit of a file that the code reads."""
    baseline, *others = comparison.runs.values()
    for runs in others:
        # Only partners tell anything here. `is_identical` would be false for any pair that has a run without one.
        partners = match(baseline, runs)._replace(alone=0)
        if partners.is_controlled and not is_identical(partners) and not differ_in_design(partners):
            return True
    return False


def _latest_groups(count: int) -> list[str]:
    """The names of so many of the newest groups, the oldest first."""
    return [f"@last-group~{back}" if back else "@last-group" for back in reversed(range(count))]
