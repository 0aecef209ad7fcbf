"""The entry point of comparisons: builds a `Comparison` from sides of runs."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

import msgspec

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments import expect
from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.compare.by_phase.groups import group_rows
from splitbrain.experiments.compare.cells import Cells
from splitbrain.experiments.compare.clients import client_warnings
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow, ShiftRow, Side, Spared
from splitbrain.experiments.compare.faults import (
    LOSSES,
    cut_to_equal_faults,
    has_equal_faults,
    has_unequal_times,
    spared_steps,
    without_whole_runs,
)
from splitbrain.experiments.compare.gaps import (
    missing_cells,
    missing_checks,
    missing_deliveries,
    unequal_faults,
    unmeasured_faults,
)
from splitbrain.experiments.compare.harm_tables import harm_tables
from splitbrain.experiments.compare.lateness import with_shared_limits
from splitbrain.experiments.compare.leaders import LASTING_CHOICES
from splitbrain.experiments.compare.marks import Marks
from splitbrain.experiments.compare.measures import FAILOVER
from splitbrain.experiments.compare.medians import outage_of
from splitbrain.experiments.compare.parameters import differences
from splitbrain.experiments.compare.points import scenario_titles, split_by_point
from splitbrain.experiments.compare.rows import ANOMALIES, is_identical, labelled_rows, metric_names, metric_rows
from splitbrain.experiments.compare.scenarios import runs_in_shared_cells, shown_tables, tables_of_sides, worst_places
from splitbrain.experiments.compare.sections import cell_rows, sections_of
from splitbrain.experiments.compare.shift import shift_rows
from splitbrain.experiments.compare.sides import (
    ComparableSide,
    Matched,
    Runs,
    by_point,
    is_closed_loop,
    label,
    match,
    ready,
    unmatched,
    without_baselines,
)
from splitbrain.experiments.compare.stored_tables import classified_table, recorded_table
from splitbrain.experiments.compare.titles import titled
from splitbrain.experiments.compare.verdicts import matched_rows
from splitbrain.experiments.harms.result import whole as result_of
from splitbrain.experiments.harms.runs import against_calm
from splitbrain.experiments.harms.severity import worst_first
from splitbrain.experiments.harms.table import untested_count
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metrics import METRICS, own_among
from splitbrain.experiments.metrics.phases import faults_among, phase_of
from splitbrain.experiments.metrics.reading import counts_all_losses, shows_lost_writes
from splitbrain.experiments.near_words import did_you_mean
from splitbrain.experiments.overview.curve import curve_of
from splitbrain.experiments.overview.results import fabrics_text, named_metrics
from splitbrain.experiments.overview.stored import with_users
from splitbrain.experiments.plan import Plan, point_name
from splitbrain.experiments.plan.programs import is_real_time
from splitbrain.experiments.plan.scenarios import scenario_of
from splitbrain.experiments.plan.short_names import short_names
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoredRun, StoreError
from splitbrain.experiments.store.harms import Harm
from splitbrain.experiments.store.other_releases import measured_anew, release_of, this_release
from splitbrain.experiments.store.what_ran import what_sides_ran
from splitbrain.experiments.users.table import Table

COMPARED = (
    *("latency_p99_ms", "latency_p50_ms", "throughput_ops_s", "availability"),
    *ANOMALIES,
    *("recovery_max_ms", "leaderless_ms", "elections"),
)
"""The metrics shown by default. They are few, since each further one makes a change in the others harder to detect."""
LEADER_SETTINGS = ("first_leader", *LASTING_CHOICES)
BUSY_LAG_MS = 5  # of `host_lag_p99_ms`: more than a whole operation takes within one region

_Row = TypeVar("_Row", MetricRow, JudgedRow, ShiftRow)


class _Scope(NamedTuple):
    """What is compared."""

    shown: Sequence[str]
    with_groups: bool
    with_shift: bool
    brief: bool
    voting: Sequence[str]  # those of `shown` that vote even if users are judged
    tables: Mapping[str, Table]  # by the id of the run
    percentiles: dict[str, dict[int, float]]  # see `shift_rows`
    is_table: bool = False  # see `Marks`
    skipped: Collection[str] = ()  # identical points, whose tables of users are not read

    def is_needed(self, name: str) -> bool:
        """Whether a metric with labels gets a row. The many of a function in a phase have one only as a group."""
        if self.brief:
            return False
        parts = phase_of(name)
        return parts is None or parts.function is None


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

    Raises:
        BadRequest: a side has no run that can be compared, or a metric is in no run.
        StoreError: a history can't be read.
    """
    checked, release_notes = _measured_alike(ready(sides))
    plain = [run for entry in checked for run in entry.runs if not scenario_of(run.plan) and not run.plan.chaos]
    checked = [entry._replace(runs=_with_harms(entry.runs, plain)) for entry in checked]
    survival = {} if pooled else tables_of_sides(checked)
    checked = [entry._replace(runs=without_baselines(entry.runs)) for entry in checked]
    first, others = checked[0], checked[1:]
    matched = {other.side.letter: match(first.runs, other.runs) for other in others}
    runs = [run for entry in checked for run in entry.runs]
    differs = differences({entry.side.letter: entry.runs for entry in checked})
    named = titled(checked, differs)
    checked = [ComparableSide(side, entry.runs) for side, entry in zip(named, checked, strict=True)]
    shown = _shown(runs, metrics, every=every, labelled=labelled)
    points = {} if pooled else _points(first.runs, matched, is_table=bool(survival))
    points |= worst_places(checked, survival)
    skipped = {point for point in points if survival and not with_identical and _has_same_users(points[point])}
    judged = points or {"": matched}
    to_read = () if metrics else _runs_of(judged[point] for point in judged if point not in skipped)
    tables, unread = tables_of(to_read, classified_table)
    scope = _Scope(shown, not metrics, with_shift, brief, shown if every or labelled else _voting(runs), tables, {})
    (whole,) = _family(named, {"": matched}, scope._replace(with_groups=scope.with_groups and not points))
    parts = list(_family(named, points, scope._replace(is_table=bool(survival), skipped=skipped)))
    harms = () if metrics else tuple(harm_tables(checked, parts or [whole], survival, skipped=skipped))
    in_cells, unequal = runs_in_shared_cells(survival), tuple(unequal_faults(judged))
    faults = () if metrics else tuple(faults_among(metric_names(runs)))
    ran = {side.title: [(run.plan, run.summary) for run in of_side if run.summary] for side, of_side in checked}
    return msgspec.structs.replace(
        whole,
        sides=tuple(_with_harms_of(side, parts or [whole]) for side in named),
        heading=_heading([run.plan for run in runs]) + untested_count(*(shown.table for shown in harms if shown.table)),
        harms=harms,
        curve=None if points or metrics else curve_of(ran, named_metrics(run.plan for run in runs)),
        differs=differs,
        notes=(
            *(unequal if survival else ()),
            *release_notes,
            *unread,
            *_notes(checked, matched, in_cells),
            *_notes_on_means(points.values() or [matched]),
        ),
        gaps=(
            *missing_cells(checked, matched, in_cells),
            *unequal,
            *missing_checks(named, parts or [whole]),
            *missing_deliveries(named, matched, tables),
            *unmeasured_faults(named, judged, tables),
        ),
        warnings=tuple(client_warnings(checked, differs)),
        faults=faults,
        survival=shown_tables(checked, survival),
        what_ran=tuple(what_sides_ran(ran)),
        points=tuple(msgspec.structs.replace(part, faults=faults) for part in parts),
    )


def _with_harms(runs: Sequence[StoredRun], plain: Sequence[StoredRun]) -> list[StoredRun]:
    """A side's runs with their harms. Each is measured against its side's calm run, or else against one of `plain`."""
    runs = [with_users(run) if run.path.exists() else run for run in runs]
    measured = against_calm((run.plan, run.summary) for run in (*runs, *plain) if run.summary)
    return [msgspec.structs.replace(run, summary=summary) for run, (_, summary) in zip(runs, measured, strict=False)]


def _with_harms_of(side: Side, parts: Sequence[Comparison]) -> Side:
    own = (harm for part in parts for one in part.sides if one.letter == side.letter for harm in one.harms)
    return msgspec.structs.replace(side, harms=worst_first(dict.fromkeys(own)))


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
    metrics = [[run.summary.metrics for run in runs if run.summary] for runs in _by_letter(matched).values()]
    has_requests = all("downtime_ms" in run for run in metrics[0])
    return has_requests and all(map(is_identical, matched.values())) and all(side == metrics[0] for side in metrics)


def _runs_of(points: Iterable[Mapping[str, Matched]]) -> list[StoredRun]:
    return list({run.path: run for matched in points for runs in _by_letter(matched).values() for run in runs}.values())


def _family(sides: Sequence[Side], points: Mapping[str, Mapping[str, Matched]], scope: _Scope) -> Iterator[Comparison]:
    """A comparison for each point. Their tests are corrected together, so that more points raise no more alarms."""
    pairs = {letter + point: runs for point, matched in points.items() for letter, runs in matched.items()}
    titles = {side.letter + point: side.title for side in sides for point in ("", *points)}
    verdict_tests = sum(row.p is not None for row in matched_rows(pairs))
    rows = metric_rows(pairs, shown=scope.shown, other_tests=verdict_tests, titles=titles, is_needed=scope.is_needed)
    judged = tuple(matched_rows(pairs, other_tests=sum(row.shown and row.p is not None for row in rows)))
    shift = shift_rows(pairs, scope.percentiles) if scope.with_shift else ()
    groups = group_rows(pairs, titles) if scope.with_groups and not scope.brief else ()
    rows_of: dict[str, list[MetricRow]] = {point: [] for point in points}
    for row in rows:
        rows_of[row.of[1:]].append(row)
    short = short_names(run.plan for matched in pairs.values() for run in matched.a) | scenario_titles(points)
    for point, matched in points.items():
        runs = _by_letter(matched)
        letters = {letter + point: letter for letter in matched}
        part = Comparison(
            point=point,
            short_point=short.get(point, ""),
            identical=all(map(is_identical, matched.values())),
            sides=tuple(_narrowed(side, runs[side.letter]) for side in sides if side.letter in runs),
            differs=(),
            judged=_of_sides(judged, letters),
            metrics=_of_sides(rows_of[point], letters),
            shift=_of_sides(shift, letters),
            outages={side: outage for side in runs if scope.with_groups and (outage := outage_of(runs[side]))},
            matched=matched if scope.with_groups else {},
            groups=_of_sides(groups, letters),
            labelled=tuple(labelled_rows(matched)) if scope.with_groups and not scope.brief else (),
            named=tuple(scope.shown) if scope.with_groups else (),
            scenario=scenario.name if runs["a"] and (scenario := scenario_of(runs["a"][0].plan)) else "",
            unequal=tuple(letter for letter in matched if not has_equal_faults(matched[letter])),
            spared=tuple(_spared(matched)),
            first_leaders=_first_leaders(runs),
        )
        part = _judged_by_users(part, matched, scope, pairs=len(pairs)) if scope.with_groups else part
        unequal = [letter for letter in matched if has_unequal_times(matched[letter])]
        yield without_whole_runs(part, unequal) if unequal else part


def _spared(matched: Mapping[str, Matched]) -> Iterator[Spared]:
    for of, pair in matched.items():
        for side, runs, others in (("a", pair.a, pair.b), (of, pair.b, pair.a)):
            yield from (Spared(of, side, step) for step in spared_steps(runs, others)[:1])


def tables_of(
    runs: Iterable[StoredRun], read: Callable[[StoredRun], Table] = recorded_table
) -> tuple[dict[str, Table], list[str]]:
    """The table of users by the id of each run whose requests can be judged, and a note if some can't be read."""
    tables, errors = {}, []
    for run in runs:
        if run.summary and not run.summary.too_small and run.path.exists():
            try:
                tables[run.origin.run] = read(run)
            except StoreError as error:
                errors.append(error)
    notes = [f"the users of {counted(len(errors), 'run')} are not judged: {error}" for error in errors[:1]]
    return tables, notes


def _judged_by_users(part: Comparison, matched: Mapping[str, Matched], scope: _Scope, *, pairs: int) -> Comparison:
    """Let the table of users vote in place of the stock metrics, if every side has requests."""
    sides = _by_letter(matched)
    metrics = tuple(msgspec.structs.replace(row, votes=row.name in scope.voting) for row in part.metrics)
    named = tuple(_named([run for runs in sides.values() for run in runs]))
    if part.point in scope.skipped:
        return msgspec.structs.replace(part, metrics=metrics, named=named, undecided=dict.fromkeys(matched, ()))
    ids = (run.origin.run for run in _runs_of([matched]))
    tables = {run: scope.tables[run] for run in ids if run in scope.tables and scope.tables[run].groups()}
    if not all(any(run.origin.run in tables for run in runs) for runs in sides.values()):
        return part
    tables = with_shared_limits(sides.values(), tables)
    if unequal := list(filter(has_unequal_times, matched.values())):
        tables = cut_to_equal_faults(unequal, tables)
    cells = Cells(sides, tables)
    marks = {letter: Marks(cells, runs, pairs=pairs, is_table=scope.is_table) for letter, runs in matched.items()}
    changes = {letter: marks[letter].changes() for letter in marks}
    sections = list(sections_of(cells, changes))
    return msgspec.structs.replace(
        part,
        metrics=metrics,
        named=named,
        cells=tuple(cell_rows(cells, changes, paired={letter: runs.paired for letter, runs in matched.items()})),
        undecided={letter: marks[letter].undecided(changes[letter]) for letter in marks},
        users=tuple(one for one in sections if one.measure is not FAILOVER),
        failovers=tuple(one for one in sections if one.measure is FAILOVER),
    )


def _voting(runs: Sequence[StoredRun]) -> list[str]:
    return [*LOSSES, *_named(runs)]


def _named(runs: Sequence[StoredRun]) -> list[str]:
    """The metrics that the files define, expect or claim."""
    return [*own_among(metric_names(runs)), *named_metrics(run.plan for run in runs)]


def _by_letter(matched: Mapping[str, Matched]) -> dict[str, list[StoredRun]]:
    baseline = {run.path: run for pair in matched.values() for run in pair.a}
    return {"a": list(baseline.values())} | {letter: list(pair.b) for letter, pair in matched.items()}


def _first_leaders(sides: Mapping[str, Sequence[StoredRun]]) -> dict[str, tuple[str, ...]]:
    """The regions of each side's first leaders, if the sides have the same servers and some side chose none."""
    plans = [run.plan for runs in sides.values() for run in runs]
    if len({plan.cluster.regions for plan in plans}) > 1 or all(map(_chooses_leader, plans)):
        return {}
    regions = {side: {run.summary.first_leader for run in runs if run.summary} for side, runs in sides.items()}
    return {side: tuple(sorted(filter(None, own))) for side, own in regions.items()}


def _chooses_leader(plan: Plan) -> bool:
    return any(part.system.settings.get(name) for part in plan.parts for name in LEADER_SETTINGS)


def _narrowed(side: Side, runs: Sequence[StoredRun]) -> Side:
    ids, plans = tuple(run.origin.run for run in runs), [run.plan for run in runs]
    seeds = tuple(plan.seed for plan in plans)
    return msgspec.structs.replace(side, label=label(plans), runs=ids, seeds=seeds, harms=_harms(runs))


def _harms(runs: Sequence[StoredRun]) -> tuple[Harm, ...]:
    if not runs:
        return ()
    result = result_of([(run.plan, run.summary) for run in runs if run.summary])
    return worst_first(
        dict.fromkeys((*(harm for shown in result.shown for harm in shown.parts), *result.typical.harms))
    )


def _of_sides(rows: Iterable[_Row], letters: Mapping[str, str]) -> tuple[_Row, ...]:
    return tuple(msgspec.structs.replace(row, of=letters[row.of]) for row in rows if row.of in letters)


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


def _shown(runs: Sequence[StoredRun], metrics: Sequence[str], *, every: bool, labelled: bool) -> list[str]:
    """The names of the metrics to be shown."""
    available = metric_names(runs)
    metrics = [_stored_name(name, available) for name in metrics]
    if metrics and labelled and not every:
        variants = (name for metric in metrics for name in available if MetricName.parse(name).metric == metric)
        return list(dict.fromkeys((*metrics, *variants)))
    if every or labelled:
        return list(
            dict.fromkeys((*metrics, *(name for name in available if labelled or not MetricName.parse(name).labels)))
        )
    if metrics:
        return list(dict.fromkeys(metrics))
    in_expectations = named_metrics(run.plan for run in runs)
    shown = [name for name in dict.fromkeys((*own_among(available), *COMPARED, *in_expectations)) if name in available]
    if "writes_missing" not in in_expectations and not any(map(_has_only_bound_of_losses, runs)):
        shown = [name for name in shown if name != "writes_missing"]
    measured = (run.summary.metrics for run in runs if run.summary)
    if "writes_lost" not in in_expectations and not any(map(shows_lost_writes, measured)):
        shown = [name for name in shown if name != "writes_lost"]
    if "uptime" in available and "availability" not in in_expectations and any(map(is_closed_loop, runs)):
        shown = ["uptime" if name == "availability" else name for name in shown if name != "uptime"]
    return shown


def _has_only_bound_of_losses(run: StoredRun) -> bool:
    """Whether a run has `writes_missing` but no exact `writes_lost`, as with registers. Otherwise they are equal."""
    metrics = run.summary.metrics if run.summary else {}
    return "writes_missing" in metrics and not counts_all_losses(metrics)


def _stored_name(text: str, available: Sequence[str]) -> str:
    """The name of a metric that `--metric` gives, with its labels in their stored order."""
    if text in available:
        return text
    if MetricName.parse(text).metric not in METRICS:
        raise BadRequest(f"--metric {text}: {did_you_mean(text, available)}")
    try:
        reference = expect.reference(text)
    except expect.MalformedExpectation as error:
        raise BadRequest(f"--metric {text}: {error}") from error
    if (name := reference.name + reference.labels) in available:
        return name
    alike = [
        str(one)
        for one in map(MetricName.parse, available)
        if reference.labels and one.labels and one.metric == reference.name
    ]
    raise BadRequest(f"--metric {text}: no run has a value{f'; {did_you_mean(name, alike)}' if alike else ''}")


def _worst_lag_ms(runs: Sequence[StoredRun]) -> float:
    """The highest `host_lag_p99_ms` of the runs whose performance is compared."""
    summaries = (run.summary for run in runs if run.summary and not run.summary.too_small)
    return max((summary.metrics.get("host_lag_p99_ms") or 0 for summary in summaries), default=0)


def _notes(sides: Sequence[ComparableSide], matched: dict[str, Matched], in_cells: Collection[str]) -> Iterator[str]:
    """Notes on the limits of the comparison. The runs `in_cells` count towards a cell even without a partner."""
    for side, runs in sides:
        yield from (f"left out of {side.title}: {reason}" for reason in side.left_out)
        if side.too_small:
            yield (
                f"{side.title}: the machine was too small for {side.too_small} of {len(side.runs)} runs; "
                "what they say of performance is left out"
            )
        if (lag_ms := _worst_lag_ms(runs)) > BUSY_LAG_MS:
            yield (
                f"{side.title}: the machine was busy, and 1% of handlers ran about {lag_ms:.0f} ms late or more; "
                "the latencies include such waits"
            )
    yield from dict.fromkeys(
        note for other in sides[1:] for note in _notes_on_pair(sides[0], other, matched[other.side.letter], in_cells)
    )
    times: dict[str, set[tuple[int, int]]] = {}  # by row, since only the runs of one row are compared
    for run in (run for entry in sides for run in entry.runs):
        row = run.plan.scenario.name if run.plan.scenario and in_cells else ""
        times.setdefault(row, set()).add((run.plan.warm_up_ns, run.plan.duration_ns))
    if any(len(own) > 1 for own in times.values()):
        yield "the runs differ in duration or warm-up, so users are compared in the time that all measured"
    origins = [run.origin for entry in sides for run in entry.runs]
    has_one_code = all(origin.sources and origin.sources == origins[0].sources for origin in origins)
    if not has_one_code and any(origin.commit and origin.commit.endswith("-dirty") for origin in origins):
        yield "a run's code had uncommitted changes, so equal commits need not mean equal code"


def _notes_on_means(parts: Iterable[Mapping[str, Matched]]) -> Iterator[str]:
    counts = {len(by_point(runs)) for matched in parts for pair in matched.values() for runs in (pair.a, pair.b)}
    for count in sorted(counts - {0, 1}):
        yield f"a seed's values are means over {count} variants or points of a matrix; each may change differently"


def _notes_on_pair(a: ComparableSide, b: ComparableSide, matched: Matched, in_cells: Collection[str]) -> Iterator[str]:
    both = f"{a.side.title} and {b.side.title}"
    if not matched.paired and max(len(set(entry.side.seeds)) for entry in (a, b)) > 1:
        shared = "no seed" if set(a.side.seeds).isdisjoint(b.side.seeds) else "too few seeds"
        yield f"{both} share {shared}, so runs can't be paired; with the same seeds fewer would do"
    named = 0  # runs of the variants that a note names
    for this, other, kept in ((a, b, matched.a), (b, a, matched.b)):
        names = unmatched(this.runs, kept)
        alone = [run for run in this.runs if point_name(run.plan) in names]
        named += len(alone)
        if any(run.origin.run in in_cells for run in alone):
            yield "where the places of a scenario differ, the shared and the worst ones are compared"
        if names := unmatched([run for run in alone if run.origin.run not in in_cells], ()):
            yield f"left out of {this.side.title}, with no partner in {other.side.title}: {', '.join(names)}"
    if matched.alone > named:
        why = "no partner of their seed and variant" if matched.paired else "a shared seed or no partner"
        yield f"left out of {both}: {counted(matched.alone - named, 'run')} with {why}"
    real = [[run for run in runs if is_real_time(run.plan)] for runs in (matched.a, matched.b)]
    groups = [{run.origin.group for run in runs} for runs in real]
    if all(groups) and groups[0].isdisjoint(groups[1]):
        where = " and ".join(dict.fromkeys(FABRIC_TABLE[run.plan.fabric].title for runs in real for run in runs))
        yield f"{both} ran on {where} at different times; the intervals don't allow for a change in the machine's load"
