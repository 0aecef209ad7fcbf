"""A leader that can't be where a file puts it is an error."""

from pathlib import Path

import pytest
from support.raft.placed import document_of

from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of


def spec(text):
    return spec_of(tree_of(document_of(text), "file"), Path("file"), {})


@pytest.mark.parametrize(
    ("system", "key", "message"),
    [
        ("raft: {first_leader: n6}", "first_leader", "'n6' is not a server or region"),
        ("raft: {first_leader: leader}", "first_leader", "'leader' is not a server or region"),
        ("raft: {first_leader: ''}", "first_leader", "'' is not a server or region"),
        ("raft: {leader_priority: [a, d]}", "leader_priority", "'d' is not a server or region"),
        ("raft: {leader_priority: []}", "leader_priority", "list regions or servers"),
        ("raft: {leader_priority: d}", "leader_priority", "'d' is not a server or region"),
        ("raft: {leader_priority: [a, a]}", "leader_priority", "once"),
        ("raft: {leader_priority: [a], preferred: b}", "preferred", "leave one of the two out"),
        ("raft: {first_leader: c, witnesses: 1}", "first_leader", "a witness stores no data"),
        ("raft: {leader_priority: [a, c], witnesses: 1}", "leader_priority", "a witness stores no data"),
        ("raft: {first_leader: n4, voters: 3, learners: 1}", "first_leader", "only the first 3 servers vote"),
        ("raft: {leader_priority: [c], voters: 3}", "leader_priority", "only the first 3 servers vote"),
        ("multi-raft: {first_leader: c, spread: nodes}", "first_leader", "no replica of group 4"),
        ("transactions: {raft: {first_leader: d}}", "first_leader", "'d' is not a server or region"),
        ("bully: {first_leader: a}", "first_leader", "first_leader"),
        ("bully: {leader_priority: [a]}", "leader_priority", "leader_priority"),
    ],
)
def test_it_is_one_error_at_the_key(system, key, message):
    with pytest.raises(InvalidFile) as error:
        spec(f"system: {{{system}}}\nworkload: {{append: {{rate: 10/s}}}}")
    (problem,) = error.value.problems
    assert problem.path.endswith(key)
    assert message in str(problem)


@pytest.mark.parametrize(("timeout", "warnings"), [("150ms..300ms", 1), ("1s..2s", 0)])
def test_a_region_that_is_too_far_for_a_failback_gets_a_warning(timeout, warnings):
    cluster = "cluster: {regions: {a: 1, b: 1, c: 1}, latency: {a: {b: 10ms, c: 170ms}, b: {c: 180ms}}}\n"
    found = spec(cluster + f"system: {{raft: {{leader_priority: [c, a], election_timeout: {timeout}}}}}").warnings
    assert sum("may never return to c" in problem.message for problem in found) == warnings
