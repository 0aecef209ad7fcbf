"""A queue, request by request, and under crashes with those who take from it."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode
from support.stores.driven import DrivenStore

from splitbrain.actors.node import Stored
from splitbrain.actors.services.queue import Queue, QueueSettings
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.zoo.queue import ForgetsClients, ForgetsIds
from splitbrain.experiments.run.trial import try_document


class DrivenQueue(DrivenStore):
    """A queue alone."""

    def __init__(self, kind: type[Queue] = Queue, **given: Any) -> None:
        self.kind = kind
        self.settings = QueueSettings(**{"visibility_ns": SECOND, "wait_ns": 0} | given)
        self.answers, self.serials = {}, {}
        self.boot(0, Stored())

    def boot(self, incarnation: int, disk: Stored) -> None:
        self.node = FakeNode(servers=1, clients=1, disk=disk)
        self.node.incarnation, self.disk = incarnation, disk
        self.store = self.kind(self.node, self.settings)
        self.store.start()

    def receive(self, process: int = 2, most: int = 10) -> list[tuple[str, Any]]:
        """(receipt, value) of each message."""
        return [(receipt, value) for _, receipt, _, value in self.told(process, "receive", "", most)]


def test_a_message_is_hidden_until_it_is_deleted_or_its_time_is_up() -> None:
    queue = DrivenQueue()
    queue.told(1, "send", "", "a")
    ((first, _),) = queue.receive()
    assert queue.receive() == []
    queue.wait(SECOND)
    ((second, value),) = queue.receive()
    assert value == "a"
    assert queue.told(2, "delete", first) == "refused: old-receipt"
    assert queue.told(2, "delete", second) is None
    queue.wait(SECOND)
    assert queue.receive() == []


def test_who_waits_gets_a_message_when_it_comes() -> None:
    queue = DrivenQueue(wait_ns=500 * MS)
    name = queue.ask(2, "receive", "", 10)
    assert name not in queue.answers
    queue.told(1, "send", "", "a")
    assert [value for *_, value in queue.answers[name][1]] == ["a"]


def test_a_message_that_nobody_can_do_is_a_dead_letter() -> None:
    queue = DrivenQueue(most_receives=2)
    queue.told(1, "send", "k", "poison")
    for _ in range(2):
        assert len(queue.receive()) == 1
        queue.wait(SECOND)
    assert queue.receive() == []
    queue.restart()
    assert queue.told(2, "dead") == (("k", "poison"),)


def test_a_dead_letter_holds_up_no_other_message_of_its_key() -> None:
    queue = DrivenQueue(most_receives=1, ordered=True)
    queue.told(1, "send", "k", "poison")
    queue.told(1, "send", "k", "next")
    assert [value for _, value in queue.receive()] == ["poison"]
    queue.wait(SECOND)
    assert [value for _, value in queue.receive()] == ["next"]


def test_copies_of_a_request_and_of_an_id_are_one_message() -> None:
    queue = DrivenQueue(same_for_ns=10 * SECOND)
    queue.send((1, 1), "send", "", "a")
    queue.restart()
    queue.send((1, 1), "send", "", "a")
    assert queue.told(3, "send_once", "", ("id", "b")) == queue.told(4, "send_once", "", ("id", "b"))
    assert [value for _, value in queue.receive()] == ["a", "b"]
    queue.wait(10 * SECOND)
    queue.told(3, "send_once", "", ("id", "c"))
    assert "c" in [value for _, value in queue.receive()]


@pytest.mark.parametrize(("kind", "messages"), [(Queue, 1), (ForgetsIds, 2)])
def test_an_id_is_known_for_its_time_and_forgotten_then(kind: type[Queue], messages: int) -> None:
    queue = DrivenQueue(kind, same_for_ns=10 * SECOND)
    queue.told(1, "send_once", "", ("id", "a"))
    queue.wait(9 * SECOND)
    queue.told(1, "send", "", "another")
    queue.told(1, "send_once", "", ("id", "a"))
    assert [value for _, value in queue.receive()].count("a") == messages
    queue.wait(20 * SECOND)
    queue.told(1, "send", "", "another")
    queue.restart()
    assert queue.store.under("known/") == []


@pytest.mark.parametrize(("kind", "messages"), [(Queue, 1), (ForgetsClients, 2)])
def test_a_client_is_known_for_its_time_and_forgotten_then(kind: type[Queue], messages: int) -> None:
    """Each process that got no answer is replaced by another one: there may be millions."""
    queue = DrivenQueue(kind, client_expiry_ns=10 * SECOND)
    queue.send((1, 1), "send", "", "a")
    for number in range(50):
        queue.wait(SECOND // 10)
        queue.told(100 + number, "send", "", "another")
    queue.send((1, 1), "send", "", "a")
    assert [value for _, value in queue.receive(most=99)].count("a") == messages
    for _ in range(3):
        queue.wait(10 * SECOND)
        queue.told(2, "send", "", "another")
    assert len(queue.store.asked) == len(queue.store.under("answer/")) == 1


@settings(max_examples=60)
@given(st.lists(st.sampled_from(["send a", "send b", "receive", "delete", "wait", "restart"]), max_size=40))
def test_messages_of_a_key_come_in_order_and_none_is_lost(steps: list[str]) -> None:
    queue, sent, open_receipts, done = DrivenQueue(ordered=True, most_receives=1_000), [], [], []

    def receive() -> None:
        for receipt, value in queue.receive(most=2):
            earlier = [one for one in sent if one[0] == value[0] and one[1] < value[1]]
            assert set(earlier) <= set(done), "its key has an earlier one"
            open_receipts.append((receipt, value))

    def delete() -> None:
        receipt, value = open_receipts.pop()
        if queue.told(2, "delete", receipt) is None:
            done.append(value)

    for step in steps:
        if step.startswith("send"):
            sent.append((step[-1], len(sent)))
            queue.told(1, "send", step[-1], sent[-1])
        elif step == "receive":
            receive()
        elif step == "delete" and open_receipts:
            delete()
        elif step == "wait":
            queue.wait(SECOND)
        elif step == "restart":
            queue.restart()
    for _ in range(2 * len(sent)):
        queue.wait(SECOND)
        receive()
        while open_receipts:
            delete()
    assert set(done) == set(sent)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(3))
def test_each_message_has_one_effect_though_all_servers_crash(seed: int) -> None:
    restarts = [{"restart": {"nodes": f"random of {name}", "down": "100ms"}} for name in ("queue", "handler", "inbox")]
    trial = try_document(
        {
            "name": "queue",
            "services": {
                "queue": {"nodes": 3, "queue": {"visibility": "300ms", "wait": "200ms"}},
                "handler": {"nodes": 2, "handler": {"timeout": "300ms"}},
                "inbox": {"inbox": {}},
            },
            "workload": {
                "messages": {
                    "clients": 10,
                    "phases": [{"for": "5s", "rate": "50/s"}, {"for": "3s", "rate": "5/s"}],
                    "settle": "3s",
                }
            },
            "duration": "8s",
            "chaos": [
                {"at": "0s", "duplicate": {"nodes": "all", "share": "20%"}, "for": "4s"},
                {
                    "at": "500ms",
                    "repeat": 3,
                    "sequence": [step for one in restarts for step in (one, {"wait": "300ms"})],
                },
            ],
            "check": ["delivered"],
        },
        seed,
    )
    assert trial.violated == frozenset(), trial.reasons
    assert trial.operations > 200


@pytest.mark.parametrize("timeout_ns", [100 * MS, 2 * SECOND, 10 * SECOND])
def test_a_receive_ends_before_its_caller_gives_up(timeout_ns: int) -> None:
    queue = DrivenQueue(wait_ns=20 * SECOND)
    name = queue.ask(2, "receive", "", 10, left_ns=timeout_ns)
    queue.wait(timeout_ns * 9 // 10)
    queue.told(1, "send", "", "a")
    assert queue.answers[name] == (None, ())
    assert queue.receive() == [("1.1", "a")]


def test_a_receive_that_waits_holds_no_worker() -> None:
    queue = DrivenQueue(wait_ns=SECOND, workers=1)
    name = queue.ask(2, "receive", "", 10)
    queue.told(1, "send", "", "a")
    assert [value for *_, value in queue.answers[name][1]] == ["a"]
