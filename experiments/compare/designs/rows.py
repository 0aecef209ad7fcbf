"""The rows of the table of designs: each side with its runs, its cases, and its outcome.

Sides are known by their letters, and side `a` is the baseline. A *failure* is a scenario with faults, such as
`machine down`. A *point* is a variant or a point of the matrix; if the sides share several, each side has a row for
each of them.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.answer.outcome import SideVerdict, verdict_in
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.cases import Case, cases_by_letter
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.define.plan import Plan, plain_text
from splitbrain.experiments.define.plan.scenarios import (
    design_of,
    design_point,
    has_fault_variants,
    row_title,
    scenario_of,
)
from splitbrain.experiments.define.spec.amounts import size_order
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun

BASELINE_OUTCOME = "baseline"


class DesignRow(NamedTuple):
    """A side, or one of its variants if the sides share several."""

    letter: str
    title: str
    label: str  # the part of the title that is no setting
    point: str  # the variant or matrix point of this row; empty if each side has one row
    runs: Sequence[StoredRun]
    cases: Sequence[Case]
    verdict: SideVerdict | None  # None for the baseline
    not_run: Sequence[str]  # the titles of the failures that only other rows ran under
    is_spared: bool  # whether the baseline ran under a failure that this row did not
    kept_runs: int = 0  # the runs of its side that the user's filters kept
    filtered_out: int = 0  # the runs of its side that the filters left out
    tag: str = ""  # what screens append to the title
    usual_index: int = 0  # its index before the table is sorted

    @property
    def outcome(self) -> str:
        """How it compares with the baseline, in a word. One that was spared a failure is never called better."""
        if self.verdict is None:
            return BASELINE_OUTCOME
        if self.verdict.outcome == "better" and self.is_spared:
            return "undecided"
        return self.verdict.outcome

    @property
    def seeds(self) -> int:
        """The number of its seeds."""
        return len({run.plan.seed for run in self.runs})

    @property
    def has_failures(self) -> bool:
        """Whether it ran under several scenarios."""
        return len(self.cases) > 1

    @property
    def case_runs(self) -> list[Run]:
        """The runs of all its cases, with their summaries."""
        return [run for case in self.cases for run in case.runs]


def has_scenarios(rows: Iterable[DesignRow]) -> bool:
    return any(row.has_failures for row in rows)


def has_blocks(rows: Sequence[DesignRow]) -> bool:
    """Whether there is more to show than one period without a fault."""
    if any(row.has_failures or row.point for row in rows):
        return True
    runs = (run for row in rows for run in row.case_runs)
    return any(run.impact.disturbed_from_ms is not None or run.summary.untested_steps for run in runs)


def indexes_by_point(rows: Sequence[DesignRow]) -> list[list[int]]:
    """For each point, the indexes of its rows. Only those compete with each other."""
    points = dict.fromkeys(row.point for row in rows)
    return [[index for index, row in enumerate(rows) if row.point == point] for point in points]


def runs_in(rows: Iterable[DesignRow]) -> list[StoredRun]:
    return [run for row in rows for run in row.runs]


class _Point(NamedTuple):
    """The rows of one point, which have the same baseline."""

    name: str  # empty if this is the only point
    parts: Sequence[Comparison]  # the comparisons at this point, one for each scenario
    runs_by_letter: Mapping[str, Sequence[StoredRun]]


def rows_of(comparison: Comparison) -> list[DesignRow]:
    """The rows, point by point. Within a point they are sorted by label, and then by the size of their settings."""
    rows = []
    for point in _points(comparison):
        rows += _rows_of_point(comparison, point)
    return [row._replace(usual_index=index) for index, row in enumerate(rows)]


def _rows_of_point(comparison: Comparison, point: _Point) -> list[DesignRow]:
    names = comparison.names
    assert names is not None  # only the parts of a comparison have none
    cases = cases_by_letter(point.runs_by_letter)
    failures = {letter: _failure_titles(runs) for letter, runs in point.runs_by_letter.items()}
    titles_of_all_failures: dict[str, str] = {}
    for side_failures in failures.values():
        titles_of_all_failures |= side_failures

    rows = []
    for index in names.order:
        side = comparison.sides[index]
        letter = side.letter
        if letter not in point.runs_by_letter:
            continue
        row = DesignRow(
            letter=letter,
            title=names.titles[index],
            label=names.labels[index],
            point=point.name,
            runs=point.runs_by_letter[letter],
            cases=cases[letter],
            verdict=None if letter == BASELINE else verdict_in(comparison, point.parts, letter, with_quotes=False),
            not_run=[title for name, title in titles_of_all_failures.items() if name not in failures[letter]],
            is_spared=any(name not in failures[letter] for name in failures[BASELINE]),
            kept_runs=len(side.runs),
            filtered_out=side.filtered_out,
            tag=names.tags.get(index, ""),
        )
        rows.append(row)
    return rows


def _points(comparison: Comparison) -> list[_Point]:
    """All sides as one point, or a point for each variant or matrix point that they share."""
    plan_by_id: dict[str, Plan] = {}
    for runs in comparison.runs.values():
        plan_by_id |= {run.origin.run: run.plan for run in runs}

    parts_by_point: dict[str, list[Comparison]] = {}
    plan_by_point: dict[str, Plan] = {}
    for part in comparison.points:
        baseline = part.sides[0]
        plan = plan_by_id[baseline.runs[0]]
        point = design_of(plan) if part.scenario else part.point_title
        parts_by_point.setdefault(point, []).append(part)
        plan_by_point.setdefault(point, plan)

    # Variants that differ only in their faults are the cases of one row, like scenarios.
    if len(parts_by_point) < 2 or has_fault_variants(list(plan_by_id.values())):
        return [_Point("", comparison.parts, comparison.runs)]
    points = []
    for point in _sorted_points(plan_by_point):
        parts = parts_by_point[point]
        points.append(_Point(point, parts, _runs_by_letter(comparison, parts)))
    return points


def _sorted_points(plan_by_point: Mapping[str, Plan]) -> list[str]:
    """The points by their variants as given, and then by the size of their values in the matrix."""
    variants = [plan.variant for plan in plan_by_point.values()]

    def rank(point: str) -> tuple[int, list[tuple[float, ...]]]:
        plan = plan_by_point[point]
        sizes = [size_order(plain_text(value)) for value in design_point(plan).values()]
        return variants.index(plan.variant), sizes

    return sorted(plan_by_point, key=rank)


def _runs_by_letter(comparison: Comparison, parts: Sequence[Comparison]) -> dict[str, list[StoredRun]]:
    """The runs that each side has in some parts of a comparison."""
    ids_by_letter: dict[str, set[str]] = {}
    for part in parts:
        for side in part.sides:
            ids_by_letter.setdefault(side.letter, set()).update(side.runs)
    runs_by_letter = {}
    for letter, ids in ids_by_letter.items():
        runs_by_letter[letter] = [run for run in comparison.runs[letter] if run.origin.run in ids]
    return runs_by_letter


def _failure_titles(runs: Sequence[StoredRun]) -> dict[str, str]:
    """The title of each scenario with faults, by its name."""
    plans_by_scenario: dict[str, list[Plan]] = {}
    for run in runs:
        if run.plan.chaos and (scenario := scenario_of(run.plan)):
            plans_by_scenario.setdefault(scenario.name, []).append(run.plan)
    return {name: row_title(plans) for name, plans in plans_by_scenario.items()}
