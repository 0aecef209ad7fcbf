"""Finds the faults in a file that its fabric or one of its systems does not support."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from splitbrain.actors.settings import targets_in
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.faults.crash import Crash
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.targets import clients_named, service_named
from splitbrain.chaos.tolerance import restricts_faults
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.system_kinds import system_kind
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_class import short_name
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    ChosenSystem,
    chosen,
    fault_of_step,
    kind_in,
    systems_of,
    topology_with_clients,
)
from splitbrain.experiments.define.spec.problem import Finding, Path
from splitbrain.experiments.define.spec.real_checks import is_real
from splitbrain.experiments.define.spec.schedule import children_of, step_model


class FaultSupport(NamedTuple):
    """The fabric and the systems of a run."""

    fabric: str
    systems: Mapping[str, ChosenSystem]  # by service
    topology: Topology

    def refusal(self, name: str, fault: Fault) -> str | None:
        """Why a fault can't be injected; None if it can. Only systems that the fault may hit are consulted."""
        fabric = FABRIC_TABLE[self.fabric]
        if (reason := fabric.why_unsupported(name)) is not None:
            return f"{name} can't be injected on {fabric.title}: {reason}"
        spares_clients = any(system_kind(system.kind).spares_clients for system in self.systems.values())
        if isinstance(fault, Partition) and fault.clients and spares_clients:
            return "network faults spare the clients and services of programs; leave `clients: true` out"
        if spares_clients and any(clients_named(word, self.topology) for _, word in targets_in(fault)):
            return "faults spare the clients and services of programs; name only servers"
        named = {service_named(word, self.topology) for _, word in targets_in(fault)}
        for service, system in self.systems.items():
            may_hit = not named or None in named or service in named
            if may_hit and (reason := system.tolerance().why_unsupported(name)) is not None:
                where = f", and this step may hit {service}" if len(self.systems) > 1 else ""
                return f"{short_name(system.name)} does not support {name}{where}: {reason}"
            is_smear = name == "leap_second" and getattr(fault, "by", None) == "smear"
            if may_hit and is_smear and is_real(system) and system.tolerance().why_unsupported("clock_drift"):
                return f"{short_name(system.name)} supports only by: step in real time; set `clock: virtual`"
        return None

    def refusals(self, path: Path, step: Any) -> Iterator[Finding]:
        """The unsupported faults in a valid step of a file, and in the steps inside it."""
        keys = (
            {name: name for name in chosen(step, FAULTS)} if step.fault is None else {short_name(step.fault): "fault"}
        )
        for name, key in keys.items():
            if (message := self.refusal(name, fault_of_step(step))) is not None:
                yield (*path, key), message
            elif step.during == "sync" and (message := self.refusal("slow_fsync", fault_of_step(step))) is not None:
                yield (*path, "during"), f"it delays a sync, but {message}"
            elif step.during not in (None, "sync") and self._hits_only_clients(fault_of_step(step)):
                yield (*path, "during"), "only servers can be stopped at a system call, and `nodes` has only clients"
        for child_path, child in children_of(path, step):
            yield from self.refusals(child_path, child)

    def _hits_only_clients(self, fault: Fault) -> bool:
        return all(clients_named(word, self.topology) for key, word in targets_in(fault) if key == "nodes")


def fault_support(file: ExperimentFile, fabric: str) -> FaultSupport | None:
    """The fabric and systems that restrict a valid file's faults; None if they support all faults."""
    systems, row = systems_of(file), FABRIC_TABLE[fabric]
    is_restricted = any(restricts_faults(system.kind) for system in systems.values())
    if not is_restricted and row.supported_faults is None and row.is_one_process:
        return None
    topology = topology_with_clients(file)
    return None if topology is None else FaultSupport(fabric, systems, topology)


def why_no_failpoints(file: ExperimentFile) -> str | None:
    """Why a file's servers can't be stopped at a system call; None if they can."""
    for system in systems_of(file).values():
        if not is_real(system):
            return f"only real servers can be stopped at a system call, and {short_name(system.name)} is not one"
        if getattr(system.settings, "clock", None) != "virtual":
            return "only in virtual time can a server be stopped at a system call; set `clock: virtual`"
        if not getattr(system.settings, "strict_files", False):
            return "a server's calls are seen only with `strict_files: true`; add that to its settings"
    return None


def check_support(file: ExperimentFile, fabric: str) -> Iterator[Finding]:
    """The unsupported clock and faults of an otherwise valid file. Such steps of mixes were already dropped."""
    for path, step in every_step(schedule_of(file, fabric)):
        if step.during not in (None, "sync") and (reason := why_no_failpoints(file)) is not None:
            yield (*path, "during"), reason
            return
    if (support := fault_support(file, fabric)) is None:
        return
    if (reason := kind_in(file).why_not_on(fabric)) is not None:
        yield (*next(iter(support.systems.values())).path, "clock"), reason
    for path, step in schedule_of(file, fabric).steps:
        yield from support.refusals(path, step)
    for index, written in enumerate(file.hunt.outside):
        yield from support.refusals(("hunt", "outside", index), step_model().model_validate(written))
    if file.crash_points and (message := support.refusal("crash", Crash(nodes=("all",)))) is not None:
        yield ("crash_points",), message
