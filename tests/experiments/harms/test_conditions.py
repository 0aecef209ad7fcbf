"""Which servers can be reached under a condition, and what it costs to find that out."""

from functools import partial

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.growth import grown, lines_run

import splitbrain
from splitbrain.experiments.measure.metrics.user_table import table_of
from splitbrain.experiments.results.harms.causes.conditions import Condition
from splitbrain.experiments.results.harms.causes.request_causes import causes_of

nodes = st.frozensets(st.integers(0, 7))
few_nodes = st.frozensets(st.integers(0, 7), max_size=2)
conditions = st.builds(Condition, few_nodes, few_nodes, st.frozensets(st.tuples(nodes, nodes), max_size=4))


@pytest.mark.costly
@given(conditions, few_nodes, nodes)
def test_reach_agrees_with_a_test_of_each_link(condition, entries, servers):
    reached = list(entries)
    for node in reached:
        direct = {server for server in servers - condition.silent if not condition.are_apart(node, server)}
        assert condition.reached_by(node, servers) == direct
        reached += direct.difference(reached)
    assert condition.connected_to(entries, servers) == set(reached)


def lines_for_causes(servers, store):
    file = {
        "name": "halves",
        "cluster": {"nodes": servers},
        "system": {"gossip": {"interval": "1s"}},
        "workload": {"register": {"rate": "10/s"}},
        "duration": "3s",
        "chaos": [{"at": "1s", "for": "1s", "partition": {"halves": "random"}}],
        "check": [],
    }
    (run,) = splitbrain.run(file, store=store, jobs=1).runs
    table = table_of(recording := run.recording())
    return lines_run(partial(causes_of, run.stored.plan, recording, table, table.requests))


def test_the_causes_of_a_partition_take_work_in_proportion_to_the_servers(tmp_path):
    small, large = (lines_for_causes(servers, tmp_path) for servers in (10, 40))
    assert any(name.endswith("connected_to") for name in large)
    assert not grown(small, large, times=8, least=400)
