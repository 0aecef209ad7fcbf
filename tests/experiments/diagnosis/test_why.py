"""What made operations slow, in services that the diagnosis has never seen; and what it must not know."""

import msgspec
import pytest
from support.search import sized

from splitbrain.benchmarks.why import diagnosed, hidden_cause, plans, scored
from splitbrain.benchmarks.why_faults import DEVELOPED_ON, HELD_OUT
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.run.execute import execute
from splitbrain.experiments.tools.debug.diagnosis.why import why

CALM = """
name: kitchen
services:
  kitchen: {nodes: 2, use: kitchen.py:Kitchen}
  stove: {use: kitchen.py:Stove}
workload: {calls: {clients: 200, rate: 100/s, mix: {cook: 100%}}}
duration: 6s
record: messages
"""
KITCHEN = """
from splitbrain.actors.service import Service

class Kitchen(Service):
    async def on_cook(self, dish):
        return await self.call("stove", "heat", dish)

class Stove(Service):
    def start(self):
        self.taken, self.waiting = False, []

    async def on_heat(self, dish):
        if self.taken:
            turn = self.promise()
            self.waiting.append(turn)
            await turn
        self.taken = True
        await self.sleep(20_000_000 if self.node.fails("cold") else 2_000_000)
        self.taken = False
        if self.waiting:
            self.taken = True
            self.waiting.pop(0).end()
"""


def plan_of(folder, chaos):
    """The kitchen with this fault from 4 s on."""
    (folder / "kitchen.py").write_text(KITCHEN)
    file = folder / "kitchen.yaml"
    file.write_text(f"{CALM}chaos: [{{at: 4s, {chaos}}}]\n" if chaos else CALM)
    (plan,) = unfold(load_spec(file), fabric="sim")
    return plan


@pytest.mark.costly
@pytest.mark.sampled(every=12)
@pytest.mark.parametrize(
    ("chaos", "cause", "service"),
    [
        ("", "none", None),
        ("delay: {nodes: stove, time: 30ms}", "network", "stove"),
        ("pause: {nodes: stove}, for: 500ms", "pause", "stove"),
        ("buggify: {nodes: stove, point: cold, share: 20%}", "lock-contention", "stove"),
        ("surge: {factor: 6}", "traffic-surge", "stove"),
        ("crash: {nodes: stove}, for: 300ms", "restart", "stove"),
        ("partition: {isolate: stove}, for: 1s", "partition", "stove"),
        ("loss: {nodes: stove, share: 20%}", "message-loss", "stove"),
    ],
)
def test_a_service_of_ones_own_needs_nothing_for_it(tmp_path, chaos, cause, service):
    found = diagnosed(plan_of(tmp_path, chaos))
    assert (found.cause, found.service) == (cause, service), found


@pytest.mark.slow
def test_it_says_the_same_of_a_run_whose_schedule_is_gone(tmp_path):
    plan = plan_of(tmp_path, "delay: {nodes: stove, time: 30ms}")
    execute(plan, tmp_path / "runs", group="g", watch=lambda _: None)
    stored = find_run(tmp_path / "runs", "@last")
    without = msgspec.structs.replace(stored, plan=msgspec.structs.replace(plan, chaos=()))
    assert why(without) == why(stored)
    too_small = msgspec.structs.replace(stored, summary=msgspec.structs.replace(stored.summary, too_small=True))
    assert why(too_small).cause == "unclear"


@pytest.mark.slow
def test_hidden_causes_are_found():
    """The figures of `splitbrain bench why`, with other seeds."""
    drawn = plans(30_001, spikes=sized(10, search=100), calm=sized(1, search=10))
    wrong = [plan.seed for plan in drawn if diagnosed(plan).cause != hidden_cause(plan)]
    assert len(wrong) <= sized(0, search=5)


@pytest.mark.slow
def test_most_faults_in_ordinary_files_get_their_cause():
    """Seven seeds in a row have one file and seven faults, so every eighth seed has the next file and fault."""
    files = (*DEVELOPED_ON, *HELD_OUT)
    scores = scored(files, range(30_001, 30_316, 8)[: len(files)], lambda _: None)
    assert scores["wrong"] <= 1, scores
    assert scores["right"] > scores["unclear"], scores


@pytest.mark.search
def test_a_wrong_cause_is_named_for_under_2_of_100_faults_in_ordinary_files():
    """So small a rate needs hundreds of runs."""
    scores = scored((*DEVELOPED_ON, *HELD_OUT), range(30_001, 30_316), lambda _: None)
    assert scores["wrong"] < 0.02 * scores.total(), scores
    assert scores["right"] >= 4 * scores["unclear"], scores
