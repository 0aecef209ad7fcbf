"""The plan of a stored run. It has stand-ins for user-defined classes, so that reading it loads none of them."""

from collections.abc import Callable
from functools import cached_property, lru_cache
from typing import Any, ClassVar, TypeVar

import msgspec

from splitbrain.actors.guarantees import RETRIED_CALLS, Quorums, SettleTimes
from splitbrain.cluster.user_class import NoSuchClass
from splitbrain.experiments.define.plan.plan import Plan
from splitbrain.experiments.define.plan.quorum_tables import QuorumTable
from splitbrain.experiments.measure.recording.fault_traits import FaultTraits

Kind = TypeVar("Kind")


class ServiceFacts(msgspec.Struct, frozen=True, kw_only=True):
    """What a service's class declares through its methods in one run; `ServiceInfo` documents the fields."""

    deciders: tuple[int, ...]  # counted from its first server
    settle_times: SettleTimes
    quorums: dict[str, Quorums]
    has_voters: bool
    has_invariants: bool
    unchecked: str
    calls: tuple[str, ...]
    retried_calls: tuple[str, ...] = RETRIED_CALLS
    longest_timeout_ns: int | None = None  # None: the class declared none


class UserClasses(msgspec.Struct, frozen=True, kw_only=True, dict=True):
    """What readers of a run need of the user-defined classes in its plan: the contents of `classes.json`."""

    declarations: tuple[str, ...]  # lines: see `declarations.py`
    names: dict[str, str]  # path/to/file.py:ClassName -> its name in the declarations
    services: dict[str, ServiceFacts]  # the services whose class is user-defined
    quorum_tables: dict[str, tuple[QuorumTable, ...]] = {}  # by service, if its quorums are not majorities
    faults: dict[str, FaultTraits] = {}  # by path; a fault that is missing has unknown traits
    is_exact: bool = True  # False if parts of the source could not be read statically, or quorums lack a table

    @cached_property
    def _module(self) -> Any:
        from splitbrain.experiments.define.plan.stand_ins import Module, Program  # imported late: few runs need it

        return Module("\n".join(self.declarations), "", Program(lambda _: None))

    def stand_in(self, place: str, base: type[Kind]) -> type[Kind]:
        """The stand-in of the class at `file.py:ClassName`. Raises NoSuchClass."""
        from splitbrain.experiments.define.plan.declared_values import NeedsRunning  # imported late, as above

        try:
            kind = self._module.named(self.names.get(place, ""))
        except NeedsRunning:
            kind = None
        if not isinstance(kind, type) or not issubclass(kind, base):
            raise NoSuchClass(f"the run does not describe {place} as a subclass of {base.__name__}")
        return kind


class StoredPlan(Plan, frozen=True):
    """A plan that compares and encodes like the plain one. Its extras are class attributes, so copies keep them."""

    classes: ClassVar[UserClasses]
    use_copies: ClassVar[Callable[[], None]]  # makes the run's copies loadable, for files that are gone

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Plan) and msgspec.structs.astuple(self) == msgspec.structs.astuple(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __reduce__(self) -> tuple[Any, ...]:
        return with_classes, (Plan(**msgspec.structs.asdict(self)), self.classes, type(self).use_copies)


def with_classes(plan: Plan, classes: UserClasses, use_copies: Callable[[], None] = lambda: None) -> Plan:
    """The plan as a `StoredPlan` with these classes."""
    members = {"classes": _shared(msgspec.json.encode(classes)), "use_copies": use_copies}
    kind: type[Plan] = type("Plan", (StoredPlan,), members)
    return kind(**msgspec.structs.asdict(plan))


@lru_cache(maxsize=256)  # the runs of a group share their stand-ins
def _shared(classes: bytes) -> UserClasses:
    return msgspec.json.decode(classes, type=UserClasses)


def to_run(plan: Plan) -> Plan:
    """The plan without stand-ins. Running it loads the classes that it names, or the run's copies of them."""
    if not isinstance(plan, StoredPlan):
        return plan
    type(plan).use_copies()
    return Plan(**msgspec.structs.asdict(plan))


def stand_in(plan: Plan | None, name: str, base: type[Kind]) -> type[Kind] | None:
    """A stored plan's stand-in for `file.py:ClassName`; None for a built-in name or other plan. Raises NoSuchClass."""
    return plan.classes.stand_in(name, base) if isinstance(plan, StoredPlan) and ":" in name else None
