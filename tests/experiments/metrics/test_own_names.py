"""A user's metric can't take a name of ours or of another metric, and runs that were stored with one still open."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.command import refused, splitbrain, write
from support.stores.listing import runs

from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.own_names import MetricNames
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.results.store.condition_terms import SHORT_METRICS
from splitbrain.experiments.results.store.metric_columns import metric_columns
from splitbrain.experiments.results.store.once_free_names import ONCE_FREE_NAMES, measure_stored
from splitbrain.experiments.results.store.views import RUNS

OURS = [*METRICS, *RUNS, *SHORT_METRICS]
EXPERIMENT = (
    "{name: own, cluster: {nodes: 1}, system: 'own.py:Store', workload: {register: {rate: 20/s}}, duration: 1s}"
)
STORE = """
from splitbrain.nodes import Actor, Reply, Request

class Store(Actor):
    def on_request(self, client, request):
        {line}
        self.node.send(client, Reply(request.command.process, request.command.serial, None, None))

    handlers = {{Request: on_request}}
"""


def run(folder, line):
    write(folder, STORE.format(line=line), "own.py")
    return splitbrain("run", write(folder, EXPERIMENT), store=folder / "runs")


@pytest.mark.parametrize("spelling", [str, str.upper, str.title])
def test_every_name_of_ours_is_taken(spelling):
    names = MetricNames(METRICS)
    assert [name for name in OURS if names.take(spelling(name), "counter") is None] == []


@given(st.lists(st.text("aAbB", min_size=1, max_size=2), unique=True))
def test_names_are_accepted_exactly_if_sql_can_tell_them_apart(wanted):
    names = MetricNames(METRICS)
    is_accepted = not any(names.take(name, "counter") for name in wanted)
    assert is_accepted == (len(set(map(str.upper, wanted))) == len(wanted))


@pytest.mark.parametrize(
    ("line", "owner"),
    [
        ("self.node.count('messages')", "the column messages"),
        ("self.node.gauge('downtime_ms', 1)", "the built-in metric downtime_ms"),
        ("self.node.count('Hits'); self.node.count('hits')", "the counter Hits"),
        ("self.node.count('hits'); self.node.gauge('hits', 1)", "the counter hits"),
    ],
)
def test_a_name_in_the_code_is_refused_before_the_run(line, owner, tmp_path):
    assert f"collides with {owner}" in " ".join(refused(run(tmp_path, line)).split())


@pytest.mark.costly
def test_a_computed_name_fails_the_run_and_replaces_nothing(tmp_path):
    assert run(tmp_path, "for name in ('downtime_ms', 'availability'): self.node.gauge(name, 42)").code == 1
    (stored,) = runs(tmp_path / "runs")
    assert (stored.metrics["downtime_ms"], stored.metrics["availability"]) == (0, 1)
    assert sum("collides" in reason for reason in stored.summary.no_value.values()) == 2

    metrics, reasons = measure_stored(load_recording(stored.path))  # as if an earlier release had stored it
    assert (metrics["downtime_ms"], metrics["availability"]) == (42, 1)
    assert not any("collides" in reason for reason in reasons.values())


def test_the_names_that_were_free_are_built_in():
    assert METRICS.keys() >= set(ONCE_FREE_NAMES)


def test_a_column_of_stored_runs_never_has_the_value_of_another_name():
    stored = [{"Hits": 1}, {"hits": 2}, {"Hits": 3, "hits": 4}, {"Messages": 5, "Failed": 6, "failed": 7}]
    assert metric_columns(stored) == {"Hits": [1, 2, None, None], "failed": [None, None, None, 7]}
