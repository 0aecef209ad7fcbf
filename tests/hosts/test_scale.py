"""A thousand servers on four machines. With `-s` it prints what the coordinator costs."""

import json
import os
import shutil
import time

import pytest
from support.fabrics.machines import RAY, STORE, Running
from support.fabrics.network import Network
from support.requirements import require
from support.waiting import PATIENCE_S

from splitbrain.cluster.journal import HostClock

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900)]

SERVERS, MACHINES, DURATION_S = 1000, 4, 10
TICKER = '''
from splitbrain.nodes import Actor, Event, Message, Reply, Request


class Tick(Message, frozen=True):
    """Sent to a random peer."""


class Ticked(Event, frozen=True):
    """A tick has arrived."""


class Ticker(Actor):
    """Sends ten ticks a second."""

    def start(self):
        self.node.set_timer("tick", self.node.random("phase").randrange(100_000_000))

    def on_timer(self):
        self.node.send(self.node.random("peer").choice(self.node.peers), Tick())
        self.node.set_timer("tick", 100_000_000)

    def on_tick(self, sender, tick):
        self.node.emit(Ticked())

    def on_request(self, client, request):
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    handlers = {Tick: on_tick, Request: on_request}
    timers = {"tick": on_timer}
    events = (Ticked,)
'''
FILE = f"""
name: scale
cluster: {{nodes: {SERVERS}}}
system: {{use: ticker.py:Ticker}}
workload: {{register: {{clients: 200, rate: 1/s, mix: {{write: 100%}}}}}}
duration: {DURATION_S}s
"""


def start_cluster(hosts):
    for host in hosts:
        is_head = host is hosts[0]
        role = (
            "--head --port=6379 --include-dashboard=false --no-monitor" if is_head else f"--address={hosts[0].ip}:6379"
        )
        size = "--num-cpus=1 --object-store-memory=80000000 --include-log-monitor=false"
        done = host.run(f"{RAY} start {role} --node-ip-address={host.ip} {size}", timeout_s=PATIENCE_S)
        assert done.returncode == 0, done.stdout + done.stderr


def coordinator_cpu_s(head):
    """The CPU time of all threads of the coordinator's process so far."""
    pid = head.run("pgrep -f '^ray::RunCoordinator'").stdout.strip()
    fields = head.path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(head, rate):
    """Run the file, and print what the coordinator collected. Returns the run's machines and its ticks."""
    shutil.rmtree(head.path(STORE), ignore_errors=True)
    options = f"--address {head.ip}:6379 --store {STORE} --json --set workload.register.rate={rate}/s"
    running = Running(head, head.start(f"splitbrain run /home/scale.yaml --fabric ray {options}"))
    running.until(lambda entry: isinstance(entry.item, HostClock))
    before_s, began_s = coordinator_cpu_s(head), time.monotonic()
    time.sleep(DURATION_S / 2)  # the interval of the measurement
    cores = (coordinator_cpu_s(head) - before_s) / (time.monotonic() - began_s)
    ended = running.end()
    assert ended.code == 0, ended.out + ended.said
    run = ended.run
    ticks = [seen for seen in run.recording().events if type(seen.event).__name__ == "Ticked"]
    ticks_s = sum(tick.time_ns < DURATION_S * 1e9 for tick in ticks) / DURATION_S
    summary = run.stored.summary
    print(f"{ticks_s:,.0f} events/s, {run.metrics['throughput_ops_s']:,.0f} operations/s: {cores:.2f} cores")
    print(f"started in {summary.start_s:.1f} s, {summary.memory_mb:,.0f} MB", *summary.notes, sep="\n")
    return json.loads(ended.out)["runs"][0]["machines"], ticks


def test_each_machine_runs_a_quarter_and_the_events_of_all_servers_arrive():
    require("hosts")
    with Network() as network:
        hosts = [network.add(number) for number in range(1, MACHINES + 1)]
        start_cluster(hosts)
        hosts[0].path("/home/ticker.py").write_text(TICKER)
        hosts[0].path("/home/scale.yaml").write_text(FILE)
        for rate in (1, 3000):
            machines, ticks = measure(hosts[0], rate)
            servers = {address: sum(name[0] == "n" for name in names) for address, names in machines.items()}
            assert servers == {host.ip: SERVERS // MACHINES for host in hosts}
            assert len({tick.node for tick in ticks}) == SERVERS
