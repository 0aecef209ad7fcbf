"""Runs the simulator's loop with its compiled hot path, `quick_steps.pyx`.

It does the same steps as `SimLoop`, and gives the same digest; a test compares the two. The hot path covers messages to
open nodes (those that handle messages at once) and to servers with a modelled CPU, ends of syncs, and sends over links
without a fault; `SimLoop`'s methods handle the rest.

The loop of `SimLoop` runs instead if there was no C compiler at installation, if SPLITBRAIN_PURE is set, or if each
server has its own copy of some state.
"""

import heapq
import os
from typing import Any, ClassVar

from splitbrain.actors.layout import compiled
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Stored
from splitbrain.cluster.director import Director
from splitbrain.cluster.engine.drive import DrivenNode, Effect
from splitbrain.cluster.engine.due import CALL, DELIVER, STOP, SYNCED, Due
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.journal import NOBODY, Journal
from splitbrain.cluster.models.node_impairments import HEALTHY
from splitbrain.cluster.sim.digest import BULK
from splitbrain.cluster.sim.loop import SimLoop, Watch

QuickSteps = None if os.environ.get("SPLITBRAIN_PURE") else compiled("splitbrain.cluster.sim.quick_steps.QuickSteps")


class FastLoop(SimLoop):
    """The simulator for runs without a trace or another view into steps."""

    quick_steps: ClassVar[Any] = QuickSteps  # the compiled hot path, if there is one

    def __init__(self, setup: Setup, journal: Journal, director: Director, *, watched: bool = True) -> None:
        super().__init__(setup, journal, director, watched=watched)
        same = setup.disk.throughput_bytes_s is None and self.machine is None
        fsync_ns = setup.disk.fsync_ns
        self._fsync_ns = fsync_ns if same and isinstance(fsync_ns, int) else None  # of a sync without a fault
        empty: list[DrivenNode | None] = [None] * (len(setup.actors) + 1)  # the last slot is for NOBODY
        self._open = empty  # nodes that handle messages at once
        self._busy = empty.copy()  # nodes with a modelled CPU, and without a fault
        self._is_director_due = False
        is_compiled = self.quick_steps is not None and not setup.private_state
        self._hot_path = self.quick_steps(self) if is_compiled else None

    def run_until(self, end_ns: int, watch: Watch) -> None:
        if self._hot_path is None:
            super().run_until(end_ns, watch)
            return
        stop: Due = (end_ns, -1, STOP, NOBODY, NOBODY, None)
        heapq.heappush(self.heap, stop)
        self.stops = 1
        while True:
            self._is_director_due = False
            if self._hot_path.run(BULK - len(self.digest.steps)):
                self.end_bulk(watch)
            elif not self._is_director_due or self.call_director():
                break
        self.stops = 0
        if self.now_ns < end_ns:  # the director has ended the run
            self.heap.remove(stop)
            heapq.heapify(self.heap)

    def _handle_rest(self, due: Due) -> bool:
        """Handle a step outside the hot path. Returns True for a call of the director, which is left to `run_until`.

        The hot path adds its messages to the totals only when it returns, and the director may read them.
        """
        _, _, kind, node_id, sender, what = due
        if kind == CALL:
            self._is_director_due = True
            return True
        self.handle(kind, node_id, sender, what)
        return False

    def release(self, node: DrivenNode, effects: list[Effect]) -> None:
        source, links, now_ns, noted = node.id, node.links, self.now_ns, self._noted
        heap, push, number, log = self.heap, heapq.heappush, self.number, self._journal.pending.append
        sent = 0
        for effect in effects:
            if not isinstance(effect, tuple):
                log((now_ns, source, effect))
                if noted is None or type(effect) in noted:
                    self._note(source, effect)
                continue
            to, what = effect
            if (link := links.get(to)) is not None:
                sent += 1
                bits = (link.draws or link.refill()).pop()
                if bits < link.plain_below:
                    due_ns = now_ns + link.table[bits & 0xFFF]
                    if due_ns < link.last_due_ns:
                        due_ns = link.last_due_ns
                    link.last_due_ns = due_ns
                    push(heap, (due_ns, number(), DELIVER, to, source, what))
                else:
                    self.forward_all(link.pass_bits(bits, now_ns, what), source, to, what)
            else:
                self.transmit(source, to, what)
        self.sent += sent

    def start_sync(self, node: DrivenNode) -> None:
        if node.impairments is not HEALTHY or self._fsync_ns is None:
            super().start_sync(node)
            return
        node_id, mark = node.id, (node.incarnation, node.disk.begin_sync())
        heapq.heappush(self.heap, (self.now_ns + self._fsync_ns, self.number(), SYNCED, node_id, node_id, mark))

    # open nodes

    def start(self, node_id: NodeId, image: Stored | None = None, incarnation: int | None = None) -> None:
        super().start(node_id, image, incarnation)
        self._classify(node_id)

    def crash(self, node_id: NodeId) -> None:
        super().crash(node_id)
        self._classify(node_id)

    def pause(self, node_id: NodeId) -> None:
        super().pause(node_id)
        self._classify(node_id)

    def resume(self, node_id: NodeId) -> None:
        super().resume(node_id)
        self._classify(node_id)

    def regate(self, node: DrivenNode) -> None:
        super().regate(node)
        self._classify(node.id)

    def _classify(self, node_id: NodeId) -> None:
        node = self.nodes.get(node_id)
        is_healthy = node is not None and node.impairments is HEALTHY and not node.paused
        self._open[node_id] = None if node is None or node.gated else node
        cpu = self._cpus[node_id] if node_id >= 0 else None
        self._busy[node_id] = node if is_healthy and cpu is not None and cpu.cores == 1 else None
