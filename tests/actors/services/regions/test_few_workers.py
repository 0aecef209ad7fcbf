"""Replicas that wait for each other need no worker for that."""

import pytest

import splitbrain


@pytest.mark.costly
@pytest.mark.parametrize("queue", [None, 0])
def test_replicas_with_one_worker_confirm_each_others_changes(tmp_path, queue):
    store = {"waits_for": 1, "workers": 1, "queue": queue}
    experiment = {
        "name": "few-workers",
        "cluster": {"latency": {"us": {"eu": "200ms"}}},
        "services": {"store": {"regions": {"us": 1, "eu": 1}, "carts": store}},
        "workload": {"carts": {"clients": 20, "rate": "20/s", "settle": "1s"}},
        "duration": "3s",
    }
    assert splitbrain.run(experiment, store=tmp_path).runs[0].metrics["availability"] == 1
