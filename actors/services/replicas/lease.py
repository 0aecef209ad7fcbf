"""How long a primary may go on without its monitor, and the bound on clock drift that this needs."""

from splitbrain.actors.fault_model import Bound

LEASE = 0.9  # of the monitor's session, which begins later; the rest is the margin for drift of both clocks
RATES = Bound(
    "clock_drift",
    "ppm",
    (1 - LEASE) / (1 + LEASE) * 1e6,
    "a primary's lease depends on clocks that run at nearly one rate",
)
