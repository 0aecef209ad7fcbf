"""A role belongs to a service: in the targets, warnings, screens and hunts of generated stacks."""

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.roles import ServiceRoles
from splitbrain.chaos.targets import is_known
from splitbrain.cluster.engine.progress_counter import ProgressCounter
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.cli.live_view import leader_words
from splitbrain.experiments.define.spec import mixes
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.define.spec.service_roles import ambiguous_roles
from splitbrain.experiments.define.spec.warning_checks import named_warnings
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.timeline import timeline_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace
from splitbrain.experiments.tools.search.hunt.server_faults import server_faults
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

pytestmark = pytest.mark.costly

NAMES = ("db", "lock", "web", "cache")
ELECTING = ("raft", "bully")
REPLICATED = st.tuples(st.sampled_from(ELECTING), st.integers(2, 3))
OTHER = st.sampled_from([("raft", 1), ("bully", 1), ("dynamo", 3)])
AIM = {"db": ("raft", 3), "lock": ("raft", 1), "web": ("dynamo", 3)}


@st.composite
def stacks(draw, first, others):
    """Service -> (system, servers), in any order; `db` is drawn from `first`."""
    parts = [draw(first), *draw(st.lists(others, min_size=1, max_size=3))]
    return dict(draw(st.permutations(list(zip(NAMES, parts, strict=False)))))


def document(stack, chaos, **keys):
    services = {name: {system: {}, "nodes": servers} for name, (system, servers) in stack.items()}
    workload = {"register": {"rate": "2/s"}}
    return {"name": "stack", "services": services, "workload": workload, "duration": "4s", "chaos": chaos, **keys}


def recording(stack, chaos, **keys):
    plan = plan_of(document(stack, chaos, **keys))
    return run_in_memory(plan, controller_of(plan)).recording


def hits(stack, of, **keys):
    pause = {"for": "1ms", "allow_empty": True}
    chaos = [
        {"at": "1s", "crash": {"nodes": "lock1"}, "for": "10ms"},  # so that it is elected last
        {"at": "3s", "crash": {"nodes": f"leader{of}"}, "for": "500ms", "allow_empty": True},
        *({"every": "300ms", "pause": {"nodes": role + of}, **pause} for role in ("leader", "follower")),
        *({"when": when + of, "pause": {"nodes": "db1"}, **pause} for when in ("leader changes", "no leader")),
    ]
    return [(fault.injected_ns, fault.nodes) for fault in recording(stack, chaos, **keys).faults]


@settings(max_examples=8)
@given(stacks(REPLICATED, OTHER), st.integers(1, 99))
@example(AIM, 1)
def test_a_role_without_of_means_the_only_service_that_can_fail_over(stack, seed):
    assert hits(stack, "", seed=seed) == hits(stack, " of db", seed=seed)


def test_a_step_that_hit_another_services_leader_is_skipped_without_an_error():
    chaos = [
        {"at": "1s", "crash": {"nodes": "db"}, "for": "2s"},
        *({"at": "2s", "pause": {"nodes": role}, "for": "1ms"} for role in ("leader", "leader of db")),
    ]
    skipped = recording(AIM, chaos).skipped
    assert [one.error for one in skipped] == [False, True]
    assert {one.reason for one in skipped} == {"leader of db: nobody is that now"}


def test_the_progress_line_has_the_leader_of_each_service():
    counter = ProgressCounter(Topology.of({"db": ["lan"] * 2, "lock": ["lan"]}), SECOND)
    for node, role in ((1, "leader"), (2, "leader"), (0, "follower"), (2, "follower")):
        counter.observe(0, node, RoleChanged(role, 1))
    assert leader_words(counter.progress(0)) == "leaders db2, none of lock"


@settings(max_examples=20)
@given(stacks(REPLICATED | OTHER, REPLICATED | OTHER), st.sampled_from(["leader", "not primary", "follower of db"]))
def test_only_an_ambiguous_role_gets_a_warning(stack, word):
    file = file_model().model_validate(document(stack, [{"at": "1s", "pause": {"nodes": word}, "for": "1s"}]))
    sizes = [servers for system, servers in stack.values() if system in ELECTING]
    is_clear = " of " in word or len(sizes) < 2 or sizes.count(1) == len(sizes) - 1
    assert sum(f"`{word} of " in message for _, message, _ in named_warnings(file, None)) == (not is_clear)


@pytest.mark.parametrize("mix", mixes.names())
@pytest.mark.parametrize("locks", [1, 3])
def test_a_mix_gets_one_warning_if_its_steps_would_get_any(mix, locks):
    named, copied = (
        list(ambiguous_roles(file_model().model_validate(document(AIM | {"lock": ("raft", locks)}, chaos))))
        for chaos in ({"mixes": [mix], "beyond_fault_model": True}, list(mixes.plain_steps(mix)))
    )
    assert len(named) == bool(copied)
    assert all(f"the mix {mix}" in message and " of lock`" in message for _, message in named)


@settings(max_examples=8)
@given(stacks(REPLICATED, REPLICATED | OTHER))
def test_each_service_has_its_own_leaders_in_the_timeline(stack):
    leaders = timeline_of(recording(stack, []), []).leaders
    assert {steps.service for steps in leaders} == {name for name in stack if stack[name][0] in ELECTING}
    assert all(server[:-1] == steps.service for steps in leaders for server in steps.regions)


@given(stacks(REPLICATED | OTHER, REPLICATED | OTHER), st.integers(0, 999))
def test_a_hunt_of_servers_plans_a_failover_only_where_one_can_happen(stack, seed):
    services = tuple(ServiceRoles(name, servers, system in ELECTING) for name, (system, servers) in stack.items())
    topology = Topology.of({service.name: ["lan"] * service.servers for service in services})
    targets = {"kill": "random", "pause": "random of lock"}
    kinds = tuple(Kind({fault: {"nodes": target}}, fault, 1, SECOND) for fault, target in targets.items())
    space = SearchSpace({}, "", kinds, (), {}, 60 * SECOND, 0, (), elects=True, services=services)
    for step in server_faults(space, seed, space.duration_ns, topology.server_count):
        fault = step.get("sequence", [step])[-1]
        target = (fault.get("kill") or fault["pause"])["nodes"]
        word, service = target.split(" of ")
        system, servers = stack[service]
        assert is_known(target, topology)
        assert "kill" in fault or service == "lock"
        assert word not in ("leader", "follower") or system in ELECTING
        assert servers > 1 or not step["name"].startswith(("failover", "many_leaders", "old_leader", "new_leader"))


def test_a_hunt_of_emulated_services_draws_no_ambiguous_role():
    swarm = swarm_of_mapping(document({"db": ("raft", 3), "lock": ("raft", 3)}, "everything"))
    drawn = [draw_document(swarm, seed) for seed in range(30)]
    assert all(f"leader changes of {service}" in repr(drawn) for service in ("db", "lock"))
    for one in drawn:
        plan_of(one)
        assert not list(ambiguous_roles(file_model().model_validate(one)))
