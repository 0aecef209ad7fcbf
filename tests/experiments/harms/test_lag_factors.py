"""The factors by which lag has changed the metrics of closed loops, and of some requests. Times are in ms."""

import pytest
from support.stores.made_evidence import made, ns, outage, span

from splitbrain.experiments.results.harms.evidence.lag_effect import lag_factors


def test_a_closed_loop_loses_uptime_by_the_time_of_failures_and_throughput_by_longer_waits_too():
    evidence = made([], [outage(0, 10, wait_s=0.04)], closed_loops=frozenset({"shop"}))
    requests = evidence.requests
    requests.lag_ns[:] = requests.waits_ns // 2
    # 1,000 answers took 10 ms instead of 5, and 500 failures took 40 ms.
    assert lag_factors(evidence, ["availability", "uptime", "throughput_ops_s"], {}) == pytest.approx(
        {"availability": 10 / (10 + 20), "uptime": 10 / (10 + 20), "throughput_ops_s": 2 / 3 / 2}
    )


def test_labels_select_the_requests_of_a_factor():
    evidence = made([], [])
    requests = evidence.requests
    requests.lag_ns[(requests.users == 0) & (requests.due_ns >= ns(10))] = ns(0.005)
    factors = {"region=eu": 2, "region=us": 1, "during=early": 1, "during=late": 2}
    names = [f"latency_p50_ms[{label}]" for label in (*factors, "service=db", "region=ap")]
    found = lag_factors(evidence, names, {"during=early": (span(0, 10),), "during=late": (span(10, 10.01),)})
    assert found == {f"latency_p50_ms[{label}]": factor for label, factor in factors.items()}
