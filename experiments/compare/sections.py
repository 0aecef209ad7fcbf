"""Arranges the cells of all sides for display: a section for a measure in a period, a row for users who fare alike."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from itertools import product
from math import inf
from typing import Literal

from splitbrain.experiments.compare.cells import CellKey, Cells, Crowd, UserGroup
from splitbrain.experiments.compare.comparison import UNDECIDED, MetricRow
from splitbrain.experiments.compare.measures import (
    BY_FUNCTION,
    DOWNTIME,
    FAILOVER,
    LATENCIES,
    MEASURES,
    MEDIAN,
    SERVED,
    STALE,
    Measure,
)
from splitbrain.experiments.compare.medians import with_medians
from splitbrain.experiments.compare.periods import Period
from splitbrain.experiments.compare.user_changes import CellChange, Certainty, Section, UserRow
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.harms.user_names import requests_text
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metrics import metric_definition
from splitbrain.experiments.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.overview.margins import with_margin

Changes = Mapping[str, Mapping[CellKey, CellChange]]  # by the letter of the side

MOST_ROWS = 6  # of a section, unless their marks or values are too far apart
TOLERANCES = (1.0, 2.0, 4.0)  # levels between the groups of one row


def sections_of(cells: Cells, changes: Changes) -> Iterator[Section]:
    """The sections with a change, and those of the usual waits and of the share served in each fault."""
    marked = {(place.measure, place.period) for side in changes.values() for place in side}
    calm = next((period for period in cells.periods if "before" in period.stages), cells.periods[0])
    for period, measure in product(cells.periods, MEASURES):
        is_main = (measure, period) == (MEDIAN, calm) or (measure is SERVED and "during" in period.stages)
        if (is_main or (measure, period) in marked) and (rows := _rows(cells, measure, period, changes)):
            seconds = cells.seconds(period)
            plans = (run.plan for runs in cells.sides.values() for run in runs)
            title = with_margin(measure.title, measure.metric, plans)
            yield Section(measure, period.title, period.phase, seconds, period.is_joined, is_main, rows, title)


def _rows(cells: Cells, measure: Measure, period: Period, changes: Changes) -> tuple[UserRow, ...]:
    @cache
    def row(crowd: Crowd) -> UserRow:
        spreads = tuple(cells.spread(CellKey(measure, crowd, period), runs) for runs in cells.sides.values())
        parts = [CellKey(measure, (users,), period) for users in crowd]
        found = (filter(None, map(changes.get(letter, {}).get, parts)) for letter in cells.sides)
        surest = tuple(max(side, key=lambda one: (one.certainty, abs(one.levels)), default=None) for side in found)
        return UserRow("", 0.0, spreads, surest)

    known = tuple(users for users in cells.finest(measure) if any(row((users,)).spreads))
    if measure is STALE:
        reads = {users[1:] for users in known if any(one and one.high for one in row((users,)).spreads)}
        known = tuple(users for users in known if users[1:] in reads)

    def named(crowd: Crowd) -> UserRow:
        peers = tuple(users for users in known if users.workload == crowd[0].workload)
        quoted = _quoted(cells, CellKey(measure, crowd, period)) if any(row(crowd).changes) else ()
        return row(crowd)._replace(title=_title(crowd, peers), share=_share(crowd, cells), quoted=quoted)

    return tuple(map(named, _merged(known, measure, row)))


def _quoted(cells: Cells, place: CellKey) -> tuple[OverSeeds | None, ...]:
    """A latency is quoted for the answered requests, and downtime as the share served: only cells state outages."""
    if place.measure in LATENCIES:
        return tuple(cells.answered_spread(place, runs) for runs in cells.sides.values())
    if place.measure is DOWNTIME:
        return tuple(cells.spread(place._replace(measure=SERVED), runs) for runs in cells.sides.values())
    return ()


def _merged(finest: Crowd, measure: Measure, row: Callable[[Crowd], UserRow]) -> list[Crowd]:
    """Merge the functions of each region, then the regions that have the same functions."""

    def joined(crowds: Sequence[Crowd], key: Callable[[Crowd], object], tolerance: float) -> list[Crowd]:
        rows: list[list[Crowd]] = []
        for crowd in crowds:
            for others in (others for others in rows if key(others[0]) == key(crowd)):
                if all(_distance(measure, row(other), row(crowd)) < tolerance for other in others):
                    others.append(crowd)
                    break
            else:
                rows.append([crowd])
        return [sum(parts, ()) for parts in rows]

    for tolerance in TOLERANCES:
        # The functions of a region fail together, and differ in their waits.
        in_region = 0.5 if measure in BY_FUNCTION else 2 * tolerance
        regions = joined([(users,) for users in finest], lambda crowd: (crowd[0][:2], crowd[0].is_delivery), in_region)
        crowds = joined(regions, lambda crowd: {users[1:] for users in crowd}, tolerance)
        if len(crowds) <= MOST_ROWS:
            break
    return crowds


def _kinds(row: UserRow) -> list[tuple[str, bool] | None]:
    return [change.kind if change else None for change in row.changes]


def _distance(measure: Measure, first: UserRow, second: UserRow) -> float:
    """The most levels between two rows on any side; infinite if their marks differ."""
    if _kinds(first) != _kinds(second):
        return inf
    pairs = zip(first.spreads, second.spreads, strict=True)
    unequal = (pair for pair in pairs if len({one and one.median for one in pair}) > 1)
    return max(
        (abs(measure.level(a.median) - measure.level(b.median)) if a and b else inf for a, b in unequal), default=0
    )


def _apart(crowd: Crowd, peers: Crowd) -> tuple[str, list[str]]:
    """The requests and the regions that set some users apart from their workload's others; empty for all."""
    regions, functions = (sorted({users[field] or "" for users in crowd}) for field in (0, 2))
    near = [users for users in peers if (users.region or "") in regions]
    what = listed([requests_text(name, "operations") for name in functions])
    if len(crowd) < sum((users.function or "") in functions for users in near):
        what = "some requests"
    return what if len(crowd) < len(near) or crowd[0].is_delivery else "", regions if len(near) < len(peers) else []


def _title(crowd: Crowd, peers: Crowd) -> str:
    """Such as `all users` or `reads from eu-west-1`."""
    what, regions = _apart(crowd, peers)
    of = f" of {crowd[0].workload}" if crowd[0].workload else ""
    if not regions:
        return (what or "all users") + of
    return f"{what or 'users'}{of} {'from' if what else 'in'} {listed(regions, most=2)}"


def _share(crowd: Crowd, cells: Cells) -> float:
    """Of their workload's requests, on all sides."""
    runs = [run for side in cells.sides.values() for run in side]
    everyone = (UserGroup(None, crowd[0].workload, None),)
    own, total = (cells.requests(CellKey(DOWNTIME, users, cells.periods[0]), runs) for users in (crowd, everyone))
    return own / max(1, total)


def cell_rows(cells: Cells, changes: Changes, *, paired: Mapping[str, bool]) -> Iterator[MetricRow]:
    """The changed cells in the form of metrics, for programs; the largest change first."""
    every = [(letter, *each) for letter, side in changes.items() for each in side.items()]
    every = [each for each in every if each[1].measure is not FAILOVER]
    for letter, place, change in sorted(every, key=lambda each: -abs(each[2].levels)):
        a, b = (
            over_seeds(one if one != inf else None for one in cells.values(place, cells.sides[side]))
            for side in ("a", letter)
        )
        assert a
        assert b
        measure, ((region, workload, function),), period = place
        metric = metric_definition(measure.metric)
        better: Literal["lower", "higher"] = "lower" if measure.level(1) > measure.level(0) else "higher"
        name = MetricName(measure.name).with_labels(region=region, workload=workload, op=function)
        row = MetricRow(
            name=str(name), of=letter, unit=metric.unit, better=better, shown=False, a=None, b=None, ratio=None,
            low=None, high=None, pairs=min(a.known, b.known) * paired[letter], runs_a=a.known, runs_b=b.known,
            seeds_a=a.known, seeds_b=b.known, method="differences", p_holm=change.chance,
            word=change.word if change.certainty is Certainty.SURE else UNDECIDED[min(a.runs, b.runs) == 1],
            looks=change.word if change.certainty is Certainty.PROBABLE else None,
            least=metric.least, least_is=metric.least_is, window=period.title,
        )  # fmt: skip
        yield with_medians(row, a, b)
