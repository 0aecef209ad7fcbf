"""A read up to a time always gets the same answer, whatever the store's clock does."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.flow import Refused
from splitbrain.actors.node import Stored
from splitbrain.actors.request_formats import Append
from splitbrain.actors.services.events.event_store import MOST_AHEAD_NS, EventStore, EventStoreSettings
from splitbrain.actors.settings import MS, SECOND

STEPS = st.lists(st.tuples(st.sampled_from(["append", "read", "clock", "restart"]), st.integers(-400, 400)))


def started(node):
    store = EventStore(node, EventStoreSettings())
    store.start()
    return store


@given(STEPS)
def test_later_appends_do_not_change_the_answer(steps):
    node, answers = FakeNode(servers=1), {}
    node.clock_ns = 100 * SECOND
    store = started(node)
    for serial, (step, ms) in enumerate(steps, start=1):
        if step == "append":
            store.on_append("s", tuple(Append(None, f"1.{serial}", 1, ("added",), (ms,))))
        elif step == "read":
            until_ns = node.clock_ns + ms * MS
            answers.setdefault(until_ns, store.on_read("s", (0, until_ns)))
        elif step == "clock":
            node.clock_ns += ms * MS
        else:
            node.disk = Stored(
                logs={"events": [one for asked in node.asked if asked[0] == "append" for one in asked[2]]}
            )
            store = started(node)
    store.on_append("s", tuple(Append(None, "2.1", 1, ("added",), (0,))))
    assert {until_ns: store.on_read("s", (0, until_ns)) for until_ns in answers} == answers


def test_a_time_that_is_far_ahead_is_refused():
    store = started(FakeNode(servers=1))
    with pytest.raises(Refused, match="time-not-reached"):
        store.on_load("s", (1, store.node.clock_ns + MOST_AHEAD_NS + 1))
