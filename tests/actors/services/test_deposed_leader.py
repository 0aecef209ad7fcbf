"""A replicated service ends with its server's leadership, and so do its open calls."""

from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.experiments.measure.recording import of_kinds
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory


def test_the_calls_of_a_deposed_leader_end():
    plan = plan_of(
        {
            "name": "deposed",
            "services": {"outbox": {"nodes": 3, "outbox": {"timeout": "10s"}}, "inbox": {"inbox": {}}},
            "workload": {"orders": {"clients": 2, "rate": "20/s"}},
            "duration": "6s",
            "chaos": [
                {"at": "2s", "pause": {"nodes": "inbox"}, "for": "3s"},
                {"at": "2500ms", "partition": {"isolate": "leader of outbox"}, "for": "2s"},
            ],
        }
    )
    run = run_in_memory(plan, controller_of(plan)).recording
    deposed = run.faults[1].nodes[0]
    calls = [one.event for one in of_kinds(run.events, CallBegan, CallEnded) if one.node == deposed]
    ends = [one for one in calls if isinstance(one, CallEnded)]
    assert len(calls) == 2 * len(ends)
    assert (ends[-1].outcome, ends[-1].error) == ("info", "caller-crashed")
