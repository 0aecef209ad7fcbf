"""A fault on the links between regions also hits the clients there."""

import pytest
from support.laws.experiment import run

from splitbrain.chaos.region_ends import are_regions
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.results.overview.fault_words import fault_title
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.resolve import resolve_document

US, EU, AP, FAR = "us-east-1", "eu-west-1", "ap-southeast-1", "sa-east-1"
IN_US, IN_EU, IN_AP, IN_FAR = {"n1", "c1"}, {"n2", "c2"}, {"n3", "c3"}, {"c4"}


def document(fault):
    return {
        "name": "ends",
        "cluster": {"regions": [US, EU, AP]},
        "system": {"raft": {"election_timeout": "1s..2s", "first_leader": US}},
        "workload": {"register": {"rate": "40/s", "client_regions": [US, EU, AP, FAR]}},
        "duration": "2s",
        "chaos": [{"at": "500ms", **fault}],
    }


def recorded(fault):
    return run(document(fault)).recording


def links_hit(fault):
    recording = recorded(fault)
    name, hit = recording.topology.name, set()
    for sources, targets in recording.faults[0].links:
        hit |= {(name(source), name(target)) for source in sources for target in targets}
    return hit


def between(first, second):
    return {link for one in first for other in second for link in ((one, other), (other, one))}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("fault", "settings"),
    [("delay", {"time": "1ms"}), ("loss", {"share": "1%"}), ("duplicate", {"share": "1%"}), ("partition", {})],
)
@pytest.mark.parametrize(
    ("ends", "first", "second"),
    [
        ([US, AP], IN_US, IN_AP),
        ([US, [EU, FAR]], IN_US, IN_EU | IN_FAR),
        ([US, f"not {US}"], IN_US, IN_EU | IN_AP | IN_FAR),
        ([US, FAR], {"n1"}, IN_FAR),
        (["n1", "n3"], {"n1"}, {"n3"}),
        (["leader", AP], {"n1"}, {"n3"}),
        ([f"all in {US}", f"all in {AP}"], {"n1"}, {"n3"}),
    ],
)
def test_clients_are_at_the_ends_only_if_both_name_regions(fault, settings, ends, first, second):
    assert links_hit({fault: {"between": ends, **settings}}) == between(first, second)


@pytest.mark.parametrize(
    ("partition", "first", "second"),
    [
        ({"isolate": EU}, IN_EU, IN_US | IN_AP | IN_FAR),
        ({"between": ["rest", EU]}, IN_EU, IN_US | IN_AP | IN_FAR),
        ({"isolate": EU, "clients": False}, {"n2"}, {"n1", "n3"}),
        ({"isolate": [EU, "n3"]}, {"n2", "n3"}, {"n1"}),
        ({"isolate": f"clients in {EU}"}, {"c2"}, {"n1", "n2", "n3"}),
    ],
)
def test_the_rest_of_a_partition_by_regions_has_the_other_clients(partition, first, second):
    assert links_hit({"partition": partition}) == between(first, second)


DRAWN = [
    {"partition": {"halves": "regions"}},
    {"partition": {"isolate": "random region"}},
    {"delay": {"between": ["random region", "random region"], "time": "1s"}},
]


@pytest.mark.parametrize("fault", DRAWN)
def test_clients_go_with_the_regions_that_are_drawn(fault):
    hit = links_hit(fault)
    of_servers = {(source, target) for source, target in hit if source[0] == target[0] == "n"}
    assert of_servers
    assert all((f"c{source[1]}", target) in hit for source, target in of_servers)
    assert not any((f"c{number}", f"n{number}") in hit for number in "123")


@pytest.mark.costly
@pytest.mark.parametrize("fault", [*DRAWN, {"delay": {"between": [US, AP], "time": "1s"}}])
def test_a_fault_that_a_hunt_writes_out_hits_the_same_links(fault):
    failing = document(fault) | {"expect": ["availability < 0%"]}
    resolved = resolve_document(failing, violation=next(iter(try_document(failing).violated)))
    (step,) = resolved.document["chaos"]
    assert resolved.is_explicit
    assert "random" not in str(step)
    assert links_hit(step) == links_hit(fault)


def test_the_clients_of_programs_are_spared():
    assert not are_regions([(US,), (EU,)], Topology(regions=(US, EU, US), server_count=2, spares_clients=True))


@pytest.mark.parametrize(("isolate", "clients"), [("n1", False), (US, None)])
def test_the_plan_of_a_partition_of_servers_says_that_it_spares_clients(isolate, clients):
    (block,) = plan_of(document({"together": [{"partition": {"isolate": isolate}}]})).chaos
    assert block.together[0].settings["clients"] is clients


@pytest.mark.parametrize(
    ("fault", "title"),
    [
        ({"delay": {"between": [US, AP], "time": "1ms"}}, f"slow links between {US} and {AP}"),
        ({"loss": {"between": ["n1", "n2"], "share": "1%", "direction": "in"}}, "lossy links between n1 and n2"),
        ({"duplicate": {"nodes": "n1", "peers": "clients", "share": "1%"}}, "duplicate between n1 and clients"),
        ({"delay": {"nodes": "n1", "time": "1ms"}}, "slow links at n1"),
    ],
)
def test_a_title_names_both_ends(fault, title):
    recording = recorded(fault)
    assert fault_title(recording.faults[0], recording) == title
