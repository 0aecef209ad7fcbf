"""The built-in systems and faults, by where they run."""

from splitbrain.actors.programs.workload import ProgramWorkload
from splitbrain.actors.service import Service
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.system_kinds import EMULATED, system_kind
from splitbrain.experiments.measure.workloads import WORKLOADS

SIMULATED = {
    name: kind for name, kind in SYSTEMS.items() if system_kind(kind) is EMULATED
}  # all but real servers and programs
SIMULATED_WORKLOADS = {
    name: kind for name, kind in WORKLOADS.items() if not issubclass(kind, ProgramWorkload) and not kind.is_manual
}
PROTOCOLS = {name: kind for name, kind in SIMULATED.items() if not issubclass(kind, Service)}
# These are tested in tests/servers and tests/simulation.
TESTED_APART = ("command", "failed_call", "reset", "request", "deliver", "drop", "hold")
SIMULATED_FAULTS = [name for name in FAULTS if name not in TESTED_APART]
