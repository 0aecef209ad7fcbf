"""Builds the parts of a comparison: one for each scenario, variant or matrix point that its sides share."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from splitbrain.experiments.compare.anomaly_rows import anomaly_rows, with_anomalies
from splitbrain.experiments.compare.by_phase.groups import group_rows
from splitbrain.experiments.compare.comparison import (
    AnomalyRow,
    Comparison,
    JudgedRow,
    MetricRow,
    ShiftRow,
    Side,
    Spared,
)
from splitbrain.experiments.compare.faults import has_equal_faults, has_unequal_times, spared_steps, without_whole_runs
from splitbrain.experiments.compare.leaders import first_leaders
from splitbrain.experiments.compare.machine_lag import without_lag_changes
from splitbrain.experiments.compare.medians import outage_of
from splitbrain.experiments.compare.points import scenario_titles
from splitbrain.experiments.compare.rows import is_identical, labelled_rows, metric_rows
from splitbrain.experiments.compare.shift import shift_rows
from splitbrain.experiments.compare.shown_metrics import judged_metrics
from splitbrain.experiments.compare.sides import Matched, by_letter, label
from splitbrain.experiments.compare.user_changes import Undecided
from splitbrain.experiments.compare.user_tests import with_users_tested
from splitbrain.experiments.compare.verdicts import matched_rows
from splitbrain.experiments.harms.result import whole
from splitbrain.experiments.harms.severity import worst_first
from splitbrain.experiments.metrics.phases import phase_of
from splitbrain.experiments.plan.scenarios import scenario_of
from splitbrain.experiments.plan.short_names import short_names
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.store.harms import Harm
from splitbrain.experiments.users.table import Table

_Row = TypeVar("_Row", MetricRow, JudgedRow, ShiftRow)


class Scope(NamedTuple):
    """What is compared."""

    titles: Mapping[str, str]  # of the sides, by letter
    shown: Sequence[str]
    with_groups: bool
    with_shift: bool
    brief: bool
    voting: Sequence[str]  # those of `shown` that vote even if users are judged
    tables: Mapping[str, Table]  # by the id of the run
    percentiles: dict[str, dict[int, float]]  # see `shift_rows`
    is_table: bool = False  # see `SideTests`
    skipped: Collection[str] = ()  # identical points, whose tables of users are not read

    def is_needed(self, name: str) -> bool:
        """Whether a metric with labels gets a row. The many of a function in a phase have one only as a group."""
        if self.brief:
            return False
        parts = phase_of(name)
        return parts is None or parts.function is None


def untested_parts(
    sides: Sequence[Side], points: Mapping[str, Mapping[str, Matched]], *, with_groups: bool
) -> list[Comparison]:
    """A comparison for each point, with its runs and their harms."""
    plans = (run.plan for matched in points.values() for pair in matched.values() for run in pair.a)
    short = short_names(plans) | scenario_titles(points)
    parts = []
    for point, matched in points.items():
        part = replace(_untested_part(sides, matched), point=point, short_point=short.get(point, ""))
        parts.append(replace(part, matched=matched) if with_groups else part)
    return parts


def tested_parts(
    parts: Sequence[Comparison], points: Mapping[str, Mapping[str, Matched]], scope: Scope
) -> Iterator[Comparison]:
    """The `untested_parts` with their tests. These are corrected together, so that more points raise no more alarms."""
    pairs = {_key(letter, point): runs for point, matched in points.items() for letter, runs in matched.items()}
    titles = {_key(letter, point): title for letter, title in scope.titles.items() for point in ("", *points)}
    verdict_tests = sum(row.p is not None for row in matched_rows(pairs))
    rows = metric_rows(pairs, shown=scope.shown, other_tests=verdict_tests, titles=titles, is_needed=scope.is_needed)
    metric_tests = sum(row.shown and row.p is not None for row in rows)
    judged = tuple(matched_rows(pairs, other_tests=metric_tests))
    anomalies = list(anomaly_rows(pairs, other_tests=verdict_tests + metric_tests)) if scope.with_groups else []
    shift = shift_rows(pairs, scope.percentiles) if scope.with_shift else ()
    groups = group_rows(pairs, titles) if scope.with_groups and not scope.brief else ()
    point_of = {_key(letter, point): point for point, matched in points.items() for letter in matched}
    rows_of: dict[str, list[MetricRow]] = {point: [] for point in points}
    for row in rows:
        rows_of[point_of[row.of]].append(row)
    for untested, (point, matched) in zip(parts, points.items(), strict=True):
        letters = {_key(letter, point): letter for letter in matched}
        part = replace(
            untested,
            judged=_of_sides(judged, letters),
            metrics=_of_sides(rows_of[point], letters),
            shift=_of_sides(shift, letters),
            groups=_of_sides(groups, letters),
        )
        if scope.with_groups:
            own = (AnomalyRow(one, replace(row, of=letters[row.of])) for one, row in anomalies if row.of in letters)
            part = with_anomalies(_with_users(part, matched, scope, pairs=len(pairs)), own)
        part = without_lag_changes(part, matched)
        unequal = [letter for letter in matched if has_unequal_times(matched[letter])]
        yield without_whole_runs(part, unequal) if unequal else part


def _key(letter: str, point: str) -> str:
    """What stands for a side's letter while the rows of all points are tested together."""
    return f"{letter} {point}" if point else letter


def _untested_part(sides: Sequence[Side], matched: Mapping[str, Matched]) -> Comparison:
    runs = by_letter(matched)
    scenario = scenario_of(runs["a"][0].plan) if runs["a"] else None
    return Comparison(
        identical=all(map(is_identical, matched.values())),
        sides=tuple(_narrowed(side, runs[side.letter]) for side in sides if side.letter in runs),
        differs=(),
        judged=(),
        metrics=(),
        scenario=scenario.name if scenario else "",
        unequal=tuple(letter for letter in matched if not has_equal_faults(matched[letter])),
        spared=tuple(_spared(matched)),
        first_leaders=first_leaders(runs),
    )


def _with_users(part: Comparison, matched: Mapping[str, Matched], scope: Scope, *, pairs: int) -> Comparison:
    """Let the table of users vote in place of the stock metrics, if every side has requests."""
    sides = by_letter(matched)
    part = replace(
        part,
        outages={letter: outage for letter, runs in sides.items() if (outage := outage_of(runs))},
        labelled=() if scope.brief else tuple(labelled_rows(matched)),
        named=tuple(scope.shown),
    )
    tested: Comparison | None
    if part.point in scope.skipped:
        tested = replace(part, undecided=dict.fromkeys(matched, Undecided()))
    else:
        tested = with_users_tested(part, matched, scope.tables, pairs=pairs, is_table=scope.is_table)
    if tested is None:
        return part
    return replace(
        tested,
        metrics=tuple(replace(row, votes=row.name in scope.voting) for row in part.metrics),
        named=tuple(judged_metrics([run for runs in sides.values() for run in runs])),
    )


def _spared(matched: Mapping[str, Matched]) -> Iterator[Spared]:
    for of, pair in matched.items():
        for side, runs, others in (("a", pair.a, pair.b), (of, pair.b, pair.a)):
            if steps := spared_steps(runs, others):
                yield Spared(of, side, steps[0])


def _narrowed(side: Side, runs: Sequence[StoredRun]) -> Side:
    ids, plans = tuple(run.origin.run for run in runs), [run.plan for run in runs]
    seeds = tuple(plan.seed for plan in plans)
    return replace(side, label=label(plans), runs=ids, seeds=seeds, harms=_harms(runs))


def _harms(runs: Sequence[StoredRun]) -> tuple[Harm, ...]:
    if not runs:
        return ()
    result = whole([(run.plan, run.summary) for run in runs if run.summary])
    harms = [harm for shown in result.shown for harm in shown.harms]
    return worst_first(dict.fromkeys((*harms, *result.typical.harms)))


def _of_sides(rows: Iterable[_Row], letters: Mapping[str, str]) -> tuple[_Row, ...]:
    return tuple(replace(row, of=letters[row.of]) for row in rows if row.of in letters)
