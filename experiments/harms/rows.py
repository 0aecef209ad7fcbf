"""The rows of a table of scenarios: which places of each failure are shown, and which rows are joined."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.differences import worse_in
from splitbrain.experiments.harms.result import Result
from splitbrain.experiments.harms.table import CALM, Cell, HarmTable, Row, cell_of, has_all_writes, usual_cell

Places: TypeAlias = Mapping[str, Result]  # of one design, by name; "" if the failure has no places

LEADER = "leader"


class Failure(NamedTuple):
    """A scenario with faults."""

    name: str
    title: str
    places: Sequence[Places]  # for each design; empty if it lacks the scenario


class _At(NamedTuple):
    """All designs at one place."""

    place: str
    results: tuple[Result | None, ...]

    @property
    def gravity(self) -> tuple[float, ...]:
        gravities = [one.gravity for one in self.results if one]
        return tuple(map(sum, zip(*gravities, strict=True)))


def table_by_failure(
    usual: Mapping[str, Result], failures: Sequence[Failure], place_names: Mapping[str, str], *, has_calm: bool
) -> HarmTable:
    """The table of designs under scenarios. Rows in which they differ come first, and then the worst.

    Args:
        usual: each design without faults.
        place_names: the short name of each place.
        has_calm: whether `usual` is from a scenario of its own, and so has checks.
    """
    rows = [row for one in failures for row in _rows(one, list(usual.values()), place_names)]
    harmful = sorted(_joined([row for row in rows if not row.is_fine]), key=lambda row: row.rank, reverse=True)
    results = (result for one in failures for places in one.places for result in places.values())
    return HarmTable(
        designs=tuple(usual),
        usual=Row((CALM,), tuple(usual_cell(one, with_checks=has_calm) for one in usual.values())),
        rows=tuple(harmful),
        harmless=tuple(row for row in rows if row.is_fine),
        has_all_writes=has_all_writes([seed.run for one in (*usual.values(), *results) for seed in one.seeds]),
    )


def _rows(failure: Failure, usual: Sequence[Result], place_names: Mapping[str, str]) -> Iterator[Row]:
    """A row for each set of alike places, the worst first."""
    every = _shared_places(failure)
    for alike in _alike_places(every):
        shown = alike[(len(alike) - 1) // 2]
        here = shown.place * (len(alike) > 1)
        cells = tuple(cell_of(*pair, here=here) for pair in zip(shown.results, usual, strict=True))
        places = tuple(dict.fromkeys((shown.place, *(one.place for one in alike)))) * (len(alike) < len(every))
        where = words.some(sorted(place_names.get(place, place) for place in places if place), "or")
        yield Row((failure.title,), cells, (failure.name,), places, f"at {where}" * bool(where))


def _shared_places(failure: Failure) -> list[_At]:
    """Each place with all designs, the worst first.

    A place is left out if it has the same runs as one that more designs have: `leader` may be a server of a region.
    """
    names = dict.fromkeys(name for places in failure.places for name in places)
    kept: list[str] = []
    for name in sorted(names, key=lambda name: (-sum(name in places for places in failure.places), name != LEADER)):
        owners = [places for places in failure.places if name in places]
        if not any(all(other in own and _are_same(own[name], own[other]) for own in owners) for other in kept):
            kept.append(name)
    if len(kept) > 1:  # a design whose servers are all alike has one place without a name, which stands for any
        kept = list(filter(None, kept))
    every = (_At(name, tuple(_at(name, places, failure, kept) for places in failure.places)) for name in kept)
    return sorted(every, key=lambda at: at.gravity, reverse=True)


def _at(name: str, places: Places, failure: Failure, kept: Sequence[str]) -> Result | None:
    """A design at a place. If it lacks the place, the worst of those stands in that the place's designs lack.

    So `follower` meets the regions that have only followers. Any server may stand in for the leader.
    """
    if name in places:
        return places[name]
    shared = {other for own in failure.places if name in own for other in own}
    others = [one for other, one in places.items() if name == LEADER or (other not in shared and other in ("", *kept))]
    return max(others, key=lambda one: one.gravity, default=None)


def _are_same(one: Result, other: Result) -> bool:
    """Whether two results have the same runs, or at least the same harms and exits."""
    digests = [[seed.run[1].digest or seed.run[1].run for seed in own.seeds] for own in (one, other)]
    harms = [[(*seed.harms, *seed.exits) for seed in own.seeds] for own in (one, other)]
    return digests[0] == digests[1] or (harms[0] == harms[1] and any(harms[0]))


def _alike_places(every: Sequence[_At]) -> list[list[_At]]:
    """Sets of places at which no design differs beyond chance from the set's worst place."""
    sets: list[list[_At]] = []
    for at in every:
        if own := next((one for one in sets if not any(map(_differ, one[0].results, at.results))), None):
            own.append(at)
        else:
            sets.append([at])
    return sets


def _differ(one: Result | None, other: Result | None) -> bool:
    if one is None or other is None:
        return one is not other
    return bool(worse_in(one, other) or worse_in(other, one)) or bool(one.exits) != bool(other.exits)


def _joined(rows: Sequence[Row]) -> list[Row]:
    joined: list[Row] = []
    for row in rows:
        alike = (
            at
            for at, one in enumerate(joined)
            if one.where == row.where and all(map(Cell.is_like, one.cells, row.cells))
        )
        if (at := next(alike, None)) is None:
            joined.append(row)
        else:
            joined[at] = joined[at]._replace(titles=joined[at].titles + row.titles, names=joined[at].names + row.names)
    return joined
