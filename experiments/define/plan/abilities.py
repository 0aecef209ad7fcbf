"""What can be done with a plan, by the record of its kind of system (`cluster/system_kinds.py`)."""

from splitbrain.actors.systems import SYSTEMS
from splitbrain.cluster.system_kinds import EMULATED, Ability, SystemKind, system_kind
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.text.bad_request import BadRequest


def kind_of(plan: Plan) -> SystemKind:
    """The kind of a plan's systems. It loads no user's class, and the plan need not be valid."""
    if plan.system.name not in SYSTEMS:
        return EMULATED
    return system_kind(SYSTEMS[plan.system.name], plan.system.settings.get("clock"))


def require(plan: Plan, ability: Ability, what: str, remedy: str = "use `splitbrain run`") -> None:
    """Raise BadRequest unless a plan's systems have an ability. `what` names the command or function that needs it."""
    if (reason := kind_of(plan).why_not(ability, what, plan.title)) is not None:
        raise BadRequest(f"{reason}; {remedy}")
