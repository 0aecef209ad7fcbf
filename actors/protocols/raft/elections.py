"""Raft's elections: one vote a term, for a log at least as up to date as the voter's (§5.2, §5.4.1).

Three extensions keep a server that can't win from disrupting the others: the pre-vote (Ongaro's thesis, 2014, §9.6),
leader stickiness (§4.2.3: a server that hears from a leader refuses its vote) and CheckQuorum (§6.2: a leader that
hears from no commit quorum steps down). Stickiness needs CheckQuorum: under a one-way partition, it alone would keep a
leader that gets no replies. The two fit together with any safe quorums. Each election quorum has a server of the commit
quorum that keeps a leader in office, so no election succeeds for as long as that leader can work.
"""

from splitbrain.actors.draws import between
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.base import RaftBase
from splitbrain.actors.protocols.raft.messages import PreVote, PreVoted, RequestVote, Vote
from splitbrain.actors.server_names import rank_in
from splitbrain.actors.state.log import Entry, LogId
from splitbrain.actors.state.progress import Progress


class Elections(RaftBase):
    """Roles, votes and candidates."""

    # roles: only these methods change them

    def become_follower(self, term: int) -> None:
        """Step down, and adopt `term` if it is later than the current one (§5.1)."""
        if term > self.term:
            self.term, self.voted_for, self.leader = term, None, None
            self.node.save(term=term, voted_for=None)
        if self.role == "leader":
            self.stop_leading()
        self.role = "follower"
        self.polled = None
        self.node.emit(RoleChanged("follower", self.term))

    def stop_leading(self) -> None:
        """Drop a leader's state; waiting clients get an indefinite error."""
        for timer in ("heartbeat", "quorum", "transfer"):
            self.node.cancel_timer(timer)
        self.reset_election_timer()
        self.give_up_waiting()
        self.begin_leading()
        if self.leader == self.node.id:
            self.leader = None

    def become_candidate(self, *, transfer: bool = False) -> None:
        """Start an election: a new term, its own vote, and a request to all voters (§5.2)."""
        self.role, self.leader, self.polled = "candidate", None, None
        self.term += 1
        self.voted_for = self.node.id
        self.votes, self.refusals = [self.node.id], []
        self.node.save(term=self.term, voted_for=self.voted_for)
        self.node.emit(RoleChanged("candidate", self.term))
        self.reset_election_timer()
        for peer in self.other_voters():
            self.node.send(peer, RequestVote(self.term, self.log.last_id, transfer))
        self.count_votes()

    def become_leader(self) -> None:
        """Begin the term with an empty entry, whose commit commits all before it (§5.4.2, §8)."""
        self.begin_leading()
        self.role, self.leader, self.patience = "leader", self.node.id, 0
        self.progress = {peer: Progress(next=self.log.last_index + 1) for peer in self.others()}
        self.node.cancel_timer("election")
        self.node.emit(RoleChanged("leader", self.term))
        if self.settings.check_quorum:
            self.node.set_timer("quorum", self.settings.quorum_period_ns)
        self.add(Entry(self.term, None))
        if self.forced is not None:
            self.confirm_forced()
        self.on_heartbeat()
        self.ask_again()
        if self.failback is not None:
            self.failback.on_leader(self, self.node.id)

    def on_heartbeat(self) -> None:
        """Send all followers a heartbeat; their answers show which entries were lost."""
        self.node.set_timer("heartbeat", self.settings.heartbeat_every_ns)
        self.send_heartbeats()
        if self.goal is not None:
            self.go_on_with_changes()  # a new voter may answer again

    # when to campaign

    def reset_election_timer(self) -> None:
        self.timeout_ns = self.drawn_timeout_ns()
        self.node.set_timer("election", self.timeout_ns)

    def drawn_timeout_ns(self) -> int:
        """The next election time-out. It is drawn anew each time, so that few elections collide (§5.2)."""
        shortest, longest = self.settings.election_timeout_ns
        return between(self.timeouts, shortest, longest)

    def on_election(self) -> None:
        """Handle the election time-out: start a pre-vote or an election, if this server may."""
        self.leader = None
        if self.asked or self.later_reads:
            self.give_up_reads()
        if self.orders:
            self.ask_about_commands()
        if not self.may_stand():
            self.reset_election_timer()
        elif self.settings.pre_vote:
            self.begin_pre_vote()
        else:
            self.become_candidate()

    def may_stand(self) -> bool:
        """Whether this server campaigns now that its election time-out has expired.

        It must be a voter with an undamaged log. If it is not preferred, it skips one time-out.
        """
        if not self.is_needed() or self.lacks_promises() or self.is_bound_by_lease() or self.has_removal_notice():
            return False
        if self.settings.preferred and not self.is_preferred() and not self.patience:
            self.patience = 1
            return False
        return True

    def is_bound_by_lease(self) -> bool:
        """Whether a leader's lease may rest on this server, which then must not vote for itself either (thesis §6.4.1).

        The election timer does not show that: one that counts ticks, or is shortened after a restart, fires too early.
        """
        return self.settings.reads == "lease" and self.hears_leader()

    def is_needed(self) -> bool:
        """Whether it votes, or did until a change that it does not know to be committed (thesis §4.2.2, figure 4.6).

        A leader that removes itself may crash with the only log that holds the change. The others need its vote, which
        their shorter logs don't get, so it must campaign. Its vote counts only in configurations that include it.

        False for a witness, even a former voter: its log has no payloads, and its removal is committed.
        """
        if self.configuration.may_lead(self.node.id):
            return True
        if self.is_witness:
            return False
        for index, configuration in reversed(self.configurations):
            if configuration.may_lead(self.node.id):
                return True
            if index <= self.commit:
                break
        return False

    def is_preferred(self) -> bool:
        """Whether the settings name this server or its region."""
        preferred = self.settings.preferred or ()
        return rank_in(preferred, self.node, self.node.id) < len(preferred)

    def other_voters(self) -> list[NodeId]:
        return [peer for peer in self.others() if self.configuration.is_voter(peer)]

    # the vote (§5.2, §5.4.1)

    def on_request_vote(self, candidate: NodeId, request: RequestVote) -> None:
        """Grant one vote a term at most, and only to a log at least as up to date as ours (§5.2, §5.4.1).

        Whether the candidate is in *this* server's configuration is irrelevant, as that may lag (thesis §4.2.2).
        """
        if self.hears_leader() and not request.transfer:  # in any term: it may have learned this one from others
            self.node.send(candidate, Vote(self.term, False))
            return
        if request.term > self.term:
            self.become_follower(request.term)
        free = self.voted_for in (None, candidate)
        granted = request.term == self.term and free and self.is_up_to_date(request.last_log)
        granted = granted and not self.lacks_promises()
        if granted:
            self.vote_for(candidate)
            self.reset_election_timer()
        self.node.send(candidate, Vote(self.term, granted))

    def vote_for(self, candidate: NodeId) -> None:
        """Cast this term's vote, which is on disk before the reply leaves."""
        self.voted_for = candidate
        self.node.save(term=self.term, voted_for=candidate)

    def is_up_to_date(self, last_log: LogId) -> bool:
        """Whether a candidate's log is at least as up to date as this server's (§5.4.1)."""
        return last_log >= self.log.last_id

    def lacks_promises(self) -> bool:
        """Whether bit rot destroyed entries that this server may have acknowledged: its log does not show which.

        Source: Alagappan and others, "Protocol-aware recovery for consensus-based storage", FAST 2018.
        """
        return self.rotten is not None

    def hears_leader(self) -> bool:
        """Whether this server has heard from a leader recently (thesis §4.2.3); False unless votes are sticky."""
        if not self.sticky:
            return False
        silent_ns = self.node.monotonic_ns() - self.heard_ns
        return self.role == "leader" or silent_ns < self.settings.election_timeout_ns[0]

    def on_vote(self, voter: NodeId, vote: Vote) -> None:
        """Count a vote, if it is for the current election."""
        if vote.term > self.term:
            self.become_follower(vote.term)
        elif self.role == "candidate" and vote.term == self.term:
            counted = self.votes if vote.granted else self.refusals
            if voter not in counted:
                counted.append(voter)
                self.count_votes()

    def count_votes(self) -> None:
        """Become leader once an election quorum has granted its vote; in a joint configuration, one of each set."""
        if self.quorum_system.elects(self.configuration, self.votes):
            self.become_leader()

    # the pre-vote (thesis §9.6)

    def begin_pre_vote(self) -> None:
        """Request pre-votes; this server's term stays unchanged until an election quorum would vote for it."""
        if self.role == "candidate":
            self.become_follower(self.term)
        self.leader = None
        self.polled = [self.node.id]
        self.reset_election_timer()
        for peer in self.other_voters():
            self.node.send(peer, PreVote(self.term + 1, self.log.last_id))
        self.count_pre_votes()

    def on_pre_vote(self, candidate: NodeId, request: PreVote) -> None:
        """Reply how this server would vote: no to an outdated log, and no while it hears from a leader."""
        granted = request.term > self.term and self.is_up_to_date(request.last_log)
        granted = granted and not (self.hears_leader() or self.lacks_promises())
        self.node.send(candidate, PreVoted(request.term if granted else self.term, granted))

    def on_pre_voted(self, voter: NodeId, vote: PreVoted) -> None:
        """Count a pre-vote; a refusal from a later term makes this server a follower in it."""
        if not vote.granted:
            if vote.term > self.term:
                self.become_follower(vote.term)
        elif self.polled is not None and vote.term == self.term + 1 and voter not in self.polled:
            self.polled.append(voter)
            self.count_pre_votes()

    def count_pre_votes(self) -> None:
        """Become a candidate once an election quorum would vote for this server."""
        if self.polled is not None and self.quorum_system.elects(self.configuration, self.polled):
            self.become_candidate()

    # contact with a leader, or with a quorum

    def follow(self, leader: NodeId, term: int) -> None:
        """Follow the sender of a leader's message, and restart the election timer: a term has one leader (§5.2)."""
        if self.leader != leader or term > self.term:  # candidates, and servers in a pre-vote, have none
            if term > self.term or self.role != "follower":
                self.become_follower(term)
            self.leader, self.polled = leader, None
            self.timeout_ns = self.drawn_timeout_ns()
            self.ask_again()
            if self.failback is not None:
                self.failback.on_leader(self, leader)
        self.patience = 0
        if self.notes_hearing:
            self.heard_ns = self.node.monotonic_ns()
        self.node.set_timer("election", self.timeout_ns)  # drawn once for each leader: as good as once a message

    def on_quorum(self) -> None:
        """CheckQuorum: step down if no commit quorum has answered for an election time-out (thesis §6.2)."""
        active = [self.node.id, *(peer for peer, follower in self.progress.items() if follower.active)]
        if not self.quorum_system.commits(self.configuration, active):
            self.become_follower(self.term)
            return
        for follower in self.progress.values():
            follower.active = False
        self.node.set_timer("quorum", self.settings.quorum_period_ns)
