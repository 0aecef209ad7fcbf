"""Runs that end without waiting for restarts, so that their records have no `RestartAwaited`."""

from unittest import mock

from splitbrain.cluster.sim.simulation import Simulator


def without_restart_wait():
    """A context in which the simulated runs of this process end at once after their drain."""
    return mock.patch.object(Simulator, "_await_restarts")
