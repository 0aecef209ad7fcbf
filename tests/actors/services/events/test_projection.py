"""Read models that replace one another, also before the last one was ready, with a crash at any moment."""

from types import SimpleNamespace

from hypothesis import example, given
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode

from splitbrain.actors.node import Stored
from splitbrain.actors.services.events.projection import Projection
from splitbrain.actors.services.events.streams import Event
from splitbrain.cluster.models.disk import apply_record

LOGS = ("first", "second", "third")


class Turn:
    """Awaiting it lets others go on."""

    def __await__(self):
        yield


class Disk(FakeNode):
    """A node on whose disk all is at once."""

    def append(self, log, items):
        apply_record(self.disk, (("append", log, items),))

    def cut(self, log, length):
        apply_record(self.disk, (("cut", log, length),))


class Screens:
    """A service whose code has a new read model with each version, and the store that it follows."""

    def __init__(self, disk, events, version):
        self.node, self.events, self.flows = Disk(disk=disk), events, []
        streams = SimpleNamespace(service=self, follow=self.next_events)
        self.model = None
        for log in LOGS[:version]:
            self.model = Projection(streams, disk, log, count, replaces=self.model)
        self.spawn(self.model.follow())

    def spawn(self, steps):
        steps.send(None)
        self.flows.append(steps)

    async def next_events(self, since):
        await Turn()
        while len(self.events) <= since:
            await Turn()
        return self.events[since : since + 2]


def count(row, event):
    return {"events": (row("events") or 0) + 1}


STEPS = st.lists(st.sampled_from(["event", "upgrade", "crash"]) | st.integers(0, 2), max_size=40)


@given(STEPS)
@example(["event", 0, 0, "upgrade", "upgrade"])  # the second one was never ready
@example(["event", 0, 0, "upgrade", 0, 0, "crash", "upgrade"])
def test_what_is_answered_never_goes_back_and_one_model_is_left(steps):
    disk, events, version = Stored(), [], 1
    screens, shown = Screens(disk, events, version), 0
    for step in [*steps, *[0, 1, 2] * (len(steps) + 3)]:
        if step == "event":
            events.append(Event("a", len(events) + 1, 0, "moved", 1))
        elif isinstance(step, str):
            version = min(len(LOGS), version + (step == "upgrade"))
            screens = Screens(disk, events, version)
        elif step < len(screens.flows):
            try:
                screens.flows[step].send(None)
            except StopIteration:
                del screens.flows[step]
        before, shown = shown, screens.model.row("events") or 0
        assert shown >= before
    for flow in screens.flows:
        flow.close()
    assert shown == len(events)
    assert [log for log in LOGS if disk.logs.get(log)] == ([LOGS[version - 1]] if events else [])
