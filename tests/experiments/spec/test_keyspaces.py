"""Workloads that share their keys, and checks whose reads could meet no write."""

import pytest
import yaml
from support.stores.spied import Spied

from splitbrain.experiments.define.spec import InvalidFile, load_spec
from splitbrain.experiments.define.spec.keyspace_checks import odd_keyspaces
from splitbrain.experiments.results.judge.verdicts import verdicts_of

FILE = """
name: two
cluster: {regions: {us: 1, eu: 1}, latency: {us: {eu: 80ms}}}
system: %s
workload: [%s]
duration: 1s
"""
DYNAMO = "{dynamo: {n: 2, r: 1, w: 1}}"
WRITERS = "{name: writers, register: {rate: 40/s, keys: 2, mix: {write: 100%}, client_regions: us}}"
READERS = "{name: readers, register: {rate: 40/s, keys: 2, mix: {read: 100%}, client_regions: eu}}"
SHARING = READERS.replace("readers,", "readers, keyspace: writers,")


def run_of(*workloads, system=DYNAMO, **more):
    spied = Spied()
    metrics = spied.run(yaml.safe_load(FILE % (system, ", ".join(workloads))) | more)
    return spied.recording, metrics


def warnings_of(folder, *workloads):
    (folder / "two.yaml").write_text(FILE % ("raft", ", ".join(workloads)))
    return [message for _, message in odd_keyspaces(load_spec(folder / "two.yaml").points[0].file)]


@pytest.mark.costly
@pytest.mark.parametrize(("system", "valid"), [(DYNAMO, False), ("raft", True)])
def test_readers_see_the_writes_of_their_keyspace(system, valid):
    run, metrics = run_of(WRITERS, SHARING, system=system, duration="2s")
    assert verdicts_of(["linearizable"], run)["linearizable"].valid is valid
    assert (metrics["stale_reads_share"] == 0) is valid


def test_another_keyspace_stays_apart_and_values_stay_unique():
    more = WRITERS.replace("writers,", "more, keyspace: writers,")
    run, _ = run_of(WRITERS, more, READERS)
    used = {(operation.workload, operation.key.partition("/")[0]) for operation in run.history}
    assert used == {("writers", "writers"), ("more", "writers"), ("readers", "readers")}
    values = [operation.value for operation in run.history if operation.function == "write"]
    assert len(set(values)) == len(values)


def test_final_reads_cover_the_keys_of_all_who_share_them():
    few, many = "{name: few, set: {rate: 20/s}}", "{name: many, keyspace: few, set: {rate: 20/s, keys: 3}}"
    run, metrics = run_of(few, many, final={})
    assert (verdicts_of(["set"], run)["set"].valid, metrics["writes_lost"]) == (True, 0)


@pytest.mark.costly
def test_quorums_that_overlap_for_each_workload_need_not_between_them():
    first, second = "{name: a, siblings: {rate: 9/s, r: 2, w: 1}}", "{name: b, %s siblings: {rate: 9/s, r: 1, w: 2}}"
    for keyspace, overlaps in (("", [True, True]), ("keyspace: a,", [False, True])):
        run, _ = run_of(first, second % keyspace, system="{dynamo: {n: 2, quorum: strict}}")
        assert [quorum.overlap for quorum in run.known_of["n"].quorums.values()] == overlaps


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("checker", ["linearizable", "sequential", "causal", "convergence", "monotonic-reads"])
@pytest.mark.parametrize("workloads", [(WRITERS, READERS), (READERS,)])
def test_a_check_whose_reads_could_meet_no_write_is_unknown(checker, workloads):
    run, metrics = run_of(*workloads)
    assert (verdicts_of([checker], run)[checker].valid, metrics["stale_reads_share"]) == ("unknown", None)


@pytest.mark.costly
@pytest.mark.parametrize(("writes", "valid"), [("0%", "unknown"), ("50%", True)])
def test_so_is_a_check_of_transactions_that_only_read(writes, valid):
    spied, workload = Spied(), {"list-append": {"clients": 3, "writes": writes}}
    spied.run({"services": {"db": {"transactions": {}}}, "workload": workload, "duration": "100ms"})
    assert verdicts_of(["read-committed"], spied.recording)["read-committed"].valid == valid


@pytest.mark.parametrize(
    ("workloads", "is_odd"),
    [
        ((WRITERS, READERS), True),
        (("{name: writers, set: {client_regions: us}}", "{name: b, set: {client_regions: eu}}"), True),
        ((WRITERS, SHARING), False),
        ((WRITERS, READERS.replace("readers,", "readers, keyspace: readers,")), False),
        (("{name: a, register: {}}", "{name: b, register: {}}"), False),
        ((READERS, READERS.replace("readers", "others")), False),
        (("{name: a, set: {}}", READERS), False),
    ],
)
def test_separate_keys_get_a_warning_where_sharing_seems_meant(tmp_path, workloads, is_odd):
    assert ["add `keyspace: " in message for message in warnings_of(tmp_path, *workloads)] == [True] * is_odd


@pytest.mark.parametrize("other", ["set", "append"])
def test_different_models_cannot_share_keys(tmp_path, other):
    with pytest.raises(InvalidFile, match="can't share keys"):
        warnings_of(tmp_path, WRITERS, f"{{keyspace: writers, {other}: {{}}}}")
