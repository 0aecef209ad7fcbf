"""The decision agrees with the exit code and the runs' own expectations, and each error budget with SQL."""

import random
import re
from collections import Counter

import pytest
from support.laws.period_files import DESIGNS, draw_file
from support.laws.period_sql import MS, is_in
from support.laws.periods import command, run_file, truth_of
from support.search import sized
from support.stores.listing import runs

from splitbrain.experiments.results.harms.runs import Run

PERCENTILES = {"latency_p50_ms": 0.5, "latency_p95_ms": 0.05, "latency_p99_ms": 0.01, "latency_max_ms": 0}
NO_LIMIT = "answered=|op=.*service="  # a file can't name these, or only the functions of its workloads
SMALL_DESIGNS = [
    {"system": "raft"},
    {"system": {"raft": {"reads": "stale"}}},
    {"system": {"dynamo": {"r": 1, "w": 1}}},
    {"system": "dynamo", "cluster.fsync": "20ms"},
]
LINES = [
    *(f"availability >= {percent}%" for percent in (70, 90, 100)),
    *(f"latency_p95_ms < {limit_ms}ms" for limit_ms in (100, 400)),
    "300ms >= latency_p50_ms[op=write]",
    "availability[region=eu-west-1,during=hit] > 50%",
    "stale_reads_share == 0",
    "latency_p99_9_ms < 1s",  # it has no value with so few requests, which is a miss
    "failed <= operations / 10",
    "availability >= 90% in 50% of runs",
    "latency_p99_ms < 500ms in some run",
    "linearizable is valid",
    "d0: latency_p50_ms < 150ms",
]


def draw_comparison(seed):
    rng = random.Random(f"decision {seed}")
    fault = rng.choice([{"crash": {"nodes": "random"}}, {"region_cut": {"region": "eu-west-1"}}])
    return {
        "name": "drawn",
        "cluster": {"regions": {"us-east-1": 1, "eu-west-1": 1, "us-west-2": 1}},
        "variants": {f"d{index}": design for index, design in enumerate(rng.sample(SMALL_DESIGNS, rng.choice([2, 3])))},
        "workload": {"register": {"rate": "30/s", "keys": 3, "timeout": "500ms"}},
        "duration": "5s",
        "warm_up": "2s",
        "repeat": 2,
        "chaos": [{"name": "hit", "at": "3s", "for": rng.choice(["200ms", "1s"]), **fault}],
        "check": rng.choice([[], [], ["linearizable"]]),
        "expect": ["availability >= 50%", *rng.sample(LINES, rng.choice([1, 2]))],
    }


def judge_decision(seed, folder):
    """Returns the outcomes that it saw."""
    file, store = draw_comparison(seed), folder / "runs"
    said = run_file(file, folder)
    shown = command("show", "@last-group", "--json", store=store).document
    decision = shown["decision"]
    assert decision == command("compare", "@last-group", "--json", store=store).document["decision"]
    assert decision["sentence"] in said.out
    assert (said.code == 0) == all(design["meets"] for design in decision["designs"]), file
    assert {design["design"] for design in decision["designs"]} == set(file["variants"])
    seen = Counter()
    for design in decision["designs"]:
        alone = command("run", folder / "small.yaml", "--variant", design["design"], "--json", store=folder / "alone")
        assert design["meets"] == (alone.code == 0), (file, design)
        of_runs = [line for run in alone.document["runs"] for line in run["expect"]]
        for result in design["expectations"]:
            texts = result["text"], f"d0: {result['text']}"
            lines = [line for line in (*of_runs, *alone.document["expect"]) if line["text"] in texts]
            assert result["holds"] == min((line["holds"] for line in lines), key=[False, "unknown", True].index)
            if result["text"] == "availability >= 50%":
                assert result["value"] == min(line["value"] for line in lines)
            seen[result["holds"]] += 1
        seen["accepted" if design["meets"] else "rejected"] += 1
    return seen


@pytest.mark.costly
def test_the_decision_is_that_of_each_design_run_alone(tmp_path):
    seen = sum((judge_decision(seed, tmp_path / str(seed)) for seed in range(3)), Counter())
    assert seen.keys() >= {"accepted", "rejected"}


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([3], search=range(3, 63, 20)))
def test_the_decision_is_that_of_each_design_run_alone_on_more_files(first, tmp_path):
    seen = sum((judge_decision(seed, tmp_path / str(seed)) for seed in range(first, first + 20)), Counter())
    assert seen.keys() >= {"accepted", "rejected", True, False}


def draw_limits(rng, metrics):
    """Limits on metrics that a run has, with any labels. Each comes with the share of bad requests that it allows."""
    limits = {}
    for metric in ("availability", "stale_reads_share", *PERCENTILES):
        names = [name for name in metrics if name.partition("[")[0] == metric and not re.search(NO_LIMIT, name)]
        for name in rng.sample(names, min(3, len(names))) + [metric] * (metric in metrics):
            if metric in PERCENTILES:
                if rng.random() < 0.3:
                    name = f"{name[:-1]},answered=true]" if "[" in name else f"{name}[answered=true]"
                limits[f"{name} < {rng.choice([3, 80, 250])}ms"] = PERCENTILES[metric]
            else:
                percent = rng.choice([0, 1, 20])
                limit = f">= {100 - percent}%" if metric == "availability" else f"<= {percent}%"
                limits[f"{name} {limit}"] = percent / 100
    return limits


def counts_by_sql(text, truth, spans_ns):
    """The bad requests and all that count in some spans; None where this oracle knows no answer."""
    name, _, limit = text.split()
    metric, _, labels_text = name.removesuffix("]").partition("[")
    labels = dict(label.split("=") for label in labels_text.split(",") if label)
    if labels.keys() - {"region", "workload", "op", "answered"}:
        return None
    wanted = [labels.get(label) for label in ("region", "workload", "op")]
    requests = [
        request
        for request in truth.requests
        if is_in(request.counted_ns, spans_ns)
        and all(value in (None, own) for value, own in zip(wanted, request.users.split(), strict=True))
    ]
    if metric == "availability":
        return sum(request.slot == "failed" for request in requests), len(requests)
    if metric == "stale_reads_share":
        reads = [request for request in requests if request.users.endswith(" read") and request.is_served]
        return sum(read.slot == "stale" for read in reads), len(reads)
    if "answered" in labels:
        requests = [request for request in requests if request.slot != "failed"]
    limit_ns = int(limit.removesuffix("ms")) * MS
    return sum(request.slot == "failed" or request.wait_ns >= limit_ns for request in requests), len(requests)


def judge_budgets(seed, folder):
    """Returns the kinds of budget that it judged."""
    folder.mkdir()
    file = draw_file(seed)
    run_file(file, folder / "first")
    (first,) = runs(folder / "first" / "runs")
    limits = draw_limits(random.Random(f"limits {seed}"), first.summary.metrics)
    if not limits:  # all requests were due in the warm-up
        return Counter()
    run_file(file | {"variants": {"a": {}, "b": {}}, "expect": list(limits)}, folder / "both")
    store = folder / "both" / "runs"
    (design, _) = command("show", "@last-group", "--json", store=store).document["decision"]["designs"]
    (stored,) = (run for run in runs(store) if run.plan.variant == design["design"])
    truth = truth_of(file, Run(stored.plan, stored.summary))
    seen = Counter()
    for result in design["expectations"]:
        text, budget = result["text"], result["budget"]
        periods = budget["periods"]
        assert budget["allowed"] == pytest.approx(limits[text] * budget["total"])
        assert result["holds"] == (budget["bad"] <= budget["allowed"] + 1e-9), (seed, result)
        if budget["allowed"]:
            assert sum(period["used"] for period in periods) == pytest.approx(budget["used"])
        if text.startswith(("availability", "stale")):
            share = 1 - result["value"] if text.startswith("availability") else result["value"]
            assert min(1, budget["bad"] / budget["total"]) == pytest.approx(share), (seed, result)
        seen.update([budget["unit"], *(label for label in ("during=", "service=") if label in text)])
        if "failed[answered=any]" in stored.summary.metrics and text.startswith("latency") and "answered" not in text:
            continue  # the history lacks what a closed loop omitted; `test_percentile_limits.py` counts that by SQL
        for period in periods:
            spans_ns = [[round(at_ms * MS) for at_ms in span_ms] for span_ms in period["spans_ms"]]
            if budget["unit"] != "client seconds" and (counts := counts_by_sql(text, truth, spans_ns)):
                assert (period["bad"], period["total"]) == counts, (seed, text, period)
                seen["bad by sql"] += counts[0] > 0
    return +seen


@pytest.mark.slow
def test_the_budgets_of_the_periods_add_up_and_are_those_of_sql(tmp_path):
    seen = sum((judge_budgets(seed, tmp_path / str(seed)) for seed in range(2)), Counter())
    assert seen.keys() >= {"requests", "bad by sql"}


@pytest.mark.slow
@pytest.mark.parametrize("first", sized([2], search=range(2, 3 * len(DESIGNS), len(DESIGNS))))
def test_the_budgets_of_the_periods_add_up_and_are_those_of_sql_on_more_files(first, tmp_path):
    seen = sum((judge_budgets(seed, tmp_path / str(seed)) for seed in range(first, first + len(DESIGNS))), Counter())
    assert seen.keys() >= {"requests", "reads", "client seconds", "during=", "bad by sql"}
