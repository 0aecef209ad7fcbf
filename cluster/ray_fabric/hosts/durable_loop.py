"""The part of a host's loop that handles its disk: syncs, and the records that crashed nodes lose."""

import time
from functools import partial

from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.drive import DrivenNode
from splitbrain.cluster.engine.due import SYNCED
from splitbrain.cluster.engine.loop import Loop
from splitbrain.cluster.fabric import Setup
from splitbrain.cluster.models.disk import Record
from splitbrain.cluster.ray_fabric.hosts.file_disk import FileDisk, void


class DurableLoop(Loop):
    """A loop whose nodes share one log file."""

    straight = True  # whether to take the fast path; False in subclasses that must see each step

    def __init__(self, setup: Setup, host: str) -> None:
        super().__init__(setup, host)
        self._disk: FileDisk
        self._touched: dict[NodeId, DrivenNode] = {}  # nodes with effects to carry out
        self._handed: dict[NodeId, int] = {}  # the mark up to which each node's records were passed to the disk
        self._unsettled: set[NodeId] = set()  # crashed nodes whose lost records are not yet voided on disk
        self._awaited: dict[NodeId, int] = {}  # those of them that wait to restart: node -> earlier starts

    def start_sync(self, node: DrivenNode) -> None:
        """Start the real write. The sync completes when that has ended and the modelled time has passed."""
        node_id, incarnation, took_ns = node.id, node.incarnation, self.sync_ns(node)
        due_ns, records, mark = self.now_ns + took_ns, node.disk.unsynced(), self.begin_sync(node)
        self._handed[node_id] = mark

        def done(end: int) -> None:
            if took_ns or not self.straight or self.recorder is not None:
                self.push(due_ns, SYNCED, node_id, node_id, (incarnation, mark, end))
            elif self.nodes.get(node_id) is node:  # else it has crashed meanwhile
                self.now_ns = time.monotonic_ns() - self.origin_ns
                self._disk.confirm(node_id, end)
                node.sync_done(mark)

        self._disk.write(node_id, records, done, urgent=not took_ns)

    def crash(self, node_id: NodeId) -> None:
        """Crash a node. The records that it loses are already in the shared log, so they are voided there."""
        if node_id not in self.nodes:
            return  # it has already stopped by itself
        self._touched.pop(node_id, None)  # effects of its last handlers are lost
        self.nodes[node_id].write_page_cache()
        disk = self.nodes[node_id].disk
        unsynced, handed = disk.unsynced(), max(0, self._handed.pop(node_id, 0) - disk.durable)
        super().crash(node_id)
        kept = len(unsynced) - len(disk.unsynced())
        records = unsynced[handed:kept] + ([void(handed - kept)] if handed > kept else [])
        if records:
            self._unsettled.add(node_id)
            self._disk.write(node_id, records, partial(self._settle, node_id))

    def _settle(self, node_id: NodeId, end: int) -> None:
        self._disk.confirm(node_id, end)
        self._unsettled.discard(node_id)
        if node_id in self._awaited:
            self.restart(node_id, self._awaited.pop(node_id))

    def _confirm(self, node_id: NodeId, incarnation: int, mark: int, end: int | None = None) -> tuple[int, int]:
        """The modelled sync has ended: a crash no longer loses its records, unless the sync lied (no `end`)."""
        node = self.nodes.get(node_id)
        if end is not None and node is not None and node.incarnation == incarnation:
            self._disk.confirm(node_id, end)
        return incarnation, mark

    def restart(self, node_id: NodeId, before: int) -> None:
        """Restart a crashed node once its lost records are voided on disk: it must not read records that may vanish."""
        if node_id in self._unsettled:
            self._awaited[node_id] = before
        else:
            self.start(node_id, incarnation=before)

    def keep(self, node_id: NodeId, record: Record) -> None:
        """Append a record to the node's log on the real disk, so that a restarted process finds it."""
        self._disk.write(node_id, [record], partial(self._disk.confirm, node_id))
