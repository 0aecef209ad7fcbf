"""Quiescence: a leader whose followers hold and have committed all of its log puts the group to sleep.

Once all followers have agreed, the leader sends no more heartbeats. Its server still sends one heartbeat to each other
server, for all groups, and if it falls silent or restarts, the followers wake up. So does any replica that gets a
message. Sleep affects when elections begin, never which server wins them.
"""

from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.multi_raft.messages import Rest, Resting
from splitbrain.actors.protocols.multi_raft.replica_base import ReplicaBase


class Sleep(ReplicaBase):
    """Stops and resumes a replica's heartbeats."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.asleep = False
        self.resting: set[NodeId] = set()  # followers that sleep, as far as this leader knows

    def wake(self, *, is_led: bool = True) -> None:
        self.resting.clear()
        if not self.asleep:
            return
        self.asleep = False
        if self.role != "leader":
            if is_led:
                self.heard_ns = self.node.monotonic_ns()  # else it would vote against a leader that was only idle
            self.reset_election_timer()
            return
        if self.settings.check_quorum:
            for follower in self.progress.values():
                follower.active = True  # no follower was contacted during the sleep
            self.node.set_timer("quorum", self.settings.quorum_period_ns)
        self.node.set_timer("heartbeat", 0)
        self.send_heartbeats()

    def on_quorum(self) -> None:
        """A sleeping follower counts as active if its server sends heartbeats."""
        for peer, follower in self.progress.items():
            if peer in self.resting and self.server.neighbours.hears(peer):
                follower.active = True
        super().on_quorum()

    def on_heartbeat(self) -> None:
        """Send heartbeats, or put an idle group to sleep. The server calls this for all groups at once."""
        if not self.settings.sleep or not self.is_idle():
            self.resting.clear()
            super().on_heartbeat()
        elif len(self.resting) < len(self.progress):
            self.node.set_timer("heartbeat", self.settings.heartbeat_every_ns)
            for peer in self.progress:
                if peer not in self.resting:
                    self.node.send(peer, Rest(self.term, self.commit))
        else:
            self.asleep = True
            self.node.cancel_timer("quorum")

    def is_idle(self) -> bool:
        """Whether all replicas hold all of the log, it is committed, and no request is waiting."""
        last = self.log.last_index
        waits = self.waiting or self.early_reads or self.unconfirmed or self.goal or self.transferee is not None
        return not waits and self.commit == last and all(follower.match == last for follower in self.progress.values())

    def on_rest(self, leader: NodeId, rest: Rest) -> None:
        """Go to sleep, if this replica follows that leader and has committed all of its log."""
        rests = (rest.term, leader, "follower") == (self.term, self.leader, self.role)
        rests = rests and self.commit == rest.index == self.log.last_index and not self.asked and not self.later_reads
        if rests:
            self.asleep = True
            self.node.cancel_timer("election")
        self.node.send(leader, Resting(self.term, rest.index, rests))

    def on_resting(self, peer: NodeId, answer: Resting) -> None:
        """Count a follower that sleeps, if nothing has happened since; send entries to one that can't."""
        follower = self.heard_from(peer, answer.term, 0)
        if follower is None:
            return
        if not answer.rests:
            self.send_entries([(peer, follower)], heartbeat=True)
        elif answer.index == self.log.last_index:
            self.resting.add(peer)
