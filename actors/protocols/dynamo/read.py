"""Reads: a coordinator queries the owners, merges their data, replies after r of them, and repairs stale ones.

Source: Dynamo §4.5 (get, read repair); Cassandra's documentation for digests, speculative retry and blocking repair,
which makes quorum reads monotonic: a quorum holds a read's result before the client gets it. Riak also
repairs fallback nodes, which would otherwise miss a key for as long as its owner is down.
"""

from bisect import insort
from typing import ClassVar

import msgspec

from splitbrain.actors.events.replicas import Background, Trips
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo import expiry
from splitbrain.actors.protocols.dynamo.messages import (
    Answer,
    ExpiringRead,
    ExpiringWrite,
    Get,
    ReadReplica,
    ReplicaRead,
    ReplicaWrote,
    WriteReplica,
)
from splitbrain.actors.protocols.dynamo.read_latencies import DynamicSnitch, ReadPercentile
from splitbrain.actors.protocols.dynamo.region_relay import RegionRelay
from splitbrain.actors.protocols.dynamo.replica import encode, fingerprint, live
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.protocols.dynamo.targets import Target
from splitbrain.actors.state.consistency import Level, Requirements, met
from splitbrain.actors.versions import Clock
from splitbrain.actors.versions.vector import token


class Reading(msgspec.Struct):
    """A read, until all its replicas have answered or timed out."""

    client: NodeId
    process: int
    serial: int
    key: str
    needs: Requirements
    asked: list[Target]
    spare: list[Target]  # not queried so far
    began_ns: int
    data: dict[NodeId, Clock | None] = {}  # by owner
    marks: dict[NodeId, int] = {}  # fingerprints, by owner; a repaired one has the merged fingerprint
    fetching: list[NodeId] = []  # owners with a different digest, whose data was requested
    merged: Clock | None = None
    mark: int = 0  # the fingerprint of `merged`
    repairing: list[NodeId] = []  # owners whose repair the reply waits for
    answered: bool = False
    trips_ns: list[tuple[NodeId, int]] = []
    asked_ns: dict[NodeId, int] = {}  # when each node was queried

    def owner_at(self, node: NodeId) -> NodeId | None:
        """The owner for which a node was queried; None if it wasn't."""
        for target in self.asked:
            if target.node == node:
                return target.owner
        return None


class Reads(RegionRelay):
    """The coordinator of gets: any server."""

    volatile: ClassVar = {
        **RegionRelay.volatile,
        "reading": dict[int, Reading],
        "speculations": list[tuple[int, int]],
        "_snitch": DynamicSnitch,
        "_percentile": ReadPercentile,
    }
    __slots__ = ("_percentile", "_snitch")

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.reading: dict[int, Reading] = {}
        self.speculations: list[tuple[int, int]] = []
        self._snitch = DynamicSnitch()
        self._percentile = ReadPercentile(settings._read_timeout_ns // 2)

    def start(self) -> None:
        """At the start of a run the server has long been up, so its first update of the percentile is partly due."""
        super().start()
        if self.settings.speculative_percentile:
            every_ns = self.settings._read_timeout_ns
            age_ns = 0 if self.node.incarnation else self.node.random("percentile").randrange(every_ns)
            self.node.set_timer("percentile", every_ns - age_ns)

    def on_get(self, client: NodeId, get: Get) -> None:
        """Start a read: query the replicas, or refuse if too few are healthy."""
        partition = self.partition(get.key)
        owners = self.ring.owners(partition)
        needs = self.read_needs(owners, get.level)
        targets = self.read_targets(partition)
        if not self.enough(needs, targets):
            self.node.send(client, Answer(get.process, get.serial, "unavailable"))
            self._note_read(self.node.monotonic_ns())
            return
        chosen, spare = self.whom_to_ask(targets, needs)
        if self.settings.speculative_percentile:
            counted = () if (get.level or self.settings.r) == "each-quorum" else needs[0][0]
            spare = [target for target in spare if target.owner in counted and self.is_up(target.node)][:1]
        self.ops += 1
        op = Reading(
            client=client,
            process=get.process,
            serial=get.serial,
            key=get.key,
            needs=needs,
            asked=[],
            spare=spare,
            began_ns=self.node.monotonic_ns(),
        )
        self.reading[self.ops] = op
        for index, target in enumerate(chosen):
            self.ask_replica(self.ops, op, target, digest=self.settings.digest_reads and index > 0)
        self.await_until(self.ops)
        if op.spare and (self.settings.speculative_retry_ns or self.settings._speculates_when_overdue):
            self.speculate_later(self.ops)
        if self.settings.avoid_silent and op.spare:
            self._poll_outdated(target.node for target in op.spare)

    def read_needs(self, owners: tuple[NodeId, ...], level: Level | str | None) -> Requirements:
        """The replies that a read needs."""
        level = self.settings.r if level is None else level
        return self.needs(level, owners)

    def read_targets(self, partition: int) -> list[Target]:
        """The owners; with a sloppy quorum, a healthy fallback node for each owner that is down."""
        owners = list(self.ring.owners(partition))
        if self.settings.quorum == "strict":
            return [Target(owner, owner) for owner in owners]
        return self.with_stand_ins(partition, owners)

    def whom_to_ask(self, targets: list[Target], needs: Requirements) -> tuple[list[Target], list[Target]]:
        """The replicas that a read queries at once, and those left for a speculative retry."""
        settings = self.settings
        if settings.ask == "needed":
            targets = self.nearest_first(targets)
            chosen = self.fewest(targets, needs)
            return chosen, [target for target in targets if target not in chosen]
        return self.nearest_first(targets) if settings.digest_reads else targets, []

    def nearest_first(self, targets: list[Target]) -> list[Target]:
        """Order replicas by their rank. Without `avoid_silent`, only acknowledged writes measure their latency."""
        if self.settings.dynamic_snitch:
            return self._by_snitch(targets)
        if self.settings.avoid_silent:
            return sorted(targets, key=lambda target: self._rank(target.node))

        def distance(target: Target) -> tuple[bool, bool, bool, int]:
            node = target.node
            elsewhere = self.node.regions[node] != self.here
            return not self.is_up(node), node != self.node.id, elsewhere, self.pace_ns.get(node, 0)

        return sorted(targets, key=distance)

    def _by_snitch(self, targets: list[Target]) -> list[Target]:
        """The healthy replicas as the snitch ranks them, given this node first and then its region; then the others."""
        healthy = {target.node: target for target in targets if self.is_up(target.node)}
        nearest = sorted(healthy, key=lambda node: (node != self.node.id, self.node.regions[node] != self.here))
        ranked = [healthy[node] for node in self._snitch.ranked(nearest)]
        return ranked + [target for target in targets if target.node not in healthy]

    def fewest(self, targets: list[Target], needs: Requirements) -> list[Target]:
        """The nearest replicas that suffice for the quorum."""
        chosen: list[Target] = []
        for target in targets:
            owners = [replica.owner for replica in chosen]
            if met(needs, owners):
                break
            unmet = [need for need in needs if not met((need,), owners)] if self.settings.exact_each_quorum else needs
            if any(target.owner in nodes for nodes, _ in unmet):
                chosen.append(target)
        return chosen

    def ask_replica(self, number: int, op: Reading, target: Target, *, digest: bool) -> None:
        op.asked.append(target)
        now = op.asked_ns[target.node] = self.node.monotonic_ns()
        self.ranking.note_request(target.node, now)
        self.node.send(target.node, self._read_request(number, op, digest=digest))

    def _read_request(self, number: int, op: Reading, *, digest: bool) -> ReadReplica:
        if self.settings.drop_expired != "all":
            return ReadReplica(number, op.key, digest)
        left_ns = op.began_ns + self.settings._read_timeout_ns - self.node.monotonic_ns()
        return ExpiringRead(number, op.key, digest, expiry.now_ns(self) + left_ns)

    def on_read_replica(self, coordinator: NodeId, read: ReadReplica) -> None:
        """Send this node's data on a key, hints included."""
        if expiry.has_expired(self, read):
            return
        clock = self.readable(read.key)
        digest = self.fingerprint_of(read.key) if clock is self.clock_of(read.key) else fingerprint(clock)
        self.node.send(coordinator, ReplicaRead(read.op, digest, None if read.digest else clock))

    def readable(self, key: str) -> Clock | None:
        """The clock that this node returns to reads; `HintedHandoff` adds a fallback node's hints."""
        return self.clock_of(key)

    def on_replica_read(self, node: NodeId, answer: ReplicaRead) -> None:
        """Record one replica's reply: data, or a digest."""
        op = self.reading.get(answer.op)
        if op is None:
            return
        owner, took_ns = op.owner_at(node), self.node.monotonic_ns() - op.began_ns
        if owner is None or took_ns > self.settings._read_timeout_ns:
            return  # too late: if this node was paused since, the data may be deleted and forgotten by now
        if owner not in op.marks:
            op.trips_ns.append((node, took_ns))  # the first reply only: the network may duplicate it
            self.ranking.note_reply(node, op.asked_ns.get(node, op.began_ns), op.began_ns + took_ns)
            self._note_replica(op, node)
        op.marks[owner] = answer.fingerprint
        if answer.clock is not None or not answer.fingerprint:
            op.data[owner] = answer.clock
        if op.answered:
            self.repair_late(answer.op, op, owner)
        else:
            self.advance_read(answer.op, op)
        if op.merged is not None:
            self._repair_fallbacks(op)

    def advance_read(self, number: int, op: Reading) -> None:
        """Once enough replicas have answered: fetch data behind differing digests, merge, repair if needed, answer."""
        if op.repairing:
            self.answer_if_repaired(number, op)
            return
        if not met(op.needs, op.marks):
            return
        if len(op.data) < len(op.marks) and self._fetch_differing(number, op):
            return
        op.merged = self.merged(op)
        matching = (op.marks[owner] for owner, clock in op.data.items() if clock == op.merged)
        op.mark = next(matching, None) or fingerprint(op.merged)
        stale = self.behind_of(op)
        if self.settings.read_repair == "blocking" and not met(op.needs, op.marks.keys() - set(stale)):
            op.repairing = stale
            self.repair(op, stale, number=number)
            return
        self.answer_read(number, op)
        if stale and self.settings.read_repair != "none":
            self.repair(op, stale)

    def _fetch_differing(self, number: int, op: Reading) -> bool:
        """Request the data behind the digests that match no data so far. Returns: whether there are any."""
        with_data = {op.marks[owner] for owner in op.data}
        digest_only = [owner for owner, digest in op.marks.items() if digest not in with_data]
        for owner in digest_only:
            if owner not in op.fetching:
                op.fetching.append(owner)
                self.node.send(self.node_of(op, owner), self._read_request(number, op, digest=False))
        return bool(digest_only)

    def behind_of(self, op: Reading) -> list[NodeId]:
        """The owners that lack part of the merged data. Fallback nodes are left to `_repair_fallbacks`."""
        return [owner for owner, digest in op.marks.items() if digest != op.mark and self.node_of(op, owner) == owner]

    def merged(self, op: Reading) -> Clock | None:
        """The merged data of all replicas."""
        merged: Clock | None = None
        for clock in op.data.values():
            if clock is not None:
                merged = clock if merged is None else merged.sync(clock)  # type: ignore[arg-type]
        return merged

    def answer_read(self, number: int, op: Reading) -> None:
        """Give the client the siblings, and the context that covers them."""
        op.answered = True
        self._note_read(op.began_ns)
        siblings = tuple([content.value for content in live(op.merged)])
        context = token(op.merged.join()) if op.merged is not None else b""
        self.node.send(op.client, Answer(op.process, op.serial, None, siblings, context))
        self.end_if_complete(number, op)

    def end_if_complete(self, number: int, op: Reading) -> None:
        """Forget the read once all its replicas have answered."""
        if len(op.marks) < len(op.asked):
            return
        if self.reading.pop(number, None) is not None and self.settings.trace_trips:
            self.node.emit(Trips(False, tuple(op.trips_ns)))

    # read repair

    def node_of(self, op: Reading, owner: NodeId) -> NodeId:
        return next(target.node for target in op.asked if target.owner == owner)

    def repair(self, op: Reading, owners: list[NodeId], *, number: int = 0) -> None:
        """Send the merged clock to stale replicas. With a `number`, the read waits for their acknowledgements."""
        clock = self.repair_clock(op)
        if clock is None or not owners:
            return
        for owner in owners:
            node = self.node_of(op, owner)
            stands_for = owner if owner != node else None
            write = WriteReplica(number, op.key, clock, stands_for, repair=True)
            if self.settings.drop_expired == "all":
                expires_ns = expiry.now_ns(self) + self.settings.timeout_ns
                write = ExpiringWrite(number, op.key, clock, stands_for, repair=True, expires_ns=expires_ns)
            self.node.send(node, write)
        self.node.emit(Background("read-repair", len(owners), len(owners) * len(encode(clock))))

    def _repair_fallbacks(self, op: Reading) -> None:
        """Repair the stale fallback nodes, once an owner has replied with all of the merged data.

        A repair becomes a new hint. If one hint could be copied from another, a deleted value could go back and forth
        between fallback nodes until its tombstone is collected. Likewise, a fallback node that has nothing gets no mere
        tombstone, which it would give back to the owners whenever they have collected it.

        No read waits for these repairs, since sloppy quorums need not overlap anyway.
        """
        stale = []
        for target in op.asked:
            if target.node != target.owner and op.marks.get(target.owner, op.mark) != op.mark:
                stale.append(target.owner)
        if not stale or not self.settings._repairs_fallbacks:
            return
        if not any(mark == op.mark and self.node_of(op, owner) == owner for owner, mark in op.marks.items()):
            return
        if not live(op.merged):
            stale = [owner for owner in stale if op.marks[owner]]
        self.repair(op, stale)
        op.marks.update(dict.fromkeys(stale, op.mark))

    def repair_clock(self, op: Reading) -> Clock | None:
        return op.merged

    def read_repaired(self, number: int, node: NodeId, answer: ReplicaWrote) -> None:
        """Note that an outdated replica is repaired."""
        op = self.reading.get(number)
        owner = node if answer.stands_for is None else answer.stands_for
        if op is None or op.answered or owner not in op.repairing:
            return
        op.marks[owner] = op.mark
        self.answer_if_repaired(number, op)

    def answer_if_repaired(self, number: int, op: Reading) -> None:
        """Answer once a quorum holds the result, by a repair or from the start."""
        if met(op.needs, op.marks.keys() - set(self.behind_of(op))):
            self.answer_read(number, op)

    def repair_late(self, number: int, op: Reading, owner: NodeId) -> None:
        """Repair outdated replicas after a late answer; no request waits for it."""
        if self.settings.read_repair != "none" and op.marks[owner] != op.mark:
            fresh = op.data.get(owner)
            if fresh is not None:
                op.merged = self.merged(op)
                op.mark = fingerprint(op.merged)
                self.repair(op, self.behind_of(op))
            elif owner in self.behind_of(op):
                self.repair(op, [owner])
        self.end_if_complete(number, op)

    # speculative retry and timeouts

    def speculate_later(self, number: int) -> None:
        """Schedule a speculative retry: a query to more replicas."""
        after_ns = self.settings.speculative_retry_ns or 0
        if self.settings._speculates_when_overdue and self.settings.speculative_percentile:
            after_ns = self._percentile.value_ns
        elif self.settings._speculates_when_overdue:
            after_ns = self._retry_after_ns(target.node for target in self.reading[number].asked)
        insort(self.speculations, (self.node.monotonic_ns() + after_ns, number))
        if self.speculations[0][1] == number:
            self.node.set_timer("speculate", after_ns)

    def on_speculate(self) -> None:
        now = self.node.monotonic_ns()
        while self.speculations and self.speculations[0][0] <= now:
            number = self.speculations.pop(0)[1]
            op = self.reading.get(number)
            if op is not None and not op.answered and op.spare:
                self._ask_spares(number, op)
        if self.speculations:
            self.node.set_timer("speculate", self.speculations[0][0] - now)

    def _ask_spares(self, number: int, op: Reading) -> None:
        """Query a spare replica for each reply that the quorum lacks, and do so again while spares are left."""
        if not self.settings.avoid_silent:
            self.ask_replica(number, op, op.spare.pop(0), digest=False)
            return
        replied = [target for target in op.asked if target.owner in op.marks and target.owner not in op.repairing]
        chosen = [each for each in self.fewest(replied + self.nearest_first(op.spare), op.needs) if each in op.spare]
        for target in chosen:
            op.spare.remove(target)
            self.ask_replica(number, op, target, digest=False)
        if chosen and op.spare:
            self.speculate_later(number)

    def is_open(self, number: int) -> bool:
        return number in self.reading or super().is_open(number)

    def expire(self, number: int) -> None:
        super().expire(number)
        op = self.reading.pop(number, None)
        if op is None:
            return
        for target in op.asked:
            if target.owner not in op.marks:
                self._note_replica(op, target.node)
        if not op.answered:
            self._note_read(op.began_ns)
            self.node.send(op.client, Answer(op.process, op.serial, "read-timed-out"))

    # statistics

    def _note_replica(self, op: Reading, node: NodeId) -> None:
        """Measure a replica that has replied or timed out."""
        if self.settings.dynamic_snitch:
            now = self.node.monotonic_ns()
            self._snitch.note(node, now - op.asked_ns.get(node, op.began_ns), now)

    def _note_read(self, began_ns: int) -> None:
        """Measure a read that ends, with or without success."""
        if self.settings.speculative_percentile:
            now = self.node.monotonic_ns()
            self._percentile.note(now - began_ns, now)

    def _on_percentile_due(self) -> None:
        self._percentile.update(self.settings.speculative_percentile or 0)
        self.node.set_timer("percentile", self.settings._read_timeout_ns)

    handlers: ClassVar = {
        **RegionRelay.handlers,
        Get: on_get,
        ReadReplica: on_read_replica,
        ExpiringRead: on_read_replica,
        ReplicaRead: on_replica_read,
    }
    timers: ClassVar = {**RegionRelay.timers, "speculate": on_speculate, "percentile": _on_percentile_due}
    events: ClassVar[tuple[type[Event], ...]] = (*RegionRelay.events, Background)
