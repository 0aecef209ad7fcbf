"""Why a design is not tried under a schedule: it lacks an ability, or does not claim to survive a fault."""

from collections.abc import Iterator
from typing import Any

from splitbrain.actors.settings import targets_in
from splitbrain.chaos.fault import Fault
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.faults.partition import Partition
from splitbrain.chaos.faults.region_cut import RegionCut
from splitbrain.chaos.faults.region_outage import RegionOutage
from splitbrain.chaos.faults.surge import Surge
from splitbrain.chaos.faults.wipe import Wipe
from splitbrain.chaos.targets import how_many, may_select, region_mates
from splitbrain.chaos.tolerance import Tolerance
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.topology import Topology
from splitbrain.cluster.user_class import short_name
from splitbrain.experiments.define.spec.fitted import every_step, schedule_of
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import (
    chosen,
    model_of,
    settings_of,
    systems_of,
    topology_with_clients,
    workloads_of,
)
from splitbrain.experiments.define.spec.real_checks import fabric_for


def reasons(design: ExperimentFile, chaos: Any, fabric: str) -> Iterator[str]:
    """Why a valid design is left out under a parsed value of `chaos`, as clauses."""
    topology, row = topology_with_clients(design), FABRIC_TABLE[fabric_for(design, fabric)]
    assert topology is not None
    beyond = any(getattr(each, "beyond_fault_model", False) for each in (design.chaos, chaos))
    steps = chaos if isinstance(chaos, list) else chaos.steps  # mixes fit themselves
    for _, step in every_step(schedule_of(design.model_copy({"chaos": steps}))):
        for name in chosen(step, FAULTS):
            fault = settings_of(FAULTS[name], model_of(step, name))
            if row.why_unsupported(name) is not None:
                yield f"it can't be injected on {row.title}"
            if isinstance(fault, RegionCut) and len(set(topology.regions)) == 1:
                yield "there is only one region"
            if isinstance(fault, Surge) and not any(one.settings.is_open for one in workloads_of(design)):
                yield "no workload has a rate"
            hit = _most_hit(fault, topology)
            if isinstance(fault, Partition) and fault.isolate and topology.server_count == sum(hit.values()):
                yield "there is no other server"
            for service, system in systems_of(design).items():
                if hit[service] and (why := _why_not(system.tolerance(beyond=beyond), name, fault, hit[service])):
                    yield f"{short_name(system.name)} {why}"


def _most_hit(fault: Fault, topology: Topology) -> dict[str, int]:
    """Service -> how many of its servers a fault may hit at once."""
    words = tuple(word for _, word in targets_in(fault)) or ("all",)
    servers = {server for word in words for server in may_select(word, topology)}
    most, draws = how_many(words, topology), [servers]
    if isinstance(fault, RegionOutage | RegionCut):
        by_region = {topology.regions[server]: server for server in servers}
        draws = [set(region_mates((server,), topology)) for server in by_region.values()] or draws
        most = topology.server_count
    return {
        service: min(most, max(len(drawn.intersection(own)) for drawn in draws))
        for service, own in topology.services.items()
    }


def _why_not(tolerance: Tolerance, name: str, fault: Fault, hit: int) -> str | None:
    """Why a system need not survive a fault on `hit` of its servers, as a phrase that follows its name."""
    if (reason := tolerance.why_unsupported(name)) is not None:
        return f"does not support it: {reason}"
    is_refilled = isinstance(fault, Wipe) and hit == 1 and tolerance.system.refills_lost_disk
    if not is_refilled and not tolerance.admits(name, fault):
        return fault.lacks(tolerance.system) or "does not claim to survive it"
    for bound in tolerance.bounds(name):
        value = getattr(fault, bound.field, None)
        if isinstance(value, int | float) and abs(value) > bound.most:
            return f"does not claim to survive so much, since {bound.because}"
    most_down = tolerance.most_down()
    if most_down is not None and fault.stops and (hit if fault.takes_down else 1) > most_down:
        return f"claims to survive at most {most_down} of its servers down at once"
    return None
