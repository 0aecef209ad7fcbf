"""Splits two sides into *points*: the scenarios, variants and matrix points that both have.

Each is judged by itself, because no client saw a mean over them.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, TypeAlias

from splitbrain.experiments.compare.sides.pairing import Matched, Pairs, as_in_file, coordinates_of, match, runs_by
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, code, parameters
from splitbrain.experiments.define.plan import Plan, plain_text
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.scenarios import design_of, has_designs, row_title, scenario_of
from splitbrain.experiments.define.scenario import PLACE, SCENARIO, title_at
from splitbrain.experiments.results.store import StoredRun

SELF_EXPLAINING = ("experiment", "variant", "fabric", SCENARIO, PLACE)  # their value alone names a point
MIXED = "all runs"  # the point of a side that has none in common with the baseline
WHOLE = ""  # the name of a whole comparison, where it is treated as a single point

Points: TypeAlias = Mapping[str, Pairs]
"""By the name of each point, the sides' runs there, matched with the baseline's."""


def split_by_point(baseline: Sequence[StoredRun], matched: Matched) -> dict[str, Matched]:
    """The name of each point -> its runs, in the order of their file.

    Args:
        baseline: all runs of the baseline, so that a point has the same name for every other side.
    """
    axes = [axis for axis in matched.shared if _varies(axis, baseline)]
    runs = (*matched.a, *matched.b)
    coordinates = {run.path: coordinates_of(run) for run in runs}
    if _has_several_groups(matched.a) and _has_several_groups(matched.b):
        coordinates = {run.path: _settings(run) | coordinates[run.path] for run in runs}
        of_a = [coordinates[run.path] for run in matched.a]
        of_b = [coordinates[run.path] for run in matched.b]
        axes = _with_dividing_settings(axes, of_a, of_b)
    titles = _schedule_titles(baseline)

    def name_of(run: StoredRun) -> str:
        words = []
        for axis in axes:
            value = coordinates[run.path].get(axis, "")
            if axis == SCENARIO:
                value = titles.get(value, value)
            if value:
                words.append(value if axis in SELF_EXPLAINING else f"{last_word(axis)}={value}")
        return " ".join(words) or MIXED

    points_a, points_b = runs_by(as_in_file(matched.a), name_of), runs_by(as_in_file(matched.b), name_of)
    return {name: match(points_a.get(name, []), points_b.get(name, [])) for name in points_a | points_b}


def _varies(axis: str, runs: Sequence[StoredRun]) -> bool:
    return len({coordinates_of(run).get(axis) for run in runs}) > 1


def _has_several_groups(runs: Sequence[StoredRun]) -> bool:
    return len({run.origin.group for run in runs}) > 1


def _schedule_titles(runs: Sequence[StoredRun]) -> dict[str, str]:
    """A title for each schedule in a matrix, whose name is only a checksum; none if two would have the same title."""
    titles = {}
    for run in runs:
        if not run.plan.scenario and (scenario := scenario_of(run.plan)):
            titles[scenario.name] = scenario.title
    return titles if len(set(titles.values())) == len(titles) else {}


def baseline_plans(points: Points) -> Iterator[Plan]:
    """The plans of the baseline's runs in each pair."""
    for pairs in points.values():
        for pair in pairs.values():
            yield from (run.plan for run in pair.a)


def scenario_titles(points: Points) -> dict[str, str]:
    """Point -> the title of its scenario's row, with its design and place; only where that tells it from the others."""
    has_several_designs = has_designs(baseline_plans(points))
    titles = {}
    for point, pairs in points.items():
        plans = [run.plan for pair in pairs.values() for run in (*pair.a, *pair.b)]
        scenarios = [plan.scenario for plan in plans if plan.scenario]
        if point == WHOLE or len({scenario.name for scenario in scenarios}) != 1:
            continue
        design = design_of(plans[0]) if has_several_designs else ""
        place = scenarios[0].place if len({scenario.place for scenario in scenarios}) == 1 else ""
        title = title_at(row_title(plans), place)
        titles[point] = f"{design}: {title}" if design else title
    counts = Counter(titles.values())
    return {point: title for point, title in titles.items() if counts[title] == 1}


def _settings(run: StoredRun) -> dict[str, str]:
    settings: dict[str, Any] = parameters(run) | code(run)
    return {path: plain_text(value) for path, value in settings.items() if path not in NO_SETTINGS}


def _with_dividing_settings(axes: list[str], a: Sequence[dict[str, str]], b: Sequence[dict[str, str]]) -> list[str]:
    """Add the settings that divide both sides alike, so that they act as axes of a matrix.

    If each side has runs with `fsync=1ms` from one command and with `fsync=5ms` from another, those are two points.
    """

    def points_of(side: Sequence[dict[str, str]], paths: Sequence[str]) -> set[tuple[str | None, ...]]:
        return {tuple(map(settings.get, paths)) for settings in side}

    for path in dict.fromkeys(path for settings in a for path in settings):
        finer_axes = [*axes, path]
        finer_points = points_of(a, finer_axes)
        if len(finer_points) > len(points_of(a, axes)) and finer_points == points_of(b, finer_axes):
            axes = finer_axes
    return axes
