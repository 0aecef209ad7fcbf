"""A hunt works on a file that was not written for it, and says what it did not do."""

import pytest
from support.command import splitbrain, write

from splitbrain.experiments.define.spec import mixes
from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample import file as counterexample
from splitbrain.experiments.tools.search.hunt import findings
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of_mapping

pytestmark = pytest.mark.costly

OWN = '''
from splitbrain.actors.service import Service
from splitbrain.actors.workload import Call, Workload


class Forgetful(Service):
    """Keeps its value in memory."""

    value = None

    def on_read(self, key):
        return self.value

    def on_write(self, key, value):
        self.value = value


class Hangs(Forgetful):
    async def on_write(self, key, value):
        if self.node.incarnation:
            await self.promise()


class OneKey(Workload, frozen=True):
    functions = ("read", "write")

    key: str = "k1"

    def call(self, rng, unique, seen):
        return Call("write", self.key, unique) if rng.random() < 0.2 else Call("read", self.key, None)
'''
ONLY_RESTARTS = "chaos: [{every: 200ms, restart: {nodes: store}}]"  # so that a finding stays timed
FILE = """
name: own
services: {store: {use: own.py:Forgetful}}
workload: {use: own.py:OneKey, key: k7, clients: 2, rate: 50/s, timeout: 100ms}
duration: 1s
check: [linearizable]
"""


def hunt(folder, *options, text=FILE):
    write(folder, OWN, "own.py")
    options = ("--jobs", 1, "--orders", 0, "--json", *options)
    return splitbrain("hunt", write(folder, text), *options, store=folder / "runs")


@pytest.mark.slow
def test_a_file_without_chaos_gets_the_standard_mix(tmp_path):
    outcome = hunt(tmp_path, "--until-found", "--shrink", 150).document
    (one,) = outcome["found"]
    assert "the mix standard" in outcome["notes"][0]
    assert (one["note"], one["faults_after"]) == ("", 1)


@pytest.mark.slow
def test_the_workload_of_a_timed_finding_is_shrunk(tmp_path):
    (one,) = hunt(tmp_path, "--until-found", "--shrink", 150, text=FILE + ONLY_RESTARTS).document["found"]
    assert "key: k7" not in (tmp_path / one["file"]).read_text()


def test_a_file_that_checks_liveness_gets_a_calm_unless_it_sets_one(tmp_path):
    text = FILE.replace("Forgetful", "Hangs").replace("[linearizable]", "[{liveness: {within: 2s}}]")
    text += "chaos: [{every: 200ms, restart: {nodes: store}}]\n"
    outcome = hunt(tmp_path, "--runs", 10, "--shrink", 0, text=text).document
    assert {one["violation"] for one in outcome["found"]} == {"liveness"}
    assert "each run goes on for 4s without faults" in outcome["notes"][0]
    assert "less than 2 s" in hunt(tmp_path, "--runs", 2, text=text + "hunt: {calm: 0s}").document["why_unjudged"]


def test_a_file_that_checks_nothing_is_noted(tmp_path):
    said = hunt(tmp_path, "--runs", 1, text=FILE.replace("check: [linearizable]", ""))
    assert "only exceptions can be found" in said.document["notes"][-1]


def test_an_empty_chaos_is_respected_and_noted(tmp_path):
    said = hunt(tmp_path, "--runs", 2, text=FILE + "chaos: []")
    assert (said.code, said.document["notes"]) == (0, ["no fault was injected in any run"])


def test_what_is_not_drawn_is_named(tmp_path):
    chaos = "chaos: [{at: 0s, loss: {nodes: all, share: 1%}}, {at: 0s, sequence: [{pause: {nodes: random}}]}]"
    note = "step 2 of chaos is not tried as a whole, since its pause has no `for`; its faults are drawn one by one"
    assert hunt(tmp_path, "--runs", 1, text=FILE + chaos).document["notes"] == [note]


@pytest.mark.slow
def test_a_failure_behind_a_triggered_step_is_found(tmp_path):
    chaos = "chaos: [{when: node recovers, sequence: [{wait: 10ms}, {restart: {nodes: teller}}]}]"
    (found,) = hunt(tmp_path, "--until-found", "--shrink", 20, text=FILE + chaos).document["found"]
    assert (found["violation"], found["note"]) == ("linearizable", "")
    assert found["shrink_runs"]


def test_a_checker_that_judged_no_run_is_named(tmp_path):
    both = FILE.replace("[linearizable]", "[linearizable, invariants]") + "chaos: []"
    assert list(hunt(tmp_path, "--runs", 2, text=both).document["never_judged"]) == ["invariants"]
    alone = FILE.replace("[linearizable]", "[invariants]")
    said = hunt(tmp_path, "--runs", 2, text=alone)
    assert said.code == 3
    assert "2 had an unknown result; in the first, invariants:" in said.document["why_unjudged"]


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    ("module", "name"),
    [
        (findings, "resolve_document"),
        (findings, "shrink_order"),
        (counterexample, "shrink"),
        (counterexample, "nearest"),
    ],
)
def test_a_failure_while_shrinking_keeps_a_file_that_fails(tmp_path, monkeypatch, module, name):
    monkeypatch.setattr(module, name, lambda *_, **__: 1 / 0)
    text = FILE if module is findings else FILE + ONLY_RESTARTS
    (one,) = hunt(tmp_path, "--until-found", "--shrink", 5, text=text).document["found"]
    assert "shrinking failed with ZeroDivisionError" in one["note"]
    (again,) = splitbrain("run", one["file"], "--json", store=tmp_path / "runs").document["runs"]
    assert again["verdicts"]["linearizable"]["valid"] is False


SMALL_CLUSTERS = {
    "one": {"cluster": {"nodes": 1}, "system": "raft"},
    "two": {"cluster": {"nodes": 2}, "system": "raft"},
    "services": {"services": {"web": {"nodes": 2, "web": {}}, "cache": {"cache": {}}, "db": {"database": {}}}},
}


@pytest.mark.parametrize("mix", mixes.names())
@pytest.mark.parametrize("servers", SMALL_CLUSTERS)
def test_every_mix_fits_a_small_cluster(servers, mix):
    workload = {"register": {"clients": 2, "rate": "5/s", "mix": {"read": "50%", "write": "50%"}}}
    document = {"name": "small", **SMALL_CLUSTERS[servers], "workload": workload, "duration": "3s", "chaos": mix}
    plan, swarm = plan_of(document), swarm_of_mapping(document)
    uses_minority = "minority" in str(mixes.plain_steps(mix))
    assert any("on random minority" in fault for fault in plan.left_out) == uses_minority
    assert any("on random minority" in note for note in swarm.notes) == uses_minority
    for drawn in (plan, *(plan_of(draw_document(swarm, seed)) for seed in range(3))):
        assert try_plan(drawn, with_digest=False).error is None
