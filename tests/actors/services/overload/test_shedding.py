"""Half of a queue is kept for what is important."""

from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import tell
from support.fabrics.served import CLIENT, served

from splitbrain.actors.request import Command, TimedRequest
from splitbrain.actors.services.overload.service import ProtectedService
from splitbrain.actors.settings import SECOND


class Shop(ProtectedService):
    """Never comes to an end with anything."""

    async def on_pay(self, key):
        await self.promise()

    async def on_browse(self, key):
        await self.promise()


@given(st.lists(st.sampled_from(["pay", "browse"]), max_size=40))
def test_important_requests_find_room_as_long_as_they_alone_are_not_too_many(functions):
    service, node = served(Shop, workers=1, queue=10, important=("pay",))
    for process, function in enumerate(functions, start=1):
        tell(service, CLIENT, TimedRequest(Command(process, 1, function, "k", None), SECOND))
    refused = [functions[reply.process - 1] for _, reply in node.sent() if reply.error == "busy: overloaded"]
    if functions.count("pay") <= 5:
        assert "pay" not in refused
    assert len(refused) >= len(functions) - 11


@given(st.integers(1, 3), st.integers(1, 9))
def test_half_of_a_queue_of_any_size_is_kept(workers, queue):
    service, node = served(Shop, workers=workers, queue=queue, important=("pay",))
    functions = ["browse"] * 20 + ["pay"] * 20
    for process, function in enumerate(functions, start=1):
        tell(service, CLIENT, TimedRequest(Command(process, 1, function, "k", None), SECOND))
    refused = [functions[reply.process - 1] for _, reply in node.sent()]
    assert (20 - refused.count("browse"), 20 - refused.count("pay")) == (workers + queue // 2, (queue + 1) // 2)
