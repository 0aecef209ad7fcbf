"""The invariants that a user has written are checked whether or not the file lists the check.

Those of built-in systems are checked only if it does. They slow large clusters down, and many experiments break them on
purpose, as with a wiped disk.
"""

from collections.abc import Collection, Mapping
from inspect import getattr_static
from typing import Any

from splitbrain.actors.node import Actor, invariant_hooks
from splitbrain.experiments.define.spec.models import ExperimentFile, checks_of
from splitbrain.experiments.define.spec.parts import kind_in, systems_of
from splitbrain.experiments.measure import expect

CHECK = "invariants"


def unlisted_invariants(classes: Mapping[str, type[Actor]], listed: Collection[str]) -> list[str]:
    """The checks that must be added, so that all invariants that the user has written are judged.

    Args:
        classes: by the name of their service.
        listed: the checks under `check`, and those that expectations name.
    """
    if CHECK in listed:
        return []
    with_own = [service for service, kind in classes.items() if _has_own_invariants(kind)]
    unlisted = [f"{CHECK} of {service}" for service in with_own if f"{CHECK} of {service}" not in listed]
    with_any = [service for service, kind in classes.items() if _may_have_invariants(kind)]
    if unlisted and len(unlisted) == len(with_any):
        return [CHECK]
    return unlisted


def checks_on_simulator(file: ExperimentFile) -> dict[str, dict[str, Any]]:
    """As `checks_of`, with the checks that the invariants of the file's classes add."""
    checks = checks_of(file)
    if kind_in(file).has_containers:
        return checks
    classes = {service: system.kind for service, system in systems_of(file).items()}
    listed = (*checks, *expect.checkers_named(file.expect, None))
    return checks | {name: {} for name in unlisted_invariants(classes, listed)}


def _has_own_invariants(kind: type[Actor]) -> bool:
    """Whether an invariant is defined outside of splitbrain, and not only inherited from a built-in system."""
    hooks = invariant_hooks(kind)
    own_bases = [base for base in kind.__mro__ if not base.__module__.startswith("splitbrain.")]
    return any(not hooks.keys().isdisjoint(vars(base)) for base in own_bases)


def _may_have_invariants(kind: type[Actor]) -> bool:
    """Whether a class states invariants, or may run inside a replica, which has those of Raft."""
    is_replicated = getattr_static(kind, "made_for") is not getattr_static(Actor, "made_for")
    return is_replicated or bool(invariant_hooks(kind))
