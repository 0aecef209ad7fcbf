"""The loop of a host that follows a script: it holds each message, timer and sync until its turn in the script.

A turn is one step of the script, which `splitbrain.cluster.steering` defines. Nodes see the script's clock; the
sockets, the processes and the disks are real, and nothing is handled before its time. A turn whose message or sync does
not come in time is counted as missed, and the run goes on without it.
"""

import heapq
import time
from collections import defaultdict, deque
from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.due import DELIVER, SYNCED, Due
from splitbrain.cluster.engine.invariant_checker import InvariantChecker
from splitbrain.cluster.engine.turns import KINDS, key_of
from splitbrain.cluster.journal import NOBODY, Steered
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop
from splitbrain.cluster.ray_fabric.load_factor import scaled_by_load
from splitbrain.cluster.steering import EMIT, PRIMITIVE, Turn, fingerprint

TURN_TIMEOUT_NS = 5_000_000_000  # how long a turn waits for its message or sync, on an idle machine
SHORT_TURN_TIMEOUT_NS = 100_000_000  # the same after a missed turn, whose consequences will be missing too
MOST_MISSED = 20  # after more missed turns than this, the rest of the script is skipped
POLL_EVERY_S = 0.05
TURNS_AT_ONCE = 256  # most turns handled between two polls of the inbox


class SteeredLoop(HostLoop):
    """Runs a host's nodes in the order of the setup's script."""

    straight = False  # syncs have turns too

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.touched = None  # carry out each handler's effects separately, as the simulator does
        self._turns: deque[Turn] = deque()
        self._total = self._kept = self._identical = self._messages = 0
        self._missed: list[tuple[int, str]] = []
        self._here: dict[tuple[Any, ...], list[Due]] = defaultdict(
            list
        )  # entries that have arrived, by key, in order of arrival
        self._since_ns: int | None = None  # since when the loop has waited for the next turn
        self._wants_end = False
        self._patience_ns = scaled_by_load(TURN_TIMEOUT_NS)
        self._inspector = InvariantChecker(self.setup.topology, self.publish)

    def _begin(self, origin_ns: int) -> None:
        local_nodes = frozenset(self.starts)
        first = self.plan.number == 0
        for turn in self.setup.script or ():
            if turn.node in local_nodes or (turn.node == NOBODY and (turn.kind != EMIT or first)):
                self._turns.append(turn)
        self._total = len(self._turns)
        super()._begin(origin_ns)

    def start(self, node_id: NodeId, *args: Any, **options: Any) -> None:
        """Start a node. Initially all nodes start at the script's time 0, regardless of the real clock."""
        if len(self._turns) == self._total:
            self.now_ns = 0
        super().start(node_id, *args, **options)
        node = self.nodes.get(node_id)
        if node is not None and self.setup.checked:
            self._inspector.attend(node)

    def stop(self) -> None:
        """End once the script is over."""
        self._wants_end = True

    def _handle_due(self) -> None:
        """Handle the turns that are due, up to the first whose message or sync has not come."""
        real_ns = time.monotonic_ns() - self.origin_ns
        for _ in range(TURNS_AT_ONCE):
            if not self._turns or self._turns[0].time_ns > real_ns:
                break
            self._gather()
            turn = self._turns[0]
            if self._take(turn):
                self._kept += 1
            elif self._may_still_come(turn, real_ns):
                break
            else:
                instead = ", another in its place" if self._take(turn, like=True) else ""
                expected = f"{turn.kind} {turn.name}".strip()
                self._missed.append((turn.time_ns, f"{self._who(turn)}: no {expected}{instead}"))
            self._turns.popleft()
            self._since_ns = None
        if len(self._missed) > MOST_MISSED:
            self._turns.clear()
        if self._wants_end and not self._turns:
            self._running = False

    def _gather(self) -> None:
        """Move the heap's entries to `_here`, keyed by kind, nodes and name."""
        while self.heap:
            due = heapq.heappop(self.heap)
            self._here[key_of(*due[2:])].append(due)

    def _take(self, turn: Turn, *, like: bool = False) -> bool:
        """Carry out a turn; False if its message, timer or sync is not here.

        Several messages of a kind may be in flight from one node to another, and overtake each other. Their due times
        identify them, because the sender's link draws the same delays as the simulator's.

        Args:
            like: take the first entry of its kind, whatever its due time.
        """
        if turn.kind == EMIT:
            self.now_ns = turn.time_ns
            self.publish(NOBODY, turn.what)
            return True
        if turn.kind == PRIMITIVE:
            return self._apply_fault(turn)
        waiting = self._here.get((turn.kind, turn.node, turn.sender, turn.name, turn.what))
        index = next((index for index, due in enumerate(waiting or ()) if like or due[0] == turn.time_ns), None)
        if waiting is None or index is None:
            return False
        _, _, kind, node, sender, payload = waiting.pop(index)
        self.now_ns = self._due_ns = turn.time_ns  # by the script's clock nothing is late
        if kind == DELIVER:
            self._messages += 1
            self._identical += fingerprint(payload) == turn.content
        if kind == SYNCED:
            payload = self._confirm(node, *payload)
        self.handle(kind, node, sender, payload)
        return True

    def _apply_fault(self, turn: Turn) -> bool:
        """Apply a fault primitive; False if a node can't start yet, since its lost records are not voided on disk."""
        node, argument = turn.node, turn.what
        if turn.name == "start" and node in self._unsettled:
            return False
        self.now_ns = turn.time_ns
        match turn.name:
            case "apply_rules":
                self.apply_rules(argument)
            case "crash":
                self.crash(node)
            case "start":
                if argument is not None:
                    self.damages[node] = argument
                self.start(node)
            case "close_connections":
                self.close_connections(argument)
            case "pause":
                self.pause(node)
            case "resume":
                self.resume(node)
            case "ail":
                self.change_impairments({node: argument})
            case "hand":
                self.hand(node, argument)
        return True

    def _may_still_come(self, turn: Turn, real_ns: int) -> bool:
        """Whether to keep waiting: a message, sync or restart may still come, but a missing timer never will."""
        if turn.kind not in (KINDS[DELIVER], KINDS[SYNCED], PRIMITIVE):
            return False
        if self._since_ns is None:
            self._since_ns = real_ns
        return real_ns - self._since_ns < (SHORT_TURN_TIMEOUT_NS if self._missed else self._patience_ns)

    def _who(self, turn: Turn) -> str:
        return self.setup.topology.name(turn.node) if turn.node >= 0 else "all"

    def _sleep(self, forward_ns: int | None) -> bool:
        """Wait until something comes, or until the next turn's time."""
        if self._disk.has_unwritten() or not self._running:
            return True
        if self._since_ns is not None and self.heap:  # the awaited sync may have ended with this turn's write
            return True
        wait_s = POLL_EVERY_S
        if self._turns and self._since_ns is None:
            wait_s = (self._turns[0].time_ns + self.origin_ns - time.monotonic_ns()) / 1e9
        return wait_s <= 0 or self._waker.wait(self.inbox, min(wait_s, POLL_EVERY_S))

    def _end(self) -> None:
        self.publish(
            NOBODY,
            Steered(
                self.host, self._total, self._kept, self._messages, self._identical, tuple(self._missed[:MOST_MISSED])
            ),
        )
        super()._end()
