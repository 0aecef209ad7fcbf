"""Mixes, hunts, `explore` and plays agree on what a fault does and on what a system survives."""

import json
from pathlib import Path

import pytest
from support.command import splitbrain

from splitbrain.chaos.effects import effects_of
from splitbrain.chaos.faults import FAULTS
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.spec.models import file_model
from splitbrain.experiments.run.runner import setup_of
from splitbrain.experiments.run.trial import plan_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.play_plan import beyond_models
from splitbrain.experiments.tools.search.explore.target import Bounds, read_target
from splitbrain.experiments.tools.search.hunt.order_space import fault_model, limit_note, why_no_orders
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

OWN = """\
from typing import Literal

from splitbrain.faults import DurationNs, Fault, Injected, LinkRule, Target
from splitbrain.nodes import MS, Bound, Service


class Lag(Fault, frozen=True):
    nodes: Target = ("n2",)
    time_ns: DurationNs = 10 * MS

    def inject(self, control, resolve, rng):
        nodes = resolve(self.nodes)
        rule = LinkRule(sources=nodes, targets=tuple(control.topology.servers), delay_ns=self.time_ns)
        return Injected(nodes, "late", control.lay((rule,)))


class Late(Lag, frozen=True):
    effects = ("delay",)


class Fussy(Late, frozen=True):
    def problems(self):
        return [] if self.time_ns == 10 * MS else [("time", "must be 10ms")]


class Lose(Lag, frozen=True):
    effects = ("loss",)
    direction: Literal["in", "out"] = "out"


class Twice(Lag, frozen=True):
    effects = ("duplicate",)


class Reboot(Lag, frozen=True):
    effects = ("restart",)


class Harmless(Lag, frozen=True):
    delays_work = False


class Misspelt(Lag, frozen=True):
    effects = "delay"


class Store(Service):
    beyond_model = BEYOND

    @classmethod
    def bounds(cls, settings):
        return tuple(Bound(fault, "time_ns", 20 * MS, "it has a lease") for fault in BOUNDED)

    def on_read(self, key):
        assert self.node.monotonic_ns() < 200 * MS, "the lease has expired"

    def on_write(self, key, value):
        pass
"""
DELAY = {"delay": {"nodes": "n2", "time": "10ms"}}


def own(fault, **settings):
    return {"fault": f"own.py:{fault}", "with": settings}


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(step=DELAY, beyond=(), bounded=()):
        Path("own.py").write_text(OWN.replace("BEYOND", repr(beyond)).replace("BOUNDED", repr(bounded)))
        file = {"name": "own", "cluster": {"nodes": 3}, "system": {"use": "own.py:Store"}, "duration": "100ms"}
        file |= {"workload": {"register": {"mix": {"read": "99.99%", "write": "0.01%"}, "rate": "100/s"}}}
        file |= {"check": ["linearizable"]}
        Path("own.yaml").write_text(json.dumps(file | {"chaos": [{"at": "10ms", **step, "for": "50ms"}]}))
        return tmp_path / "own.yaml"

    return write


def hunted(path):
    """The search space of a file, and the model and the plan of its first seed."""
    swarm = swarm_of(path)
    document = draw_document(swarm, 0)
    return swarm.spaces[0], file_model().model_validate(document), plan_of(document)


@pytest.mark.costly
@pytest.mark.parametrize("name", FAULTS)
def test_a_built_in_fault_declares_effects_that_agree_with_its_traits(name):
    kind = FAULTS[name]
    assert kind.effects is not None
    assert ("duplicate" in effects_of(kind)) == kind.repeats_messages
    assert "restart" not in effects_of(kind) or (kind.stops and not kind.loses_saved_data)
    assert "loss" not in effects_of(kind) or kind.loses_requests


@pytest.mark.costly
@pytest.mark.parametrize(
    ("step", "built_in", "has_orders"),
    [
        (own("Lag"), DELAY, True),
        (own("Late"), {"bandwidth": {"nodes": "n2", "rate": "1MB/s"}}, True),
        (own("Lose"), {"loss": {"nodes": "n2", "direction": "out", "share": "5%"}}, True),
        (own("Twice"), {"duplicate": {"nodes": "n2", "share": "5%"}}, False),
        (own("Reboot", nodes="n3"), {"crash": {"nodes": "n3"}}, False),
        (own("Harmless"), {"clock_freeze": {"nodes": "n2"}}, False),
    ],
)
def test_a_users_fault_gives_the_orders_of_a_built_in_one_with_its_effects(write, step, built_in, has_orders):
    models = []
    for fault in (step, built_in):
        space, file, plan = hunted(write(fault))
        assert (why_no_orders(space, file, is_requested=False) is None) == has_orders
        models.append(fault_model(space, file, topology_of(plan)))
    assert models[0] == models[1]


@pytest.mark.costly
@pytest.mark.parametrize(
    ("declared", "reason", "longest_ms"),
    [
        ({"beyond": ("pause",)}, "Store does not claim to survive pause", 0),
        ({"beyond": ("partition",)}, "Store does not claim to survive partition", 0),
        ({"bounded": ("jitter",)}, "Store does not claim to survive every jitter (it has a lease)", 20),
        ({"bounded": ("Lag",)}, "Store does not claim to survive every Lag (it has a lease)", 20),
    ],
)
def test_all_searches_limit_delays_alike_and_for_one_reason(write, declared, reason, longest_ms):
    path = write(**declared)
    space, file, plan = hunted(path)
    assert why_no_orders(space, file, is_requested=False).startswith(reason)
    assert why_no_orders(space, file, is_requested=True) is None
    assert fault_model(space, file, topology_of(plan)).longest_ns == longest_ms * 10**6
    target = read_target(path, Bounds(), sets={})
    assert target.bounds.timers * target.longest_ns == longest_ms * 10**6
    assert limit_note(space, file) in target.notes
    assert list(beyond_models(target.subject.setup)) == [f"{reason}; a play may exceed that."]


@pytest.mark.costly
@pytest.mark.parametrize("beyond", [(), ("loss",), ("region_outage", "bandwidth", "Lag")])
def test_no_search_limits_delays_or_restarts_for_other_exclusions(write, beyond):
    path = write(beyond=beyond)
    space, file, _ = hunted(path)
    assert why_no_orders(space, file, is_requested=False) is None
    assert read_target(path, Bounds(crashes=1), sets={}).bounds == Bounds(crashes=1)


def test_no_search_reorders_for_a_system_that_excludes_it(write):
    path, reason = write(beyond=("reorder",)), "Store does not claim to survive reorder"
    space, file, plan = hunted(path)
    assert why_no_orders(space, file, is_requested=True) == reason
    assert next(beyond_models(setup_of(plan, name="play"))).startswith(reason)
    with pytest.raises(BadRequest, match=reason):
        read_target(path, Bounds(), sets={})


def test_a_fault_that_the_system_excludes_is_no_reason_for_orders(write):
    space, file, _ = hunted(write(own("Lag"), beyond=("Lag",)))
    assert why_no_orders(space, file, is_requested=False).startswith("Store does not claim to survive Lag")


@pytest.mark.costly
@pytest.mark.parametrize(("declared", "code"), [({}, 1), ({"beyond": ("pause",)}, 0), ({"bounded": ("delay",)}, 0)])
def test_orders_outlast_a_lease_only_if_the_system_claims_to_survive_that(write, declared, code):
    path = write(own("Late"), **declared)
    assert splitbrain("hunt", path, "--runs", "1", "--orders", "150", "--jobs", "1").code == code


def drawn_settings(path):
    swarm = swarm_of(path)
    return [step["with"] for seed in range(10) for step in draw_document(swarm, seed)["chaos"] if "with" in step]


@pytest.mark.costly
def test_a_hunt_draws_the_targets_and_the_strength_of_a_users_fault_within_its_bound(write):
    drawn = drawn_settings(write(own("Late", nodes="random", time="10ms"), bounded=("Late",)))
    assert len({settings["nodes"] for settings in drawn}) > 1
    times_ms = {float(settings["time"].removesuffix("ms")) for settings in drawn if settings["time"].endswith("ms")}
    assert min(times_ms) < 10
    assert max(times_ms) == 20


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["Lag", "Fussy"])
def test_a_fault_keeps_its_settings_if_it_declares_no_effects_or_refuses_others(write, fault):
    assert {settings["time"] for settings in drawn_settings(write(own(fault, time="10ms")))} == {"10ms"}


def test_validate_warns_of_a_users_fault_beyond_its_bound(write):
    done = splitbrain("validate", write(own("Lag", time="1s"), bounded=("Lag",)))
    assert "more than the system claims to survive, which is 20ms" in done.out + done.err


def test_wrong_effects_are_refused_with_the_right_ones(write):
    assert "with any of delay, loss, duplicate, restart" in splitbrain("validate", write(own("Misspelt"))).err


@pytest.mark.costly
def test_no_search_restarts_a_system_that_excludes_crashes(write):
    path = write(beyond=("crash",))
    assert not any(kind.fault_type.stops for kind in swarm_of(path, {"chaos": "standard"}).spaces[0].kinds)
    assert read_target(path, Bounds(crashes=1), sets={}).crashing == ()


def test_an_adversary_aims_a_users_fault_by_its_effects(write):
    swarm = swarm_of(write(own("Reboot", nodes="random")), {"hunt.themes": "[betray]"})
    steps = [step["sequence"][1] for seed in range(5) for step in draw_document(swarm, seed)["chaos"]]
    assert {step["with"]["nodes"] for step in steps} == {"teller"}


def test_validate_warns_of_a_misspelt_exclusion(write):
    done = splitbrain("validate", write(beyond=("dealy",)))
    assert "its beyond_model has 'dealy', which is not a fault" in done.out + done.err
