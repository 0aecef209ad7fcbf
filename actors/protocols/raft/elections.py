"""Raft's elections: one vote a term, for a log as good as the voter's (§5.2, §5.4.1).

Three parts keep a server that can't win from disturbing the others: the pre-vote (Ongaro's thesis, 2014, §9.6), leader
stickiness (§4.2.3: a server that hears a leader refuses its vote) and CheckQuorum (§6.2: a leader that hears no quorum
steps down). With a one-way cut, stickiness alone would keep a leader that no answers reach: it takes both.
"""

from splitbrain.actors.draws import between
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.base import RaftBase
from splitbrain.actors.protocols.raft.messages import PreVote, PreVoted, RequestVote, Vote
from splitbrain.actors.state.log import Entry, LogId
from splitbrain.actors.state.progress import Progress


class Elections(RaftBase):
    """Roles, votes and candidates."""

    # roles: the only places where they change

    def become_follower(self, term: int) -> None:
        """Step down, into a later term if this is one (§5.1)."""
        if term > self.term:
            self.term, self.voted_for, self.leader = term, None, None
            self.node.save(term=term, voted_for=None)
        if self.role == "leader":
            self.stop_leading()
        self.role = "follower"
        self.polled = None
        self.node.emit(RoleChanged("follower", self.term))

    def stop_leading(self) -> None:
        """Drop a leader's state; clients that wait get an indefinite answer."""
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
            self.node.set_timer("quorum", self.settings.election_timeout_ns[1])
        self.add(Entry(self.term, None))
        if self.forced is not None:
            self.confirm_forced()
        self.on_heartbeat()
        self.ask_again()

    def on_heartbeat(self) -> None:
        """Send all followers a heartbeat; their answers show which entries were lost."""
        self.node.set_timer("heartbeat", self.settings.heartbeat_every_ns)
        self.send_heartbeats()
        if self.goal is not None:
            self.go_on_with_changes()  # a new voter may answer again

    # when to stand

    def reset_election_timer(self) -> None:
        self.timeout_ns = self.drawn_timeout_ns()
        self.node.set_timer("election", self.timeout_ns)

    def drawn_timeout_ns(self) -> int:
        """How long this server waits for a leader: drawn anew each time, so that few elections collide (§5.2)."""
        shortest, longest = self.settings.election_timeout_ns
        return between(self.timeouts, shortest, longest)

    def on_election(self) -> None:
        """No leader was heard in time."""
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
        """Whether this server may be a candidate: a voter with a whole log; if not preferred, one time-out later."""
        if not self.is_needed() or self.lacks_promises():
            return False
        if self.settings.preferred and not self.is_preferred() and not self.patience:
            self.patience = 1
            return False
        return True

    def is_needed(self) -> bool:
        """Whether it votes, or did until a change that it does not know to be committed (thesis §4.2.2, figure 4.6).

        A leader that removes itself may crash with the only log that holds the change: the others can't win without
        its vote, and get none for their shorter logs. Its own vote counts in no configuration that it is not part of.

        A witness never is, though it may have been a voter: its log has no payloads, and its removal is committed.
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
        node, words = self.node, self.settings.preferred or ()
        names = {f"{service}{node.id - ids[0] + 1}" for service, ids in node.services.items() if node.id in ids}
        names |= {f"n{node.id + 1}", node.regions[node.id]}  # or by its number among all servers
        return not names.isdisjoint(words)

    def other_voters(self) -> list[NodeId]:
        return [peer for peer in self.others() if self.configuration.is_voter(peer)]

    # the vote (§5.2, §5.4.1)

    def on_request_vote(self, candidate: NodeId, request: RequestVote) -> None:
        """Grant one vote a term at most, and only to a log as good as ours (§5.2, §5.4.1).

        Whether the candidate belongs to *this* server's configuration plays no part: it may lag behind (thesis §4.2.2).
        """
        if self.hears_leader() and not request.transfer:  # in any term: others may have sent it this one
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
        """Give this term's vote; on disk before the answer leaves."""
        self.voted_for = candidate
        self.node.save(term=self.term, voted_for=candidate)

    def is_up_to_date(self, last_log: LogId) -> bool:
        """Whether a candidate's log is at least as good as this one (§5.4.1)."""
        return last_log >= self.log.last_id

    def lacks_promises(self) -> bool:
        """Whether bit rot took entries that this server may have acknowledged: its log does not show which.

        Source: Alagappan and others, "Protocol-aware recovery for consensus-based storage", FAST 2018.
        """
        return self.rotten is not None

    def hears_leader(self) -> bool:
        """Whether this server has heard a leader lately (thesis §4.2.3); False unless votes are sticky."""
        if not self.sticky:
            return False
        silent_ns = self.node.monotonic_ns() - self.heard_ns
        return self.role == "leader" or silent_ns < self.settings.election_timeout_ns[0]

    def on_vote(self, voter: NodeId, vote: Vote) -> None:
        """Count a vote, if it is for the present election."""
        if vote.term > self.term:
            self.become_follower(vote.term)
        elif self.role == "candidate" and vote.term == self.term:
            counted = self.votes if vote.granted else self.refusals
            if voter not in counted:
                counted.append(voter)
                self.count_votes()

    def count_votes(self) -> None:
        """Lead once a majority, of both sets while they are joint, has granted its vote."""
        if self.configuration.election(self.votes, self.refusals) == "won":
            self.become_leader()

    # the pre-vote (thesis §9.6)

    def begin_pre_vote(self) -> None:
        """Ask who would vote for this server; its term stays as it is until a majority would."""
        if self.role == "candidate":
            self.become_follower(self.term)
        self.leader = None
        self.polled = [self.node.id]
        self.reset_election_timer()
        for peer in self.other_voters():
            self.node.send(peer, PreVote(self.term + 1, self.log.last_id))
        self.count_pre_votes()

    def on_pre_vote(self, candidate: NodeId, request: PreVote) -> None:
        """Answer what the vote would be: no to a worse log, and no while this server hears a leader."""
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
        """Become a candidate once a majority would vote for this server."""
        if self.polled is not None and self.configuration.election(self.polled) == "won":
            self.become_candidate()

    # hearing a leader, or a quorum

    def follow(self, leader: NodeId, term: int) -> None:
        """Take the sender of a current leader's message as the leader: a term has only one (§5.2)."""
        if self.leader != leader or term > self.term:  # candidates, and servers in a pre-vote, have none
            if term > self.term or self.role != "follower":
                self.become_follower(term)
            self.leader, self.polled = leader, None
            self.timeout_ns = self.drawn_timeout_ns()
            self.ask_again()
        self.patience = 0
        if self.notes_hearing:
            self.heard_ns = self.node.monotonic_ns()
        self.node.set_timer("election", self.timeout_ns)  # one draw for each leader is as good as one for each message

    def on_quorum(self) -> None:
        """CheckQuorum: step down if no quorum has answered for an election time-out (thesis §6.2)."""
        active = [self.node.id, *(peer for peer, follower in self.progress.items() if follower.active)]
        if self.configuration.election(active) != "won":
            self.become_follower(self.term)
            return
        for follower in self.progress.values():
            follower.active = False
        self.node.set_timer("quorum", self.settings.election_timeout_ns[1])
