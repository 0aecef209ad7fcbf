"""The rows of a table of scenarios: which places of each failure are shown, and which rows are joined."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.harms import words
from splitbrain.experiments.harms.result import Result, at_the_start
from splitbrain.experiments.harms.statements import untested_statement
from splitbrain.experiments.harms.table import (
    CALM,
    HarmCell,
    HarmRow,
    HarmTable,
    cell_of,
    checks_losses,
    has_all_writes,
    hides_losses,
    misses_final_reads,
    start_row,
    usual_cell,
)

Places: TypeAlias = Mapping[str, Result]  # of one design, by name; "" if the failure has no places

LEADER = "leader"


class FaultScenario(NamedTuple):
    """A scenario with faults."""

    name: str
    title: str
    places: Sequence[Places]  # for each design; empty if it lacks the scenario
    why_not: Sequence[str]  # and then the reason
    is_sampled: bool = False  # some of its places were not tried


def table_by_failure(
    usual: Mapping[str, Result], failures: Sequence[FaultScenario], place_names: Mapping[str, str], *, has_calm: bool
) -> HarmTable:
    """The table of designs under scenarios, in the file's order. Neighbours that read the same share their rows.

    Args:
        usual: each design without faults.
        place_names: the short name of each place.
        has_calm: whether `usual` is from a scenario of its own, and so has checks.
    """
    rows: list[HarmRow] = []
    by_failure = (list(_rows(failure, list(usual.values()), place_names)) for failure in failures)
    for _, alike in groupby(
        by_failure, lambda places: [(row.where, row.is_sampled, _phrases(row.cells)) for row in places]
    ):
        for same in zip(*alike, strict=True):
            titles, names = zip(*((*row.titles, *row.names) for row in same), strict=True)
            rows.append(same[0]._replace(titles=titles, names=names))
    columns = [
        [calm.runs, *(result.runs for failure in failures for result in failure.places[column].values())]
        for column, calm in enumerate(usual.values())
    ]
    runs = [run for column in columns for seeds in column for run in seeds]
    return HarmTable(
        designs=tuple(usual),
        usual=HarmRow((CALM,), tuple(usual_cell(one, with_checks=has_calm) for one in usual.values())),
        rows=tuple(rows),
        has_all_writes=has_all_writes(runs),
        start=start_row([max(map(at_the_start, column), key=lambda start: start.gravity) for column in columns]),
        checks_losses=checks_losses(runs),
        misses_final_reads=misses_final_reads(runs),
        may_hide_losses=any(map(hides_losses, runs)),
    )


def _phrases(cells: Sequence[HarmCell]) -> object:
    return tuple(cell.statements for cell in cells)


def _rows(failure: FaultScenario, usual: Sequence[Result], place_names: Mapping[str, str]) -> Iterator[HarmRow]:
    """A row for each set of places whose cells read the same."""
    every = _shared_places(failure)
    alike: dict[object, dict[str, tuple[HarmCell, ...]]] = {}
    for place in every:
        designs = zip(failure.places, usual, failure.why_not, strict=True)
        cells = tuple(cell_of(_at(place, places, failure, every), calm, why_not=why) for places, calm, why in designs)
        alike.setdefault(_phrases(cells), {})[place] = cells
    for by_place in alike.values():
        names = tuple(by_place) * (len(alike) > 1 or failure.is_sampled)
        short = tuple(sorted(place_names.get(name, name) for name in names))
        where = f"at {words.some(short, 'or')}" * bool(short)
        yield HarmRow(
            (failure.title,), next(iter(by_place.values())), (failure.name,), names, where, short, failure.is_sampled
        )


def _shared_places(failure: FaultScenario) -> list[str]:
    """The places of all designs, in the file's order.

    A place is left out if it has the same runs as one that more designs have: `leader` may be a server of a region.
    """
    names = dict.fromkeys(name for places in failure.places for name in places)
    kept: list[str] = []
    for name in sorted(names, key=lambda name: (-sum(name in places for places in failure.places), name != LEADER)):
        owners = [places for places in failure.places if name in places]
        if not any(all(other in own and _are_same(own[name], own[other]) for own in owners) for other in kept):
            kept.append(name)
    # A design whose servers are all alike has one place without a name, which stands for any.
    return [name for name in names if name and name in kept] or kept


def _at(name: str, places: Places, failure: FaultScenario, kept: Sequence[str]) -> Result | None:
    """A design at a place. If it lacks the place, the worst of those stands in that the place's designs lack.

    So `follower` meets the regions that have only followers. Any server may stand in for the leader.
    """
    if name in places:
        return places[name]
    shared = {other for own in failure.places if name in own for other in own}
    others = [one for other, one in places.items() if name == LEADER or (other not in shared and other in ("", *kept))]
    return max(others, key=lambda one: one.gravity, default=None)


def _are_same(one: Result, other: Result) -> bool:
    """Whether two results have the same runs, or at least the same harms, exits and lost first files."""
    if untested_statement(one) != untested_statement(other):
        return False
    if _digests(one) == _digests(other):
        return True
    effects = _effects_by_run(one)
    return any(effects) and effects == _effects_by_run(other)


def _digests(result: Result) -> list[str]:
    """A run without a digest has its id instead."""
    return [seed.summary.digest or seed.summary.run for seed in result.seeds]


def _effects_by_run(result: Result) -> list[tuple[object, ...]]:
    return [(*seed.harms, *seed.exits, *seed.first_start_losses) for seed in result.seeds]
