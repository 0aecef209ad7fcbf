"""Results describe the system: Raft, Dynamo and a user's class get equal clients, which leave dead servers."""

from collections import Counter, defaultdict

import pytest

from splitbrain.actors.errors import is_answered
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.run.in_memory import InMemoryRun
from splitbrain.experiments.run.trial import plan_of, try_document

OWN = """\
from splitbrain.nodes import MS, Actor, ClientSettings, Redirect, Reply, Request


class Alone(Actor):
    def start(self):
        self.values = {}

    def on_request(self, client, request):
        command = request.command
        if command.function == "write":
            self.values[command.key] = command.value
        self.node.send(client, Reply(command.process, command.serial, None, self.values.get(command.key)))

    handlers = {Request: on_request}


class Primary(Alone):
    leader = 0

    def refuses(self):
        return self.node.id != 0

    def on_request(self, client, request):
        if self.refuses():
            self.node.send(client, Redirect(request.command.process, request.command.serial, self.leader))
        else:
            super().on_request(client, request)


class SlowStart(Primary):
    leader = None

    def refuses(self):
        return self.node.id != 0 and self.node.monotonic_ns() < 300 * MS


class Stuck(Alone):
    def on_request(self, client, request):
        if self.node.id != 0:
            super().on_request(client, request)
"""
SYSTEMS = {
    "raft": {"raft": {"election_timeout": "500ms..1s"}},
    "dynamo": {"dynamo": {"spread": "regions"}},
    "own": {"use": "own.py:Alone"},
}
US, WEST, EU = "us-east-1", "us-west-2", "eu-west-1"
READS = {"read": "100%"}  # Dynamo forwards a write to one of its replicas, which then answers
OUTAGE = {"at": "4s", "region_outage": {"region": EU}}
SERVERS_CUT_OFF = {"at": "1s", "partition": {"isolate": EU, "clients": False}}


@pytest.fixture(autouse=True)
def _own(tmp_path, monkeypatch):
    (tmp_path / "own.py").write_text(OWN)
    monkeypatch.chdir(tmp_path)


def regions(count=1):
    return {"regions": dict.fromkeys((US, WEST, EU), count)}


def document(system, *chaos, cluster=None, **workload):
    settings = {"rate": "30/s", "timeout": "1s", "mix": {"read": "50%", "write": "50%"}} | workload
    return {
        "name": "routing",
        "cluster": cluster or {"nodes": 3},
        "system": SYSTEMS.get(system) or {"use": f"own.py:{system}"},
        "workload": {"register": settings},
        "duration": "12s",
        "chaos": list(chaos),
    }


def recording(*arguments, **options):
    run = InMemoryRun(plan_of(document(*arguments, **options)))
    run.run()
    assert run.failure is None
    return run.recording()


def between(run, start_s, end_s=11, region=None):
    operations = [one for one in run.history if start_s * SECOND <= one.intended_ns < end_s * SECOND]
    operations = [one for one in operations if region in (None, run.topology.regions[one.node])]
    assert operations
    return operations


def server_regions(run, operations):
    return {None if one.server is None else run.topology.regions[one.server] for one in operations}


@pytest.mark.costly
@pytest.mark.parametrize("system", SYSTEMS)
def test_twice_the_default_clients_change_no_operation(system):
    clients = plan_of(document(system, OUTAGE, cluster=regions(2))).workloads[0].settings["clients"]
    runs = [recording(system, OUTAGE, cluster=regions(2), **given) for given in ({}, {"clients": 2 * clients})]
    assert all(one.invoke_ns == one.intended_ns for one in runs[0].history)
    first, second = ([(one.invoke_ns, one.ended_ns, one.outcome) for one in run.history] for run in runs)
    assert first == second


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("victim", ["n1", "n2", "n3"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_crash_that_leaves_a_quorum_costs_one_timeout_and_an_election(system, victim):
    run = recording(system, {"at": "4s", "crash": {"nodes": victim}})
    assert all(map(is_answered, between(run, 6)))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("servers", [1, 2, 3])
@pytest.mark.parametrize("system", SYSTEMS)
def test_another_server_never_switches_failover_off(system, servers):
    assert all(map(is_answered, between(recording(system, OUTAGE, cluster=regions(servers)), 7)))


@pytest.mark.parametrize("system", ["dynamo", "own"])
def test_clients_go_to_the_next_region_and_return(system):
    run = recording(system, OUTAGE | {"for": "4s"}, cluster=regions(2))
    spans = ((1, 3), (6.5, 8), (10, 11))
    assert [server_regions(run, between(run, *span, EU)) for span in spans] == [{EU}, {US}, {EU}]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("failover", "step", "share"), [("region", OUTAGE, 0), ("region", "n5", 1), ("never", "n5", 0.5)]
)
def test_failover_can_be_limited(failover, step, share):
    step = {"at": "4s", "crash": {"nodes": step}} if isinstance(step, str) else step
    run = recording("dynamo", step, cluster=regions(2), routing={"failover": failover}, mix=READS)
    operations = between(run, 6, region=EU)
    assert sum(map(is_answered, operations)) / len(operations) == pytest.approx(share, abs=0.2)
    assert server_regions(run, operations) <= {EU, None}


@pytest.mark.parametrize("system", ["raft", "dynamo"])
def test_clients_that_reach_the_majority_use_it(system):
    run = recording(system, SERVERS_CUT_OFF, cluster=regions(), timeout="2s")
    assert all(map(is_answered, between(run, 9, 10.5, EU)))


def test_a_lost_message_moves_few_operations_out_of_their_region():
    run = recording("own", {"at": "0s", "loss": {"nodes": "all", "share": "3%"}}, cluster=regions())
    assert server_regions(run, between(run, 0, region=EU)) == {EU, None}


def test_a_server_that_answers_only_probes_gets_one_operation_at_a_time():
    assert 1 <= sum(not is_answered(one) for one in between(recording("Stuck"), 2)) <= 5


@pytest.mark.parametrize("workload", [{}, {"clients": 1}, {"rate": "3/s"}])
def test_servers_that_share_nothing_fail(workload):
    assert try_document(document("own", keys=1, **workload) | {"check": ["linearizable"]}).violated


@pytest.mark.parametrize(("system", "servers"), [("own", {0, 1, 2}), ("SlowStart", {0, 1, 2}), ("Primary", {0})])
def test_clients_reach_every_server_unless_the_system_redirects(system, servers):
    counts = Counter(one.server for one in between(recording(system), 2))
    assert counts.keys() == servers
    assert min(counts.values()) > max(counts.values()) / 2


@pytest.mark.costly
@pytest.mark.parametrize(("choose", "count"), [("leader", 1), ("nearest", 2), ("session", 2), ("spread", 6)])
@pytest.mark.parametrize("system", ["dynamo", "own"])
def test_a_choice_means_the_same_for_each_system(system, choose, count):
    run = recording(system, cluster=regions(2), routing={"choose": choose}, mix=READS)
    assert len({one.server for one in between(run, 4, region=EU)}) == count


@pytest.mark.parametrize("workload", [{}, {"read_at": "near"}, {"retry": {"attempts": 2}}])
def test_a_session_that_changes_its_server_gets_a_new_process(workload):
    run = recording(
        "own", {"at": "4s", "crash": {"nodes": "n1"}, "for": "3s"}, routing={"choose": "session"}, **workload
    )
    servers = defaultdict(set)
    for one in filter(is_answered, run.history):
        servers[one.process].add(one.server)
    assert {len(used) for used in servers.values()} == {1}
    assert len(servers) < 50


@pytest.mark.costly
def test_overlapping_quorums_give_no_stale_read_of_a_register_with_siblings():
    file = document("dynamo", cluster=regions(), keys=2) | {"expect": ["stale_reads_share == 0"]}
    assert not try_document(file).violated
    assert try_document(file | {"system": {"dynamo": {"r": 1, "w": 1}}}).violated


@pytest.mark.parametrize("choose", ["session", "nearest"])
def test_a_dead_server_that_clients_never_leave_costs_its_share(choose):
    run = recording("own", {"at": "1s", "crash": {"nodes": "n1"}}, routing={"choose": choose, "failover": "never"})
    operations = between(run, 2)
    assert sum(map(is_answered, operations)) / len(operations) == pytest.approx(2 / 3, abs=0.1)


def test_sessions_leave_a_coordinator_in_the_minority():
    run = recording("dynamo", SERVERS_CUT_OFF, cluster=regions(), routing="session")
    operations = between(run, 8, region=EU)
    assert sum(map(is_answered, operations)) / len(operations) > 0.8
