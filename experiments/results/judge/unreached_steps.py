"""Says why a step had fewer turns than were due."""

from collections.abc import Mapping

from splitbrain.cluster.journal import FaultSkipped, RunStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.results.judge.expanded_steps import ExpandedStep
from splitbrain.experiments.results.judge.failed_starts import Stuck, failed_start, why_stuck
from splitbrain.experiments.results.judge.shortfalls import Shortfall, longer_run, of_skip
from splitbrain.experiments.text.plurals import counted

NO_TURN = ("chance", "unseen")  # the causes of skips which say that a step's turn did not come
MORE_TURNS = "write a shorter between, or allow_empty: true"
WHOLE_SCHEDULE = ""  # the key of the skip which says that no step began, for want of a steady state


def missed_turns(recording: Recording) -> dict[str, FaultSkipped]:
    """By key, the first skip which says that a turn did not come."""
    missed: dict[str, FaultSkipped] = {}
    for skip in recording.skipped:
        if skip.cause in NO_TURN:
            missed.setdefault(skip.key, skip)
    return missed


def why_unreached(
    expanded: ExpandedStep,
    plan: Plan,
    recording: Recording,
    *,
    missed: Mapping[str, FaultSkipped],
    awaited: Stuck,
    is_undrawn: bool,
) -> Shortfall:
    """The first reason that applies. Each comes before those whose words or remedy would mislead in its case.

    Args:
        missed: the run's `missed_turns`.
        awaited: the stuck servers for which this step has waited.
        is_undrawn: whether chance has passed it over.
    """
    at_ns = expanded.step.at_ns if expanded.repeats == 1 else None
    # A run that did not begin explains all else, even a condition that was never seen.
    if why := failed_start(recording):
        return Shortfall("never reached", at_ns, why)
    # The controller recorded these reasons, whereas those below are inferred. A block holds up all that is inside it.
    for key in (WHOLE_SCHEDULE, *expanded.keys):
        if key in missed:
            return of_skip(missed[key])
    # After a stop, nothing shows whether the turn would have come.
    if any(of_kinds(recording.events, RunStopped)):
        return Shortfall("never reached", at_ns, "the run was stopped before its turn")
    # The reasons below suppose that the turn was sure to come.
    if is_undrawn or expanded.is_at_random_times:
        remedy = MORE_TURNS if expanded.top.between_ns else ""
        return Shortfall("never reached", at_ns, "it was not drawn before the run ended", remedy)
    # Neither remedy below brings a server back. A step that is set after the end needs a longer run in any case.
    if awaited and (expanded.top.at_ns or 0) < plan.duration_ns:
        return Shortfall("never reached", at_ns, why_stuck(recording, awaited))
    # A longer run need not make a condition come true again.
    if expanded.top.when and (rounds := expanded.top.count or 1) > 1:
        why = f"the run ended before {counted(rounds, 'round')} of when: {expanded.top.when}"
        return Shortfall("never reached", None, why, "write a lower count, or allow_empty: true")
    was_interrupted = recording.end_ns < plan.duration_ns
    remedy = "" if was_interrupted else longer_run(plan)
    return Shortfall("never reached", at_ns, "the run ended before its turn", remedy)
