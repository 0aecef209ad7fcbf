"""Makes the table from the summaries of runs. A downtime is that of a run's table of users."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import TypeAlias

from splitbrain.actors.routing import LATE_MARGIN_NS
from splitbrain.experiments.harms.result import whole
from splitbrain.experiments.harms.runs import against_calm
from splitbrain.experiments.harms.seed import Seed
from splitbrain.experiments.over_seeds import over_seeds
from splitbrain.experiments.overview.results import Run
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.scenarios import design_of, is_baseline, row_title, scenario_of, setup_of
from splitbrain.experiments.scenario import ScenarioPlan
from splitbrain.experiments.store import Summary
from splitbrain.experiments.store.timeline import PoolSteps, UserGroup, UserTimeline
from splitbrain.experiments.survival.names import design_names, short_places
from splitbrain.experiments.survival.table import (
    GRAVE,
    MARKS,
    Mark,
    Outcome,
    Place,
    Scenario,
    Survival,
    is_longer,
)

_Places: TypeAlias = dict[str, list[Run]]
_Designs: TypeAlias = Mapping[str, Sequence[Run]]


def survival_of(runs: Iterable[Run]) -> Survival | None:
    """The table of one experiment's runs; None unless they ran under several scenarios, or at several places."""
    runs = sorted(runs, key=lambda run: run[0].place)
    scenarios = [scenario_of(plan) for plan, _ in runs]
    if not all(scenarios) or len({one.selector for one in scenarios if one and not one.is_baseline}) < 2:
        return None
    designs: dict[str, list[Run]] = {}
    names = design_names([plan for plan, _ in runs])
    for plan, summary in runs:
        designs.setdefault(names[design_of(plan)], []).append((plan, summary))
    is_mixed = any(len({(plan.experiment, plan.fabric) for plan, _ in own}) > 1 for own in designs.values())
    return None if is_mixed else table_of(designs)


def table_of(designs: _Designs) -> Survival:
    """The table with these columns."""
    designs = {design: against_calm(runs) for design, runs in designs.items()}
    baselines = {design: tuple(run for run in runs if is_baseline(run[0])) for design, runs in designs.items()}
    designs = {design: [run for run in runs if not is_baseline(run[0])] for design, runs in designs.items()}
    found = [(one, design, run) for design, runs in designs.items() for run in runs if (one := scenario_of(run[0]))]
    scenarios: dict[str, ScenarioPlan] = {}
    plans: dict[str, list[Plan]] = {}
    cells: dict[tuple[str, str], _Places] = {}
    for scenario, design, run in sorted(found, key=lambda each: (each[0].row, each[2][0].place)):
        scenarios.setdefault(scenario.name, scenario)
        plans.setdefault(scenario.name, []).append(run[0])
        cells.setdefault((scenario.name, design), {}).setdefault(scenario.place, []).append(run)
    calm = next((name for name, scenario in scenarios.items() if scenario.is_calm), "")
    calm_runs = {design: [*cells.get((calm, design), {}).get("", []), *baselines[design]] for design in designs}
    titles = {name: row_title(plans[name]) for name in scenarios}
    counts = Counter(titles.values())
    reasons = {(left.name, design): left.why for scenario, design, _ in found for left in scenario.left_out}
    rows = {
        name: Scenario(
            name,
            title if counts[title] == 1 else f"{title} ({number})",
            tuple(
                _outcome(cells[name, design], () if name == calm else calm_runs[design])
                if (name, design) in cells
                else Outcome(why_not=reasons.get((name, design), "this design has no run of that scenario"))
                for design in designs
            ),
        )
        for number, (name, title) in enumerate(titles.items(), 1)
    }
    any_scenario = {design: scenario for scenario, design, _ in found}
    return Survival(
        designs=tuple(designs),
        calm=rows.pop(calm, None),
        failures=tuple(rows.values()),
        left_out=tuple(_left_out(any_scenario)),
        without_row=tuple(_left_out(any_scenario, shown=rows)),
        baselines=tuple(baselines.values()),
        short_places=short_places({one.place for one, _, _ in found}, [run[0] for _, _, run in found]),
    )


def _outcome(places: _Places, calm: Sequence[Run]) -> Outcome:
    setups = {setup_of(plan) for runs in places.values() for plan, _ in runs}
    by_seed = {run[0].seed: run for run in calm if run[1].state == "complete" and setup_of(run[0]) in setups}
    return Outcome(tuple(_place(name, runs, by_seed) for name, runs in places.items()))


def _place(name: str, runs: Sequence[Run], calm: Mapping[int, Run]) -> Place:
    """A mark counts if any seed has it, except that `slower` needs half of them."""
    result = whole(runs)
    times_ms = [_downtime_ms(run, calm.get(run[0].seed)) for run in runs]
    marks = [_marks(seed, calm.get(seed.run[0].seed)) for seed in result.seeds]
    downtime = over_seeds(times_ms, ("not_recovered" in each for each in marks))
    counts = Counter(mark for each in marks for mark in each)
    kept = tuple(mark for mark in MARKS if counts[mark] >= (len(runs) / 2 if mark == "slower" else 1))

    def interest(index: int) -> tuple[bool, ...]:
        return (*(mark in marks[index] for mark in GRAVE), result.seeds[index] is result.typical)

    return Place(name, downtime, kept, tuple(runs), runs[max(range(len(runs)), key=interest)], result)


def _downtime_ms(run: Run, calm: Run | None) -> float | None:
    """That of the users who suffer most.

    None if the run ended early or had no users, and in place of a 0 that shows nothing: its faults hit nothing, or all
    users are down without them too.
    """
    plan, summary = run
    pools = list(_beside(run, calm))
    time_ms = max((max(0.0, pool.downtime_ms - usual_ms) for pool, usual_ms in pools), default=None)
    is_always_down = calm and not any(is_longer(_measured_ns(plan) / 1e6, usual_ms) for _, usual_ms in pools)
    has_missed = plan.chaos and summary.effects and summary.effects.injected <= summary.effects.missed
    shows_nothing = (has_missed and not time_ms) or (is_always_down and not is_longer(time_ms or 0, 0))
    return None if summary.state != "complete" or shows_nothing else time_ms


def _beside(run: Run, calm: Run | None) -> Iterator[tuple[PoolSteps, float]]:
    """For each group of users: its pool, and its downtime without faults in as long a time."""
    usual_ms: dict[UserGroup, float] = {}
    if calm:
        scale = _measured_ns(run[0]) / _measured_ns(calm[0])
        usual_ms = {group: pool.downtime_ms * scale for pool in _users(calm[1]).pools for group in pool.groups}
    return ((pool, usual_ms.get(group, 0.0)) for pool in _users(run[1]).pools for group in pool.groups)


def _measured_ns(plan: Plan) -> int:
    return max(1, plan.duration_ns - plan.warm_up_ns)


def _users(summary: Summary) -> UserTimeline:
    return summary.users or UserTimeline()


def _marks(seed: Seed, calm: Run | None) -> set[Mark]:
    plan, summary = seed.run
    if summary.state != "complete":
        return {"unknown"}
    verdicts = {verdict.valid for verdict in summary.verdicts.values()}
    with_usual, faults_ms = seed._replace(harms=seed.harms + seed.impact.usual_harms), _faults_ms(seed.run)
    unserved = (
        harm
        for harm in (seed if calm else with_usual).of_kinds("failed", "slow")
        if harm.kind == "failed" or (harm.wait_ms or 0) - (harm.usual_wait_ms or 0) > LATE_MARGIN_NS / 1e6
    )
    found: dict[Mark, object] = {
        "lost_writes": any(not harm.lacking for harm in with_usual.of_kinds("lost")),
        "failed_check": False in verdicts,
        "not_ok": not summary.ok,
        "not_recovered": any(harm.lasts_to_end for harm in unserved),
        "unknown": "unknown" in verdicts or summary.too_small or summary.was_late,
        "stale_reads": (calm or plan.chaos) and seed.of_kinds("stale"),
        "slower": (calm or plan.chaos) and any(2 * (one.length_ms or 0) > faults_ms for one in seed.of_kinds("slow")),
    }
    return {mark for mark, is_found in found.items() if is_found}


def _faults_ms(run: Run) -> float:
    """The time in which any of the faults that a summary lists was active. Without any, the measured time."""
    plan, summary = run
    active_ns = until_ns = 0
    for fault in (faults := summary.effects.faults if summary.effects else ()):
        begin_ns, until_ns = max(until_ns, fault.injected_ns), max(until_ns, fault.healed_ns or plan.duration_ns)
        active_ns += until_ns - begin_ns
    return (active_ns if faults else _measured_ns(plan)) / 1e6


def _left_out(designs: Mapping[str, ScenarioPlan], *, shown: Collection[str] = ()) -> Iterator[str]:
    """A text for each reason, given any scenario of each design. The scenarios `shown` get none."""
    lacking: dict[tuple[str, str], list[str]] = {}
    for design, scenario in designs.items():
        for one in scenario.left_out:
            if one.name not in shown:
                lacking.setdefault((one.title, one.why), []).append(design)
    titles: dict[str, list[str]] = {}
    for (title, why), names in lacking.items():
        whose = f" for {', '.join(names)}" * (len(names) < len(designs))
        titles.setdefault(f"{whose} ({why})", []).append(title)
    return (", ".join(own) + reason for reason, own in titles.items())
