"""The built-in systems, by where they run."""

from splitbrain.actors.service import Service
from splitbrain.actors.systems import SYSTEMS

SIMULATED = {name: kind for name, kind in SYSTEMS.items() if kind.is_repeatable}  # all but the real servers
PROTOCOLS = {name: kind for name, kind in SIMULATED.items() if not issubclass(kind, Service)}
