"""The calls that services make: whom they ask, how long and how often, and how many at once."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode, tell
from support.fabrics.served import Kinds, answers, ask, open_calls, reply, served

from splitbrain.actors import service_caller
from splitbrain.actors.flow import Busy
from splitbrain.actors.history import CallBegan, CallEnded
from splitbrain.actors.request import Redirect
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.settings import MS
from splitbrain.actors.workload import Retry


def test_a_call_follows_the_leader_and_the_next_one_goes_there():
    service, node = served(Kinds)
    ask(service, "relay", serial=1)
    (asked, command), *_ = open_calls(node)
    leader = 3 if asked != 3 else 4
    tell(service, asked, Redirect(command.process, command.serial, leader))
    reply(service, node)
    ask(service, "relay", serial=2)
    assert [to for to, _ in open_calls(node)][1:] == [leader, leader]


class Picky(Service):
    """Asks one server alone."""

    async def on_read(self, key: str) -> Any:
        return await self.call("db", "read", key, to=4)


def test_a_call_to_one_server_goes_to_no_other():
    service, node = served(Picky)
    ask(service, "read")
    ((_, command),) = open_calls(node)
    tell(service, 4, Redirect(command.process, command.serial, 3))
    node.fire(service, "pause")
    assert [to for to, _ in open_calls(node)] == [4, 4]


def test_a_call_is_given_up_in_time_and_its_process_is_never_used_again():
    service, node = served(Kinds, timeout_ns=50 * MS)
    ask(service, "relay", serial=1)
    node.fire(service, "deadline")
    assert (node.clock_ns, answers(node)) == (50 * MS, [("call-failed", None)])
    ask(service, "relay", serial=2)
    (_, one), (_, other) = open_calls(node)
    assert one.process != other.process


def test_a_call_asks_again_under_the_same_name():
    service, node = served(Kinds, retry=Retry(attempts=3, after_ns=100 * MS))
    ask(service, "relay")
    node.fire(service, "retry")
    node.fire(service, "retry")
    asked = open_calls(node)
    assert len(asked) == 3
    assert len({command for _, command in asked}) == 1
    assert asked[0][0] != asked[1][0] != asked[2][0], "not the server that was silent"


def test_a_refusal_of_one_of_several_copies_is_not_sure():
    """Services keep no sessions: the copy that went elsewhere may have been carried out."""
    service, node = served(Kinds, retry=Retry(attempts=2, after_ns=100 * MS))
    ask(service, "relay")
    node.fire(service, "retry")
    reply(service, node, error="refused: no")
    assert node.emitted(CallEnded)[0].outcome == "info"


@pytest.mark.parametrize("in_a_row", [service_caller.BLOCK_SIZE, 3])
def test_processes_of_all_nodes_and_incarnations_differ(monkeypatch, in_a_row):
    """Also of one that needs more than it may use in a row, for each call that has timed out takes a new one."""
    monkeypatch.setattr(service_caller, "BLOCK_SIZE", in_a_row)
    used: list[int] = []
    for node_id in range(3):
        for incarnation in range(3):
            node = FakeNode(node_id, servers=3, clients=7)
            node.services, node.incarnation = {"db": (3,)}, incarnation
            service = Kinds(node, ServiceSettings())
            for serial in range(5):
                ask(service, "relay", serial=serial)
            used += [command.process for _, command in open_calls(node)]
    assert len(set(used)) == len(used) == 45


# connections


def test_calls_wait_for_a_connection_and_that_time_is_told():
    service, node = served(Kinds, connections=2)
    for serial in range(1, 5):
        ask(service, "relay", serial=serial)
    assert len(open_calls(node)) == 2
    node.clock_ns = 5 * MS
    reply(service, node, place=0)
    reply(service, node, place=1)
    assert [one.waited_ns for one in node.emitted(CallBegan)] == [0, 0, 5 * MS, 5 * MS]
    assert [one.cause_serial for one in node.emitted(CallBegan)] == [1, 2, 3, 4]


class Hasty(Service):
    """Waits for 5 ms only, and tells its caller why it failed."""

    async def on_read(self, key: str) -> None:
        try:
            await self.call("db", "read", key, timeout_ns=5 * MS)
        except Busy as why:
            raise Busy(why.error) from None


def test_a_call_that_got_no_connection_in_time_did_nothing():
    """The connection goes to the next one that still waits."""
    service, node = served(Hasty, connections=1)
    for serial, at_ms in ((1, 0), (2, 0), (3, 4)):
        node.clock_ns = at_ms * MS
        ask(service, "read", serial=serial)
    node.fire(service, "deadline")
    assert answers(node) == [("call-failed", None), ("busy: no-connection", None)]
    assert [one.outcome for one in node.emitted(CallEnded)] == ["info", "fail"]
    assert [one.cause_serial for one in node.emitted(CallBegan)] == [1, 3, 2]
    assert len(open_calls(node)) == 2
