"""A simulated run in memory, with what its nodes and its loop really did: the truth for metrics.

The truth is taken from the state of clients, services and the loop, never from the events that they emit.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from splitbrain.actors.caller import Caller, Slot
from splitbrain.actors.client import Client
from splitbrain.actors.service_caller import Call
from splitbrain.actors.service_engine import ServiceEngine
from splitbrain.cluster.engine.due import DELIVER
from splitbrain.cluster.engine.message_recorder import MessageRecorder
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.simulation import Simulator
from splitbrain.experiments.define.plan.actors import topology_of, with_plan
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.spec.document import tree_of
from splitbrain.experiments.define.spec.load import spec_of
from splitbrain.experiments.measure.recording import Recording, record
from splitbrain.experiments.run import runner


@dataclass
class Request:
    """An operation of a client, or a call of a service."""

    by_client: bool
    caller: str  # the workload, or the calling service
    region: str
    service: str
    function: str | None  # None: it was never sent
    intended_ns: int
    sent_ns: int | None = None
    ended_ns: int | None = None
    error: str | None = None
    again_ns: list[int] = field(default_factory=list)  # when it was sent once more


class Work(NamedTuple):
    """A request at a worker."""

    service: str
    came_ns: int
    began_ns: int
    ended_ns: int


class WatchedLoop(SimLoop):
    """The readable loop, which notes what passes through it."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.requests: list[Request] = []
        self.works: list[Work] = []
        self.letters: list[tuple[int, int, Any]] = []  # sender, receiver, message
        self.handled = self.lost_in_mailboxes = 0
        self.busy: dict[int, list[tuple[int, int]]] = defaultdict(list)  # node -> when a core began and ended
        self.depths: list[tuple[int, int, int]] = []  # time, node, messages and timers at its CPU

    def transmit(self, source: int, target: int, message: Any) -> None:
        self.letters.append((source, target, message))
        super().transmit(source, target, message)

    def crash(self, node_id: int) -> None:
        node = self.nodes[node_id]
        self.lost_in_mailboxes += sum(kind == DELIVER for kind, _, _ in node.mailbox) + len(node.at_work)
        super().crash(node_id)

    def _dispatch(self, node: Any, kind: int, sender: int, what: Any) -> bool:
        self.handled += kind == DELIVER
        return super()._dispatch(node, kind, sender, what)

    def _queue(self, node: Any, kind: int, sender: int, what: Any) -> None:
        self.depths.append((self.now_ns, node.id, len(node.mailbox) + len(node.at_work) + 1))
        super()._queue(node, kind, sender, what)

    def _begun(self, node: Any, what: Any) -> Any:
        due = super()._begun(node, what)
        self.busy[node.id].append((self.now_ns, due[0]))
        return due


def watched_run(document: dict[str, Any]) -> tuple[Recording, WatchedLoop]:
    """Run the first plan of an experiment, with messages recorded."""
    plan = unfold(spec_of(tree_of({"name": "truth"} | document, "file"), Path("file"), {}), fabric="sim")[0]
    director, journal = runner.controller_of(plan), Journal(None, host="sim", origin_ns=0)
    loop = WatchedLoop(runner.setup_of(plan, name="truth"), journal, director)
    loop.recorder = MessageRecorder(journal)
    with pytest.MonkeyPatch.context() as patch:
        _Watcher(loop).install(patch)
        Simulator(loop, director).run()
    journal.flush()
    return with_plan(record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, journal.entries), plan), loop


class _Watcher:
    """Looks at clients and services just before they act."""

    def __init__(self, loop: WatchedLoop) -> None:
        self.loop, self.topology = loop, loop.setup.topology
        self.intended_ns = 0
        self.open: dict[tuple[int, int], Request] = {}

    def install(self, patch: pytest.MonkeyPatch) -> None:
        for kind, name, look in (
            (Client, "begin", self.begin),
            (Client, "abandon", self.abandon),
            (Caller, "launch", self.launch),
            (Caller, "end", self.end),
            (Client, "asked_again", self.again),
            (ServiceEngine, "asked_again", self.again),
            (ServiceEngine, "answer", self.answer),
        ):
            patch.setattr(kind, name, _after(look, getattr(kind, name)))

    def begin(self, _: Client, __: int, intended_ns: int) -> None:
        self.intended_ns = intended_ns

    def abandon(self, client: Client, before_ns: int) -> None:
        self.loop.requests += [self.of_client(client, None, at_ns) for at_ns in client.backlog if at_ns < before_ns]

    def of_client(self, client: Client, function: str | None, intended_ns: int) -> Request:
        region, service = self.topology.regions[client.node.id], self.topology.service_of(client.node.id)
        return Request(True, client.settings.name, region, service, function, intended_ns)

    def launch(self, caller: Caller, slot: Slot, *_: Any) -> None:
        node, function = caller.node.id, slot.open.function
        if isinstance(slot, Call):
            place = self.topology.service_of(node), self.topology.regions[node]
            one = Request(False, *place, slot.service, function, self.loop.now_ns)
        else:
            one = self.of_client(caller, function, self.intended_ns)
        one.sent_ns = self.loop.now_ns
        self.open[slot.process, slot.serial] = one
        self.loop.requests.append(one)

    def again(self, _: Caller, slot: Slot) -> None:
        self.open[slot.process, slot.serial].again_ns.append(self.loop.now_ns)

    def end(self, _: Caller, slot: Slot, error: str | None, __: Any) -> None:
        one = self.open.pop((slot.process, slot.serial))
        one.ended_ns, one.error = self.loop.now_ns, error

    def answer(self, engine: ServiceEngine, asked: Any, *_: Any) -> None:
        if asked.began_ns >= 0:
            now_ns, service = self.loop.now_ns, self.topology.service_of(engine.node.id)
            behind_ns = now_ns - engine.node.monotonic_ns()
            self.loop.works.append(Work(service, asked.came_ns + behind_ns, asked.began_ns + behind_ns, now_ns))


def _after(look: Callable[..., None], method: Callable[..., Any]) -> Callable[..., Any]:
    def watched(*args: Any, **more: Any) -> Any:
        look(*args)
        return method(*args, **more)

    return watched
