"""What faults did to disks in the runs of earlier releases, which recorded only the faults' names."""

from collections.abc import Iterable

from splitbrain.chaos.schedule import Step, fault_of
from splitbrain.cluster.fault_description import Action
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.experiments.measure.recording import FaultRecord


def disk_actions(fault: FaultRecord, steps: Iterable[Step]) -> list[Action]:
    """What a built-in fault did to disks. If it may be one of several steps, a sync has the least of their delays."""
    if fault.fault in ("disk_full", "read_only"):
        return [Action("block_writes", fault.nodes)]
    if fault.fault != "slow_fsync":
        return []
    alike = (step for step in steps if (step.fault, step.label) == (fault.fault, fault.step))
    time_ns = min((median_ns(getattr(fault_of(step), "time_ns", 0)) for step in alike), default=0)
    return [Action("slow_syncs", fault.nodes, time_ns=time_ns)]
