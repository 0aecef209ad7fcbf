"""Pairs every side with the baseline: as a whole, and at each point.

A *point* is a scenario, variant or matrix point that a side shares with the baseline. If there are several, each is
judged by itself.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.sides.pairing import (
    BASELINE,
    ComparableSide,
    Matched,
    Pairs,
    by_letter,
    is_identical,
    match,
)
from splitbrain.experiments.compare.sides.points import WHOLE, Points, split_by_point
from splitbrain.experiments.compare.sides.scenarios import runs_in_shared_cells, worst_places
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.survival.table import Survival


class AllPairs(NamedTuple):
    """Which runs are compared with which."""

    sides: Sequence[ComparableSide]  # the baseline first
    whole: Pairs  # all runs that have a partner
    points: Points  # the same for each point; empty if the sides are judged as a whole
    scenario_tables: Mapping[str, Survival]  # by letter; empty unless the sides share scenarios
    in_shared_cells: Collection[str]  # the ids of the runs in the cells that those tables share

    @property
    def runs(self) -> list[StoredRun]:
        """The runs of all sides, with a partner or without."""
        return [run for side in self.sides for run in side.runs]

    @property
    def whole_as_point(self) -> Points:
        return {WHOLE: self.whole}

    @property
    def judged_points(self) -> Points:
        """The points, or else the whole comparison as the only one."""
        return self.points or self.whole_as_point


def pair_sides(sides: Sequence[ComparableSide], scenario_tables: Mapping[str, Survival], *, pooled: bool) -> AllPairs:
    """Find each run's partners in the baseline. If the sides are `pooled`, they are not split into points."""
    baseline, *others = sides
    whole = {side.letter: match(baseline.runs, runs) for side, runs in others}
    points = {} if pooled else _shared_points(baseline.runs, whole, has_scenarios=bool(scenario_tables))
    points |= worst_places(sides, scenario_tables)
    return AllPairs(sides, whole, points, scenario_tables, runs_in_shared_cells(scenario_tables))


def _shared_points(
    baseline: Sequence[StoredRun], whole: Pairs, *, has_scenarios: bool
) -> dict[str, dict[str, Matched]]:
    """Point -> letter -> its runs. Without scenarios, it is empty unless there are several points."""
    points: dict[str, dict[str, Matched]] = {}
    for letter, pair in whole.items():
        for point, pair_at_point in split_by_point(baseline, pair).items():
            points.setdefault(point, {})[letter] = pair_at_point
    return points if has_scenarios or len(points) > 1 else {}


def identical_scenarios(all_pairs: AllPairs) -> list[str]:
    """The points of a table of scenarios at which the users of all sides saw exactly the same."""
    if not all_pairs.scenario_tables:
        return []
    return [point for point, pairs in all_pairs.points.items() if _has_same_users(pairs)]


def _has_same_users(pairs: Pairs) -> bool:
    """Whether the sides are the same runs, and have requests.

    Their metrics must be equal too, since a run's digest does not cover how its requests are measured.
    """
    metrics_by_letter = {}
    for letter, runs in by_letter(pairs).items():
        metrics_by_letter[letter] = [run.summary.metrics for run in runs if run.summary]
    baseline_metrics = metrics_by_letter[BASELINE]
    has_requests = all("downtime_ms" in metrics for metrics in baseline_metrics)
    if not has_requests or not all(is_identical(pair) for pair in pairs.values()):
        return False
    return all(side_metrics == baseline_metrics for side_metrics in metrics_by_letter.values())
