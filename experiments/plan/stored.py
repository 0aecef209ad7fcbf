"""The plan of a stored run. It has stand-ins for the classes of the user's own, so that reading it loads none."""

from functools import cached_property, lru_cache
from typing import Any, ClassVar, TypeVar

import msgspec

from splitbrain.actors.guarantees import Quorums, SettleTimes
from splitbrain.cluster.own_class import NoSuchClass
from splitbrain.experiments.plan.plan import Plan

Kind = TypeVar("Kind")


class ServiceFacts(msgspec.Struct, frozen=True, kw_only=True):
    """What the methods of a service's class say about it in one run; see `KnownOf`."""

    deciders: tuple[int, ...]  # counted from its first server
    settle_times: SettleTimes
    quorums: dict[str, Quorums]
    has_voters: bool
    has_invariants: bool
    unchecked: str
    calls: tuple[str, ...]


class OwnClasses(msgspec.Struct, frozen=True, kw_only=True, dict=True):
    """What readers need of the classes of the user's own that a plan names. `classes.json` of a run is one."""

    declarations: tuple[str, ...]  # lines: see `declarations.py`
    names: dict[str, str]  # path/to/file.py:ClassName -> its name in the declarations
    services: dict[str, ServiceFacts]  # those whose class is one of these
    is_exact: bool = True  # False: derived for a run of an earlier release, and some parts needed running

    @cached_property
    def _module(self) -> Any:
        from splitbrain.experiments.plan.stand_ins import Module, Program  # here: few runs have such classes

        return Module("\n".join(self.declarations), "", Program(lambda _: None))

    def stand_in(self, place: str, base: type[Kind]) -> type[Kind]:
        """The stand-in of the class at a place. Raises NoSuchClass."""
        from splitbrain.experiments.plan.declared_values import NeedsRunning  # here, as above

        try:
            found = self._module.named(self.names.get(place, ""))
        except NeedsRunning:
            found = None
        if not isinstance(found, type) or not issubclass(found, base):
            raise NoSuchClass(f"the run does not describe {place} as a subclass of {base.__name__}")
        return found


class StoredPlan(Plan, frozen=True):
    """Equals the plan, and is encoded as it. `classes` belongs to the type, so a changed copy has them too."""

    classes: ClassVar[OwnClasses]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Plan) and msgspec.structs.astuple(self) == msgspec.structs.astuple(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __reduce__(self) -> tuple[Any, ...]:
        return with_classes, (to_run(self), self.classes)


def with_classes(plan: Plan, classes: OwnClasses) -> Plan:
    """The plan as readers get it."""
    return _plan_type(msgspec.json.encode(classes))(**msgspec.structs.asdict(plan))


@lru_cache(maxsize=256)  # the runs of a group share their stand-ins
def _plan_type(classes: bytes) -> type[Plan]:
    return type("Plan", (StoredPlan,), {"classes": msgspec.json.decode(classes, type=OwnClasses)})


def to_run(plan: Plan) -> Plan:
    """The plan without stand-ins: whoever uses it loads the classes that it names."""
    return Plan(**msgspec.structs.asdict(plan)) if isinstance(plan, StoredPlan) else plan


def stand_in(plan: Plan | None, name: str, base: type[Kind]) -> type[Kind] | None:
    """What a stored plan has for the class at a place; None for a built-in name or another plan. Raises NoSuchClass."""
    return plan.classes.stand_in(name, base) if isinstance(plan, StoredPlan) and ":" in name else None
