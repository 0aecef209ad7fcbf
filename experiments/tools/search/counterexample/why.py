"""Finds the cause of a result: reruns the same seed without each fault in turn, and reports the differences.

A block of the schedule is left out as a whole, and then each of its members by itself.

Each step of a schedule has its own random stream, so removing a step changes only its own consequences.
"""

import tempfile
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import msgspec

from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.unanswered import longest_outage_of_run
from splitbrain.experiments.results.harms.words import length_text
from splitbrain.experiments.results.overview.formatting import format_metric
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.readings import DOWNTIME, OUTAGE, metric_text
from splitbrain.experiments.results.overview.results import named_metrics
from splitbrain.experiments.results.store.summary import Summary
from splitbrain.experiments.run.execute import execute

REPORTED_METRICS = {  # metric -> (sign of worse, smallest difference to report, smallest factor to report)
    "availability": (-1, 0.005, 1.0),
    "downtime_ms": (1, 50.0, 1.2),
    "longest_outage_ms": (1, 50.0, 1.2),
    "recovery_max_ms": (1, 50.0, 1.2),
    "latency_p99_ms": (1, 1.0, 1.2),
    "elections": (1, 1.0, 1.0),
}


class Removed(msgspec.Struct, frozen=True, kw_only=True):
    """The difference that removing one fault makes."""

    step: str  # its label, or its fault and its position in the schedule
    fault: str
    caused: list[str]  # in words; empty if nothing changes
    violations: list[str]  # the checks and expectations that fail with it and not without it
    metrics: dict[str, dict[str, float | None]]  # name -> with it, without it


class Why(msgspec.Struct, frozen=True, kw_only=True):
    """The effects of each fault."""

    failed: list[str]  # the checks and expectations that the run failed
    faults: list[Removed]
    without_any: list[str]  # those that fail without any fault at all
    unexplained: list[str]  # failures that remain without any single fault, but not without all faults


def why(plan: Plan, watch: Callable[[str], None]) -> Why:
    """Run a plan on the simulator: as it is, without each step of its schedule, and without all.

    Raises: KeyboardInterrupt; an interrupted run can't be compared with the others.
    """
    plan = msgspec.structs.replace(plan, fabric="sim")
    with tempfile.TemporaryDirectory(prefix="splitbrain-why-") as folder:

        def summary_of(chaos: tuple[Step, ...], label: str) -> Summary:
            watch(label)
            changed = msgspec.structs.replace(plan, chaos=chaos)
            summary = execute(changed, Path(folder), group="why", watch=lambda _: None).summary
            if summary.interrupted:
                raise KeyboardInterrupt
            return summary

        baseline = summary_of(plan.chaos, "with all faults")
        removed = []
        for path, step in steps_within(plan.chaos):
            name = name_of(step, *path)
            rest = without(plan.chaos, path)
            other = msgspec.structs.replace(plan, chaos=rest), summary_of(rest, f"without {name}")
            removed.append(_removed(step, name, (plan, baseline), other))
        fault_free = summary_of((), "without any fault") if len(removed) > 1 else None
    failed = failures(baseline)
    if fault_free is None and removed:
        still = [label for label in failed if label not in removed[0].violations]
    else:
        still = failures(fault_free or baseline)
    explained = {label for removal in removed for label in removal.violations}
    without_any = [label for label in failed if label in still]
    unexplained = [label for label in failed if label not in explained and label not in without_any]
    return Why(failed=failed, faults=removed, without_any=without_any, unexplained=unexplained)


def steps_within(steps: Sequence[Step], above: tuple[int, ...] = ()) -> Iterator[tuple[tuple[int, ...], Step]]:
    """Yield (path, step) for each step, a block before its members. Waits break nothing and are left out.

    A path is the index in the schedule, then in the block, and so on. A block's only member is not listed separately.
    """
    for at, step in enumerate(steps):
        members = step.children
        if step.fault is not None or members:
            yield (*above, at), step
        if len(members) > 1:
            yield from steps_within(members, (*above, at))


def without(steps: tuple[Step, ...], path: tuple[int, ...]) -> tuple[Step, ...]:
    """The steps without the one at this path. In a sequence a wait replaces it, so later steps keep their times."""
    at, below = path[0], path[1:]
    step = steps[at]
    kept: tuple[Step, ...] = ()
    if below and not step.together:
        gone = step.children[below[0]]
        if len(below) == 1 and (gone.for_ns is not None or step.one_of):  # a shorter `one_of` would draw other steps
            waited = Step(wait_ns=gone.for_ns or 0, shortest_ns=gone.shortest_ns, key=gone.key)
            members = (*step.children[: below[0]], waited, *step.children[below[0] + 1 :])
        else:
            members = without(step.children, below)
        kept = (msgspec.structs.replace(step, **{step.name: members}),)
    elif below:
        kept = (msgspec.structs.replace(step, together=without(step.together, below)),)
    return (*steps[:at], *kept, *steps[at + 1 :])


def name_of(step: Step, *path: int) -> str:
    """A step's name: its label, or else its fault and its position in the schedule, such as 2 or 2.1."""
    return step.label or f"{step.name} (step {'.'.join(str(at + 1) for at in path)})"


def failures(summary: Summary) -> list[str]:
    """The checks that found a run invalid, and the expectations that don't hold."""
    checks = [name for name, verdict in summary.verdicts.items() if verdict.valid is False]
    return checks + [line.text for line in summary.expect if line.holds is not True]


def _removed(step: Step, name: str, with_step: Run, without_step: Run) -> Removed:
    (plan, baseline), (_, rest) = with_step, without_step
    still = failures(rest)
    violations = [failure for failure in failures(baseline) if failure not in still]
    metrics = {
        metric: {"with": baseline.metrics.get(metric), "without": rest.metrics.get(metric)}
        for metric in REPORTED_METRICS
        if _worse(metric, baseline.metrics.get(metric), rest.metrics.get(metric))
    }
    caused = [f"{failure} fails with this fault and passes without it" for failure in violations]
    (with_ms, with_text), (without_ms, without_text) = _no_answers(with_step), _no_answers(without_step)
    if _worse(OUTAGE, with_ms, without_ms):
        caused.append(f"no answers: {with_text} with this fault, {without_text} without it")
    for metric in metrics:
        if metric not in (DOWNTIME, OUTAGE) or metric in named_metrics([plan]):  # JSON has them all
            caused.append(
                f"{with_margin(metric, metric, [plan])}: {metric_text(metric, [baseline.metrics], format_metric)} "
                f"with this fault, {metric_text(metric, [rest.metrics], format_metric)} without it"
            )
    return Removed(step=name, fault=step.name, caused=caused, violations=violations, metrics=metrics)


def _no_answers(run: Run) -> tuple[float, str]:
    """The longest time without answers that a run's cells state, in ms and in words."""
    if (outage := longest_outage_of_run(run)) is None:
        return 0, "0 s"
    return outage.length_ms, bounded(length_text(outage.length_ms), is_bound=outage.harm.lasts_to_end)


def _worse(name: str, value: float | None, without: float | None) -> bool:
    """Whether a metric is worse with the fault, by enough to be reported."""
    if value is None or without is None:  # such as the recovery time of a run without faults
        return False
    sign, least, factor = REPORTED_METRICS[name]
    worse, better = (value, without) if sign > 0 else (without, value)
    return worse - better >= least and worse >= factor * better
