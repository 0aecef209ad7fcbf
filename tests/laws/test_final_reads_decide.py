"""Data is called lost only after final reads, and a file that asks about losses gets them."""

import random
import re

import pytest
import yaml
from support.command import splitbrain, write
from support.plans.small import plans_of

from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.store.summary import Summary

DYNAMO = "name: e\ncluster: {nodes: 3}\nsystem: dynamo\nduration: 2s\n"
TRANSACTIONS = "name: e\ncluster: {nodes: 1}\nsystem: transactions\nduration: 2s\n"
SIBLINGS = DYNAMO + "workload: {siblings: {rate: 20/s}}\n"
LISTS = TRANSACTIONS + "workload: {list-append: {rate: 20/s}}\n"
OF_LOSSES = re.compile(r"_lost|lost_messages|_lagging|resurrected|_returned|_missing|_overwritten|siblings_false")
FORGETFUL_QUORUM = """\
name: forgetful
cluster: {nodes: 3}
system:
  dynamo: {r: 2, w: 2, quorum: strict, conflicts: lww, sync_every: 10s, hinted_handoff: false, anti_entropy: none}
workload: {register: {rate: 40/s, keys: 200, mix: {write: 30%, read: 70%}}}
duration: 25s
chaos: [{at: 1s, for: 6s, kill: n1}, {at: 6s, for: 1s, crash: n2}]
"""
RESURRECTED = """\
name: resurrected
cluster: {nodes: 3}
system: {dynamo: {quorum: strict, tombstones: grace, tombstone_grace: 1s, hinted_handoff: false, anti_entropy: none}}
workload:
  - {name: fill, siblings: {keys: 5, mix: {put: 100%}, phases: [{for: 1s, rate: 20/s}, {for: 1s, rate: 0/s}]}}
  - name: drop
    keyspace: fill
    siblings: {keys: 5, mix: {get: 50%, delete: 50%}, phases: [{for: 3s, rate: 0/s}, {for: 2s, rate: 40/s}]}
duration: 8s
chaos: [{at: 2s, kill: n3}]
"""


@pytest.mark.parametrize(
    ("text", "has_final"),
    [
        (SIBLINGS + "expect: [resurrected == 0]", True),
        (SIBLINGS + "expect: [siblings_false == 0]", True),
        (SIBLINGS + "check: [deletes-final]", True),
        (SIBLINGS + "check: [no-false-siblings]", True),
        (SIBLINGS + "check: [writes-visible]\nexpect: [siblings_max < 9]", False),
        (LISTS + "check: [serializable]", True),
        (LISTS + "expect: [list-append is valid]", True),
        (LISTS + "check: [serializable]\norder: []", False),
        (TRANSACTIONS + "workload: {predicate: {rate: 20/s}}\ncheck: [serializable]", False),
    ],
)
def test_a_file_gets_final_reads_if_they_can_change_what_it_names(tmp_path, text, has_final):
    (plan,) = plans_of(tmp_path, text)
    assert (plan.final is not None) == has_final


def test_each_metric_whose_name_speaks_of_lost_data_needs_final_reads():
    assert [name for name in METRICS if OF_LOSSES.search(name) and not METRICS[name].needs_final_reads] == []


def drawn_file(rng):
    """A store that forgets writes in most of these files."""
    settings = {"r": rng.randint(1, 3), "w": rng.randint(1, 3), "storage": rng.choice(["memory", "disk"])}
    fault = {rng.choice(["wipe", "crash"]): rng.choice(["all", "n1"]), "at": f"{rng.randint(300, 900)}ms"}
    return {
        "name": "drawn",
        "cluster": {"nodes": 3},
        "system": {"dynamo": settings | {"quorum": "strict"}},
        "workload": {rng.choice(["register", "set", "siblings"]): {"rate": "20/s", "keys": 8, "timeout": "200ms"}},
        "duration": "6s",
        "chaos": [fault | {"for": "100ms", "max_affected": "all"}],
    }


def assert_nothing_is_said_of_losses(store):
    shown = splitbrain("show", "--json", store=store).document
    assert not [name for name in shown["metrics"] if OF_LOSSES.search(name)]
    assert not [harm for harm in shown["harms"] if harm["kind"] == "lost"]
    assert "final" in shown["no_value"]["writes_lost"]
    assert not re.search(r"writes_lost +\d|no write lost|no loss found", splitbrain("show", store=store).out)
    counted = splitbrain("sql", "SELECT count(*) AS n FROM metrics WHERE metric LIKE '%lost%'", "--json", store=store)
    assert counted.document["rows"] == [{"n": 0}]
    assert splitbrain("list", "--where", "writes_lost == 0", store=store).code == 2


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(6))
def test_without_final_reads_no_output_has_a_count_of_losses(tmp_path, seed):
    splitbrain("run", write(tmp_path, yaml.safe_dump(drawn_file(random.Random(seed)))), store=tmp_path)
    assert_nothing_is_said_of_losses(tmp_path)


@pytest.mark.costly
def test_a_quorum_that_forgot_a_write_which_another_replica_has_lost_nothing(tmp_path):
    splitbrain("run", write(tmp_path, FORGETFUL_QUORUM), store=tmp_path)
    assert_nothing_is_said_of_losses(tmp_path)


@pytest.mark.costly
def test_a_zero_that_an_earlier_release_stored_is_not_shown(tmp_path, monkeypatch):
    def as_earlier(**fields):
        zeros = dict.fromkeys(("writes_lost", "resurrected", "writes_overwritten", "records_lost"), 0)
        return Summary(**fields | {"metrics": fields["metrics"] | zeros, "metrics_version": 2})

    with monkeypatch.context() as earlier:
        earlier.setattr("splitbrain.experiments.run.analysis.Summary", as_earlier)
        splitbrain("run", write(tmp_path, SIBLINGS), "--jobs", 1, store=tmp_path)
    (stored,) = tmp_path.glob("*/summary.json")
    assert "records_lost" in stored.read_text()
    assert_nothing_is_said_of_losses(tmp_path)


@pytest.mark.costly
@pytest.mark.parametrize("question", ["expect: [resurrected == 0]", "check: [deletes-final]"])
def test_a_deleted_value_that_only_a_stopped_server_has_fails_the_run(tmp_path, question):
    said = splitbrain("run", write(tmp_path, RESURRECTED + question), store=tmp_path)
    assert (said.code, "came back" in said.out) == (1, True)


@pytest.mark.costly
def test_a_wiped_store_of_transactions_fails_its_level_and_nothing_says_that_no_loss_was_found(tmp_path):
    text = LISTS + "check: [serializable]\nchaos: [{at: 1900ms, wipe: all}]"
    said = splitbrain("run", write(tmp_path, text), store=tmp_path)
    assert (said.code, "was lost" in said.out, "no loss found" in said.out) == (1, True, False)
