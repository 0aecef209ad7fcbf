"""`list metrics NAME` and `explain` show what applies to one experiment or system, and leave out nothing that does."""

import pytest
from support.command import refused, splitbrain, write

from splitbrain.actors.systems import SYSTEMS
from splitbrain.experiments.define.spec.catalogue import names_of_experiments
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.tools.search.hunt.adversaries.table import ADVERSARIES

MINE = """
name: mine
cluster: {nodes: 3}
system: raft
workload: register
duration: 2s
chaos: [{at: 1s, sequence: [{pause: {nodes: n1}, for: 100ms}]}]
check: [raft-safety]
"""


def listed(name):
    return {row["name"] for row in splitbrain("list", "metrics", name, "--json").document["metrics"]}


@pytest.mark.costly
@pytest.mark.parametrize(
    ("name", "shown", "hidden"),
    [
        ("raft", {"availability", "elections", "writes_lost"}, {"hints_kept", "siblings_max", "aborts", "lag"}),
        ("dynamo", {"availability", "hints_kept", "siblings_max"}, {"elections", "commits", "delivery_max_ms"}),
        ("raft-vs-dynamo", {"elections", "hints_kept"}, {"siblings_max", "scan_shards_mean", "orders_lost"}),
    ],
)
def test_only_the_metrics_that_apply_are_listed(name, shown, hidden):
    assert listed(name) & (shown | hidden) == shown


def test_a_file_that_records_no_events_lacks_their_metrics(tmp_path):
    assert "commits" in listed(write(tmp_path, MINE))
    assert "commits" not in listed(write(tmp_path, MINE.replace("check: [raft-safety]", "record: history")))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["raft-vs-dynamo", "hinted-handoff", "outbox", "delivery-guarantees", "flash-sale"])
def test_every_metric_that_a_run_measures_is_listed(name, tmp_path):
    splitbrain("run", name, "--repeat", "1", store=tmp_path)
    runs = splitbrain("list", "--json", store=tmp_path).document["runs"]
    measured = {metric for run in runs for metric, value in run["metrics"].items() if value is not None}
    assert "availability" in measured
    assert measured & METRICS.keys() <= listed(name)


@pytest.mark.slow
def test_every_system_and_experiment_has_metrics_but_not_all():
    for name in (*SYSTEMS, *names_of_experiments()):
        assert {"availability"} <= listed(name) < METRICS.keys(), name


def test_a_file_is_explained_by_what_it_uses(tmp_path):
    uses = splitbrain("explain", write(tmp_path, MINE), "--json").document["uses"]
    assert [(part["kind"], part["name"]) for part in uses] == [
        ("system", "raft"),
        ("workload", "register"),
        ("fault", "pause"),
        ("checker", "raft-safety"),
    ]


def test_a_key_is_explained_without_its_meanings_in_other_systems():
    everywhere, in_raft = splitbrain("explain", "reads").out, splitbrain("explain", "reads", "--for", "raft").out
    assert "postgres" in everywhere
    assert "read-index" in in_raft
    assert "postgres" not in in_raft


@pytest.mark.costly
@pytest.mark.parametrize("word", ["elections", "election_timeout", "raft"])
def test_a_word_that_does_not_apply_is_refused(word):
    assert f"{word} does not apply to dynamo" in refused(splitbrain("explain", word, "--for", "dynamo"))


def test_a_wrong_name_gets_a_suggestion():
    assert "did you mean raft" in refused(splitbrain("list", "metrics", "rafd"))


def test_an_invalid_file_gets_its_error(tmp_path):
    said = splitbrain("list", "metrics", write(tmp_path, MINE.replace("raft\n", "rafd\n")))
    assert (said.code, "rafd" in said.out + said.err) == (2, True)


def test_adversaries_are_listed_and_explained():
    rows = splitbrain("list", "adversaries", "--json").document["adversaries"]
    assert [row["name"] for row in rows] == list(ADVERSARIES)
    assert "themes: [topple]" in splitbrain("explain", "topple").out
