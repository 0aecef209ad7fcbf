"""Counts all steps of a run, and records a window of them with states, lines of code and standard error.

Steps are numbered from 1 in the whole run. A step's `index` counts from the window's start, and may be negative.
"""

from array import array
from collections.abc import Callable
from copy import copy
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.actors.client import Client
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.programs.process import ProcessActor
from splitbrain.actors.real.container import ContainerActor
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NOBODY, FaultHealed, FaultInjected, InvariantBroken
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.experiments.tools.debug.debugger.code_trace import CodeTrace
from splitbrain.experiments.tools.debug.debugger.faults import FaultLog
from splitbrain.experiments.tools.search.counterexample.state_changes import Attributes, StateWatch
from splitbrain.experiments.tools.search.counterexample.step_capture import StepCapture
from splitbrain.experiments.tools.search.counterexample.steps import Sent, Step
from splitbrain.experiments.tools.search.orders.probes import is_users

MOST_STEPS = 120_000  # of a window
MOST_COPIED = 20_000_000  # items in the states of a window: about 700 MB
MOST_VISITED = 6_000_000  # values that are compared for them: about 15 s
MOST_STDERR_BYTES = 8_000  # of a step

_is_users = cache(is_users)


class Position(NamedTuple):
    """How far a run must go to include a step."""

    timed_steps: int  # calls of `Simulator.step`
    order_steps: int | None  # steps of its order; None before that has begun


class RecordedStep(Step, eq=False):
    """A step with what only the debugger needs. `state` and `timers` are its node's after it."""

    position: Position = Position(0, None)
    timers: tuple[tuple[str, int], ...] = ()  # with their deadlines in ns
    lines: tuple[int, ...] = ()  # see `CodeTrace`
    raising_line: int = 0
    stderr: bytes = b""
    sentence: str = ""  # of a fault


class WindowCapture(StepCapture):
    """Records from step `first` on, until the window is full, but at least to step `needed`."""

    def __init__(self, setup: Setup, position: Callable[[], Position], *, first: int, needed: int) -> None:
        topology = setup.topology
        super().__init__(topology.servers, lambda: False)
        self.first, self._needed = first, needed
        self.window: list[RecordedStep] = []
        self.before: dict[NodeId, RecordedStep] = {}  # each node's last step before the window
        self.is_full = False
        self.times_ns = array("q")  # of all steps
        self.fault_steps: list[int] = []  # the numbers of all faults, crashes and restarts
        self.broken_at: dict[str, int] = {}  # invariant -> the number of the first step that broke it
        self.faults = FaultLog(topology)
        # A user's class that extends a mutant is a mystery, whose solution must not be shown.
        self.code = CodeTrace(shows_mutants=not any(is_users(spec.kind) for spec in setup.actors))
        self._position = position
        self._ids = {topology.name(server): server for server in topology.servers}
        self._latest: dict[NodeId, RecordedStep] = {}
        self._open: RecordedStep | None = None  # the recorded step whose handler is running
        self._copied = self._visited = 0

    @property
    def count(self) -> int:
        """The number of the last step so far."""
        return len(self.times_ns)

    def step_at(self, index: int | None) -> RecordedStep | None:
        """The step with this index, if it is in the window."""
        return self.window[index] if index is not None and 0 <= index < len(self.window) else None

    def setter_of(self, node: NodeId, timer: str) -> RecordedStep | None:
        """The step that has set a running timer, if it is in the window."""
        return self.step_at(self._setters.get((node, timer)))

    def add_fault(self, sentence: str, now_ns: int) -> None:
        """Add a step without a node, unless its sentence is empty."""
        if sentence:
            self._add(NOBODY, "fault", now_ns).sentence = sentence

    def add_stderr(self, log: Path, data: bytes) -> None:
        """Add a program's output to its node's last step. That of a server's boot and of its probe belongs to none."""
        if log.stem not in self._ids or (step := self._latest.get(self._ids[log.stem])) is None:
            return
        step.stderr += data
        if len(step.stderr) > MOST_STDERR_BYTES:
            step.stderr = b"[...]" + step.stderr[-MOST_STDERR_BYTES:]

    # the hooks of `StepCapture`

    def _add(self, node: NodeId, kind: Any, now_ns: int) -> RecordedStep:
        self.times_ns.append(now_ns)
        previous = self._latest.get(node)
        step = RecordedStep(self.count - self.first, now_ns, node, kind, previous.index if previous else None)
        if kind in ("fault", "crash") or (kind == "start" and previous):
            self.fault_steps.append(self.count)
        if step.index == 0:
            self._begin_window()
        if step.index >= 0 and not self.is_full:
            self._keep(step, previous)
        if kind != "fault":
            self._latest[node] = step
        return step

    def _begin_window(self) -> None:
        self.before = dict(self._latest)
        for step in self.before.values():
            if step.kind != "crash":
                self._copy_state(step)

    def _keep(self, step: RecordedStep, previous: RecordedStep | None) -> None:
        step.position = self._position()
        if step.kind == "sync" and previous is not None:
            step.state, step.timers = previous.state, previous.timers
        self.window.append(step)
        is_large = len(self.window) >= MOST_STEPS or self._copied > MOST_COPIED or self._visited > MOST_VISITED
        self.is_full = is_large and self.count >= self._needed

    def _add_handler(self, node: NodeId, kind: str, now_ns: int) -> Step:
        step = self._handling[node] = self._add(node, kind, now_ns)
        self._open = self.step_at(step.index)
        if self._open is not None:
            self.code.begin()
        return step

    def attach(self, loop: SimLoop) -> None:
        super().attach(loop)
        loop.programs.logs, loop.programs.append_log = Path(), self.add_stderr

    def started(self, node: NodeId, now_ns: int) -> None:
        self.end_step()

    def ended(self, node: NodeId, now_ns: int) -> None:
        self.end_step()

    def end_step(self, *, has_raised: bool = False) -> None:
        """Complete the step whose handler has just run."""
        step, self._open = self._open, None
        if step is not None:
            has_failed = has_raised or InvariantBroken in map(type, step.events)
            step.lines, step.raising_line = self.code.end(has_failed=has_failed)
            self._copy_state(step)

    def _copy_state(self, step: RecordedStep) -> None:
        node = self._nodes[step.node]
        actor = getattr(node, "actor", None)  # a constructor may have raised
        step.timers = tuple(node.timer_deadlines.items())
        if isinstance(actor, Client):
            step.state = Attributes(open=[slot.open for slot in actor.slots if slot.open is not None])
            self._copied += len(step.state["open"]) // 4
        elif actor is not None and not isinstance(actor, ProcessActor | ContainerActor):
            watch = self._watches.get(node.id) or self._watches.setdefault(node.id, StateWatch(actor, _is_users))
            step.state = watch.update()
            self._copied += watch.copied
            self._visited += watch.visited
            watch.copied = watch.visited = 0

    def published(self, node: NodeId, event: Event, now_ns: int) -> None:
        super().published(node, event, now_ns)
        if isinstance(event, FaultInjected | FaultHealed):
            self.add_fault(self.faults.sentence_of(event, now_ns, self.count), now_ns)
        elif isinstance(event, InvariantBroken):
            self.broken_at.setdefault(event.invariant, self.count)
        elif not isinstance(event, RoleChanged):
            self.faults.note_status(node, event, self.count)

    def emits(self, node: DrivenNode, event: Event) -> None:
        super().emits(node, event)
        if isinstance(event, RoleChanged):  # now, as in the state; it is published only after a sync
            self.faults.note_status(node.id, event, self.count)

    def _running(self, node: DrivenNode) -> Step | None:
        return self._open if self._open is not None and self._open.node == node.id else None

    def _leave(self, message: Message, source: NodeId, target: NodeId, now_ns: int) -> Sent:
        send, latest = super()._leave(message, source, target, now_ns), self._latest[source]
        send.sync = latest.index if latest.kind == "sync" else None
        return send

    def unique(self, message: Message, sender: NodeId, receiver: NodeId) -> Message:
        may_be_under_way = self.first > 1 and self._open is not None and sender != receiver  # since before the window
        return copy(message) if may_be_under_way else super().unique(message, sender, receiver)
