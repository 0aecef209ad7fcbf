"""Heartbeats renew the bound of stale reads, so that a server can answer for all of `staleness` after a fault.

A heartbeat alone proves nothing: it may have been delayed, or come from a leader that is deposed without knowing. So a
follower answers each round of heartbeats with a request for a read index (thesis §6.4), which carries the time of its
own clock. The leader confirms it with its next round, and starts none for it. No two clocks are ever compared.
"""

from typing import TYPE_CHECKING

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.raft.messages import Renew, Renewed

if TYPE_CHECKING:
    from splitbrain.actors.protocols.raft.base import RaftBase


class Renewal(msgspec.Struct, frozen=True):
    """A leader's answer to a follower, which waits until a quorum has answered a round."""

    round: int
    follower: NodeId
    answer: Renewed


class Freshness(msgspec.Struct):
    """Advances one server's `confirmed_ns`."""

    heard_round: int = 0  # in the leader's last message
    renewals: list[Renewal] = []  # as the leader, in the order of their rounds

    # a follower's side

    def on_round(self, raft: RaftBase, leader: NodeId, number: int) -> None:
        """Request one renewal for each round."""
        if number != self.heard_round and not raft.is_witness:
            self.heard_round = number
            raft.node.send(leader, Renew(raft.node.incarnation, raft.node.monotonic_ns()))

    def on_renewed(self, raft: RaftBase, _: NodeId, answer: Renewed) -> None:
        """Accept a renewal, unless this server lags behind it, or has restarted its clock since the request."""
        if answer.request.incarnation == raft.node.incarnation and answer.index <= raft.applied:
            _confirm(raft, answer.request.asked_ns)

    # the leader's side

    def on_renew(self, raft: RaftBase, follower: NodeId, request: Renew) -> None:
        if _knows_all_commits(raft):
            self.renewals.append(Renewal(raft.round + 1, follower, Renewed(request, raft.commit)))

    def on_round_answered(self, raft: RaftBase) -> None:
        """Renew the followers that waited for this round, and this server, which may yet step down."""
        while self.renewals and self.renewals[0].round <= raft.answered_round:
            renewal = self.renewals.pop(0)
            raft.post(renewal.follower, renewal.answer)
        sent_ns = raft.sent_rounds.get(raft.answered_round)
        if sent_ns is not None and _knows_all_commits(raft):
            _confirm(raft, sent_ns)


def _knows_all_commits(raft: RaftBase) -> bool:
    """Whether it leads, and has committed an entry of its term, and so all that earlier leaders had committed."""
    return raft.role == "leader" and raft.log.term_at(raft.commit) == raft.term


def _confirm(raft: RaftBase, time_ns: int) -> None:
    raft.confirmed_ns = max(raft.confirmed_ns or 0, time_ns)
