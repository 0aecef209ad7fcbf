"""Transactions through a user's own connection: what the agent reports, and what `validate` refuses."""

import threading
from types import SimpleNamespace

import pytest
from support.command import splitbrain
from support.waiting import PATIENCE_S

from splitbrain.actors.errors import outcome_of
from splitbrain.actors.real.agent_messages import Invocation
from splitbrain.actors.request import Command
from splitbrain.cluster.processes.agent import Agent, AgentSpec
from splitbrain.servers import Connection, Refused


class Scripted(Connection):
    """Logs its calls. A step's value says what it does: an exception is raised, and a barrier is passed twice."""

    def __init__(self, address, settings, timeout_s):
        self.calls = []
        settings.append(self.calls)

    def begin(self, level):
        self.calls.append(f"begin {level}")

    def step(self, function, key, value):
        self.calls.append(key)
        if isinstance(value, Exception):
            raise value
        if value is not None:
            value.wait(PATIENCE_S)
            value.wait(PATIENCE_S)
        return [1]

    def commit(self):
        self.calls.append("commit")

    def abort(self):
        self.calls.append("abort")

    def close(self):
        self.calls.append("close")


class Session:
    def __init__(self):
        self.connections, self.answers = [], []
        self.agent = Agent(AgentSpec(Scripted, self.connections, None), SimpleNamespace(send=self.answers.append))

    def request(self, function, key="", value=None):
        self.agent.invoke(Invocation(0, 0, Command(0, 1, function, str(key), value), 1.0, True))
        return self.answers[-1]


def test_transactions_keep_their_connection_and_pass_it_on():
    session = Session()
    first = session.request("begin", "serializable").value
    assert session.request("step", first, (1, "r", "x", None)).value == (1,)
    assert session.request("commit", first).error is None
    assert session.request("txn", "", (("r", "y", None),)).value == (("r", "y", (1,)),)
    assert session.connections == [["begin serializable", "x", "commit", "begin None", "y", "commit"]]


@pytest.mark.parametrize(("error", "outcome", "end"), [(Refused("no"), "fail", "abort"), (OSError(), "info", "close")])
def test_a_transaction_whose_step_failed_cannot_commit(error, outcome, end):
    session = Session()
    number = session.request("begin").value
    assert outcome_of(session.request("step", number, (1, "r", "x", error)).error) == outcome
    assert outcome_of(session.request("commit", number).error) == "fail"
    assert session.connections == [["begin None", "x", end]]


def test_a_late_step_does_not_lend_its_connection_to_the_next_transaction():
    session, barrier = Session(), threading.Barrier(2)
    old = session.request("begin").value
    late = threading.Thread(target=session.request, args=("step", old, (1, "r", "x", barrier)))
    late.start()
    barrier.wait(PATIENCE_S)
    session.request("abort", old)
    new = session.request("begin").value
    barrier.wait(PATIENCE_S)
    late.join()
    assert session.request("commit", new).error is None
    assert session.connections == [["begin None", "x", "close"], ["begin None", "commit"]]


CLIENT = """\
from splitbrain.servers import Connection

class Client(Connection):
    functions = ("txn",)
    def begin(self, level): ...
    def step(self, function, key, value): ...
"""


@pytest.mark.parametrize(
    ("system", "workload", "message"),
    [
        ("{server: {run: 'true', client: 'half.py:Client'}}", "bank", "so it needs commit, abort too"),
        ("postgres", "{bank: {level: two-phase-locking}}", "postgres has no such level"),
        ("{postgres: {failover_after: 10ms}}", "register", "at least 300ms"),
    ],
)
def test_validate_refuses(tmp_path, system, workload, message):
    (tmp_path / "half.py").write_text(CLIENT)
    file = tmp_path / "refused.yaml"
    file.write_text(f"name: refused\ncluster: {{nodes: 1}}\nsystem: {system}\nworkload: {workload}\nduration: 1s\n")
    said = splitbrain("validate", file, store=tmp_path / "runs")
    assert said.code == 2
    assert message in said.out + said.err
