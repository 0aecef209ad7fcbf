"""Whether a plan gives the same run each time. Its fabric and all its systems must declare that."""

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.system_kinds import EMULATED
from splitbrain.cluster.user_class import short_name
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.actors import system_in_plan, system_path
from splitbrain.experiments.define.plan.plan import Plan


def is_repeatable(plan: Plan) -> bool:
    """Whether running a plan again gives the same run. A stored plan loads no user's class.

    That is never known of programs in advance; `splitbrain.experiments.run.trial.why_not_repeated` tests it.
    """
    return known_to_repeat(plan) is True


def known_to_repeat(plan: Plan) -> bool | None:
    """As `is_repeatable`, but None if that depends only on the plan's program."""
    if FABRIC_TABLE[plan.fabric].is_repeatable and why_not_repeatable(plan) is None:
        return None if kind_of(plan).may_diverge else True
    return False


def why_not_repeatable(plan: Plan) -> str | None:
    """A clause such as "Store is not repeatable", if the plan's runs differ even on the simulator; else None."""
    if not kind_of(plan).can("repeat"):
        return f"its {plan.system.name} runs in real time"
    systems = (part.system for part in plan.parts if not system_in_plan(plan, part.system).is_repeatable)
    return next((f"{short_name(system_path(system))} is not repeatable" for system in systems), None)


def why_no_changes(plan: Plan) -> str | None:
    """A clause, if `splitbrain why` can't try other settings for a plan; else None."""
    return (
        why_not_repeatable(plan) if kind_of(plan) is EMULATED else "programs and real servers declare no alternatives"
    )
