"""Raft mutants that rely on unsaved or lost data."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import Appended, TimeoutNow
from splitbrain.actors.protocols.raft.raft import Raft


class AcknowledgesUnsaved(Raft):
    """Zoo 15. Acknowledges entries before they are on its disk: a loss of power loses a write (leader completeness)."""

    def acknowledge(self, leader: NodeId, reply: Appended) -> None:
        """Bug: replies without waiting for the disk."""
        self.node.send_unsaved(leader, reply)


class CountsOwnUnsaved(Raft):
    """Zoo 15, on the leader's side. Counts its own copy while the disk still writes it (leader completeness)."""

    def own_match(self) -> int:
        """Bug: counts entries that are still being written."""
        return self.log.last_index


class VotesWithRottenLog(Raft):
    """Votes by a log that was truncated at a corrupted entry, as if it were complete (leader completeness)."""

    def lacks_promises(self) -> bool:
        """Bug: ignores bit rot."""
        return False


class TakesOverWithRottenLog(Raft):
    """Accepts a leadership transfer though corruption destroyed entries that it acknowledged (leader completeness)."""

    def on_timeout_now(self, _: NodeId, request: TimeoutNow) -> None:
        """Bug: does not check whether its log has lost entries."""
        if request.term == self.term and self.role == "follower" and self.configuration.may_lead(self.node.id):
            self.become_candidate(transfer=True)
