"""Raft's invariants, which the checker `invariants` asserts after each handler.

They are the steps of the safety argument (§5.4.3; thesis §6.4.1). A bug breaks one of them at once, whereas it may
take several more faults, in the right order, until a client gets a wrong answer.
"""

from collections.abc import Mapping

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Growing
from splitbrain.actors.protocols.raft.base import FORCED_TERMS
from splitbrain.actors.protocols.raft.elections import Elections
from splitbrain.actors.protocols.raft.membership import Membership
from splitbrain.actors.protocols.raft.reads import Reads
from splitbrain.actors.state.configuration import overlap
from splitbrain.actors.state.log import LogId
from splitbrain.actors.state.quorum_system import disjoint_quorums


class Invariants(Elections, Reads, Membership):
    """The invariants of one server, and those between a leader and its peers."""

    def check(self) -> None:
        """The invariants of one server."""
        log, commit, configuration = self.log, self.commit, self.configuration
        assert self.applied == commit, "committed entries are applied at once"
        assert log.start <= commit <= log.last_index, "what is committed is here or in the snapshot"
        assert log.start == 0 or self.snapshot is not None, "what was dropped is in a snapshot"
        latest = self.in_force()
        assert configuration is latest or configuration == latest, "the latest configuration is in force"
        if self.forced is not None:
            last_forced = max(self.forced.forced, self.configurations[-1][1].forced)
            assert configuration.forced == last_forced, "members never go back behind a forced quorum"
            assert configuration.witnesses == self.configurations[-1][1].witnesses, "the log says who is a witness"
        assert self.rotten is None or self.role == "follower", "a server that lost entries to bit rot does not stand"
        assert self.role == "follower" or not self.is_witness, "a witness does not stand"
        if self.role == "leader":
            self.check_leader()
            return
        assert not self.waiting, "only a leader has clients that wait"
        assert not self.progress, "only a leader has followers"
        if self.role == "candidate":
            assert self.voted_for == self.node.id, "a candidate has voted for itself"
            assert self.is_needed(), "a candidate is a voter, or was one until a change that may not be committed"

    def check_leader(self) -> None:
        """The invariants of a leader and of its record of followers."""
        assert self.leader == self.node.id, "a leader knows that it leads"
        assert self.voted_for == self.node.id, "a leader has voted for itself"
        now = self.configuration
        others = {*now.voters, *now.outgoing, *now.learners} - {self.node.id}
        assert self.progress.keys() == others, "a leader follows the progress of all other members"
        last = self.log.last_index
        for follower in self.progress.values():
            assert follower.match < follower.next, "a follower is not sent what it is known to hold"
            assert follower.match <= last, "a follower holds no more than its leader"
        if self._has_own_quorums:
            self.check_quorums_intersect()

    def check_quorums_intersect(self) -> None:
        """The premise of the safety argument, which majorities always meet; see `quorum_system.py`."""
        quorums = self.quorum_system
        for voters in self.configuration.voter_sets:
            disjoint = disjoint_quorums(quorums, quorums.within_service(voters))
            assert disjoint is None, (
                f"each election quorum must intersect each {disjoint.purpose} quorum, "
                f"but {_listed(disjoint.election)} and {_listed(disjoint.other)} share no server"
            )

    def check_with_peers(self, peers: Mapping[NodeId, Invariants]) -> None:
        """Assert what a leader assumes about the other servers."""
        if self.role != "leader":
            return
        committed = self.log.id_at(self.commit)
        if committed.term < self.term and self.configurations[-1][0] <= self.commit and not self.forced:
            self.check_votes(peers)  # while its members are those that elected it
        for node, peer in peers.items():
            if peer.commit < self.commit and not peer.log.holds(committed):
                assert not peer.can_win(peers), "no server that lacks a committed entry can be elected"
            elif peer.term <= self.term and peer.configuration != self.configuration and peer.can_win(peers):
                assert overlap(peer.configuration, self.configuration), "the quorums of possible leaders overlap"
            if peer.term == self.term:
                if peer.leader == self.leader and node in self.progress:
                    self.check_match(peer, self.progress[node].match)
            elif peer.role == "leader" and peer.term < self.term and peer.era() == self.era():
                assert not peer.holds_lease(), "no server leads while an earlier leader holds its lease"

    def check_votes(self, peers: Mapping[NodeId, Invariants]) -> None:
        """Election safety: a new leader has a quorum's votes; servers that are down or in a later term may count."""
        me, term = self.node.id, self.term
        others = [
            node for node, peer in peers.items() if peer.term <= term and (peer.term, peer.voted_for) != (term, me)
        ]
        voted = [node for node in self.configuration.members if node not in others]
        assert self.quorum_system.elects(self.configuration, voted), "a leader has the votes of a quorum"

    def can_win(self, peers: Mapping[NodeId, Invariants]) -> bool:
        """Whether the running servers would elect this one, perhaps after a restart; False after a forced quorum."""
        if self.rotten or not self.is_needed():
            return False
        last = self.log.last_id
        votes = [node for node, peer in peers.items() if not peer.rotten and peer.last_on_disk() <= last]
        won = self.quorum_system.elects(self.configuration, votes)
        return won and not any(peer.forced or peer.era() for peer in peers.values())

    def last_on_disk(self) -> LogId:
        """The end of its log, without the entries that a leader is still writing to its disk."""
        is_writing = self.settings.parallel_write and self.stored > self.log.start
        return self.log.id_at(self.stored) if is_writing else self.log.last_id

    def era(self) -> int:
        """The number of the forced quorum behind its configuration; 0: none. Quorums of two eras need not overlap."""
        return self.configuration.forced // FORCED_TERMS

    def check_match(self, peer: Invariants, match: int) -> None:
        """A follower's disk may have lost the entry at its match index, but it never holds a different one there."""
        mine, theirs = self.log, peer.log
        if mine.start <= match and theirs.start <= match <= theirs.last_index:
            assert mine.term_at(match) == theirs.term_at(match), "a follower acknowledges only entries of its leader"

    def grows(self) -> dict[Growing, int]:
        """The values that never decrease: the term, the commit index, and a leader's match indexes within its term.

        A vote in a term must never be lost, or the server could vote twice. Neither may entries of the current term,
        because their leader may have counted them.
        """
        term, last = self.term, self.log.last_id
        restarts = ("since it started over, for the time", self.lives) if self.lives else ()
        monotonic: dict[Growing, int] = {
            "term": term,
            ("commit index", *restarts): self.commit,
            ("number of votes given in term", term): 0 if self.voted_for is None else 1,
            ("last entry of term", term): last.index if last.term == term else 0,
        }
        for peer, follower in self.progress.items():
            if follower.losses:
                lost = "since its disk lost some, for the time", follower.losses
                monotonic["match of node", peer, "in term", term, *lost] = follower.match
            else:
                monotonic["match of node", peer, "in term", term] = follower.match
        return monotonic


def _listed(servers: frozenset[NodeId]) -> str:
    return "{" + ", ".join(f"n{server + 1}" for server in sorted(servers)) + "}"
