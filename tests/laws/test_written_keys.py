"""Each key that a schedule writes changes the recorded faults for some value, or a message names it."""

import copy
from functools import reduce
from operator import getitem
from pathlib import Path
from random import Random

import pytest
from support.search import sized

from splitbrain.chaos.schedule import BLOCKS
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile, path_text
from splitbrain.experiments.define.spec.schedule import MORE_STEP_KEYS, STEP_KEYS
from splitbrain.experiments.results.judge.step_records import step_records
from splitbrain.experiments.run.runner import controller_of
from splitbrain.experiments.run.trial import plan_of, run_in_memory

VALUES = {
    "at": ["1s", "1500ms"],
    "every": ["1s", "700ms"],
    "between": ["500ms", "200ms"],
    "heal": ["100ms", "2s", "1ms"],
    "when": ["each RoleChanged", "node recovers"],
    "after": ["first", ["first", "second"]],
    "for": ["200ms", "10ms..20ms", "2s"],
    "until": ["3s", "node recovers", "1510ms", "1010ms", "each Committed", "term > 0"],
    "wait": ["100ms", "2s", "3s"],
    "jitter": ["100ms", "300ms"],
    "count": [2, 1],
    "timeout": ["3s", "2s", "1ms"],
    "start": ["500ms", "1200ms"],
    "end": ["3s", "4s", "1300ms", "600ms"],
    "repeat": [2, 3],
    "probability": ["99%", "90%", "1%"],
    "max_affected": [5, 4, 1],
    "allow_empty": [True, True, False],
    "with": [{"size": 1}, {"size": 2}],
}
"""A schedule is written with one of the first two values, and compared with all."""
STARTS = ("at", "every", "random", "when", "after")
OPTIONS = [key for key in VALUES if key not in (*STARTS, "between", "heal", "wait")]
FAULTS = [
    {"crash": "random 2"},
    {"pause": "random 2"},
    {"restart": {"nodes": "random 2", "down": "300ms"}},
    {"partition": {"isolate": "random"}},
    {"delay": {"nodes": "hit by first", "time": "5ms"}},
    {"transfer": {"to": "random"}},
    {"remove_node": "random 2"},
]
EARLIER = [
    {"name": "first", "at": "1ms", "for": "600ms", "clock_jump": {"nodes": "random", "by": "1ms"}},
    {"name": "second", "every": "1100ms", "for": "10ms", "crash": "n5", "max_affected": "all"},
]


def document(step):
    base = {"name": "keys", "cluster": {"nodes": 5}, "system": "raft", "workload": {"register": {"rate": "1/s"}}}
    return base | {"duration": "8s", "max_affected": "all", "chaos": [step, *EARLIER]}


def drawn_step(rng, depth=0):
    kind = rng.choice(("fault", "fault", "fault", "wait", *(BLOCKS if depth < 2 else ())))
    step = copy.deepcopy(rng.choice(FAULTS)) if kind == "fault" else {}
    if kind in BLOCKS:
        step[kind] = [drawn_step(rng, depth + 1) for _ in range(2)]
    keys = rng.sample(OPTIONS, rng.randrange(2 if depth else 4))
    if kind == "wait":
        keys.append("wait")
    if depth == 0:
        keys.append(rng.choice(STARTS))
    for key in keys:
        if key == "random":
            step[key] = {inner: VALUES[inner][0] for inner in ("between", "heal")[: rng.choice((1, 2, 2))]}
        else:
            step[key] = rng.choice(VALUES[key][:2])
    return step


def valid_step(rng):
    """A step that runs, and the paths of its warnings."""
    while True:
        step = drawn_step(rng)
        try:
            return step, {warning.path for warning in spec_of(tree_of(document(step), "f"), Path("f"), {}).warnings}
        except InvalidFile:
            continue


def written_keys(value, path=()):
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
        if key in VALUES:
            yield (*path, key)
        elif isinstance(inner, dict | list):
            yield from written_keys(inner, (*path, key))


def recorded(step, seed):
    plan = plan_of(document(step) | {"seed": seed})
    run = run_in_memory(plan, controller_of(plan), with_digest=False).recording
    notes = [record for record in step_records(plan, run, ()) if record.outcome == "never reached"]
    return run.faults, run.skipped, notes


def has_effect(step, path):
    for seed in range(30):
        before = recorded(step, seed)
        for value in VALUES[path[-1]]:
            changed = copy.deepcopy(step)
            reduce(getitem, path[:-1], changed)[path[-1]] = value
            try:
                if changed != step and recorded(changed, seed) != before:
                    return True
            except InvalidFile:
                if value is True:  # a switch that is written as false, and refused as true
                    return True
    return False


def silent_keys(seed):
    step, warned = valid_step(Random(seed))
    for path in written_keys(step):
        owner = reduce(getitem, path[:-1], step)
        if path[-1] == "allow_empty" and "wait" not in owner:
            continue  # beside a fault or on a block it changes the verdict, which `test_step_records.py` checks
        if path[-3:-2] == ("one_of",) and "wait" in owner:
            continue  # the choice of no fault
        places = {path_text(("chaos", 0, *path[:length])) for length in range(len(path) + 1)}
        if places.isdisjoint(warned) and not has_effect(step, path):
            yield path, step


def test_the_generator_writes_every_key():
    """Except for names and classes, and `during`, which `tests/chaos/test_during_sync.py` covers."""
    keys = {key.rstrip("_") for key in (*STEP_KEYS, *MORE_STEP_KEYS)}
    assert keys - {*VALUES, *BLOCKS, "random"} == {"name", "fault", "during"}


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("seed", range(12))
def test_each_written_key_takes_effect_or_the_user_is_told(seed):
    assert list(silent_keys(seed)) == []


@pytest.mark.slow
def test_more_schedules():
    assert [found for seed in range(12, sized(60, search=400)) for found in silent_keys(seed)] == []
