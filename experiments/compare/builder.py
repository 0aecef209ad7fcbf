"""The entry point of comparisons: builds a `Comparison` from sides of runs."""

from collections.abc import Collection, Iterable, Mapping, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.clients import client_warnings
from splitbrain.experiments.compare.comparison import Comparison, Side
from splitbrain.experiments.compare.gaps import gaps_by_side, unequal_faults
from splitbrain.experiments.compare.harm_tables import harm_tables
from splitbrain.experiments.compare.kept_tests import Tests, remembered_tests, tests_in, with_tests
from splitbrain.experiments.compare.notes import limits_of, notes_on_means
from splitbrain.experiments.compare.parameters import differences
from splitbrain.experiments.compare.parts import Scope, tested_parts, untested_parts
from splitbrain.experiments.compare.points import split_by_point
from splitbrain.experiments.compare.released_titles import released_titles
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
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.scenarios import scenario_of
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import Harm
from splitbrain.experiments.store.other_releases import measured_anew, release_of, this_release
from splitbrain.experiments.store.what_ran import what_sides_ran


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
    measured, release_notes = _measured_alike(ready(sides))
    measured = _with_harms(measured)
    survival = {} if pooled else tables_of_sides(measured)
    names = name_sides([Runs(side.name, runs) for side, runs in measured])
    checked = [ComparableSide(side, without_baselines(runs)) for side, runs in measured]
    differs = differences({side.letter: runs for side, runs in checked})
    released = released_titles(checked, differs)
    titles = zip(checked, released.values() if for_json else names.titles, strict=True)
    checked = [ComparableSide(replace(side, title=title), runs) for (side, runs), title in titles]
    titled, runs = [entry.side for entry in checked], [run for entry in checked for run in entry.runs]
    matched = {other.side.letter: match(checked[0].runs, other.runs) for other in checked[1:]}

    points = {} if pooled else _points(checked[0].runs, matched, is_table=bool(survival))
    points |= worst_places(checked, survival)
    skipped = [point for point in points if survival and not with_identical and _has_same_users(points[point])]
    judged = points or {"": matched}
    shown = shown_metrics(runs, metrics, every=every, labelled=labelled)
    voting = shown if every or labelled else judged_metrics(runs)
    titles_by_letter = {side.letter: side.title for side in titled}
    scope = Scope(titles_by_letter, shown, not metrics, with_shift, brief, voting, {}, {}, bool(survival), skipped)
    in_cells = runs_in_shared_cells(survival)
    whole, parts = _tested(checked, matched, points, scope, in_cells=in_cells)

    harms = () if metrics else tuple(harm_tables(checked, parts or [whole], survival, skipped=skipped))
    faults = () if metrics else tuple(faults_among(metric_names(runs)))
    ran = {side.title: [(run.plan, run.summary) for run in of_side if run.summary] for side, of_side in checked}
    return replace(
        whole,
        sides=tuple(_with_harms_of(side, parts or [whole]) for side in titled),
        heading=_heading([run.plan for run in runs]) + untested_count(*(sides.table for sides in harms if sides.table)),
        harms=harms,
        differs=differs,
        names=names,
        released_titles=released,
        runs={side.letter: of_side for side, of_side in measured},
        requested=tuple(shown) if metrics or every or labelled else (),
        notes=(
            *(unequal_faults(judged) if survival else ()),
            *release_notes,
            *whole.notes,
            *limits_of(checked, matched, in_cells),
            *notes_on_means(points.values() or [matched]),
        ),
        warnings=tuple(client_warnings(checked, differs)),
        faults=faults,
        survival=shown_tables(checked, survival),
        what_ran=tuple(what_sides_ran(ran)),
        points=tuple(replace(part, faults=faults) for part in parts),
    )


def _tested(
    sides: Sequence[ComparableSide],
    matched: Mapping[str, Matched],
    points: Mapping[str, Mapping[str, Matched]],
    scope: Scope,
    *,
    in_cells: Collection[str],
) -> tuple[Comparison, list[Comparison]]:
    """The whole comparison with its gaps, and its points. Their tests come from the store's cache if it has them."""
    titled, judged = [entry.side for entry in sides], points or {"": matched}
    whole_scope = scope._replace(with_groups=scope.with_groups and not points, is_table=False, skipped=())
    (whole,) = untested_parts(titled, {"": matched}, with_groups=whole_scope.with_groups)
    parts = untested_parts(titled, points, with_groups=scope.with_groups)

    def test() -> Tests:
        to_read = _runs_of(judged[point] for point in judged if point not in scope.skipped) if scope.with_groups else ()
        tables, unread = tables_of(to_read, classified_table)
        percentiles: dict[str, dict[int, float]] = {}
        (of_whole,) = tested_parts([whole], {"": matched}, whole_scope._replace(tables=tables, percentiles=percentiles))
        of_points = list(tested_parts(parts, points, scope._replace(tables=tables, percentiles=percentiles)))
        metrics = () if scope.with_groups else scope.shown
        gaps = gaps_by_side(
            sides, matched, judged, parts=of_points or [of_whole], tables=tables, in_cells=in_cells, metrics=metrics
        )
        return Tests(tests_in(of_whole), tuple(map(tests_in, of_points)), gaps, tuple(unread))

    are_in_cells = [run.origin.run in in_cells for side in sides for run in side.runs]
    tests = remembered_tests(sides, [{"": matched}, points], (scope, are_in_cells), test)
    tested_whole = replace(with_tests(whole, tests.whole), gaps=tests.gaps, notes=tests.unread)
    return tested_whole, list(map(with_tests, parts, tests.points))


def _measured_alike(sides: Sequence[ComparableSide]) -> tuple[list[ComparableSide], list[str]]:
    """If several releases recorded the runs, recompute the metrics of other releases, whose definitions may differ.

    Returns: the sides, and notes on what was done. Raises: StoreError if a run can't be read.
    """
    releases = {release_of(run) for entry in sides for run in entry.runs}
    if len(releases) < 2:
        return list(sides), []
    here = this_release()
    alike = [
        entry._replace(runs=[run if release_of(run) == here else measured_anew(run) for run in entry.runs])
        for entry in sides
    ]
    others = ", ".join(sorted({version or "another release" for version, _ in releases - {here}}))
    return alike, [f"runs recorded by splitbrain {others} were measured again, so that the values are comparable"]


def _with_harms(sides: Sequence[ComparableSide]) -> list[ComparableSide]:
    """Each run is measured against its side's calm run, or else against a run of any side that has no faults."""
    plain = [run for side in sides for run in side.runs if not scenario_of(run.plan) and not run.plan.chaos]
    measured = []
    for side in sides:
        runs = [with_users(run) if run.path.exists() else run for run in side.runs]
        pairs = against_calm((run.plan, run.summary) for run in (*runs, *plain) if run.summary)
        runs = [replace(run, summary=summary) for run, (_, summary) in zip(runs, pairs, strict=False)]
        measured.append(side._replace(runs=runs))
    return measured


def _with_harms_of(side: Side, parts: Sequence[Comparison]) -> Side:
    harms: list[Harm] = []
    for part in parts:
        for side_in_part in part.sides:
            if side_in_part.letter == side.letter:
                harms += side_in_part.harms
    return replace(side, harms=worst_first(dict.fromkeys(harms)))


def _heading(plans: Sequence[Plan]) -> str:
    seeds = {plan.seed for plan in plans}
    size = f"seed {plans[0].seed}" if len(seeds) == 1 else counted(len(seeds), "seed")
    return f"{', '.join(dict.fromkeys(plan.experiment for plan in plans))}: {fabrics_text(plans)}, {size}"


def _points(
    baseline: Sequence[StoredRun], matched: Mapping[str, Matched], *, is_table: bool
) -> dict[str, dict[str, Matched]]:
    """Point -> letter -> its runs; empty if no side has several points in common with the baseline."""
    points: dict[str, dict[str, Matched]] = {}
    for letter, runs in matched.items():
        for point, of_point in split_by_point(baseline, runs).items():
            points.setdefault(point, {})[letter] = of_point
    return points if is_table or sum(map(len, points.values())) > len(matched) else {}


def _has_same_users(matched: Mapping[str, Matched]) -> bool:
    """Whether the sides are the same runs, with requests. A digest does not cover how those are measured."""
    metrics = [[run.summary.metrics for run in runs if run.summary] for runs in by_letter(matched).values()]
    has_requests = all("downtime_ms" in run for run in metrics[0])
    return has_requests and all(map(is_identical, matched.values())) and all(side == metrics[0] for side in metrics)


def _runs_of(points: Iterable[Mapping[str, Matched]]) -> list[StoredRun]:
    return list({run.path: run for matched in points for runs in by_letter(matched).values() for run in runs}.values())
