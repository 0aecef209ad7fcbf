"""Messages that are sent again are in the queue once, and one handler has each, whoever sets the clock of the queue."""

import pytest

from splitbrain.experiments.run.trial import try_document

DOCUMENT = {
    "name": "leases",
    "services": {
        "shop": {"forwarder": {"timeout": "100ms"}},
        "queue": {"queue": {"visibility": "1s"}},
        "handler": {"nodes": 3, "handler": {"work": "20ms"}},
        "inbox": {"inbox": {"knows_copies": False}},
    },
    "workload": {"messages": {"clients": 30, "rate": "80/s", "settle": "1500ms"}},
    "duration": "6s",
    "chaos": [
        {"at": "0s", "loss": {"nodes": "queue", "peers": "shop", "direction": "out", "share": "30%"}, "for": "4s"},
        {"every": "1s", "clock_jump": {"nodes": "queue", "by": "1h"}, "for": "300ms"},
    ],
    "check": ["delivered"],
}


@pytest.mark.costly
@pytest.mark.parametrize("by_wall_clock", ["none", "leases", "ids"])
def test_only_what_a_wall_clock_ends_is_done_twice(by_wall_clock):
    queue = {"queue": {"visibility": "1s", "by_wall_clock": by_wall_clock}}
    document = {**DOCUMENT, "services": {**DOCUMENT["services"], "queue": queue}}
    violated = try_document(document, 1, with_digest=False).violated
    assert violated == (set() if by_wall_clock == "none" else {"delivered"})
