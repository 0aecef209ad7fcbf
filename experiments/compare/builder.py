"""The entry point of comparisons: builds a `Comparison` from sides of runs.

A side is a set of runs. The first side is the baseline, and has the letter `a`. A point is a scenario, variant or
matrix point that a side shares with the baseline; if there are several, each is judged in a part of its own.

The steps are: measure all runs alike, give the sides titles, pair their runs, test the pairs, and add the tables and
notes that the views show.

A side arrives as `Runs`: a name and its runs. From then on, `side` is its description (`Side`: letter, title, ids of
runs), and `sides_with_runs` holds pairs of such a description and the stored runs (`ComparableSide`).
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.clients import client_warnings
from splitbrain.experiments.compare.answer.gaps import gaps_by_side, unequal_faults
from splitbrain.experiments.compare.answer.notes import limits_of, notes_on_means, notes_on_small_machines
from splitbrain.experiments.compare.comparison import Comparison, SidesTable
from splitbrain.experiments.compare.metrics.rows import metric_names
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics, shown_metrics
from splitbrain.experiments.compare.output.harm_tables import harm_tables
from splitbrain.experiments.compare.parts import Requests, Scope, tested_parts, untested_parts
from splitbrain.experiments.compare.sides.json_titles import released_titles
from splitbrain.experiments.compare.sides.pairing import (
    ComparableSide,
    Matched,
    Runs,
    Side,
    by_letter,
    is_identical,
    match,
    ready,
    without_baselines,
)
from splitbrain.experiments.compare.sides.parameters import Difference, differences
from splitbrain.experiments.compare.sides.points import split_by_point
from splitbrain.experiments.compare.sides.scenarios import (
    runs_in_shared_cells,
    shown_tables,
    tables_of_sides,
    worst_places,
)
from splitbrain.experiments.compare.sides.titles import Names, name_sides
from splitbrain.experiments.compare.users.kept_tests import Tests, remembered_tests, tests_in, with_tests
from splitbrain.experiments.compare.users.stored_tables import classified_table, tables_of
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.metrics.phases import faults_among
from splitbrain.experiments.results.harms.measure.severity import worst_first
from splitbrain.experiments.results.harms.runs import Run, against_calm
from splitbrain.experiments.results.harms.table.harm_table import untested_count
from splitbrain.experiments.results.overview.results import fabrics_text
from splitbrain.experiments.results.overview.stored import with_users
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.other_releases import measured_anew, release_of, this_release
from splitbrain.experiments.results.store.what_ran import what_sides_ran
from splitbrain.experiments.results.survival.table import Survival
from splitbrain.experiments.text.plurals import counted


class _Prepared(NamedTuple):
    """The sides once they are measured alike and have titles, with what was learned on the way."""

    sides_with_runs: Sequence[ComparableSide]  # without the runs that only serve to measure others
    all_runs: dict[str, Sequence[StoredRun]]  # by letter, with those runs
    survival: Mapping[str, Survival]  # by letter: each side's table of scenarios; empty unless they share scenarios
    differs: tuple[Difference, ...]  # the settings that differ between the sides
    names: Names  # the titles for people
    json_titles: dict[str, str]  # by letter: the titles by which scripts look the sides up
    release_notes: Sequence[str]  # on runs of other releases that were measured again


class _Pairing(NamedTuple):
    """Which runs are compared with which."""

    sides_with_runs: Sequence[ComparableSide]  # the baseline first
    matched: Mapping[str, Matched]  # by letter: all runs of that side and of the baseline that have a partner
    points: Mapping[str, Mapping[str, Matched]]  # the same for each point; empty if the sides are judged as a whole
    survival: Mapping[str, Survival]  # as in `_Prepared`
    in_cells: Collection[str]  # the ids of the runs in the cells that the tables of scenarios share

    @property
    def sides(self) -> list[Side]:
        return [side for side, _ in self.sides_with_runs]

    @property
    def runs(self) -> list[StoredRun]:
        """The runs of all sides, with a partner or without."""
        return [run for _, runs in self.sides_with_runs for run in runs]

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
        pooled: judge the mean over the variants and matrix points that the sides share, instead of each.
        brief: leave out the metrics with labels that a text does not show.
        for_json: give the sides their released titles, also in all notes.

    Raises:
        BadRequest: a side has no run that can be compared, or a metric is in no run.
        StoreError: a history can't be read.
    """
    prepared = _prepare(sides, pooled=pooled, for_json=for_json)
    pairing = _pair_runs(prepared.sides_with_runs, prepared.survival, pooled=pooled)
    shown = shown_metrics(pairing.runs, metrics, every=every, labelled=labelled)
    scope = Scope(
        titles={side.letter: side.title for side in pairing.sides},
        shown=shown,
        judges_users=not metrics,
        with_shift=with_shift,
        brief=brief,
        voting=shown if every or labelled else judged_metrics(pairing.runs),
        is_table=bool(pairing.survival),
        skipped=[] if with_identical else _identical_scenarios(pairing),
    )
    comparison = _with_harms(_tested(pairing, scope), pairing, scope)
    notes_on_runs = [*prepared.release_notes, *comparison.notes]
    if not any(entry.table for entry in comparison.harms):
        notes_on_runs += notes_on_small_machines(pairing.sides)

    return replace(
        comparison,
        heading=_heading(pairing.runs, comparison.harms),
        differs=prepared.differs,
        names=prepared.names,
        released_titles=prepared.json_titles,
        runs=prepared.all_runs,
        requested=tuple(shown) if metrics or every or labelled else (),
        notes=_notes(pairing, notes_on_runs),
        warnings=tuple(client_warnings(prepared.sides_with_runs, prepared.differs)),
        survival=shown_tables(prepared.sides_with_runs, prepared.survival),
        what_ran=_what_ran(prepared.sides_with_runs),
    )


def _prepare(requested_sides: Sequence[Runs], *, pooled: bool, for_json: bool) -> _Prepared:
    """Measure all runs alike, find what differs between the sides, and give them titles."""
    measured, release_notes = _measured_by_one_release(ready(requested_sides))
    measured = _measured_against_calm(measured)
    survival = {} if pooled else tables_of_sides(measured)
    names = name_sides([Runs(side.name, runs) for side, runs in measured])

    # A run that was made only to measure the harms of others has now served, and is not compared itself.
    compared = [ComparableSide(side, without_baselines(runs)) for side, runs in measured]
    differs = differences({side.letter: runs for side, runs in compared})
    json_titles = released_titles(compared, differs)
    titles = json_titles.values() if for_json else names.titles

    return _Prepared(
        sides_with_runs=_with_titles(compared, titles),
        all_runs={side.letter: runs for side, runs in measured},
        survival=survival,
        differs=differs,
        names=names,
        json_titles=json_titles,
        release_notes=release_notes,
    )


def _measured_by_one_release(sides_with_runs: Sequence[ComparableSide]) -> tuple[list[ComparableSide], list[str]]:
    """If several releases recorded the runs, recompute the metrics of other releases, whose definitions may differ.

    Returns: the sides, and notes on what was done. Raises: StoreError if a run can't be read.
    """
    releases = {release_of(run) for _, runs in sides_with_runs for run in runs}
    if len(releases) < 2:
        return list(sides_with_runs), []
    current = this_release()
    measured = []
    for side, runs in sides_with_runs:
        measured_runs = [run if release_of(run) == current else measured_anew(run) for run in runs]
        measured.append(ComparableSide(side, measured_runs))
    other_versions = {version or "another release" for version, _ in releases - {current}}
    versions = ", ".join(sorted(other_versions))
    note = f"runs recorded by splitbrain {versions} were measured again, so that the values are comparable"
    return measured, [note]


def _measured_against_calm(sides_with_runs: Sequence[ComparableSide]) -> list[ComparableSide]:
    """The sides with each run's harms measured against its side's calm run, or else against any run without faults."""
    runs_without_faults: list[StoredRun] = []
    for _, runs in sides_with_runs:
        runs_without_faults += [run for run in runs if not scenario_of(run.plan) and not run.plan.chaos]
    return [ComparableSide(side, _measured_runs(runs, runs_without_faults)) for side, runs in sides_with_runs]


def _measured_runs(side_runs: Sequence[StoredRun], references: Sequence[StoredRun]) -> list[StoredRun]:
    """One side's runs, each with its harms measured against a calm run among them or among the `references`."""
    runs = [with_users(run) if run.path.exists() else run for run in side_runs]
    measured = against_calm(Run(run.plan, run.summary) for run in (*runs, *references) if run.summary)
    # Every run has a summary, since `ready` left out the others. So the filter above only narrows the type, and
    # `measured` is in the order of `runs`. The references come last, so `zip` drops them.
    return [replace(run, summary=summary) for run, (_, summary) in zip(runs, measured, strict=False)]


def _with_titles(sides_with_runs: Sequence[ComparableSide], titles: Iterable[str]) -> list[ComparableSide]:
    titled = []
    for (side, runs), title in zip(sides_with_runs, titles, strict=True):
        titled.append(ComparableSide(replace(side, title=title), runs))
    return titled


def _pair_runs(
    sides_with_runs: Sequence[ComparableSide], survival: Mapping[str, Survival], *, pooled: bool
) -> _Pairing:
    """Find each run's partners in the baseline: over the whole side, and at each point."""
    baseline, *others = sides_with_runs
    matched = {side.letter: match(baseline.runs, runs) for side, runs in others}
    points = {} if pooled else _shared_points(baseline.runs, matched, has_scenarios=bool(survival))
    points |= worst_places(sides_with_runs, survival)
    return _Pairing(sides_with_runs, matched, points, survival, runs_in_shared_cells(survival))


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
    as_one_point = {"": pairing.matched}
    (whole,) = untested_parts(pairing.sides, as_one_point, judges_users=_scope_of_whole(scope, pairing).judges_users)
    parts = untested_parts(pairing.sides, pairing.points, judges_users=scope.judges_users)

    tests = remembered_tests(
        pairing.sides_with_runs,
        pairings=[as_one_point, pairing.points],
        options=_options_in_cache_key(pairing, scope),
        compute=lambda: _run_tests(whole, parts, pairing, scope),
    )
    notes_on_unreadable_runs = tests.unread  # `compare_sides` adds the other notes to these
    return replace(
        with_tests(whole, tests.whole),
        points=tuple(map(with_tests, parts, tests.points)),
        gaps=tests.gaps,
        notes=notes_on_unreadable_runs,
    )


def _options_in_cache_key(pairing: _Pairing, scope: Scope) -> tuple[Scope, list[bool]]:
    """What `_run_tests` depends on besides the runs and their pairs. It serves only to tell cached results apart.

    The gaps depend on `in_cells`, since a run in a shared cell needs no partner. The cache keeps no ids of runs, so
    the key has a flag for each run instead.
    """
    are_in_cells = [run.origin.run in pairing.in_cells for run in pairing.runs]
    return scope, are_in_cells


def _scope_of_whole(scope: Scope, pairing: _Pairing) -> Scope:
    """If there are points, the users are judged at each of them, and not once more over all of them."""
    return scope._replace(judges_users=scope.judges_users and not pairing.points, is_table=False, skipped=())


def _run_tests(whole: Comparison, parts: Sequence[Comparison], pairing: _Pairing, scope: Scope) -> Tests:
    """Read the runs' requests, test the whole comparison and each point, and find what could not be compared."""
    user_tables, notes_on_unreadable_runs = tables_of(_runs_with_judged_users(pairing, scope), classified_table)
    requests = Requests(user_tables, percentiles={})
    (tested_whole,) = tested_parts([whole], {"": pairing.matched}, _scope_of_whole(scope, pairing), requests)
    tested_points = list(tested_parts(parts, pairing.points, scope, requests))
    gaps = gaps_by_side(
        pairing.sides_with_runs,
        pairing.matched,
        pairing.judged_points,
        parts=tested_points or [tested_whole],
        tables=user_tables,
        in_cells=pairing.in_cells,
        metrics=() if scope.judges_users else scope.shown,
    )
    return Tests(tests_in(tested_whole), tuple(map(tests_in, tested_points)), gaps, tuple(notes_on_unreadable_runs))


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
    sides = tuple(replace(side, harms=_harms_of_side(side.letter, comparison.parts)) for side in pairing.sides)
    if not scope.judges_users:
        return replace(comparison, sides=sides)
    tables = tuple(harm_tables(pairing.sides_with_runs, comparison.parts, pairing.survival, skipped=scope.skipped))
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
    notes += limits_of(pairing.sides_with_runs, pairing.matched, pairing.in_cells)
    notes += notes_on_means(pairing.judged_points.values())
    return tuple(notes)


def _what_ran(sides_with_runs: Sequence[ComparableSide]) -> tuple[str, ...]:
    """The lines on the sides' servers, users, first leaders, keys and timeouts."""
    runs_by_title = {}
    for side, runs in sides_with_runs:
        runs_by_title[side.title] = [Run(run.plan, run.summary) for run in runs if run.summary]
    return tuple(what_sides_ran(runs_by_title))
