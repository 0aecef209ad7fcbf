"""`splitbrain run` of a design agrees with `tip --by expect`, and each size that `tip` reports ran in full."""

import json
from random import Random

import pytest
from support.command import splitbrain, write
from support.search import sized

from splitbrain.experiments.define.spec.quantities import duration_ns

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
    """The expectations and checks that failed in the JSON of `run`."""
    lines = [*document["expect"], *(line for run in document["runs"] for line in run["expect"])]
    verdicts = [pair for run in document["runs"] for pair in run["verdicts"].items()]
    checks = {name for name, verdict in verdicts if verdict["valid"] is False}
    return checks | {line["text"] for line in lines if line["holds"] is False}


def result_of_run(said):
    """What the exit code and the JSON of `run` say of a size."""
    assert said.code in (0, 1), said.err
    if said.code == 0:
        return "holds"
    ran_in_full = all("schedule" not in run["verdicts"] for run in said.document["runs"])
    return "fails" if ran_in_full and unmet_in(said.document) else "unknown"


def assert_run_agrees(folder, file, trigger):
    """Search a file, and run each design at the two sizes of its row and at one that was skipped. Returns the rows."""
    path, store = write(folder, json.dumps(file)), folder / "runs"
    searched = splitbrain("tip", path, "--by", "expect", "--trigger", trigger, "--json", store=store)
    found = searched.document
    assert searched.code == (0 if all(limit["holds_at"] for limit in found["limits"]) else 1)
    for limit in found["limits"]:
        variant, _, value = limit["design"].partition(" timeout=")
        design = ("--variant", variant) if "variants" in file else ()
        design += ("--set", f"{AXIS}={value}") if value else ()
        skipped = [size for size, result in limit["tried"].items() if result == "unknown"]
        reported = {limit["holds_at"]: "holds", limit["fails_at"]: "fails"} | dict.fromkeys(skipped[-1:], "unknown")
        for size, result in reported.items():
            if size is not None:
                said = splitbrain("run", path, *design, "--set", f"{found['trigger']}={size}", "--json", store=store)
                assert result_of_run(said) == result, size
                assert result != "fails" or limit["expectation"] in unmet_in(said.document)
    return found["limits"]


@pytest.mark.slow
@pytest.mark.parametrize("number", range(sized(len(TRIGGERS), search=12)))
def test_a_design_passes_where_it_holds_and_fails_where_it_fails(tmp_path, number):
    file, trigger = generated(number)
    assert len(assert_run_agrees(tmp_path, file, trigger)) == (4 if "matrix" in file else 2)


def late_fault(number):
    """A small file whose fault begins late, the path of its length, and the longest that fits into the run, in ms."""
    draw = Random(number)
    first_ms, room_ms = draw.randrange(200, 600, 100), draw.randrange(300, 1300, 50)
    first, pause = {"delay": {"nodes": "all", "time": "1ms"}, "for": f"{first_ms}ms"}, {"pause": "n1", "for": "200ms"}
    steps, path = [
        ([{"at": f"{500 + first_ms}ms"} | pause], "chaos.0.for"),
        ([{"at": "500ms", "name": "first"} | first, {"after": "first"} | pause], "chaos.1.for"),
        ([{"at": "500ms", "sequence": [first, pause]}], "chaos.0.sequence.1.for"),
    ][number % 3]
    share = draw.choice([5, 50, 70, 90])
    lines = [
        f"availability >= {share}%",
        f"availability >= {share}% in 50% of runs",
        "availability[during=pause] >= 0%",
    ]
    file = {
        "name": "late",
        "cluster": {"nodes": 1},
        "system": {"dynamo": {"n": 1, "r": 1, "w": 1}},
        "workload": {"register": {"rate": "30/s", "timeout": "100ms"}},
        "duration": f"{500 + first_ms + room_ms}ms",
        "warm_up": "200ms",
        "seed": draw.randrange(1000),
        "repeat": draw.randint(1, 2),
        "chaos": steps,
        "expect": draw.sample(lines, draw.randint(1, 2)),
    }
    return file, path, room_ms


@pytest.mark.costly
@pytest.mark.parametrize("number", range(sized(3, search=60)))
def test_no_size_is_reported_that_outlasts_the_run(tmp_path, number):
    file, path, room_ms = late_fault(number)
    (limit,) = assert_run_agrees(tmp_path, file, path)
    known = [size for size, result in limit["tried"].items() if result != "unknown"]
    assert known
    assert max(map(duration_ns, known)) <= room_ms * 10**6
