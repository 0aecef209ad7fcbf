"""An order has only the faults of its file, where the file has them."""

import pytest

from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.search.hunt.order_space import fault_model, file_checks
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

FILE = {
    "name": "two",
    "cluster": {"latency": {"us": {"eu": "80ms"}}},
    "services": {"a": {"regions": {"us": 2, "eu": 1}, "raft": {}}, "b": {"regions": {"us": 1}, "raft": {}}},
    "duration": "1s",
}


def model_of(step):
    """The fault model of a file with one step, and a function that names nodes."""
    swarm = swarm_of_mapping(FILE | {"chaos": [{"at": "100ms", **step}]})
    document = draw_document(swarm, 0)
    topology = topology_of(plan_of_drawn(document))
    return fault_model(swarm.spaces[0], file_model().model_validate(document), topology), topology.name


@pytest.mark.parametrize(
    ("step", "crashing"),
    [
        ({"crash": {"nodes": "random"}, "for": "1ms"}, "a1 a2 a3 b1"),
        ({"crash": {"nodes": "random"}}, ""),
        ({"crash": {"nodes": "leader of a"}, "for": "1ms"}, "a1 a2 a3"),
        ({"crash": {"host_of": "b"}, "for": "1ms"}, "b1"),
        ({"restart": {"nodes": ["a2", "b"]}}, "a2 b1"),
        ({"restart": {"nodes": "not a"}}, "b1"),
        ({"restart": {"nodes": "not leader of a"}}, "a1 a2 a3"),
        ({"restart": {"nodes": "minority of a"}}, "a1"),
        ({"region_outage": {"region": "eu"}, "for": "1ms"}, "a3"),
        ({"pause": {"nodes": "all"}, "for": "1ms"}, ""),
    ],
)
def test_only_servers_that_the_file_restarts_may_crash(step, crashing):
    model, name = model_of(step)
    assert list(map(name, model.crashing)) == crashing.split()


@pytest.mark.parametrize(
    ("step", "duplicates", "loses"),
    [
        ({"duplicate": {"nodes": "b", "peers": "a1", "share": "1%"}}, "a1>b1 b1>a1", ""),
        ({"duplicate": {"nodes": "b", "direction": "out", "share": "1%"}}, "b1>a1 b1>a2 b1>a3", ""),
        ({"loss": {"nodes": "a1", "direction": "in", "share": "1%"}}, "", "a2>a1 a3>a1 b1>a1"),
        ({"partition": {"between": ["a1", ["a2", "a3"]]}}, "", "a1>a2 a1>a3 a2>a1 a3>a1"),
    ],
)
def test_messages_are_duplicated_and_lost_only_on_the_links_of_the_file(step, duplicates, loses):
    model, name = model_of(step | {"for": "1ms"})

    def named(links):
        pairs = {(one, other) for senders, receivers in links for one in senders for other in receivers if one != other}
        return " ".join(f"{name(one)}>{name(other)}" for one, other in sorted(pairs))

    assert (named(model.duplicates), named(model.loses)) == (duplicates, loses)


@pytest.mark.parametrize(("more", "servers"), [({}, ["b1"]), ({"peers": "a"}, []), ({"direction": "out"}, [])])
def test_requests_are_duplicated_only_where_the_file_does_it(more, servers):
    model, name = model_of({"duplicate": {"nodes": "b", "share": "1%", **more}, "for": "1ms"})
    assert list(map(name, model.repeats_requests)) == servers


def test_an_expectation_adds_a_check_or_excuses_it():
    keys = {"check": ["raft-safety", "linearizable"], "expect": ["linearizable is invalid", "invariants is valid"]}
    assert set(file_checks(file_model().model_validate(FILE | keys), None)) == {"raft-safety", "invariants"}
