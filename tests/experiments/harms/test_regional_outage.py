"""A region that is cut off has one outage, also if the others fail during a part of it."""

import json

import pytest
from support.command import splitbrain, write

EXPERIMENT = {
    "name": "cut",
    "system": {"raft": {"like": "paper", "first_leader": "eu-west-1"}},
    "cluster": {"regions": {"us-east-1": 2, "eu-west-1": 1}},
    "workload": {"register": {"rate": "40/s", "timeout": "500ms"}},
    "duration": "6s",
    "warm_up": "1s",
    "repeat": 4,
    "chaos": [{"at": "2s", "for": "2s", "region_cut": {"region": "eu-west-1"}}],
}


@pytest.mark.costly
def test_a_failover_elsewhere_does_not_split_the_outage(tmp_path):
    result = splitbrain("run", write(tmp_path, json.dumps(EXPERIMENT)), "--jobs", "1", "--json", store=tmp_path)
    for run, failed in zip(result.document["runs"], (40, 44, 33, 44), strict=True):
        outages = [harm for harm in run["harms"] if harm.get("is_total")]
        (outage,) = (harm for harm in outages if any(region == "eu-west-1" for region, *_ in harm["users"]))
        assert 2000 < outage["length_ms"] < 2500
        assert outage["length_ms"] == pytest.approx(run["metrics"]["longest_outage_ms[region=eu-west-1]"])
        assert outage["count"] == failed
