"""Runs over three machines with clocks of their own, one of which is cut off or dies."""

import re

import pytest
from support.fabrics.machines import FILE, Machines

from splitbrain.actors.settings import SECOND
from splitbrain.cluster.journal import Entry, FaultInjected, HostClock
from splitbrain.cluster.ray_fabric.coordination.losses import AWAY_AFTER_NS, FIRST_NUMBER, OUTAGE

pytestmark = [pytest.mark.slow, pytest.mark.ray]

LONGEST_S = 600  # more than any run here takes, and less than the clocks are apart
LATE_NS = 10 * SECOND  # a busy machine is late too, but not so late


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
    assert ended.code == 0, ended.said
    assert f"clients-ap-southeast-1 on {third.ip} could not be reached from" in ended.notes
    faults = ended.run.recording().faults
    (away,) = (fault for fault in faults if fault.fault == OUTAGE)
    assert away.healed_ns is not None
    assert max(fault.injected_ns - fault.planned_ns for fault in faults) < LATE_NS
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
