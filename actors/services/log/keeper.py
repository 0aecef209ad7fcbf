"""The keeper of a partitioned log, on one server or on several by Raft.

It tracks the leader of each partition (`leaders.py`), the consumers and their offsets (`members.py`), and the outcomes
of producers' transactions (`producers.py`).
"""

from typing import ClassVar

from splitbrain.actors.events.streams import Evicted, GroupsRestored, Rebalanced
from splitbrain.actors.message import Event
from splitbrain.actors.services.log.leaders import KeeperSettings
from splitbrain.actors.services.log.producers import Producers


class Keeper(Producers):
    """One server of it, or the leader of several."""

    settings_type = KeeperSettings
    only_coordinates = True
    events: ClassVar[tuple[type[Event], ...]] = (*Producers.events, Rebalanced, Evicted, GroupsRestored)
