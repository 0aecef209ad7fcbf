"""Arranges the cells of all sides for display: a section for a measure in a period, a row for users who fare alike.

`cells.py` defines a crowd of users, and `measures.py` the levels by which values are near or far.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from itertools import product
from math import inf
from operator import itemgetter
from typing import Literal

from splitbrain.experiments.compare.answer.minority import Minority, minority_of
from splitbrain.experiments.compare.comparison import MetricRow, Word
from splitbrain.experiments.compare.metrics.medians import with_medians
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cells import CellKey, Cells, Crowd, UserGroup
from splitbrain.experiments.compare.users.measures import (
    BY_FUNCTION,
    DOWNTIME,
    FAILOVER,
    LATENCIES,
    MEASURES,
    MEDIAN,
    SERVED,
    STALE,
    Measure,
    quoted_measure,
)
from splitbrain.experiments.compare.users.periods import Period
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Section, UserRow
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.harms.cells.user_names import requests_text
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.store import StoredRun

Changes = Mapping[str, Mapping[CellKey, CellChange]]  # by the letter of the side

MOST_ROWS = 6  # of a section, unless their marks or values are too far apart
TOLERANCES = (1.0, 2.0, 4.0)  # levels between the groups of one row


def sections_of(cells: Cells, changes: Changes, matched: Mapping[str, Matched]) -> Iterator[Section]:
    """The sections with a change, and those of the usual waits and of the share served in each fault."""
    marked = {(place.measure, place.period) for side in changes.values() for place in side}
    calm = next((period for period in cells.periods if "before" in period.stages), cells.periods[0])
    for period, measure in product(cells.periods, MEASURES):
        is_main = (measure, period) == (MEDIAN, calm) or (measure is SERVED and "during" in period.stages)
        if not is_main and (measure, period) not in marked:
            continue
        if rows := _rows(cells, measure, period, changes=changes, matched=matched):
            seconds = cells.seconds(period)
            plans = (run.plan for runs in cells.sides.values() for run in runs)
            title = with_margin(measure.title, measure.metric, plans)
            yield Section(measure, period.title, period.phase, seconds, period.is_joined, is_main, rows, title)


def _rows(
    cells: Cells, measure: Measure, period: Period, *, changes: Changes, matched: Mapping[str, Matched]
) -> tuple[UserRow, ...]:
    @cache
    def untitled_row(crowd: Crowd) -> UserRow:
        spreads = tuple(cells.spread(CellKey(measure, crowd, period), runs) for runs in cells.sides.values())
        places = [CellKey(measure, (users,), period) for users in crowd]
        surest = tuple(_surest_change(changes.get(letter, {}), places) for letter in cells.sides)
        return UserRow("", 0.0, spreads, surest)

    def has_value_above_zero(users: UserGroup) -> bool:
        return any(spread and spread.high for spread in untitled_row((users,)).spreads)

    known = tuple(users for users in cells.finest(measure) if any(untitled_row((users,)).spreads))
    if measure is STALE:  # only functions that are stale somewhere get a row, so that writes have none
        stale_activities = {users.activity for users in known if has_value_above_zero(users)}
        known = tuple(users for users in known if users.activity in stale_activities)

    rows = []
    for crowd in _merged(known, measure, untitled_row):
        row = untitled_row(crowd)
        peers = tuple(users for users in known if users.workload == crowd[0].workload)
        if any(row.changes):
            row = _with_quotes(row, cells, CellKey(measure, crowd, period), matched=matched)
        rows.append(row._replace(title=_title(crowd, peers), share=_share(crowd, cells)))
    return tuple(rows)


def _surest_change(changes: Mapping[CellKey, CellChange], places: Sequence[CellKey]) -> CellChange | None:
    """The surest change at some places, and among equally sure ones the largest."""
    at_places = [changes[place] for place in places if place in changes]
    return max(at_places, key=lambda change: (change.certainty, abs(change.levels)), default=None)


def _with_quotes(row: UserRow, cells: Cells, place: CellKey, *, matched: Mapping[str, Matched]) -> UserRow:
    """A row with the values that a sentence on its changes needs."""
    quoted = tuple(
        cells.with_lag_bound(over_seeds(_quoted_values(cells, place, runs)), place, runs)
        for runs in cells.sides.values()
    )
    minorities = []
    for letter, change in zip(cells.sides, row.changes, strict=True):
        minorities.append(_minority(cells, place, matched[letter]) if change else None)
    return row._replace(quoted=quoted, minorities=tuple(minorities))


def _quoted_values(cells: Cells, place: CellKey, runs: Sequence[StoredRun]) -> list[float | None]:
    """Each run's value of the `quoted_measure`. A latency is quoted for the answered requests."""
    if place.measure in LATENCIES:
        return cells.answered_values(place, runs)
    return cells.values(place._replace(measure=quoted_measure(place.measure)), runs)


def _minority(cells: Cells, place: CellKey, pair: Matched) -> Minority | None:
    a, b = (_quoted_values(cells, place, runs) for runs in (pair.a, pair.b))
    values = BySeed(pair).reduce(a, b, method="differences").values
    measure = quoted_measure(place.measure)
    return minority_of(values, measure.level, least=measure.least)


def _merged(finest: Crowd, measure: Measure, row: Callable[[Crowd], UserRow]) -> list[Crowd]:
    """Merge the functions of each region, then the regions that have the same functions."""

    def joined(crowds: Sequence[Crowd], key: Callable[[Crowd], object], tolerance: float) -> list[Crowd]:
        """Each crowd joins the first cluster that has its key, and all of whose members are near it."""
        clusters: list[list[Crowd]] = []
        for crowd in crowds:
            for cluster in clusters:
                if key(cluster[0]) != key(crowd):
                    continue
                if all(_distance(measure, row(member), row(crowd)) < tolerance for member in cluster):
                    cluster.append(crowd)
                    break
            else:
                clusters.append([crowd])
        return [sum(cluster, ()) for cluster in clusters]

    for tolerance in TOLERANCES:
        # The functions of a region fail together, and differ in their waits.
        in_region = 0.5 if measure in BY_FUNCTION else 2 * tolerance
        regions = joined([(users,) for users in finest], _origin, in_region)
        crowds = joined(regions, _activities, tolerance)
        if len(crowds) <= MOST_ROWS:
            break
    return crowds


def _origin(crowd: Crowd) -> tuple[str | None, str | None, bool]:
    first = crowd[0]
    return first.region, first.workload, first.is_delivery


def _activities(crowd: Crowd) -> set[tuple[str | None, str | None]]:
    return {users.activity for users in crowd}


def _kinds(row: UserRow) -> list[tuple[str, bool] | None]:
    return [change.kind if change else None for change in row.changes]


def _distance(measure: Measure, first: UserRow, second: UserRow) -> float:
    """The most levels between two rows on any side; infinite if their marks differ, or only one has a value."""
    if _kinds(first) != _kinds(second):
        return inf
    distances = []
    for spread, other in zip(first.spreads, second.spreads, strict=True):
        if spread and other:
            if spread.median != other.median:  # both may be infinite
                distances.append(abs(measure.level(spread.median) - measure.level(other.median)))
        elif spread or other:
            distances.append(inf)
    return max(distances, default=0)


def _apart(crowd: Crowd, peers: Crowd) -> tuple[str, list[str]]:
    """The requests and the regions that set some users apart from their workload's others; empty for all."""
    regions = sorted({users.region or "" for users in crowd})
    functions = sorted({users.function or "" for users in crowd})
    neighbours = [users for users in peers if (users.region or "") in regions]
    doing_the_same = [users for users in neighbours if (users.function or "") in functions]
    if len(crowd) >= len(neighbours) and not crowd[0].is_delivery:
        requests = ""
    elif len(crowd) < len(doing_the_same):
        requests = "some requests"
    else:
        requests = listed([requests_text(name, "operations") for name in functions])
    has_all_regions = len(neighbours) == len(peers)
    return requests, [] if has_all_regions else regions


def _title(crowd: Crowd, peers: Crowd) -> str:
    """Such as `all users` or `reads from eu-west-1`."""
    requests, regions = _apart(crowd, peers)
    of_workload = f" of {crowd[0].workload}" if crowd[0].workload else ""
    if not regions:
        return (requests or "all users") + of_workload
    if requests:
        return f"{requests}{of_workload} from {listed(regions, most=2)}"
    return f"users{of_workload} in {listed(regions, most=2)}"


def _share(crowd: Crowd, cells: Cells) -> float:
    """A crowd's share of its workload's requests, in the whole runs of all sides."""
    runs = [run for side in cells.sides.values() for run in side]
    whole_run = cells.periods[0]
    everyone = (UserGroup(None, crowd[0].workload, None),)
    of_crowd = cells.requests(CellKey(DOWNTIME, crowd, whole_run), runs)
    total = cells.requests(CellKey(DOWNTIME, everyone, whole_run), runs)
    return of_crowd / max(1, total)


def cell_rows(cells: Cells, changes: Changes, *, paired: Mapping[str, bool]) -> Iterator[MetricRow]:
    """The changed cells in the form of metrics, for programs; the largest change first."""
    sized_rows = []
    for letter, side_changes in changes.items():
        for place, change in side_changes.items():
            if place.measure is not FAILOVER:
                row = _cell_row(cells, letter, place, change, is_paired=paired[letter])
                sized_rows.append((abs(change.levels), row))
    for _, row in sorted(sized_rows, key=itemgetter(0), reverse=True):
        yield row


def _cell_row(cells: Cells, letter: str, place: CellKey, change: CellChange, *, is_paired: bool) -> MetricRow:
    a, b = _finite_spread(cells, place, "a"), _finite_spread(cells, place, letter)
    measure, (users,), period = place
    metric = metric_definition(measure.metric)
    better: Literal["lower", "higher"] = "lower" if measure.level(1) > measure.level(0) else "higher"
    name = MetricName(measure.name).with_labels(region=users.region, workload=users.workload, op=users.function)
    word: Word
    if change.certainty is Certainty.SURE:
        word = change.word
    elif min(a.runs, b.runs) == 1:
        word = "no noise estimate"
    else:
        word = "too few runs to say"
    row = MetricRow(
        name=str(name), of=letter, unit=metric.unit, better=better, shown=False, a=None, b=None, ratio=None,
        low=None, high=None, pairs=min(a.known, b.known) if is_paired else 0, runs_a=a.known, runs_b=b.known,
        seeds_a=a.known, seeds_b=b.known, method="differences", p_holm=change.chance, word=word,
        looks=change.word if change.certainty is Certainty.PROBABLE else None,
        least=metric.least, least_is=metric.least_is, window=period.title,
    )  # fmt: skip
    return with_medians(row, a, b)


def _finite_spread(cells: Cells, place: CellKey, letter: str) -> OverSeeds:
    """A changed cell's values on one side, without the waits for ever."""
    spread = over_seeds(None if value == inf else value for value in cells.values(place, cells.sides[letter]))
    assert spread  # a cell without a finite value is not tested
    return spread
