"""Failback: a leader hands over to a healthy voter that comes earlier in `leader_priority`.

Elections ignore priorities, so a failover takes as long as without them. Afterwards:

1. A follower that outranks its leader probes the voters and its own disk. While it keeps up with the log and a majority
   answers quickly, it reports that it is `Eligible`.
2. The leader probes too, and accepts the reports of a follower that reaches every voter that it reaches itself, with a
   disk that is not much slower. Otherwise a voter that lost contact would start the next election.
3. When the best follower's reports have had no gap for some time-outs, the leader stops proposing, and answers its open
   commands. Then it steps down, and sends that follower `TimeoutNow` (thesis §3.10).

No probe shows that a server will fail again. So the wait doubles whenever a rank loses the lead soon after getting it.

Sources: MongoDB's priority takeover, and CockroachDB's lease preferences.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.election import FailedBack
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import DiskProbe, Eligible, LinkProbe, LinkProbed, TimeoutNow
from splitbrain.actors.protocols.raft.settings import RaftSettings

if TYPE_CHECKING:
    from splitbrain.actors.protocols.raft.base import RaftBase

RETURN_TIMEOUTS = 3  # the wait for a server that has returned, in longest election time-outs; for others it is one
BRIEF_WAITS = 5  # a leadership that is shorter than this many waits doubles the next one
MOST_DOUBLINGS = 3


class Trip(msgspec.Struct):
    """A voter's latest answer to a probe."""

    at_ns: int
    rtt_ns: int


class Streak(msgspec.Struct):
    """The times of a follower's first and last accepted reports, with no gap between them."""

    since_ns: int
    last_ns: int


class Failback(msgspec.Struct):
    """One server's state. Times are by its monotonic clock."""

    ranks: dict[NodeId, int]  # the index of each server in `leader_priority`; servers that it omits come last
    is_stopping: bool = False  # whether a planned stop has begun
    # the leaders that it has known
    term: int = 0
    leader: NodeId | None = None
    previous: NodeId | None = None  # the leader before `leader`
    led_since_ns: int = 0
    doublings: dict[int, int] = {}  # of the wait, by rank
    # its probes
    trips: dict[NodeId, Trip] = {}
    sync_ns: int = 0  # how long its disk took last
    leader_commit: int = 0  # in the leader's latest answer
    due_index: int = 0  # `leader_commit` one probe ago: its log must have it by now
    # as the leader
    streaks: dict[NodeId, Streak] = {}
    successor: NodeId | None = None  # during a hand-over
    closed_ns: int = 0  # when that began
    stop_probed_ns: int | None = None  # when it probed for a successor at a planned stop

    def on_leader(self, raft: RaftBase, leader: NodeId) -> None:
        """Note a leader that this server begins to follow, or has become."""
        if raft.term > self.term:
            self.note_leader(raft, leader)
        self.term, self.streaks, self.successor = raft.term, {}, None
        if self.ranks[raft.node.id] < self.ranks[leader]:
            raft.node.set_timer("failback", 0)

    def note_leader(self, raft: RaftBase, leader: NodeId) -> None:
        """Record a change of leader. If the lead has moved to a worse rank, adjust the wait for its return."""
        now_ns = raft.node.monotonic_ns()
        if self.leader is not None and self.ranks[self.leader] < self.ranks[leader]:
            is_brief = now_ns - self.led_since_ns < BRIEF_WAITS * self.return_wait_ns(raft, self.leader)
            if is_brief and self.previous is not None:  # else it has not seen that leadership begin
                self.double_wait(self.leader)
            else:
                self.doublings.pop(self.ranks[self.leader], None)
        self.previous, self.leader, self.led_since_ns = self.leader, leader, now_ns

    def double_wait(self, server: NodeId) -> None:
        rank = self.ranks[server]
        self.doublings[rank] = min(self.doublings.get(rank, 0) + 1, MOST_DOUBLINGS)

    def return_wait_ns(self, raft: RaftBase, server: NodeId) -> int:
        return RETURN_TIMEOUTS * raft.settings.election_timeout_ns[1] << self.doublings.get(self.ranks[server], 0)

    def on_timer(self, raft: RaftBase) -> None:
        """Continue a hand-over, or probe for as long as one may come."""
        if raft.role != "leader":
            if raft.leader is not None and self.ranks[raft.node.id] < self.ranks[raft.leader]:
                self.offer(raft, raft.leader)
        elif self.successor is not None:
            self.hand_over(raft, self.successor)
        else:
            self.streaks = {peer: streak for peer, streak in self.streaks.items() if is_recent(raft, streak.last_ns)}
            if self.streaks:
                self.probe(raft)

    # probes

    def probe(self, raft: RaftBase) -> None:
        """Time the links to the voters, which bypass the disks, and this server's own disk."""
        node = raft.node
        for peer in raft.others():
            if raft.configuration.is_voter(peer):
                node.send_unsaved(peer, LinkProbe(node.monotonic_ns()))
        node.save(probed=True)
        node.send(node.id, DiskProbe(node.monotonic_ns()))
        node.set_timer("failback", probe_every_ns(raft.settings))

    def on_link_probe(self, raft: RaftBase, peer: NodeId, probe: LinkProbe) -> None:
        raft.node.send_unsaved(peer, LinkProbed(probe.sent_ns, raft.commit))

    def on_link_probed(self, raft: RaftBase, peer: NodeId, answer: LinkProbed) -> None:
        now_ns = raft.node.monotonic_ns()
        self.trips[peer] = Trip(now_ns, now_ns - answer.sent_ns)
        if peer == raft.leader:
            self.leader_commit = answer.commit

    def on_disk_probe(self, raft: RaftBase, _: NodeId, probe: DiskProbe) -> None:
        self.sync_ns = raft.node.monotonic_ns() - probe.sent_ns

    def reached(self, raft: RaftBase) -> dict[NodeId, int]:
        """The round trip to each voter that has answered recently, and to this server itself."""
        trips = {peer: trip.rtt_ns for peer, trip in self.trips.items() if is_recent(raft, trip.at_ns)}
        return {**trips, raft.node.id: 0}

    # the follower

    def offer(self, raft: RaftBase, leader: NodeId) -> None:
        """Report to the leader if this server could lead now, and probe again."""
        if self.is_stopping or raft.lacks_promises() or not raft.configuration.may_lead(raft.node.id):
            raft.node.set_timer("failback", probe_every_ns(raft.settings))
            return
        reached, settings = self.reached(raft), raft.settings
        near = [peer for peer, rtt_ns in reached.items() if rtt_ns < settings.failback_majority_rtt_ns]
        is_connected = leader in reached and reached[leader] < settings.failback_leader_rtt_ns
        keeps_up = raft.log.last_id.term == raft.term and raft.log.last_index >= self.due_index
        if is_connected and keeps_up and raft.quorum_system.can_recover(raft.configuration, near):
            raft.node.send(leader, Eligible(raft.term, tuple(sorted(reached)), self.sync_ns))
        self.due_index = self.leader_commit
        self.probe(raft)

    # the leader

    def on_eligible(self, raft: RaftBase, peer: NodeId, report: Eligible) -> None:
        """Extend or restart a follower's streak, and begin a hand-over if it is the successor."""
        if raft.role != "leader" or report.term != raft.term or self.successor is not None:
            return
        if not self.streaks:
            self.probe(raft)
        now_ns, streak = raft.node.monotonic_ns(), self.streaks.get(peer)
        slowest_sync_ns = 2 * self.sync_ns + raft.settings.election_timeout_ns[0] // 10
        if streak is None or not is_recent(raft, streak.last_ns) or report.sync_ns > slowest_sync_ns:
            self.streaks[peer] = Streak(now_ns, now_ns)
            return
        streak.last_ns = now_ns
        reaches_all = self.reached(raft).keys() <= set(report.reached)
        if reaches_all and self.is_next(raft, peer) and raft.transferee is None and may_step_down(raft, peer):
            self.begin_hand_over(raft, peer)

    def is_next(self, raft: RaftBase, peer: NodeId) -> bool:
        """Whether a follower has waited long enough, and no better one is about to."""
        (shortest_ns, timeout_ns), streak = raft.settings.election_timeout_ns, self.streaks[peer]
        has_stayed = peer != self.previous and streak.since_ns - self.led_since_ns < shortest_ns
        is_trusted = has_stayed and self.ranks[peer] not in self.doublings
        if streak.last_ns - streak.since_ns < (timeout_ns if is_trusted else self.return_wait_ns(raft, peer)):
            return False
        better = [other for server, other in self.streaks.items() if self.ranks[server] < self.ranks[peer]]
        deadline_ns = self.return_wait_ns(raft, peer)  # for one that stays eligible, but never reaches all voters
        return not any(timeout_ns // 2 <= other.last_ns - other.since_ns <= deadline_ns for other in better)

    def best_at_stop(self, raft: RaftBase, peers: list[NodeId]) -> list[NodeId]:
        """The best of the peers that answer and have all of the log, else all; none while a better one may answer."""
        now_ns = raft.node.monotonic_ns()
        if self.stop_probed_ns is None:
            self.stop_probed_ns = now_ns
            self.probe(raft)
        reached = self.reached(raft)
        fit = [peer for peer in peers if peer in reached and raft.progress[peer].match == raft.log.last_index]
        best = min((self.ranks[peer] for peer in fit), default=None)
        may_improve = best != min(self.ranks[peer] for peer in peers)
        if may_improve and now_ns - self.stop_probed_ns < raft.settings.failback_majority_rtt_ns // 2:
            return []
        return [peer for peer in fit if self.ranks[peer] == best] or peers

    def begin_hand_over(self, raft: RaftBase, successor: NodeId) -> None:
        self.successor, self.closed_ns = successor, raft.node.monotonic_ns()
        raft.transferee = raft.node.id  # so it proposes nothing, and sends no TimeoutNow yet
        self.hand_over(raft, successor)

    def hand_over(self, raft: RaftBase, successor: NodeId) -> None:
        """Step down once no request is open, and the successor has all of the log. Give up after a time-out.

        A service's requests may take any time, so it gets only the shortest time-out to finish them.
        """
        node, (shortest_ns, longest_ns) = raft.node, raft.settings.election_timeout_ns
        waited_ns, is_closed = node.monotonic_ns() - self.closed_ns, raft.transferee == node.id
        if not is_closed or not may_step_down(raft, successor) or waited_ns >= longest_ns:
            if waited_ns >= longest_ns:
                self.double_wait(successor)
            if is_closed:
                raft.transferee = None
            self.successor, self.streaks = None, {}
            return
        is_replicated = raft.commit == raft.log.last_index == raft.progress[successor].match
        is_busy = waited_ns < shortest_ns and raft.is_service_busy is not None and raft.is_service_busy()
        if is_replicated and not is_busy:
            node.emit(FailedBack(raft.term, successor))
            node.send_unsaved(successor, TimeoutNow(raft.term))
            raft.become_follower(raft.term)
            self.note_leader(raft, successor)  # so that its wait doubles if it loses the election
        else:
            node.set_timer("failback", max(1, shortest_ns // 100))


def probe_every_ns(settings: RaftSettings) -> int:
    return max(1, settings.election_timeout_ns[0] // 4)


def is_recent(raft: RaftBase, at_ns: int) -> bool:
    """Whether at most one probe or report was lost since then."""
    return raft.node.monotonic_ns() - at_ns <= probe_every_ns(raft.settings) * 5 // 2


def may_step_down(raft: RaftBase, successor: NodeId) -> bool:
    """Whether the successor is a voter, and no membership change is under way that a new leader would refuse."""
    is_changing = raft.goal is not None or raft.leaving or raft.configurations[-1][0] > raft.commit
    return raft.configuration.may_lead(successor) and not is_changing


def delegated(method: Callable[..., None], part: str = "failback") -> Callable[..., None]:
    """A handler of Raft that calls a method of its `Failback`, or of the part in another attribute."""
    return lambda raft, *arguments: method(getattr(raft, part), raft, *arguments)
