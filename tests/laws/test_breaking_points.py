"""`splitbrain run` of a design passes at the `holds_at` of `tip --by expect`, and fails at its `fails_at`."""

import json
from itertools import pairwise
from random import Random

import pytest
from support.command import splitbrain, write
from support.search import sized

# Each is a step, and the trigger that varies it or the workload.
TRIGGERS = [
    ({"crash": {"nodes": ["n1", "n2"]}}, "chaos.0.for"),
    ({"loss": {"nodes": "all", "share": "5%"}}, "chaos.0.loss.share=2%..100%"),
    ({"delay": {"nodes": "all", "time": "5ms"}}, "chaos.0.delay.time=10ms..1s"),
    ({"bandwidth": {"nodes": "all", "rate": "1Mbit/s"}}, "chaos.0.bandwidth.rate=1Mbit/s..1kbit/s"),
    ({"pause": {"nodes": "all"}, "for": "300ms", "repeat": 1}, "chaos.0.repeat=1..8"),
    ({"slow_cpu": {"nodes": "all", "time": "3ms"}}, "workload.register.rate=10/s..200/s"),
]
LIMITS = ["availability >= 85%", "latency_p90_ms < 150ms", "availability >= 90% in 50% of runs", "failed <= 4"]
FURTHER_LINES = ["raft.latency_p50_ms > 1000 * dynamo.latency_p50_ms", "raft: linearizable is valid"]
AXIS = "workload.register.timeout"


def generated(number):
    """A file of two variants, in every other case with a matrix, and a trigger."""
    draw = Random(number)
    step, trigger = TRIGGERS[number % len(TRIGGERS)]
    file = {
        "name": "drawn",
        "cluster": {"nodes": 3, "cpu": {"message": "100us"}},
        "variants": {"raft": {"system": "raft"}, "dynamo": {"system": "dynamo"}},
        "workload": {"register": {"rate": "20/s", "timeout": "200ms"}},
        "duration": "4s",
        "warm_up": "1s",
        "seed": draw.randrange(1000),
        "repeat": draw.randint(1, 3),
        "chaos": [{"at": "1200ms", "for": "1s"} | step],
        "check": draw.choice([[], ["linearizable"]]),
        "expect": draw.sample(LIMITS, draw.randint(1, 2)) + draw.sample(FURTHER_LINES, draw.randint(0, 2)),
    }
    if (number + number // len(TRIGGERS)) % 2:
        file["matrix"] = {AXIS: ["100ms", "400ms"]}
    return file, trigger


def unmet_in(document):
    """The expectations and checks that did not pass in the JSON of `run`."""
    lines = [*document["expect"], *(line for run in document["runs"] for line in run["expect"])]
    verdicts = [pair for run in document["runs"] for pair in run["verdicts"].items()]
    checks = {name for name, verdict in verdicts if verdict["valid"] is not True}
    return checks | {line["text"] for line in lines if line["holds"] is not True}


@pytest.mark.slow
@pytest.mark.parametrize("number", range(sized(len(TRIGGERS), search=12)))
def test_a_design_passes_where_it_holds_and_fails_where_it_fails(tmp_path, number):
    file, trigger = generated(number)
    path, store = write(tmp_path, json.dumps(file)), tmp_path / "runs"
    found = splitbrain("tip", path, "--by", "expect", "--trigger", trigger, "--json", store=store).document
    assert len(found["limits"]) == (4 if "matrix" in file else 2)
    sizes = [None, *found["sizes"], None]
    for limit in found["limits"]:
        assert (limit["holds_at"], limit["fails_at"]) in pairwise(sizes)
        variant, _, value = limit["design"].partition(" timeout=")
        run = ("run", path, "--variant", variant, *(("--set", f"{AXIS}={value}") if value else ()), "--json")
        if limit["holds_at"]:
            assert splitbrain(*run, "--set", f"{found['trigger']}={limit['holds_at']}", store=store).code == 0
        if limit["fails_at"]:
            said = splitbrain(*run, "--set", f"{found['trigger']}={limit['fails_at']}", store=store)
            assert said.code == 1
            assert limit["expectation"] in unmet_in(said.document) or "schedule" in unmet_in(said.document)
