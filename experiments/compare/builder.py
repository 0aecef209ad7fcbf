"""The entry point of comparisons: builds a `Comparison` from sides of runs.

A side is a set of runs. The first side is the baseline, and has the letter `a`. A point is a scenario, variant or
matrix point that a side shares with the baseline; if there are several, each is judged in a part of its own.

The steps are: measure all runs alike, give the sides titles, pair their runs, test the pairs, and add the tables and
notes that the views show.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.clients import client_warnings
from splitbrain.experiments.compare.comparison import Comparison, SidesTable
from splitbrain.experiments.compare.gaps import gaps_by_side, unequal_faults
from splitbrain.experiments.compare.harm_tables import harm_tables
from splitbrain.experiments.compare.json_titles import released_titles
from splitbrain.experiments.compare.kept_tests import Tests, remembered_tests, tests_in, with_tests
from splitbrain.experiments.compare.notes import limits_of, notes_on_means
from splitbrain.experiments.compare.parameters import differences
from splitbrain.experiments.compare.parts import Requests, Scope, tested_parts, untested_parts
from splitbrain.experiments.compare.points import split_by_point
from splitbrain.experiments.compare.rows import is_identical, metric_names
from splitbrain.experiments.compare.scenarios import runs_in_shared_cells, shown_tables, tables_of_sides, worst_places
from splitbrain.experiments.compare.shown_metrics import judged_metrics, shown_metrics
from splitbrain.experiments.compare.sides import (
    ComparableSide,
    Matched,
    Runs,
    by_letter,
    match,
    ready,
    without_baselines,
)
from splitbrain.experiments.compare.stored_tables import classified_table, tables_of
from splitbrain.experiments.compare.titles import name_sides
from splitbrain.experiments.harms.runs import against_calm
from splitbrain.experiments.harms.severity import worst_first
from splitbrain.experiments.harms.table import untested_count
from splitbrain.experiments.metrics.phases import faults_among
from splitbrain.experiments.overview.results import fabrics_text
from splitbrain.experiments.overview.stored import with_users
from splitbrain.experiments.plan.scenarios import scenario_of
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import Harm
from splitbrain.experiments.store.other_releases import measured_anew, release_of, this_release
from splitbrain.experiments.store.what_ran import what_sides_ran
from splitbrain.experiments.survival.table import Survival


class _Pairing(NamedTuple):
    """Which runs are compared with which."""

    sides: Sequence[ComparableSide]  # the baseline first
    matched: Mapping[str, Matched]  # by letter: all runs of that side and of the baseline that have a partner
    points: Mapping[str, Mapping[str, Matched]]  # the same for each point; empty if the sides are judged as a whole
    survival: Mapping[str, Survival]  # by letter: each side's table of scenarios; empty unless they share scenarios
    in_cells: Collection[str]  # the ids of the runs in the cells that those tables share

    @property
    def runs(self) -> list[StoredRun]:
        """The runs of all sides, with a partner or without."""
        return [run for side in self.sides for run in side.runs]

    @property
    def judged_points(self) -> Mapping[str, Mapping[str, Matched]]:
        """The points, or else the whole comparison as one point without a name."""
        return self.points or {"": self.matched}


def compare_sides(
    sides: Sequence[Runs],
    *,
    metrics: Sequence[str] = (),
    every: bool = False,
    labelled: bool = False,
    with_shift: bool = True,
    with_identical: bool = True,
    pooled: bool = False,
    brief: bool = False,
    for_json: bool = False,
) -> Comparison:
    """Compare every side with the first.

    Args:
        metrics: the metrics to show; by default COMPARED and those that the files' expectations use, and then the
            table of users votes in place of COMPARED.
        every: show all metrics without labels.
        labelled: show those with labels too: of `metrics` if there are any, else of all.
        with_shift: read the histories, for the shift function.
        with_identical: under scenarios, fill `users` also where the sides are identical. It changes no verdict.
        pooled: judge the mean over the variants and matrix points that the sides share, instead of each.
        brief: leave out the metrics with labels that a text does not show.
        for_json: give the sides their released titles, also in all notes.

    Raises:
        BadRequest: a side has no run that can be compared, or a metric is in no run.
        StoreError: a history can't be read.
    """
    measured_sides, release_notes = _measured_by_one_release(ready(sides))
    measured_sides = _measured_against_calm(measured_sides)
    survival = {} if pooled else tables_of_sides(measured_sides)

    names = name_sides([Runs(side.name, runs) for side, runs in measured_sides])
    compared_sides = [ComparableSide(side, without_baselines(runs)) for side, runs in measured_sides]
    differs = differences({side.letter: runs for side, runs in compared_sides})
    json_titles = released_titles(compared_sides, differs)
    compared_sides = _with_titles(compared_sides, json_titles.values() if for_json else names.titles)

    pairing = _pair_runs(compared_sides, survival, pooled=pooled)
    shown = shown_metrics(pairing.runs, metrics, every=every, labelled=labelled)
    scope = Scope(
        titles={side.letter: side.title for side, _ in compared_sides},
        shown=shown,
        judges_users=not metrics,
        with_shift=with_shift,
        brief=brief,
        voting=shown if every or labelled else judged_metrics(pairing.runs),
        is_table=bool(survival),
        skipped=[] if with_identical else _identical_scenarios(pairing),
    )
    comparison = _with_harms(_tested(pairing, scope), pairing, scope)

    return replace(
        comparison,
        heading=_heading(pairing.runs, comparison.harms),
        differs=differs,
        names=names,
        released_titles=json_titles,
        runs={side.letter: runs for side, runs in measured_sides},
        requested=tuple(shown) if metrics or every or labelled else (),
        notes=_notes(pairing, [*release_notes, *comparison.notes]),
        warnings=tuple(client_warnings(compared_sides, differs)),
        survival=shown_tables(compared_sides, survival),
        what_ran=_what_ran(compared_sides),
    )


def _measured_by_one_release(sides: Sequence[ComparableSide]) -> tuple[list[ComparableSide], list[str]]:
    """If several releases recorded the runs, recompute the metrics of other releases, whose definitions may differ.

    Returns: the sides, and notes on what was done. Raises: StoreError if a run can't be read.
    """
    releases = {release_of(run) for side in sides for run in side.runs}
    if len(releases) < 2:
        return list(sides), []
    current = this_release()
    measured_sides = []
    for side, runs in sides:
        measured_runs = [run if release_of(run) == current else measured_anew(run) for run in runs]
        measured_sides.append(ComparableSide(side, measured_runs))
    other_versions = {version or "another release" for version, _ in releases - {current}}
    versions = ", ".join(sorted(other_versions))
    note = f"runs recorded by splitbrain {versions} were measured again, so that the values are comparable"
    return measured_sides, [note]


def _measured_against_calm(sides: Sequence[ComparableSide]) -> list[ComparableSide]:
    """The sides with each run's harms measured against its side's calm run, or else against any run without faults."""
    runs_without_faults: list[StoredRun] = []
    for side in sides:
        runs_without_faults += [run for run in side.runs if not scenario_of(run.plan) and not run.plan.chaos]

    measured_sides = []
    for side in sides:
        runs = [with_users(run) if run.path.exists() else run for run in side.runs]
        measured = against_calm((run.plan, run.summary) for run in (*runs, *runs_without_faults) if run.summary)
        # The runs without faults come last and serve only as references, so `zip` drops them.
        runs = [replace(run, summary=summary) for run, (_, summary) in zip(runs, measured, strict=False)]
        measured_sides.append(side._replace(runs=runs))
    return measured_sides


def _with_titles(sides: Sequence[ComparableSide], titles: Iterable[str]) -> list[ComparableSide]:
    titled_sides = []
    for (side, runs), title in zip(sides, titles, strict=True):
        titled_sides.append(ComparableSide(replace(side, title=title), runs))
    return titled_sides


def _pair_runs(sides: Sequence[ComparableSide], survival: Mapping[str, Survival], *, pooled: bool) -> _Pairing:
    """Find each run's partners in the baseline: over the whole side, and at each point."""
    baseline, *others = sides
    matched = {side.letter: match(baseline.runs, runs) for side, runs in others}
    points = {} if pooled else _shared_points(baseline.runs, matched, has_scenarios=bool(survival))
    points |= worst_places(sides, survival)
    return _Pairing(sides, matched, points, survival, runs_in_shared_cells(survival))


def _shared_points(
    baseline: Sequence[StoredRun], matched: Mapping[str, Matched], *, has_scenarios: bool
) -> dict[str, dict[str, Matched]]:
    """Point -> letter -> its runs. Without scenarios, it is empty unless some side shares several points."""
    points: dict[str, dict[str, Matched]] = {}
    for letter, pair in matched.items():
        for point, pair_at_point in split_by_point(baseline, pair).items():
            points.setdefault(point, {})[letter] = pair_at_point
    pair_count = sum(len(pairs) for pairs in points.values())
    has_several = pair_count > len(matched)
    return points if has_scenarios or has_several else {}


def _identical_scenarios(pairing: _Pairing) -> list[str]:
    """The points of a table of scenarios at which the users of all sides saw exactly the same."""
    if not pairing.survival:
        return []
    return [point for point, matched in pairing.points.items() if _has_same_users(matched)]


def _has_same_users(matched: Mapping[str, Matched]) -> bool:
    """Whether the sides are the same runs, and have requests.

    Their metrics must be equal too, since a run's digest does not cover how its requests are measured.
    """
    metrics_by_letter = {}
    for letter, runs in by_letter(matched).items():
        metrics_by_letter[letter] = [run.summary.metrics for run in runs if run.summary]
    baseline_metrics = metrics_by_letter["a"]
    has_requests = all("downtime_ms" in metrics for metrics in baseline_metrics)
    if not has_requests or not all(is_identical(pair) for pair in matched.values()):
        return False
    return all(side_metrics == baseline_metrics for side_metrics in metrics_by_letter.values())


def _tested(pairing: _Pairing, scope: Scope) -> Comparison:
    """The comparison and its points with the results of their tests, which come from the store's cache if possible."""
    sides = [side for side, _ in pairing.sides]
    as_one_point = {"": pairing.matched}
    (whole,) = untested_parts(sides, as_one_point, judges_users=_scope_of_whole(scope, pairing).judges_users)
    parts = untested_parts(sides, pairing.points, judges_users=scope.judges_users)

    are_in_cells = [run.origin.run in pairing.in_cells for run in pairing.runs]
    tests = remembered_tests(
        pairing.sides,
        pairings=[as_one_point, pairing.points],
        options=(scope, are_in_cells),
        compute=lambda: _run_tests(whole, parts, pairing, scope),
    )
    return replace(
        with_tests(whole, tests.whole),
        points=tuple(map(with_tests, parts, tests.points)),
        gaps=tests.gaps,
        notes=tests.unread,
    )


def _scope_of_whole(scope: Scope, pairing: _Pairing) -> Scope:
    """If there are points, the users are judged at each of them, and not once more over all of them."""
    return scope._replace(judges_users=scope.judges_users and not pairing.points, is_table=False, skipped=())


def _run_tests(whole: Comparison, parts: Sequence[Comparison], pairing: _Pairing, scope: Scope) -> Tests:
    """Read the runs' requests, test the whole comparison and each point, and find what could not be compared."""
    user_tables, unread_notes = tables_of(_runs_with_judged_users(pairing, scope), classified_table)
    requests = Requests(user_tables, percentiles={})
    (tested_whole,) = tested_parts([whole], {"": pairing.matched}, _scope_of_whole(scope, pairing), requests)
    tested_points = list(tested_parts(parts, pairing.points, scope, requests))
    gaps = gaps_by_side(
        pairing.sides,
        pairing.matched,
        pairing.judged_points,
        parts=tested_points or [tested_whole],
        tables=user_tables,
        in_cells=pairing.in_cells,
        metrics=() if scope.judges_users else scope.shown,
    )
    return Tests(tests_in(tested_whole), tuple(map(tests_in, tested_points)), gaps, tuple(unread_notes))


def _runs_with_judged_users(pairing: _Pairing, scope: Scope) -> list[StoredRun]:
    """The runs whose requests have to be read, each once."""
    if not scope.judges_users:
        return []
    runs_by_path = {}
    for point, matched in pairing.judged_points.items():
        if point in scope.skipped:
            continue
        for runs in by_letter(matched).values():
            runs_by_path.update({run.path: run for run in runs})
    return list(runs_by_path.values())


def _with_harms(comparison: Comparison, pairing: _Pairing, scope: Scope) -> Comparison:
    """The comparison with each side's harms and, if users are judged, with the tables of harms and the faults."""
    sides = tuple(replace(side, harms=_harms_of_side(side.letter, comparison.parts)) for side, _ in pairing.sides)
    if not scope.judges_users:
        return replace(comparison, sides=sides)
    tables = tuple(harm_tables(pairing.sides, comparison.parts, pairing.survival, skipped=scope.skipped))
    faults = tuple(faults_among(metric_names(pairing.runs)))
    points = tuple(replace(part, faults=faults) for part in comparison.points)
    return replace(comparison, sides=sides, harms=tables, faults=faults, points=points)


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
    untested_text = untested_count(*(entry.table for entry in tables if entry.table))
    return f"{experiments}: {fabrics_text(plans)}, {seeds_text}{untested_text}"


def _notes(pairing: _Pairing, notes_on_runs: Sequence[str]) -> tuple[str, ...]:
    """All notes of a comparison. Their order matters, since the first screen shows only the first ones."""
    notes: list[str] = []
    if pairing.survival:
        notes += unequal_faults(pairing.judged_points)
    notes += notes_on_runs
    notes += limits_of(pairing.sides, pairing.matched, pairing.in_cells)
    notes += notes_on_means(pairing.judged_points.values())
    return tuple(notes)


def _what_ran(sides: Sequence[ComparableSide]) -> tuple[str, ...]:
    """The lines on the sides' servers, users, first leaders, keys and timeouts."""
    runs_by_title = {}
    for side, runs in sides:
        runs_by_title[side.title] = [(run.plan, run.summary) for run in runs if run.summary]
    return tuple(what_sides_ran(runs_by_title))
