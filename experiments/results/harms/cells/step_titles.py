"""The titles of the rows of steps: `n1 crashed`, `kill leader`, `load 200/s to 5/s`.

A `Match` is one row of a table: for each run, by its index, the row of that run's own table that stands in it.
*Written* is what the file says of a step, such as `kill leader`. What it *did* may differ by run: `n2 killed`.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import TypeVar

from splitbrain.chaos.schedule import Step
from splitbrain.chaos.user_fault import built_in_wording
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import WorkloadPlan
from splitbrain.experiments.results.harms.cells.matching import Match, RunRow
from splitbrain.experiments.results.harms.cells.words import MOST_NAMED, some, spaced
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import LOAD_CHANGE, NO_ROW, InjectedStep
from splitbrain.experiments.results.store.timeline import FaultSteps

Value = TypeVar("Value")


def titles_of(matches: Sequence[Match]) -> list[str]:
    """A title for each row. Equal ones get their time, `n1 killed at 5 s`, or else a number, `n1 killed #2`."""
    titles = list(map(row_title, matches))
    seen: Counter[str] = Counter()
    distinct = []
    for title, match in zip(titles, matches, strict=True):
        seen[title] += 1
        begin_s = _if_all_same(row.begin_s for row in match.values() if row.number != NO_ROW)
        timed_title = None if begin_s is None else f"{title} at {begin_s:,g} s"
        if titles.count(title) == 1:
            distinct.append(title)
        elif timed_title and timed_title not in distinct:
            distinct.append(timed_title)
        else:
            distinct.append(f"{title} #{seen[title]}")
    return distinct


def row_title(match: Match) -> str:
    """`n1 crashed and n2 paused`; if the runs have different steps, `n1 crashed or n1 paused`."""
    by_names: dict[tuple[str, ...], list[RunRow]] = {}
    for row in match.values():
        by_names.setdefault(row.names, []).append(row)
    return _listed_once([_title_of_same_steps(rows) for rows in by_names.values()], "or")


def _listed_once(titles: Sequence[str], joint: str = "and") -> str:
    return some(list(dict.fromkeys(titles)), joint)


def _title_of_same_steps(rows: Sequence[RunRow]) -> str:
    """The title for the rows of several runs whose steps have the same names."""
    # A row may have several steps of one name. The first of each run belong together, and so do the second.
    by_step: dict[tuple[str, int], list[tuple[RunRow, InjectedStep]]] = {}
    for row in rows:
        seen: Counter[str] = Counter()
        for step in row.row.steps:
            seen[step.name] += 1
            by_step.setdefault((step.name, seen[step.name]), []).append((row, step))
    return _listed_once([_step_title(name, in_runs) for (name, _), in_runs in by_step.items()])


def _step_title(name: str, in_runs: Sequence[tuple[RunRow, InjectedStep]]) -> str:
    """The title of one step. If the file names the step, that name comes first: `reboot: n1 killed`.

    it did the same one or two things in all runs  what it did: `n1 killed`
    or else, all runs have the same fault          as written: `kill leader`
    or else                                        only its name
    """
    if name == LOAD_CHANGE:
        return _load_title([row.run.plan for row, _ in in_runs])
    written = [row.planned.get(step.key) for row, step in in_runs]
    is_named = any(step and step.label for step in written)
    bars_by_run = [_bars(row.run, step) for row, step in in_runs]
    same_titles = _if_all_same(tuple(dict.fromkeys(bar.title for bar in bars)) for bars in bars_by_run)
    if same_titles and len(same_titles) < MOST_NAMED:
        title = ", then ".join(same_titles)
        return f"{name}: {title}" if is_named and name not in title else title
    written_title = _written_title(written, [bar for bars in bars_by_run for bar in bars])
    if written_title is None:
        return name.replace("_", " ")
    is_named_like_fault = all(step and step.fault == name for step in written)
    return f"{name}: {written_title}" if is_named and not is_named_like_fault else written_title


def _written_title(steps: Sequence[Step | None], bars: Sequence[FaultSteps]) -> str | None:
    """The fault of a step with its written targets: `kill leader`. None if the runs have different faults.

    If the file names no target, it lists the titles of `bars`, which say what the step did in any run.
    """
    fault = _if_all_same(step.fault if step else None for step in steps)
    if not fault:
        return None
    _, _, fault_name = fault.rpartition(":")  # a user's own fault has its module before the colon
    kind = fault_name.replace("_", " ")
    targets = [_written_target(step) for step in steps]
    if not all(targets):
        return _listed_once([bar.title for bar in bars], "or") or kind
    target = _listed_once(targets, "or")
    if title := _if_all_same(bar.title_of_target or "" for bar in bars):
        return title.replace("{nodes}", target)
    return spaced(built_in_wording(fault).verb or f"{kind} at", target)


def _if_all_same(values: Iterable[Value]) -> Value | None:
    """The value that all runs have; None if they differ."""
    distinct = set(values)
    return distinct.pop() if len(distinct) == 1 else None


def _bars(run: Run, step: InjectedStep) -> list[FaultSteps]:
    """The injections of a step in its run's timeline. The title of each says what it did: `n1 crashed`."""
    _, summary = run
    if summary.effects is None or summary.effects.timeline is None:
        return []
    return [bar for bar in summary.effects.timeline.faults if (bar.label or bar.name) in step.labels]


def _written_target(step: Step | None) -> str:
    """Whom a step hits, as the file has it: `leader`, `n1 and n2`, `the servers hit by reboot`."""
    if step is None or not isinstance(step.settings, dict):
        return ""
    target = step.settings.get(built_in_wording(step.fault or "").target_key)
    if not target:
        return ""
    text = some(list(map(str, target))) if isinstance(target, list | tuple) else str(target)
    if text == "random":
        return "a random server"
    return f"the servers {text}" if text.startswith("hit by ") else text


def _load_title(plans: Sequence[Plan]) -> str:
    """The rates of the phases that began, if they are few and the same in all runs: `load 200/s to 5/s`."""
    changing_rates = []
    for plan in plans:
        for workload in plan.workloads:
            phase_rates = _phase_rates(workload, plan)
            if len(phase_rates) > 1:
                changing_rates.append(phase_rates)
    rates = _if_all_same(changing_rates)
    if rates and len(rates) <= MOST_NAMED:
        return "load " + " to ".join(f"{rate:,g}/s" for rate in rates)
    return "later workload phases"


def _phase_rates(workload: WorkloadPlan, plan: Plan) -> tuple[float, ...]:
    """The rates of the phases that reach into the measured time."""
    at_start = [ops_s for from_ns, ops_s in workload.phase_rates if from_ns <= plan.warm_up_ns]
    later = [ops_s for from_ns, ops_s in workload.phase_rates if plan.warm_up_ns < from_ns < plan.duration_ns]
    return (*at_start[-1:], *later)
