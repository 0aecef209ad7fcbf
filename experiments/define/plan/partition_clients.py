"""Fills in a partition's `clients`, whose default depends on whether its sides are regions."""

from collections.abc import Callable
from functools import lru_cache

from msgspec.structs import replace

from splitbrain.actors.settings import settings_from
from splitbrain.chaos.faults.partition import Partition
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Step
from splitbrain.experiments.define.spec.models import ExperimentFile
from splitbrain.experiments.define.spec.parts import kind_in, topology_with_clients


def with_partition_clients(step: Step, topology: Callable[[], Topology]) -> Step:
    """A valid step, with `clients: false` in each partition that leaves it open and spares the clients.

    Args:
        topology: called only for such a partition, since few steps need it.
    """
    is_open = step.fault == "partition" and step.settings["clients"] is None
    if is_open and not settings_from(step.settings, Partition).is_between_regions(topology()):
        return replace(step, settings=step.settings | {"clients": False})
    blocks = {}
    for block in ("sequence", "together", "one_of"):
        if children := getattr(step, block):
            blocks[block] = tuple(with_partition_clients(child, topology) for child in children)
    return replace(step, **blocks) if blocks else step


@lru_cache(maxsize=1)  # a file may have thousands of partitions
def topology_of_file(file: ExperimentFile) -> Topology:
    """The servers and clients of a valid file."""
    topology = topology_with_clients(file)
    assert topology is not None
    return replace(topology, spares_clients=kind_in(file).spares_clients)
