"""What senders can rely on, by whom they wait for."""

import pytest

from splitbrain.experiments.run.trial import try_document


@pytest.mark.costly
@pytest.mark.parametrize(
    ("acks", "expected"),
    [
        ("none", ["lost_messages >= 1", "lost_messages <= 60"]),  # what is lost on its way bars nothing that follows
        ("all", ["lost_messages <= 0", "doubled_messages <= 0"]),
    ],
)
def test_a_lossy_network_costs_only_what_nobody_waited_for(acks: str, expected: list[str]) -> None:
    trial = try_document(
        {
            "name": "acks",
            "services": {
                "shop": {"sender": {"acks": acks}},
                "log": {"nodes": 3, "broker": {"partitions": 2}},
                "keeper": {"keeper": {}},
                "consumer": {"worker": {"group": {"faster": 50}}},
                "inbox": {"inbox": {}},
            },
            "workload": {
                "messages": {
                    "clients": 20,
                    "phases": [{"for": "5s", "rate": "100/s"}, {"for": "3s", "rate": "5/s"}],
                    "settle": "3s",
                }
            },
            "duration": "8s",
            "chaos": [{"at": "1s", "loss": {"nodes": "log", "share": "10%"}, "for": "1s"}],
            "check": ["messages of log"],
            "expect": expected,
        }
    )
    assert trial.violated == frozenset(), trial.reasons
