"""Each view of a recording knows how far its nodes had committed, as its events would tell."""

import pytest
from msgspec.structs import replace

from splitbrain.actors.events.logs import Committed
from splitbrain.cluster.journal import Entry, FinalPhaseEntered
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.measure.metrics.sample import Sample
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.services import by_service
from splitbrain.experiments.run.request import Changes, plans_of_mapping

FILE = {
    "name": "three",
    "duration": "1s",
    "services": {"a": {"nodes": 2, "raft": {}}, "b": {"nodes": 1, "raft": {}}, "idle": {"nodes": 1, "raft": {}}},
    "workload": {"register": {"rate": "1/s"}},
}
WAIT_FROM_NS = 50


def recording_with_a_commit_at(time_ns):
    """Nodes 0 and 1 are of service `a`, and node 2 is of `b`. Service `idle` commits nothing."""
    entries = [
        Entry(10, 0, Committed(1, 5)),
        Entry(20, 2, Committed(1, 3)),
        Entry(30, 0, Committed(1, 2)),  # after a restart
        Entry(time_ns, 1, Committed(1, 7)),
        Entry(WAIT_FROM_NS, 0, FinalPhaseEntered("wait")),
        Entry(60, 2, Committed(1, 9)),
    ]
    (plan,) = plans_of_mapping(FILE, Changes()).plans
    return record(topology_of(plan), plan.duration_ns, 0, entries)


def reaches_of(run):
    views = {"all": run} | by_service(run)
    return {name: Sample(view, ()).reach for name, view in views.items()}


def test_a_service_has_only_the_commits_of_its_servers():
    assert reaches_of(recording_with_a_commit_at(40)) == {"all": 9, "a": 7, "b": 9, "idle": None}


@pytest.mark.parametrize(("time_ns", "reach"), [(WAIT_FROM_NS - 1, 7), (WAIT_FROM_NS, 5)])
def test_commits_count_only_until_the_wait_begins(time_ns, reach):
    run = recording_with_a_commit_at(time_ns)
    assert reaches_of(before_final_wait(run)) == {"all": reach, "a": reach, "b": 3, "idle": None}
    assert Sample(before_final_wait(by_service(run)["b"]), ()).reach == 3


def test_a_program_may_set_the_reach_or_leave_it_to_the_events():
    run = recording_with_a_commit_at(40)
    assert Sample(replace(run, reach=11), ()).reach == 11
    assert Sample(replace(run, events=list(run.events)[:2], reach=None), ()).reach == 5
