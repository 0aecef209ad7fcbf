"""Mutants of `keeper`, the logs' coordinator: they elect a broker that lacks records, or mishandle transactions."""

from typing import Any

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.node import Actor
from splitbrain.actors.services.log.keeper import Keeper
from splitbrain.actors.services.log.leading import Lead
from splitbrain.actors.services.rows import Name
from splitbrain.chaos.zoo.fact import Fact
from splitbrain.chaos.zoo.log import EFFECT, SEQUENCE, SPLITBRAIN


class OldLeaderReturns(Keeper):
    """Lets a restarted broker stay the leader: a proposal from before the restart may come late, and count."""

    def lead_anew(self, log: str, broker: NodeId) -> None:
        """Bug: does not start a new leader epoch."""


class OldProposalCounts(Keeper):
    """Accepts a proposal that is based on an outdated state: a replica that fell behind since is in sync again."""

    def is_current(self, lead: Lead, version: int) -> bool:
        return True


class ElectsAnybody(Keeper):
    """Elects any live replica, even one that is not in sync."""

    def without_the_silent(self, log: str, number: int) -> Lead:
        lead = self.leads[log][number]
        others = tuple(broker for broker in self.replicas.get(log, {number: ()})[number] if self.is_alive(broker))
        if self.is_alive(lead.leader) or not others:
            return super().without_the_silent(log, number)
        return Lead(lead.version + 1, lead.epoch + 1, others[-1], others)


class MarksForgotten(Keeper):
    """Does not resume writing transactions' end markers after a restart: readers get stuck."""

    def under(self, kind: str) -> list[tuple[str, Any]]:
        return [] if kind == "ending/" else super().under(kind)


class AwaitsLastMarks(Keeper):
    """Restarts a producer once its last transaction's markers are written, ignoring earlier ones."""

    async def mark(self, identity: int, life: int, committed: bool, partitions: tuple[str, ...], before: Any) -> None:
        await super().mark(identity, life, committed, partitions, None)


class CommitsUnfenced(Keeper):
    """Lets a consumer commit offsets of partitions that it has lost: records are duplicated."""

    def offsets(self, name: str, member: str, commits: Any, serial: int = 0, epochs: Any = ()) -> dict[str, Value]:
        return {f"offset/{name}/{number}": offset for number, _, offset in commits}


class CommitsCopies(Keeper):
    """Commits each transaction of a client's request, though a copy of the request was committed before."""

    def only_once(self, request: Name) -> dict[str, Value]:
        return {}


class AbortLiftsFence(Keeper):
    """Answers a fenced producer's abort with the next epoch, until it shares the transaction of its successor."""

    def owns(self, name: str, identity: int, life: int) -> bool:
        current_identity, current_epoch, _ = self.producer(name)
        return current_identity == identity and life <= current_epoch


class TrustsEmptyBroker(Keeper):
    """Keeps a broker in sync that has lost its disk: as the leader it truncates the others."""

    def check_disk(self, log: str, broker: NodeId, disk: int) -> None:
        """Bug: does not compare the broker's disk with the one that it had."""


KEEPER: dict[str, type[Actor]] = {
    "old-leader-returns": OldLeaderReturns,
    "old-proposal-counts": OldProposalCounts,
    "elects-anybody": ElectsAnybody,
    "marks-forgotten": MarksForgotten,
    "awaits-last-marks": AwaitsLastMarks,
    "commits-unfenced": CommitsUnfenced,
    "commits-copies": CommitsCopies,
    "abort-lifts-fence": AbortLiftsFence,
    "trusts-empty-broker": TrustsEmptyBroker,
}
KEEPER_FACTS = {
    "old-leader-returns": Fact(SEQUENCE, "general knowledge", hunted=False),
    "old-proposal-counts": Fact(SEQUENCE, "Kafka, improvement proposal 497", hunted=False),
    "elects-anybody": Fact(SEQUENCE, "Kafka's unclean elections", hunted=False),
    "marks-forgotten": Fact(EFFECT, "general knowledge", hunted=False),
    "awaits-last-marks": Fact(SEQUENCE, SPLITBRAIN, hunted=False),
    "commits-unfenced": Fact(EFFECT, "Kafka, improvement proposal 447", hunted=False),
    "commits-copies": Fact(EFFECT, SPLITBRAIN, hunted=False),
    "abort-lifts-fence": Fact(SEQUENCE, "Kafka, improvement proposal 98", hunted=False),
    "trusts-empty-broker": Fact(SEQUENCE, "Kafka, improvement proposal 966", hunted=False),
}
