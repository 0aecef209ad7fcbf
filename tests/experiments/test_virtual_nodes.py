"""The catalogue's `virtual-nodes`, against the ring's placement, and on Ray against the simulator."""

from collections import Counter
from itertools import combinations
from math import exp, sqrt
from pathlib import Path

import pytest
from support.command import ended, splitbrain, start

from splitbrain.actors.protocols.dynamo.membership_gossip import NORMAL
from splitbrain.actors.protocols.dynamo.ring import members_of
from splitbrain.actors.state.ring import Layout, Ring
from splitbrain.experiments.results.store import load_recording

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

TOKENS = {"few": 4, "many": 256}
PAIRS = 3 * 100 * 100  # of servers in different racks


def shared_partitions(tokens):
    """For each pair of the 300 servers, the number of partitions that both own."""
    layout = Layout(replicas=3, tokens=tokens).scaled_to(range(300))
    ring = Ring(members_of(("lan",) * 300, 300, 3, (NORMAL,), (), 0), layout)
    return Counter(pair for part in range(layout.partitions) for pair in combinations(sorted(ring.owners(part)), 2))


@pytest.mark.parametrize("tokens", TOKENS.values())
def test_the_pairs_that_share_keys_follow_the_formula(tokens):
    """A token shares keys with two tokens of each other rack on average, drawn from its 100 servers."""
    assert len(shared_partitions(tokens)) / PAIRS == pytest.approx(1 - exp(-2 * tokens / 100), rel=0.15)


@pytest.mark.parametrize("variant", TOKENS)
def test_only_two_servers_that_share_keys_cause_an_outage(tmp_path, variant):
    result = splitbrain("run", "virtual-nodes", "--variant", variant, "--json", store=tmp_path)
    assert result.code == 0
    (run,) = result.document["runs"]
    one, two, rack = (event.nodes for event in load_recording(Path(run["dir"])).faults)
    assert (len(one), len(two), len(rack)) == (1, 2, 100)
    shares_keys = tuple(sorted(two)) in shared_partitions(TOKENS[variant])
    assert [outage["spans_ms"] for outage in run.get("outages", ())] == [[[8000, 10000]]] * shares_keys


@pytest.mark.ray
@pytest.mark.search
@pytest.mark.parametrize("variant", TOKENS)
def test_sixty_servers_on_ray_agree_with_the_simulator(tmp_path, variant):
    """Run it alone: 60 servers need an idle machine."""
    command = "run", "virtual-nodes", "--variant", variant, "--set", "cluster.nodes=60", "--json"
    on_sim = splitbrain(*command, store=tmp_path)
    assert on_sim.code == 0
    on_ray = ended(start(*command, "--fabric", "ray", store=tmp_path), timeout_s=600)
    (simulated,), (live,) = on_sim.document["runs"], on_ray.document["runs"]
    if any("machine too small" in note for note in live.get("notes", ())):
        pytest.skip("this machine is too small or too busy for 60 servers")
    assert on_ray.code == 0
    faults = [[outage["fault"] for outage in run.get("outages", ())] for run in (simulated, live)]
    assert faults[0] == faults[1]
    for step in ("one", "two", "rack"):
        shares = [1 - run["metrics"][f"availability[during={step}]"] for run in (simulated, live)]
        requests = simulated["metrics"][f"operations[during={step}]"]
        assert abs(shares[0] - shares[1]) <= 4 * sqrt(sum(shares) / requests), "four deviations of Poisson counts"
