"""Each row of `why` is what SQL counts in the run of a file that lacks its steps, and so is the row `at the end`."""

import random
from collections import Counter
from pathlib import Path

import duckdb
import pytest
import yaml
from support.command import splitbrain, write
from support.laws.period_files import draw_file
from support.laws.period_sql import MS, nearest_rank
from support.laws.periods import run_file, truth_of, untrue_gaps
from support.search import sized
from support.stores.listing import runs

from splitbrain.experiments.results.harms.runs import Run

LACKING = """
    WITH reads AS (
        SELECT key, (fields->>'server')::INT AS asked, result::BIGINT[] AS elements
        FROM history JOIN events ON kind = 'FinalReadSent' AND (fields->>'process') = process::VARCHAR
        WHERE outcome = 'ok')
    SELECT list(DISTINCT asked) FILTER (NOT list_contains(elements, value::BIGINT)), count(DISTINCT asked)
    FROM history JOIN reads USING (key) WHERE function = 'add' AND outcome = 'ok' GROUP BY key, value"""


def truth_without(file, numbers, folder):
    file = file | {"chaos": [step for number, step in enumerate(file["chaos"], 1) if str(number) not in numbers]}
    run_file(file, folder)
    (stored,) = runs(folder / "runs")
    return truth_of(file, Run(stored.plan, stored.summary))


def slow_limits_ns(requests):
    limits_ns = {}
    for users in {request.users for request in requests if request.is_served}:
        waits_ns = [request.wait_ns for request in requests if request.users == users and request.is_served]
        limits_ns[users] = max(2 * nearest_rank(waits_ns, 50) + MS, 1.5 * nearest_rank(waits_ns, 99))
    return limits_ns


def counts_in(truth, limits_ns):
    slots = Counter(request.slot for request in truth.requests)
    answers = [request for request in truth.requests if request.is_served]
    slow_ns = [answer.wait_ns for answer in answers if answer.wait_ns >= limits_ns.get(answer.users, float("inf"))]
    gaps_ns = Counter()
    for gap in truth.gaps:
        gaps_ns[gap.users] += gap.end_ns - gap.begin_ns
    return {
        **{slot: slots[slot] for slot in ("failed", "refused", "stale")},
        "no_answers_ms": max(gaps_ns.values(), default=0) / MS,
        "slow": len(slow_ns),
        "slow_wait_ms": nearest_rank(slow_ns, 50) / MS if slow_ns else 0,
        "answers": sum(truth.is_closed(answer.users) for answer in answers),
    }


def assert_rows_are_true(seed, folder):
    """Returns the columns that had a value."""
    file = draw_file(seed)
    path = write(folder, yaml.safe_dump(file, sort_keys=False))
    (design,) = splitbrain("why", path, "--no-changes", "--json", "--jobs", 1, store=folder).document["designs"]
    numbers = [str(number) for number, _ in enumerate(file["chaos"], 1)]
    assert [row["without"] for row in design["rows"]][: len(numbers) + 1] == [[], *([number] for number in numbers)]

    truths = [truth_without(file, row["without"], folder / f"row{at}") for at, row in enumerate(design["rows"])]
    (calm,) = (truth for truth in truths if not truth.file["chaos"])
    is_disturbed_at_once = any(next(iter(truths[0].periods)))
    limits_ns = slow_limits_ns(calm.requests) | ({} if is_disturbed_at_once else slow_limits_ns(truths[0].usual))
    seen = set()
    for row, truth in zip(design["rows"], truths, strict=True):
        expected = counts_in(truth, limits_ns)
        assert {name: row["counts"][name] for name in expected} == pytest.approx(expected), (seed, row["without"])
        assert not list(untrue_gaps(truth))
        seen |= {name for name, value in expected.items() if value}
    return seen


@pytest.mark.slow
@pytest.mark.parametrize("seed", [5, 6])
def test_the_rows_are_those_of_sql_on_a_few_files(seed, tmp_path):
    assert assert_rows_are_true(seed, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([0], search=range(0, 100, 25)))
def test_the_rows_are_those_of_sql_on_more_files(first, tmp_path_factory):
    seen = [assert_rows_are_true(seed, tmp_path_factory.mktemp("why")) for seed in range(first, first + 25)]
    assert set().union(*seen) >= {"failed", "no_answers_ms", "slow", "stale", "answers"}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("seed", range(4))
def test_the_end_has_the_writes_that_final_reads_lack(seed, tmp_path):
    rng = random.Random(seed)
    unrepaired = {"ask": "needed", "read_repair": "none", "hinted_handoff": False, "anti_entropy": "none"}
    file = {
        "name": "wiped",
        "seed": seed,
        "cluster": {"nodes": 3},
        "system": {"dynamo": {"n": 3, "r": 1, "w": rng.choice([1, 2]), "quorum": "strict", **unrepaired}},
        "workload": {"set": {"rate": "30/s", "keys": 20, "mix": {"add": "100%"}}},
        "duration": "4s",
        "final": {"wait": "1s"},
        "max_affected": "all",
        "chaos": [
            {"at": f"{rng.uniform(1, 3):.1f}s", "for": "100ms", "wipe": f"n{3 - at}"} for at in range(1 + seed % 3)
        ],
    }
    screen = " ".join(run_file(file, tmp_path / "run").out.split())
    (stored,) = runs(tmp_path / "run/runs")
    sql = duckdb.connect()
    for name in ("history", "events"):
        sql.execute(f"CREATE TABLE {name} AS FROM read_parquet(?)", [str(Path(stored.summary.dir, f"{name}.parquet"))])
    writes = [(servers, reads) for servers, reads in sql.execute(LACKING).fetchall() if servers]
    lost = sum(len(servers) == reads for servers, reads in writes)
    by_server = Counter(f"n{server + 1}" for servers, reads in writes if len(servers) < reads for server in servers)

    (lacking,) = stored.summary.impact.lacking
    assert (lacking.count, lacking.by_server) == (len(writes) - lost, by_server)
    assert f"{lost} writes lost" in screen if lost else "no write lost" in screen
    assert f"lack{'s' * (len(by_server) == 1)} {lacking.count} writes" in screen
    answer = splitbrain("why", "--no-changes", "--json", "--jobs", 1, store=tmp_path / "run/runs").document
    counts = answer["designs"][0]["rows"][0]["counts"]
    assert (counts.get("writes_lost", 0), counts["writes_that_some_servers_lack"]) == (lost, lacking.count)
