"""The length of a primary's lease, and the bound on clock drift that the lease needs."""

from splitbrain.actors.fault_model import Bound

LEASE = 0.9  # share of the monitor's session, which begins later; the rest is a margin for clock drift
RATES = Bound(
    "clock_drift",
    "ppm",
    (1 - LEASE) / (1 + LEASE) * 1e6,
    "a primary's lease depends on clocks that run at nearly one rate",
)
