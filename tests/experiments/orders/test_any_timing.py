"""`safe_with_any_timing` lets an order fire any pending timer, and only where it is declared."""

import json
from pathlib import Path

import pytest
from support.command import splitbrain

from splitbrain.experiments.define.plan.plan import decode, encode
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample.any_timing import timing_note
from splitbrain.experiments.tools.search.hunt.order_space import timing_hint
from splitbrain.experiments.tools.search.orders.counterexample import save_order

KEY = "safe_with_any_timing"
OWN = """
from splitbrain.nodes import SECOND, Actor, Request


class Plain(Actor):
    def start(self):
        self.fired = []
        self.node.set_timer("short", SECOND)
        self.node.set_timer("long", 2 * SECOND)

    def on_short(self):
        self.fired.append("short")

    def on_long(self):
        self.fired.append("long")

    def check(self):
        assert self.fired != ["long"]

    handlers = {Request: lambda *_: None}
    timers = {"short": on_short, "long": on_long}


class Declares(Plain):
    safe_with_any_timing = True


class HasMethod(Plain):
    def safe_with_any_timing(self):
        pass


class AlwaysFails(Declares):
    def check(self):
        assert not self.fired


class NoDrift(Plain):
    beyond_model = ("clock_drift",)


class NoPauses(Declares):
    beyond_model = ("pause",)
"""
FILE = {"name": "own", "cluster": {"nodes": 1}, "workload": "register", "duration": "5s", "check": ["invariants"]}
ORDER = {"order": [{"timer": "long", "node": "n1"}]}


@pytest.fixture(autouse=True)
def own_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("own.py").write_text(OWN)


def file_of(name, declared=None):
    return FILE | {"system": {"use": f"own.py:{name}"}, KEY: declared}


@pytest.mark.parametrize(
    ("name", "declared", "fails"),
    [
        ("Plain", None, False),
        ("Plain", True, True),
        ("Declares", None, True),
        ("Declares", False, False),
        ("HasMethod", None, False),
    ],
)
def test_a_timer_overtakes_an_earlier_one_only_if_declared(name, declared, fails):
    stored = encode(plan_of(file_of(name, declared) | ORDER))
    assert (f'"{KEY}"'.encode() in stored) == (declared is not None)
    assert try_plan(decode(stored)).violated == ({"invariants"} if fails else set())


@pytest.mark.parametrize("other", ["Plain", "Declares"])
def test_all_services_must_declare_it(other):
    services = {"a": {"use": "own.py:Declares"}, "b": {"use": f"own.py:{other}"}}
    plan = plan_of(FILE | {"cluster": {}, "services": services})
    assert setup_of(plan, name="own").any_timer == (other == "Declares")


@pytest.mark.parametrize(
    ("file", "reason"),
    [
        (file_of("NoDrift", True), "clock_drift"),
        (file_of("NoPauses"), "pause"),
        (FILE | {"system": {"raft": {"reads": "lease"}}, KEY: True}, "lease"),
    ],
)
def test_it_is_refused_for_a_system_that_depends_on_time(file, reason):
    Path("own.yaml").write_text(json.dumps(file))
    said = splitbrain("validate", "own.yaml")
    assert (said.code, KEY in said.err, reason in said.err) == (2, True, True)


@pytest.mark.costly
def test_a_hunt_fires_timers_out_of_turn(tmp_path):
    Path("own.yaml").write_text(json.dumps(file_of("Plain", True) | {"duration": "10ms", "chaos": []}))
    options = "--until-found", "--runs", "5", "--orders", "20", "--jobs", "1"
    assert splitbrain("hunt", "own.yaml", *options, store=tmp_path).code == 1


def test_a_finding_keeps_the_declaration_and_says_that_it_needs_it(tmp_path):
    finding = tmp_path / "finding.yaml"
    save_order(file_of("Plain", True) | ORDER | {"seed": 1}, finding, violation="invariants", origin="")
    assert f"needs {KEY}" in finding.read_text()
    assert splitbrain("replay", finding, store=tmp_path).code == 1


def test_an_order_that_fails_anyway_has_no_note():
    assert not timing_note(plan_of(file_of("AlwaysFails") | ORDER), "invariants")


def test_it_is_suggested_only_for_a_users_system_that_may_lack_it():
    files = (
        file_of("Plain"),
        file_of("Plain", False),
        file_of("Declares"),
        file_of("NoDrift"),
        FILE | {"system": "raft"},
    )
    hint, *others = (timing_hint(file_model().model_validate(file)) for file in files)
    assert "lease" in hint
    assert not any(others)
