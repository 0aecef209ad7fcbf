"""A limit on a latency percentile holds exactly if SQL on the history finds that share of all requests in time."""

import json
from itertools import product

import duckdb
import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from support.command import splitbrain, write

from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.run.trial import try_document

EXAMPLES = max(3, settings().max_examples // 10)  # each one runs an experiment three times
FAULTS = [{"crash": {"nodes": "n1"}}, {"pause": {"nodes": ["n1", "n2"]}}, {"partition": {"isolate": "n2"}}]
LOOPS = [{"rate": "60/s", "clients": 300}, {"clients": 6}]  # enough clients, so the history has every request
PER_MILLE = {f"latency_p{percent}_ms": 10 * percent for percent in (50, 90, 95, 99)} | {"latency_max_ms": 1000}
USERS = {"": "true", "op=write": "function = 'write'", "region=eu-west-1": "region = 'eu-west-1'"}
PHASES = {"": "intended_ns >= 1e9", "during=hit": "intended_ns >= 3e9 AND intended_ns < 4e9"}
IN_PHASES = ("latency_p50_ms", "latency_p95_ms", "latency_p99_ms", "latency_max_ms")
WAITS = """
    WITH sent AS (SELECT *, coalesce(return_ns, ended_ns) AS until_ns FROM read_parquet($history)),
    judged AS (
        SELECT *, answered AND until_ns - intended_ns <= 1e9 + coalesce(
            quantile_disc(until_ns - intended_ns, 0.5) FILTER (answered AND intended_ns >= 1e9 AND until_ns <= 3e9)
            OVER (PARTITION BY region, function), 0) AS on_time
        FROM sent),
    paces AS (
        SELECT region, (sum(until_ns - intended_ns) // count(*))::BIGINT AS pace_ns
        FROM judged WHERE on_time GROUP BY region),
    due AS (
        SELECT region, function, answered, until_ns, intended_ns FROM judged
        UNION ALL SELECT region, function, answered, until_ns,
                         unnest(range(intended_ns + pace_ns, least(until_ns, 6e9::BIGINT), pace_ns))
        FROM judged JOIN paces USING (region) WHERE $is_closed AND NOT on_time)
    SELECT if(answered, until_ns - intended_ns, NULL) AS wait_ns FROM due WHERE {}
"""
"""The wait of each request, and of each that a closed loop would have sent at its usual pace while it waited."""
IN_TIME = f"SELECT count(*) FILTER (wait_ns < $limit_ns) * 1000 >= count(*) * $per_mille FROM ({WAITS})"
NEAR_LIMITS = f"""
    SELECT quantile_disc(wait_ns, $share), quantile_disc(coalesce(wait_ns, 60e9::BIGINT), $share) FROM ({WAITS})
"""


@st.composite
def experiments(draw):
    return {
        "name": "drawn",
        "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "us-west-2": 1}},
        "system": draw(st.sampled_from(["raft", "dynamo"])),
        "workload": {"register": draw(st.sampled_from(LOOPS)) | {"timeout": draw(st.sampled_from(["400ms", "2s"]))}},
        "duration": "6s",
        "warm_up": "1s",
        "chaos": [{"name": "hit", "at": "3s", "for": "1s", **draw(st.sampled_from(FAULTS))}],
        "seed": draw(st.integers(1, 1000)),
    }


def limits_on(history, is_closed):
    """Whether each line holds, for limits just below and above the percentiles of the answers and of all requests."""
    holds = {}
    for (metric, per_mille), users, phase in product(PER_MILLE.items(), USERS, PHASES):
        if phase and metric not in IN_PHASES:
            continue
        labels, where = ",".join(filter(None, (users, phase))), f"{USERS[users]} AND {PHASES[phase]}"
        name = f"{metric}[{labels}]" if labels else metric
        values = {"history": history, "is_closed": is_closed, "share": per_mille / 1000}
        (near_ns,) = duckdb.execute(NEAR_LIMITS.format(where), values).fetchall()
        for limit_ns in {wait_ns + step_ns for wait_ns in near_ns if wait_ns for step_ns in (-1, 1)}:
            values = {"history": history, "is_closed": is_closed, "limit_ns": limit_ns, "per_mille": per_mille}
            ((holds[f"{name} < {limit_ns}ns"],),) = duckdb.execute(IN_TIME.format(where), values).fetchall()
    return holds


@pytest.mark.costly
@settings(max_examples=EXAMPLES, phases=(Phase.explicit, Phase.generate))  # shrinking takes minutes
@given(experiment=experiments())
def test_runs_hunts_and_conditions_judge_limits_as_a_query_does(tmp_path_factory, experiment):
    folder = tmp_path_factory.mktemp("limits")
    first, store = folder / "first", folder / "runs"
    splitbrain("run", write(folder, json.dumps(experiment)), "--json", store=first)
    (run,) = find_runs(first, "@last")
    holds = limits_on(str(run.path / tables.HISTORY), "rate" not in experiment["workload"]["register"])

    splitbrain("run", write(folder, json.dumps(experiment | {"expect": list(holds)})), "--json", store=store)
    (run,) = find_runs(store, "@last")
    assert {line.text: line.holds for line in run.summary.expect} == holds

    unlabelled = [text for text in holds if "[" not in text]  # for these a hunt measures only what they name
    assert try_document(experiment | {"expect": unlabelled}).violated == {
        text for text in unlabelled if not holds[text]
    }
    for text in unlabelled:
        in_sql = text.removesuffix("ns") + " / 1e6"
        assert bool(list(filtered(store, entries(store), RunFilter(where=in_sql)))) == holds[text]
