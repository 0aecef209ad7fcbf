"""Puts each design of a file under each of its scenarios. The file's own schedule is one more, the last."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.define.scenario import MAX_PLACES, OWN, UNTITLED, LeftOut, ScenarioPlan, is_under_chaos
from splitbrain.experiments.define.spec import overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.points import MAX_POINTS, Combination, variant_names
from splitbrain.experiments.define.spec.problem import InvalidFile, Problem
from splitbrain.experiments.define.spec.scenarios.cases import KEY, SIZES, Case, at_few_places, cases_of
from splitbrain.experiments.define.spec.scenarios.names import scenario_for
from splitbrain.experiments.define.spec.scenarios.rows import (
    WAIT,
    Row,
    entries_of,
    longest_wait_ns,
    max_places,
    rows_of,
)
from splitbrain.experiments.measure import expect
from splitbrain.experiments.text.near_words import did_you_mean

ANY_DURATION = overrides.assigned("duration", "1min")  # a scenario with places sets its own


def under_scenarios(
    tree: Tree, combinations: Sequence[Combination], fabric: str, errors_of: Callable[[Tree], list[Problem]]
) -> Iterator[Combination]:
    """Each design under each scenario, at each of its places. `errors_of` validates one. Raises InvalidFile."""
    rows = rows_of(tree)
    indexes = {row.name: index for index, row in enumerate(rows)}
    has_own = OWN not in (*entries_of(tree), *indexes) and _lacks_own_schedule(tree, rows, combinations)
    if problems := list(_misnamed(tree, [*indexes, *([OWN] if has_own else []), *entries_of(tree)])):
        raise InvalidFile(problems)
    designs = _by_design(combinations) if has_own else [[combination] for combination in combinations]
    sweep_points = len({each.swept for each in combinations})  # the limit applies to each
    _check_count(tree, len(rows) * len(designs) // sweep_points)
    trees = [schedules[0].tree for schedules in designs]
    if any(KEY in row.tree.keys for row in rows):  # only a valid design has places
        trees = [design if "duration" in design.keys else overrides.merged(design, ANY_DURATION) for design in trees]
        if problems := next(filter(None, map(errors_of, trees)), []):
            raise InvalidFile(problems)
    all_cases = cases_of(rows, trees, fabric, longest_wait_ns(tree))
    if limit := max_places(tree):
        all_cases = at_few_places(all_cases, limit)
    _check_count(tree, sum(map(len, all_cases)) // sweep_points)
    for schedules, cases in zip(designs, all_cases, strict=True):
        design = _without_schedule_axes(schedules[0]) if has_own else schedules[0]
        left_out = tuple(case for case in cases if isinstance(case, LeftOut))
        if len(left_out) == len(cases) and not has_own:
            why = f"{left_out[0].name}: {left_out[0].why}" if left_out else "it has none of their `places`"
            message = f"{design.variant or 'the system'} can run none of them; {why}"
            raise InvalidFile([tree.problem((overrides.SCENARIOS,), message)])
        for case in cases:
            if isinstance(case, Case):
                scenario = replace(_scenario(case, design.tree), row=indexes[case.row.name], left_out=left_out)
                yield _under(design, scenario, _applied(design.tree, case.over))
        for scenario, calm in _baseline(design.tree, [case for case in cases if isinstance(case, Case)]):
            yield _under(design, replace(scenario, left_out=left_out), calm)
        if not has_own:
            continue
        for index, own in enumerate(schedules, start=len(rows)):
            yield _under(design, replace(_own_scenario(own), row=index, left_out=left_out), own.tree)


def _misnamed(tree: Tree, names: Sequence[str]) -> Iterator[Problem]:
    """Errors for expectations that name an unknown scenario, or a scenario in place of a variant."""
    options = (overrides.EXTENDS, WAIT, MAX_PLACES) if max_places(tree) else (overrides.EXTENDS, WAIT)
    lines, known = (
        tree.plain().get("expect"),
        dict.fromkeys(name for name in names if name not in options),
    )
    if not isinstance(lines, list):
        return
    for number, text in enumerate(lines):
        try:
            line = expect.parse(str(text))
        except expect.MalformedExpectation:
            continue  # reported with the file's other errors
        for name in line.scenarios:
            if name not in known:
                yield tree.problem(("expect", number), f"there is no scenario {name!r}; {did_you_mean(name, known)}")
        for name in line.variants:
            if name in known and name not in variant_names(tree):
                yield tree.problem(("expect", number), f'{name} is a scenario; write "under {name}: ..."')


def _check_count(tree: Tree, count: int) -> None:
    if count > MAX_POINTS:
        message = f"designs and scenarios make {count:,} combinations; {MAX_POINTS:,} are allowed, so use fewer"
        raise InvalidFile([tree.problem((overrides.SCENARIOS,), message)])


def _scenario(case: Case, design: Tree) -> ScenarioPlan:
    row = case.row
    is_calm = row.tree.plain().keys() <= {"chaos", KEY} and not has_schedule(_applied(design, case.over))
    scenario = ScenarioPlan(name=row.name, title=row.title, place=case.place, is_calm=is_calm, is_own=row.name == OWN)
    return replace(scenario, setup=case.setup.name if case.setup else "", places_in_all=case.places_in_all)


def _baseline(design: Tree, cases: Sequence[Case]) -> Iterator[tuple[ScenarioPlan, Tree]]:
    """The calm scenario once more for each change that some case makes in the design."""
    if calm := next((case for case in cases if _scenario(case, design).is_calm), None):
        for setup, over in {case.setup.name: (case.setup, case.over) for case in cases if case.setup}.values():
            sizes = overrides.without(over, over.plain().keys() - SIZES)
            tree = _applied(design, overrides.combined(overrides.combined(calm.over, sizes), setup.over))
            name, title = f"{calm.row.name}-{setup.name}", f"{calm.row.title}, {setup.name}"
            yield ScenarioPlan(name=name, title=title, setup=setup.name, is_baseline=True), tree


def _own_scenario(combination: Combination) -> ScenarioPlan:
    axes = _schedule_axes(combination)
    named = scenario_for(axes["chaos"] if list(axes) == ["chaos"] else axes) if axes else None
    return replace(named or ScenarioPlan(name=OWN, title=UNTITLED), is_own=True)


def _under(design: Combination, scenario: ScenarioPlan, tree: Tree) -> Combination:
    return design._replace(
        matrix=design.matrix | scenario.point,
        params=design.params | scenario.point,
        tree=tree,
        scenario=scenario,
        design=design.tree,
    )


def _applied(design: Tree, over: Tree) -> Tree:
    return overrides.merged(overrides.without(design, ("chaos",)) if _replaces_schedule(over) else design, over)


def _replaces_schedule(over: Tree) -> bool:
    """Whether overrides have a whole schedule, and not only a path such as chaos.0.for."""
    assert isinstance(over.value, dict)
    return "chaos" in over.value and not over.value["chaos"].is_dotted


def has_schedule(tree: Tree) -> bool:
    """Whether a file has anything under `chaos`."""
    assert isinstance(tree.value, dict)
    return "chaos" in tree.value and bool(tree.value["chaos"].value)


def _lacks_own_schedule(tree: Tree, rows: Sequence[Row], combinations: Sequence[Combination]) -> bool:
    """Whether the file has a schedule that needs a row. It doesn't if the file's own rows build on it."""
    is_replaced = overrides.EXTENDS in entries_of(tree) or all(_replaces_schedule(row.tree) for row in rows)
    return is_replaced and any(has_schedule(combination.tree) for combination in combinations)


def _by_design(combinations: Sequence[Combination]) -> list[list[Combination]]:
    """Group the combinations that differ only in the matrix's values for `chaos`."""
    designs: dict[tuple[str | None, str], list[Combination]] = {}
    for each in combinations:
        designs.setdefault((each.variant, repr(_without_schedule_axes(each).matrix)), []).append(each)
    return list(designs.values())


def _schedule_axes(combination: Combination) -> dict[str, Any]:
    return {path: value for path, value in combination.matrix.items() if is_under_chaos(path)}


def _without_schedule_axes(combination: Combination) -> Combination:
    axes = _schedule_axes(combination)
    return combination._replace(
        matrix={path: value for path, value in combination.matrix.items() if path not in axes},
        params={path: value for path, value in combination.params.items() if path not in axes},
        given={path: text for path, text in combination.given.items() if path not in axes},
        swept=tuple((path, text) for path, text in combination.swept if path not in axes),
    )
