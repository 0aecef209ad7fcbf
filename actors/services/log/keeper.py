"""The coordinator of a partitioned log (the system `keeper`), on one server or replicated by Raft.

It tracks the leader of each partition (`leaders.py`), the consumers and their offsets (`members.py`), and the outcomes
of producers' transactions (`producers.py`).
"""

from typing import ClassVar

from splitbrain.actors.events.streams import Evicted, GroupsRestored, Rebalanced
from splitbrain.actors.message import Event
from splitbrain.actors.services.log.leaders import KeeperSettings
from splitbrain.actors.services.log.producers import Producers


class Keeper(Producers):
    """The coordinator: Kafka's controller, group coordinator and transaction coordinator in one service."""

    settings_type = KeeperSettings
    only_coordinates = True
    events: ClassVar[tuple[type[Event], ...]] = (*Producers.events, Rebalanced, Evicted, GroupsRestored)
