"""What keeps a gate from passing although nothing got worse: whatever was not compared.

Each such *gap* is a line of text with its remedy, such as `new lost clients with a worker process; run it again`.
`gaps_by_side` collects them, and each other public function looks for one kind.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from splitbrain.experiments.compare.answer.doubts import DUE_TO_LAG
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow
from splitbrain.experiments.compare.metrics.anomalies import anomalies_in, anomaly_of_metric
from splitbrain.experiments.compare.sides.pairing import BASELINE, ComparableSide, Matched, Side, unmatched
from splitbrain.experiments.compare.sides.points import WHOLE
from splitbrain.experiments.compare.users.faults import has_equal_faults, has_unequal_times
from splitbrain.experiments.compare.users.periods import SAME_TIME_NS
from splitbrain.experiments.define.plan.scenarios import design_of
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.judge.judge import CLIENTS, PRIVATE_STATE
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.lag import has_large_lag
from splitbrain.experiments.results.store.summary import SCHEDULE
from splitbrain.experiments.text.lists import listed

ONLY_ON_TROUBLE = frozenset((CLIENTS, PRIVATE_STATE, SCHEDULE))  # checks that a run has only if it had a problem


def gaps_by_side(
    sides: Sequence[ComparableSide],
    matched: Mapping[str, Matched],
    points: Mapping[str, Mapping[str, Matched]],
    *,
    parts: Sequence[Comparison],
    tables: Mapping[str, Table],
    in_cells: Collection[str],
    metrics: Sequence[str],
) -> dict[str, tuple[str, ...]]:
    """By letter, what was not compared between a side and the baseline. Each line has its remedy.

    Args:
        matched: the pair of each side over all points, by letter.
        points: the pairs of each point, by letter.
        tables: the tables of users, by the id of the run.
        in_cells: the ids of the runs that need no partner, since a table of scenarios compares them.
        metrics: those to which the user limited the comparison, if any.
    """
    baseline, *others = sides
    letters_with_lag_changes = {change.of for part in parts for change in part.due_to_lag}
    gaps = {}
    for other in others:
        letter = other.side.letter
        both = (baseline.side, other.side)
        judged = [row for part in parts for row in part.judged if row.of == letter]
        judged = _without_passed_invariants(judged, (*baseline.runs, *other.runs))
        pair_by_point = {point: pairs[letter] for point, pairs in points.items() if letter in pairs}
        lines = (
            *missing_partners(baseline, other, matched[letter], in_cells),
            *partial_runs((baseline, other)),
            *late_machine((baseline, other), explains_change=letter in letters_with_lag_changes),
            *unequal_faults({point: {letter: pair} for point, pair in pair_by_point.items()}),
            *missing_checks(both, judged),
            *new_failed_expectations(*both, judged),
            *missing_metrics(both, parts, metrics),
            *missing_final_reads(both, matched[letter], metrics),
            *missing_deliveries(*both, matched[letter], tables),
            *unmeasured_faults(*both, pair_by_point.values(), tables),
            *unjudged_anomalies(other.side, pair_by_point.values(), metrics),
        )
        if lines:
            gaps[letter] = lines
    return gaps


def missing_partners(
    baseline: ComparableSide, side: ComparableSide, pair: Matched, in_cells: Collection[str]
) -> Iterator[str]:
    """A line with the remedy for each side that lacks a variant, scenario or matrix point of the other."""
    for this, other, partnered in ((baseline, side, pair.a), (side, baseline, pair.b)):
        needing_partner = [run for run in this.runs if run.origin.run not in in_cells]
        if names := unmatched(needing_partner, partnered):
            yield (
                f"{other.side.title} has no run to compare with {listed(names, most=2)}; "
                "run both designs with the same variants, scenarios and matrix"
            )


def partial_runs(sides: Sequence[ComparableSide]) -> Iterator[str]:
    """A line with the remedy for each side that had no users for some of its time."""
    for side, runs in sides:
        if any(run.summary and run.summary.lost_clients for run in runs):
            yield f"{side.title} lost clients with a worker process; run it again"
        if any(run.summary and run.summary.stopped for run in runs):
            yield f"{side.title} was ended early by stop_when; run it without that"


def late_machine(sides: Sequence[ComparableSide], *, explains_change: bool) -> Iterator[str]:
    """A line with the remedy, if the machine's lag can have made or hidden a change between two sides."""
    late = []
    for side, runs in sides:
        if any(run.summary and has_large_lag(run.summary) for run in runs):
            late.append(side.title)
    if late:
        yield f"the machine was overloaded for {listed(late)}; repeat those runs on an idle machine"
    elif explains_change:
        yield DUE_TO_LAG


def unjudged_anomalies(side: Side, points: Iterable[Matched], metrics: Sequence[str]) -> Iterator[str]:
    """A line with the remedy, if `metrics` leave out an anomaly that a side has where the baseline has none."""
    if not metrics:
        return
    titles: list[str] = []
    for matched in points:
        excused = {*anomalies_in(matched.a), *map(anomaly_of_metric, metrics)}
        titles += (anomaly.title for anomaly in anomalies_in(matched.b) if anomaly not in excused)
    if titles:
        yield f"--metric leaves out the {listed(list(dict.fromkeys(titles)))} of {side.title}; compare without it"


def unequal_faults(points: Mapping[str, Mapping[str, Matched]]) -> Iterator[str]:
    """A line if the sides of some points ran under unequal faults, with the remedy unless that was intended."""
    unequal = {point: sides for point, sides in points.items() if not all(map(has_equal_faults, sides.values()))}
    where = f" in {listed(list(unequal), most=2)}" if unequal.keys() - {WHOLE} else ""
    pairs = [pair for sides in unequal.values() for pair in sides.values()]
    if any(map(has_unequal_times, pairs)):
        yield (
            f"the faults differ{where}, so only the shorter one's length is compared; "
            "give both designs the same `scenarios.longest_wait` and steps"
        )
    elif pairs and all(map(_are_schedules_of_designs, pairs)):
        yield f"the faults differ{where}, so each design is evaluated under its own steps"
    elif pairs:
        has_places = any(run.plan.scenario and run.plan.scenario.place for pair in pairs for run in pair.a)
        hint = " (`$delay` follows the workloads' `timeout`)" if has_places else ""
        yield f"the faults differ{where}; give both designs the same steps{hint}"


def _are_schedules_of_designs(pair: Matched) -> bool:
    """Whether the sides are different designs, each with the schedule that the user wrote for it.

    The schedule may then be the very change that is tried. Two versions of one design should have the same.
    """
    if any(run.plan.scenario for run in (*pair.a, *pair.b)):
        return False
    return {design_of(run.plan) for run in pair.a}.isdisjoint(design_of(run.plan) for run in pair.b)


def missing_checks(sides: Sequence[Side], judged: Sequence[JudgedRow]) -> Iterator[str]:
    """A line with the remedy for each of two sides that lacks a check of the other."""
    rows = [row for row in judged if row.kind == "check" and row.word == "not comparable"]
    for side, other in zip(sides, reversed(sides), strict=True):
        lacking = {row.name for row in rows if not (row.counts_a if side.letter == BASELINE else row.counts_b)}
        if names := sorted(lacking - ONLY_ON_TROUBLE):
            yield f"{side.title} was not checked for {listed(names, most=2)}; give both designs the same `check`"
        if names := sorted(lacking & ONLY_ON_TROUBLE):
            yield f"only {other.title} has a problem with {listed(names, most=2)}; `splitbrain show` has the reason"


def new_failed_expectations(baseline: Side, side: Side, judged: Sequence[JudgedRow]) -> Iterator[str]:
    """A line with the remedy, if a side fails an expectation that the baseline lacks and so might have met."""
    missed = (row for row in judged if row.kind == "expect" and row.a is None and row.b is False)
    if names := list(dict.fromkeys(f'"{row.name}"' for row in missed)):
        yield (
            f"{side.title} misses {listed(names, most=2)}, which was not evaluated for {baseline.title}; "
            "meet that expectation, or apply it to both designs"
        )


def _without_passed_invariants(judged: Sequence[JudgedRow], runs: Sequence[StoredRun]) -> list[JudgedRow]:
    """The rows without the checks that no file lists and that pass. Only one side's class may have invariants."""
    unlisted = {name for run in runs for name in run.plan.unlisted_checks or ()}
    return [row for row in judged if row.name not in unlisted or True not in (row.a, row.b)]


def missing_metrics(sides: Sequence[Side], parts: Sequence[Comparison], metrics: Sequence[str]) -> Iterator[str]:
    """A line for each of two sides that lacks a value of a metric which the user has named, and the other has."""
    baseline, side = sides
    rows = [row for part in parts for row in part.shown if row.of == side.letter and row.name in metrics]
    lacking_in_baseline = [row.name for row in rows if row.a is None and row.b is not None]
    lacking_in_side = [row.name for row in rows if row.b is None and row.a is not None]
    for title, names in ((baseline.title, lacking_in_baseline), (side.title, lacking_in_side)):
        if names:
            yield f"{title} has no value of {listed(list(dict.fromkeys(names)), most=2)}; name another `--metric`"


def missing_final_reads(sides: Sequence[Side], pair: Matched, metrics: Sequence[str]) -> Iterator[str]:
    """A line with the remedy for each of two sides that can't show losses, if the other can or `metrics` ask."""
    has_final = [all(run.plan.final is not None for run in runs) for runs in (pair.a, pair.b)]
    if any(has_final) or any(metric_definition(name).needs_final_reads for name in metrics):
        for side, was_read in zip(sides, has_final, strict=True):
            if not was_read:
                yield f"{side.title} has no final reads, so data loss is not compared; run it with `final: {{}}`"


def missing_deliveries(baseline: Side, side: Side, pair: Matched, tables: Mapping[str, Table]) -> Iterator[str]:
    """A line if only one of two sides shows deliveries."""
    both = (_tables_of(pair.a, tables), _tables_of(pair.b, tables))
    on_baseline, on_side = (any(table.groups(function=DELIVERY) for table in side_tables) for side_tables in both)
    if all(both) and on_baseline != on_side:
        yield f"{(side if on_baseline else baseline).title} shows no deliveries, so they are not compared"


def unmeasured_faults(
    baseline: Side, side: Side, pairs: Iterable[Matched], tables: Mapping[str, Table]
) -> Iterator[str]:
    """A line with the remedy for each side whose measured time leaves out some of the other's faults."""
    is_baseline_short = is_side_short = False
    for pair in pairs:
        baseline_tables, side_tables = _tables_of(pair.a, tables), _tables_of(pair.b, tables)
        if baseline_tables and side_tables and not has_unequal_times(pair):
            is_baseline_short |= _misses_fault(baseline_tables, side_tables)
            is_side_short |= _misses_fault(side_tables, baseline_tables)
    for title, is_short in ((baseline.title, is_baseline_short), (side.title, is_side_short)):
        if is_short:
            yield f"{title} is too short for the other design's faults; give both the same `duration` and `warm_up`"


def _misses_fault(side: Sequence[Table], other: Sequence[Table]) -> bool:
    """Whether the other side measured some time of a fault that lies outside the time that this side measured."""
    begin_ns = min(table.span.begin_ns for table in side) - SAME_TIME_NS
    end_ns = max(table.span.end_ns for table in side) + SAME_TIME_NS
    for table in other:
        for fault in table.faults:
            if fault.span.end_ns < table.span.begin_ns:
                continue  # it ended in the warm-up
            measured_from_ns = max(fault.span.begin_ns, table.span.begin_ns)
            measured_until_ns = min(fault.span.end_ns, table.span.end_ns)
            if measured_from_ns < begin_ns or measured_until_ns > end_ns:
                return True
    return False


def _tables_of(runs: Sequence[StoredRun], tables: Mapping[str, Table]) -> list[Table]:
    return [tables[run.origin.run] for run in runs if run.origin.run in tables]
