"""A run has the same summary and tables whether a second process judges it or not, and whatever happens to that."""

import os
import signal
import tempfile

import msgspec
import pytest

from splitbrain.actors.protocols.raft.elections import Elections
from splitbrain.experiments.measure.recording import many_events
from splitbrain.experiments.results.store import recorded, tables
from splitbrain.experiments.run import recorder, second_process
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.trial import plan_of

pytestmark = pytest.mark.costly

DOCUMENT = {
    "name": "second",
    "cluster": {"nodes": 3},
    "system": "raft",
    "workload": {"register": {"clients": 5, "rate": "100/s"}},
    "duration": "3s",
    "chaos": [{"at": "1s", "crash": {"nodes": "leader"}, "for": "500ms"}],
    "check": ["linearizable", "raft-safety", "election-safety"],
    "expect": ["availability > 99.99%"],
}


@pytest.fixture(autouse=True)
def forks_soon(monkeypatch, tmp_path_factory, may_fork):
    """As on a machine with two cores."""
    monkeypatch.setattr(recorder, "FORK_AFTER", 200)
    monkeypatch.setattr(second_process, "cores", lambda: 2)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path_factory.mktemp("temporary")))


def run(store, *, second_core, document=DOCUMENT):
    """Whether this process has judged the run; and what the run has left, without what differs between any two."""
    temporary = set(os.listdir(tempfile.gettempdir()))
    done = execute(plan_of(document, 1), store, group="g", watch=lambda _: None, second_core=second_core)
    assert set(os.listdir(tempfile.gettempdir())) <= temporary
    files = {path.name: path.suffix == ".parquet" and path.read_bytes() for path in done.path.iterdir()}
    assert files[tables.HISTORY]
    return done.recording is not None, msgspec.structs.replace(done.summary, run="", dir="", wall_s=0), files


def test_the_second_process_finds_the_same(tmp_path):
    _, summary, files = run(tmp_path, second_core=False)
    assert run(tmp_path, second_core=True) == (False, summary, files)
    assert [verdict.valid for verdict in summary.verdicts.values()] == [True] * 3
    assert (summary.ok, summary.effects.injected) == (False, 1)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("held", [100, 400], ids=["rightly", "wrongly"])
def test_it_finds_the_same_of_a_run_that_it_expects_to_be_long(tmp_path, monkeypatch, held):
    """The run is stopped long before its planned end."""
    document = DOCUMENT | {"duration": "60s", "chaos": {"steps": DOCUMENT["chaos"], "stop_when": ["node recovers"]}}
    for name, value in {"GUESS_AT": 300, "MANY_ENTRIES": 1_000}.items():
        monkeypatch.setattr(recorded, name, value)
    for name, value in {"HELD": held, "PART": 50}.items():
        monkeypatch.setattr(tables, name, value)
    monkeypatch.setattr(many_events, "MANY_OF_A_KIND", 50)
    alone = execute(plan_of(document, 1), tmp_path / "alone", group="g", watch=lambda _: None)
    assert 100 < len(alone.recording.history) < 400
    summary = msgspec.structs.replace(alone.summary, run="", dir="", wall_s=0)
    assert run(tmp_path, second_core=True, document=document)[:2] == (False, summary)


OWN = """
from splitbrain.experiments.measure.workloads.register import Register

class Bytes(Register, frozen=True):
    def call(self, rng, unique, seen):
        return super().call(rng, unique, seen)._replace(function="write", value=str(unique).encode())
"""


def test_a_run_with_the_users_own_code_is_judged_by_the_events_as_they_were_emitted(tmp_path):
    (tmp_path / "own.py").write_text(OWN)
    document = DOCUMENT | {"workload": {"use": f"{tmp_path / 'own.py'}:Bytes", "rate": "100/s"}}
    assert run(tmp_path, second_core=True, document=document) == run(tmp_path, second_core=False, document=document)


def refuse(*_, **__):
    raise OSError("no room")


def die(*_, **__):
    os.kill(os.getpid(), signal.SIGKILL)


@pytest.mark.parametrize("failure", [refuse, die])
@pytest.mark.parametrize(
    ("owner", "step"),
    [(recorded.Finaliser, "take"), (tables.EventParts, "write"), (second_process, "effects_of")],
    ids=["while the run goes on", "between the tables", "after the tables"],
)
@pytest.mark.sampled(every=4)
def test_nothing_is_lost_if_it_fails(tmp_path, monkeypatch, capfd, owner, step, failure):
    alone = run(tmp_path, second_core=False)
    first, right = os.getpid(), getattr(owner, step)
    monkeypatch.setattr(owner, step, lambda *given: (right if os.getpid() == first else failure)(*given))
    assert run(tmp_path, second_core=True) == alone
    assert capfd.readouterr() == ("", "")


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("splitbrain.experiments.run.recorder.FORK_AFTER", 1_000_000),
        ("splitbrain.experiments.run.second_process.cores", lambda: 1),
        ("splitbrain.cluster.forks.can_fork", lambda: False),
        ("os.fork", refuse),
    ],
    ids=["a short run", "one core", "another thread", "no fork"],
)
def test_the_first_process_does_all_where_a_second_is_no_help(tmp_path, monkeypatch, name, value):
    alone = run(tmp_path, second_core=False)
    monkeypatch.setattr(name, value)
    assert run(tmp_path, second_core=True) == alone


def test_a_run_whose_node_fails_keeps_what_it_recorded(tmp_path, monkeypatch):
    become_leader = Elections.become_leader

    def fail_after_the_crash(self):
        if self.node.monotonic_ns() > 1_000_000_000:
            raise LookupError("a mistake")
        become_leader(self)

    monkeypatch.setattr(Elections, "become_leader", fail_after_the_crash)
    alone = run(tmp_path, second_core=False)
    assert "LookupError" in alone[1].failed
    assert run(tmp_path, second_core=True) == alone
