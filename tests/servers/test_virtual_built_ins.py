"""etcd, Redis and PostgreSQL in virtual time."""

import pytest
from support.requirements import require, skip_without
from support.witnessed_run import witness

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.operator import CommandDone
from splitbrain.actors.real.events import ProcessExited
from splitbrain.cluster.journal import NodeDrained, NodeReady

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900), skip_without("virtual-servers")]

QUICK = {
    "etcd": {"election_timeout": "500ms", "heartbeat": "50ms"},
    "redis": {"down_after": "1s", "failover_timeout": "1s"},
    "postgres": {"failover_after": "1s"},
}


def run_of(name, settings=(), **keys):
    require(name)
    return witness(system={name: QUICK[name] | dict(settings, clock="virtual")}, **keys)


def leaders(run):
    return [observed for observed in run.events(RoleChanged) if observed.event.role == "leader"]


@pytest.mark.parametrize("name", QUICK)
def test_a_seed_repeats_a_failover(name):
    chaos = [{"at": "200ms", "crash": {"nodes": "leader"}, "for": "5s"}]
    first, again = (run_of(name, nodes=3, chaos=chaos, duration="6s") for _ in range(2))
    assert leaders(first)[0].time_ns == 0
    assert len({observed.node for observed in leaders(first)}) > 1
    assert first.lines == again.lines
    assert first.digest == again.digest


@pytest.mark.parametrize("name", QUICK)
def test_a_rolling_restart_lets_each_server_exit_by_itself(name):
    chaos = [{"at": "200ms", "rolling_restart": {"nodes": ["not leader", "leader"], "down": "100ms", "pause": "0s"}}]
    run = run_of(name, nodes=3, chaos=chaos, duration="5s")
    assert len(run.events(NodeDrained)) == len(run.events(NodeReady)) == 3
    assert not run.events(ProcessExited)


def test_a_new_member_of_etcd_takes_over():
    chaos = [{"at": "6s", "add_node": {"nodes": "n3"}}, {"at": "9s", "transfer": {"to": "n3"}}]
    run = run_of("etcd", {"voters": 2}, nodes=3, chaos=chaos, duration="10s")
    assert len({observed.event.command for observed in run.events(CommandDone)}) == 2
    assert leaders(run)[-1].node == 2


def test_clock_faults_reach_a_go_program():
    """A member without a quorum campaigns every 0.5 to 1 s of its own clock, and logs the date."""
    chaos = [
        {"at": "0s", "crash": {"nodes": "n2"}},
        {"at": "0s", "clock_jump": {"nodes": "n1", "by": "48h"}},
        {"at": "0s", "clock_drift": {"nodes": "n1", "ppm": -700_000}},
    ]
    run = run_of("etcd", chaos=chaos, duration="12s")
    lines = {
        line.time_s: " ".join(line.words) for line in run.lines if 0 < line.time_s < 12 and "starting" in line.words
    }
    campaigns = {time_s: text for time_s, text in lines.items() if "new election" in text}
    assert 2 <= len(campaigns) <= 12 * 0.3 / 0.5 + 1
    assert all("2035-01-03" in text.replace("/", "-") for text in campaigns.values())


def test_a_clone_of_postgres_survives_a_loss_of_power():
    """PostgreSQL syncs its folder as it starts, so the power fails in the first sync after the cloning."""
    chaos = [
        {"at": "200ms", "crash": {"nodes": "n1"}, "for": "2s"},
        {"at": "2300ms", "during": "sync", "power_loss": {"nodes": "n1"}, "for": "100ms", "max_affected": "all"},
    ]
    run = run_of("postgres", chaos=chaos, duration="5s")
    assert any("clones" in line.words and line.time_s > 2 for line in run.lines)
    assert any("streaming" in line.words and line.time_s > 2 for line in run.lines)
