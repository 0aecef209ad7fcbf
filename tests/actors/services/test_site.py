"""The servers in front of a site: an edge asks for each file once, and balancers pass the rest on to all servers."""

import pytest

import splitbrain

SITE = {
    "name": "site",
    "services": {
        "edge": {"edge": {"to": "balancer"}},
        "balancer": {"nodes": 2, "balancer": {}},
        "site": {"nodes": 3, "site": {"page_bytes": "500B"}},
        "cache": {"cache": {}},
        "db": {"database": {"query": "1ms"}},
        "queue": {"queue": {}},
    },
    "workload": {
        "calls": {"clients": 10, "rate": "200/s", "keys": 5, "mix": {"file": "50%", "page": "40%", "view": "10%"}}
    },
    "duration": "2s",
}


@pytest.mark.costly
def test_what_each_server_answers(tmp_path):
    run = splitbrain.run(SITE, store=tmp_path).runs[0]
    calls = run.recording().history
    assert all(one.outcome == "ok" for one in calls)
    assert {len(one.result) for one in calls if one.function in ("file", "page")} == {500}
    views = sum(one.function == "view" for one in calls)
    files = sum(one.function == "file" for one in calls)
    assert run.metrics["operations[service=queue]"] == views
    # Each file goes to the balancers once, but for those that are asked for again while the first answer is on its way.
    passed = run.metrics["operations[service=balancer]"] - (len(calls) - files)
    assert 5 <= passed < files / 4


@pytest.mark.costly
def test_all_servers_have_a_share_of_the_work(tmp_path):
    shared = SITE | {"services": SITE["services"] | {"site": {"nodes": 3, "cpu": {"request": "1ms"}, "site": {}}}}
    metrics = splitbrain.run(shared, store=tmp_path).runs[0].metrics
    assert metrics["utilisation_min[service=site]"] > 0.5 * metrics["utilisation_max[service=site]"]
