"""However a run is recorded, simulated or judged, its verdicts are the same; where a level can't show one, unknown."""

import tempfile
from functools import cache
from pathlib import Path
from random import Random
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from support.command import ROOT, splitbrain, write
from support.real_servers import starts_real_servers
from support.search import sized

from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.define.plan.actors import checkers_of
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.results.judge import judge_run
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.run import recorder, second_process
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.run.runner import run_plan
from splitbrain.experiments.run.trial import plan_of_drawn, try_plan
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

pytestmark = pytest.mark.costly

CATALOG = sorted((ROOT / "experiments" / "catalog").glob("*.yaml"))
swarm = cache(swarm_of)
HUNTS = [path for path in CATALOG if path.stem.startswith("hunt-")]
OTHERS = [path for path in CATALOG if path not in HUNTS and not starts_real_servers(path)]
WITH_FURTHER_CHECKERS = [  # those that no hunt has
    ROOT / "experiments" / "catalog" / f"{name}.yaml"
    for name in (
        "consistency-models",
        "cross-region-replication",
        "dynamo-sets",
        "isolation-levels",
        "replicated-types",
    )
]

NEVER = '''
from splitbrain.actors.service import Service
from splitbrain.actors.services.distributed.accounts import Accounts


class Silent(Service):
    """States no invariant."""

    def on_ping(self, key):
        self.called = True


class Never(Silent):
    def check(self):
        assert not hasattr(self, "called"), "nobody calls"


class Returns(Silent):
    def check(self):
        return not hasattr(self, "called")


class Replicated(Accounts):
    def on_ping(self, key):
        self.called = True

    def check(self):
        assert not hasattr(self, "called"), "nobody calls"


class Awaits(Silent):
    async def check(self):
        assert False


class AwaitsAndGrows(Awaits):
    def grows(self):
        return {"nothing": 0}


class Yields(Silent):
    def check(self):
        yield False


class ReplicatedWithPeers(Accounts):
    on_ping = Silent.on_ping

    def check_with_peers(self, peers):
        assert False


class Calls(Silent):
    def start(self):
        self.spawn(self.wait_again_and_again())

    async def wait_again_and_again(self):
        while True:
            self.call("back", "wait")
            await self.sleep(200_000_000)


class Hangs(Silent):
    async def on_wait(self, key):
        await self.promise()


class TakesAKey(Silent):
    def check(self, key):
        assert False
'''
PINGS = """
name: pings
services: {{{services}}}
workload: {{calls: {{clients: 2, rate: 20/s, mix: {{ping: 100%}}}}}}
duration: 1s
check: [{check}]
"""


def outcomes(verdicts):
    return {name: verdict.valid for name, verdict in verdicts.items()}


def run(plan, store, *, record, two_processes=False):
    """The digest and the verdicts of a run, once they are seen to be the same from its folder."""
    plan = replace(plan, record=record)
    with (
        patch.object(recorder, "FORK_AFTER", 1),
        patch.object(second_process, "cores", lambda: 2),
        patch("splitbrain.cluster.forks.can_fork", lambda: True),
    ):
        done = execute(plan, store, group="g", watch=lambda _: None, second_core=two_processes)
    again = judge_run(plan, load_recording(done.path), with_metrics=False)
    assert outcomes(again.verdicts) == outcomes(done.summary.verdicts)
    return done.summary.digest, outcomes(done.summary.verdicts)


def assert_alike(plan):
    plan = replace(plan, crash_points=None)
    with tempfile.TemporaryDirectory() as folder:
        store = Path(folder)
        digest, verdicts = run(plan, store, record="events", two_processes=True)
        assert run(plan, store, record="events") == (digest, verdicts)
        assert run(plan, store, record="messages") == (digest, verdicts)  # on the plain loop
        same_digest, fewer = run(plan, store, record="history")
    assert (same_digest, fewer.keys()) == (digest, verdicts.keys())
    assert {name: valid for name, valid in fewer.items() if valid not in (verdicts[name], "unknown")} == {}


def hunted_plan(path, number, most_steps):
    """A random run of a hunt, mostly with a mutant, so that some verdicts are invalid."""
    rng = Random(f"{path.stem} {number}")
    while True:
        plan = plan_of_drawn(draw_document(swarm(path), rng.getrandbits(32)))
        part = rng.choice(plan.parts)
        if mutant := rng.choice([None, *MUTANTS.get(part.system.name, ())]):
            part.system.settings["mutant"] = mutant
        trial = try_plan(plan, with_digest=False)
        if trial.error is None and trial.entries < most_steps:
            return plan


@pytest.mark.sampled(every=27)
@pytest.mark.parametrize("path", HUNTS, ids=lambda path: path.stem)
def test_a_run_of_a_hunt(path):
    assert_alike(hunted_plan(path, 0, 30_000))


@pytest.mark.slow
@pytest.mark.sampled(every=121)
@pytest.mark.parametrize("number", range(1, 25))
@pytest.mark.parametrize("path", HUNTS, ids=lambda path: path.stem)
def test_a_longer_run_of_a_hunt(path, number):
    assert_alike(hunted_plan(path, number, 200_000))


@pytest.mark.slow
@pytest.mark.parametrize("path", sized(WITH_FURTHER_CHECKERS, search=OTHERS), ids=lambda path: path.stem)
def test_a_run_of_the_catalogue(path):
    plan = unfold(load_spec(path), fabric="sim")[0]
    if not checkers_of(plan):
        pytest.skip("it has no verdict")
    assert_alike(plan)


def pings(folder, services, check="invariants"):
    write(folder, NEVER, "never.py")
    named = ", ".join(f"{name}: {{use: never.py:{kind}}}" for name, kind in services.items())
    return write(folder, PINGS.format(services=named, check=check))


def verdict_of(file, *options, check="invariants"):
    (one,) = splitbrain("run", file, "--json", *options, store=file.parent / "runs").document["runs"]
    return one["verdicts"][check]["valid"], one["digest"]


def test_a_broken_invariant_is_found_at_every_level_and_with_a_trace(tmp_path):
    file = pings(tmp_path, {"front": "Never"})
    found = {verdict_of(file, "--set", f"record={level}") for level in ("history", "events", "messages", "inputs")}
    (plan,) = unfold(load_spec(file), fabric="sim")
    traced = run_plan(plan, tmp_path / "traced", watch=lambda _: None, trace=tmp_path / "trace")
    assert found == {(False, traced.digest)}


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("services", "check", "valid"),
    [
        ({"front": "Silent"}, "invariants", "unknown"),
        ({"front": "Returns"}, "invariants", False),
        ({"front": "Awaits"}, "invariants", "unknown"),
        ({"front": "Yields"}, "invariants", False),
        ({"front": "Silent", "back": "Never", "side": "Awaits"}, "invariants", "unknown"),
        ({"front": "TakesAKey"}, "invariants", "unknown"),
        ({"front": "Silent", "back": "Never"}, "invariants", True),
        ({"front": "Silent", "back": "Never"}, "invariants of front", "unknown"),
        ({"front": "Never", "back": "Silent"}, "invariants of front", False),
    ],
)
def test_invariants_are_valid_only_if_some_were_checked(tmp_path, services, check, valid):
    assert verdict_of(pings(tmp_path, services, check), check=check)[0] == valid


@pytest.mark.parametrize("servers", [1, 3])
def test_the_invariants_of_a_replicated_service_are_checked(tmp_path, servers):
    file = pings(tmp_path, {"front": "Replicated"})
    assert verdict_of(file, "--set", f"services.front.nodes={servers}", "--duration", "3s")[0] is False


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize(("kind", "servers"), [("AwaitsAndGrows", 1), ("ReplicatedWithPeers", 3)])
def test_invariants_that_never_run_are_not_made_valid_by_others(tmp_path, kind, servers):
    assert verdict_of(pings(tmp_path, {"front": kind}), "--set", f"services.front.nodes={servers}")[0] == "unknown"


@pytest.mark.parametrize(("record", "valid"), [("events", False), ("history", "unknown")])
def test_liveness_is_not_valid_without_the_calls_between_services(tmp_path, record, valid):
    file = pings(tmp_path, {"back": "Hangs", "other": "Calls"}, "{liveness: {of: back, within: 2s}}")
    assert verdict_of(file, "--set", f"record={record}", "--duration", "5s", check="liveness of back")[0] == valid
