"""One replica of a group, put together from its parts."""

from typing import Any, ClassVar

from splitbrain.actors.protocols.multi_raft.messages import (
    Absorb,
    Absorbed,
    HasRoom,
    Move,
    Removed,
    Rest,
    Resting,
    Room,
)
from splitbrain.actors.protocols.multi_raft.moves import Moves
from splitbrain.actors.protocols.multi_raft.sleep import Sleep
from splitbrain.actors.protocols.multi_raft.splits import Splits
from splitbrain.actors.protocols.raft.messages import PreVote, RequestVote
from splitbrain.actors.protocols.raft.raft import Raft


class Replica(Splits, Sleep, Moves):
    """A Raft server for one range of the keys, which can split, merge, sleep and move."""

    def on_move(self, _: int, asked: Move) -> None:
        """Move this group's replica off a server that holds too many. That server may know outdated members."""
        members = {*self.configuration.voters, asked.coming}
        if self.role == "leader" and not self.region_limit(members).excess(sorted(members - {asked.leaving})):
            self.move(asked.leaving, asked.coming)

    handlers: ClassVar[dict[Any, Any]] = {
        **Raft.handlers,
        Rest: Sleep.on_rest,
        Resting: Sleep.on_resting,
        Room: Splits.on_room,
        HasRoom: Splits.on_has_room,
        Absorb: Splits.on_absorb,
        Absorbed: Splits.on_absorbed,
        Move: on_move,
        Removed: Moves.on_removed,
        PreVote: Moves.on_pre_vote,
        RequestVote: Moves.on_request_vote,
    }
