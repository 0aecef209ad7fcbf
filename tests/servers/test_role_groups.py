"""The roles that a client reports may name groups, each with its own leader."""

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode
from support.requirements import skip_without
from support.witnessed_run import experiment, server

import splitbrain
from splitbrain.actors.real.agent_messages import Probed
from splitbrain.actors.real.server import RealServer, RealSettings
from splitbrain.cluster.processes.mistakes import WrongResult, as_role
from splitbrain.experiments.measure.recording import Observed
from splitbrain.experiments.measure.recording.leadership import beliefs, overlap_ns

pytestmark = pytest.mark.costly

virtual = skip_without("virtual-servers")

CLIENT = """
from splitbrain.servers import Busy, Connection, NotHere

class Client(Connection):
    has_failed = False

    def __init__(self, address, settings, timeout_s):
        self.number = int(address.rpartition(".")[2])

    def role(self):
        return "leader" if self.number <= 2 else "follower", 1, {group}

    def invoke(self, function, key, value):
        if self.number == 3 and not Client.has_failed:
            Client.has_failed = True
            raise Busy("down")
        if self.number == 3:
            raise {refusal}
"""


def run_with(folder, *, group="self.number % 2", refusal="NotHere('n1')", **keys):
    """n1 and n2 lead in the same term. n3 fails its first request, and raises `refusal` for the others."""
    (folder / "client.py").write_text(CLIENT.format(group=group, refusal=refusal))
    system = server(run="exec sleep 99", client=f"{folder}/client.py:Client")
    (run,) = splitbrain.run(experiment(nodes=3, system=system, check=["election-safety"], **keys), store=folder).runs
    return run


@given(st.lists(st.tuples(st.integers(0, 2), st.sampled_from(["leader", "follower"]), st.integers(0, 2))))
def test_there_are_two_leaders_exactly_while_two_last_reported_leading_one_group(probes):
    servers = [RealServer(FakeNode(number), RealSettings()) for number in range(3)]
    events, latest, expected_ns = [], {}, 0
    for time_ns, (number, role, group) in enumerate(probes):
        node = servers[number].node = FakeNode(number)
        servers[number].on_probed(Probed((role, 1, group)))
        events += [Observed(time_ns, number, event) for event in node.emitted()]
        latest[number] = role, group
        expected_ns += any(count > 1 for (role, _), count in Counter(latest.values()).items() if role == "leader")
    assert overlap_ns(beliefs(events, len(probes))) == expected_ns


@pytest.mark.parametrize("group", ["a", -1, 10**6, True, None])
def test_a_group_is_a_number_that_a_target_can_name(group):
    with pytest.raises(WrongResult, match="the group, must be an integer from 0 to 999,999"):
        as_role(("leader", 1, group))


@pytest.mark.sampled(every=2)
@virtual
@pytest.mark.parametrize(("group", "is_split"), [("self.number % 2", False), ("7", True)])
def test_only_leaders_of_one_group_are_two_leaders(tmp_path, group, is_split):
    run = run_with(tmp_path, group=group)
    assert (run.metrics["leader_overlap_ms"] > 0) is is_split
    assert run.verdicts["election-safety"].valid is not is_split


@virtual
def test_a_fault_hits_the_leader_of_a_group(tmp_path):
    run = run_with(tmp_path, chaos=[{"at": "300ms", "for": "200ms", "pause": {"nodes": "leader of group 0"}}])
    assert [fault.nodes for fault in run.recording().faults] == [(1,)]


@pytest.mark.sampled(every=2)
@virtual
@pytest.mark.parametrize(("refusal", "has_only_errors"), [("NotHere('n1')", False), ("Busy('down')", True)])
def test_a_server_that_redirects_has_not_replied_only_with_errors(tmp_path, refusal, has_only_errors):
    run = run_with(tmp_path, refusal=refusal, workload={"register": {"rate": "100/s", "clients": 12}})
    assert any(operation.server == 2 and operation.error for operation in run.recording().history)
    assert ("n3 replied only with errors" in run.untested) is has_only_errors
