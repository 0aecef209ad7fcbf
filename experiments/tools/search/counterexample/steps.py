"""A run as steps with their causes, contents and effects. `step_capture.py` makes them; nothing here is in words."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from statistics import median_low
from typing import Any, Literal, NamedTuple

import msgspec

from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.cluster.guard.user_line import UserLine
from splitbrain.cluster.models.disk import Record
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.tools.search.counterexample.assertion import Assertion
from splitbrain.experiments.tools.search.counterexample.state_changes import Change

LATE_NS = 5_000_000  # beyond twice a link's usual delay


class Sent(msgspec.Struct, eq=False):
    """A message to one receiver. Times are ns since the start of the run."""

    message: Message
    sender: NodeId
    receiver: NodeId
    step: int | None = None  # that sent it; None: the controller did, or the network corrupted it
    left_ns: int | None = None  # None: it waited for a sync that never ended
    sync: int | None = None  # the step of the sync that let it leave; only the debugger notes it
    is_dropped: bool = False  # by the network
    deliveries: list[int] = []  # the steps that handled it: none, one, or more if it was duplicated
    line: UserLine | None = None  # that sent it, if it is one of its step's `early`


class Step(msgspec.Struct, eq=False):
    """One run of a handler, or a start, a crash or the end of a sync."""

    index: int  # in `Execution.steps`
    time_ns: int  # since the start of the run
    node: NodeId
    kind: Literal[
        "message", "timer", "start", "crash", "sync", "fault"
    ]  # only the debugger adds faults, without a node
    previous: int | None  # the same node's step before this one
    is_after_order: bool = False  # the run had an `order`, which has ended
    trigger: int | None = None  # the step that sent the message or set the timer
    received: Sent | None = None
    arrived_ns: int = 0  # of the message; before `time_ns` if it waited for a pause or for the CPU
    timer: str = ""
    clock_ns: int = 0  # the node's monotonic clock
    sent: list[Sent] = []
    writes: list[tuple[Any, ...]] = []  # instructions, as in a disk's `Record`
    found: list[tuple[Any, ...]] = []  # of a start: the facts and logs on the disk, in the same form
    lost: list[Record] = []  # of a crash: the writes that had not been synced
    events: list[Event] = []  # those that it emitted, and a broken invariant
    changes: list[Change] = []  # of a server's attributes
    state: dict[str, Any] = {}  # a copy of those attributes after a start, a message or a timer
    forgotten: list[Change] = []  # of a restart: how they differ from those before the crash
    early: list[Sent] = []  # what a user's class has passed to `send` before the step's first write
    write_line: UserLine | None = None  # of that write, if there are such messages

    @property
    def causes(self) -> list[int]:
        """The indexes of the steps that directly happen before this one."""
        return [index for index in (self.previous, self.trigger) if index is not None]


class Execution(msgspec.Struct, frozen=True):
    """All steps of a simulated run, in order."""

    steps: list[Step]
    recording: Recording
    hints: list[Mapping[str, Any]]  # for each node, the declared types of its attributes
    failure: str = ""  # the exception that a node's code raised in the last step, in words
    has_order: bool = False
    assertion: Assertion | None = None  # behind the violation that `execution_of` was given
    any_timer: bool = False  # whether its safety does not depend on time

    def past_of(self, indexes: Iterable[int]) -> set[int]:
        """These steps, and all that happen before one of them (Lamport, 1978)."""
        past, pending = set(), list(indexes)
        while pending:
            if (index := pending.pop()) not in past:
                past.add(index)
                pending += self.steps[index].causes
        return past

    def crashed_between(self, first: int, last: int) -> set[NodeId]:
        """The nodes that crash between two steps."""
        return {step.node for step in self.steps[first:last] if step.kind == "crash"}

    def undone_by(self, crash: Step) -> Iterator[Step]:
        """The steps whose writes a crash has lost, the last one first."""
        step, left = crash, sum(map(len, crash.lost))
        while left > 0 and step.previous is not None:
            step = self.steps[step.previous]
            if step.writes:
                left -= len(step.writes)
                yield step

    def late_deliveries(self) -> set[int]:
        """The steps whose message took unusually long for its link, or comes from before its sender's crash.

        Within an order a delivery takes no time, so a message is late if time has passed, if a later one has overtaken
        it, or if its receiver has crashed meanwhile.
        """
        by_link: dict[frozenset[NodeId], list[tuple[int, int]]] = defaultdict(list)
        crashes: dict[NodeId, int] = {}
        newest: dict[tuple[NodeId, NodeId], int] = {}  # link -> the last step whose message has arrived on it
        late = set()
        for step in self.steps:
            if step.kind == "crash":
                crashes[step.node] = step.index
            elif step.received is not None and step.trigger is not None:
                delay_ns = step.time_ns - self.steps[step.trigger].time_ns
                link = step.received.sender, step.node
                newest[link] = max(newest.get(link, -1), step.trigger)
                if crashes.get(step.received.sender, -1) > step.trigger:
                    late.add(step.index)
                if not self.has_order or step.is_after_order:
                    by_link[frozenset(link)].append((step.index, delay_ns))
                elif delay_ns > LATE_NS or max(newest[link], crashes.get(step.node, -1)) > step.trigger:
                    late.add(step.index)
        for delays in by_link.values():
            most_ns = 2 * median_low(delay_ns for _, delay_ns in delays) + LATE_NS
            late.update(index for index, delay_ns in delays if delay_ns > most_ns)
        return late


class StoryLine(NamedTuple):
    """A fault, a step, or equal steps of several nodes."""

    time_ns: int
    text: str
    is_marked: bool = False
