"""The leader's view of a partition's followers, from which it computes which records are committed.

A record is committed once all **in-sync** replicas have it. A follower that falls behind leaves the in-sync set, and
returns when it has caught up. The coordinator decides that, because it picks the next leader from this set. Until it
replies, the leader counts both the old and the proposed set, since the coordinator may be using either.
"""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.actors.flow import Failed, Promise
from splitbrain.actors.message import NodeId
from splitbrain.actors.services.log.partition import Partition


class Lead(NamedTuple):
    """A partition's leader and in-sync set, as the coordinator stores them. Each change has a larger version."""

    version: int
    epoch: int  # the leader epoch
    leader: NodeId  # -1 if no replica is known to have all committed records
    in_sync: tuple[NodeId, ...]


class Leading:
    """A leader's state for one partition during one epoch."""

    def __init__(self, me: NodeId, lead: Lead, partition: Partition, replicas: Sequence[NodeId], now_ns: int) -> None:
        self.me = me
        self.lead = lead
        self.partition = partition
        self.began = partition.end  # an earlier leader may have committed everything before this offset
        self.ends: dict[NodeId, int] = {}  # each follower's log end, once it has fetched
        self.caught_up_ns = dict.fromkeys(
            (replica for replica in replicas if replica != me), now_ns
        )  # when last caught up
        self.asked = dict.fromkeys(self.caught_up_ns, (now_ns, 0))  # (time of its last fetch, this log's end then)
        self.proposed: set[NodeId] = set()
        self.proposing = False  # whether a proposal is in flight
        self.waiting: list[tuple[int, Promise]] = []  # (offset, promise resolved when it is committed)

    def hears(self, follower: NodeId, end: int, now_ns: int) -> None:
        """Record that a follower has everything before this offset."""
        last_fetch_ns, end_then = self.asked[follower]
        if end >= self.partition.end:
            self.caught_up_ns[follower] = now_ns
        elif end >= end_then:
            self.caught_up_ns[follower] = max(self.caught_up_ns[follower], last_fetch_ns)
        self.asked[follower] = now_ns, self.partition.end
        self.ends[follower] = max(end, self.ends.get(follower, 0))  # messages may overtake one another

    def committed(self) -> int:
        """The high watermark: the offset up to which all in-sync and proposed replicas have everything."""
        counting = {*self.lead.in_sync, *self.proposed} - {self.me}
        return max(
            self.partition.high, min((self.ends.get(replica, 0) for replica in counting), default=self.partition.end)
        )

    def fail_waiting(self, error: str) -> None:
        """Fail the requests that wait for a commit."""
        waiting, self.waiting = self.waiting, []
        for _, promise in waiting:
            promise.end(why=Failed(error))

    def wanted(self, now_ns: int, lag_ns: int) -> tuple[NodeId, ...]:
        """The replicas that should be in sync: this one, and the followers that keep up."""
        return tuple(
            sorted((self.me, *(follower for follower in self.caught_up_ns if self.keeps_up(follower, now_ns, lag_ns))))
        )

    def keeps_up(self, follower: NodeId, now_ns: int, lag_ns: int) -> bool:
        """Whether a follower should be in sync. To rejoin, it needs all records that any leader may have committed."""
        floor = max(self.partition.high, self.began)
        has_caught_up = follower in self.lead.in_sync or self.ends.get(follower, -1) >= floor
        return has_caught_up and now_ns - self.caught_up_ns[follower] < lag_ns
