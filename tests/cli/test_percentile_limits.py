"""Every view of a limit on a percentile, and every form of it in `--where`, counts the unanswered requests."""

import re

import pytest
from support.command import splitbrain, write
from support.stores.made_store import make_run

from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import entries

P99 = "latency_p99_ms"
ALL_ANSWERED, FEW_FAILED, MANY_FAILED, ALL_FAILED, UNMEASURED = SEEDS = range(5)
METRICS = [
    {P99: 10, "failed": 0},
    {P99: 10, "failed": 1, "operations[answered=any]": 200, f"{P99}[answered=any]": 30},
    {P99: 10, "failed": 50, "operations[answered=any]": 200},
    {"failed": 200, "operations[answered=any]": 200},
    {"failed": 0},
]
OUTAGE = """
name: outage
cluster: {nodes: 3}
system: raft
workload: {register: {rate: 20/s, timeout: 200ms}}
duration: 3s
warm_up: 1s
chaos: [{at: 2s, crash: all}]
"""
REASON = r"\d+ of \d+ requests .*got no.*latency_p99_ms\[answered=true\]"  # a table may wrap it


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    for seed in SEEDS:
        make_run(folder, seed, metrics=METRICS[seed])
    return folder


def matching(store, condition):
    return {entry.seed for entry in filtered(store, entries(store), RunFilter(where=condition))}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    "term",
    [
        f"{P99} < 20ms",
        "p99 < 20ms",
        f"{P99} < 20",
        f"20 >= {P99}",
        f"{P99} / 1000 < .02",
        f"{P99}<2e1",
        f"{P99} < '20'",
        f'runs."{P99}" < 20',
        f"{P99.upper()} /* in ms */ < 20.",
        f"runs.{P99} BETWEEN 5\nAND 20",
        f"NOT {P99} NOT BETWEEN 5 AND 20",
        f"(seed > 9 OR {P99} < 20) AND seed >= 0 AND {P99} <= 25",
    ],
)
def test_each_form_of_a_limit_selects_the_same_runs(store, term):
    assert matching(store, term) == {ALL_ANSWERED}
    assert matching(store, f"NOT ({term})") == {FEW_FAILED, MANY_FAILED, ALL_FAILED}


@pytest.mark.parametrize(
    ("condition", "seeds"),
    [
        (f"{P99} <= 30", {ALL_ANSWERED, FEW_FAILED}),
        (f"{P99} BETWEEN 20 AND 40", set()),
        (f"{P99} > 20", set()),
        (f"{P99} = 10", {ALL_ANSWERED, FEW_FAILED, MANY_FAILED}),
        (f"{P99}[answered=true] < 20ms", {ALL_ANSWERED, FEW_FAILED, MANY_FAILED}),
        (f"{P99} > failed", {ALL_ANSWERED, FEW_FAILED}),
    ],
)
def test_only_an_upper_limit_counts_all_requests(store, condition, seeds):
    assert matching(store, condition) == seeds


@pytest.mark.parametrize(
    "condition",
    [
        f"NOT {P99} > 20ms",
        f"NOT (seed > 9 OR 20 < {P99})",
        "-p99>20ms",
        f"({P99} >= 20) IS FALSE",
        f"NOT NOT {P99} < 20",
        f"{P99} NOT BETWEEN 20 AND 1e29 * 100",
        f"round({P99}) < 20",
        f"NOT greatest({P99}, 1)::INT > 20",
        f"run IN (SELECT run FROM runs WHERE {P99} < 20)",
    ],
)
def test_neither_a_negation_nor_a_function_hides_the_failed_requests(store, condition):
    assert matching(store, condition) - {UNMEASURED} == {ALL_ANSWERED}  # a minus selects unknown results too


def test_a_negated_limit_on_the_answers_ignores_failed_requests(store):
    assert matching(store, f"NOT {P99}[answered=true] > 20ms") == {ALL_ANSWERED, FEW_FAILED, MANY_FAILED}


@pytest.mark.costly
@pytest.mark.parametrize(
    "keys",
    [
        f"expect: [{P99} < 1s]",
        f"repeat: 2\nexpect: [{P99} < 1s in 50% of runs]",
        f"repeat: 2\nclaim: [{{id: C1, says: it is fast, metric: {P99}, at_most: 1s}}]",
    ],
    ids=["run", "group", "claim"],
)
def test_each_view_says_why_the_limit_fails(tmp_path, keys):
    store, junit, page = tmp_path / "runs", tmp_path / "junit.xml", tmp_path / "page.html"
    ran = splitbrain("run", write(tmp_path, OUTAGE + keys), "--jobs", 1, "--junit", junit, store=store)
    splitbrain("report", "@last-group", "--out", page, store=store)
    shown = (splitbrain("show", "@last-group", *options, store=store).out for options in ([], ["--json"]))
    assert ran.code == 1
    for view in (ran.out, junit.read_text(), page.read_text(), *shown):
        assert re.search(REASON, " ".join(view.split()))


def test_the_short_name_of_a_percentile_agrees(store):
    assert [run.seed for run in filtered(store, entries(store), RunFilter(where="p99<20ms"))] == [ALL_ANSWERED]


@pytest.mark.costly
def test_no_screen_shows_the_values_of_all_requests(tmp_path):
    store = tmp_path / "runs"
    splitbrain("run", write(tmp_path, OUTAGE + "variants: {a: {}, b: {cluster.fsync: 5ms}}"), "--jobs", 1, store=store)
    commands = [
        ("show", "@last", "--labels"),
        ("compare", "--all", "--labels"),
        ("list", "--where", "latency_p50_ms[during=crsh,op=read] > 1ms"),
        ("list", "--sort", "latency_p50_ms[answered=an]"),
    ]
    for command in commands:
        said = splitbrain(*command, store=store)
        assert "latency" in said.out + said.err
        assert not re.search("answered.any", said.out + said.err)


def test_stale_reads_with_labels_lack_a_value_for_the_reason_of_all_stale_reads(tmp_path):
    file = OUTAGE.replace("timeout: 200ms", "timeout: 200ms, mix: {read: 100%}")
    file += "expect: [stale_reads_share == 0, 'stale_reads_share[op=read,phase=steady] == 0']"
    splitbrain("run", write(tmp_path, file), store=tmp_path / "runs")
    of_all, labelled = splitbrain("show", "--json", store=tmp_path / "runs").document["expect"]
    assert labelled["reason"] == of_all["reason"].replace(" has", "[op=read,phase=steady] has", 1)
