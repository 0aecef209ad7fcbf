"""What `validate` and the commands that simulate say about files with real servers. No server is started."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.command import refused, splitbrain

import splitbrain as library
from splitbrain.experiments.define.plan import encode
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.load import load_spec
from splitbrain.experiments.results.judge.judge import group_runs
from splitbrain.experiments.run.request import Changes, plans_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.search.hunt.attempt import RERUNS

RUN = 'run: exec "$PYTHON" "$CLIENT_DIR/mine_server.py"'
REST = "name: real\nworkload: {register: {rate: 20/s}}\nduration: 5s\nchaos: [{at: 1s, crash: {nodes: all}, for: 1s}]\n"
ETCD = REST + "cluster: {nodes: 3}\nsystem: etcd\ncheck: [linearizable]\n"


@pytest.fixture
def mine(tmp_path):
    assert splitbrain("new", tmp_path / "mine", "--server").code == 0
    return tmp_path / "mine.yaml"


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def written(folder, text):
    (folder / "real.yaml").write_text(text)
    return folder / "real.yaml"


def test_the_new_file_is_valid_without_warnings_and_is_planned_on_ray(mine):
    document = splitbrain("validate", mine, "--plan", "--json").document
    assert document["warnings"] == []
    assert [plan["fabric"] for plan in document["plans"]] == ["ray"]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("mine_client.py", "other.py", "system.server.client: there is no file"),
        (":Client", ":Cleint", "has no class Cleint; it has Client"),
        ("mine_client.py:Client", "mine_client", "write path/to/file.py:ClassName"),
        (RUN, "run: []", "system.server.run: the list is empty"),
        (RUN, "run: [{a: b}]", "is not a command"),
        (RUN, "run: x\n    variables: [LEVEL]", "system.server.variables: 'LEVEL' is not a variable; write NAME=value"),
        (RUN, "run: x\n    mtu: 100", "system.server.mtu: it must be from 576 to 65,535"),
        (RUN, "run: x\n    probe_every: 0s", "system.server.probe_every: it must be above 0"),
        (RUN, "run: x\n    after: [db]", "system.server.after: there is no real service 'db'"),
        ("keys: 4", "retry: {attempts: 2}", "register.retry: a real server would apply a repeated write twice"),
        ("duration: 10s", "duration: 10s\nrecord: inputs", "record: real servers can't be replayed"),
        ("duration: 10s", "duration: 10s\ncrash_points: all", "crash_points: only emulated nodes"),
    ],
)
def test_a_mistake_in_the_file_is_named_with_its_place(mine, old, new, says):
    edit(mine, old, new)
    assert says in refused(splitbrain("validate", mine))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("import json", "import jsn", "mine_client.py:3 can't be loaded: ModuleNotFoundError"),
        ("Client(Connection)", "Client", "Client is no splitbrain.servers.Connection"),
        ('("read", "write", "cas")', '("read", "write")', "no function 'cas'; it has read, write; change the workload"),
        ('("read", "write", "cas")', '"read"', "make it a tuple of names"),
        ('("read", "write", "cas")', "3", "make it a tuple of names"),
        ("def invoke", "def invok", "Client has no method invoke"),
        ("def invoke", "async def invoke", "Client.invoke must be a blocking method"),
        ("address, settings, timeout_s", "address", "def __init__(self, address, settings, timeout_s)"),
    ],
)
def test_a_mistake_in_the_client_is_found_without_a_server(mine, old, new, says):
    edit(mine.with_name("mine_client.py"), old, new)
    assert says in refused(splitbrain("validate", mine))


@pytest.mark.parametrize(
    ("services", "says"),
    [
        ("{a: {etcd: {}}, b: {raft: {}}}", "services.b: raft is emulated and a is real"),
        ("{a: {raft: {}}, b: {etcd: {}}}", "services.a: raft is emulated and b is real"),
        ("{a: {etcd: {after: [b]}}, b: {etcd: {after: [a]}}}", "a after b after a can never start"),
        ("{a: {etcd: {}}, b: {etcd: {}}}\ncheck: [linearizable of b]", "calls between real services are not recorded"),
    ],
)
def test_services_that_cannot_run_together_are_refused(tmp_path, services, says):
    assert says in refused(splitbrain("validate", written(tmp_path, f"{REST}services: {services}")))


def test_what_only_emulated_nodes_follow_is_a_warning_and_stays_in_their_variant(tmp_path):
    text = REST + "cluster: {nodes: 3, fsync: 2ms}\nsystem: raft\ncheck: [linearizable, raft-safety, invariants]\n"
    file = written(tmp_path, text + "variants: {emulated: {}, real: {system: etcd}}")
    document = splitbrain("validate", file, "--plan", "--json").document
    assert [warning["path"] for warning in document["warnings"]] == ["cluster.fsync", "check[1]", "check[2]"]
    assert [(plan["fabric"], plan["check"]) for plan in document["plans"]] == [
        ("sim", ["linearizable", "raft-safety", "invariants"]),
        ("ray", ["servers-up", "linearizable"]),
    ]


def test_an_expectation_pairs_an_emulated_run_with_a_real_one(tmp_path):
    file = written(tmp_path, ETCD + "variants: {emulated: {system: raft}, real: {}}")
    emulated, real = plans_of(str(file), tmp_path, Changes()).plans
    summary = SimpleNamespace(metrics={}, too_small=False, verdicts={}, why_partial="")

    def pairings(*plans):
        return {run[1] for run in group_runs([(plan, summary) for plan in plans])}

    assert len(pairings(emulated, real)) == 1
    assert len(pairings(emulated, replace(emulated, fabric="ray"), real)) == 2


def test_a_stored_plan_of_real_servers_stays_on_ray(tmp_path):
    (plan,) = plans_of(str(written(tmp_path, ETCD)), tmp_path, Changes(fabric="sim")).plans
    (tmp_path / "plan.json").write_bytes(encode(plan))
    (again,) = plans_of(str(tmp_path / "plan.json"), tmp_path, Changes(fabric="sim")).plans
    assert (plan.fabric, again.fabric) == ("ray", "ray")


@pytest.mark.parametrize("command", ["replay", "replay --fabric ray --steer", "why", "run --twice", "tip", "mystery"])
def test_a_command_that_simulates_refuses_in_one_line(tmp_path, command):
    name, *options = command.split()
    error = refused(splitbrain(name, written(tmp_path, ETCD), *options, store=tmp_path / "runs"))
    assert "needs the simulator" in error
    assert len(error.strip().splitlines()) == 1


def test_simulate_refuses(tmp_path):
    with pytest.raises(BadRequest, match="simulate needs the simulator"):
        library.simulate(written(tmp_path, ETCD), store=tmp_path)


@pytest.mark.parametrize("system", ["postgres", "redis"])
@pytest.mark.parametrize(("reads", "read_at"), [("primary", "leader"), ("any", "near")])
def test_reads_go_to_a_near_server_if_any_may_answer(tmp_path, system, reads, read_at):
    text = ETCD.replace("etcd", f"{{{system}: {{reads: {reads}}}}}")
    (plan,) = unfold(load_spec(written(tmp_path, text), fabric="ray"), fabric="ray")
    assert plan.workloads[0].settings["read_at"] == read_at


def test_the_library_hunts_with_the_reruns_of_the_command(tmp_path, monkeypatch):
    efforts = []

    def search(_, effort, *__, **___):
        efforts.append(effort)
        return SimpleNamespace(interrupted=False)

    monkeypatch.setattr("splitbrain.experiments.tools.search.hunt.hunting.hunt", search)
    library.hunt(written(tmp_path, ETCD), store=tmp_path)
    library.hunt(written(tmp_path, ETCD), store=tmp_path, reruns=7)
    assert [effort.reruns for effort in efforts] == [RERUNS, 7]
    with pytest.raises(BadRequest, match="reruns is -1"):
        library.hunt(written(tmp_path, ETCD), store=tmp_path, reruns=-1)
