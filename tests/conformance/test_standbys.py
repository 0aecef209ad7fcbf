"""A database with standbys, on every fabric: its primary crashes, and another server goes on with what it had."""

from support.fabrics.pace import LONGEST_NS, Paced
from support.fabrics.runs import RunOn
from support.fabrics.shop import services_setup

from splitbrain.actors.events.standbys import Promoted
from splitbrain.actors.services.heartbeats import HeartbeatSettings
from splitbrain.actors.services.replicas.log_shipping import LogShipping, LogShippingSettings
from splitbrain.actors.services.replicas.monitor import Monitor
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.experiments.measure.checkers.linearizable import linearizable
from splitbrain.experiments.measure.recording import of_kinds, record
from splitbrain.experiments.measure.workloads.register import Register

CLIENTS = 4  # their node


def test_a_standby_takes_the_place_of_its_primary(run_on: RunOn) -> None:
    load = Register(clients=4, rate=40.0, keys=2, timeout_ns=SECOND, retry_pause_ns=50 * MS)
    parts = (
        ("db", 3, LogShipping, LogShippingSettings(confirm="majority")),
        ("monitor", 1, Monitor, HeartbeatSettings(session_ns=800 * MS)),
    )
    setup = services_setup(parts, load, duration_ns=LONGEST_NS)
    steps = (Step("crash", Crash(nodes=("primary of db",)), when="commit of db > 20", for_ns=2 * SECOND),)
    ended = run_on(setup, Paced(steps, by=[CLIENTS], beat_ns=SECOND // 40, duration_ns=5 * SECOND))
    run = record(setup.topology, setup.duration_ns, 0, ended.entries)
    assert len({one.event.term for one in of_kinds(run.events, Promoted)}) >= 2
    assert sum(one.outcome == "ok" for one in run.history) > 50
    assert linearizable(run.history).valid is True
