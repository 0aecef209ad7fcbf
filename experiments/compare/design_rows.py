"""The rows of the table of designs: each side with its runs, its cells and its outcome."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.outcome import SideVerdict, verdict_in, verdicts_of
from splitbrain.experiments.harms.result import Result, at_the_end, before_faults, periods_of, whole
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.table import BEYOND_CALM, FAULTS, table_by_fault
from splitbrain.experiments.plan import Plan, plain_text
from splitbrain.experiments.plan.scenarios import design_of, design_point, has_fault_variants, row_title, scenario_of
from splitbrain.experiments.spec.amounts import size_order
from splitbrain.experiments.store import StoredRun

BASELINE = "baseline"
MOST_WITH_CELLS = 4  # sides; the cells of more are in `show` and `--full`


class Case(NamedTuple):
    """The seeds of a side under one failure at one place. Without scenarios, a side has one case."""

    failure: str  # its title; without scenarios, those of all steps
    is_calm: bool
    runs: Sequence[Run]
    cells: Sequence[Result]  # in the table of harms, with the checks and losses
    is_by_step: bool = False

    @property
    def periods(self) -> Sequence[Result]:
        """Its cells, with those of a schedule's steps together."""
        return periods_of(self.runs) if self.is_by_step else self.cells


class DesignRow(NamedTuple):
    """A side, or one of its variants if the sides share several."""

    letter: str
    title: str
    label: str  # the part of the title that is no setting
    words: Sequence[str]  # the settings in the title, none left out
    point: str  # that variant
    runs: Sequence[StoredRun]
    cases: Sequence[Case]
    verdict: SideVerdict | None  # None for the baseline
    not_run: Sequence[str]  # the titles of the failures that only other rows ran under
    is_spared: bool  # whether the baseline ran under one of those

    @property
    def outcome(self) -> str:
        """Against the baseline, in a word. A side may be better only because it was spared a failure."""
        if self.verdict is None:
            return BASELINE
        if self.verdict.outcome == "better" and self.is_spared:
            return "undecided"
        return self.verdict.outcome

    @property
    def seeds(self) -> int:
        return len({run.plan.seed for run in self.runs})

    @property
    def has_failures(self) -> bool:
        """Whether it ran under several scenarios."""
        return len(self.cases) > 1


class _Block(NamedTuple):
    """Rows that have the same baseline."""

    point: str
    parts: Sequence[Comparison]
    runs: Mapping[str, Sequence[StoredRun]]  # by letter


def rows_of(comparison: Comparison) -> list[DesignRow]:
    """The rows, by their labels as given and then by the size of their values."""
    names = comparison.names
    assert names is not None  # only a point has none
    letters = [side.letter for side in comparison.sides]
    ordered = [letters[index] for index in names.order]
    rows = []
    for block in _blocks(comparison):
        cases, verdicts = _cases(block.runs), _verdicts(comparison, block)
        failures = {letter: _failures(runs) for letter, runs in block.runs.items()}
        every_failure = {name: title for of_side in failures.values() for name, title in of_side.items()}
        for letter in sorted(block.runs, key=ordered.index):
            index = letters.index(letter)
            row = DesignRow(
                letter=letter,
                title=names.titles[index],
                label=names.labels[index],
                words=names.words[index],
                point=block.point,
                runs=block.runs[letter],
                cases=cases[letter],
                verdict=verdicts.get(letter),
                not_run=[title for name, title in every_failure.items() if name not in failures[letter]],
                is_spared=any(name not in failures[letter] for name in failures["a"]),
            )
            rows.append(row)
    return rows


def lacks_cells(rows: Sequence[DesignRow]) -> bool:
    """Whether the sides are so many that views show this table alone."""
    return len({row.letter for row in rows}) > MOST_WITH_CELLS


def _blocks(comparison: Comparison) -> Iterator[_Block]:
    """All sides in one block, or a block for each variant or matrix point that they share."""
    stored = {run.origin.run: run for runs in comparison.runs.values() for run in runs}
    points: dict[str, list[Comparison]] = {}
    for part in comparison.points:
        point = design_of(stored[part.sides[0].runs[0]].plan) if part.scenario else part.point_title
        points.setdefault(point, []).append(part)
    if len(points) < 2 or has_fault_variants([run.plan for run in stored.values()]):
        yield _Block("", comparison.parts, comparison.runs)
        return
    plans = {point: stored[parts[0].sides[0].runs[0]].plan for point, parts in points.items()}
    variants = [plan.variant for plan in plans.values()]

    def rank(point: str) -> tuple[int, list[tuple[float, ...]]]:
        sizes = (size_order(plain_text(value)) for value in design_point(plans[point]).values())
        return variants.index(plans[point].variant), list(sizes)

    for point in sorted(points, key=rank):
        parts = points[point]
        ids: dict[str, dict[str, None]] = {}
        for side in (side for part in parts for side in part.sides):
            ids.setdefault(side.letter, {}).update(dict.fromkeys(side.runs))
        runs = {letter: [run for run in comparison.runs[letter] if run.origin.run in ids[letter]] for letter in ids}
        yield _Block(point, parts, runs)


def _verdicts(comparison: Comparison, block: _Block) -> dict[str, SideVerdict]:
    if not block.point:
        return {verdict.of: verdict for verdict in verdicts_of(comparison)}
    return {letter: verdict_in(comparison, block.parts, letter) for letter in block.runs if letter != "a"}


def _failures(runs: Sequence[StoredRun]) -> dict[str, str]:
    """The title of each scenario with faults, by its name."""
    plans: dict[str, list[Plan]] = {}
    for run in runs:
        if run.plan.chaos and (scenario := scenario_of(run.plan)):
            plans.setdefault(scenario.name, []).append(run.plan)
    return {name: row_title(of_scenario) for name, of_scenario in plans.items()}


def _cases(sides: Mapping[str, Sequence[StoredRun]]) -> dict[str, list[Case]]:
    """By letter. The sides without scenarios share one table of harms, whose rows depend on all their schedules."""
    has_variants = has_fault_variants([run.plan for runs in sides.values() for run in runs])
    cases: dict[str, list[Case]] = {}
    plain: dict[str, list[Run]] = {}
    for letter, stored in sides.items():
        by_failure: dict[str, list[Run]] = {}
        for run in stored:
            if run.summary:
                by_failure.setdefault(_failure_key(run.plan, has_variants), []).append((run.plan, run.summary))
        if len(by_failure) == 1:
            (plain[letter],) = by_failure.values()
        else:
            cases[letter] = [_case_of_failure(runs) for runs in by_failure.values()]
    if plain:
        table = table_by_fault(plain)
        steps = ", ".join(row.title for row in table.rows if row.title not in (FAULTS, BEYOND_CALM))
        for column, (letter, runs) in enumerate(plain.items()):
            results = (row.cells[column].result for row in table.all_rows if row is not table.checks)
            cases[letter] = [
                Case(steps, not runs[0][0].chaos, runs, [*filter(None, results), at_the_end(runs)], is_by_step=True)
            ]
    return cases


def _failure_key(plan: Plan, has_variants: bool) -> str:
    """`has_variants`: the variants differ only in their faults."""
    if scenario := scenario_of(plan):
        return f"{scenario.selector} {scenario.setup}"
    return str(plan.variant) if has_variants else ""


def _case_of_failure(runs: Sequence[Run]) -> Case:
    plans = [plan for plan, _ in runs]
    if scenario := scenario_of(plans[0]):
        title, is_calm = row_title(plans), scenario.is_calm or (scenario.is_baseline and not scenario.setup)
    else:
        title, is_calm = str(plans[0].variant), not plans[0].chaos
    requests = whole(runs) if plans[0].chaos else before_faults(runs)
    return Case(title, is_calm, runs, [requests, at_the_end(runs)])
