"""Aims the roles in an adversary's steps at one of several services that have a leader."""

from typing import Any

from splitbrain.chaos.conditions import ON_LEADER
from splitbrain.chaos.targets import is_bare_role

AIMING = ("nodes", "peers", "isolate", "between", "groups", "to", "region", "when", "until")  # targets and conditions


def with_roles_of(service: str, value: Any, key: str = "") -> Any:
    """A step, or its value under a key, with `of SERVICE` after each role that has no `of`."""
    match value:
        case dict():
            return {name: with_roles_of(service, inner, name) for name, inner in value.items()}
        case list():
            return [with_roles_of(service, inner, key) for inner in value]
        case str() if key in AIMING and (value in ON_LEADER or is_bare_role(value.removeprefix("not "))):
            return f"{value} of {service}"
    return value
