"""Wrong Rafts that rely on unsaved or lost data. Each overrides correct code, and names the property that it breaks."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import Appended, TimeoutNow
from splitbrain.actors.protocols.raft.raft import Raft


class AcknowledgesUnsaved(Raft):
    """Zoo 15. Acknowledges entries before they are on its disk: a loss of power loses a write (leader completeness)."""

    def acknowledge(self, leader: NodeId, reply: Appended) -> None:
        """See `Replication.acknowledge`; this one does not wait."""
        self.node.send_unsaved(leader, reply)


class CountsOwnUnsaved(Raft):
    """Zoo 15, on the leader's side. Counts its own copy while the disk still writes it (leader completeness)."""

    def own_match(self) -> int:
        """See `Replication.own_match`; this one trusts a write that is still under way."""
        return self.log.last_index


class VotesWithRottenLog(Raft):
    """Votes by a log that was truncated at a corrupted entry, as if it were complete (leader completeness)."""

    def lacks_promises(self) -> bool:
        """See `Elections.lacks_promises`; this one ignores bit rot."""
        return False


class TakesOverWithRottenLog(Raft):
    """Accepts a leadership transfer though corruption destroyed entries that it acknowledged (leader completeness)."""

    def on_timeout_now(self, _: NodeId, request: TimeoutNow) -> None:
        """See `Transfer.on_timeout_now`; this one does not look at its log."""
        if request.term == self.term and self.role == "follower" and self.configuration.may_lead(self.node.id):
            self.become_candidate(transfer=True)
