"""The swarms of hunts that come along, each made when a test first asks for it: that takes seconds."""

from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.tools.search.hunt.swarm import Swarm, swarm_of

HUNTED = ("hunt-raft", "hunt-dynamo")


class Swarms(dict[str, Swarm]):
    """The name of an experiment -> its swarm."""

    def __missing__(self, name: str) -> Swarm:
        self[name] = swarm_of(CATALOG / f"{name}.yaml")
        return self[name]


SWARMS = Swarms()
