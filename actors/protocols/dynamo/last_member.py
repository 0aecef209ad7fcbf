"""The ring keeps a member, even if the sides of a partition have removed each other as dead.

No server can prevent these removals, since it can't distinguish a dead member from one that is cut off. So they are
undone when the sides meet again. The last commands then apply anew: the members leave one by one and hand over their
keys, and the last one refuses.
"""

from typing import ClassVar

from splitbrain.actors.events.replicas import Owned
from splitbrain.actors.message import NodeId
from splitbrain.actors.protocols.dynamo.membership_gossip import LEFT, NORMAL, Exchange, Rumour
from splitbrain.actors.protocols.dynamo.refusals import Refusals
from splitbrain.actors.protocols.dynamo.ring import seat_of
from splitbrain.actors.protocols.dynamo.write import Target
from splitbrain.actors.state.consistency import Requirements


class LastMember(Refusals):
    """Returns to the ring if no other server has this one's keys, or the ring has no member."""

    def hear(self, rumours: tuple[Rumour, ...]) -> None:
        """See `Gossip.hear`. The only member takes part in every change, so it hears of others only after a split."""
        was_alone = bool(rumours) and self.is_only_member() and not self.changers()
        super().hear(rumours)
        if was_alone and not self.is_only_member():
            self.reconsider(self.last_command(self.node.id))
            if self.store:
                self.stay()

    def is_only_member(self) -> bool:
        """Whether the ring consists of this server, which is not leaving it."""
        return len(self.ring.members) == 1 and self.record_of(self.node.id).place == NORMAL

    def is_ring_empty(self) -> bool:
        """Whether no server is a member; `ring` then has this one as a placeholder."""
        members = self.ring.members
        return len(members) == 1 and not self.is_member(members[0].node)

    def on_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        """See `RingView.on_exchange`; a single rumour is no proof of an empty ring, for that of a join may be late."""
        super().on_exchange(peer, exchange)
        if not self.away and self.is_ring_empty() and self.must_return():
            self.stay()

    def must_return(self) -> bool:
        """Whether this server refills an empty ring: all former members that have keys do, and the last to leave."""
        left = [record for record in self.records.values() if record.place == LEFT and self.is_up(record.node)]
        mine = self.record_of(self.node.id)
        return mine in left and (bool(self.store) or mine.since == max(record.since for record in left))

    def stay(self) -> None:
        """Announce that this server is a member, later than every removal of it that it has heard of."""
        mine = self.record_of(self.node.id)
        is_taken = any(seat_of(self.record_of(node)) == seat_of(mine) for node in filter(self.is_member, self.others))
        self.describe_self(place=NORMAL, seat=self.free_seat() if is_taken else mine.seat, since=self.next_change())

    def enough(self, needs: Requirements, targets: list[Target]) -> bool:
        """See `Writes.enough`; an empty ring has no replicas."""
        return super().enough(needs, targets) and not self.is_ring_empty()

    def tell_owned(self) -> None:
        """See `RingView.tell_owned`; the placeholder of an empty ring is no member."""
        if self.is_ring_empty():
            self.node.emit(Owned(0, 0))
        else:
            super().tell_owned()

    handlers: ClassVar = {**Refusals.handlers, Exchange: on_exchange}
