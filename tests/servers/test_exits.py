"""A host sees which processes of a container have begun to exit."""

import os
import pickle

import pytest
from support.real_servers import HOSTS, needs
from support.waiting import until

from splitbrain.actors.real.addresses import NETMASK, address_of
from splitbrain.actors.real.connection import Connection
from splitbrain.actors.real.server import RealSettings
from splitbrain.cluster.processes.agent import AgentSpec
from splitbrain.cluster.processes.container import LinuxContainer
from splitbrain.cluster.processes.exits import is_exiting
from splitbrain.cluster.processes.init import ContainerSpec
from splitbrain.cluster.user_payload import Payload


@pytest.mark.costly
@needs()
def test_a_process_is_exiting_before_and_after_its_parent_reaps_it(tmp_path):
    spec = ContainerSpec(
        name="n1", address=address_of(0), netmask=NETMASK, mtu=1500, hosts=HOSTS, folder=tmp_path / "n1",
        is_wiped=False, setup="", environment=dict(os.environ),
        run=("sleep 0.2 & echo $$ $! $(sh -c 'echo $$') > new; mv new ids; exec sleep 99",),
    )  # fmt: skip
    agent = Payload((), (), pickle.dumps(AgentSpec(Connection, RealSettings(), None)))
    container = LinuxContainer(spec, agent, log=tmp_path / "n1.log", nodes=1)
    try:
        until((spec.folder / "ids").exists)
        running, zombie, reaped = map(int, (spec.folder / "ids").read_text().split())
        until(lambda: is_exiting(container.pid, zombie))
        assert [is_exiting(container.pid, process) for process in (running, reaped)] == [False, True]
    finally:
        container.close()
        container.wait()
