"""The client of transactions: of several servers, only one has the transaction that it began."""

import pytest
from support.fabrics.fake_node import FakeNode, tell

from splitbrain.actors.client import ClientSettings, Redirect, Reply, Request
from splitbrain.actors.services.transactions.client import TransactionClient
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Retry
from splitbrain.experiments.measure.workloads.transactions import ListAppend


@pytest.mark.parametrize("refuses", [False, True])
def test_a_transaction_goes_on_where_it_was_begun_though_another_server_was_asked_since(refuses: bool) -> None:
    load = ListAppend(clients=1, timeout_ns=SECOND, retry=Retry(attempts=2, after_ns=10 * MS))
    node = FakeNode(3, servers=3, clients=1)
    settings = ClientSettings(
        name="txn", workload=load, processes=(0,), first_fresh=1, pool=0, pools=1, stop_after_ns=SECOND
    )
    client = TransactionClient(node, settings)
    client.start()
    node.clock_ns = 10 * MS
    node.fire(client, "retry")
    (first, asked), (other, _) = node.sent(Request)
    assert first != other
    if refuses:
        tell(client, other, Redirect(0, asked.command.serial, None))
    node.forget()
    tell(client, first, Reply(0, asked.command.serial, None, 7))
    node.clock_ns = 2 * SECOND
    node.fire(client, "deadline")
    assert [(to, one.command.function) for to, one in node.sent(Request)] == [(first, "step"), (first, "abort")]


@pytest.mark.parametrize("function", ["step", "commit"])
@pytest.mark.parametrize("error", ["busy: overloaded", "copy-refused"])
def test_a_transaction_is_aborted_when_the_store_has_no_room_for_a_request(function: str, error: str) -> None:
    node = FakeNode(1, servers=1, clients=1)
    settings = ClientSettings(
        name="txn", workload=ListAppend(clients=1), processes=(0,), first_fresh=1, pool=0, pools=1, stop_after_ns=SECOND
    )
    client = TransactionClient(node, settings)
    client.start()
    while (command := node.sent(Request)[-1][1].command).function != function:
        tell(client, 0, Reply(0, command.serial, None, 7 if command.function == "begin" else None))
    node.forget()
    tell(client, 0, Reply(0, command.serial, error, None))
    sent = [(to, one.command.function, one.command.key) for to, one in node.sent(Request)]
    assert sent == [(0, "abort", "7"), (0, "begin", "")]
