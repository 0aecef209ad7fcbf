"""A hunt applies a variant's expectations as it does the file's, except those that expect a failure."""

import pytest

from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.hunt.fault_choices import document_of
from splitbrain.experiments.tools.search.hunt.own_schedule import own_run
from splitbrain.experiments.tools.search.hunt.swarm import swarm_of_mapping

FILE = {
    "name": "hunted",
    "cluster": {"nodes": 3},
    "workload": "register",
    "duration": "3s",
    "variants": {"raft": {"system": "raft"}, "dynamo": {"system": "dynamo"}},
    "chaos": [{"at": "1s", "for": "1s", "crash": {"nodes": "n1"}}],
    "expect": [
        "availability > 10%",
        "dynamo: stale_reads_share == 0",
        "raft, dynamo: availability > 10%",
        "raft: linearizable is valid",
        "dynamo: linearizable is invalid",
        "dynamo: stale_reads_share > 0",
        "raft: availability > 50% in some run",
        "dynamo.latency_p50_ms < 1s",
        "dynamo.latency_p50_ms < raft.latency_p50_ms",
    ],
}
APPLIED = {
    "raft": ["availability > 10%", "linearizable is valid"],
    "dynamo": ["availability > 10%", "stale_reads_share == 0", "latency_p50_ms < 1s"],
}


def test_in_drawn_runs():
    assert {space.variant: space.base["expect"] for space in swarm_of_mapping(FILE).spaces} == APPLIED


@pytest.mark.parametrize(("seed", "variant"), list(enumerate(APPLIED)))
def test_in_the_files_own_schedule(seed, variant):
    document = own_run(swarm_of_mapping(FILE), seed, first=0).document
    assert list(plan_of(document).expect) == APPLIED[variant]


@pytest.mark.parametrize("variant", APPLIED)
def test_in_the_schedules_of_a_strategy(variant):
    assert document_of(FILE, variant)["expect"] == APPLIED[variant]
