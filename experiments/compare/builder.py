"""The entry point of comparisons: builds a `Comparison` from sides of runs.

A side is a set of runs. The first side is the baseline, with which each other side is compared. The steps are: keep
designs apart, measure all runs alike and give the sides titles, pair their runs, test the pairs, and add the tables and
notes that views show.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.clients import client_warnings
from splitbrain.experiments.compare.answer.gaps import unequal_faults
from splitbrain.experiments.compare.answer.notes import (
    limits_of,
    notes_on_scenarios,
    notes_on_small_machines,
    revision_warnings,
)
from splitbrain.experiments.compare.comparison import Comparison, SidesTable
from splitbrain.experiments.compare.harm_tables import harm_tables
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics, shown_metrics
from splitbrain.experiments.compare.parts import Scope
from splitbrain.experiments.compare.sides.all_pairs import AllPairs, identical_scenarios, pair_sides
from splitbrain.experiments.compare.sides.apart import partnered_designs, with_designs_apart
from splitbrain.experiments.compare.sides.pairing import ComparableSide, Runs, narrowed, unmatched, without_baselines
from splitbrain.experiments.compare.sides.parameters import differences
from splitbrain.experiments.compare.sides.prepared import prepare
from splitbrain.experiments.compare.sides.scenarios import shown_tables, tables_of_sides
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.compare.tested import tested_comparison
from splitbrain.experiments.measure.metrics.phases import faults_among
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.harms.severity import worst_first
from splitbrain.experiments.results.overview.results import fabrics_text
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.what_ran import what_sides_ran
from splitbrain.experiments.text.plurals import counted


def compare_sides(
    sides: Sequence[Runs],
    *,
    metrics: Sequence[str] = (),
    every: bool = False,
    labelled: bool = False,
    with_shift: bool = True,
    with_identical: bool = True,
    pooled: bool = False,
) -> Comparison:
    """Compare every side with the first.

    A row *votes* if it counts towards the verdict. Beside the checks, the options decide what votes:
    - By default: the table of users (how each group's requests fared), the anomalies, and the `judged_metrics`, such
      as those that the files name. The other shown metrics only explain, unless some side has no requests.
    - With `every` or `labelled`, but no `metrics`: the table of users, the anomalies, and all shown metrics.
    - With `metrics`: only the shown metrics. The users are not judged.

    Args:
        metrics: the metrics to show; by default `shown_metrics.COMPARED` and those that the files' expectations use.
        every: show all metrics without labels.
        labelled: show those with labels too: of `metrics` if there are any, else of all.
        with_shift: read the histories, for the shift function.
        with_identical: under scenarios, fill `users` also where the sides are identical. It changes no verdict.
        pooled: judge each side's mean over its designs. Otherwise designs are kept apart (`sides/apart.py`).

    Raises:
        BadRequest: a side has no run that can be compared, or a metric is in no run.
        StoreError: a history can't be read.
    """
    replacements = [[side] for side in sides] if pooled else with_designs_apart(sides)
    measured, release_notes = prepare(list(chain.from_iterable(replacements)))
    scenario_tables = {} if pooled else tables_of_sides(measured)

    # A run that was made only to measure the harms of others has now served, and is not compared itself.
    untitled = [ComparableSide(side, without_baselines(runs)) for side, runs in measured]
    all_pairs = pair_sides(untitled, scenario_tables, pooled=pooled)

    # A design without a partner is left out, so it counts neither in its side's row nor in its title.
    runs = {side.letter: runs for side, runs in measured} if pooled else partnered_designs(measured, all_pairs)
    names = name_sides([Runs(side.name, runs[side.letter]) for side, _ in measured])
    differs = differences({letter: without_baselines(of_side) for letter, of_side in runs.items()})
    compared = _with_titles(untitled, names.screen_titles)
    all_pairs = all_pairs._replace(sides=compared)

    shown = shown_metrics(all_pairs.runs, metrics, every=every, labelled=labelled)
    scope = Scope(
        titles={side.letter: side.title for side, _ in compared},
        shown=shown,
        judges_users=not metrics,
        with_shift=with_shift,
        voting=shown if every or labelled else judged_metrics(all_pairs.runs),
        named=metrics,
        has_scenarios=bool(scenario_tables),
        identical_points=[] if with_identical else identical_scenarios(all_pairs),
    )
    comparison = _with_harms(replace(tested_comparison(all_pairs, scope), runs=runs), all_pairs, scope)
    of_revisions = revision_warnings(compared)  # it replaces the note that calls the values comparable
    return replace(
        comparison,
        heading=_heading(all_pairs.runs, comparison.harms),
        differs=differs,
        names=names,
        split_baseline=sides[0].name if len(replacements[0]) > 1 else "",
        unpartnered=tuple(_unpartnered(compared, runs)),
        requested=tuple(shown) if metrics or every or labelled else (),
        notes=_notes(comparison, all_pairs, [] if of_revisions else release_notes),
        warnings=(*of_revisions, *client_warnings(compared, differs)),
        survival=shown_tables(compared, scenario_tables),
        what_ran=_what_ran(compared),
    )


def _with_titles(sides: Sequence[ComparableSide], titles: Iterable[str]) -> list[ComparableSide]:
    return [ComparableSide(replace(side, title=title), runs) for (side, runs), title in zip(sides, titles, strict=True)]


def _unpartnered(sides: Sequence[ComparableSide], partnered: Mapping[str, Sequence[StoredRun]]) -> Iterator[str]:
    for side, runs in sides:
        yield from (f"{name} of {side.title}" for name in unmatched(runs, partnered[side.letter]))


def _with_harms(comparison: Comparison, all_pairs: AllPairs, scope: Scope) -> Comparison:
    """The comparison with each side's harms and, if users are judged, with the tables of harms and the faults."""
    partnered = []
    for side, _ in all_pairs.sides:
        runs = without_baselines(comparison.runs[side.letter])
        partnered.append(ComparableSide(narrowed(side, runs), runs))
    sides = tuple(replace(side, harms=_harms_of_side(side.letter, comparison.parts)) for side, _ in partnered)
    if not scope.judges_users:
        return replace(comparison, sides=sides)
    tables = harm_tables(partnered, comparison.parts, all_pairs.scenario_tables, skipped=scope.identical_points)
    faults = tuple(faults_among(metric_names(all_pairs.runs)))
    points = tuple(replace(part, faults=faults) for part in comparison.points)
    return replace(comparison, sides=sides, harms=tuple(tables), faults=faults, points=points)


def _harms_of_side(letter: str, parts: Sequence[Comparison]) -> tuple[Harm, ...]:
    """The distinct harms that a side has in any part, the worst first."""
    harms: list[Harm] = []
    for part in parts:
        for side in part.sides:
            if side.letter == letter:
                harms += side.harms
    return worst_first(dict.fromkeys(harms))


def _heading(runs: Sequence[StoredRun], tables: Sequence[SidesTable]) -> str:
    """The first line of a view, such as `election: simulated, 5 seeds`, with a count of any untested steps."""
    plans = [run.plan for run in runs]
    experiments = ", ".join(dict.fromkeys(plan.experiment for plan in plans))
    seeds = {plan.seed for plan in plans}
    seeds_text = f"seed {plans[0].seed}" if len(seeds) == 1 else counted(len(seeds), "seed")
    cases: list[Sequence[Run]] = []
    for table in tables:
        cases += table.survival.cases if table.survival else table.columns.values()
    return f"{experiments}: {fabrics_text(plans)}, {seeds_text}{untested_count(cases)}"


def _notes(comparison: Comparison, all_pairs: AllPairs, release_notes: Sequence[str]) -> tuple[str, ...]:
    """All notes of a comparison. Their order matters, since the first screen shows only the first ones."""
    notes: list[str] = []
    if all_pairs.scenario_tables:
        notes += unequal_faults(all_pairs.judged_points)
    notes += release_notes
    notes += comparison.notes  # on runs that can't be read
    if not comparison.harms:
        notes += notes_on_small_machines(comparison.sides)
    notes += limits_of(all_pairs.sides, all_pairs.whole, all_pairs.in_shared_cells)
    notes += notes_on_scenarios(all_pairs.judged_points.values())
    return tuple(notes)


def _what_ran(sides: Sequence[ComparableSide]) -> tuple[str, ...]:
    """The lines on the sides' servers, users, first leaders, keys and timeouts."""
    runs_by_title = {}
    for side, runs in sides:
        runs_by_title[side.title] = runs_with_summaries(runs)
    return tuple(what_sides_ran(runs_by_title))
