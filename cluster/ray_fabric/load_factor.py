"""Scales time limits by the machine's load, so that a busy machine does not cause false timeouts."""

import os

from splitbrain.cluster.available_cores import cores


def scaled_by_load(limit: float) -> float:
    """Scale a time limit for an idle machine, in any unit, by the current load average per core (at least 1)."""
    return limit * max(1.0, os.getloadavg()[0] / cores())
