"""The first leader in a run's summary."""

import pytest

import splitbrain

FILE = {
    "name": "first",
    "cluster": {"regions": {"a": 1, "b": 1, "c": 1}, "latency": {"a": {"b": "2ms", "c": "2ms"}, "b": {"c": "2ms"}}},
    "system": {"raft": {"preferred": "b"}},
    "workload": {"register": {"rate": "10/s"}},
    "duration": "3s",
    "chaos": [{"at": "1s", "transfer": {"to": "c"}}],
}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("changes", "region"),
    [
        ({}, "b"),
        ({"warm_up": "2s"}, "c"),
        ({"system": "dynamo", "chaos": []}, ""),
        ({"system": "multi-raft", "chaos": []}, ""),
    ],
)
def test_it_is_the_one_that_leads_after_the_warm_up(tmp_path, changes, region):
    (run,) = splitbrain.run(FILE | changes, store=tmp_path).runs
    assert run.stored.summary.first_leader == region
