"""Every order is a run that right clocks and disks allow. The nodes themselves are the oracle."""

from typing import ClassVar

import pytest
from support.orders import assert_same_as_file, run_as_file, subject_of, walk

from splitbrain.experiments.tools.search.orders.counterexample import ordered
from splitbrain.nodes import MS, Actor, Message, Request


class Saved(Message, frozen=True):
    count: int
    sent_ns: int


class Witness(Actor):
    """Raises AssertionError at any step that is not legal."""

    def start(self):
        self.count = self.node.load().facts.get("count", 0)
        self.due_ns, self.seen_ns = {}, 0
        self.arm("a")
        self.arm("b")

    def now(self):
        assert self.node.monotonic_ns() >= self.seen_ns
        self.seen_ns = self.node.monotonic_ns()
        return self.seen_ns

    def arm(self, name):
        after_ns = self.node.random("timers").randint(1, 50) * MS
        self.due_ns[name] = self.now() + after_ns
        self.node.set_timer(name, after_ns)

    def fired(self, name):
        assert self.now() >= self.due_ns[name] == min(self.due_ns.values())
        self.arm(name)
        self.count += 1
        self.node.save(count=self.count)
        for peer in self.node.peers:
            if peer != self.node.id:
                self.node.send(peer, Saved(self.count, self.now()))

    def on_saved(self, _, saved):
        assert min(self.due_ns.values()) > saved.sent_ns
        self.arm("a")

    handlers: ClassVar = {Saved: on_saved, Request: lambda *_: None}
    timers: ClassVar = {"a": lambda self: self.fired("a"), "b": lambda self: self.fired("b")}


class Rearming(Actor):
    """Cancels a timer at its start, and sets it again later."""

    def start(self):
        self.node.set_timer("late", MS)
        self.node.cancel_timer("late")
        self.node.set_timer("arm", 10 * MS)

    def on_late(self):
        raise TimeoutError

    handlers: ClassVar = {Request: lambda *_: None}
    timers: ClassVar = {"arm": lambda self: self.node.set_timer("late", MS), "late": on_late}


def document(kind, **keys):
    system = {"use": f"{__file__}:{kind.__name__}"}
    return {"name": "o", "cluster": {"nodes": 3}, "system": system, "workload": "register", "duration": "9s"} | keys


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(10))
def test_timers_fire_in_order_and_no_message_overtakes_its_save(seed):
    base = ordered(document(Witness), [])
    run, steps = walk(subject_of(base), seed, 200)
    assert not run.violated
    assert_same_as_file(base, run, steps)
    for server in run.subject.topology.servers:
        to = (server + 1) % 3
        counts = [
            one.message.count for one in run.order.sent if (one.delivery.sender, one.delivery.node) == (server, to)
        ]
        assert counts == list(range(1, len(counts) + 1))  # a crash that lost an announced count would repeat it


@pytest.mark.parametrize(("between", "is_kept"), [([], False), ([{"sync": "n1"}], True)])
def test_a_crash_loses_unsynced_writes_and_their_messages(between, is_kept):
    order = [{"stall": "n1"}, {"timer": "a", "node": "n1"}, *between, {"crash": "n1"}]
    assert (
        run_as_file(document(Witness, order=[*order, {"deliver": "Saved", "from": "n1", "to": "n2"}])).messages
        == is_kept
    )


def test_a_timer_that_was_cancelled_during_the_order_can_fire_in_the_final_phase():
    ran = run_as_file(document(Rearming, order=[], final={"wait": "1s"}))
    assert isinstance(ran.failure, TimeoutError)
