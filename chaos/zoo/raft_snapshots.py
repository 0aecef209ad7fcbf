"""Raft mutants that mishandle snapshots and compacted logs."""

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import AppendEntries
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.log import BEFORE_FIRST
from splitbrain.actors.state.progress import Progress
from splitbrain.actors.state.snapshot import Snapshot


class BlindAppendAfterSnapshot(Raft):
    """Zoo 9. Appends a message that begins before its snapshot as if it began after it (log matching).

    Source: SandTable's collection.
    """

    def behind_base(self, request: AppendEntries) -> AppendEntries:
        """Bug: does not skip the entries that the snapshot covers."""
        return msgspec.structs.replace(request, previous=self.log.base)


class EmptyAppendForSnapshot(Raft):
    """Zoo 10. Sends an empty AppendEntries where a snapshot is due, and trusts its commit index (commit safety)."""

    def send_snapshot(self, peer: NodeId, follower: Progress) -> None:
        """Bug: sends an empty AppendEntries instead."""
        self.post(peer, AppendEntries(self.term, BEFORE_FIRST, (), self.commit, self.round))

    def new_end(self, request: AppendEntries) -> int:
        """Bug: assumes that its whole log matches the leader's."""
        return self.log.last_index


class SnapshotLowersTerm(Raft):
    """Zoo 11. Takes its term from a snapshot: it may vote again in one that it has voted in (terms only grow)."""

    def install(self, snapshot: Snapshot) -> None:
        """Bug: goes back to the snapshot's term."""
        super().install(snapshot)
        self.term, self.voted_for = snapshot.last.term, None
        self.node.save(term=self.term, voted_for=None)
