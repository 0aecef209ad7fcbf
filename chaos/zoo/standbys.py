"""Mutants of databases with standbys that lose acknowledged writes, or have two primaries."""

from collections.abc import Mapping, Sequence
from typing import Any

import msgspec

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.node import Actor
from splitbrain.actors.services.replicas.leading import Leading
from splitbrain.actors.services.replicas.log_shipping import LogShipping
from splitbrain.actors.services.replicas.messages import Lacking, Shipped
from splitbrain.actors.services.replicas.monitor import Lead, Monitor, Report
from splitbrain.chaos.zoo.fact import Fact


class CountsShippedLeading(Leading):
    """The primary state of `CountsShipped`."""

    def position_of(self, copies: int, own: int) -> int:
        return sorted((own, *(standby.shipped for standby in self.standbys.values())), reverse=True)[copies - 1]


class CountsShipped(LogShipping):
    """Acknowledges a write when it is shipped to a standby, instead of when the standby has saved it."""

    leading_type = CountsShippedLeading


class AppliesAfterGap(LogShipping):
    """Appends shipped entries even after a gap: entries are at other positions than in the primary's log."""

    def fits(self, shipped: Shipped) -> bool:
        return True


class GoesOnWithoutLease(LogShipping):
    """Stays the primary until it learns of another one, which may take a long time."""

    def may_go_on(self) -> bool:
        return self.leading is not None


class ReadsTooSoon(LogShipping):
    """Answers as the new primary before it knows which of the old one's writes were confirmed."""

    async def on_read(self, key: str) -> Value:
        self.as_primary()
        return self.values.get(key)


class TakesBackOneByOne(LogShipping):
    """Backs up one entry per rejection to find a standby's matching log, which is too slow."""

    def take_lacking(self, node: NodeId, lacking: Lacking) -> None:
        super().take_lacking(node, msgspec.structs.replace(lacking, last_term=self.term))


class PromotesTwice(Monitor):
    """Promotes another standby in the same term: standbys can't distinguish the two primaries."""

    def term_after(self, lead: Lead) -> int:
        return lead.term


class PromotesFirst(Monitor):
    """Promotes the first standby that reports, though another may have entries that this one lacks."""

    def is_enough(self, known: Mapping[NodeId, Report], alive: Sequence[NodeId]) -> bool:
        return True


class CountsTheDeaf(Monitor):
    """Counts a primary as healthy if its heartbeats arrive, though it gets no answers and has lost its lease."""

    async def on_beat(self, database: str, value: Any) -> Value:
        return await super().on_beat(database, Report(*value)._replace(hears=True))


class BlamesTheOthers(Monitor):
    """Counts all servers as dead when it was cut off itself, and promotes the first that it reaches again."""

    def hear(self, database: str, server: NodeId) -> None:
        self.heard_ns[server] = self.node.monotonic_ns()


class TrustsEmptyServer(Monitor):
    """Keeps a primary that has lost its disk."""

    def take_new_disk(self, database: str, server: NodeId, disk: int) -> None:
        """Bug: ignores that the server has a new disk."""


LOG_SHIPPING: dict[str, type[Actor]] = {
    "counts-shipped": CountsShipped,
    "applies-after-gap": AppliesAfterGap,
    "goes-on-without-lease": GoesOnWithoutLease,
    "reads-too-soon": ReadsTooSoon,
    "takes-back-one-by-one": TakesBackOneByOne,
}
MONITOR: dict[str, type[Actor]] = {
    "promotes-twice": PromotesTwice,
    "promotes-first": PromotesFirst,
    "counts-the-deaf": CountsTheDeaf,
    "blames-the-others": BlamesTheOthers,
    "trusts-empty-server": TrustsEmptyServer,
}

LINEAR = "linearizability"
SPLITBRAIN = "a bug fixed in splitbrain"

# `hunt-standbys` finds the hunted mutants within tens of runs.
LOG_SHIPPING_FACTS = {
    "counts-shipped": Fact(LINEAR, "general knowledge"),
    "applies-after-gap": Fact(LINEAR, "general knowledge"),
    "goes-on-without-lease": Fact(LINEAR, "Gray and Cheriton, 1989", hunted=False),
    "reads-too-soon": Fact(LINEAR, "Raft, section 8"),
    "takes-back-one-by-one": Fact("liveness", "Raft, section 5.3", hunted=False),
}
MONITOR_FACTS = {
    "promotes-twice": Fact("one leader a round", "general knowledge", hunted=False),
    "promotes-first": Fact(LINEAR, "general knowledge", hunted=False),
    "counts-the-deaf": Fact("liveness", SPLITBRAIN, hunted=False),
    "blames-the-others": Fact(LINEAR, SPLITBRAIN, hunted=False),
    "trusts-empty-server": Fact(LINEAR, SPLITBRAIN, hunted=False),
}
