"""Raft's log compaction (§7): servers compact their own logs; a follower that lacks old entries gets a snapshot.

Snapshots are sent in chunks of items. A lost chunk is sent again, and a new leader resumes where the last one stopped
if it has the same snapshot, even if the receiver was restarted. Meanwhile commits continue: the leader keeps the
entries that follow a snapshot that it is sending, and the state machine's values are immutable, so taking a snapshot
copies only references.
"""

from splitbrain.actors.events.logs import Compacted, LogChanged, StateSummed
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.base import INCOMING, RaftBase, first_configuration
from splitbrain.actors.protocols.raft.messages import Appended, InstallSnapshot, Rejected, SnapshotTaken
from splitbrain.actors.protocols.raft.replication import as_pair
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import BEFORE_FIRST
from splitbrain.actors.state.progress import Progress
from splitbrain.actors.state.snapshot import Incoming, Snapshot, checksum

PATIENCE = 4  # snapshot intervals for which a leader keeps the entries after a snapshot that it is still sending


class Snapshots(RaftBase):
    """Compacts the log, and brings followers up to date that need compacted entries."""

    # compaction

    def take_snapshot(self) -> None:
        """Save the state machine as a snapshot, and drop the entries before it, except the trailing ones."""
        configuration = self.configuration_at(self.applied)
        items = () if self.node.id in configuration.witnesses else self.machine.items()
        if items:
            self.node.emit(StateSummed(self.applied, checksum(items)))
        self.snapshot = Snapshot(self.log.id_at(self.applied), configuration, items)
        dropped = self.log.compact(max(self.log.start, self.last_to_drop()))
        self.write_snapshot(self.snapshot, dropped)
        if dropped:
            self.node.emit(Compacted(self.log.start_term, self.log.start))
        later = [pair for pair in self.configurations if pair[0] > self.applied]
        self.configurations = [(self.applied, self.snapshot.configuration), *later]

    def last_to_drop(self) -> int:
        """The last index to compact: keep the trailing entries and, for a while, those after a snapshot in transfer."""
        drop = self.applied - self.settings.trailing
        patience = PATIENCE * (self.settings.snapshot_every or 0)
        for follower in self.progress.values():
            if follower.snapshot is None:
                continue
            if self.applied - follower.snapshot.last.index > patience:
                follower.snapshot = None  # it may be down; it will begin again with the latest snapshot
            else:
                drop = min(drop, follower.snapshot.last.index)
        return drop

    def write_snapshot(self, snapshot: Snapshot, dropped: int) -> None:
        """Save as one record: the snapshot, the shortened log, and its first index."""
        self.node.save(base=as_pair(self.log.base))
        self.node.snapshot(snapshot, log="log", drop=dropped)

    def configuration_at(self, index: int) -> Configuration:
        """The configuration in force at an applied entry."""
        return next(configuration for at, configuration in reversed(self.configurations) if at <= index)

    # sending

    def send_snapshot(self, peer: NodeId, follower: Progress) -> None:
        """Send the next chunk; called again at each answer and heartbeat, so a lost chunk is repeated."""
        if follower.snapshot is None:
            assert self.snapshot is not None, "what is not in the log is in a snapshot"
            follower.begin_snapshot(self.snapshot)
        snapshot = follower.snapshot
        assert snapshot is not None
        witness = peer in snapshot.configuration.witnesses  # if not, it doesn't know yet that it will be one
        items = () if witness else snapshot.chunk(follower.taken, self.settings.chunk)
        total = 0 if witness else len(snapshot.items)
        chunk = InstallSnapshot(
            self.term, snapshot.last, snapshot.configuration, follower.taken, items, total, self.round
        )
        self.post(peer, chunk)

    def on_snapshot_taken(self, peer: NodeId, reply: SnapshotTaken) -> None:
        """Send the next chunk, if the reply is for the snapshot that is being sent."""
        follower = self.heard_from(peer, reply.term, reply.round)
        if follower is None or follower.snapshot is None or follower.snapshot.last != reply.last:
            return
        if reply.taken != follower.taken:
            follower.taken = reply.taken
            self.send_snapshot(peer, follower)

    # receiving

    def on_install_snapshot(self, leader: NodeId, request: InstallSnapshot) -> None:
        """Collect the chunks; once all are there, install them as the state (figure 13)."""
        if request.term < self.term:
            self.node.send(leader, Rejected(self.term, request.last.index, 0))
            return
        self.follow(leader, request.term)
        answered = request.round if self.version > 1 else 0
        if request.last.index <= self.commit and self.is_denied(request.last):
            self.start_over(request.last.index)
        if request.last.index <= self.commit or self.log.holds(request.last):
            self.commit_up_to(request.last.index)  # it already has all of these entries
            self.forget_incoming()
            self.node.send(leader, Appended(self.term, request.last.index, answered))
            return
        incoming = self.gather(request)
        if len(incoming.items) == request.total:
            self.install(Snapshot(request.last, request.configuration, incoming.items))
            self.node.send(leader, Appended(self.term, self.commit, answered))
        else:
            self.node.send(leader, SnapshotTaken(self.term, request.last, len(incoming.items), answered))

    def gather(self, request: InstallSnapshot) -> Incoming:
        """Add a chunk to its snapshot, on disk too: after a restart the transfer resumes from there."""
        incoming = self.incoming
        if incoming is None or incoming.last != request.last:
            incoming = Incoming(request.last)
            self.node.save(incoming=as_pair(request.last))
            self.node.cut(INCOMING, 0)
        if request.offset == len(incoming.items):
            incoming = Incoming(request.last, incoming.items + request.items)
            self.node.append(INCOMING, request.items)
        self.incoming = incoming
        return incoming

    def forget_incoming(self) -> None:
        """Drop the chunks of a snapshot that is no longer needed."""
        if self.incoming is not None:
            self.incoming = None
            self.node.save(incoming=None)
            self.node.cut(INCOMING, 0)

    def start_over(self, held: int) -> None:
        """Discard the log and the state: the leader of a forced quorum lacks an entry that was committed here.

        Args:
            held: an index that this leader's log is known to reach.
        """
        self.node.emit(LogChanged(0, ()))
        peers = self.node.peers
        self.install(Snapshot(BEFORE_FIRST, first_configuration(self.settings, len(peers), peers[0]), ()))
        self.had, self.confirmed_ns = held, None
        self.lives += 1

    def install(self, snapshot: Snapshot) -> None:
        """Replace state machine, log and configuration by the snapshot; term and vote stay (§7)."""
        held = len(self.log.entries)
        self.forget_incoming()
        self.snapshot = snapshot
        self.log.begin_behind(snapshot.last)
        self.write_snapshot(snapshot, held)
        self.node.emit(Compacted(snapshot.last.term, snapshot.last.index, installed=True))
        self.machine.load(snapshot.items)
        self.commit = self.applied = snapshot.last.index
        if self.rotten is None:  # else it may have applied more than its log shows
            self.had = min(self.had, self.applied)
        self.configurations = [(self.applied, snapshot.configuration)]
        self.revert_configurations(self.applied)
        self.settle()
        if self.later_reads:
            self.answer_later_reads()
