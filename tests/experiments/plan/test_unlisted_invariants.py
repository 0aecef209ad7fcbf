"""The invariants that a user has written are checked whether or not the file lists them."""

import json

import msgspec
import pytest
from support.command import splitbrain as command
from support.command import write

import splitbrain
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.run.request import Changes, from_plan
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.tools.search.orders.run import Subject

CODE = """
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.nodes import Service

class Plain(Service):
    async def on_pay(self, key, value):
        self.is_paid = True

    def check(self, key):  # it takes an argument, so it is no invariant
        return False

class Sound(Plain):
    def check(self):
        assert True

class Broken(Plain):
    is_paid = False

    def check(self):
        assert not self.is_paid, "nobody pays"

class Inherits(Raft):
    pass
"""
FILE = {
    "name": "own",
    "workload": {"calls": {"clients": 1, "rate": "20/s", "mix": {"pay": "100%"}}},
    "duration": "500ms",
}


@pytest.fixture
def file(tmp_path):
    """Writes an experiment whose services, `api` and `db`, are classes in CODE or built-in systems."""
    code = write(tmp_path, CODE, "own.py")

    def make(*systems, **keys):
        parts = [{"use": f"{code}:{name}"} if name.istitle() else {name: {}} for name in systems]
        services = {name: {"nodes": 1, **part} for name, part in zip(("api", "db"), parts, strict=False)}
        return write(tmp_path, json.dumps(FILE | {"services": services} | keys))

    return make


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("systems", "keys", "checks"),
    [
        (["Sound"], {}, ("invariants",)),
        (["Sound"], {"check": ["invariants"]}, ("invariants",)),
        (["Sound"], {"expect": ["invariants is invalid"]}, ()),
        (["Plain"], {}, ()),
        (["Plain", "raft"], {}, ()),
        (["Plain", "Inherits"], {}, ()),
        (["Plain", "Sound"], {}, ("invariants",)),
        (["Sound", "raft"], {}, ("invariants of api",)),
        (["Sound", "Broken"], {"expect": ["invariants of db is invalid"]}, ("invariants of api",)),
    ],
)
def test_only_the_users_invariants_add_a_check(file, systems, keys, checks):
    (plan,) = unfold(load_spec(file(*systems, **keys)), fabric="sim")
    assert plan.check == checks


@pytest.mark.costly
@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(("systems", "code"), [(["Sound"], 0), (["Broken"], 1), (["Broken", "raft"], 1)])
@pytest.mark.parametrize("words", ["run", "hunt --runs 1 --shrink 0 --jobs 1 --set chaos=[]", "explore --requests 1"])
def test_a_false_invariant_fails_each_command(file, tmp_path, words, systems, code):
    name, *options = words.split()
    said = command(name, file(*systems), *options, store=tmp_path / "runs")
    assert (said.code, "nobody pays" in said.out) == (code, code == 1), said


def test_a_simulation_checks_them(file):
    with splitbrain.simulate(file("Broken")) as simulation:
        assert simulation.finish().verdicts["invariants"].valid is False


@pytest.mark.parametrize("first", ["sim", "ray"])
@pytest.mark.parametrize(("keys", "on_ray"), [({}, ()), ({"check": ["invariants"]}, ("invariants",))])
def test_a_plan_has_them_on_ray_only_if_they_are_listed_also_when_it_is_run_again(file, tmp_path, first, keys, on_ray):
    (plan,) = unfold(load_spec(file("Sound", **keys), fabric=first), fabric=first)
    stored = tmp_path / "stored.json"
    stored.write_bytes(msgspec.json.encode(plan))
    again = {fabric: from_plan(stored, Changes(fabric=fabric)).plans[0].check for fabric in ("sim", "ray")}
    assert again == {"sim": ("invariants",), "ray": on_ray}
    assert plan.check == again[first]


def test_they_do_not_end_an_order_that_is_searched_for_another_violation(file):
    plan = plan_of(json.loads(file("Broken", order=[]).read_text()))
    assert (plan.check, Subject(plan).setup.checked) == (("invariants",), False)
