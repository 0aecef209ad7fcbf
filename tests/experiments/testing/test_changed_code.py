"""A saved counterexample after its code or its experiment has changed: in `replay`, the debugger and the fixture."""

from pathlib import Path

import pytest
from support.command import splitbrain as command
from support.debugging import RAFT, session_of

from splitbrain.experiments.define.spec.document import read_tree
from splitbrain.experiments.define.spec.finding_header import Header
from splitbrain.experiments.run.trial import plan_of, try_document
from splitbrain.experiments.tools.search.counterexample.finding import write_finding
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.orders import nearby
from splitbrain.experiments.tools.search.orders.counterexample import document_of, save_order
from splitbrain.experiments.tools.search.orders.run import Subject
from splitbrain.experiments.tools.testing.hunts import Counterexamples
from splitbrain.experiments.tools.testing.renames import new_names, with_names
from splitbrain.experiments.tools.testing.saved import Saved, hunted_in

pytestmark = pytest.mark.costly

CODE = """
from splitbrain.nodes import MS, Failed, Service

class Api(Service):
    async def on_pay(self, key, order):
        pass
        for attempt in range(2):
            try:
                return await self.call("bank", "charge", f"{order}/{attempt}", timeout_ns=100 * MS)
            except Failed:
                continue

    async def ping(self):
        try:
            await self.call("bank", "ping", "x")
        except Failed:
            return

class Bank(Service):
    def start(self):
        self.tokens = set()

    def on_ping(self, key):
        return None

    def on_charge(self, token):
        self.tokens.add(token)

    def check(self):
        assert len(self.tokens) < 2, "paid twice"
"""
EXPERIMENT = """
name: pay
services:
  api: {use: pay.py:Api}
  bank: {use: pay.py:Bank}
workload: {calls: {clients: 1, rate: 10/s, mix: {pay: 100%}}}
duration: 2s
check: [invariants]
seed: 1
"""
BY_TYPE = [
    {"request": "pay", "key": "k", "value": 1, "to": "api1"},
    {"deliver": "TimedRequest", "from": "c1", "to": "api1"},
    {"deliver": "TimedRequest", "from": "api1", "to": "bank1"},
    {"timer": "deadline", "node": "api1"},
    {"deliver": "TimedRequest", "from": "api1", "to": "bank1", "nth": 2},
]
ANOTHER_CALL = "pass", 'await self.call("bank", "ping", "x")'
NO_RETRY = "range(2)", "range(1)"
ONE_TOKEN = "/{attempt}", ""
FILE = Path("saved/pay-0.yaml")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(nearby, "RUNS", 60)
    Path("pay.py").write_text(CODE)
    Path("pay.yaml").write_text(EXPERIMENT)


def by_type(order=BY_TYPE):
    return read_tree(Path("pay.yaml")).plain() | {"order": order}


def by_function(order=BY_TYPE):
    return document_of(by_type([]), Subject(plan_of(by_type([]))), 1, plan_of(by_type(order)).order)


def target():
    return read_target(Path("pay.yaml").absolute(), sets={}, mutant=None, variant=None)


def save(document):
    assert save_order(document, FILE, violation="invariants", origin="").violated
    Saved.read(FILE)._replace(hunted=hunted_in(target(), None)).write([Path.cwd()])


def edit(old, new, name="pay.py"):
    Path(name).write_text(Path(name).read_text().replace(old, new))


def first_failing():
    return Counterexamples(FILE.parent.absolute(), target(), [Path.cwd()], Path("runs").absolute(), {}).first_failing()


def replay(*options, file=FILE):
    return command("replay", file, *options, store=Path("runs"))


def test_names_of_functions_and_of_types_give_the_same_run():
    order = [*BY_TYPE[:3], {"deliver": "Reply", "from": "bank1", "to": "api1"}]
    document = by_function(order)
    assert [step["deliver"] for step in document["order"][1:]] == ["call pay", "call charge", "reply to charge"]
    assert try_document(document).digest == try_document(by_type(order)).digest


def test_a_call_in_the_background_shifts_no_step():
    document = by_function()
    edit("pass", "self.spawn(self.ping())")
    trial = try_document(document)
    assert (trial.violated, trial.unfollowed) == ({"invariants"}, None)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("document", [by_function, by_type])
@pytest.mark.parametrize("change", [ANOTHER_CALL, ("charge", "debit"), ("pass", "await self.sleep(MS)")])
def test_a_bug_that_outlives_a_change_is_found_again(document, change):
    save(document())
    edit(*change)
    said = replay("--json")
    assert said.code == 1
    assert said.document["fails"] or replay("--json", file=said.document["nearby"]["file"]).document["fails"]


def test_the_fixture_replaces_an_order_that_it_cannot_follow():
    save(by_function())
    edit(*ANOTHER_CALL)
    assert "it took 3 of 5 steps" in first_failing().reasons[1]
    assert list(FILE.parent.iterdir()) == [FILE]
    assert "A saved counterexample still fails" in first_failing().reasons[1]


@pytest.mark.filterwarnings("error::UserWarning")
def test_a_fix_that_keeps_the_steps_passes_without_a_warning():
    save(by_function())
    edit(*ONE_TOKEN)
    said = replay()
    assert (said.code, said.out.splitlines()[0]) == (0, "invariants no longer fails")
    assert first_failing() is None


def test_a_fix_that_makes_a_step_impossible_is_neither_confirmed_nor_accused():
    save(by_function())
    edit(*NO_RETRY)
    said = replay()
    reason = "it took 4 of 5 steps; the first impossible one is step 5, {deliver: call charge"
    assert said.code == 3
    assert reason in said.out
    assert "no longer fails" not in said.out
    with pytest.warns(UserWarning, match="it took 4 of 5 steps.*delete the file"):
        assert first_failing() is None
    with session_of(FILE.absolute()) as session:
        assert reason in session.outline()["notes"][0]


def test_a_check_that_is_gone_is_no_fix():
    save(by_function())
    edit("def check", "def unused")
    assert replay().code == 3


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        (
            {"at": "1ms", "crash": {"nodes": "leader"}},
            "crash at 0.001 s was skipped (no node matched `leader` at that time)",
        ),
        ({"when": "term > 50", "crash": {"nodes": "n1"}}, "crash at 1.000 s was skipped (never seen: term > 50)"),
    ],
)
def test_a_fault_that_does_not_happen_is_no_fix(step, reason):
    document = RAFT | {"chaos": [RAFT["chaos"][1], step]}
    write_finding(FILE, Header(violation="linearizable"), document)
    said = replay()
    assert said.code == 3
    assert f"it injected 1 of 2 faults; {reason}" in said.out


def test_a_renamed_service_is_followed():
    save(by_function())
    edit("  api:", "  web:", "pay.yaml")
    assert "A saved counterexample still fails" in first_failing().reasons[1]
    assert replay("--json").document["same"]


def test_a_service_that_is_gone_is_named():
    save(by_function())
    edit("  bank: {use: pay.py:Bank}\n", "", "pay.yaml")
    with pytest.warns(UserWarning, match="was not tried: the service bank is gone"):
        assert first_failing() is None


def test_only_the_names_of_nodes_are_renamed():
    names = new_names({"bank": 1, "db": 2}, {"store": 2, "vault": 1})
    document = {"chaos": [{"crash": {"nodes": ["bank2", "db", "banker1"]}}], "order": [{"timer": "db", "node": "db1"}]}
    assert with_names(document | {"check": ["bank"]}, names, now={"check": ["bank"]}) == {
        "chaos": [{"crash": {"nodes": ["vault2", "store", "banker1"]}}],
        "order": [{"timer": "db", "node": "store1"}],
        "check": ["bank"],
    }
