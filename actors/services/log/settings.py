"""The settings of brokers."""

from collections.abc import Sequence
from typing import Annotated, ClassVar, Literal, TypeAlias

from splitbrain.actors.alternatives import HALF, Alternative, Alternatives
from splitbrain.actors.message import NodeId
from splitbrain.actors.request_formats import Policy
from splitbrain.actors.service import ServiceSettings
from splitbrain.actors.settings import MS, SECOND, DurationNs, Most, MutantName, Shards, Size

DAY = 86_400 * SECOND
_Bytes: TypeAlias = Annotated[Size, Most((1 << 64) - 1)]  # the largest integer that a message can hold


class BrokerSettings(ServiceSettings, frozen=True):
    """The settings of a broker."""

    partitions: Annotated[int, Most(2_000_000)] = 6  # the number of the log's partitions
    replicas: int = 3  # brokers that hold each partition
    min_in_sync: int = 2  # in-sync replicas that a write with acks: all needs
    lag_ns: DurationNs = 1 * SECOND  # a follower that lags for this long is out of sync
    fetch_every_ns: DurationNs = 100 * MS  # a follower fetches at least this often
    keeper: str = "keeper"  # the service that picks leaders
    retention_ns: DurationNs | None = None  # how long records are kept; none: for ever
    retention_size: _Bytes | None = None  # a record is removed once this many bytes follow it in its partition
    compact: bool = False  # whether only the last record of each key stays
    tombstones_ns: DurationNs = DAY  # with compact, how long a deletion (a record without a value) is kept
    producer_expiry_ns: DurationNs = DAY
    """A producer that writes nothing for this long is forgotten, and its duplicates are then stored."""
    mutant: MutantName | None = None
    spread: Literal["regions", "nodes"] = "regions"  # where a partition's replicas go; nodes: to consecutive brokers
    sync_every_ns: DurationNs = 0  # the time between syncs, which acknowledgements don't wait for; 0: sync each write

    _not_waits = ("retention_ns", "tombstones_ns", "producer_expiry_ns", "sync_every_ns")

    _alternatives: ClassVar[Alternatives] = (
        Alternative({"lag_ns": HALF}, ("failed", "slow")),
        Alternative({"min_in_sync": "1"}, ("failed", "too_few_replicas")),
        Alternative({"min_in_sync": "2", "sync_every_ns": "0s"}, ("lost", "check")),
    )

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        problems += [(name, "it must be at least 1") for name in ("partitions", "replicas") if getattr(self, name) < 1]
        names = ("lag_ns", "fetch_every_ns", "producer_expiry_ns", "retention_ns")
        times = {name: getattr(self, name) for name in names}
        problems += [
            (name, "it must be at least 1ms") for name, time in times.items() if time is not None and time < MS
        ]
        problems += [("retention_size", "it must be at least 1B")] if self.retention_size == 0 else []
        problems += [("tombstones_ns", "a time from 0 on")] if self.tombstones_ns < 0 else []
        if self.sync_every_ns and self.sync_every_ns < MS:
            problems.append(("sync_every_ns", "it must be at least 1ms, or 0 to sync each write"))
        if not 1 <= self.min_in_sync <= max(1, self.replicas):
            problems.append(("min_in_sync", f"from 1 to {self.replicas}, the number of replicas"))
        return problems

    def misfits(self, servers: int) -> list[tuple[str, str]]:
        if self.replicas > servers:
            return [("replicas", f"{self.replicas} replicas of each partition need as many brokers, not {servers}")]
        return super().misfits(servers)

    def _shards(self, regions: Sequence[str]) -> list[Shards]:
        return [Shards(self.partitions)]

    def misfit_of_keys(self, keys: int) -> str:
        """Why so many keys are too few, with a remedy; empty if they are enough."""
        if keys < (count := self.partitions):
            return f"at least {count - keys:,} of the {count:,} partitions stay empty; write keys: {10 * count}"
        return ""

    @property
    def policy(self) -> Policy:
        """What the log may remove."""
        return Policy(self.retention_ns, self.retention_size, self.compact, self.tombstones_ns)


def replicas_of(partition: int, settings: BrokerSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
    """The brokers that hold a partition, regardless of regions. The first is its first leader."""
    return tuple(servers[(partition + index) % len(servers)] for index in range(min(settings.replicas, len(servers))))
