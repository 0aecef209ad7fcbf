"""Every protocol that comes along can be called by a service, behind others whose servers have the first ids."""

from typing import Any

import pytest
from support.fabrics.scenario import RAFT, Script, simulate
from support.fabrics.shop import Part, services_setup
from support.systems import PROTOCOLS

from splitbrain.actors.history import CallEnded
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.measure.workloads.register import Register

SETTINGS = {"raft": RAFT}


class Front(Service):
    """Passes everything on."""

    async def on_read(self, key: str) -> Any:
        return await self.call("store", "read", key)

    async def on_write(self, key: str, value: Any) -> Any:
        return await self.call("store", "write", key, value)


@pytest.mark.costly
@pytest.mark.parametrize("name", PROTOCOLS)
def test_a_service_reads_what_it_has_written(name):
    """One client, so that a read finds the last write of its key, or of any key with gossip."""
    kind = SYSTEMS[name]
    settings = SETTINGS.get(name) or kind.settings_type()
    front: Part = ("front", 4, Front, ServiceSettings(timeout_ns=300 * MS))
    workload = Register(clients=1, keys=1, mix={"read": 0.5, "write": 0.5}, timeout_ns=SECOND, rate=30)
    setup = services_setup((front, ("store", 3, kind, settings)), workload, duration_ns=6 * SECOND)
    run = simulate(setup, Script())
    written, found = None, []
    for one in run.recording.history:
        if one.invoke_ns < 2 * SECOND:  # no leader yet
            continue
        assert one.outcome == "ok", one
        if one.function == "write":
            written = one.value
        elif written is not None:
            found.append((one.result, written))
    assert len(found) > 20
    if name != "gossip":  # it tells what the server heard that was asked
        assert all(result == last for result, last in found)
    assert all(run.loop.nodes[server].actor.node.peers[0] == 4 for server in (4, 5, 6))
    assert {entry.node for entry in run.entries if isinstance(entry.item, CallEnded)} == {0, 1, 2, 3}
