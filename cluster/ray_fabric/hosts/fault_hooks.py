"""The hooks by which faults act inside a server's containers: slow or failed syncs, and wrong clocks."""

import time

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.faults import CLOCK_FAULTS, EXIT_AFTER_FAILED_SYNC_NS, FSYNC_FAULTS, POWER_LOSS
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.failures import FabricError
from splitbrain.cluster.journal import DiskCallFault
from splitbrain.cluster.models.distributions import median_ns
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.processes import wall_clock
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.disk.power import names_mode
from splitbrain.cluster.processes.fsyncs import SyncState, shared_state
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.processes.shared_rules import disk_failure
from splitbrain.cluster.processes.start_order import system_of
from splitbrain.cluster.processes.wall_clock import WallClock


class FaultHooks:
    """Those of one node, for all of its containers. Each is installed only if the run's schedule needs it."""

    def __init__(self, setup: Setup, node: NodeId) -> None:
        self.syncs: SyncState | None = None
        self.clock: WallClock | None = None
        self._taken: dict[DiskCallFault, int] = {}  # the counts of syncs at the last `take_affected`
        self._kind, self._settings = system_of(setup, node)
        self._faults = {fault for fault in setup.faults if self._kind.why_unsupported(fault, self._settings) is None}

    def install(self, spec: ContainerSpec) -> ContainerSpec:
        """A server's spec with the additions that faults need. Raises FabricError."""
        settings, faults = self._settings, self._faults
        spec = spec._replace(disk_size=settings.disk_size, watches_names=not faults.isdisjoint((POWER_LOSS, "wipe")))
        if POWER_LOSS in faults:
            spec = spec._replace(names=names_mode(settings), tracks_writes="failed_fsync" in faults)
            spec = spec._replace(tracks_syncs=True, environment=spec.environment | {"SPLITBRAIN_TRACKS_SYNCS": "1"})
        if spec.tracks_syncs or faults.intersection(FSYNC_FAULTS):
            spec = spec._replace(sync_file=(file := spec.folder.with_suffix(".syncs")))
            if self.syncs is None:
                self.syncs = shared_state(file)
        if faults.intersection(CLOCK_FAULTS):
            if self.clock is None:
                if (library := wall_clock.find_library()) is None:
                    raise FabricError(f"on the machine of {spec.name}, {wall_clock.MISSING}")
                self.clock = WallClock(spec.folder.with_suffix(".clock"), library, self._kind.clock_functions(settings))
            spec = spec._replace(preload=self.clock.variables(spec.environment))
        return spec

    def check_clock(self, container: LinuxContainer) -> None:
        """Raise FabricError if a clock fault would miss a process of a server that is ready."""
        if self.clock is not None and (reason := wall_clock.why_unreached(container.pid)) is not None:
            remedy = "remove them from chaos, or set `clock_functions: []`, and mixes will leave them out"
            raise FabricError(f"clock faults don't reach {container.name}, because {reason}; {remedy}")

    def impair(self, impairments: NodeImpairments) -> None:
        """Apply the present faults of the node's clock and disk."""
        if self.clock is not None:
            self.clock.set(impairments.clock_offset_ns, is_frozen=impairments.clock_stands)
        if (syncs := self.syncs) is None:
            return
        if not syncs.fails:  # only now, since the container may count a call after the end of a fault
            syncs.failed = self._taken["failed_fsync"] = 0
        syncs.extra_ns, syncs.fails = median_ns(impairments.fsync_extra_ns), impairments.fsync_fails

    def take_affected(self) -> list[DiskCallFault]:
        """The faults that have delayed or failed a sync since the last call."""
        if self.syncs is None:
            return []
        before, self._taken = self._taken, {"slow_fsync": self.syncs.delayed, "failed_fsync": self.syncs.failed}
        return [fault for fault, count in self._taken.items() if count > before.get(fault, 0)]

    def is_syncing(self) -> bool:
        return self.syncs is not None and time.monotonic_ns() < self.syncs.delayed_until_ns

    def why_exited(self, container: LinuxContainer, impairments: NodeImpairments) -> str | None:
        """The injected error that explains an exit of this moment, if any."""
        if self.syncs is None:
            return None
        since_ns = max(container.started_ns, time.monotonic_ns() - EXIT_AFTER_FAILED_SYNC_NS)
        is_recent = self.syncs.failed_ns > since_ns and not container.is_terminated
        return disk_failure(self.syncs, impairments, recent_failure="fsync failed" if is_recent else None)
