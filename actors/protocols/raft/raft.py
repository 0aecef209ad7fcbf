"""Raft: servers elect a leader, which puts all commands into a log that a majority keeps; a key-value store on top.

Source: Ongaro and Ousterhout, "In search of an understandable consensus algorithm" (extended version), 2014, whose
section numbers the parts cite; "thesis" is Ongaro, "Consensus: bridging theory and practice", 2014. By default this is
the paper's figure 2 with pre-vote and CheckQuorum, a leader that pipelines, and reads that go through the log.

Each handler saves the persistent state that it changes (term, vote, log, snapshot); the node's barrier holds back every
later message until that is durable. So a follower's reply implies that its log is durable, and also the leader's, since
the leader saves entries before it sends them (not with `parallel_write`).

With `leader_priority`, a leader hands over only to a healthy voter, and never during a membership change. A voter is
healthy if it keeps up with the log, reaches every voter that the leader reaches, and has a disk that is not much
slower. Its round trips to the leader and to a majority must be below 400 ms or half the shortest election timeout,
whichever is longer. In a planned stop, the leader does not wait for a voter to prove healthy.
"""

from typing import Any, ClassVar

from splitbrain.actors.client import Request
from splitbrain.actors.election import FailedBack, RoleChanged
from splitbrain.actors.events.logs import (
    Committed,
    Compacted,
    LogChanged,
    LogRotten,
    MembersChanged,
    QuorumForced,
    StateSummed,
)
from splitbrain.actors.member_news import NEWS_TIMER
from splitbrain.actors.message import Event
from splitbrain.actors.operator import ChangeMembers, CommandDone, CommandRefused, CommandSaved
from splitbrain.actors.protocols.raft import first_leader, removal
from splitbrain.actors.protocols.raft.clients import Clients
from splitbrain.actors.protocols.raft.commands import Commands
from splitbrain.actors.protocols.raft.drain import Drain
from splitbrain.actors.protocols.raft.elections import Elections
from splitbrain.actors.protocols.raft.failback import Failback, delegated
from splitbrain.actors.protocols.raft.freshness import Freshness
from splitbrain.actors.protocols.raft.invariants import Invariants
from splitbrain.actors.protocols.raft.membership import Membership, announce_members
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    AppendEntries,
    ChangeRefused,
    CommandEnded,
    CommandOpen,
    CommitIndex,
    DiskProbe,
    Eligible,
    FollowerStopping,
    ForceQuorum,
    Forwarded,
    GetCommitIndex,
    InstallSnapshot,
    LeaveJoint,
    LinkProbe,
    LinkProbed,
    LogStored,
    NotTaken,
    PassedOn,
    PreVote,
    PreVoted,
    ReadAt,
    ReadIndex,
    Reconfigure,
    Rejected,
    RemovalNotice,
    Renew,
    Renewed,
    RequestVote,
    SnapshotTaken,
    TimeoutNow,
    TransferLeadership,
    Vote,
)
from splitbrain.actors.protocols.raft.reads import Reads
from splitbrain.actors.protocols.raft.replication import Replication
from splitbrain.actors.protocols.raft.settings import ETCD_SETTINGS, RaftSettings
from splitbrain.actors.protocols.raft.snapshots import Snapshots
from splitbrain.actors.protocols.raft.transfer import Transfer


class Raft(Invariants, Elections, Replication, Snapshots, Reads, Membership, Drain, Clients):
    """One Raft server."""

    _has_etcd_model: ClassVar[bool] = False
    begin_first_term = first_leader.begin_first_term

    handlers: ClassVar = {
        AppendEntries: Replication.on_append_entries,
        Appended: Replication.on_appended,
        Rejected: Replication.on_rejected,
        RequestVote: Elections.on_request_vote,
        Vote: Elections.on_vote,
        PreVote: Elections.on_pre_vote,
        PreVoted: Elections.on_pre_voted,
        InstallSnapshot: Snapshots.on_install_snapshot,
        SnapshotTaken: Snapshots.on_snapshot_taken,
        LogStored: Replication.on_log_stored,
        TimeoutNow: Drain.on_timeout_now,
        LinkProbe: delegated(Failback.on_link_probe),
        LinkProbed: delegated(Failback.on_link_probed),
        DiskProbe: delegated(Failback.on_disk_probe),
        Eligible: delegated(Failback.on_eligible),
        ReadIndex: Reads.on_read_index,
        ReadAt: Reads.on_read_at,
        Renew: delegated(Freshness.on_renew, "freshness"),
        Renewed: delegated(Freshness.on_renewed, "freshness"),
        Forwarded: Clients.on_forwarded,
        NotTaken: Clients.on_not_taken,
        Request: Clients.on_request,
        Reconfigure: Membership.on_reconfigure,
        ChangeMembers: Membership.on_change_members,
        LeaveJoint: Membership.on_leave_joint,
        PassedOn: Commands.on_passed_on,
        CommandOpen: Commands.on_command_open,
        CommandEnded: Commands.on_command_ended,
        TransferLeadership: Transfer.on_transfer_leadership,
        ForceQuorum: Membership.on_force_quorum,
        FollowerStopping: Drain.on_follower_stopping,
        GetCommitIndex: Drain.on_get_commit_index,
        CommitIndex: Drain.on_commit_index,
        RemovalNotice: removal.on_removal_notice,
    }
    timers: ClassVar = {
        "election": Elections.on_election,
        "heartbeat": Elections.on_heartbeat,
        "replicate": Replication.on_replicate,
        "quorum": Elections.on_quorum,
        "confirm": Reads.on_confirm,
        "transfer": Transfer.on_transfer,
        "announce": first_leader.on_announce,
        "failback": delegated(Failback.on_timer),
        "removal": removal.on_removal_timer,
        NEWS_TIMER: announce_members,
    }
    events: ClassVar[tuple[type[Event], ...]] = (
        RoleChanged,
        LogChanged,
        Committed,
        Compacted,
        StateSummed,
        MembersChanged,
        LogRotten,
        QuorumForced,
        ChangeRefused,
        CommandSaved,
        CommandDone,
        CommandRefused,
        FailedBack,
    )

    @staticmethod
    def _selected_by(values: dict[str, Any]) -> type[Raft]:
        """The class that runs with a plan's settings, of which this version may lack some."""
        if not RaftSettings(**{key: values[key] for key in ETCD_SETTINGS if key in values}).is_like_etcd:
            return Raft
        # Imported late: they are subclasses.
        from splitbrain.actors.protocols.raft.like_etcd.reconfig_check import ReconfigCheckingRaft
        from splitbrain.actors.protocols.raft.like_etcd.requests import EtcdLikeRaft

        return ReconfigCheckingRaft if values.get("strict_reconfig_check") else EtcdLikeRaft
