"""A killed process resets and refuses on every fabric and transport, and a crash on top of that is silent."""

import msgspec
import pytest
from support.fabrics.scenario import client_pool, small_setup

from splitbrain.actors.history import Return
from splitbrain.actors.routing import Routing
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.experiments.measure.workloads.register import Register

pytestmark = [pytest.mark.slow, pytest.mark.timeout(120)]
END_NS = 9 * SECOND


class Silent(Service):
    async def on_write(self, key, value):
        await self.promise()


@pytest.mark.parametrize("transport", ["datagram", "tcp"])
def test_a_request_is_reset_then_refused_and_times_out_after_a_crash(run_on, transport):
    workload = Register(clients=1, mix={"write": 1.0}, timeout_ns=3 * SECOND, routing=Routing(choose="nearest"))
    pool = client_pool(workload, stop_after_ns=END_NS)
    setup = small_setup([ActorSpec(Silent, ServiceSettings())], [pool], duration_ns=END_NS)
    steps = tuple(
        Step(fault, FAULTS[fault](nodes=("n1",)), at_s * SECOND, None, None, max_affected=1)
        for at_s, fault in ((1, "kill"), (4, "crash"))
    )
    ended = run_on(msgspec.structs.replace(setup, transport=transport), Controller(steps, seed=1, duration_ns=END_NS))
    errors = list(dict.fromkeys(entry.item.error for entry in ended.of(Return)))
    assert errors == ["connection-reset", "connection-refused", "timed-out"]
