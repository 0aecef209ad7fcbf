"""`--where` selects the runs in which an expectation holds. The oracle is plain Python on the stored numbers."""

import operator
from itertools import product

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.command import refused, splitbrain
from support.stores.made_store import PLAIN, make_run

from splitbrain import compare, load_runs
from splitbrain.experiments.compare.sides.named import select_sides
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.results.store.filters import RunFilter, filtered
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.summary import LostClient
from splitbrain.experiments.text.bad_request import BadRequest

SIGNS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "==": operator.eq, "!=": operator.ne}
RUNS = list(product((57, 99, 100), (150, 200, None), (2, 5)))  # percent answered, p99 of writes in ms, fsync in ms
VALID = (True, False, "unknown", True)  # by seed, in turns


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("runs")
    for seed, (percent, write_ms, fsync_ms) in enumerate(RUNS):
        metrics = {"availability": percent / 100, "latency_p50_ms": 100.0}
        if write_ms:
            metrics["latency_p99_ms[region=lan,op=write]"] = write_ms
        make_run(
            folder,
            seed,
            metrics=metrics,
            verdicts={"linearizable": Verdict(valid=VALID[seed % 4], checked=1)},
            variant="fast-or-safe" if seed < 9 else "plain",
            cluster=replace(PLAIN.cluster, fsync_ns=fsync_ms * 1_000_000),
        )
    return folder


def matching(store, condition):
    return {entry.seed for entry in filtered(store, entries(store), RunFilter(where=condition))}


@st.composite
def terms(draw):
    """A term, and for each run 1 if it is true, 0 if false, and 0.5 if unknown: then AND is min, and OR is max."""
    sign, limit_ms = draw(st.sampled_from(list(SIGNS))), draw(st.sampled_from((150, 200)))
    holds, percent = SIGNS[sign], draw(st.sampled_from((57, 99)))
    time = draw(st.sampled_from((f"{limit_ms}ms", f"{limit_ms / 1000} s", f"{limit_ms / 100} * latency_p50_ms")))
    answered = [holds(run[0], percent) for run in RUNS]
    writes = [holds(run[1], limit_ms) if run[1] else 0.5 for run in RUNS]
    forms = {
        f"availability {sign} {percent}%": answered,
        f"fast-or-safe: availability{sign}{percent}%": answered[:9] + [0.5] * 9,
        f"latency_p99_ms[op=write, region=lan] {sign} {time}": writes,
        f"(latency_p99_ms[region=lan,op=write] - 50ms) * 2 {sign} {2 * limit_ms - 100}ms": writes,
        "linearizable is invalid": [(0, 1, 0.5, 0)[seed % 4] for seed in range(len(RUNS))],
        f"cluster.fsync {sign} 5ms": [holds(run[2], 5) for run in RUNS],
        "seed BETWEEN 3 AND 11": [3 <= seed <= 11 for seed in range(len(RUNS))],
    }
    return draw(st.sampled_from(list(forms.items())))


def joined(parts):
    def both(first, second, word):
        return f"({first[0]} {word} {second[0]})", list(map(min if word == "AND" else max, first[1], second[1]))

    negated = parts.map(lambda part: (f"NOT {part[0]}", [1 - truth for truth in part[1]]))
    return negated | st.builds(both, parts, parts, st.sampled_from(("AND", "or")))


@pytest.mark.costly
@settings(max_examples=25, deadline=None)
@given(st.recursive(terms(), joined, max_leaves=5))
def test_a_condition_selects_the_runs_in_which_it_is_true(store, condition):
    text, truths = condition
    assert matching(store, text) == {seed for seed, truth in enumerate(truths) if truth == 1}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("condition", "count"),
    [
        ("availability > 100% - 0.02", 12),
        ("latency_p99_ms[region=lan,op=write] = 150ms", 6),
        ("(linearizable is valid) IS NOT TRUE", 9),
        ("under own: availability \u2265 1", 6),
        ("availability > 1", 0),
        ("p99[region=lan,op=write] < 2 * p50", 6),
        ("runs.availability > 0.9 AND seed % 2 = 0", 6),
        ("note = 'a AND availability > 9%' OR availability < 60% -- OR availability > 1%", 6),
    ],
)
def test_sql_and_expectations_are_told_apart(store, condition, count):
    assert len(matching(store, condition)) == count


def test_what_an_expectation_can_not_know_selects_no_run(tmp_path):
    lost = (LostClient(node="c1", region="lan", time_ns=1),)
    make_run(tmp_path, 0, metrics={"downtime_ms": 900.0})
    make_run(tmp_path, 1, metrics={"downtime_ms": 900.0, "downtime_is_bound": 1.0})
    make_run(tmp_path, 2, metrics={"downtime_ms": 900.0}, fabric="ray", lost_clients=lost)
    make_run(tmp_path, 3, ended=False)
    assert matching(tmp_path, "downtime_ms < 1s") == {0}
    assert matching(tmp_path, "downtime_ms < 1000") == {0, 1, 2}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("condition", "says"),
    [
        ("plain.availability > fast-or-safe.availability", "write `plain: availability ...`"),
        ("availability > 9% in 90% of runs", "selects single runs; leave it out"),
        ("plian: availability > 9%", "did you mean plain?"),
        ("linearizabel is valid", "did you mean linearizable?"),
        ("latency_p99_ms[op=wirte] < 5ms", "did you mean write?"),
        (
            "seed = 1 OR availability > 5ms",
            "in `availability > 5ms`: a plain number or percentage is compared with a time",
        ),
        ("fsinc > 5ms", "did you mean cluster.fsync?"),
        ("availability > 9% AND", "no condition follows the AND at character 19"),
        ("(availability > 9%", "the ( at character 1 is never closed"),
        ("state = complete", "single quotes: 'complete'"),
        ("group > 'x'", 'write "group"'),
        ("seed > 'x'", "compare a number with a number"),
        ("seed:x", "write a whole number"),
        ("plian", "no run has plian in its id, names, tags or note; did you mean plain?"),
        ("seed > 1 plian", "in `plian`: no run has plian"),
        ("seed >", "it is incomplete"),
        ("list_contans(tags, 'x')", "did you mean list_contains?"),
    ],
)
def test_a_mistake_is_named_with_its_remedy(store, condition, says):
    assert says in refused(splitbrain("list", "--where", condition, store=store))


WORDS = "availability seed nope cluster.fsync a.failed > = 9% 5ms 1 'x' ' \" ( ) [op=write] AND NOT is valid , : ; -- *"


@pytest.mark.costly
@settings(max_examples=25, deadline=None)
@given(st.lists(st.sampled_from(WORDS.split()), max_size=6).map(" ".join))
def test_no_error_of_the_database_reaches_the_user(store, condition):
    message = ""
    try:
        matching(store, condition)
    except BadRequest as error:
        message = str(error)
    assert not any(word in message for word in ("Error", "LINE", "FROM runs", "\n"))


def test_python_takes_the_same_condition(store):
    assert len(load_runs(where="availability > 99% AND cluster.fsync >= 5ms", store=store).runs) == 3


SWEPT = """
name: swept
cluster: {nodes: 3}
system: {raft: {first_leader: n1}}
workload: {register: {rate: 30/s}}
duration: 2s
warm_up: 1s
repeat: 2
matrix: {cluster.fsync: [1ms, 5ms, 20ms]}
expect: ["latency_p99_ms[op=write] < 25ms"]
"""


@pytest.mark.slow
def test_real_runs_are_selected_as_they_were_judged_and_the_table_counts_those_kept(tmp_path):
    (tmp_path / "swept.yaml").write_text(SWEPT)
    store = tmp_path / "runs"
    splitbrain("run", tmp_path / "swept.yaml", "--jobs", 1, store=store)
    held = {entry.run for entry in entries(store) if not entry.unmet}
    listed = splitbrain("list", "--where", "latency_p99_ms[op=write] < 25ms", "--json", store=store).document["runs"]
    assert {row["run"] for row in listed} == held
    assert 0 < len(held) < 6

    out = splitbrain("compare", "--where", "seed = 1 OR cluster.fsync = 1ms", store=store).out
    assert (out.count("2 of 2"), out.count("1 of 2")) == (1, 2)
    kept = load_runs(where="seed = 1 OR cluster.fsync = 1ms", store=store)
    assert compare(kept).text().count("1 of 2") == 2
    assert list(kept.to_frame()["runs_filtered_out"]) == [0, 1, 1]
    assert "kept" not in splitbrain("compare", "--where", "availability > 1%", store=store).out
    alone = splitbrain("compare", "--where", "seed = 1 AND cluster.fsync = 1ms", store=store)
    assert "only 1 of its 2 runs" in refused(alone)

    page = tmp_path / "page.html"
    for condition, says in (("seed = 1", "runs kept"), ("seed = 1 AND cluster.fsync = 1ms", "seed 2, by the filters")):
        splitbrain("report", "--where", condition, "-o", page, store=store)
        assert says in page.read_text()


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("condition", "seeds_by_fsync"),
    [
        ("availability >= 90%", {1: [1, 2, 3]}),
        ("availability >= 0.9", {1: [1, 2, 3]}),
        ("NOT availability < 90%", {1: [1, 2, 3]}),
        ("NOT round(availability, 2) < 0.9", {1: [1, 2, 3]}),
        ("-linearizable=failed", {1: [1, 2, 3]}),
        ("ok", {1: [1, 2, 3]}),
        ("NOT runs.availability >= 0.9", {5: [1, 2, 3]}),
        ("availability < 90%", {5: [1, 2, 3]}),
        ("linearizable=failed", {5: [1, 2, 3]}),
        ("NOT ok", {5: [1, 2, 3]}),
        ("p99 <= 100ms", {1: [1, 2, 3]}),
        ("linearizable is valid", {1: [1, 2, 3]}),
        ("availability >= 90% AND seed < 3", {1: [1, 2]}),
        ("availability >= 90% OR cluster.fsync = 5 ms", {1: [1, 2, 3], 5: [1, 2, 3]}),
    ],
)
def test_a_comparison_keeps_a_whole_design_if_its_worst_seed_meets_the_condition(tmp_path, condition, seeds_by_fsync):
    percents = {(1, 1): 90, (1, 2): 95, (1, 3): 92, (5, 1): 91, (5, 2): 96, (5, 3): 85}
    for number, ((fsync_ms, seed), percent) in enumerate(percents.items()):
        make_run(
            tmp_path,
            number,
            seed=seed,
            group="g00000000",
            matrix={"cluster.fsync": f"{fsync_ms}ms"},
            cluster=replace(PLAIN.cluster, fsync_ns=fsync_ms * 1_000_000),
            metrics={"availability": percent / 100, "latency_p99_ms": 1000.0 - 10 * percent},
            verdicts={"linearizable": Verdict(valid=percent >= 90, checked=1)},
            ok=percent >= 90,
        )
    sides, _ = select_sides(tmp_path, [], RunFilter(where=condition))
    found = {runs[0].plan.cluster.fsync_ns // 1_000_000: [run.plan.seed for run in runs] for _, runs in sides}
    assert found == seeds_by_fsync


def test_a_design_must_meet_a_limit_in_each_scenario_that_it_applies_to(tmp_path):
    cases = product((1, 5), ("calm", "crash"))
    for number, (fsync_ms, scenario) in enumerate(cases):
        matrix = {"cluster.fsync": f"{fsync_ms}ms", "scenario": scenario}
        availability = 0.5 if (fsync_ms, scenario) == (5, "crash") else 1.0
        cluster = replace(PLAIN.cluster, fsync_ns=fsync_ms * 1_000_000)
        plan = ScenarioPlan(name=scenario, title=scenario)
        metrics = {"availability": availability}
        make_run(tmp_path, number, seed=1, matrix=matrix, scenario=plan, cluster=cluster, metrics=metrics)
    for condition, counts in (
        ("availability > 99%", [(2, 0)]),
        ("under crash: availability < 99%", [(2, 0)]),
        ("under calm: availability > 99%", [(2, 0), (2, 0)]),
    ):
        sides, _ = select_sides(tmp_path, [], RunFilter(where=condition))
        assert [(len(side.runs), side.runs.filtered_out) for side in sides] == counts
    assert len(matching(tmp_path, "under crash: availability < 99%")) == 1


@pytest.mark.parametrize(("under_crash", "is_kept"), [({}, True), ({"downtime_ms": 5, "downtime_is_bound": 1}, False)])
def test_a_scenario_with_an_unknown_result_is_a_miss_unless_it_lacks_the_metric(tmp_path, under_crash, is_kept):
    make_run(tmp_path, 0, seed=1, matrix={"scenario": "pause"}, metrics={"downtime_ms": 5})
    make_run(tmp_path, 1, seed=1, matrix={"scenario": "crash"}, metrics=under_crash)
    kept = list(filtered(tmp_path, entries(tmp_path), RunFilter(where="downtime_ms < 1s", by_design=True)))
    assert len(kept) == (2 if is_kept else 0)


def test_a_lower_bound_meets_no_upper_limit(tmp_path):
    make_run(tmp_path, 0, metrics={"writes_lost": 0})
    make_run(tmp_path, 1, metrics={"writes_lost": 0, "writes_lost_is_bound": 1})
    make_run(tmp_path, 2, metrics={"writes_lost": 3, "writes_lost_is_bound": 1})
    assert (matching(tmp_path, "writes_lost = 0"), matching(tmp_path, "writes_lost > 0")) == ({0}, {2})
