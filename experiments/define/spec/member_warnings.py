"""The warning about a repair at a spare, which is outside its cluster."""

from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.chaos.targets import fixed_servers
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import chosen, fault_of_step, systems_of
from splitbrain.experiments.define.spec.problem import Finding, Path

JOINS = ("add_node", "replace_node", "members")


def repairs_at_spares(file: ExperimentFile, topology: Topology, begins_ns: Mapping[Path, int]) -> Iterator[Finding]:
    """Find repairs at only spares, before any can have joined. They own no keys, so the repair is done at once."""
    steps = dict(every_step(schedule_of(file)))
    joins_ns = [begins_ns.get(path, 0) for path, step in steps.items() if step.fault or chosen(step, JOINS)]
    spares: set[int] = set()
    for system, servers in zip(systems_of(file).values(), topology.services.values(), strict=True):
        spares.update(system.kind._first_spares(system.settings, servers))
        if join_after_ns := getattr(system.settings, "join_after_ns", 0):
            joins_ns.append(join_after_ns)
    for path, step in steps.items():
        if not chosen(step, ("repair",)) or step.allow_empty:
            continue
        repair: Any = fault_of_step(step)
        named = fixed_servers(repair.nodes, topology)
        is_before_joins = all(begins_ns.get(path, file.duration) <= join_ns for join_ns in joins_ns)
        if named and named <= spares and is_before_joins:
            problem = f"a spare has no keys before it joins, so nothing is repaired at {topology.names(named)}"
            yield (*path, "repair"), f"{problem}; name a member, or put the step after an add_node"
