"""The counter in front of the transactional store."""

from support.fabrics.fake_node import FakeNode, command, tell

from splitbrain.actors.node import Stored
from splitbrain.actors.request import Reply, Request
from splitbrain.actors.services.transactions.counter import Counter, CounterSettings

STORE, BUYER = 1, 2


def started(disk: Stored) -> tuple[FakeNode, Counter]:
    """A counter that has heard from the store that nothing was sold so far."""
    node = FakeNode(servers=2, clients=1, disk=disk)
    node.services = {"counter": (0,), "db": (STORE,)}
    counter = Counter(node, CounterSettings(durable=True))
    counter.start()
    ((_, asked),) = node.sent(Request)
    tell(counter, STORE, Reply(asked.command.process, asked.command.serial, None, (("range", ("", ""), ()),)))
    node.forget()
    return node, counter


def test_who_asks_again_after_a_crash_gets_the_item_that_was_sold_to_him():
    buys = [Request(command(process, 1, "buy", "p1", None)) for process in (1, 2)]
    node, counter = started(Stored())
    for buy in buys:
        tell(counter, BUYER, buy)
    logged = [item for _, _, items in node.stored() for item in items]
    node, counter = started(Stored(logs={"sales": logged}))
    tell(counter, BUYER, buys[0])
    tell(counter, BUYER, Request(command(3, 1, "buy", "p1", None)))
    assert [reply.value for _, reply in node.sent(Reply)] == [1, 3]
