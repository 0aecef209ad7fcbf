"""Each request and each event has its effect once, and its answer is true: also across a restart."""

from typing import Any

import pytest
from support.fabrics.fake_node import FakeNode
from support.fabrics.served import answers, ask, open_calls, reply

from splitbrain.actors.events.distributed import EventTaken
from splitbrain.actors.node import Stored
from splitbrain.actors.services.distributed.inbox import Inbox
from splitbrain.actors.services.distributed.outbox import Outbox
from splitbrain.actors.services.distributed.saga import Saga
from splitbrain.actors.services.rows import RowsService
from splitbrain.experiments.run.trial import try_document

TRANSFER = (("east/a", -10), ("east/b", 10))


def started(kind: type[RowsService], before: FakeNode | None = None, **settings: Any) -> tuple[Any, FakeNode]:
    """A service on one server, which has on its disk what it wrote on the node `before`."""
    records = [] if before is None else [item for what in before.stored() for item in what[2]]
    node = FakeNode(0, servers=1, clients=9, disk=Stored(logs={"rows": records}))
    node.services = {"n": (0,), "east": (1,), "inbox": (2,)}
    service = kind(node, kind.settings_type(**settings))
    service.start()
    return service, node


def test_the_sagas_of_a_process_run_one_at_a_time_and_the_later_answer_is_kept() -> None:
    saga, node = started(Saga)
    for serial in (1, 2):
        ask(saga, "transfer", "", TRANSFER, serial=serial)
    for _ in range(4):
        reply(saga, node)
    assert [command.key for _, command in open_calls(node)] == ["7.1.0", "7.1.1", "7.2.0", "7.2.1"]
    saga, node = started(Saga, node)
    ask(saga, "transfer", "", TRANSFER, serial=2)
    assert (answers(node), open_calls(node)) == ([(None, None)], [])


@pytest.mark.parametrize("seed", [1, 2])
def test_a_saga_with_a_full_queue_loses_no_money_when_it_restarts_between_copies(seed: int) -> None:
    phases = [{"for": "1s", "rate": "300/s"}, {"for": "9s", "rate": "5/s"}]
    transfers = {"clients": 10, "customers": 10, "reads": "0%", "most": 5, "timeout": "200ms", "settle": "6s"}
    document = {
        "name": "busy",
        "cluster": {"latency": "lan", "inside_region": "20ms"},
        "services": {"bank": {"saga": {"workers": 2, "queue": 0}}, "east": {"accounts": {}}, "west": {"accounts": {}}},
        "workload": {"transfers": {**transfers, "phases": phases}},
        "duration": "10s",
        "chaos": [
            {"at": "0s", "duplicate": {"nodes": "all", "share": "100%"}, "for": "1s"},
            {"at": "0s", "loss": {"nodes": "east", "share": "40%"}, "for": "1s"},
            {"every": "50ms", "count": 18, "restart": {"nodes": "bank", "down": "1ms"}},
        ],
        "check": ["transfers-kept"],
        "expect": ["transfers-kept is valid"],
    }
    assert try_document(document, seed).reasons == {}


def test_an_order_that_is_stored_is_not_refused_because_its_event_was() -> None:
    outbox, node = started(Outbox, publish="after")
    ask(outbox, "add", "", 5)
    reply(outbox, node, error="busy: overloaded")
    assert answers(node) == [("call-failed", None)]


@pytest.mark.parametrize("value", [5, None])
@pytest.mark.parametrize("key", ["e1", "orders/e1", "a/b/3"])
@pytest.mark.parametrize("knows_copies", [True, False])
def test_an_inbox_knows_after_a_restart_exactly_what_it_has_taken(key: str, value: Any, knows_copies: bool) -> None:
    inbox, node = started(Inbox, knows_copies=knows_copies)
    ask(inbox, "take", key, value)
    inbox, node = started(Inbox, node, knows_copies=knows_copies)
    assert inbox.done == {key}
    ask(inbox, "take", key, value, serial=2)
    assert len(node.emitted(EventTaken)) == (0 if knows_copies else 1)
