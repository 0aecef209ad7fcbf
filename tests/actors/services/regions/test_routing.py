"""Where users are sent: to the nearest region that is well, for as long as the answer lives."""

from typing import Any

import pytest
from support.stores.regions import LATENCY, REGIONS

import splitbrain

CRASH = [{"at": "3s", "crash": {"nodes": "store2"}, "for": "5s"}]


def served(tmp_path: Any, **resolver: str) -> Any:
    """Users of Europe lose their region for 5 s. A failure is found in 2.3 s at most, an answer lives for 1 s."""
    times = {"lifetime": "1s", "check_every": "500ms", "check_timeout": "200ms"}
    document = {
        "name": "routing",
        "cluster": {"latency": LATENCY},
        "services": {
            "browser": {"regions": REGIONS, "browser": {}},
            "resolver": {"regions": REGIONS, "resolver": resolver},
            "directory": {"regions": {"us": 1}, "directory": times},
            "store": {"regions": REGIONS, "carts": {"ask_every": "300ms"}},
        },
        "workload": {"carts": {"clients": 12, "rate": "30/s", "settle": "2s"}},
        "duration": "10s",
        "chaos": CRASH,
        "check": ["carts-kept", "caught-up of store"],
    }
    (run,) = splitbrain.run(document, store=tmp_path).runs
    assert not [name for name, verdict in run.verdicts.items() if verdict.valid is not True]
    return run.metrics


@pytest.mark.costly
def test_another_region_serves_them_within_detection_and_lifetime(tmp_path: Any) -> None:
    metrics = served(tmp_path)
    assert 1000 <= metrics["detection_ms"] <= 2300
    assert metrics["rto_ms"] <= metrics["detection_ms"] + 1000 + 160  # the answer's way
    assert max(metrics[f"latency_p50_ms[region={place}]"] for place in ("us", "ap")) < 5, "by their own region"


@pytest.mark.costly
def test_resolvers_that_ignore_the_lifetime_keep_them_there(tmp_path: Any) -> None:
    assert served(tmp_path, keeps="1min")["rto_ms"] >= 4500
