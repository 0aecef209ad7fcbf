"""Adds the checks of the user's invariants to a plan, where its fabric can check them, and takes them out again."""

from msgspec import UNSET
from msgspec.structs import replace

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.define.plan.abilities import kind_of
from splitbrain.experiments.define.plan.actors import checkers_of, class_of
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.spec.own_invariants import unlisted_invariants


def with_unlisted_checks(plan: Plan) -> Plan:
    """The plan with the unlisted checks that suit its fabric. This loads the user's classes."""
    plan = with_listed_checks_only(plan)
    if not FABRIC_TABLE[plan.fabric].is_one_process or kind_of(plan).has_containers:
        return plan
    classes = {part.name: class_of(part.system) for part in plan.parts}
    unlisted = tuple(unlisted_invariants(classes, checkers_of(plan)))
    return replace(plan, check=(*plan.check, *unlisted), unlisted_checks=unlisted or UNSET)


def with_listed_checks_only(plan: Plan) -> Plan:
    """The plan without the checks that `with_unlisted_checks` has added."""
    if plan.unlisted_checks is UNSET:
        return plan
    listed = tuple(name for name in plan.check if name not in plan.unlisted_checks)
    return replace(plan, check=listed, unlisted_checks=UNSET)
