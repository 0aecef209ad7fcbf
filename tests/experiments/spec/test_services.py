"""Files with several services: what they mean, and what is wrong with them."""

import pytest

import splitbrain
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, load_spec

TWO = """
name: two
services:
  us: {nodes: 3, raft: {}}
  eu: {nodes: 2, raft: {}}
workload: [{name: a, register: {clients: 2}}, {name: b, service: eu, register: {clients: 2}}]
duration: 5s
check: [linearizable]
"""


def written(tmp_path, text):
    path = tmp_path / "file.yaml"
    path.write_text(text)
    return path


def wrong(tmp_path, text):
    with pytest.raises(InvalidFile) as raised:
        load_spec(written(tmp_path, text))
    return [(problem.line, problem.path, problem.message) for problem in raised.value.problems]


def test_each_service_has_servers_and_clients_of_its_own(tmp_path):
    (plan,) = unfold(load_spec(written(tmp_path, TWO)), fabric="sim")
    topology = topology_of(plan)
    assert topology.services == {"us": (0, 1, 2), "eu": (3, 4)}
    assert [topology.name(node) for node in range(7)] == ["us1", "us2", "us3", "eu1", "eu2", "c1", "c2"]
    assert [topology.service_of(client) for client in topology.clients] == ["us", "eu"]


def test_a_system_is_a_service_called_n(tmp_path):
    text = "name: one\ncluster: {nodes: 3}\nsystem: raft\nworkload: register\nduration: 5s\ncheck: [linearizable]\n"
    (plan,) = unfold(load_spec(written(tmp_path, text)), fabric="sim")
    assert [(part.name, part.system.name, part.servers) for part in plan.parts] == [("n", "raft", 3)]


@pytest.mark.parametrize(
    ("old", "new", "line", "path", "message"),
    [
        ("  us:", "  leader:", 4, "services.leader", "means something else among targets"),
        ("  us:", "  us1:", 4, "services.us1", "a letter at both ends"),
        ("  us:", "  lan:", 4, "services.lan", "is a region"),
        ("service: eu", "service: ue", 6, "workload[1].service", "there is no service 'ue'; there are us, eu"),
        ("nodes: 3, ", "nodes: 3, regions: {eu-west-1: 3}, ", 4, "services.us", "leave one out"),
        ("raft: {}}\nw", "}\nw", 5, "services.eu", "name exactly one system"),
        ("duration", "cluster: {nodes: 3}\nduration", 7, "cluster.nodes", "each service says where its servers are"),
        ("duration", "system: raft\nduration", 7, "system", "leave one out"),
        (
            "duration",
            "chaos: [{at: 1s, crash: {nodes: leader of asia}}]\nduration",
            7,
            "chaos[0].crash.nodes",
            "'leader of asia' can mean no server here",
        ),
    ],
)
def test_a_mistake_is_told_with_its_line(tmp_path, old, new, line, path, message):
    found = wrong(tmp_path, TWO.replace(old, new, 1))
    assert [(where, which) for where, which, _ in found] == [(line, path)]
    assert message in found[0][2]


OWN = """
from splitbrain.actors.service import Service
from splitbrain.actors.workload import Call, Workload


class Bank(Service):
    def on_pay(self, key, value):
        return value


class Transfers(Workload, frozen=True):
    functions = ("pay",)
    most: int = 10

    def call(self, rng, unique, seen):
        return Call("pay", "x", rng.randrange(self.most))
"""
BANK = """
name: bank
services: {bank: {use: bank.py:Bank}}
workload: {use: bank.py:Transfers, clients: 5, rate: 20/s, most: 3}
duration: 2s
"""


@pytest.fixture
def bank(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "bank.py").write_text(OWN)
    return tmp_path


@pytest.mark.costly
def test_a_workload_of_ones_own_runs_with_its_settings(bank):
    (run,) = splitbrain.run(written(bank, BANK), store=bank / "runs").runs
    history = run.recording().history
    assert {one.function for one in history} == {"pay"}
    assert {one.result for one in history} == {0, 1, 2}


@pytest.mark.parametrize(
    ("old", "new", "path", "message"),
    [
        ("most: 3", "least: 3", "workload.least", "unknown key 'least'"),
        ("Transfers,", "Payments,", "workload.use", "has no class Payments"),
        (
            "{use: bank.py:Transfers, clients: 5, rate: 20/s, most: 3}",
            "{calls: {mix: {steal: 100%}}}",
            "workload.calls",
            "bank has no function 'steal'; it has pay",
        ),
    ],
)
def test_a_wrong_workload_of_ones_own_is_told_with_its_place(bank, old, new, path, message):
    ((_, where, told),) = wrong(bank, BANK.replace(old, new))
    assert where == path
    assert message in told
