"""Runs over three machines that have only IPv6 addresses."""

from collections.abc import Iterator

import pytest
from support.fabrics.machines import FILE, Machines
from support.fabrics.network import Network
from support.requirements import require
from support.stopped_runs import is_only_stopped

from splitbrain.cluster.journal import FaultInjected
from splitbrain.cluster.ray_fabric.coordination.losses import FIRST_NUMBER, OUTAGE

pytestmark = [pytest.mark.ray, pytest.mark.slow]


@pytest.fixture(scope="module")
def machines() -> Iterator[Machines]:
    require("hosts")
    with Network(is_ipv6=True) as network:
        yield Machines(network, ahead_s=(0, 9_000, 400_000))


@pytest.mark.parametrize("address", ["[fd77::1]:6379", "[::1]:6379", "localhost:6379"])
def test_a_run_with_a_restart_uses_all_machines(machines: Machines, address: str) -> None:
    schedule = "chaos: [{when: leader elected, kill: {nodes: leader}, for: 1s}]"
    ended = machines.start(f"{FILE}duration: 6s\n{schedule}", address=address).end()
    assert ended.code == 0, ended.said
    assert ended.run.stored.summary.machines.keys() == {"fd77::1", "fd77::2", "fd77::3"}
    assert ended.run.metrics["availability"] > 0


def test_pings_find_a_machine_that_is_cut_off(machines: Machines) -> None:
    steps = "[{at: 1s, loss: {nodes: all, share: 1%}, for: 1s}]"
    chaos = f"chaos: {{steps: {steps}, stop_when: [FaultHealed.number >= {FIRST_NUMBER}]}}"
    running = machines.start(f"{FILE}duration: 100s\n{chaos}")
    running.until(lambda entry: isinstance(entry.item, FaultInjected))
    head, other, third = machines.hosts
    third.cut(head, other)
    running.until(lambda entry: isinstance(entry.item, FaultInjected) and entry.item.fault == OUTAGE)
    third.heal()
    ended = running.end()
    assert is_only_stopped(ended.run.stored.summary), ended.said
    assert "on fd77::3 could not be reached" in ended.notes


def test_simulations_run_as_tasks(machines: Machines) -> None:
    ended = machines.start(f"{FILE}duration: 6s", "run").end()
    assert ended.code == 0, ended.said
    assert ended.run.metrics["availability"] > 0
