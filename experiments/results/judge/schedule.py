"""Whether a schedule was carried out: it ran to its end, its steps were tested, and its commands were carried out."""

from collections.abc import Sequence

from splitbrain.actors.real.events import ShellStarted
from splitbrain.cluster.journal import RunStopped
from splitbrain.experiments.define.plan import Plan, Step
from splitbrain.experiments.measure.checkers.internal.commands import undone_commands
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.store.summary import CARRIED_OUT, TESTED, StepRecord, Stop

INJECTED = "faults are injected"  # the property of a violation that no record of a step explains
WHOLE = "the run lasts its duration"


def stop_of(plan: Plan, recording: Recording) -> Stop | None:
    """The condition of `stop_when` that ended a run, if any did."""
    events = of_kinds(recording.events, RunStopped) if plan.stop_when else ()
    for observed in events:
        if isinstance(event := observed.event, RunStopped) and event.condition in plan.stop_when:
            return Stop(condition=event.condition, time_ns=event.seen_ns)
    return None


def schedule_verdict(recording: Recording, plan: Plan | None = None) -> Verdict | None:
    """The verdict on a schedule that was not carried out as written, so that the run did not test what it should.

    Args:
        plan: without it, only commands are judged.

    Returns: unknown, with the first such step and the remedy; None if all steps ran or were allowed to fail.
    """
    if plan and (stop := stop_of(plan, recording)):  # this explains whatever else is missing
        return _unknown([Violation(property=WHOLE, text=f"the run was {stop.text}", time_ns=stop.time_ns)], "")
    undone = [command for command in undone_commands(recording) if not command.may_be]
    violations = [*_failed_shell_commands(recording), *(command.violation(CARRIED_OUT) for command in undone)]
    if violations:  # these say more than the records of their steps
        if plan and _has_built_in_steps(plan):  # the user can't edit those
            return _unknown(violations, "")
        time = "give it time, or, " if any(command.ignored for command in undone) else ""
        return _unknown(violations, f"{time}to allow that, write allow_empty: true")
    if plan is None or not plan.chaos:
        return None
    records = records_of(plan, recording)
    if steps := _missing_steps(plan, recording, records):
        return _unknown(list(map(_violation, steps)), steps[0].remedy)
    if plan.order is None and any(map(_is_of_mix, plan.chaos)) and not any(step.injected for step in records):
        return _unknown([Violation(property=INJECTED, text="no fault of the mix was tested")], "raise duration")
    return None


def _has_built_in_steps(plan: Plan) -> bool:
    from splitbrain.experiments.results.judge.built_in_steps import has_built_in_steps  # lazy: most schedules hold

    return has_built_in_steps(plan)


def _is_of_mix(step: Step) -> bool:
    """The key of a file's own step begins with its index or with `steps`, and that of a mix's with the mix's name."""
    first = step.key.partition(".")[0]
    return bool(first) and not first.isdecimal() and first != "steps"


def _unknown(violations: list[Violation], remedy: str) -> Verdict:
    more = f", and {len(violations) - 1} more" if len(violations) > 1 else ""
    reason = f"{violations[0].text}{more}" + (f"; {remedy}" if remedy else "")
    return Verdict(valid="unknown", checked=len(violations), reason=reason, violations=first_in_reason(violations))


def records_of(plan: Plan, recording: Recording) -> tuple[StepRecord, ...]:
    """What became of each step, as far as that decides whether it was tested."""
    # Lazy: only runs with steps need these.
    from splitbrain.experiments.measure.recording.fault_hits import hits
    from splitbrain.experiments.measure.recording.final_phase import before_final_wait
    from splitbrain.experiments.results.judge.step_records import step_records

    # Counting hits reads the whole history, and only a fault on disk calls is untested without any.
    needs_hits = any(fault.is_on_disk_calls for fault in recording.faults)
    counted = list(hits(before_final_wait(recording))) if needs_hits else []
    return step_records(plan, recording, counted)


def _missing_steps(plan: Plan, recording: Recording, records: Sequence[StepRecord]) -> list[StepRecord]:
    """The steps that the run should have tested, and did not."""
    untested = [step for step in records if step.is_untested]
    # An order replaces the steps, and a built-in scenario is tried on every design, even on one that it can't hurt.
    if untested and (plan.order is not None or _has_built_in_steps(plan)):
        without_target = {skip.fault for skip in recording.skipped if skip.error}
        return [step for step in untested if step.fault in without_target or step.outcome == "not measured"]
    return untested


def _violation(step: StepRecord) -> Violation:
    outcome = "hit nobody" if step.outcome == "hit nobody" else "was not tested"
    return Violation(property=TESTED, text=f"{step.subject} {outcome} ({step.why})", time_ns=step.at_ns)


def _failed_shell_commands(recording: Recording) -> list[Violation]:
    if not any(of_kinds(recording.events, ShellStarted)):
        return []
    from splitbrain.experiments.measure.recording.shell_runs import shell_runs  # lazy: few runs have any

    return [
        Violation(property=INJECTED, text=command.text, nodes=(command.name,), time_ns=command.time_ns)
        for command in shell_runs(recording)
        if command.is_error
    ]
