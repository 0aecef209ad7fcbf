"""The built-in systems and faults, by where they run."""

from splitbrain.actors.service import Service
from splitbrain.actors.systems import SYSTEMS
from splitbrain.chaos.faults import FAULTS

SIMULATED = {name: kind for name, kind in SYSTEMS.items() if kind.is_repeatable}  # all but the real servers
PROTOCOLS = {name: kind for name, kind in SIMULATED.items() if not issubclass(kind, Service)}
SIMULATED_FAULTS = [name for name in FAULTS if name != "reset"]  # `tests/servers` measures that one
