"""A story ends with the values that a failed assertion has compared."""

import pytest

from splitbrain.experiments.run.trial import plan_of, try_plan
from splitbrain.experiments.tools.search.counterexample.causal_story import causal_story
from splitbrain.experiments.tools.search.counterexample.short_story import MOST_ROWS, short_story

pytestmark = pytest.mark.costly

CODE = """
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.request import Request


def is_prefix(short, long):
    return short == long[: len(short)]


class Logs(Actor):
    volatile = {"log": list, "stage": int, "leader": NodeId}

    def start(self):
        self.log, self.leader = [], self.node.id
        self.node.set_timer("tick", 1_000_000)

    def on_tick(self):
        self.log.append(100 + self.node.id if len(self.log) == 2 else len(self.log))
        self.node.set_timer("tick", 1_000_000)
        self.stage = min(len(self.log), 7)
        self.handle()

    def handle(self):
        pass

    def agrees(self, other):
        for index in range(4):
            if self.log[index] != other.log[index]:
                return False
        return True

    def METHOD:
        if len(self.log) == 30:
            BODY

    handlers = {Request: lambda *_: None}
    timers = {"tick": on_tick}
"""
PEERS = "check_with_peers(self, peers)"
LOGS = "peer = peers[0]; assert self.log[:4] == peer.log[:4], 'logs differ'"


def story(folder, method, body, **more):
    (folder / "logs.py").write_text(CODE.replace("METHOD", method).replace("BODY", body))
    document = {"name": "logs", "cluster": {"nodes": 2}, "system": {"use": f"{folder}/logs.py:Logs"}}
    plan = plan_of(document | {"workload": "register", "duration": "40ms", "check": ["invariants"]} | more)
    (violations,) = try_plan(plan, with_digest=False).violations.values()
    return causal_story(plan, violations)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("method", "body", "values"),
    [
        (PEERS, LOGS, "where self is n2 and peer is n1 self.log[:4] = 2 equal items, then [101, 3] peer.log[:4] = 2"),
        (PEERS, "assert all(one.log[2] == 100 for one in peers.values())", "where one is n2 one.log[2] = 101"),
        ("check_with_history(self, seen)", "assert seen.setdefault(2, self.log[2]) == self.log[2]", "]) = 100 self"),
        ("check(self)", "a, b = {1: 1, 2: 2}, {1: 1, 2: 3}; assert a == b", "a = 1 equal item, then {2: 2} b = 1"),
        ("check(self)", "assert self.log and self.log[1] > 5 and 1 / 0", "is n1 self.log[1] = 1"),
        ("check(self)", "if self.log[2] > 5: raise AssertionError('large')", "self.log[2] = 100"),
        (PEERS, "assert self.agrees(peers[0])", "in agrees, self.log[index] = 101 in agrees, other.log[index] = 100"),
        (PEERS, "assert is_prefix(self.log[:4], peers[0].log)", "in is_prefix, short = 2 equal items, then [101, 3]"),
        (PEERS, "assert self.leader == peers[0].node.id", "peers[0] is n1 self.leader = n2 peers[0].node.id = n1"),
        ("handle(self)", "assert self.log[-1] < 9, 'large'", "self.log[-1] = 29"),
    ],
)
def test_the_compared_values_are_shown(tmp_path, method, body, values):
    assert values in " ".join(" ".join(story(tmp_path, method, body)).split())


@pytest.mark.parametrize("body", ["assert self.log.pop() < 0", "return False"])
def test_values_that_cannot_be_known_are_not_shown(tmp_path, body):
    assert not any("This is false" in row for row in story(tmp_path, "check(self)", body))


def test_the_step_that_set_a_compared_attribute_is_marked(tmp_path):
    rows = story(tmp_path, "check(self)", "assert self.stage < 7")
    assert any(row.startswith("  >") and "stage=7 (was 6)" in row for row in rows)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "body",
    [
        "assert self.agrees(peers[0])",
        "assert is_prefix(self.log, peers[0].log)",
        "assert all(self.log[index] == peers[0].log[index] for index in range(4))",
        "for index in range(4): assert self.log[index] == peers[0].log[index]",
    ],
)
def test_the_writes_are_marked_however_the_logs_are_compared(tmp_path, body):
    marked = [row for row in story(tmp_path, PEERS, body) if row.startswith("  >")]
    assert [row.split(" => ")[1][:12] for row in marked[:2]] == ["log += [100]", "log += [101]"]


@pytest.mark.parametrize("more", [{}, {"order": [{"timer": "tick", "node": node} for node in ("n1", "n2") * 30]}])
def test_a_short_story_has_the_early_writes_at_which_the_logs_differ(tmp_path, more):
    rows = short_story(story(tmp_path, PEERS, LOGS, **more))
    assert [row.split(" => ")[1][:12] for row in rows if row.startswith("  >")][:2] == ["log += [100]", "log += [101]"]
    assert sum(" ms " in row for row in rows) <= MOST_ROWS
    assert rows[-1] == "  peer.log[:4] = 2 equal items, then [100, 3]"
