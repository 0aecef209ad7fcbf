"""The calls to the fleet that faults make on Ray."""

from unittest.mock import MagicMock, call

import pytest
from msgspec.structs import replace
from support.fabrics.scenario import small_setup

from splitbrain.actors.real.redis import Redis
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.models.power_cut import PowerCut
from splitbrain.cluster.ray_fabric.coordination.control import LiveControl
from splitbrain.cluster.real_primitives import UnsupportedPrimitive

CUT = PowerCut(None, ())


def fleet_after_power_loss(*faults):
    setup = replace(small_setup([ActorSpec(Redis, Redis.settings_type())]), faults=faults)
    fleet = MagicMock(spec=["in_lanes", "slot_of"])  # without the methods that wait for a host's answer
    LiveControl(setup, fleet, publish=MagicMock(), clock=lambda: 0).lose_power((0,), CUT)
    return fleet


def test_a_loss_of_power_waits_for_the_stop_but_not_until_the_writes_are_undone():
    fleet = fleet_after_power_loss("power_loss")
    assert fleet.in_lanes.call_args.kwargs == {"wait": True}
    assert fleet.slot_of[0].call.call_args_list == [call("deliver", (0,), CUT)]


def test_a_loss_of_power_is_refused_if_syncs_were_not_tracked():
    with pytest.raises(UnsupportedPrimitive, match="needs a hook"):
        fleet_after_power_loss()
