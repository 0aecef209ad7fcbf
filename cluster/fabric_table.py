"""The table of fabrics, and what each declares. To add one, write its `Fabric` function and add a row here.

Readers of runs import this module, so it names the functions as strings and imports none of them.
"""

from typing import NamedTuple

MESSAGE_FAULTS = ("deliver", "drop", "hold")
"""The faults that act on a single message in flight."""


class FabricRow(NamedTuple):
    """A fabric and its properties. The defaults promise nothing."""

    title: str  # in messages, after "on"
    run: str  # module:name of its `Fabric` function
    session: str | None = None  # module:name of what several runs can share: a context manager, given an address
    is_repeatable: bool = False  # whether a plan of repeatable systems always gives the same run and digest
    is_real_time: bool = True  # whether a run takes its duration on a real machine, whose load affects the results
    is_one_process: bool = False  # whether nodes share memory, invariants are checked, and journals are in time order
    supported_faults: tuple[str, ...] | None = None  # by their names in files; None: all
    unsupported_because: str = ""  # why it can't inject the others

    def why_unsupported(self, fault: str) -> str | None:
        """Why it can't inject the fault of this name; None if it can."""
        if fault in MESSAGE_FAULTS and not self.is_one_process:
            return "only the simulator can single out a message in flight"
        if self.supported_faults is None or fault in self.supported_faults:
            return None
        supported = f"it supports {', '.join(self.supported_faults) or 'no fault'}"
        return f"{self.unsupported_because}; {supported}" if self.unsupported_because else supported


SIMULATOR = "sim"
"""The default fabric, and the one on which replays, hunts and crash points run."""
RAY = "ray"
"""The fabric that can follow the simulator's order of steps, and record its nodes' inputs."""

FABRIC_TABLE = {
    SIMULATOR: FabricRow(
        "the simulator",
        "splitbrain.cluster.sim.fabric:run",
        is_repeatable=True,
        is_real_time=False,
        is_one_process=True,
    ),
    RAY: FabricRow(
        "Ray",
        "splitbrain.cluster.ray_fabric.fabric:run",
        "splitbrain.cluster.ray_fabric.startup.cluster_start:ray_cluster",
    ),
}
