"""The layout of a run on Ray, from when Ray chose the machine of each host."""

from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.ray_fabric.coordination.placement import Layout, notes_on_regions, packed_hosts, private_layout
from splitbrain.cluster.ray_fabric.socket import LOOPBACK


def lay_out(setup: Setup, offered: set[str], *, ray_nodes: int, alone: bool) -> Layout:
    """Pack the nodes into hosts, and leave the choice of machines to Ray."""
    if setup.has_containers:
        return private_layout(setup)
    notes = notes_on_regions(setup, offered) if ray_nodes > 1 else ()
    return Layout(packed_hosts(setup, offered), LOOPBACK if alone else None, notes)
