"""A healthy Raft with its default settings elects one leader and keeps it, wherever its servers are."""

import math
from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.laws.experiment import run

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import MS
from splitbrain.cluster.models.latency import profile_of
from splitbrain.experiments.run.trial import plan_of

AWS = profile_of("aws-2025")
REGIONS = [region for region in AWS.regions if len(AWS.rtt_ms[region]) >= len(AWS.regions) - 1]
layouts = st.dictionaries(st.sampled_from(REGIONS), st.integers(1, 2), min_size=2, max_size=4)


def slowest_ms(regions):
    return max(AWS.rtt_ms[one][other] for one, other in product(regions, regions) if one != other)


def experiment(regions, seed=1):
    timeout_ms = math.ceil(10 * slowest_ms(regions))
    return {
        "name": "healthy",
        "cluster": {"regions": regions},
        "system": "raft",
        "workload": {"register": {"rate": "5/s", "mix": {"read": "50%", "write": "50%"}, "timeout": f"{timeout_ms}ms"}},
        "duration": f"{2000 + 5 * timeout_ms}ms",
        "seed": seed,
    }


@given(layouts)
def test_the_timeout_is_five_to_ten_of_the_slowest_round_trips(regions):
    shortest_ns, longest_ns = plan_of(experiment(regions)).system.settings["election_timeout_ns"]
    wanted_ms = max(150, 5 * slowest_ms(regions))
    assert wanted_ms - 1e-6 <= shortest_ns / MS < wanted_ms + 50
    assert (shortest_ns % (50 * MS), longest_ns) == (0, 2 * shortest_ns)


@pytest.mark.costly
@given(layouts, st.integers(0, 10_000))
def test_one_leader_is_elected_and_then_no_request_fails(regions, seed):
    recording = run(experiment(regions, seed)).recording
    changes = [event for event in recording.events if isinstance(event.event, RoleChanged)]
    (elected,) = [change for change in changes if change.event.role == "leader"]
    assert all(change.event.term <= elected.event.term for change in changes)
    assert elected is [change for change in changes if change.node == elected.node][-1]
    later = [operation for operation in recording.history if operation.invoke_ns >= elected.time_ns]
    assert later
    assert [operation for operation in later if operation.outcome != "ok"] == []
