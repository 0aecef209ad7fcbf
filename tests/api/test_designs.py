"""A selection of runs is split into its designs, and gives the command's table as a data frame and a plot."""

import re
import sys
from statistics import median

import pytest
from support.command import splitbrain as called

import splitbrain
from splitbrain import BadRequest, load_runs

SMALL = {
    "name": "small",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"rate": "20/s"}},
    "duration": "1s",
}


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    """Three designs, from `sets`, an edit and a sweep. One run is made twice."""
    folder = tmp_path_factory.mktemp("runs")
    splitbrain.run(SMALL, sets={"cluster.fsync": "10ms"}, store=folder)
    splitbrain.run(SMALL | {"cluster": {"nodes": 3, "fsync": "2ms"}}, seed=3, store=folder)
    splitbrain.run(SMALL | {"matrix": {"cluster.fsync": ["10ms", "500us", "2ms"]}}, repeat=2, jobs=1, store=folder)
    return folder


def ids(runs):
    return sorted(run.stored.origin.run for run in runs.runs)


def test_a_row_has_the_median_over_the_distinct_seeds_of_its_design(store):
    week = load_runs(experiment="small", store=store)
    by_fsync = {}
    for run in week.runs:
        plan = run.stored.plan
        by_fsync.setdefault(plan.cluster.fsync_ns, {})[plan.seed] = run.metrics["latency_p50_ms"]
    frame = week.to_frame()
    assert list(frame["design"]) == ["fsync=500us", "fsync=2ms", "fsync=10ms"]
    assert list(frame["latency_p50_ms"]) == [median(by_fsync[time_ns].values()) for time_ns in sorted(by_fsync)]
    assert list(frame["seeds"]) == [2, 3, 2]
    assert list(frame.sort_values("cluster.fsync", ascending=False)["cluster.fsync"]) == ["10ms", "2ms", "500us"]
    assert list(frame["outcome"]).index("baseline") == 2


def test_a_column_of_a_check_or_an_expectation_says_that_it_counts_failures(tmp_path):
    variants = {"few": {}, "many": {"workload.register.rate": "200/s"}}
    file = SMALL | {"variants": variants, "expect": ["operations > 100"]}
    frame = splitbrain.run(file, jobs=1, store=tmp_path).to_frame()
    assert list(frame["fails operations > 100"]) == [1, 0]
    assert not any(name.startswith("expect") for name in frame)


@pytest.mark.costly
def test_a_selection_is_compared_as_the_command_does(store):
    comparison = splitbrain.compare(load_runs(where="cluster.fsync>0", store=store))
    assert comparison.text().split() == called("compare", "--where", "cluster.fsync>0", store=store).out.split()
    assert comparison.to_frame().equals(load_runs(store=store).to_frame())


@pytest.mark.parametrize(
    ("where", "designs"), [("cluster.fsync=2ms", ["small"]), ("cluster.fsync>=2ms", ["fsync=2ms", "fsync=10ms"])]
)
def test_one_or_two_designs_have_a_frame_too(store, where, designs):
    frame = load_runs("small", where=where, store=store).to_frame(metrics=["availability"])
    assert list(frame["design"]) == designs
    assert list(frame["availability"]) == [1] * len(designs)
    assert "latency_p50_ms" not in frame


def test_the_baseline_is_named_by_its_setting(store):
    frame = load_runs(name="small", store=store).to_frame(baseline="fsync=2ms")
    assert list(frame["outcome"]).index("baseline") == 1


def test_several_names_give_each_run_once(store):
    wanted = sorted(ids(load_runs("small~1", store=store)) + ids(load_runs("small", store=store)))
    assert ids(load_runs("small~1", "small", "@last", store=store)) == wanted
    assert ids(load_runs(["small~1", "small"], store=store)) == wanted


@pytest.mark.parametrize("filters", [{"where": "cluster.fsync<5ms AND seed > 1"}, {"group": "@last-group~1"}])
def test_filters_select_what_list_does(store, filters):
    options = [word for name, value in filters.items() for word in (f"--{name}", value)]
    listed = called("list", *options, "--json", store=store).document["runs"]
    assert ids(load_runs(store=store, **filters)) == sorted(row["run"] for row in listed)


@pytest.mark.parametrize(("arguments", "says"), [({"name": []}, "names is empty"), ({"tag": "nope"}, "none of the")])
def test_an_empty_selection_is_an_error(store, arguments, says):
    with pytest.raises(BadRequest, match=says):
        load_runs(store=store, **arguments)


def test_a_plot_has_the_names_and_the_order_of_the_table(store):
    svg = load_runs(store=store).plot()._repr_html_()
    assert re.findall(r">(fsync=\w+): median", svg) == ["fsync=500us", "fsync=2ms", "fsync=10ms"]
    assert svg.count("<circle") == 7


def test_a_plot_of_an_unknown_metric_warns_and_lists_the_metrics(store):
    runs = load_runs(store=store)
    with pytest.warns(UserWarning, match=r"no run has a metric 'latency'.* latency_p99_ms, .*runs\[0\]\.plot"):
        assert "<circle" not in runs.plot("latency").svg
    with pytest.raises(KeyError, match="there are latency, throughput, roles"):
        runs.runs[0].plot("latency_p99_ms")


def test_without_pandas_the_error_names_the_remedy(store, monkeypatch):
    monkeypatch.setitem(sys.modules, "pandas", None)
    with pytest.raises(ImportError, match="pip install pandas"):
        load_runs("small", store=store).to_frame()
