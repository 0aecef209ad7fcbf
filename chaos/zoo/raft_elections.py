"""Raft mutants with bugs in leader election."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import RequestVote, Vote
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.state.log import LogId


class VoteNotPersisted(Raft):
    """Zoo 1. Forgets its vote at a crash: two leaders of one term (election safety).

    Source: PySyncObj 0.3.14.
    """

    def vote_for(self, candidate: NodeId) -> None:
        """Bug: does not save the vote."""
        self.voted_for = candidate


class NoLogFreshness(Raft):
    """Zoo 2. Votes for candidates that lack committed entries (leader completeness)."""

    def is_up_to_date(self, last_log: LogId) -> bool:
        """Bug: does not compare the logs."""
        return True


class CountsStaleVotes(Raft):
    """Zoo 4. Counts a vote of an earlier term: two leaders of one term (election safety)."""

    def on_vote(self, voter: NodeId, vote: Vote) -> None:
        """Bug: treats a vote of an earlier term as current."""
        super().on_vote(voter, Vote(max(vote.term, self.term), vote.granted))


class LeaderGrantsPreVotes(Raft):
    """Zoo 12. A leader grants pre-votes: with slow heartbeats a follower unseats it (availability)."""

    def hears_leader(self) -> bool:
        """Bug: relies only on messages from a leader, which the leader itself never receives."""
        silent_ns = self.node.monotonic_ns() - self.heard_ns
        return self.sticky and silent_ns < self.settings.election_timeout_ns[0]


class SameTermUnseatsLeader(Raft):
    """Grants a vote in its current term despite a leader's lease: a lease read is stale (linearizability)."""

    def on_request_vote(self, candidate: NodeId, request: RequestVote) -> None:
        """Bug: checks for a live leader only if the request starts a new term."""
        transfer = request.transfer or request.term <= self.term
        super().on_request_vote(candidate, RequestVote(request.term, request.last_log, transfer))


class HalfIsMajority(Raft):
    """Zoo 17. n/2 in place of n/2 + 1: two leaders of one term (election safety)."""

    def count_votes(self) -> None:
        """Bug: half of the voters, rounded down, are enough."""
        if len(self.votes) >= max(1, len(self.configuration.voters) // 2):
            self.become_leader()


class NoCheckQuorum(Raft):
    """Zoo 19. A leader without a majority does not step down, and its followers refuse to vote (availability)."""

    def on_quorum(self) -> None:
        """Bug: never checks that a majority is reachable."""


class FixedTimeout(Raft):
    """Zoo 26. Election time-outs that aren't random: votes are split for ever (availability)."""

    def drawn_timeout_ns(self) -> int:
        """Bug: always the shortest time-out."""
        return self.settings.election_timeout_ns[0]
