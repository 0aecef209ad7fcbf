"""Splits a plan's point into its design, which the user chooses, and its scenario, which happens to the design."""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.chaos.schedule import every_step
from splitbrain.experiments.define.plan.plan import Plan, matrix_label
from splitbrain.experiments.define.scenario import LINKS_CUT, MAX_PLACES, OWN, UNTITLED, ScenarioPlan, is_under_chaos
from splitbrain.experiments.text.plurals import rough_time

CHAOS = "chaos"
MOST_KINDS = 3  # of faults in a title; more are counted
LONG_TABLE = 100  # runs from which a table gets an estimate
FEW_PLACES = 4  # the limit that the estimate suggests
RETITLED = {  # the name of a standard scenario and a title that stored plans may have -> its title
    ("crash-loop", "crash loop"): "all servers crash-loop",
    ("one-way-cut", "one-way cut"): "outbound traffic dropped",
    ("link-cut", "one link cut"): LINKS_CUT,
    ("deaf-server", "server hears nothing"): "inbound traffic dropped",
}


def scenario_of(plan: Plan) -> ScenarioPlan | None:
    """A run's scenario, if it has one. Beside variants, each value of a matrix over `chaos` is one."""
    if plan.scenario:
        return plan.scenario
    if plan.variant is None or CHAOS not in plan.matrix:
        return None
    from splitbrain.experiments.define.spec.scenarios.names import scenario_for  # lazy: few files have such a matrix

    return scenario_for(plan.matrix[CHAOS])


def row_title(plans: Sequence[Plan]) -> str:
    """The title that holds for all these runs of one scenario."""
    labels = [(scenario.name, scenario.title) for scenario in map(scenario_of, plans) if scenario]
    if set(labels) == {(OWN, UNTITLED)}:
        return _schedule_title(plans)
    titles = [RETITLED.get(label, label[1]) for label in labels]
    shortest = min(titles, key=len)  # what a longer one adds, such as `, not resent`, describes only some designs
    return shortest if all(f"{title},".startswith(f"{shortest},") for title in titles) else labels[0][0]


def _schedule_title(plans: Sequence[Plan]) -> str:
    """The kinds of faults: `partition + crash`, or `crash or pause` if the runs differ in them."""
    schedules = dict.fromkeys(
        tuple(dict.fromkeys(step.name.replace("_", " ") for step in every_step(plan.chaos) if step.fault))
        for plan in plans
    )
    kinds = dict.fromkeys(kind for schedule in schedules for kind in schedule or ("no fault",))
    if len(kinds) > MOST_KINDS:
        return f"{len(kinds)} kinds of faults"
    is_drawn = any(step.one_of for plan in plans for step in every_step(plan.chaos))
    return (" or " if is_drawn or len(set(map(frozenset, schedules))) > 1 else " + ").join(kinds)


def is_baseline(plan: Plan) -> bool:
    """Whether a run is in no row of its table, and only serves to measure others."""
    return bool(plan.scenario and plan.scenario.is_baseline)


def setup_of(plan: Plan) -> str:
    """What a run's scenario changes in its design; empty if nothing."""
    return plan.scenario.setup if plan.scenario else ""


def design_point(plan: Plan) -> dict[str, Any]:
    """A plan's point in the matrix, without its scenario."""
    scenario = scenario_of(plan)
    apart = () if scenario is None else (CHAOS, *scenario.point)
    return {path: value for path, value in plan.matrix.items() if path not in apart}


def design_of(plan: Plan) -> str:
    """A short label for a plan's design: its variant and `design_point`, or else the experiment's name."""
    return " ".join(filter(None, (plan.variant, matrix_label(design_point(plan))))) or plan.experiment


def has_designs(plans: Iterable[Plan]) -> bool:
    """Whether there are several designs to compare."""
    return len(set(map(design_of, plans))) > 1


def has_fault_variants(plans: Sequence[Plan]) -> bool:
    """Whether these are several variants that differ only in their faults, beside a matrix of several designs."""
    if any(plan.scenario or plan.variant is None or any(map(is_under_chaos, plan.matrix)) for plan in plans):
        return False
    settings = [
        {path: value for path, value in plan.params.items() if not (path in plan.matrix or is_under_chaos(path))}
        for plan in plans
    ]
    return (
        len({plan.variant for plan in plans}) > 1
        and any(plan.matrix != plans[0].matrix for plan in plans)
        and any(plan.chaos != plans[0].chaos for plan in plans)
        and all(own == settings[0] for own in settings)
    )


def table_estimate(plans: Sequence[Plan]) -> str:
    """The size of a long table, and how to shrink it if it has many places; empty for any other plans."""
    cells = Counter((design_of(plan), plan.scenario.name, plan.seed) for plan in plans if plan.scenario)
    if cells.total() < LONG_TABLE:
        return ""
    size = f"the {len(plans):,} runs emulate {rough_time(sum(plan.duration_ns for plan in plans) / 1e9)} in all"
    if (limit := min(FEW_PLACES, max(cells.values()) // 2)) < 2:
        return size
    fewer = sum(min(count, limit) for count in cells.values())
    return (
        f"{size}; --set scenarios.{MAX_PLACES}={limit} tries each failure at {limit} targets, in about {fewer:,} runs"
    )
