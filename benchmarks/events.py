"""`splitbrain bench events`: appends ten million events to a stream, loads them, and builds a read model of them.

One simulation holds an event store and the service that does this work, so the disk is the simulator's model. The
memory per event counts both services and the disk. For another number of events:

    python -m splitbrain.benchmarks.events 100000
"""

import sys
import time
from collections.abc import Callable, Mapping

from splitbrain.actors.message import Value
from splitbrain.actors.service import Service, ServiceSettings
from splitbrain.actors.services.events.event_store import EventStore, EventStoreSettings
from splitbrain.actors.services.events.projection import Projection, Row, Rows
from splitbrain.actors.services.events.states import State, States
from splitbrain.actors.services.events.streams import Event, Streams
from splitbrain.actors.settings import MS
from splitbrain.benchmarks import load
from splitbrain.benchmarks.sim_scale import resident_bytes, started
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.topology import Topology

EVENTS = 10_000_000
BATCH = 1_000  # events that are appended at once, and read at once
STREAM = "counter"
STEP_NS = 10 * MS  # simulated time between two checks of the progress


class Reader(Service):
    """Appends events, loads the last state and the state halfway, then builds a read model of all events."""

    events_to_append = EVENTS
    logs = {"sums": Rows}

    def start(self) -> None:
        self.done = set[str]()
        streams = Streams(self, "events")
        self.states = States(streams, lambda total, _, data: total + data, first=0)
        self.sums = Projection(streams, self.node.load(), "sums", add)
        self.spawn(self.work())

    async def work(self) -> None:
        """Run the three parts in order: append, load, rebuild."""
        half = State(0, 0, 0)
        for version in range(0, self.events_to_append, BATCH):
            state = await self.append(version)
            half = state if 2 * state.version <= self.events_to_append else half
        await self.finish("append")
        assert (await self.states.load(STREAM))[:3] == state[:3]
        assert (await self.states.load(STREAM, half.at_ns))[:3] == half[:3]
        await self.finish("load")
        self.spawn(self.sums.follow())
        while self.sums.position < self.events_to_append:
            await self.sleep(MS)
        assert self.sums.row(STREAM) == state.value
        await self.finish("rebuild")

    async def finish(self, part: str) -> None:
        """Mark a part as done, and wait until the benchmark has noticed."""
        self.done.add(part)
        await self.sleep(2 * STEP_NS)

    async def append(self, version: int) -> State:
        """Append the next events, each with its number; returns the state after them."""
        end = version + BATCH
        events = [("added", number) for number in range(version + 1, end + 1)]
        total = end * (end + 1) // 2
        outcome = await self.states.streams.append(STREAM, events, expected=version, snapshot=(total,))
        return State(outcome.version, total, outcome.at_ns)


def add(row: Row, event: Event) -> Mapping[str, Value]:
    """The sum of a stream's events."""
    return {event.stream: (row(event.stream) or 0) + event.data}


def figures(progress: Callable[[str], None], events: int = EVENTS, *, small: bool = False) -> dict[str, float]:
    """CPU seconds of each part, and the memory per event."""
    Reader.events_to_append = events = 10 * BATCH if small else events
    actors = ActorSpec(EventStore, EventStoreSettings(page=BATCH)), ActorSpec(Reader, ServiceSettings())
    topology = Topology(("lan",) * 2, 2, services={"events": (0,), "reader": (1,)})
    journal, before = Journal(None, host="bench", origin_ns=0), resident_bytes()
    loop = started(load.setup("events", actors, servers=2, topology=topology), journal, load.NoFaults())
    reader, results = loop.nodes[1].actor, dict[str, float]()
    assert isinstance(reader, Reader)
    for part in ("append", "load", "rebuild"):
        began_s = time.process_time()
        while part not in reader.done:
            loop.run_until(loop.now_ns + STEP_NS, lambda _: None)
            journal.flush()
            journal.entries.clear()  # the history is not needed
        results[f"{part}_cpu_s"] = time.process_time() - began_s
        progress(f"{part:<8} {results[f'{part}_cpu_s']:8.2f} s of CPU time")
        if part == "append":
            results["bytes_an_event"] = (resident_bytes() - before) / events
    return results


if __name__ == "__main__":
    for name, value in figures(print, int(sys.argv[1]) if len(sys.argv) > 1 else EVENTS).items():
        print(f"{name} {value:.4g}")
