"""Mutants of the bully election and of gossip that reuse a number after a restart."""

from splitbrain.actors.message import Value
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.bully import Bully
from splitbrain.actors.protocols.gossip import Gossip
from splitbrain.chaos.zoo.fact import Fact


class RoundsShared(Bully):
    """After a restart continues from the last term that it knew (it may have missed the leader of the next one)."""

    def new_series(self, known: int) -> int:
        """Bug: continues with the next term."""
        return known + 1


class RoundsForgotten(RoundsShared):
    """Counts terms from 0 again after a restart (after a power cut a term has a second leader)."""

    def enter_round(self, election: int) -> None:
        self.round = election


class VersionsReused(Gossip):
    """Restarts its version numbers from what it has received since a crash (two rumours get the same version)."""

    def begin(self, value: Value) -> None:
        self.learn((self.version[0] + 1, self.node.id), value)


BULLY: dict[str, type[Actor]] = {"rounds-shared": RoundsShared, "rounds-forgotten": RoundsForgotten}
GOSSIP: dict[str, type[Actor]] = {"versions-reused": VersionsReused}

BULLY_FACTS = {
    "rounds-shared": Fact("one leader a round", "a bug fixed in splitbrain"),
    "rounds-forgotten": Fact("one leader a round", "general knowledge"),
}
GOSSIP_FACTS = {"versions-reused": Fact("everybody hears the latest", "general knowledge")}
