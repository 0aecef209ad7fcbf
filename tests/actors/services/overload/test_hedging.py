"""Hedged calls: who is asked when, and whose answer counts."""

import pytest
from support.fabrics.fake_node import tell
from support.fabrics.served import CLIENT, answers, ask, open_calls, reply, served

from splitbrain.actors.flow import Failed
from splitbrain.actors.request import Command, TimedRequest
from splitbrain.actors.services.overload.hedging import LATEST, Hedging
from splitbrain.actors.services.overload.service import ProtectedService
from splitbrain.actors.settings import MS, SECOND


class Reader(ProtectedService):
    """Reads what another service has."""

    async def on_read(self, key):
        return await self.call("db", "read", key)

    async def on_write(self, key):
        return await self.call("db", "write", key)

    async def on_try(self, key):
        try:
            await self.call("db", "read", key)
        except Failed as why:
            return why.kind


def used_to(took_ms):
    """A service whose calls have taken so long until now, and its node."""
    service, node = served(Reader)
    hedging = Hedging("read", after=0.9)
    for one in took_ms:
        hedging.heard("db", well=True, took_ns=one * MS, now_ns=0)
    service.protect(hedging)
    return service, node


def test_a_slow_call_goes_to_a_second_server_and_the_first_answer_counts():
    service, node = used_to([*range(1, 101)])
    ask(service, "read")
    node.fire(service, "sleep")
    (first, _), (second, _) = open_calls(node)
    assert (node.clock_ns, first != second) == (91 * MS, True)
    reply(service, node, "late but good", place=-1)
    reply(service, node, "later", place=0)
    assert answers(node) == [(None, "late but good")]


def test_a_call_that_is_answered_in_time_is_made_once():
    service, node = used_to([10] * LATEST)
    ask(service, "read")
    reply(service, node, 7)
    node.fire(service, "sleep")
    assert (answers(node), len(open_calls(node))) == ([(None, 7)], 1)


def test_a_refusal_is_told_at_once():
    service, node = used_to([10] * LATEST)
    ask(service, "read")
    reply(service, node, error="refused: no")
    assert answers(node) == [("call-failed", None)]


def test_nobody_knows_at_first_what_is_slow():
    service, node = used_to([10])
    ask(service, "read")
    assert "sleep" not in node.timers


@pytest.mark.parametrize("hedged", [("read",), ("read", "write")])
def test_slow_calls_of_another_function_do_not_delay_the_second_request(hedged):
    service, node = served(Reader)
    service.protect(hedging := Hedging(*hedged))
    for process in range(LATEST):
        function, took_ns = ("read", 10 * MS) if process % 5 else ("write", 500 * MS)
        tell(service, CLIENT, TimedRequest(Command(process, 1, function, "k", None), SECOND))
        node.clock_ns += took_ns
        reply(service, node)
    assert hedging.hedge_ns("db", "read") == 10 * MS


def test_the_second_request_has_the_deadline_of_the_first():
    service, node = used_to([300] * LATEST)
    ask(service, "read")
    node.fire(service, "sleep")
    assert [request.left_ns for _, request in node.sent(TimedRequest)] == [SECOND, 700 * MS]


def test_a_refusal_of_one_request_does_not_say_that_the_other_did_nothing():
    service, node = used_to([10] * LATEST)
    ask(service, "try")
    node.fire(service, "sleep")
    reply(service, node, error="failed: unsure", place=0)
    reply(service, node, error="busy: overloaded", place=-1)
    assert answers(node) == [(None, "failed")]
