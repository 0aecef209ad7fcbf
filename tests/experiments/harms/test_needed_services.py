"""The services on which a workload depends."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from support.histories.timelines import recording
from support.stores.made_store import PLAIN

from splitbrain.actors.history import CallBegan
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import PartPlan, WorkloadPlan
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.metrics.last_write_wins import overwriting_clients
from splitbrain.experiments.results.harms.causes.calls import called_services, needed_services

SERVICES = ("web", "api", "db", "cache")  # of one server each
TOPOLOGY = Topology.of(dict.fromkeys(SERVICES, ("us",)))
CALLED = {"browse": "", "query": "api", "look": "cache"}  # by workload


def plan_with():
    services = tuple(
        ServicePlan(name=name, system=PartPlan(name="dynamo", settings={}), servers=1) for name in SERVICES
    )
    workloads = tuple(
        WorkloadPlan(called=name, name="siblings", service=service, settings={}) for name, service in CALLED.items()
    )
    return replace(PLAIN, services=services, workloads=workloads)


def with_calls(*pairs, **fields):
    events = [(100, SERVICES.index(caller), CallBegan(1, -1, 0, callee, "get", "k", None)) for caller, callee in pairs]
    return recording(events=events, topology=TOPOLOGY, **fields)


def test_a_workload_calls_the_first_service_unless_it_names_another():
    assert [called_services(plan_with(), name) for name in CALLED] == [{"web"}, {"api"}, {"cache"}]


def test_a_workload_needs_all_callees_of_its_service_but_no_callers():
    run = with_calls(("web", "api"), ("api", "db"), ("db", "api"))
    assert [needed_services(plan_with(), run, name) for name in CALLED] == [
        {"web", "api", "db"},
        {"api", "db"},
        {"cache"},
    ]


def test_a_declared_call_counts_although_it_was_never_made():
    run = with_calls(("web", "api"), known_of={"api": SimpleNamespace(calls=("cache",))})
    assert needed_services(plan_with(), run, "browse") == {"web", "api", "cache"}


@pytest.mark.parametrize(("keeps_last_write", "expected"), [(True, {"web", "api"}), (False, set())])
def test_only_the_clients_that_reach_a_store_which_keeps_the_last_write_overwrite(keeps_last_write, expected):
    topology = replace(TOPOLOGY, regions=("us",) * 7, asked=("web", "api", "cache"))
    known_of = {"db": SimpleNamespace(calls=(), keeps_last_write=keeps_last_write)}
    run = replace(with_calls(("web", "api"), ("api", "db"), known_of=known_of), topology=topology)
    assert set(map(topology.service_of, overwriting_clients(run))) == expected
