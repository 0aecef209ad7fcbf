"""Scales time limits by the machine's load, so that a busy machine does not cause false timeouts."""

import os

from splitbrain.cluster.available_cores import cores


def patient(limit: float) -> float:
    """A limit for an idle machine, in any unit, made longer by as many tasks as share a core here at present."""
    return limit * max(1.0, os.getloadavg()[0] / cores())
