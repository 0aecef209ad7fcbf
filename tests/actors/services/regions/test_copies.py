"""Users who send a change again: it counts once, though other regions can't have heard of it yet."""

from typing import Any

import pytest
from support.stores.regions import LATENCY, REGIONS

import splitbrain


@pytest.mark.costly
def test_what_is_sent_again_through_browsers_counts_once(tmp_path: Any) -> None:
    load = {"clients": 12, "rate": "60/s", "timeout": "600ms", "settle": "2s"}
    document = {
        "name": "copies",
        "cluster": {"latency": LATENCY},
        "services": {
            "browser": {"regions": REGIONS, "browser": {}},
            "resolver": {"regions": REGIONS, "resolver": {}},
            "directory": {"regions": {"us": 1}, "directory": {}},
            "store": {"regions": REGIONS, "typed-replica": {"type": "counter", "ask_every": "300ms"}},
        },
        "workload": {"changes": load | {"type": "counter", "retry": {"attempts": 3, "after": "100ms"}}},
        "duration": "5s",
        "chaos": [{"every": "500ms", "reconnect": {}}, {"at": "1s", "pause": {"nodes": "store2"}, "for": "400ms"}],
        "check": ["counts-kept"],
    }
    (run,) = splitbrain.run(document, store=tmp_path).runs
    assert run.ok, run.verdicts
