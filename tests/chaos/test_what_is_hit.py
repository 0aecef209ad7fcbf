"""Every fault with every form of target, against the simulator's own state instead of the fault's record."""

from itertools import combinations, permutations
from types import SimpleNamespace

import msgspec
import pytest

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.settings import SECOND, Unit
from splitbrain.benchmarks.fault_effects import CASES
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.targets import TARGET_WORDS
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.models.node_impairments import NodeImpairments
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.define.spec.setting_text import units
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of

SERVERS, CLIENT = set(range(7)), 7
US, EU, ASIA = REGIONS = {0, 1, 2}, {3, 4}, {5, 6}
LEADER, HOTTEST = 3, 5


def any_of(servers, count):
    return list(map(set, combinations(servers, count)))


FORMS = {
    "n2": [{1}],
    "n2,n6": [{1, 5}],
    "n2..n4": [{1, 2, 3}],
    "eu-west-1": [EU],
    "all": [SERVERS],
    **{word: [{LEADER}] for word in ("leader", "primary", "coordinator", "leader of n")},
    **{word: [{HOTTEST}] for word in ("hottest", "teller")},
    "minority": [{0, 1, 2}],
    "majority": [{0, 1, 2, 3}],
    "not leader": [SERVERS - {LEADER}],
    "not n1..n5": [ASIA],
    "follower": any_of(SERVERS - {LEADER}, 1),
    "follower,follower,follower": any_of(SERVERS - {LEADER}, 3),
    "random": any_of(SERVERS, 1),
    "random,n1..n4": [{0, 1, 2, 3, other} for other in (4, 5, 6)],
    "random 2": any_of(SERVERS, 2),
    "40%": any_of(SERVERS, 3),
    "random minority": any_of(SERVERS, 3),
    "random majority": any_of(SERVERS, 4),
    "random region": list(REGIONS),
    "random in eu-west-1": any_of(EU, 1),
    "follower in eu-west-1": [EU - {LEADER}],
    "60% in us-east-1": any_of(US, 2),
}
"""A target -> the sets of servers that it may mean."""

SETTINGS = {case.fault: case.settings for case in CASES} | {"configure": {"setting": "batch", "to": 1}}
SETTINGS |= {name: SETTINGS[name] | {"stop": "crash"} for name in ("rolling_restart", "upgrade", "configure")}
IN_MESSAGE = ("add_node", "remove_node", "force_quorum", "members", "transfer")
# These are tested one by one.
APART = ("command", "failed_call", "replace_node", "leave_joint", "request", "deliver", "drop", "hold", "repair")
KEYS = {name: [key for key, unit in units(kind).items() if unit is Unit.TARGET] for name, kind in FAULTS.items()}


@pytest.fixture(scope="module")
def setup():
    document = {
        "name": "hit",
        "cluster": {"regions": {"us-east-1": 3, "eu-west-1": 2, "ap-south-1": 2}},
        "system": "raft",
        "workload": {"manual": {"client_regions": "us-east-1"}},
        "duration": "60s",
    }
    return setup_of(plan_of(document), name="hit")


class Hit:
    """What the simulator has down, paused, impaired or on its links at any time of one fault. No protocol runs."""

    def __init__(self, setup, name, settings, *, seed=1):
        step = Step(name, SETTINGS.get(name, {}) | settings, when="each Committed")
        controller = Controller((step,), seed=seed, duration_ns=60 * SECOND)
        loop = SimLoop(setup, Journal(None, host="sim", origin_ns=0), controller)
        self.nodes, self.links, self.messages = set(), set(), {}
        loop.hand = self.messages.__setitem__
        controller.begin(SimControl(loop), lambda event: None)
        for node in (*SERVERS, CLIENT):
            loop.start(node)
        controller.advance(0)
        controller.observe(LEADER, RoleChanged("leader", 1))
        controller.observe(HOTTEST, Committed(1, 1))
        for _ in range(2 * len(SERVERS)):  # enough for a fault that goes server by server
            if (due_ns := controller.due_ns()) is not None:
                loop.now_ns = due_ns
                controller.advance(due_ns)
                self.look(loop)

    def look(self, loop):
        for node in (*SERVERS, CLIENT):
            state = loop.nodes.get(node)
            if state is None or state.paused or state.impairments != NodeImpairments():
                self.nodes.add(node)
        self.links |= {pair for pair in permutations((*SERVERS, CLIENT), 2) if loop.network.link(*pair).rules}


def links(*groups):
    """The links between any two of these groups, both ways."""
    return {(a, b) for one, other in permutations(groups, 2) for a in one for b in other if a != b}


def meant(name, nodes):
    """(nodes, links) that a fault on these nodes is documented to hit."""
    everyone = {*SERVERS, CLIENT}
    whole = {node for region in (US | {CLIENT}, EU, ASIA) if region & nodes for node in region}
    special = {
        "region_outage": (whole & SERVERS, set()),
        "region_cut": (set(), links(whole, everyone - whole)),
        "partition": (set(), links(nodes, SERVERS - nodes)),
        "half_open": (set(), {link for link in links(nodes, everyone) if link[0] in nodes}),
    }
    if FAULTS[name].is_on_links or name == "swizzle_clog":
        return set(), links(nodes, everyone)
    return special.get(name, (nodes, set()))


def each_form(setup, name, key, forms=FORMS, **settings):
    for seed, (form, allowed) in enumerate(forms.items()):
        yield form, allowed, Hit(setup, name, {**settings, key: form.split(",")}, seed=seed)


def test_the_table_has_every_word():
    assert set(TARGET_WORDS) <= set(FORMS)


@pytest.mark.costly
@pytest.mark.parametrize(
    ("name", "key"),
    [
        *((name, keys[0]) for name, keys in KEYS.items() if keys and name not in IN_MESSAGE + APART),
        ("crash", "host_of"),
    ],
)
def test_a_fault_hits_its_target_and_nothing_else(setup, name, key):
    clients = {
        word: [{CLIENT}] for word in ("clients", "c1", "clients in us-east-1") if FAULTS[name].may_target_clients
    }
    for form, allowed, hit in each_form(setup, name, key, FORMS | clients):
        if name == "partition" and form in ("eu-west-1", "random region"):  # clients go with their regions
            assert (hit.nodes, hit.links) in (meant("region_cut", nodes) for nodes in allowed), form
        else:
            assert (hit.nodes, hit.links) in (meant(name, nodes) for nodes in allowed), form


@pytest.mark.costly
@pytest.mark.parametrize("name", [name for name, keys in KEYS.items() if "peers" in keys])
def test_peers_narrow_a_fault_to_their_links(setup, name):
    for form, allowed, hit in each_form(setup, name, "peers", nodes=["n1"]):
        assert hit.links, form
        assert hit.links in (links({0}, peers) for peers in allowed), form


@pytest.mark.costly
@pytest.mark.parametrize("name", IN_MESSAGE)
def test_a_command_names_its_target(setup, name):
    for form, allowed, hit in each_form(setup, name, KEYS[name][0]):
        if name == "transfer" and len(allowed[0]) > 1:
            assert not hit.messages, form
            continue
        (message,) = set(hit.messages.values())
        named = msgspec.structs.astuple(message)[name == "remove_node"]
        assert ({named} if name == "transfer" else set(named)) in allowed, form


def test_a_request_goes_to_the_first_server_of_its_target(setup):
    for form, allowed, hit in each_form(setup, "request", "to", function="read"):
        assert msgspec.structs.astuple(hit.messages[CLIENT])[0] in map(min, allowed), form


def test_a_repair_goes_to_each_server_of_its_target(setup):
    for form, allowed, hit in each_form(setup, "repair", "nodes"):
        assert set(hit.messages) in allowed, form


def test_leave_joint_reaches_the_whole_cluster(setup):
    for form, _, hit in each_form(setup, "leave_joint", "nodes"):
        assert set(hit.messages) == SERVERS, form


def test_servers_are_replaced_by_others(setup):
    for form, allowed in FORMS.items():
        if (count := len(allowed[0])) <= 3 and form != "random region" and not form.startswith("not"):
            change = Hit(setup, "replace_node", {"nodes": form.split(","), "by": [f"random {count}"]}).messages[0]
            assert set(change.leaving) in allowed, form
            assert len({*change.leaving, *change.coming}) == 2 * count, form


@pytest.mark.parametrize(
    ("groups", "clients", "expected"),
    [
        ("n1 n2 n3", False, ({0}, {1}, {2})),
        ("rest leader n1..n3", False, ({4, 5, 6}, {LEADER}, US)),
        ("leader eu-west-1 rest,c1", False, ({LEADER}, {4}, US | ASIA | {CLIENT})),
        ("eu-west-1 n1 n2,n3 rest", True, (EU, {0}, {1, 2, CLIENT}, ASIA)),
    ],
)
def test_groups_are_cut_off_from_each_other(setup, groups, clients, expected):
    between = [group.split(",") for group in groups.split()]
    assert Hit(setup, "partition", {"isolate": None, "between": between, "clients": clients}).links == links(*expected)


@pytest.mark.parametrize("between", [[["n1"], ["n2"]], [["n2"], ["n1"]], [["n1"], ["n2"], ["n4"]]])
def test_the_clients_of_a_bystander_join_no_side(between):
    document = {
        "name": "bystander",
        "cluster": {"regions": dict.fromkeys(["us-east-1", "eu-west-1", "ap-southeast-1", "sa-east-1"], 1)},
        "system": "raft",
        "workload": {"register": {"client_regions": ["ap-southeast-1", "ap-southeast-2"]}},  # both are nearest to n3
        "duration": "2s",
        "chaos": [{"at": "1s", "partition": {"between": between, "clients": True}}],
    }
    plan, laid = plan_of(document), []
    topology = setup_of(plan, name="bystander").topology
    fault = msgspec.convert(plan.chaos[0].settings, FAULTS["partition"])
    control = SimpleNamespace(topology=topology, lay=laid.extend)
    fault.inject(control, lambda names: tuple(int(name[1:]) - 1 for name in names), None)
    assert [any(client in rule.sources for rule in laid) for client in topology.clients] == [False, False]


@pytest.mark.parametrize(("shape", "cut"), [({"between": [["random"]] * 4}, 12), ({"bridge": ["random"]}, 18)])
def test_drawn_partitions_always_have_their_shape(setup, shape, cut):
    hits = (Hit(setup, "partition", {"isolate": None, **shape}, seed=seed) for seed in range(20))
    assert {len(hit.links) for hit in hits} == {cut}
