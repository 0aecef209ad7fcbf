"""Each written step was injected as often as written, or its record and its views say otherwise.

The generator counts what it writes, and SQL counts the injections in the events, by the steps' names.
The crash of a server that is already down does not count. Nor do a step's injections if none of them was measured.
"""

from random import Random

import pytest
from support import command

import splitbrain
from splitbrain.experiments.results.store.query import query

INJECTIONS = """
    WITH injected AS (
        SELECT time_ns, (fields->>'number')::INT AS number, fields->>'step' AS step,
            CASE WHEN (fields->>'fault') = 'crash' THEN fields->>'nodes' END AS crashed
        FROM events WHERE kind = 'FaultInjected'
    ), healed AS (SELECT time_ns, (fields->>'number')::INT AS number FROM events WHERE kind = 'FaultHealed'),
    measured AS (
        SELECT step, number FROM injected JOIN healed USING (number) JOIN history
        ON ended_ns >= injected.time_ns
           AND (intended_ns < healed.time_ns OR (crashed IS NOT NULL AND healed.time_ns - injected.time_ns = 100e6))
        WHERE healed.time_ns - injected.time_ns IN (100e6, 700e6)
    ), effective AS (
        FROM injected later WHERE NOT EXISTS (
            FROM injected earlier JOIN healed USING (number)
            WHERE earlier.crashed = later.crashed AND earlier.number < later.number AND healed.time_ns > later.time_ns)
    )
    SELECT step, count(*) FROM effective GROUP BY step HAVING bool_or(number IN (SELECT number FROM measured))
"""
FILE = {
    "name": "drawn",
    "cluster": {"nodes": 3},
    "system": {"raft": {"first_leader": "n1"}},
    "workload": {"register": {"rate": "10/s", "timeout": "300ms"}},
    "duration": "4s",
    "check": [],
}
TRIGGERS = [
    {"at": "500ms"},
    {"at": "1s"},
    {"at": "3500ms"},
    {"every": "1s", "count": 2},
    {"every": "1500ms", "count": 4},
    {"when": "leader elected"},
    {"when": "node recovers", "count": 2},
    {"when": "term > 99"},
]


def drawn_step(draw, written, times, depth=0):
    """A step whose turn is to come `times` times. It adds the name and the times of each fault to `written`."""
    repeat = draw.choice([1, 1, 2])
    if depth < 2 and draw.random() < 0.4:
        steps = [drawn_step(draw, written, times * repeat, depth + 1) for _ in range(2)]
        return {draw.choice(["sequence", "together"]): steps, "repeat": repeat}
    name, target = f"step{len(written)}", draw.choice(["n1", "n2", "leader", "random"])
    written[name] = times * repeat
    fault = draw.choice([{"crash": target}, {"pause": target}, {"partition": {"isolate": target}}])
    return {"name": name, **fault, "for": draw.choice(["100ms", "700ms"]), "repeat": repeat}


def drawn_schedule(seed):
    draw, written = Random(seed), {}
    triggers = draw.choices(TRIGGERS, k=draw.randint(1, 3))
    return [trigger | drawn_step(draw, written, trigger.get("count", 1)) for trigger in triggers], written


@pytest.mark.costly
@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("seed", range(20))
def test_a_step_was_injected_as_often_as_written_or_is_untested(seed, tmp_path):
    chaos, written = drawn_schedule(seed)
    runs = splitbrain.run(FILE | {"seed": seed, "scenarios": {"calm": [], "mixed": chaos}}, store=tmp_path, jobs=1).runs
    (run,) = (run for run in runs if run.stored.plan.chaos)
    injected = dict.fromkeys(written, 0) | dict(query(tmp_path, INJECTIONS).rows)
    recorded = [(step.written, step.injected, step.is_untested) for step in run.stored.summary.effects.steps]
    assert recorded == [(times, injected[name], injected[name] < times) for name, times in written.items()]
    assert all(step.why and step.remedy for step in run.stored.summary.untested_steps)
    for arguments in (["drawn"], ["drawn", "--markdown"], [run.stored.path]):
        shown = command.splitbrain("show", *arguments, store=tmp_path)
        assert shown.out, shown.err
        assert ("not tested" in shown.out.lower()) == (injected != written), shown.out
