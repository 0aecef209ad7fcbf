"""On generated schedules, each lost write stands in at most one row, and a bare cause holds for most of its harm."""

import random
import re
from itertools import takewhile

import pytest
from support.laws.experiment import require
from support.laws.harm_files import draw_incident_file
from support.laws.harm_losses import FINAL, lost
from support.laws.stored_files import ran

from splitbrain.experiments.results.harms.cells.cause_words import outage_text
from splitbrain.experiments.results.harms.cells.statements import topic_text

GONE_BY_STEP = f"""
    WITH finals AS (SELECT key, try_cast(result AS BIGINT[]) AS elements FROM history r {FINAL} WHERE outcome = 'ok'),
    gone AS (
        SELECT return_ns / 1e6 AS at_ms FROM history JOIN finals USING (key) WHERE function = 'add' AND outcome = 'ok'
        GROUP BY key, value, return_ns HAVING bool_and(list_contains(elements, try_cast(value AS BIGINT)) IS NOT true))
    SELECT (SELECT max(begin_ms) FROM faults WHERE begin_ms <= at_ms), count(*) FROM gone GROUP BY 1"""
# The requests that a phrase may count: those of its users in its time, which failed or else took longest.
HARMED = """
    SELECT error, due_ms, ended_ms FROM requests
    WHERE list_contains($users, users) AND ($is_slow OR NOT answered)
      AND EXISTS (FROM (SELECT unnest($spans_ms) AS span)
                  WHERE span[1] - 1e-7 <= if($is_total, ended_ms, due_ms) AND due_ms < span[2] - 1e-7)
    ORDER BY wait_ms DESC LIMIT $count"""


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
    stated = {}
    for row in run.table().rows:
        (cell,) = row.cells
        if count := re.search(r"([\d,]+) writes? acknowledged here, and lost later", cell.text):
            (number,) = cell.design_cell.typical.rows
            stated[run.impact.rows[number - 1].begin_ms] = int(count[1].replace(",", ""))
    gone = dict(run.history.rows(GONE_BY_STEP))
    require(sum(gone.values()) == lost(run), f"{lost(run)} are lost, and {gone} are gone", run.file)
    gone.pop(None, None)  # before the first fault
    require(stated == gone, f"the rows have {stated}, and the history {gone}", run.file)
    return len(stated)


@pytest.mark.parametrize("first", [0, *(pytest.param(first, marks=pytest.mark.long) for first in range(6, 60, 6))])
def test_a_lost_write_stands_in_the_row_in_which_it_was_acknowledged(first, store):
    assert sum(rows_with_losses(seed, store) for seed in range(first, first + 6))


def harmed_requests(run, harm):
    users, spans_ms = [" ".join(group) for group in harm.users], list(map(list, harm.spans_ms))
    options = {"is_slow": harm.kind == "slow" or harm.waited > 0, "is_total": harm.is_total}
    return run.history.rows(HARMED, users=users, spans_ms=spans_ms, count=harm.count + harm.waited, **options)


def share_in_outage(requests, outage):
    """The share of some requests that waited during an outage, or whose error names it."""

    def has_met(error, due_ms, ended_ms):
        if (error, outage.kind) == ("too-few-replicas", "too_few_replicas"):
            return True
        return any(due_ms < end_ms and begin_ms <= ended_ms for begin_ms, end_ms in outage.spans_ms)

    return sum(has_met(*request) for request in requests) / len(requests)


def judged_causes(run, cell):
    """Checks each outage and error of a cell against the phrases that it follows, and yields its sort."""
    result = cell.design_cell
    bare_outages = {outage_text(outage, has_length=False): outage for outage in result.outages}
    for index, statement in enumerate(cell.statements):
        before = " | ".join(earlier.text for earlier in cell.statements[:index])
        topics = list(takewhile(lambda shown, text=before: topic_text(result, shown) in text, result.with_own_phrase))
        harmed = [rows for shown in topics if shown.topic != "stale" and (rows := harmed_requests(run, shown.harm))]
        if statement.aspect == "outage" and re.search(r"\d m?s\b", statement.text):
            yield "outage with a length"
        elif statement.aspect == "outage":
            shares = [share_in_outage(requests, bare_outages[statement.text]) for requests in harmed]
            require(topics and min(shares, default=1) >= 0.5, f"`{cell.text}`, but only {shares} met it", run.file)
            yield "bare outage"
        elif (error := re.fullmatch(r"error: ([^,]+)", statement.text)) and len(topics[-1].clauses) == 1:
            errors = [error or "never sent" for error, _, _ in harmed[-1]]
            require(2 * errors.count(error[1]) >= len(errors), f"`{cell.text}`, but the errors are {errors}", run.file)
            yield "bare error"


@pytest.mark.parametrize("first", [0, *(pytest.param(first, marks=pytest.mark.long) for first in range(7, 105, 7))])
def test_a_cause_without_a_length_held_for_most_of_its_harm(first, store):
    runs = [ran(draw_incident_file(seed), store) for seed in range(first, first + 7)]
    assert {sort for run in runs for row in run.table().rows for sort in judged_causes(run, row.cells[0])}
