"""Names, order and the number of seeds change no fact on the screen of `run`, and remove no row."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import splitbrain
from splitbrain.experiments.pipeline.screens import run_series
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.results import overview
from splitbrain.experiments.views.strips.timeline import strips_of

FEW = settings(max_examples=max(3, settings().max_examples // 20), deadline=None)
FAULTS = [{"crash": {"nodes": "n1"}}, {"pause": {"nodes": ["n1", "n2"]}}, {"region_cut": {"region": "us-east-2"}}]
LOADS = [{"rate": "20/s"}, {"rate": "20/s", "mix": {"read": "100%"}}, {"clients": 2, "mix": {"write": "100%"}}]


@st.composite
def experiments(draw):
    loads = draw(st.lists(st.sampled_from(LOADS), min_size=1, max_size=2))
    timeout = {"timeout": draw(st.sampled_from(["300ms", "3s"]))}
    return {
        "name": "law",
        "cluster": {"regions": {"us-east-1": 1, "us-east-2": 1, "eu-west-1": 1}},
        "system": draw(st.sampled_from(["raft", "dynamo"])),
        "workload": [{"name": f"w{index}", "register": load | timeout} for index, load in enumerate(loads)],
        "duration": "4s",
        "warm_up": "1s",
        "seed": draw(st.integers(1, 1000)),
        "chaos": [{"at": "2s"} | draw(st.sampled_from(FAULTS)) | draw(st.sampled_from([{}, {"for": "1200ms"}]))],
    }


@pytest.fixture(scope="module")
def runs_of(tmp_path_factory):
    def run_and_open(experiment):
        store = tmp_path_factory.mktemp("runs")
        splitbrain.run(experiment, store=store)
        return [Run(run.plan, run.summary) for run in find_runs(store, "@last")]

    return run_and_open


def cells(variants, name):
    results = overview(variants)
    rows = (*results.metrics, *results.reasons, *results.expectations)
    return {row.title: row.cells[results.variants.index(name)] for row in rows}


def facts(runs):
    strips = [
        line.steps
        for line in strips_of({"": runs}, run_series({"": runs})).lines
        if not line.label.startswith("leader")
    ]
    return cells({"": runs}, ""), strips


@pytest.mark.costly
@FEW
@given(experiments())
def test_seeds_and_their_order_change_no_fact_and_remove_no_row(runs_of, experiment):
    one, other = runs_of(experiment), runs_of(experiment | {"seed": experiment["seed"] + 1})
    assert facts(one * 3) == facts(one)
    assert facts(one + other) == facts(other + one)
    assert cells({"a": one, "b": other}, "a") == cells({"a": other, "z": one}, "z")
    assert {row.title for row in overview({"": one}).metrics} <= cells({"": one + other}, "").keys()


@pytest.mark.costly
@FEW
@given(experiments())
def test_names_and_expectations_change_no_fact_and_remove_no_row(runs_of, experiment):
    changes = {"name": "other", "chaos": [experiment["chaos"][0] | {"name": "x"}], "expect": ["messages_sent > 0"]}
    (rows, strips), (more_rows, same_strips) = facts(runs_of(experiment)), facts(runs_of(experiment | changes))
    assert rows.items() < more_rows.items()
    assert strips == same_strips
