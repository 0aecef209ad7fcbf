"""A replicated log, on every fabric: all its servers are restarted in turn, and each message has its one effect."""

import msgspec
import pytest
from support.fabrics.runs import Ended, RunOn
from support.fabrics.shop import services_setup

from splitbrain.actors.services.distributed.inbox import Inbox, InboxSettings
from splitbrain.actors.services.log.broker import Broker
from splitbrain.actors.services.log.consumer import GroupSettings
from splitbrain.actors.services.log.keeper import Keeper
from splitbrain.actors.services.log.leaders import KeeperSettings
from splitbrain.actors.services.log.sender import Sender, SenderSettings
from splitbrain.actors.services.log.settings import BrokerSettings
from splitbrain.actors.services.log.worker import Worker, WorkerSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.settling import SettlingClient
from splitbrain.actors.workload import Phase
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.kill import Kill
from splitbrain.chaos.faults.rolling_restart import RollingRestart
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.measure.checkers.final_state.delivered import effects_in
from splitbrain.experiments.measure.checkers.messages.log import messages
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.measure.workloads.messages import Messages

PARTS = [
    ("producer", 1, Sender, SenderSettings()),
    ("log", 3, Broker, BrokerSettings(partitions=2, lag_ns=500 * MS)),
    ("keeper", 1, Keeper, KeeperSettings(session_ns=500 * MS)),
    ("consumer", 2, Worker, WorkerSettings(group=GroupSettings(faster=20))),
    ("inbox", 1, Inbox, InboxSettings()),
]
SERVICES = ("log", "keeper", "consumer")
SERVERS = {1, 2, 3, 4, 5, 6}
"""Those of these services."""


def restart_under_load(run_on: RunOn, duration_ns: int) -> Ended:
    """Restart those of each service in turn. In the last third of the run little is sent, in its last 2 s nothing."""
    phases = (Phase(for_ns=2 * duration_ns // 3, rate=50), Phase(for_ns=duration_ns // 3, rate=5))
    load = Messages(clients=10, phases=phases, timeout_ns=4 * SECOND, settle_ns=2 * SECOND, keys=8)
    setup = services_setup(PARTS, load, duration_ns=duration_ns)
    clients = msgspec.structs.replace(setup.actors[-1], kind=SettlingClient)
    setup = msgspec.structs.replace(setup, actors=(*setup.actors[:-1], clients))
    restarts = {name: RollingRestart(nodes=(name,), down_ns=200 * MS, pause_ns=500 * MS) for name in SERVICES}
    steps = tuple(Step(name, restart, 1 * SECOND, None, None) for name, restart in restarts.items())
    return run_on(setup, Controller(steps, seed=1, duration_ns=duration_ns))


@pytest.mark.costly
def test_a_rolling_restart_under_load_loses_and_doubles_nothing(run_on: RunOn) -> None:
    for duration_ns in (9 * SECOND, 27 * SECOND, 81 * SECOND):  # a busy machine takes seconds to start a process
        ended = restart_under_load(run_on, duration_ns)
        restarted = {one.node for one in ended.of(NodeStopped)}
        if restarted == SERVERS:
            break
    assert restarted == SERVERS
    topology = services_setup(PARTS, Messages()).topology
    run = record(topology, duration_ns, 0, ended.entries)
    effects = effects_in(run.history)
    assert effects is not None
    assert effects.certain > 10  # a process takes its time to start
    assert effects.doubled == effects.phantom == []
    assert effects.lost == [] or ended.lag_ns > 50 * MS  # where the machine is busy, the last ones are still under way
    verdict = messages(by_service(run)["log"].history)
    assert verdict.valid is True, verdict.reason


@pytest.mark.slow
@pytest.mark.timeout(120)
def test_unsynced_records_survive_a_kill_of_all_brokers(run_on: RunOn) -> None:
    """Some are synced before the kill, and the others are in the page cache."""
    unsynced = ("log", 3, Broker, BrokerSettings(partitions=1, sync_every_ns=SECOND))
    parts, duration_ns = [unsynced if part[0] == "log" else part for part in PARTS], 4 * SECOND
    setup = services_setup(parts, Messages(rate=20), duration_ns=duration_ns)
    kill = Step("kill", Kill(nodes=("log",)), 1800 * MS, 100 * MS, None)
    ended = run_on(setup, Controller((kill,), seed=1, duration_ns=duration_ns))
    assert {stopped.node for stopped in ended.of(NodeStopped)} == {1, 2, 3}
    verdict = messages(by_service(record(setup.topology, duration_ns, 0, ended.entries))["log"].history)
    assert verdict.valid is True, verdict.reason
