"""The search space of a hunt: one variant of a file with its kinds of faults, and how a fault is drawn."""

import copy
import math
from operator import attrgetter
from random import Random
from typing import Any, NamedTuple

from splitbrain.actors.settings import Unit
from splitbrain.chaos.fault import Fault, Outage, outage_of
from splitbrain.chaos.fault_groups import UNSAFE
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.roles import ServiceRoles
from splitbrain.chaos.user_fault import fault_named
from splitbrain.cluster.system_kinds import EMULATED, SystemKind
from splitbrain.experiments.define.spec.setting_text import units
from splitbrain.experiments.tools.search.counterexample.document_services import services_in
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.fault_limits import BLOCKS

INDIRECT_TARGETS = ("peers", "host_of", "bridge")
"""The settings that name other servers than those which a fault hits."""


class Kind(NamedTuple):
    """A step of the file that serves as a template for drawn faults.

    A user's fault has the form of a built-in one here, `{"lag.py:Lag": SETTINGS}`; `as_written` converts a step back.
    """

    step: dict[str, Any]  # without its times
    fault: str
    weight: float  # relative frequency
    lasts_ns: int | None  # on average; None: to the end of the safety phase

    @property
    def fault_type(self) -> type[Fault]:
        return fault_named(self.fault)

    @property
    def settings(self) -> dict[str, Any]:
        return self.step[self.fault] or {}

    @property
    def outage(self) -> Outage | None:
        return outage_of(self.fault_type)

    @property
    def target_key(self) -> str | None:
        """The setting in which the file names the servers to hit; None if it names none."""
        keys = (key for key in self.settings if key not in INDIRECT_TARGETS)
        return next((key for key in keys if units(self.fault_type).get(key) is Unit.TARGET), None)

    @property
    def target(self) -> Any:
        """The servers to hit, as the file names them. Any region is the region of any server."""
        target = self.settings.get(self.target_key or "")
        return "random" if (self.target_key, target) == ("region", "random region") else target

    @property
    def may_hit_all(self) -> bool:
        """Whether a hunt may lift the limit on servers that are down. No system survives the loss of all its disks."""
        return not self.fault_type.loses_saved_data

    def with_settings(self, settings: dict[str, Any]) -> dict[str, Any]:
        """The step with some settings replaced; as in the file if a user's fault refuses them."""
        changed = self.settings | settings
        is_valid = self.fault in FAULTS or strength.accepts(self.fault_type, changed)
        return {**self.step, self.fault: changed if is_valid else dict(self.settings)}


def as_template(step: dict[str, Any]) -> dict[str, Any]:
    """A step of a file, with the path of a user's fault as the key of its settings."""
    if "fault" not in step:
        return step
    others = {key: value for key, value in step.items() if key not in ("fault", "with")}
    return {step["fault"]: step.get("with") or {}, **others}


def as_written(step: dict[str, Any]) -> dict[str, Any]:
    """The inverse of `as_template`, for a drawn step and the steps in its blocks."""
    written: dict[str, Any] = {}
    for key, value in step.items():
        if ":" in key:
            written |= {"fault": key, "with": value}
        elif key in BLOCKS:
            written[key] = list(map(as_written, value))
        else:
            written[key] = value
    return written


def fault_key(step: dict[str, Any]) -> str | None:
    """The key of a template's fault; None for a block."""
    return next((key for key in step if key in FAULTS or ":" in key), None)


class Written(NamedTuple):
    """What the user wrote to get a search space. Its hash names saved progress, so its fields must never change."""

    document: dict[str, Any]  # with its variant, its cell of the matrix and `--set` applied
    variant: str | None
    set_paths: tuple[str, ...]  # of `--set`, whose values no seed draws anew
    mutant: str | None


class SearchSpace(NamedTuple):
    """What documents are drawn from: one variant of the file, at one cell of its matrix."""

    base: dict[str, Any]  # the document without chaos
    system: str
    kinds: tuple[Kind, ...]
    outside: tuple[dict[str, Any], ...]
    vary: dict[str, list[Any]]
    duration_ns: int
    calm_ns: int
    sometimes: tuple[str, ...]
    elects: bool  # whether the system elects leaders, which faults can target
    checkers: tuple[str, ...] = ()
    answers: tuple[str, ...] = ()  # conditions that adversaries may react to
    own: tuple[dict[str, Any], ...] = ()  # steps with user-defined faults that declare no effects, without times
    is_bounded: bool = True  # whether faults are no stronger than the system claims to survive
    themes: tuple[tuple[str, ...], ...] = ()  # names of adversaries, if the file chooses them
    restricts_faults: bool = False  # whether a system declares faults that it does not support
    variant: str | None = None
    fixed: tuple[str, ...] = ()  # for a program: the paths whose values `programs.draw_load` must keep
    system_kind: SystemKind = EMULATED
    requests: tuple[dict[str, Any], ...] = ()  # the file's `request` steps, which every run has as they are written
    compound: tuple[dict[str, Any], ...] = ()  # the file's blocks and triggered steps that a run may have as a whole
    written: Written | None = None  # None if it was not read from a file or a mapping
    services: tuple[ServiceRoles, ...] = ()  # none if there is only one
    own_seeds: tuple[int, ...] = ()  # of the file's own runs; none if it has no schedule

    def sized_as(self, document: dict[str, Any]) -> SearchSpace:
        """The search space with each service as large as in a drawn document, since `vary` may resize it."""
        sizes = {service.name: len(service.numbers) for service in services_in(document)}
        return self._replace(
            services=tuple(one._replace(servers=sizes[one.name]) for one in self.services if one.name in sizes)
        )

    @property
    def is_simulated(self) -> bool:
        return self.system_kind.can("simulate")

    @property
    def safe(self) -> tuple[Kind, ...]:
        """The kinds that may be injected at any time."""
        return tuple(kind for kind in self.kinds if kind.fault not in UNSAFE)

    @property
    def has_unsafe(self) -> bool:
        """Whether some kinds are unsafe at most times."""
        return not set(UNSAFE).isdisjoint(map(attrgetter("fault"), self.kinds))


def log_uniform(rng: Random, least: float, most: float) -> float:
    """A random number whose logarithm is uniformly distributed."""
    return math.exp(rng.uniform(math.log(least), math.log(most)))


def drawn(kind: Kind, aims: tuple[str, ...], rng: Random) -> dict[str, Any]:
    """A step of this kind with newly drawn strength and targets."""
    step = copy.deepcopy(kind.step)
    step[kind.fault] = strength.drawn(kind.fault, step[kind.fault] or {}, rng, aims=aims)
    return step
