"""Tells whether a failing order depends on the declaration `safe_with_any_timing`."""

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import allows_any_timer
from splitbrain.experiments.run.trial import try_plan

NEEDS_DECLARATION = (
    "This interleaving needs safe_with_any_timing: it passes if each node fires its overdue timers first. If the "
    "system relies on that, as a lease does, remove the declaration."
)


def timing_note(plan: Plan, violation: str) -> str:
    """A note if the plan shows its violation only because any timer may fire, else an empty text. It may run it."""
    if plan.order is None or not allows_any_timer(plan):
        return ""
    by_deadlines = try_plan(replace(plan, safe_with_any_timing=False))
    return "" if violation in by_deadlines.violated else NEEDS_DECLARATION
