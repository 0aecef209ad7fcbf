"""A pass says what it left untested, and nothing unknown is shown as passed."""

from pathlib import Path

import pytest
from msgspec.structs import replace
from support.command import splitbrain, write

from splitbrain import run
from splitbrain.actors.errors import outcome_of
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.results.judge.models import models_kept
from splitbrain.experiments.results.judge.untested import IDLE, add_gaps, clauses_of, gaps_of

pytestmark = pytest.mark.costly

STORE = """
from splitbrain.nodes import Actor, KeyValue, Reply, Request


class Unreplicated(Actor):
    def start(self):
        self.values = KeyValue()

    def on_request(self, client, request):
        command = request.command
        if not self.node.incarnation:
            self.node.send(client, Reply(command.process, command.serial, *self.values.apply(command)))

    handlers = {Request: on_request}
"""
FILE = """
name: far
duration: 1s
cluster: {regions: {us-east-1: 1, us-west-2: 1, eu-west-1: 1}}
system: {use: store.py:Unreplicated}
workload: {register: {rate: 50/s, keys: 1, client_regions: us-east-1, mix: {read: 50%, write: 50%}}}
check: [linearizable]
"""
FENCING = Path(__file__).parents[1] / "spec" / "pairs" / "fencing.yaml"
CLAUSE = "n2,n3 responded to no request"
CRASH = "[{at: 500ms, for: 100ms, crash: {nodes: all}, max_affected: all}]"


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "store.py").write_text(STORE)
    return write(tmp_path, FILE)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("sets", "untested"),
    [
        ({}, (CLAUSE,)),
        ({"chaos": CRASH}, (CLAUSE, "n1 responded to nothing after restarting")),
        ({"system": "raft", "duration": "3s"}, ()),
    ],
)
def test_a_pass_names_its_gaps_also_from_the_stored_history(file, sets, untested):
    (result,) = run(file, sets=sets).runs
    assert result.ok
    assert result.untested == result.check().untested == untested
    recording = result.recording()
    on_disk = LongHistory(result.stored.path / "history.parquet", len(recording.history))
    assert tuple(clauses_of(gaps_of(result.stored.plan, replace(recording, history=on_disk)))) == untested


@pytest.mark.parametrize("error", ["busy: overloaded", "failed: HTTP 500"])
def test_a_server_that_sent_only_errors_is_not_called_idle(file, error):
    (result,) = run(file).runs
    recording = result.recording()
    refused = replace(
        recording.history[0], server=recording.topology.servers[1], error=error, outcome=outcome_of(error)
    )
    gaps = gaps_of(result.stored.plan, replace(recording, history=[refused, *recording.history]))
    assert list(clauses_of(gaps)) == ["n3 responded to no request", "n2 replied only with errors"]


@pytest.mark.parametrize(
    ("errors", "untested"),
    [
        ([None, "busy: overloaded"], ["no compare failed"]),
        (["compare-failed"], ["no compare succeeded"]),
        ([None, "compare-failed"], []),
    ],
)
def test_a_compare_must_end_both_ways(file, errors, untested):
    (result,) = run(file).runs
    recording = result.recording()
    history = [replace(recording.history[0], function="cas", error=error) for error in errors]
    assert list(clauses_of(gaps_of(result.stored.plan, replace(recording, history=history)))) == [CLAUSE, *untested]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        ('*(None, None) if command.function == "read" else ("timed-out", None)', "no write succeeded"),
        ("None, None", "no read saw any write"),
    ],
)
def test_no_command_passes_a_store_that_keeps_nothing(file, answer, reason):
    file.with_name("store.py").write_text(STORE.replace("*self.values.apply(command)", answer))
    file.write_text(FILE.replace("linearizable", "monotonic-reads"))
    for command in (("run",), ("explore",), ("hunt", "--runs=2", "--jobs=1", "--orders=5")):
        said = splitbrain(*command, file)
        assert said.code != 0, command
        assert reason in said.out + said.err, command


def test_a_read_must_see_a_change_after_a_restart(file):
    forgetful = "*(self.values if not self.node.incarnation else KeyValue()).apply(command)"
    store = STORE.replace("if not self.node.incarnation:", "if True:").replace("*self.values.apply(command)", forgetful)
    file.with_name("store.py").write_text(store)
    file.with_name("own.py").write_text("def any_history(run): assert run.history")
    (result,) = run(file, sets={"chaos": CRASH, "check": "[own.py:any_history]", "duration": "4s"}).runs
    assert result.untested == (CLAUSE, "no read at n1 saw a change after its restart")


def test_each_view_says_it_once(file, tmp_path):
    for command in (
        ("run", file, "--junit", "run.xml"),
        ("show", "@last"),
        ("show", "@last", "--json"),
        ("check", "@last"),
        ("run", file, "--repeat", "2"),
    ):
        assert splitbrain(*command).out.count(CLAUSE) == 1, command
    assert f"<system-out>untested: {CLAUSE}<" in (tmp_path / "run.xml").read_text()


def test_validate_names_the_faults_that_a_mix_leaves_out(file):
    out = splitbrain("validate", file, "--set", "system=raft", "--set", "chaos=disk-trouble").out
    assert "lost_writes" in out.partition("untested: the mix left out ")[2]


def test_a_sweep_says_once_what_it_left_untested(file):
    out = splitbrain("sweep", file, "--over", "workload.register.keys=1").out
    assert out.count(CLAUSE) == 1


def test_a_hunt_names_what_none_of_its_runs_tested(file):
    file.write_text(FILE.replace("write: 50%", "cas: 50%"))
    refusing = '*(("compare-failed", None) if command.function == "cas" else (None, None))'
    file.with_name("store.py").write_text(STORE.replace("*self.values.apply(command)", refusing))
    file.with_name("own.py").write_text("def any_history(run): assert run.history")
    options = ("--runs=2", "--jobs=1", "--orders=0", "--set=check=[own.py:any_history]")
    assert "no compare succeeded in any timed run" in splitbrain("hunt", file, *options).out


def test_several_runs_have_the_gaps_that_none_rules_out():
    total = {}
    for gaps in ({IDLE: {"n1": False, "n2": True}}, {}, {IDLE: {"n1": True, "n2": True, "n3": True}}):
        add_gaps(total, gaps)
    assert list(clauses_of(total)) == [CLAUSE]


@pytest.mark.parametrize("sets", [{"chaos": "[{at: 0s, crash: {nodes: all}, max_affected: all}]"}, {}])
def test_no_level_passes_without_a_transaction_or_with_one_client(tmp_path, sets):
    experiment = {"name": "none", "system": "transactions", "duration": "1s", "check": ["snapshot-isolation"]}
    experiment |= {"cluster": {"nodes": 3}, "workload": {"list-append": {"clients": 1, "rate": "10/s"}}}
    (result,) = run(experiment, sets=sets, store=tmp_path).runs
    assert result.verdicts["snapshot-isolation"].evidence["keeps"] == []
    assert set(models_kept([result.verdicts]).values()) == {None}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("variant", "choose", "clauses"),
    [
        ("unfenced", "leader", ["n2 was a second leader, but responded to no request"]),
        ("unfenced", "spread", []),
        ("raft", "leader", []),
    ],
)
def test_an_idle_second_leader_is_a_gap_only_if_the_first_goes_on_serving(variant, choose, clauses, tmp_path):
    cut = "[{at: 1s, for: 1s, partition: {isolate: leader}}]"
    sets = {"duration": "2500ms", "chaos": cut, "workload.register": f"{{timeout: 2s, routing: {{choose: {choose}}}}}"}
    (result,) = run(FENCING, variant=variant, sets=sets, store=tmp_path).runs
    assert result.metrics["leader_overlap_ms"] > 300
    recording = result.recording()
    on_disk = LongHistory(result.stored.path / "history.parquet", len(recording.history))
    for history in (recording.history, on_disk):
        assert list(clauses_of(gaps_of(result.stored.plan, replace(recording, history=history)))) == clauses
