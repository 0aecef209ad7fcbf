"""`preload`: keys that are written once in the warm-up, and then only read."""

import re
from collections import Counter
from pathlib import Path
from random import Random

import pytest
from support.command import splitbrain
from support.debugging import written

from splitbrain import run as run_experiment
from splitbrain.actors.client import Client
from splitbrain.actors.final_reads import FinalReadSent, RetryQueue
from splitbrain.actors.history import Invoke, Return
from splitbrain.actors.preload import KeyNumbers, KeysUnwritten
from splitbrain.actors.workload import Call, Workload, preload_of
from splitbrain.experiments.define.plan.actors import client_pools
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.define.spec.problem import InvalidFile
from splitbrain.experiments.measure.workloads import WORKLOADS
from splitbrain.experiments.run.trial import plan_of

ONE_COPY = {"dynamo": {"like": "cassandra", "n": 1}}
TWO_REGIONS = {"regions": {"us-east-1": 2, "eu-west-1": 1}}


def document(workload, **keys):
    base = {"name": "old", "cluster": {"nodes": 3}, "system": ONE_COPY, "duration": "2s", "warm_up": "1s"}
    return base | {"workload": workload} | keys


def run(folder, file):
    return splitbrain("run", written(folder, file), store=folder)


def preloads(workload, **keys):
    return [pool.settings.preload for pool in client_pools(plan_of(document(workload, **keys)))]


def test_the_pools_divide_the_keys_that_follow_the_workloads_own():
    first, second = preloads({"register": {"keys": 3, "preload": 5}}, cluster=TWO_REGIONS)
    assert (first.written.names(), second.written.names()) == (["k4", "k6", "k8"], ["k5", "k7"])
    assert first.read == second.read_finally == KeyNumbers(4, 9)
    assert (first.writers, first.within_ns, first.read_share) == (25, 10**9, 0.5)


def test_all_workloads_of_a_keyspace_read_its_preloaded_keys_and_none_rewrites_them():
    first, second, third, apart = preloads(
        [
            {"name": "first", "register": {"keys": 2, "preload": 3}},
            {"name": "second", "keyspace": "first", "register": {"keys": 10}},
            {"name": "third", "keyspace": "first", "register": {"keys": 1, "preload": 2}},
            {"name": "apart", "register": {"keys": 50}},
        ]
    )
    assert [pool.written.names() for pool in (first, second, third)] == [["k11", "k12", "k13"], [], ["k14", "k15"]]
    assert {pool.read for pool in (first, second, third)} == {KeyNumbers(11, 16)}
    assert apart is None


@pytest.mark.parametrize(("mix", "share"), [({"read": "100%"}, 1), ({"read": "90%", "write": "10%"}, 0.5)])
def test_half_of_the_reads_go_to_preloaded_keys_or_all_if_nobody_writes(mix, share):
    [preload] = preloads({"register": {"keys": 1, "preload": 3, "mix": mix}})
    workload, rng = WORKLOADS["register"](), Random(1)
    keys = [preload.redirected(Call("read", "k1", None), workload, rng).key for _ in range(2000)]
    assert 1 - keys.count("k1") / len(keys) == pytest.approx(share, abs=0.05)
    assert set(keys) - {"k1"} == {"k2", "k3", "k4"}
    assert preload.redirected(Call("write", "k1", 7), workload, rng) == ("write", "k1", 7)


def test_a_failed_write_comes_again_after_the_others():
    writes = RetryQueue(["k3", "k2", "k1"])
    assert (writes.start(0), writes.start(1)) == ("k1", "k2")
    writes.end(0, is_done=False)
    writes.end(1, is_done=True)
    assert (writes.start(0), writes.start(1), writes.queued) == ("k3", "k1", [])


def test_only_a_file_that_preloads_gets_a_final_phase_in_its_plan():
    assert plan_of(document({"register": {"preload": 0}})).final is None
    assert plan_of(document({"register": {"preload": 1}})).final.wait_ns == 40 * 10**9
    assert plan_of(document({"register": {"preload": 1}}, final={"wait": "3s"})).final.wait_ns == 3 * 10**9


@pytest.mark.parametrize(
    ("file", "remedy"),
    [
        (document({"register": {"preload": 5}}, warm_up="0s"), "add `warm_up: 5s`"),
        (document({"register": {"preload": -1}}), "can't be negative"),
        (document({"register": {"preload": 400_000}}), "write 333,333 or less"),
        (document({"register": {"preload": 10**9}}), "write 333,333 or less"),
        (document({"register": {"prefill": 5}}), "write preload: 5"),
        (document({"bank": {"preload": 5}}, system="transactions"), "only the workloads register, set"),
        (document({"set": {"preload": 5, "mix": {"read": "100%"}}}, system="registers"), "needs the function 'add'"),
    ],
)
def test_a_preload_that_cannot_work_is_refused_with_the_remedy(file, remedy):
    with pytest.raises(InvalidFile, match=re.escape(remedy)):
        plan_of(file)


def test_the_error_names_the_workloads_that_can_preload():
    message = dict(WORKLOADS["queue"](preload=1).problems())["preload"]
    able = {name for name, kind in WORKLOADS.items() if kind._preload_functions}
    assert set(re.findall(r"[\w-]+", message)).intersection(WORKLOADS) == able


def test_a_users_field_of_the_same_name_keeps_its_meaning():
    class Cached(Workload, frozen=True):
        preload: str = "all"

    assert (preload_of(Cached()), Cached().problems()) == (0, [])


@pytest.mark.costly
def test_too_short_a_warm_up_is_reported_with_one_that_suffices(tmp_path):
    workload = {"register": {"preload": 40, "clients": 2, "timeout": "1s"}}
    file = document(workload, cluster=TWO_REGIONS, system="dynamo", final={"wait": "1s"})
    said = run(tmp_path, file)
    assert said.code == 1
    seconds = int(re.search(r"only \d+ of 40 keys within the warm-up; write `warm_up: (\d+)s`", said.out)[1])
    assert run(tmp_path, file | {"warm_up": f"{seconds}s", "duration": f"{seconds + 1}s"}).code == 0


def test_final_calls_skip_only_the_unwritten_keys_of_their_own_workload():
    [preload] = preloads({"register": {"keys": 1, "preload": 6}})
    unwritten = [KeysUnwritten("mine", 4, 8, 2), KeysUnwritten("mine", 7, 8, 2), KeysUnwritten("other", 2, 8, 1)]
    assert [call.key for call in preload.final_calls("mine", unwritten)] == ["k2", "k3", "k5"]


def test_a_client_with_its_own_events_also_lists_the_unwritten_keys():
    """The coordinator on Ray can decode only the events that the classes list."""

    class Mine(Client):
        events = (Invoke, Return)

    assert KeysUnwritten in set(Client.events) & set(Mine.events)


def test_final_reads_cover_each_key_that_any_region_tried_to_write_at_each_server(tmp_path):
    """The writes of one region fail, since its server is down."""
    workload = {"register": {"keys": 1, "preload": 30, "clients": 4, "rate": "1/s", "timeout": "300ms"}}
    chaos = [{"at": "0s", "for": "1s", "crash": "n3"}]
    file = document(workload, cluster=TWO_REGIONS, system="dynamo", warm_up="200ms", chaos=chaos, final={"wait": "1s"})
    (ended,) = run_experiment(file, store=tmp_path, jobs=1).runs
    recording = ended.recording()
    final = {one.event.process for one in recording.events if isinstance(one.event, FinalReadSent)}
    tried = {one.key for one in recording.history if one.function != "read"} | {"k1"}
    assert any(one.outcome == "info" for one in recording.history)
    assert 3 < len(tried) < 31
    reads = Counter(one.key for one in recording.history if one.process in final and one.outcome == "ok")
    assert reads == dict.fromkeys(tried, 3)


@pytest.mark.parametrize(("other", "is_warned"), [("get", True), ("put", False)])
def test_deletes_that_can_find_no_data_are_warned_of(other, is_warned):
    file = document({"siblings": {"preload": 5, "mix": {"delete": "50%", other: "50%"}}})
    warnings = spec_of(tree_of(file, "x"), Path("x"), {}).warnings
    assert any("no delete goes to a preloaded key" in problem.message for problem in warnings) == is_warned


def test_a_fault_that_holds_up_the_writes_is_named(tmp_path):
    chaos = [{"at": "0s", "for": "1500ms", "crash": "all"}]
    file = document({"register": {"preload": 2, "rate": "1/s"}}, chaos=chaos, final={"wait": "1s"})
    assert "preloaded only 0 of 2 keys within the warm-up; begin the faults after it" in run(tmp_path, file).out


def test_writes_that_keep_failing_are_reported_with_their_error(tmp_path):
    """Like Cassandra's, these clients need a replica in their own region, which some keys lack."""
    workload = {"register": {"preload": 12, "rate": "1/s"}}
    out = run(tmp_path, document(workload, cluster=TWO_REGIONS, final={"wait": "1s", "timeout": "100ms"})).out
    assert "of 12 keys within the warm-up; writes ended with unavailable" in out


def test_a_wipe_of_the_only_copy_shows_in_its_row_and_at_the_end(tmp_path):
    chaos = [{"at": "3s", "for": "100ms", "wipe": "n1"}]
    workload = {"register": {"rate": "50/s", "preload": 60, "mix": {"read": "100%"}}}
    out = run(tmp_path, document(workload, duration="8s", chaos=chaos)).out
    assert re.search(r"\n3-8 s: n1 wiped .*% of reads stale.*\nat the end\n  \d+ writes lost", out, re.DOTALL)
    assert "blank: no requests" not in out


def test_a_load_that_ends_within_the_warm_up_has_no_row_and_no_strip(tmp_path):
    phases = [{"for": "1s", "rate": "50/s"}, {"for": "1s", "rate": "0/s"}]
    workloads = [
        {"name": "admin", "register": {"mix": {"write": "100%"}, "phases": phases}},
        {"name": "tiles", "keyspace": "admin", "register": {"rate": "50/s", "mix": {"read": "100%"}}},
    ]
    file = document(workloads, duration="4s", chaos=[{"at": "2s", "for": "500ms", "kill": "n1"}])
    out = run(tmp_path, file).out
    assert "n1 killed" in out
    assert not re.search(r"^admin| s: load ", out, re.MULTILINE)
    assert splitbrain("report", "@last", "-o", tmp_path / "page.html", store=tmp_path).code == 0
    page = (tmp_path / "page.html").read_text()
    assert not re.search(r"load (of \w+ )?\d+/s", page)
    settings = r"(?s)<(pre|dl|h3)\b.*?</\1>|0 to 50 requests/s \(admin\)"
    assert "admin" not in re.sub(settings, "", page)


def test_a_change_of_load_after_the_warm_up_keeps_its_row(tmp_path):
    phases = [{"for": "1s", "rate": f"{rate}/s"} for rate in (10, 20, 30)]
    file = document({"register": {"phases": phases}}, duration="4s", chaos=[{"at": "3s", "kill": "n1"}])
    assert "\n2-3 s: load 30/s" in run(tmp_path, file).out


@pytest.mark.costly
def test_the_final_reads_of_many_keys_get_more_time(tmp_path):
    workload = {"register": {"keys": 1, "preload": 300, "clients": 1, "rate": "1/s"}}
    run(tmp_path, document(workload, final={"wait": "1s", "timeout": "200ms"}))
    query = "SELECT count(*) AS reads, max(return_ns) - min(invoke_ns) > 2e8 AS is_late FROM history"
    answer = splitbrain("sql", f"{query} WHERE invoke_ns > 3e9 AND outcome = 'ok'", "--json", store=tmp_path)
    assert answer.document["rows"] == [{"reads": 3 * 301, "is_late": True}]
