"""Builds the parts of a comparison: one for each point (scenario, variant or matrix point) that its sides share.

A part is a `Comparison` of the runs at its point. It is built in two steps, since the results of the second are cached:
`untested_parts` describes the runs, and `tested_parts` adds the statistics. A pair is one side and the baseline at one
point.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.leaders import first_leaders
from splitbrain.experiments.compare.answer.spared import spared_steps
from splitbrain.experiments.compare.comparison import AnomalyRow, Comparison, JudgedRow, MetricRow, ShiftRow, Spared
from splitbrain.experiments.compare.metrics.anomaly_rows import anomaly_rows, with_anomalies
from splitbrain.experiments.compare.metrics.rows import metric_rows
from splitbrain.experiments.compare.metrics.shift import shift_rows
from splitbrain.experiments.compare.metrics.shown_metrics import judged_metrics
from splitbrain.experiments.compare.metrics.verdicts import matched_rows
from splitbrain.experiments.compare.sides.pairing import (
    BASELINE,
    Matched,
    Pairs,
    Side,
    by_letter,
    is_identical,
    narrowed,
)
from splitbrain.experiments.compare.sides.points import WHOLE, Points, baseline_plans, scenario_titles
from splitbrain.experiments.compare.users.cut_tables import without_whole_runs
from splitbrain.experiments.compare.users.faults import has_equal_faults, has_unequal_times
from splitbrain.experiments.compare.users.machine_lag import without_lag_changes
from splitbrain.experiments.compare.users.user_changes import Undecided
from splitbrain.experiments.compare.users.user_tests import with_users_tested
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.runs import runs_with_summaries
from splitbrain.experiments.results.harms.severity import worst_first
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.harms import Harm

_Row = TypeVar("_Row", MetricRow, JudgedRow, ShiftRow)


class Scope(NamedTuple):
    """The options that decide which tests are made."""

    titles: Mapping[str, str]  # of the sides, by letter
    shown: Sequence[str]  # the names of the metrics to show
    judges_users: bool  # whether the requests of the users are tested; they then replace most metrics in the verdict
    with_shift: bool  # whether the latency is compared at each percentile
    voting: Sequence[str]  # the metrics of `shown` that enter the verdict even if users are judged
    named: Sequence[str] = ()  # the values of `--metric`
    has_scenarios: bool = False  # whether the points are those of a table of scenarios
    identical_points: Collection[str] = ()  # where the sides' requests are the same, and need not be read


class Requests(NamedTuple):
    """What was read from the runs' histories, by the id of the run. All parts share it, so that a run is read once."""

    user_tables: Mapping[str, Table]
    percentiles: dict[str, dict[int, float]]  # of the latency; `shift_rows` fills it


def untested_parts(sides: Sequence[Side], points: Points, *, judges_users: bool) -> list[Comparison]:
    """A comparison for each point, with its runs and their harms."""
    short_titles = short_names(baseline_plans(points)) | scenario_titles(points)
    parts = []
    for point, pairs in points.items():
        runs = by_letter(pairs)
        scenario = scenario_of(runs[BASELINE][0].plan) if runs[BASELINE] else None
        part = Comparison(
            identical=all(is_identical(pair) for pair in pairs.values()),
            sides=tuple(_side_with_runs(side, runs[side.letter]) for side in sides if side.letter in runs),
            differs=(),
            matched=pairs if judges_users else {},
            point=point,
            short_point=short_titles.get(point, ""),
            scenario=scenario.name if scenario else "",
            judged=(),
            metrics=(),
            unequal=tuple(letter for letter, pair in pairs.items() if not has_equal_faults(pair)),
            spared=tuple(_spared(pairs)),
            first_leaders=first_leaders(runs),
        )
        parts.append(part)
    return parts


def _side_with_runs(side: Side, runs: Sequence[StoredRun]) -> Side:
    """A side with only some of its runs, and their harms."""
    return replace(narrowed(side, runs), harms=_harms(runs))


def _harms(runs: Sequence[StoredRun]) -> tuple[Harm, ...]:
    """An example of each topic of these runs' harms, and those of the typical run, the worst first."""
    if not runs:
        return ()
    cell = whole(runs_with_summaries(runs))
    harms = cell.example_harms
    harms += cell.typical.harms
    return worst_first(dict.fromkeys(harms))


def _spared(pairs: Pairs) -> Iterator[Spared]:
    """For each side of each pair, the first step of the faults that it left untested more often than the other side."""
    for letter, pair in pairs.items():
        for side, runs, other_runs in ((BASELINE, pair.a, pair.b), (letter, pair.b, pair.a)):
            if steps := spared_steps(runs, other_runs):
                is_called_untested = any(run.summary and steps[0] in run.summary.steps_called_untested for run in runs)
                yield Spared(of=letter, side=side, step=steps[0], is_undone_command=not is_called_untested)


def tested_parts(parts: Sequence[Comparison], points: Points, scope: Scope, requests: Requests) -> Iterator[Comparison]:
    """The `untested_parts` with the results of their tests."""
    pair_count = sum(len(pairs) for pairs in points.values())
    for part, anomalies in _with_rows(parts, points, scope, requests):
        pairs = points[part.point]
        if scope.judges_users:
            part = with_anomalies(_with_users(part, pairs, scope, requests, pair_count=pair_count), anomalies)
        part = without_lag_changes(part, pairs)
        letters_with_unequal_times = [letter for letter, pair in pairs.items() if has_unequal_times(pair)]
        if letters_with_unequal_times:
            part = without_whole_runs(part, letters_with_unequal_times)
        yield part


def _with_rows(
    parts: Sequence[Comparison], points: Points, scope: Scope, requests: Requests
) -> Iterator[tuple[Comparison, list[AnomalyRow]]]:
    """Each part with the rows of its checks and metrics, and beside it those of its anomalies.

    The pairs of all points are tested as one family, so that more points raise no more false alarms. Meanwhile each
    row's `of` has its `_pair_key` in place of its side's letter.
    """
    family: dict[str, Matched] = {}
    point_by_key: dict[str, str] = {}
    titles = dict(scope.titles)
    for point, pairs in points.items():
        for letter, pair in pairs.items():
            key = _pair_key(letter, point)
            family[key] = pair
            point_by_key[key] = point
            titles[key] = scope.titles[letter]

    # Verdicts, metrics and anomalies are in the same family too, so each kind is told how many tests the others make.
    # The verdicts are therefore built twice: here to count their tests, and below with the count of the metrics' tests.
    verdict_tests = sum(row.p is not None for row in matched_rows(family))
    metrics = metric_rows(
        family,
        shown=scope.shown,
        named=scope.named,
        other_tests=verdict_tests,
        titles=titles,
    )
    metric_tests = sum(row.shown and row.p is not None for row in metrics)
    judged = tuple(matched_rows(family, other_tests=metric_tests))
    anomalies = tuple(anomaly_rows(family, other_tests=verdict_tests + metric_tests)) if scope.judges_users else ()
    shift = shift_rows(family, requests.percentiles) if scope.with_shift else ()

    metrics_by_point: dict[str, list[MetricRow]] = {point: [] for point in points}  # there may be very many
    for row in metrics:
        metrics_by_point[point_by_key[row.of]].append(row)
    for part in parts:
        letters = {_pair_key(letter, part.point): letter for letter in points[part.point]}
        with_rows = replace(
            part,
            judged=_with_letters(judged, letters),
            metrics=_with_letters(metrics_by_point[part.point], letters),
            shift=_with_letters(shift, letters),
        )
        of_part = [AnomalyRow(kind, replace(row, of=letters[row.of])) for kind, row in anomalies if row.of in letters]
        yield with_rows, of_part


def _pair_key(letter: str, point: str) -> str:
    """What stands for a side's letter while the rows of all points are tested together."""
    return f"{letter} {point}" if point != WHOLE else letter


def _with_letters(rows: Iterable[_Row], letters: Mapping[str, str]) -> tuple[_Row, ...]:
    """The rows of one point, with their sides' letters again. `letters` has those by `_pair_key`."""
    return tuple(replace(row, of=letters[row.of]) for row in rows if row.of in letters)


def _with_users(part: Comparison, pairs: Pairs, scope: Scope, requests: Requests, *, pair_count: int) -> Comparison:
    """The part with its table of users, which votes in place of most metrics if every side has requests."""
    runs_by_letter = by_letter(pairs)
    part = replace(part, named=tuple(scope.shown))

    tested: Comparison | None
    if part.point in scope.identical_points:  # the sides are identical there, so nothing is left undecided
        tested = replace(part, undecided=dict.fromkeys(pairs, Undecided()))
    else:
        tested = with_users_tested(part, pairs, requests.user_tables, pairs=pair_count, is_table=scope.has_scenarios)
    if tested is None:  # some side has no requests, so all shown metrics keep their votes
        return part

    all_runs = [run for runs in runs_by_letter.values() for run in runs]
    return replace(
        tested,
        metrics=tuple(replace(row, votes=row.name in scope.voting) for row in part.metrics),
        named=tuple(judged_metrics(all_runs)),
    )
