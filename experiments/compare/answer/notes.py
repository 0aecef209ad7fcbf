"""The notes on the limits of a comparison."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.compare.sides.pairing import ComparableSide, Matched, Side, unmatched
from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.programs import is_real_time
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.text.plurals import counted


def limits_of(
    sides: Sequence[ComparableSide], matched: Mapping[str, Matched], in_cells: Collection[str]
) -> Iterator[str]:
    """Notes on the runs that were left out, and on what else makes the sides less comparable.

    Args:
        in_cells: the ids of the runs that need no partner, since a table of scenarios compares them.
    """
    for side, _ in sides:
        yield from (f"left out of {side.title}: {reason}" for reason in side.left_out)
    baseline, *others = sides
    notes_on_pairs: list[str] = []
    for other in others:
        pair = matched[other.side.letter]
        notes_on_pairs += _notes_on_seeds(baseline.side, other.side, pair)
        notes_on_pairs += _notes_on_partners(baseline, other, pair, in_cells, is_only_pair=len(others) == 1)
        notes_on_pairs += _notes_on_load(baseline.side, other.side, pair)
    yield from dict.fromkeys(notes_on_pairs)

    runs = [run for side in sides for run in side.runs]
    if _differ_in_times(runs, by_scenario=bool(in_cells)):
        yield "the runs differ in duration or warm-up, so users are compared in the time that all measured"
    if _may_differ_in_uncommitted_code(runs):
        yield "a run's code had uncommitted changes, so equal commits need not mean equal code"


def revision_warnings(sides: Sequence[ComparableSide]) -> list[str]:
    """A warning if several revisions of the emulator made the runs."""
    revisions: set[int] = set()
    for _, runs in sides:
        revisions.update(run.plan.revision for run in runs)
    if len(revisions) < 2:
        return []
    numbers = listed([str(revision) for revision in sorted(revisions)])
    return [
        f"the runs were made by revisions {numbers} of the emulator; "
        "it changed in between, so a difference need not come from the settings"
    ]


def notes_on_small_machines(sides: Iterable[Side]) -> Iterator[str]:
    """A note on each side whose machine was too small. A table of harms has such a note of its own."""
    for side in sides:
        if side.too_small:
            yield f"{side.title}: the machine was too small for {side.too_small} of {counted(len(side.runs), 'run')}"


def notes_on_scenarios(parts: Iterable[Mapping[str, Matched]]) -> Iterator[str]:
    """A note if a design's value for a seed is a mean over scenarios or places, which the other side does not share."""
    counts: set[int] = set()
    for matched in parts:
        for pair in matched.values():
            for runs in (pair.a, pair.b):
                scenarios = filter(None, (scenario_of(run.plan) for run in runs))
                counts.add(len({scenario.selector for scenario in scenarios}))
    for count in sorted(counts - {0, 1}):
        yield f"a seed's values are means over {count} scenarios or targets; each may change differently"


def _differ_in_times(runs: Sequence[StoredRun], *, by_scenario: bool) -> bool:
    """Whether runs that are compared differ in duration or warm-up.

    With `by_scenario`, only runs of the same scenario are compared.
    """
    times_by_scenario: dict[str, set[tuple[int, int]]] = {}
    for run in runs:
        scenario = run.plan.scenario.name if run.plan.scenario and by_scenario else ""
        times_by_scenario.setdefault(scenario, set()).add((run.plan.warm_up_ns, run.plan.duration_ns))
    return any(len(times_ns) > 1 for times_ns in times_by_scenario.values())


def _may_differ_in_uncommitted_code(runs: Sequence[StoredRun]) -> bool:
    origins = [run.origin for run in runs]
    has_same_sources = all(origin.sources and origin.sources == origins[0].sources for origin in origins)
    return not has_same_sources and any(origin.commit and origin.commit.endswith("-dirty") for origin in origins)


def _notes_on_seeds(baseline: Side, side: Side, matched: Matched) -> Iterator[str]:
    """A note if the runs can't be paired by seed, although some side has several seeds."""
    baseline_seeds, side_seeds = set(baseline.seeds), set(side.seeds)
    if not matched.paired and max(len(baseline_seeds), len(side_seeds)) > 1:
        both = f"{baseline.title} and {side.title}"
        shared = "too few seeds" if baseline_seeds & side_seeds else "no seed"
        yield f"{both} share {shared}, so runs can't be paired; with the same seeds, fewer runs are needed"


def _notes_on_partners(
    baseline: ComparableSide, side: ComparableSide, matched: Matched, in_cells: Collection[str], *, is_only_pair: bool
) -> Iterator[str]:
    """Notes on the runs without a partner. Whole variants and matrix points are named; other runs are counted."""
    named_runs = 0
    for this, other, kept_runs in ((baseline, side, matched.a), (side, baseline, matched.b)):
        unmatched_points = unmatched(this.runs, kept_runs)
        unmatched_runs = [run for run in this.runs if point_name(run.plan) in unmatched_points]
        named_runs += len(unmatched_runs)
        if any(run.origin.run in in_cells for run in unmatched_runs):
            yield "where the targets of a scenario differ, the shared and the worst ones are compared"
        left_out_runs = [run for run in unmatched_runs if run.origin.run not in in_cells]
        if left_out_points := unmatched(left_out_runs, ()):
            yield f"left out of {this.side.title}, with no partner in {other.side.title}: {', '.join(left_out_points)}"
    other_runs = matched.alone - named_runs
    if other_runs > 0 and is_only_pair:  # the table of more sides counts all runs, and says so
        why = "no partner of their seed and variant" if matched.paired else "a shared seed or no partner"
        yield f"left out of {baseline.side.title} and {side.side.title}: {counted(other_runs, 'run')} with {why}"


def _notes_on_load(baseline: Side, side: Side, matched: Matched) -> Iterator[str]:
    """A note if both sides ran in real time, but not from one command, so that the machine's load may have changed."""
    baseline_runs = [run for run in matched.a if is_real_time(run.plan)]
    side_runs = [run for run in matched.b if is_real_time(run.plan)]
    baseline_groups = {run.origin.group for run in baseline_runs}
    side_groups = {run.origin.group for run in side_runs}
    if baseline_groups and side_groups and baseline_groups.isdisjoint(side_groups):
        both = f"{baseline.title} and {side.title}"
        fabrics = dict.fromkeys(FABRIC_TABLE[run.plan.fabric].title for run in (*baseline_runs, *side_runs))
        where = " and ".join(fabrics)
        yield f"{both} ran on {where} at different times; the intervals don't allow for a change in the machine's load"
