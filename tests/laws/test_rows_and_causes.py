"""On generated schedules, each lost write stands in at most one row, and a stated error is that of most failures."""

import random

import pytest
from support.laws.experiment import require
from support.laws.harm_losses import FINAL, lost
from support.laws.periods import true
from support.laws.stored_files import ran

from splitbrain.experiments.results.store.harms import NO_ROW

GONE_BY_STEP = f"""
    WITH finals AS (SELECT key, try_cast(result AS BIGINT[]) AS elements FROM history r {FINAL} WHERE outcome = 'ok'),
    gone AS (
        SELECT return_ns / 1e6 AS at_ms FROM history JOIN finals USING (key) WHERE function = 'add' AND outcome = 'ok'
        GROUP BY key, value, return_ns HAVING bool_and(list_contains(elements, try_cast(value AS BIGINT)) IS NOT true))
    SELECT (SELECT max(begin_ms) FROM faults WHERE begin_ms <= at_ms), count(*) FROM gone GROUP BY 1"""


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    return tmp_path_factory.mktemp("drawn")


def draw_losing_file(seed):
    """Three steps, one after the other, under which a store with few copies may lose writes."""
    rng = random.Random(f"losing {seed}")
    faults = [
        {"wipe": {"nodes": rng.choice(["n1", ["n1", "n2"]])}},
        {"partition": {"isolate": "n1"}},
        {"kill": {"nodes": "n2"}},
        {"delay": {"nodes": "n3", "time": "1us"}},
    ]
    steps = [{"at": f"{2 + 2 * index}s", "for": "1s", **fault} for index, fault in enumerate(rng.sample(faults, 3))]
    return {
        "name": "losing",
        "seed": seed,
        "cluster": {"nodes": rng.choice([3, 4])},
        "system": {"dynamo": {"n": rng.choice([1, 2]), "r": 1, "w": 1, "conflicts": rng.choice(["dvv", "lww"])}},
        "workload": [{"name": "alpha", "set": {"rate": "20/s", "keys": rng.choice([5, 50])}}],
        "duration": "8s",
        "max_affected": "all",
        "final": {},
        "chaos": steps,
    }


def rows_with_losses(seed, store):
    run = ran(draw_losing_file(seed), store)
    counts = [count for harm in run.impact.harms if harm.item == "write" for count in harm.acknowledged_by_row]
    stated = {run.impact.rows[row - 1].begin_ms: items for row, items in counts if row != NO_ROW}
    gone = dict(run.history.rows(GONE_BY_STEP))
    require(sum(gone.values()) == lost(run), f"{lost(run)} are lost, and {gone} are gone", run.file)
    gone.pop(None, None)  # before the first fault
    require(stated == gone, f"the rows have {stated}, and the history {gone}", run.file)
    return len(stated)


@pytest.mark.costly
@pytest.mark.parametrize("first", [0, *(pytest.param(first, marks=pytest.mark.slow) for first in range(6, 60, 6))])
def test_a_lost_write_stands_in_the_row_in_which_it_was_acknowledged(first, store):
    assert sum(rows_with_losses(seed, store) for seed in range(first, first + 6))


@pytest.mark.slow
def test_a_cause_without_a_length_held_for_most_of_its_harm(tmp_path):
    assert sum(true(seed, tmp_path)["error"] for seed in range(100, 130))
