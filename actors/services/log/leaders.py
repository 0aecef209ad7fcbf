"""Picks the leader of each partition of a log, and tracks its in-sync replicas.

Brokers send heartbeats to the keeper. When a leader falls silent, another in-sync replica takes over. A leader that has
restarted continues under a new epoch, which voids its earlier proposals.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.actors.flow import Promise
from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.services.heartbeats import Heartbeats, HeartbeatSettings
from splitbrain.actors.services.log.leading import Lead
from splitbrain.actors.settings import SECOND, DurationNs

LEAD = "lead/"  # LOG/PARTITION -> `Lead`
BROKER = "broker/"  # node -> its incarnation


class KeeperSettings(HeartbeatSettings, frozen=True):
    """The settings of the keeper."""

    unclean: bool = False  # whether an out-of-sync replica may lead if no other is left, which loses records
    transaction_ns: DurationNs = 10 * SECOND  # a transaction open for longer is aborted, since it blocks readers


class Leaders(Heartbeats):
    """The part of the keeper that picks leaders."""

    settings: KeeperSettings

    def start(self) -> None:
        """See `Actor.start`."""
        super().start()
        self.leads: dict[str, dict[int, Lead]] = defaultdict(dict)  # of each log
        for name, lead in self.under(LEAD):
            log, _, number = name.rpartition("/")
            self.leads[log][int(number)] = Lead(*lead)
        self.replicas: dict[str, Sequence[tuple[NodeId, ...]]] = {}  # of each log's partitions
        self.news: dict[str, Promise] = {}  # by log: resolved at the next change of a `Lead`
        self.spawn(self.look_after_brokers())

    async def on_beat(self, log: str, value: Any) -> Value:
        """Handle a broker's heartbeat.

        Args:
            value: (replicas of each partition, its incarnation, the sum of the versions that it knows).

        Returns: the `Lead` of each partition, as soon as one is new to the broker, or after one heartbeat interval.
        """
        replicas, incarnation, known = value
        broker = self.request.client
        self.heard_ns[broker] = self.node.monotonic_ns()
        self.replicas[log] = replicas
        if not self.leads[log]:
            self.change(log, {number: Lead(1, 1, those[0], those) for number, those in enumerate(replicas)})
        if incarnation > self.rows.get(f"{BROKER}{broker}", 0):  # else a late copy
            self.write({f"{BROKER}{broker}": incarnation})
            self.lead_anew(log, broker)
        if sum(lead.version for lead in self.leads[log].values()) <= known:
            news = self.news.setdefault(log, self.promise())
            await self.first([news, self.sleep(self.settings.beat_every_ns)])
        return tuple(self.leads[log][number] for number in range(len(replicas)))

    def lead_anew(self, log: str, broker: NodeId) -> None:
        """Begin a new epoch of each partition that a restarted broker leads."""
        led = {number: lead for number, lead in self.leads[log].items() if lead.leader == broker}
        self.change(log, {number: next_leader(lead, broker, lead.in_sync) for number, lead in led.items()})

    def on_sync(self, key: str, value: tuple[int, tuple[NodeId, ...]]) -> Value:
        """Handle a leader's proposal of the in-sync set for the partition `key`, which is LOG/PARTITION.

        Every accepted proposal makes a new version, so that late duplicates of it are recognised.

        Args:
            value: (the version that it knows, the replicas).

        Returns: the current `Lead`.
        """
        log, _, name = key.rpartition("/")
        number, (version, in_sync) = int(name), value
        lead = self.leads[log][number]
        if self.is_current(lead, version) and lead.leader == self.request.client:
            alive = tuple(one for one in in_sync if one == lead.leader or self.is_alive(one))
            self.change(log, {number: lead._replace(version=lead.version + 1, in_sync=alive)})
        else:
            self.confirm()
        return self.leads[log][number]

    def is_current(self, lead: Lead, version: int) -> bool:
        """Whether a proposal is based on the current version."""
        return lead.version == version

    def is_alive(self, broker: NodeId) -> bool:
        """Whether a broker may lead."""
        return self.was_heard(broker)

    def change(self, log: str, leads: Mapping[int, Lead]) -> None:
        """Store new `Lead`s, and wake the waiting heartbeats."""
        if leads:
            self.leads[log] |= leads
            self.write({f"{LEAD}{log}/{number}": lead for number, lead in leads.items()})
            if log in self.news:
                self.news.pop(log).end()

    async def look_after_brokers(self) -> None:
        """Periodically remove silent brokers from the in-sync sets and as leaders."""
        while True:
            await self.sleep(self.settings.beat_every_ns)
            for log, leads in self.leads.items():
                after = {number: self.without_the_silent(log, number) for number in leads}
                self.change(log, {number: lead for number, lead in after.items() if lead != leads[number]})

    def without_the_silent(self, log: str, number: int) -> Lead:
        """A partition's `Lead` without silent brokers. The last in-sync replica stays: no other has all records."""
        lead = self.leads[log][number]
        alive = tuple(one for one in lead.in_sync if self.is_alive(one))
        if alive == lead.in_sync:
            return lead
        if lead.leader in alive:
            return lead._replace(version=lead.version + 1, in_sync=alive)
        if alive:
            return next_leader(lead, alive[0], alive)
        others = [one for one in self.replicas[log][number] if self.is_alive(one)] if log in self.replicas else []
        return next_leader(lead, others[0], (others[0],)) if self.settings.unclean and others else lead


def next_leader(lead: Lead, leader: NodeId, in_sync: tuple[NodeId, ...]) -> Lead:
    """The next epoch of a partition, in which this broker leads."""
    return Lead(lead.version + 1, lead.epoch + 1, leader, in_sync)
