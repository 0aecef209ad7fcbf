"""A story shows the steps that led to a violation, with their contents, and leaves the others out."""

import re
from itertools import pairwise, takewhile

import pytest
from support.command import SMALL, refused, splitbrain

from splitbrain.experiments.define.spec.document import parse
from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.define.spec.load import read_extended
from splitbrain.experiments.run import runner
from splitbrain.experiments.run.trial import plan_of, run_in_memory, try_plan
from splitbrain.experiments.tools.learn.teaching.folder import hand_out
from splitbrain.experiments.tools.learn.teaching.sheet import unfold
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story
from splitbrain.experiments.tools.search.counterexample.step_capture import execution_of
from splitbrain.experiments.tools.search.counterexample.story_layout import WIDTH
from splitbrain.experiments.tools.search.orders.counterexample import save_order

CODE = """
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.request import Request
from splitbrain.actors.service import Service
from splitbrain.actors.flow import Refused


class Lock(Service):
    def start(self):
        self.held = {}

    def on_acquire(self, key):
        now = self.node.monotonic_ns()
        if self.held.get(key, 0) > now:
            raise Refused("held")
        self.held[key] = now + 100_000_000


class Api(Service):
    async def on_pay(self, key, number):
        order = f"order{number}" if self.node.monotonic_ns() < 300_000_000 else "last"
        await self.call("lock", "acquire", order)
        await self.call("bank", "charge", order)


class Bank(Service):
    def start(self):
        self.charges = {}

    def on_charge(self, order):
        self.charges[order] = self.charges.get(order, 0) + 1

    def check(self):
        for order, count in self.charges.items():
            assert count == 1, f"{order} was charged twice"


class Add(Message, frozen=True):
    amount: int


class Counter(Actor):
    def start(self):
        self.total = self.node.load().facts.get("total", 0)
        self.leader, self.term = None, 0
        self.node.set_timer("add", 100_000_000 * (1 + self.node.id))

    def on_timer(self):
        self.node.send(1, Add(5))

    def on_add(self, peer, add):
        self.total += add.amount
        self.leader, self.term = peer, self.node.id
        self.node.save(total=self.total)

    def check(self):
        assert self.total <= 5, "added twice"

    handlers = {Add: on_add, Request: lambda *_: None}
    timers = {"add": on_timer}
"""
PAYMENTS = """
name: payments
services: {api: {use: "CODE:Api"}, lock: {use: "CODE:Lock"}, bank: {use: "CODE:Bank"}}
workload: {calls: {clients: 2, rate: 60/s, mix: {pay: 100%}}}
duration: 600ms
check: [invariants]
"""
ORDER = """
name: order
cluster: {nodes: 2}
system: {use: "CODE:Counter"}
workload: {register: {clients: 1}}
duration: 2s
check: [invariants]
order:
  - {timer: add, node: n1}
  - {stall: n2}
  - {deliver: Add, from: n1, to: n2}
  - {crash: n2}
  - {start: n2}
  - {deliver: Add, from: n1, to: n2}
  - {deliver: Add, from: n1, to: n2}
"""
STALE = """
name: stale
cluster: {nodes: 3, latency: lan}
system: {dynamo: {r: 1, w: 1}}
workload: {register: {clients: 4, rate: 60/s, keys: 2}}
duration: 1500ms
chaos: [{at: 200ms, partition: {isolate: n1}, for: 1s}]
check: [linearizable]
"""


def plan_in(text):
    return plan_of(parse(text, "story.yaml").plain())


@pytest.fixture
def story(tmp_path):
    def told(text):
        code = tmp_path / "told.py"
        code.write_text(CODE)
        plan = plan_in(text.replace("CODE", str(code)))
        (violations,) = try_plan(plan, with_digest=False).violations.values()
        rows = causal_story(plan, violations)
        assert max(map(len, rows)) <= WIDTH
        return " ".join(" ".join(rows).split())

    return told


def test_a_double_charge_shows_the_expired_lease_and_both_charges(story):
    told = story(PAYMENTS)
    (first_ms,) = re.findall(r"acquire\(last\) => held\[last]=([\d.]+) ms; responds to api1: ok", told)
    (again_ms,) = re.findall(rf"([\d.]+) ms api1 -> lock1: acquire\(last\) => \S+ ms \(was {first_ms} ms\)", told)
    assert float(again_ms) >= float(first_ms)
    assert told.count("api1 -> bank1: charge(last)") == 2
    assert re.search(
        r"ASSERTION FAILS: last was charged twice This is false: count == 1 count = 2 Not shown: \d+ other steps", told
    )
    assert not re.search("order|interleaving", told)


def test_an_order_is_told_whole_with_its_lost_write_and_its_duplicates(story):
    told = re.sub(r"[\d.]+ ms ", "", re.sub(r"at [\d.]+ ms", "at T", story(ORDER)))
    assert told.startswith(
        "n1: timer add fires => sends Add to n2 "
        "n1 -> n2: Add(amount=5) => saves total=5; leader=n1 (was None); term=1 (was 0) "
        "n2 crashes; not yet synced, and lost: saves total=5 "
        "n2 restarts with an empty disk => in memory it now has total=0 (was 5), leader=None (was n1), term=0 (was 1) "
        "n1 -> n2: Add(amount=5) (a duplicate of the one at T) => saves total=5; leader=n1 (was None); term=1 (was 0) "
        "> n1 -> n2: Add(amount=5) (a duplicate of the one at T) => saves total=10; ASSERTION FAILS: added twice "
        "Now n1 has total=0, leader=None, term=0. Now n2 has total=10, leader=n1, term=1."
    )
    assert "Not shown" not in told


def test_an_order_says_which_message_was_late_and_which_never_arrived(story):
    steps = """order:
  - {timer: add, node: n1}
  - {request: write, key: k, value: 3, to: n1}
  - {crash: n1}
  - {deliver: Add, from: n1, to: n2}
  - {start: n1}
  - {timer: add, node: n1}
  - {wait: 20ms}
  - {deliver: Add, from: n1, to: n2, nth: 2}
"""
    told = story(ORDER.partition("order:")[0] + steps)
    assert "sends write(k, 3) to n1 (not delivered)" in told
    assert "n1 -> n2: Add(amount=5) (late: sent at 100.000 ms, before n1 crashed)" in told


@pytest.mark.costly
def test_a_stale_read_shows_the_lost_replication_of_its_key_only(story):
    told = story(STALE)
    assert len(set(re.findall(r"\bk\d\b", told))) == 1
    assert "a partition separates n1" in told
    assert re.search(r"sends WriteReplica.*lost\)", told)


@pytest.mark.costly
def test_the_steps_are_those_of_the_run_and_follow_their_causes():
    plan = plan_in(SMALL)
    execution, ran = execution_of(plan), run_in_memory(plan, runner.controller_of(plan))
    assert list(execution.recording.history) == list(ran.recording.history)
    deliveries = [step for step in execution.steps if step.received is not None]
    assert len(deliveries) == ran.messages
    assert all(cause < step.index for step in execution.steps for cause in step.causes)
    assert all(step.received in execution.steps[step.trigger].sent for step in deliveries)


@pytest.fixture
def saved(tmp_path):
    (tmp_path / "told.py").write_text(CODE)
    document = parse(ORDER.replace("CODE", str(tmp_path / "told.py")), "story.yaml").plain() | {"seed": 1}
    save_order(document, path := tmp_path / "found.yaml", violation="invariants", origin="Found by a test.")
    return path


def test_a_saved_order_has_its_story_and_a_replay_tells_it_again(saved, tmp_path):
    rows = list(header_of(saved.read_text()).story)
    assert any("Add(amount=5)" in row for row in rows)
    replayed = splitbrain("replay", saved, store=tmp_path / "runs")
    assert replayed.code == 1
    assert "\n".join(rows) in replayed.out


@pytest.mark.costly
@pytest.mark.parametrize("columns", [50, 60, 80])
def test_a_replay_breaks_a_step_only_where_the_screen_is_full(saved, tmp_path, monkeypatch, columns):
    monkeypatch.setenv("COLUMNS", str(columns))
    kept = list(header_of(saved.read_text()).story)
    shown = splitbrain("replay", saved, store=tmp_path / "runs").out.partition("What happens:\n")[2].split("\n\n")[0]
    assert "".join(shown.split()) == "".join("".join(kept).split())
    steps = list(takewhile(lambda row: row.startswith(" "), shown.splitlines()))
    assert max(map(len, steps)) <= columns
    breaks = [(row, rest) for row, rest in pairwise(steps) if not re.match(r"[ >]+[\d.]+ ms  | +=> ", rest)]
    assert {len(rest) - len(rest.lstrip()) for _, rest in breaks} == {22}
    assert all(len(f"{row} {rest.split()[0]}") > columns for row, rest in breaks)
    assert splitbrain("replay", saved, "--json", store=tmp_path / "runs").document["story"] == kept


@pytest.mark.costly
def test_a_mystery_of_an_order_has_its_story_and_does_not_deny_its_crash(saved, tmp_path):
    sheet = hand_out(read_extended(saved).plain(), tmp_path / "sheet", suspects=3)
    assert sheet.story == list(header_of(saved.read_text()).story)
    assert not any("no fault" in unfold(hint) for hint in sheet.hints)
    assert splitbrain("replay", tmp_path / "sheet/mystery.yaml", "--json", store=tmp_path / "runs").document["same"]


def test_why_refuses_an_order(saved, tmp_path):
    assert "holds an interleaving" in refused(splitbrain("why", saved, store=tmp_path / "runs"))
