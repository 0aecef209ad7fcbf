"""The key `like`: a file with it has the plans of the file with the product's keys pasted under its own."""

import json
import random
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest
import yaml

from splitbrain.experiments.compare.sides.parameters import differences
from splitbrain.experiments.define.plan.plan import decode, encode
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import InvalidFile, load_spec, products
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import read_extended, spec_of
from splitbrain.experiments.define.spec.messages import SYSTEM_OF_PRODUCT
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.hunt.own_schedule import own_run
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping
from splitbrain.experiments.views.reference import glossary

BASE = {"name": "like", "duration": "2s", "cluster": {"nodes": 3}, "workload": "register", "check": ["linearizable"]}
ETCD, CASSANDRA = {"raft": {"like": "etcd"}}, {"dynamo": {"like": "cassandra"}}
OWN_VALUES = {
    "dynamo": {"r": [2, "all"], "quorum": ["sloppy"], "ask": ["all"], "detector": ["swim", "none"], "batch": [8]},
    "raft": {"heartbeat": ["50ms", None], "pre_vote": [False], "reads": ["log"], "forward": [False], "batch": [8]},
    "cluster": {"transport": ["datagram", "tcp"], "tcp_timeout": ["9s"], "fsync": ["3ms"]},
    "workload": {"routing.failover": ["anywhere", "never"], "routing.choose": ["spread"], "timeout": ["700ms"]},
}
WAYS = ("file", "base", "variant", "matrix", "set", "sweep", "scenario")


def spec(**keys):
    return spec_of(tree_of(BASE | keys, "like.yaml"), Path("like.yaml"), {})


def plans(**keys):
    return unfold(spec(**keys), fabric="sim")


def settings(plan):
    return plan.cluster, plan.parts, plan.workloads


def errors(**keys):
    with pytest.raises(InvalidFile) as raised:
        spec(**keys)
    return [(problem.path, problem.message) for problem in raised.value.problems]


def flat(value, path):
    if not isinstance(value, dict):
        return {path: value}
    return {dotted: leaf for key, inner in value.items() for dotted, leaf in flat(inner, f"{path}.{key}").items()}


def nested(values):
    document = {}
    for path, value in values.items():
        *above, last = path.split(".")
        inner = document
        for key in above:
            inner = inner.setdefault(key, {})
        inner[last] = value
    return document


@pytest.fixture
def changed(monkeypatch):
    """Replaces parts of a product's file."""
    keys = {product: products._keys_of(product) for product in SYSTEM_OF_PRODUCT}
    monkeypatch.setattr(products, "_keys_of", keys.get)
    return lambda product, **parts: keys.update({product: keys[product] | parts})


def plan_written_in_any_way(values, fixed, folder, rng):
    """The plan of a file that gets each of the values in one of the ways to set a value."""
    by_way = {way: {} for way in WAYS}
    for path, value in values.items():
        by_way[rng.choice(WAYS)][path] = value
    file = nested(by_way["file"]) | {"extends": "base.yaml", "variants": {"only": by_way["variant"]}}
    file |= {"matrix": {path: [value] for path, value in by_way["matrix"].items()}}
    file |= {"scenarios": {"one": by_way["scenario"] | {"chaos": []}}}
    (folder / "base.yaml").write_text(json.dumps(nested(fixed | by_way["base"])))
    (path := folder / "file.yaml").write_text(json.dumps(file))
    sets, swept = ({key: json.dumps(value) for key, value in by_way[way].items()} for way in ("set", "sweep"))
    (plan,) = unfold(spec_of(read_extended(path), path, sets, sweep=[tuple(swept.items())]), fabric="sim")
    return plan


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(20))
@pytest.mark.parametrize(("product", "system"), SYSTEM_OF_PRODUCT.items())
def test_a_file_has_the_plan_of_the_product_pasted_under_its_own_keys(tmp_path, product, system, seed):
    rng = random.Random(seed)
    fixed = {"name": "like", "duration": "2s", "workload.register.keys": 4, "workload.set.keys": 4}
    if rng.random() < 0.5:
        at, callers = f"system.{system}", ["register", "set"]
        fixed |= {"cluster.nodes": 3}
    else:
        names = rng.sample(["db", "other"], 2)
        called = rng.choice([None, *names])
        at, callers = f"services.db.{system}", ["register", "set"] * ((called or names[0]) == "db")
        fixed |= {f"services.{name}.nodes": 3 for name in names} | {"services.other.raft.batch": 4}
        fixed |= {"workload.service": called}
    places = {at: system, "cluster": "cluster", "workload.register": "workload", "workload.set": "workload"}
    own = {
        f"{place}.{key}": rng.choice(values)
        for place, part in places.items()
        for key, values in OWN_VALUES[part].items()
        if rng.random() < 0.4
    }
    keys = yaml.safe_load(products.file_of(product).read_text())
    given = flat(keys["system"][system], at) | flat(keys.get("cluster", {}), "cluster")
    for name in callers:
        given |= flat(keys.get("workload", {}), f"workload.{name}")

    plan = plan_written_in_any_way(own | {f"{at}.like": product}, fixed, tmp_path, rng)

    assert settings(plan) == settings(plan_of(nested(fixed | given | own)))


@pytest.mark.parametrize(("product", "system"), SYSTEM_OF_PRODUCT.items())
def test_a_product_has_only_keys_that_apply_and_causes_no_warning(product, system):
    keys = yaml.safe_load(products.file_of(product).read_text())
    assert keys.keys() <= {"system", "cluster", "workload"}
    assert list(keys["system"]) == [system]
    plans(system=system, workload={"register": keys.get("workload", {})})  # a misspelt key would be left out silently
    assert spec(system={system: {"like": product}}).warnings == ()


def test_each_file_is_a_product():
    assert {path.stem for path in products.FOLDER.glob("*.yaml")} == set(SYSTEM_OF_PRODUCT)


@pytest.mark.parametrize("other", ["raft", "dynamo", {"raft": {"batch": 2}}, {"etcd": {"clock": "virtual"}}])
def test_a_variant_with_another_system_inherits_nothing(other):
    (replaced,), (plain,) = plans(system=CASSANDRA, variants={"other": {"system": other}}), plans(system=other)
    assert settings(replaced) == settings(plain)
    assert replaced.likes is msgspec.UNSET


def test_null_turns_the_product_off():
    like, off = plans(system=ETCD, matrix={"system.raft.like": ["etcd", None]})
    assert settings(like) != settings(off) == settings(plans(system="raft")[0])


@pytest.mark.parametrize(
    ("workload", "routing"),
    [
        ("register", ("auto", "region")),
        ({"register": None}, ("auto", "region")),
        ([{"name": "users", "register": {"routing": "spread"}}], ("spread", "region")),
        ("OWN:Plain", ("auto", "region")),
        ({"use": "OWN:Plain", "with": {"routing": "spread"}}, ("spread", "region")),
        ({"use": "OWN:Plain", "routing": {"failover": "never"}}, ("auto", "never")),
        ({"use": "OWN:Routed"}, "own"),
    ],
)
def test_each_form_of_a_workload_gets_the_keys_that_it_has(tmp_path, changed, workload, routing):
    changed("cassandra", workload={"routing": {"failover": "region"}, "zipf_of_another_workload": 1})
    (tmp_path / "own.py").write_text(
        "from splitbrain.experiments.measure.workloads import WORKLOADS\n"
        "class Plain(WORKLOADS['register'], frozen=True): pass\n"
        "class Routed(Plain, frozen=True, kw_only=True):\n"
        "    routing: str = 'own'\n"
    )
    workload = json.loads(json.dumps(workload).replace("OWN", str(tmp_path / "own.py")))
    (plan,) = plans(system=CASSANDRA, workload=workload)
    found = msgspec.to_builtins(plan.workloads[0].settings["routing"])
    assert ((found["choose"], found["failover"]) if isinstance(found, dict) else found) == routing


def test_cassandra_has_its_tcp_timeout():
    (plan,) = plans(system=CASSANDRA)
    assert plan.cluster.tcp_timeout_ns == 30 * 10**9


@pytest.mark.parametrize(("first", "second"), [(ETCD, CASSANDRA), (CASSANDRA, ETCD)])
def test_both_products_share_the_tcp_timeout_of_etcd_or_the_user(first, second):
    services = {"a": first | {"nodes": 3}, "b": second | {"nodes": 3}}
    (plan,) = plans(services=services, cluster={})
    assert (plan.cluster.tcp_timeout_ns, plan.cluster.tcp_reconnect_every_ns) == (5 * 10**9, 10**9)
    (plan,) = plans(services=services, cluster={"tcp_timeout": "1s"})
    assert (plan.cluster.transport, plan.cluster.tcp_timeout_ns) == ("tcp", 10**9)


def test_only_the_users_own_idle_settings_get_a_warning(changed):
    changed("cassandra", system={"dynamo": {"phi_threshold": 9}}, cluster={"transport": "tcp", "tcp_timeout": "5s"})
    datagrams = {"nodes": 3, "transport": "datagram"}
    assert spec(system=CASSANDRA, cluster=datagrams).warnings == ()
    own = spec(system={"dynamo": {"like": "cassandra", "phi_threshold": 9}}, cluster=datagrams | {"tcp_timeout": "5s"})
    assert {warning.path for warning in own.warnings} == {"system.dynamo.phi_threshold", "cluster.tcp_timeout"}


def test_an_error_in_a_products_value_is_at_the_line_of_like(tmp_path):
    text = "name: a\nduration: 1s\ncluster: {nodes: 3}\nsystem:\n  raft:\n    election_timeout: 50ms..90ms\n"
    (path := tmp_path / "a.yaml").write_text(f"{text}    like: etcd\nworkload: register\n")
    with pytest.raises(InvalidFile) as raised:
        load_spec(path)
    (problem,) = raised.value.problems
    assert (problem.line, problem.path) == (7, "system.raft.heartbeat")
    assert problem.message.endswith("`like: etcd` sets this key unless you do")


@pytest.mark.parametrize(
    "keys",
    [
        {"system": {"raft": {"like": "cassandra"}}},
        {"system": {"dynamo": {"like": "riak"}}},
        {"system": {"dynamo": {"like": ["cassandra"]}}},
        {"system": {"dynamo": {"like": {"cassandra": {}}}}},
        {"system": {"multi-raft": {"like": "etcd"}}},
        {"system": {"queue": {"raft": {"like": "etcd"}}}, "workload": "messages", "check": []},
        {"services": {"db": ETCD | {"groups": 2, "nodes": 3}}, "cluster": {}},
    ],
)
def test_a_wrong_like_gets_one_error_that_lists_what_exists(keys):
    ((path, message),) = errors(**keys)
    assert path.endswith(".like")
    assert "dynamo: {like: cassandra} or raft: {like: etcd} or raft: {like: paper}" in message


def test_the_error_for_the_system_cassandra_has_a_line_to_paste():
    ((_, message),) = errors(system="cassandra")
    assert "write system: {dynamo: {like: cassandra}};" in message
    assert "dynamo-vs-cassandra" in message
    assert "write db: {dynamo: {like: cassandra}};" in errors(services={"db": "cassandra"}, cluster={})[0][1]


def test_a_hunts_documents_need_no_product(changed):
    hunt = {"vary": {"workload.register.routing": ["spread"], "system.dynamo.r": [3]}}
    chaos = [{"at": "1s", "for": "500ms", "crash": {"nodes": "n1"}}]
    swarm = swarm_of_mapping(BASE | {"system": CASSANDRA, "hunt": hunt, "chaos": chaos})
    own_runs = [own.document for seed in range(20) if (own := own_run(swarm, seed, 0))]
    documents = [draw_document(swarm, 1), *own_runs]
    before = list(map(plan_of, documents))
    assert len(own_runs) > 1
    assert all(plan.system.settings["conflicts"] == "lww" for plan in before)
    assert before[0].system.settings["r"] == 3
    assert documents[0]["workload"]["register"]["routing"].items() >= {("choose", "spread"), ("failover", "region")}
    changed("cassandra", system={"dynamo": {"batch": 1}})
    assert list(map(plan_of, documents)) == before


def test_a_comparison_names_the_product_in_place_of_its_settings():
    variants = {"a": {"system.dynamo.w": 3}, "b": {"system.dynamo": {"like": "cassandra", "conflicts": "hybrid"}}}
    origin = SimpleNamespace(environment=dict, commit="")
    runs = [SimpleNamespace(plan=plan, origin=origin) for plan in plans(system="dynamo", variants=variants)]
    found = {one.path: one.values for one in differences({run.plan.variant: [run] for run in runs})}
    assert found.keys() == {"variant", "system.dynamo.like", "system.dynamo.w", "system.dynamo.conflicts"}
    assert found["system.dynamo.like"] == {"a": None, "b": "cassandra"}


def test_a_stored_plan_needs_no_product_and_is_not_the_plan_of_a_changed_one(changed):
    (plan,) = plans(system=CASSANDRA)
    stored = encode(plan)
    changed("cassandra", system={"dynamo": {"conflicts": "hybrid"}})
    assert decode(stored).system.settings["conflicts"] == "lww"
    assert encode(decode(stored)) == stored != encode(plans(system=CASSANDRA)[0])


def test_an_order_stands_in_for_the_products_transport(tmp_path):
    assert plans(system=ETCD, order=[{"wait": "1s"}])[0].cluster.transport == "datagram"
    (path := tmp_path / "a.yaml").write_text(json.dumps(BASE | {"system": CASSANDRA}))
    target = read_target(path, Bounds(), sets={})
    assert target.is_in_order
    assert "like" not in target.document["system"]["dynamo"]


@pytest.mark.parametrize(("product", "system"), SYSTEM_OF_PRODUCT.items())
def test_explain_prints_a_products_file_and_its_system_points_to_it(product, system):
    keys = yaml.safe_load(products.file_of(product).read_text())
    for word in (product, "like"):
        (entry,) = (term for term in glossary.find(word) if (term.kind, term.name) == ("product", product))
        printed = entry.paragraph.partition("\n\n")[2]
        assert yaml.safe_load(printed) == keys
        assert all(line.strip() in products.file_of(product).read_text() for line in printed.splitlines())
        assert " # " in printed
    assert f"`splitbrain explain {product}`" in glossary.find(system)[0].paragraph
