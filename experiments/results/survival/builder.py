"""Makes the table of designs under scenarios from the summaries of runs.

A run's downtime is that of the users who were down longest, less what the same users had in the calm run: the run of
the same design and seed without faults. Calm runs come from two places. If a scenario has no faults, its runs are calm,
and make the table's first row. Other calm runs were added only to be compared with: these *baselines* are in no row.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import design_of, is_baseline, row_title, scenario_of, setup_of
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.harms.cells.design_cell import whole
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.impact.runs import against_calm
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Harm
from splitbrain.experiments.results.store.timeline import UserGroup
from splitbrain.experiments.results.survival.names import design_names, short_places
from splitbrain.experiments.results.survival.table import (
    GRAVE,
    MARKS,
    Mark,
    Outcome,
    Place,
    Scenario,
    Survival,
    is_longer,
)

_RunsByPlace: TypeAlias = dict[str, list[Run]]
_RunsByDesign: TypeAlias = Mapping[str, Sequence[Run]]


class _CellRun(NamedTuple):
    """A run, with the row and the column of its cell."""

    scenario: ScenarioPlan
    design: str
    plan: Plan
    summary: Summary


def survival_of(runs: Iterable[Run]) -> Survival | None:
    """The table of one experiment's runs; None unless they ran under several scenarios, or at several places."""
    runs = sorted(runs, key=lambda run: run[0].place)
    plans = [plan for plan, _ in runs]
    if not _has_several_scenarios(plans):
        return None
    names = design_names(plans)
    designs: dict[str, list[Run]] = {}
    for plan, summary in runs:
        designs.setdefault(names[design_of(plan)], []).append(Run(plan, summary))
    for design_runs in designs.values():
        if len({(plan.experiment, plan.fabric) for plan, _ in design_runs}) > 1:
            return None  # one column would mix runs that can't be compared
    return table_of(designs)


def _has_several_scenarios(plans: Sequence[Plan]) -> bool:
    """Whether every plan has a scenario, and there are at least two scenarios or places among them."""
    scenarios = [scenario_of(plan) for plan in plans]
    selectors = {scenario.selector for scenario in scenarios if scenario and not scenario.is_baseline}
    return all(scenarios) and len(selectors) >= 2


def table_of(designs: _RunsByDesign) -> Survival:
    """The table with a column for each of these designs."""
    cell_runs: list[_CellRun] = []
    baselines: dict[str, list[Run]] = {design: [] for design in designs}  # the calm runs that are in no row
    for design, runs in designs.items():
        for plan, summary in against_calm(runs):
            if is_baseline(plan):
                baselines[design].append(Run(plan, summary))
            elif scenario := scenario_of(plan):
                cell_runs.append(_CellRun(scenario, design, plan, summary))
    calm_row, failure_rows = _rows(cell_runs, baselines)
    any_scenario_by_design = {run.design: run.scenario for run in cell_runs}
    # A scenario that only some designs lack still has a row, whose cells give the reason. JSON lists all that were left
    # out, but the line below the table needs only those that no cell explains.
    all_left_out = tuple(_left_out(any_scenario_by_design))
    left_out_without_row = tuple(_left_out(any_scenario_by_design, shown={row.name for row in failure_rows}))
    return Survival(
        designs=tuple(designs),
        calm=calm_row,
        failures=failure_rows,
        left_out=all_left_out,
        without_row=left_out_without_row,
        baselines=tuple(tuple(runs) for runs in baselines.values()),
        short_places=short_places({run.scenario.place for run in cell_runs}, [run.plan for run in cell_runs]),
    )


def _rows(cell_runs: Sequence[_CellRun], baselines: _RunsByDesign) -> tuple[Scenario | None, tuple[Scenario, ...]]:
    """The row without faults, if there is one, and the other rows in the order of the file.

    Args:
        baselines: those of every design, in the order of the columns.
    """
    plans_by_row: dict[str, list[Plan]] = {}
    is_calm: dict[str, bool] = {}  # by row; its first run decides
    cells: dict[tuple[str, str], _RunsByPlace] = {}  # by row and design
    for scenario, design, plan, summary in sorted(cell_runs, key=lambda run: (run.scenario.row, run.plan.place)):
        plans_by_row.setdefault(scenario.name, []).append(plan)
        is_calm.setdefault(scenario.name, scenario.is_calm)
        runs_by_place = cells.setdefault((scenario.name, design), {})
        runs_by_place.setdefault(scenario.place, []).append(Run(plan, summary))
    why_not = {(lacking.name, run.design): lacking.why for run in cell_runs for lacking in run.scenario.left_out}
    titles = _distinct_titles(plans_by_row)

    def row(name: str, calm_runs: _RunsByDesign) -> Scenario:
        outcomes = []
        for design in baselines:
            if (name, design) in cells:
                outcomes.append(_outcome(cells[name, design], calm_runs.get(design, ())))
            else:
                outcomes.append(Outcome(why_not=why_not.get((name, design), "this design has no run of that scenario")))
        return Scenario(name, titles[name], tuple(outcomes))

    calm_name = next((name for name in is_calm if is_calm[name]), "")
    calm_runs = {}
    for design, of_design in baselines.items():
        in_calm_row = cells.get((calm_name, design), {}).get("", [])  # a calm scenario has no places
        calm_runs[design] = [*in_calm_row, *of_design]
    calm_row = row(calm_name, {}) if calm_name in plans_by_row else None  # it is compared with nothing
    return calm_row, tuple(row(name, calm_runs) for name in plans_by_row if name != calm_name)


def _distinct_titles(plans_by_scenario: Mapping[str, Sequence[Plan]]) -> dict[str, str]:
    """The title of each scenario's row. A title that several rows have gets the number of its row."""
    titles = {name: row_title(plans) for name, plans in plans_by_scenario.items()}
    counts = Counter(titles.values())
    for number, name in enumerate(plans_by_scenario, 1):
        if counts[titles[name]] > 1:
            titles[name] += f" ({number})"
    return titles


def _outcome(runs_by_place: _RunsByPlace, calm_runs: Sequence[Run]) -> Outcome:
    """The cell of one design under one scenario. Only complete calm runs with the scenario's setup are compared."""
    setups = {setup_of(plan) for runs in runs_by_place.values() for plan, _ in runs}
    calm_by_seed = {}
    for plan, summary in calm_runs:
        if summary.state == "complete" and setup_of(plan) in setups:
            calm_by_seed[plan.seed] = Run(plan, summary)
    return Outcome(tuple(_place(name, runs, calm_by_seed) for name, runs in runs_by_place.items()))


def _place(name: str, runs: Sequence[Run], calm_by_seed: Mapping[int, Run]) -> Place:
    """The downtime and the marks of one place, over its seeds."""
    cell = whole(runs)
    downtimes_ms = []
    marks_by_seed = []
    for run_cell in cell.run_cells:
        plan, _ = run_cell.run
        calm = calm_by_seed.get(plan.seed)
        downtimes_ms.append(_downtime_ms(run_cell.run, calm))
        marks_by_seed.append(_marks(run_cell, calm))
    are_bounds = ["not_recovered" in marks for marks in marks_by_seed]

    def interest(index: int) -> tuple[bool, ...]:
        """A run with a graver mark is of more interest; among equals, the typical one is."""
        has_grave_marks = [mark in marks_by_seed[index] for mark in GRAVE]
        return (*has_grave_marks, cell.run_cells[index] is cell.typical)

    return Place(
        name=name,
        downtime_ms=over_seeds(downtimes_ms, are_bounds),
        marks=_marks_of_place(marks_by_seed),
        runs=tuple(runs),
        shown=runs[max(range(len(runs)), key=interest)],
        design_cell=cell,
    )


def _marks_of_place(marks_by_seed: Sequence[set[Mark]]) -> tuple[Mark, ...]:
    """A mark counts if any seed has it, except that `slower` needs half of them."""
    counts = Counter(mark for marks in marks_by_seed for mark in marks)
    if counts["slower"] < len(marks_by_seed) / 2:
        del counts["slower"]
    return tuple(mark for mark in MARKS if counts[mark])


def _downtime_ms(run: Run, calm: Run | None) -> float | None:
    """The downtime that the faults added for the users who suffered most.

    None if the run ended early or had no users. Also None in place of a 0 that would prove nothing: if the faults hit
    nothing, or if all users are down without them too.
    """
    plan, summary = run
    if summary.state != "complete":
        return None
    downtimes = list(_downtimes_by_users(run, calm))
    if not downtimes:
        return None
    added_ms = max(max(0.0, downtime_ms - usual_ms) for downtime_ms, usual_ms in downtimes)
    effects = summary.effects
    has_hit_nothing = plan.chaos and effects and effects.injected <= effects.missed
    if has_hit_nothing and not added_ms:
        return None
    measured_ms = _measured_ns(plan) / 1e6
    is_down_without_faults = calm and not any(is_longer(measured_ms, usual_ms) for _, usual_ms in downtimes)
    if is_down_without_faults and not is_longer(added_ms, 0):  # the table calls such times alike
        return None
    return added_ms


def _downtimes_by_users(run: Run, calm: Run | None) -> Iterator[tuple[float, float]]:
    """For each group of users, in ms: its downtime, and its downtime in the calm run, scaled to this run's length."""
    usual_ms = _downtimes_ms(calm.summary) if calm else {}
    scale = _measured_ns(run.plan) / _measured_ns(calm.plan) if calm else 0.0
    for group, downtime_ms in _downtimes_ms(run.summary).items():
        yield downtime_ms, usual_ms.get(group, 0.0) * scale


def _downtimes_ms(summary: Summary) -> dict[UserGroup, float]:
    pools = summary.users.pools if summary.users else ()
    return {group: pool.downtime_ms for pool in pools for group in pool.groups}


def _measured_ns(plan: Plan) -> int:
    return max(1, plan.duration_ns - plan.warm_up_ns)


def _marks(run_cell: RunCell, calm: Run | None) -> set[Mark]:
    """What went wrong in one run, apart from its downtime.

    `seed.harms` are those that the faults added. The *usual* harms are those that also occur without faults:
    - `lost_writes` includes them. A loss is called usual if the calm run has a like one, but this run still had it.
    - `not_recovered` includes them only if there is no calm run, since the downtime then includes them too.
    - `stale_reads` and `slower` never do, since they mean staler or slower than without faults.
    """
    plan, summary = run_cell.run
    if summary.state != "complete":
        return {"unknown"}
    verdicts = {verdict.valid for verdict in summary.verdicts.values()}
    with_usual = run_cell._replace(harms=run_cell.harms + run_cell.impact.usual_harms)
    marks: set[Mark] = set()
    if any(not harm.lacking for harm in with_usual.of_kinds("lost")):
        marks.add("lost_writes")
    if False in verdicts:
        marks.add("failed_check")
    if not summary.ok:
        marks.add("not_ok")
    request_harms = (run_cell if calm else with_usual).of_kinds("failed", "slow")
    if any(harm.lasts_to_end and _is_downtime(harm) for harm in request_harms):
        marks.add("not_recovered")
    if "unknown" in verdicts or summary.too_small or summary.was_late:
        marks.add("unknown")
    if calm or plan.chaos:  # otherwise there is nothing that the run could be staler or slower than
        if run_cell.of_kinds("stale"):
            marks.add("stale_reads")
        faults_ms = _faults_ms(run_cell.run)
        if any((harm.length_ms or 0) > faults_ms / 2 for harm in run_cell.of_kinds("slow")):
            marks.add("slower")
    return marks


def _is_downtime(harm: Harm) -> bool:
    """Whether requests failed, or were so much slower than usual that they count as not served."""
    added_wait_ms = (harm.wait_ms or 0) - (harm.usual_wait_ms or 0)
    return harm.kind == "failed" or added_wait_ms > LATE_MARGIN_NS / 1e6


def _faults_ms(run: Run) -> float:
    """The time in which any of the faults that a summary lists was active. Without any, the measured time."""
    plan, summary = run
    if not summary.effects or not summary.effects.faults:
        return _measured_ns(plan) / 1e6
    active_ns = 0
    counted_until_ns = 0  # faults may overlap, and such a time counts once
    for fault in summary.effects.faults:
        begin_ns = max(counted_until_ns, fault.injected_ns)
        end_ns = max(counted_until_ns, fault.healed_ns or plan.duration_ns)
        active_ns += end_ns - begin_ns
        counted_until_ns = end_ns
    return active_ns / 1e6


def _left_out(any_scenario_by_design: Mapping[str, ScenarioPlan], *, shown: Collection[str] = ()) -> Iterator[str]:
    """A text for each reason why scenarios did not run: `TITLE, TITLE for DESIGN (REASON)`.

    Args:
        any_scenario_by_design: any one will do, since each lists all the scenarios that its design lacks.
        shown: the names of scenarios that need no text.
    """
    designs_lacking: dict[tuple[str, str], list[str]] = {}  # by title and reason
    for design, scenario in any_scenario_by_design.items():
        for lacking in scenario.left_out:
            if lacking.name not in shown:
                designs_lacking.setdefault((lacking.title, lacking.why), []).append(design)
    titles_by_ending: dict[str, list[str]] = {}
    for (title, why), designs in designs_lacking.items():
        for_designs = f" for {', '.join(designs)}" if len(designs) < len(any_scenario_by_design) else ""
        titles_by_ending.setdefault(f"{for_designs} ({why})", []).append(title)
    for ending, titles in titles_by_ending.items():
        yield ", ".join(titles) + ending
