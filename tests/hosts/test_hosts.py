"""Runs over three machines with clocks of their own: cut off, ended by a signal, with the user's own files.

The tests share a cluster, so the one in which a machine dies comes last.
"""

import re

import pytest
from support.fabrics.machines import FILE, Machines
from support.stopped_runs import is_only_stopped

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import Entry, FaultInjected, HostClock, NodeStarted
from splitbrain.cluster.ray_fabric.coordination.losses import AWAY_AFTER_NS, FIRST_NUMBER, OUTAGE
from splitbrain.experiments.measure.recording.recording import of_kinds

pytestmark = [pytest.mark.slow, pytest.mark.ray]

LONGEST_S = 600  # more than any run here takes, and less than the clocks are apart
LATE_NS = 10 * SECOND  # a busy machine is late too, but not so late

STORE = '''
from splitbrain.actors.client import Reply, Request
from splitbrain.actors.node import Actor
from values_of_store import Values


class Store(Actor):
    """Each server keeps values of its own, in memory: no run need be linearizable."""

    def start(self):
        self.machine = Values()

    def on_request(self, client, request):
        command = request.command
        error, value = self.machine.apply(command)
        self.node.send(client, Reply(command.process, command.serial, error, value))

    handlers = {Request: on_request}
'''
VALUES = "from splitbrain.actors.state.key_value import KeyValue as Values"
OWN = """
name: own
cluster: {nodes: 3}
system: {use: store.py:Store}
workload: {register: {clients: 3, rate: 20/s, keys: 4}}
duration: 1s
check: [linearizable]
"""


def injected(entry: Entry, fault: str, after_ns: int = 0) -> bool:
    """Whether this tells of such a fault, planned for after some time."""
    return isinstance(entry.item, FaultInjected) and entry.item.fault == fault and entry.item.planned_ns > after_ns


def test_a_run_over_machines_whose_clocks_are_hours_apart(machines: Machines) -> None:
    """What hosts tell has the time of the run, wherever it happened: conditions are seen, latencies are right."""
    schedule = "chaos: [{when: leader elected, partition: {isolate: leader}, for: 1s}]"
    ended = machines.start(f"{FILE}duration: 6s\n{schedule}").end()
    assert ended.code == 0, ended.said
    recording = ended.run.recording()
    (fault,) = recording.faults
    assert 0 < fault.planned_ns <= fault.injected_ns < recording.end_ns
    assert 0 < ended.run.metrics["latency_p50_ms"] < LONGEST_S * 1000
    assert "p50" in ended.said
    for told_ms in re.findall(r"p50 ([\d,.]+) ms", ended.said):
        assert float(told_ms.replace(",", "")) < LONGEST_S * 1000


def test_a_machine_that_is_cut_off_for_a_while(machines: Machines) -> None:
    """Faults come when they are due, and the run says who was away and when."""
    steps = "[{every: 2s, loss: {nodes: all, share: 1%}, for: 1s}]"
    chaos = f"chaos: {{steps: {steps}, stop_when: [FaultHealed.number >= {FIRST_NUMBER}]}}"
    running = machines.start(f"{FILE}duration: 100s\n{chaos}")
    running.until(lambda entry: injected(entry, "loss"))
    head, other, third = machines.hosts
    third.cut(head, other)
    outage = running.until(lambda entry: injected(entry, OUTAGE))
    running.until(lambda entry: injected(entry, "loss", after_ns=outage.time_ns + AWAY_AFTER_NS))
    third.heal()
    ended = running.end()
    assert is_only_stopped(ended.run.stored.summary), ended.said
    assert f"clients-ap-southeast-1 on {third.ip} could not be reached from" in ended.notes
    faults = ended.run.recording().faults
    (away,) = (fault for fault in faults if fault.fault == OUTAGE)
    assert away.healed_ns is not None
    assert max(fault.injected_ns - fault.planned_ns for fault in faults) < LATE_NS
    machines.wait_until_nothing_is_left()


def test_two_machines_that_are_cut_off_from_each_other_only(machines: Machines) -> None:
    """The first one reaches both, and hears of it from them."""
    chaos = f"chaos: {{steps: [], stop_when: [FaultHealed.number >= {FIRST_NUMBER}]}}"
    running = machines.start(f"{FILE}duration: 100s\n{chaos}")
    running.until(lambda entry: isinstance(entry.item, HostClock))
    _, second, third = machines.hosts
    second.cut(third)
    running.until(lambda entry: getattr(entry.item, "number", 0) >= FIRST_NUMBER)
    second.heal()
    ended = running.end()
    assert is_only_stopped(ended.run.stored.summary), ended.said
    assert f"n2 on {second.ip} and host n3 on {third.ip} could not reach each other" in ended.notes


def test_a_machine_that_is_cut_off_ends_a_run_that_allows_no_loss(machines: Machines) -> None:
    """The reason names it, in a line. Once it is back, nothing of the run is left there."""
    running = machines.start(FILE.replace("stay_down", "fail") + "duration: 100s")
    running.until(lambda entry: isinstance(entry.item, HostClock))
    head, other, third = machines.hosts
    third.cut(head, other)
    ended = running.end()
    third.heal()
    assert (ended.code, ended.out) == (3, "")
    (reason,) = (line for line in ended.said.splitlines() if line.startswith("the fabric failed: "))
    assert f"on {third.ip} has not answered since" in reason
    machines.wait_until_nothing_is_left()


def test_a_run_that_is_told_to_end_is_judged(machines: Machines) -> None:
    """By SIGTERM, as on the simulator."""
    running = machines.start(f"{FILE}duration: 100s")
    running.until(lambda entry: isinstance(entry.item, HostClock))
    running.signal("TERM")
    ended = running.end()
    assert ended.code == 130
    assert ended.run.stored.summary is not None
    assert ended.run.stored.summary.interrupted
    assert "linearizable" in ended.run.verdicts
    machines.wait_until_nothing_is_left()


def test_a_driver_that_is_killed_leaves_nothing_on_the_machines(machines: Machines) -> None:
    running = machines.start(f"{FILE}duration: 100s")
    running.until(lambda entry: isinstance(entry.item, HostClock))
    running.signal("KILL")
    assert running.end().code != 0
    machines.wait_until_nothing_is_left()


@pytest.mark.parametrize("command", ["hunt --runs 130 --shrink 0", "sweep --over workload.register.rate=10/s,20/s"])
def test_tasks_get_files_of_the_users_own(machines: Machines, command: str) -> None:
    """They lie on the first machine only, which takes no tasks."""
    machines.head.path("/home/store.py").write_text(STORE)
    machines.head.path("/home/values_of_store.py").write_text(VALUES)
    ended = machines.start(OWN, command).end()
    assert ended.code in (0, 1), ended.out + ended.said
    assert "lost" not in ended.out


def test_a_loss_of_power_on_all_machines_ends_when_the_last_server_runs(machines: Machines) -> None:
    chaos = "chaos: [{at: 3s, for: 300ms, power_loss: {nodes: all}, max_affected: all}]"
    ended = machines.start(f"{FILE}duration: 8s\n{chaos}").end()
    assert ended.code == 0, ended.said
    recording = ended.run.recording()
    (fault,) = recording.faults
    restarts = [start for start in of_kinds(recording.events, NodeStarted) if start.event.incarnation]
    assert len(restarts) == 3
    assert abs(fault.healed_ns - max(start.time_ns for start in restarts)) <= 2 * recording.clock_bound_ns
    machines.wait_until_nothing_is_left()


def test_a_machine_that_dies_with_its_clients(machines: Machines) -> None:
    """It is the only one of its region. The run goes on without it where the file says so, but can't pass."""
    steps = f"{{steps: [], stop_when: [FaultInjected.number >= {FIRST_NUMBER}]}}"
    running = machines.start(f"{FILE}duration: 100s\nchaos: {steps}")
    running.until(lambda entry: isinstance(entry.item, HostClock))
    third = machines.hosts[2]
    third.power_off()
    ended = running.end()
    assert ended.code == 1, ended.said
    assert "NOT OK (clients lost at " in ended.out
    assert [client.region for client in ended.run.stored.summary.lost_clients] == ["ap-southeast-1"]
    assert ended.run.verdicts["clients"].valid == "unknown"
    assert ended.run.verdicts["raft-safety"].valid is True
    assert f"clients-ap-southeast-1 on {third.ip} could not be reached from" in ended.notes
    assert "its clients are gone" in ended.notes
