"""The defaults of a workload that follow from the systems, and that a file's designs share."""

from pathlib import Path

import pytest

from splitbrain.actors.protocols.dynamo.ring import first_members
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.multi_raft.ranges import Directory, first_ranges, key_hash
from splitbrain.actors.state.ring import partition_of, ring_of
from splitbrain.experiments.define.plan.layout import users_by_region
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.run.trial import try_document

US, EU, AP = "us-east-1", "eu-west-1", "ap-southeast-1"
WORLD = [US, EU, AP]
OWN = """from splitbrain.experiments.measure.workloads.register import Register

class Inherits(Register, frozen=True): ...

class Declares(Register, frozen=True):
    keys: int = 2
"""


def document(**keys):
    file = {"name": "x", "cluster": {"nodes": 3}, "system": "raft", "workload": "register", "duration": "2s"} | keys
    if "services" in keys:
        del file["system"], file["cluster"]
    return file


def plans(chosen=None, sweep=((),), **keys):
    return unfold(spec_of(tree_of(document(**keys), "x"), Path("x"), {}, chosen=chosen, sweep=sweep), fabric="sim")


def values(setting, **keys):
    """A setting of the first workload in each plan."""
    return [plan.workloads[0].settings[setting] for plan in plans(**keys)]


def users(**keys):
    return [set(users_by_region(plan)) for plan in plans(**keys)]


@pytest.mark.parametrize(
    ("system", "workload", "read_at"),
    [
        ({"raft": {"reads": "stale"}}, {}, "near"),
        ({"raft": {"reads": "follower"}}, {}, "near"),
        ({"multi-raft": {"reads": "stale"}}, {}, "near"),
        ({"raft": {"reads": "lease"}}, {}, "leader"),
        ({"raft": {"reads": "stale"}}, {"read_at": "leader"}, "leader"),
        ({"raft": {"reads": "stale"}}, {"routing": "leader"}, "leader"),
        ({"raft": {"like": "etcd"}}, {}, "leader"),  # its clients choose the nearest server for everything
    ],
)
def test_reads_are_near_if_followers_may_answer_and_the_file_is_silent(system, workload, read_at):
    assert values("read_at", system=system, workload={"register": workload}) == [read_at]


@pytest.mark.parametrize(("workload", "read_at"), [("list-append", "near"), ("bank", "leader")])
def test_only_transactions_that_are_known_before_go_to_followers(workload, read_at):
    services = {"db": {"nodes": 3, "transactions": {"raft": {"reads": "stale"}}}}
    assert values("read_at", services=services, workload=workload) == [read_at]


def test_only_the_service_that_a_workload_calls_decides_where_it_reads():
    services = {"db": {"nodes": 2, "log-shipping": {"reads": "any"}}, "monitor": {"monitor": {}}}
    workloads = [{"name": name, "register": {}, "service": name} for name in ("db", "other")]
    (plan,) = plans(services=services | {"other": {"nodes": 3, "raft": {}}}, workload=workloads)
    assert [workload.settings["read_at"] for workload in plan.workloads] == ["near", "leader"]


def test_stale_reads_fail_linearizability_by_default():
    system = {"raft": {"reads": "stale", "election_timeout": "1s..2s", "first_leader": US}}
    file = document(cluster={"regions": WORLD}, system=system, workload={"register": {"rate": "60/s"}})
    assert "linearizable" in try_document(file | {"check": ["linearizable"]}).violated


@pytest.mark.parametrize("workload", ["register", "set"])
@pytest.mark.parametrize("nodes", [4, 5, 6, 9, 12, 30])
def test_each_server_of_dynamo_owns_a_default_key(workload, nodes):
    (keys,) = values("keys", system="dynamo", cluster={"nodes": nodes}, workload=workload)
    servers = range(nodes)
    settings = DynamoSettings()._resolved_for(servers)
    ring = ring_of(first_members(settings, servers, ["lan"] * nodes), settings.layout())
    owners = (ring.owners(partition_of(f"k{number}", ring.layout)) for number in range(1, keys + 1))
    assert set().union(*owners) == set(servers)


@pytest.mark.parametrize("groups", [2, 8, 32, 100])
def test_each_group_of_multi_raft_holds_a_default_key(groups):
    (keys,) = values("keys", system={"multi-raft": {"groups": groups}})
    directory = Directory(first_ranges(groups, 3, range(3), ["lan"] * 3, spread="nodes", scatter=False))
    assert len({id(directory.find(key_hash(f"k{number}"))) for number in range(1, keys + 1)}) == groups


@pytest.mark.parametrize(
    ("system", "nodes", "workload", "keys"),
    [
        ("raft", 30, "register", 8),
        ("raft", 5, "set", 1),
        ("dynamo", 3, "set", 1),
        ("dynamo", 5, "register", 8),
        ("dynamo", 30, {"register": {"keys": 8}}, 8),
    ],
)
def test_keys_stay_if_they_are_written_or_reach_every_server(system, nodes, workload, keys):
    assert values("keys", system=system, cluster={"nodes": nodes}, workload=workload) == [keys]


def test_the_default_keys_stay_within_the_limit_on_final_reads():
    assert values("keys", system="dynamo", cluster={"nodes": 2_000}, final={}) == [500]


def test_keys_reach_the_partitions_of_a_log_behind_the_service_that_is_called():
    log = {"nodes": 3, "broker": {"partitions": 100}}
    services = {"shop": {"sender": {}}, "log": log, "keeper": {"keeper": {}}, "inbox": {"inbox": {}}}
    assert values("keys", services=services, workload="messages")[0] > 500


@pytest.mark.parametrize(("name", "keys"), [("Inherits", 76), ("Declares", 2)])
def test_a_class_that_declares_keys_keeps_them(tmp_path, name, keys):
    (tmp_path / "own.py").write_text(OWN)
    variants = {"raft": {}, "dynamo": {"system": "dynamo", "cluster.nodes": 30}}
    assert values("keys", workload=f"{tmp_path}/own.py:{name}", variants=variants) == [keys, keys]


@pytest.mark.parametrize("workload", ["register", {"register": None}, [{"register": {}}]])
def test_designs_have_the_keys_of_the_one_that_needs_most(workload):
    assert values("keys", system="dynamo", workload=workload, matrix={"cluster.nodes": [3, 30]}) == [76, 76]


def test_a_variant_keeps_the_keys_that_it_names():
    variants = {"small": {}, "named": {"workload.register.keys": 3}, "large": {"cluster.nodes": 30}}
    assert values("keys", system="dynamo", variants=variants) == [76, 3, 76]


AMERICA = {"cluster.regions": ["us-east-1a", "us-east-1b", "us-east-1c"]}


@pytest.mark.parametrize(
    "designs",
    [
        {"variants": {"world": {}, "america": AMERICA}},
        {"variants": {"world": {}, "america": AMERICA}, "chosen": "america"},
        {"variants": {"world": {}, "america": AMERICA}, "scenarios": {"calm": {"chaos": []}}},
        {"matrix": {"cluster.regions": [WORLD, [EU]]}},
        {"sweep": [(("cluster.regions", f"[{', '.join(regions)}]"),) for regions in (WORLD, [EU])]},
    ],
    ids=["variants", "one chosen", "scenarios", "matrix", "sweep"],
)
def test_all_designs_have_the_users_of_the_first(designs):
    assert users(cluster={"regions": WORLD}, **designs) == [set(WORLD)] * 2


def test_an_expectation_may_name_users_that_a_variant_has_from_the_first():
    expect = [f"latency_p50_ms[region={AP}] < 1s"]
    assert len(plans(cluster={"regions": WORLD}, variants={"world": {}, "america": AMERICA}, expect=expect)) == 2


def test_users_that_a_variant_names_are_only_its_own():
    variants = {"named": {"workload.register.client_regions": AP}, "world": {}, "europe": {"cluster.regions": [EU]}}
    assert users(cluster={"regions": WORLD}, variants=variants) == [{AP}, set(WORLD), set(WORLD)]


def test_a_design_keeps_its_users_if_its_profile_lacks_those_of_the_first():
    variants = {"local": {}, "world": {"cluster.regions": WORLD}, "europe": {"cluster.regions": [EU]}}
    local, *others = users(variants=variants)
    assert local.isdisjoint(WORLD)
    assert others == [set(WORLD)] * 2


def test_a_design_with_few_clients_does_not_confine_the_users_of_others():
    assert users(cluster={"regions": WORLD}, matrix={"workload.register.clients": [1, 9]}) == [{US}, set(WORLD)]


@pytest.mark.parametrize(
    "mistake",
    [
        {"system": "rafts"},
        {"system": {"multi-raft": {"groups": 0}}},
        {"system": {"dynamo": {"n": 0}}},
        {"cluster.regions": ["nowhere"]},
        {"cluster.nodes": 0},
        {"workload": "missing.py:Own"},
        {"workload": [{"register": {}, "service": "none"}]},
        {"services": {}},
    ],
)
def test_an_invalid_variant_gets_its_usual_error(mistake):
    with pytest.raises(InvalidFile):
        plans(variants={"valid": {}, "invalid": mistake})
