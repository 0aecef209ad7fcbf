"""Counts the failpoints that a server passes, and halts it at those for which a step waits.

The stepper (`stepper/failpoints.c`) reports each call before it begins. At a call of a watched kind it waits for the
decision without ending its step, so a run is the same up to the call at which it halts.
"""

from collections.abc import Callable
from typing import NamedTuple, get_args

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.addresses import node_at
from splitbrain.cluster.control import CallKind, CallPattern, CallWait
from splitbrain.cluster.processes.failpoints import (
    MOST_FAILPOINTS,
    SEND,
    Call,
    Failpoint,
    Hits,
    between,
    masked,
    path_matches,
    relative_path,
)
from splitbrain.cluster.processes.virtual.container import VirtualContainer
from splitbrain.cluster.topology import Topology

WATCH_CALLS, RESUME = 81, 82  # kinds of frames; their keys are a bit for each kind of call, and an errno
KINDS: tuple[str, ...] = get_args(CallKind)  # in the stepper's order
MOST_KNOWN_CALLS = 4096


class SeenCall(NamedTuple):
    """A call that the stepper has reported."""

    exact: Call
    masked: Call
    paths: tuple[str, ...]  # a rename has two

    def matches(self, pattern: CallPattern) -> bool:
        if pattern.call != self.exact.kind or pattern.to not in (None, self.exact.target):
            return False
        return pattern.file is None or any(path_matches(path, pattern.file) for path in self.paths)


class NodeFailpoints:
    """Follows the calls of one server, through all its incarnations."""

    def __init__(
        self,
        node: NodeId,
        container: VirtualContainer,
        topology: Topology,
        *,
        passed: dict[Failpoint, Hits],
        now_ns: Callable[[], int],
        on_halt: Callable[[str], None],
    ) -> None:
        """It adds its hits to `passed`. `on_halt` gets the failpoint in words."""
        self.is_halted = False
        self.error = 0  # the errno with which the call that has halted is to fail
        self._node, self._container, self._topology = node, container, topology
        self._passed, self._now_ns, self._on_halt = passed, now_ns, on_halt
        self._waits: list[CallWait] = []
        self._known: dict[bytes, SeenCall] = {}  # by the data of its frame
        self._previous: SeenCall | None = None
        self._has_restarted = False

    def add_wait(self, wait: CallWait) -> None:
        self._waits.append(wait)
        self._watch()

    def remove_wait(self, wait: CallWait) -> None:
        """Forget a wait. The node continues once no wait is left that has halted it."""
        self._waits.remove(wait)
        if self.is_halted and not any(other.node == self._node for other in self._waits):
            self._container.stepper.send(RESUME, self.error)
            self._container.on_change()
            self.is_halted, self.error = False, 0
        self._watch()

    def on_kill(self) -> None:
        self._previous, self._has_restarted = None, True
        self.is_halted, self.error = False, 0

    def on_call(self, command: int, data: bytes) -> bool:
        """Take a call of one of the node's commands. Returns whether the node is to halt before it."""
        if self._container.commands.is_job(command):
            return False
        previous, call = self._previous, self._known.get(data) or self._read(data)
        self._previous = call
        if previous or self._has_restarted:  # else the previous call was in the boot, and is not known
            self._count(previous, call)
        reached = [wait for wait in self._waits if self._reaches(wait, previous, call)]
        if reached:
            self.is_halted = True
            self._on_halt(between(previous.exact if previous else None, call.exact))
        return bool(reached)

    def _reaches(self, wait: CallWait, previous: SeenCall | None, call: SeenCall) -> bool:
        after = wait.during.after
        if wait.node is not None or not call.matches(wait.during):
            return False
        if after is not None and not (previous and previous.matches(after)):
            return False
        wait.calls += 1
        if wait.calls == wait.during.count:
            wait.node = self._node
        return wait.node is not None

    def _count(self, previous: SeenCall | None, call: SeenCall) -> None:
        agent = self._container.agent
        is_recovering = self._has_restarted and not (agent.has_answered or agent.is_ready)
        failpoint = Failpoint(call.masked, previous.masked if previous else None, is_recovering)
        if (hits := self._passed.get(failpoint)) is None:
            if len(self._passed) >= MOST_FAILPOINTS:
                return
            hits = self._passed[failpoint] = Hits()
        hits.add(self._now_ns(), self._container.name)

    def _read(self, data: bytes) -> SeenCall:
        kind, target = KINDS[data[0]], data[1:]
        if kind == SEND:
            peer = "" if not target else "server" if node_at(target) in self._topology.servers else "client"
            call = SeenCall(Call(kind, peer), Call(kind, peer), ())
        else:
            paths = tuple(map(relative_path, target.decode(errors="replace").split("\0")))
            if self._container.environment.image is not None:  # a volume has the same path below the node's folder
                paths = (*(path.removeprefix("/") for path in paths), *paths)
            call = SeenCall(Call(kind, paths[0]), Call(kind, masked(paths[0])), paths)
        if len(self._known) < MOST_KNOWN_CALLS:
            self._known[data] = call
        return call

    def _watch(self) -> None:
        kinds = {wait.during.call for wait in self._waits}
        self._container.stepper.configure(WATCH_CALLS, sum(1 << KINDS.index(kind) for kind in kinds))
