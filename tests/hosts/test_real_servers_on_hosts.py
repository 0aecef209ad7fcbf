"""Real servers on three machines, whose own addresses are those that the containers have too."""

import json

import pytest
from support.fabrics.machines import STORE, Machines
from support.real_servers import needs
from support.shell_servers import CLIENT, SERVE
from support.waiting import until

from splitbrain import load_run
from splitbrain.cluster.journal import FaultInjected, NodeStarted
from splitbrain.experiments.measure.recording import of_kinds

pytestmark = [pytest.mark.ray, pytest.mark.slow, pytest.mark.timeout(900), needs()]

ETCD = """
name: etcd
cluster: {regions: {us-east-1: 1, eu-west-1: 1, ap-southeast-1: 1}}
system: etcd
workload: {register: {clients: 3, rate: 20/s, keys: 4, timeout: 2s}}
duration: 12s
chaos: [{at: 1s, partition: {isolate: n3}, for: 2s}, {at: 4s, crash: {nodes: n2}, for: 1s}]
check: [linearizable]
expect: [ok >= 20]
"""


def start_shell_servers(machines, run, command="run", **keys):
    """Three servers in a region that no machine offers. Only the first machine has their client's file."""
    machines.head.path("/home/client.py").write_text(CLIENT)
    system = {"server": {"run": run, "client": "client.py:Client", "ready_within": "5min"}}
    workload = {"register": {"clients": 1, "rate": "10/s"}}
    document = {"name": "shell", "cluster": {"nodes": 3}, "system": system, "workload": workload, "duration": "3s"}
    return machines.start(json.dumps(document | keys), command)


@needs("etcd")
def test_etcd_runs_on_all_machines_and_its_logs_come_home(machines: Machines):
    ended = machines.start(ETCD).end()
    assert ended.code == 0, ended.out + ended.said
    starts = [start for start in of_kinds(ended.run.recording().events, NodeStarted) if start.node < 3]
    assert (len({start.event.host for start in starts}), len(starts)) == (3, 4)
    logs = ended.run.stored.path / "logs"
    for name in ("n1", "n2", "n3"):
        assert "etcd Version" in (logs / f"{name}.version").read_text()
        assert "became follower" in (logs / f"{name}.log").read_text()
    assert "became follower" in (logs / "n2.log").read_text().partition("splitbrain: restarted")[2]
    machines.wait_until_nothing_is_left()


def test_repeats_run_side_by_side_with_the_clients_file(machines: Machines):
    run = f"grep -c Connection $CLIENT_DIR/client.py; {SERVE}"
    ended = start_shell_servers(machines, run, repeat=3, duration="10s").end()
    assert ended.code == 0, ended.out + ended.said
    runs = [load_run(plan.parent).stored for plan in machines.head.path(STORE).glob("*/plan.json")]
    assert len(runs) == 3
    first_ns, second_ns, third_ns = sorted(run.start_wall_ns for run in runs)
    assert second_ns < first_ns + 10e9 < third_ns, "two machines take two runs at a time"
    for run in runs:
        assert len({start.event.host for start in of_kinds(load_run(run.path).recording().events, NodeStarted)}) == 1
        assert [(run.path / "logs" / f"n{n}.log").read_text() for n in (1, 2, 3)] == ["2\n"] * 3
    machines.wait_until_nothing_is_left()


def test_a_server_that_fails_on_another_machine_fails_the_run(machines: Machines):
    ended = start_shell_servers(machines, f"[ $NAME != n2 ] || {{ echo no licence | tee why; exit 1; }}; {SERVE}").end()
    assert ended.code == 1, ended.out + ended.said
    assert "no licence" in ended.run.verdicts["servers-up"].reason
    assert (ended.run.stored.path / "logs" / "n2.log").read_text() == "no licence\n"
    assert (ended.run.stored.path / "nodes" / "n2" / "why").read_text() == "no licence\n"
    machines.wait_until_nothing_is_left()


def test_bootstrap_waits_for_the_servers_of_other_machines(machines: Machines):
    run = f"[ $NAME != n2 ] || sleep 3; date +%s%N; {SERVE}"
    ended = start_shell_servers(machines, run, variants={"only": {"system.server.bootstrap": "date +%s%N"}}).end()
    assert ended.code == 0, ended.out + ended.said
    logs = ended.run.stored.path / "logs"
    _, bootstrap_ns = (logs / "n1.log").read_text().split()
    assert int(bootstrap_ns) > int((logs / "n2.log").read_text())


@pytest.mark.parametrize(("signal", "code"), [("INT", 130), ("KILL", -9)])
def test_a_signal_ends_all_runs_on_all_machines(machines: Machines, signal, code):
    chaos = [{"at": "100ms", "pause": {"nodes": "n2"}}]
    running = start_shell_servers(machines, f"setsid sleep 1000 & {SERVE}", repeat=5, duration="500s", chaos=chaos)
    running.until(lambda entry: isinstance(entry.item, FaultInjected))
    # An interrupted run that has recorded nothing leaves no folder.
    until(lambda: sum(isinstance(entry.item, FaultInjected) for entry in running.told()) == 2, "the second run's fault")
    running.signal(signal)
    ended = running.end()
    assert ended.code == code, ended.out + ended.said
    machines.wait_until_nothing_is_left()
    assert len(list(machines.head.path(STORE).glob("*/plan.json"))) == 2
    assert list(machines.head.path(STORE).glob("*/data")) == []
