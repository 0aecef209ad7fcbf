"""Changes of one stream by several servers, and by copies of a request, against a plain replay of all events."""

from types import SimpleNamespace

from hypothesis import example, given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.flow import Refused
from splitbrain.actors.services.events.event_store import EventStore, EventStoreSettings
from splitbrain.actors.services.events.states import States
from splitbrain.actors.services.events.streams import Streams


class Turn:
    """Awaiting it lets others go on."""

    def __await__(self):
        yield


class Server:
    """What `States` needs of a service: it works for one request, and calls the store."""

    def __init__(self, store, name):
        self.node, self.store = store.node, store
        self.request = SimpleNamespace(name=name, until_ns=10**9)

    async def call(self, _, function, stream, value):
        await Turn()
        self.node.clock_ns += 10
        answer = getattr(self.store, f"on_{function}")(stream, value)
        await Turn()
        return answer


def applied(state, kind, data):
    return data if kind == "set" else state + data


def decision(kind, number):
    """Set it to a number, unless it is that; or take something away, if there is enough."""

    def decide(state):
        if kind == "take" and state < number:
            raise Refused("too little")
        return [("add", -number)] if kind == "take" else [("set", number)] * (state != number)

    return decide


async def changed(states, decide):
    try:
        return (await states.change("s", decide))[:3]
    except Refused as why:
        return why.error


REQUESTS = st.lists(st.tuples(st.sampled_from(["set", "take"]), st.integers(1, 2)), min_size=1, max_size=3)


@example([("set", 1), ("set", 1)], [1] * 3 + [2] * 6 + [0] * 6, None)  # it came to nothing, by its other copy
@given(REQUESTS, st.lists(st.integers(0, 5), max_size=30), st.sampled_from([None, 1, 2]))
def test_copies_are_told_the_same_and_each_answer_is_what_the_events_come_to(requests, order, snapshot_every):
    store = EventStore(FakeNode(servers=1), EventStoreSettings())
    store.start()
    flows, told = {}, {}
    for place in range(2 * len(requests)):  # each request comes twice
        server = Server(store, f"{place // 2}.1")
        every = snapshot_every if place % 3 else None  # not all servers take snapshots
        states = States(Streams(server, "events"), applied, first=0, snapshot_every=every)
        flows[place] = changed(states, decision(*requests[place // 2]))
    while flows:
        place = order.pop(0) if order else min(flows)
        if place in flows:
            try:
                flows[place].send(None)
            except StopIteration as end:
                del flows[place]
                told[place] = end.value
    state, right = 0, {0: (0, 0, 0)}
    for version, at_ns, kind, data in zip(*[store.on_read("s", (0, None))[one] for one in (1, 2, 4, 5)], strict=True):
        state = applied(state, kind, data)
        right[version] = version, state, at_ns
    for place, answer in told.items():
        assert answer == told[place ^ 1]
        assert answer == "too little" or answer == right[answer[0]]
