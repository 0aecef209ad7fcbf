"""A leaderless store in the manner of Dynamo: each key has several replicas, and any server takes requests.

By default, a hunt tries interleavings only if the settings guarantee each of the file's checks:

- `values-written` and `invariants` always hold. With `sync_every`, or a workload's own `w: any`, no other check does.
- `writes-visible` and `deletes-visible` require `conflicts: dvv` or `dvvset`, `storage: disk`, and strict quorums that
  overlap. `context-sessions` also requires `read_repair: blocking` and 2R > N.
- `writes-kept`, `deletes-final`, `no-false-siblings` and `final-reads` require final reads, and either the settings of
  `writes-visible` or dotted vectors with anti-entropy.
- With `tombstones: grace` and final reads, only `writes-kept` and `final-reads` hold besides the first two checks.

An interleaving contains no membership commands. Its time never passes a third of `tombstone_grace`, half of
`hint_lifetime` if hints count towards a quorum, or half a `ring_delay` after servers begin to join or leave.

Source: DeCandia and others, "Dynamo: Amazon's highly available key-value store", SOSP 2007. The code has these layers,
each a subclass of the one before: membership_gossip, swim, phi_detector, ring, replica, taken_puts, write,
region_relay, read, hints, anti_entropy, tombstones, ring_changes, lost_partitions, ring_commands, command_gossip,
refusals, last_member, plain_requests, drain.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.fault_model import Bound, TimeLimited
from splitbrain.actors.guarantees import Quorums, SettleTimes
from splitbrain.actors.member_news import NEWS_TIMER
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo import full_repair, startup
from splitbrain.actors.protocols.dynamo.announcements import IN_RING, announce_members, announced_spares, first_spares
from splitbrain.actors.protocols.dynamo.client import ContextClient, ContextWorkload
from splitbrain.actors.protocols.dynamo.commit_log import LOG, Durable, Entry, LogState
from splitbrain.actors.protocols.dynamo.drain import Drain
from splitbrain.actors.protocols.dynamo.hints import EXPIRED
from splitbrain.actors.protocols.dynamo.membership_gossip import Rumour
from splitbrain.actors.protocols.dynamo.messages import Answer, CountKeys, Get, KeysCounted, Put, Scan
from splitbrain.actors.protocols.dynamo.replica import live
from splitbrain.actors.protocols.dynamo.settings import DynamoSettings
from splitbrain.actors.refusals import ConnectionRefused
from splitbrain.actors.request import Command, Request
from splitbrain.actors.state.consistency import quorums_of, requirements
from splitbrain.actors.state.ring import partition_of
from splitbrain.actors.workload import Workload

STACKED_DELAYS = 3
"""The number of faults that may delay one message."""

ROUNDS = 8
"""The rounds of anti-entropy in which two owners of a key very likely compare; each draws its partner at random."""


class PendingScan(msgspec.Struct):
    """A scan that still waits for shards."""

    client: NodeId
    process: int
    serial: int
    shards: int
    waiting: list[NodeId]
    count: int = 0


class Dynamo(Drain, TimeLimited):
    """One server of the system `dynamo`."""

    client_choice = "nearest"
    client_type = ContextClient
    logs: ClassVar = {LOG: Entry}
    refills_lost_disk = True
    _has_writeback = False  # Linux writes a page back after 30 s, and the usual `sync_every` is shorter
    volatile: ClassVar = {
        **Drain.volatile,
        "_repair_sessions": dict[int, full_repair.RepairSession],
        "counting": dict[int, PendingScan],
        "_log_state": LogState | None,
        "_is_starting": bool,
        "_shadow": startup.ShadowRound | None,
    }
    _shadow: startup.ShadowRound | None = None

    @classmethod
    def bounds(cls, settings: DynamoSettings) -> tuple[Bound, ...]:
        """Bound message delays: a copy that is still in flight when its tombstone is collected resurrects the value."""
        if settings.tombstones == "keep":
            return ()
        most_ns, why = settings.tombstone_grace_ns / STACKED_DELAYS, "a tombstone must outlive every late message"
        return tuple(Bound(fault, "time_ns", most_ns, why) for fault in ("delay", "jitter", "reorder", "slow_fsync"))

    @classmethod
    def safe_until_ns(cls, settings: DynamoSettings) -> Iterator[tuple[int, str]]:
        """Delays may take half of each period. The other half is for the work itself."""
        if settings.hinted_handoff and (settings.quorum == "sloppy" or settings.w == "any"):
            yield settings.hint_lifetime_ns // 2, "hints are handed off within hint_lifetime"
        for servers, at_ns in ((settings.spares, settings.join_after_ns), (settings.leavers, settings.leave_after_ns)):
            if servers and at_ns:
                yield at_ns + settings.ring_delay_ns // 2, "all servers learn of a change within ring_delay"

    @classmethod
    def most_down(cls, settings: DynamoSettings) -> int | None:
        """A replica in memory is lost with its node, so one of the W replicas of a write must stay up."""
        if settings.storage == "disk":
            return None
        regions = list(Counter(settings.by_region or {"": settings.replicas}).elements())
        return quorums_of(settings.r, settings.w, settings.replicas, regions).w - 1

    @classmethod
    def settle_times(cls, settings: DynamoSettings, duration_ns: int) -> SettleTimes:
        """An owner gets the writes that it missed as hints, or else by anti-entropy."""
        times_ns = [0]
        if settings.hinted_handoff:
            every_ns = settings.handoff_every_ns
            unnoticed_ns = settings.timeout_ns + 2 * every_ns  # a silent owner's hint is made at the timeout
            times_ns += (EXPIRED + 1) * every_ns, unnoticed_ns + settings.hint_flush_every_ns
        is_lossy = settings.storage == "memory" or settings.sync_every_ns or settings.hint_flush_every_ns
        kept_ns = min(settings.hint_lifetime_ns, settings.hint_window_ns or duration_ns)
        hints_last = settings.hinted_handoff and kept_ns >= duration_ns and not is_lossy
        if not hints_last and settings.anti_entropy != "none":
            times_ns.append(ROUNDS * settings.anti_entropy_every_ns)
        return SettleTimes(after_fault_ns=max(times_ns))

    @classmethod
    def quorums_for(cls, settings: DynamoSettings, workload: Workload | None, regions: Sequence[str]) -> Quorums:
        """A workload's `r` and `w` override the system's.

        It holds for any N owners, also with replicas by region: a ring change may move replicas to another region.
        """
        levels = workload if isinstance(workload, ContextWorkload) else ContextWorkload()
        quorums = quorums_of(levels.r or settings.r, levels.w or settings.w, settings.replicas, regions)
        overlap = quorums.overlap and settings.quorum == "strict"
        return quorums._replace(overlap=overlap, forgets=settings.storage == "memory")

    @classmethod
    def _first_spares(cls, settings: DynamoSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return first_spares(settings, servers)

    @classmethod
    def _announced_spares(cls, settings: DynamoSettings, servers: Sequence[NodeId]) -> tuple[NodeId, ...]:
        return announced_spares(settings, servers)

    def __init__(self, node: Node, settings: DynamoSettings) -> None:
        super().__init__(node, settings)
        self.counting: dict[int, PendingScan] = {}
        self._repair_sessions: dict[int, full_repair.RepairSession] = {}  # by the number of the open request
        waits_ns = settings.start_delay_ns, settings.shadow_round_ns, settings.gossip_settle_ns
        self._is_starting = bool(node.incarnation) and any(waits_ns)

    def start(self) -> None:
        """Start all layers; the first server emits the store's quorum configuration."""
        super().start()
        announce_members(self)
        if self.node.incarnation:
            full_repair.fail_interrupted(self)
        if self.rank == 0 and not self.node.incarnation:
            settings = self.settings
            owners = self.ring.owners(0)
            r, w = (
                sum(count for _, count in requirements(level, owners, self.node.regions, self.here))
                for level in (settings.r, settings.w)
            )
            forgets = settings.storage == "memory"  # checkers excuse such losses, but must show those of `sync_every`
            self.node.emit(Configured(settings.replicas, r, w, settings.quorum == "strict", forgets))

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        ring_before = self.ring
        super().record_changed(former, rumour)
        if (former.place in IN_RING) != (rumour.place in IN_RING):
            announce_members(self)
        if self._repair_sessions and self.ring.members != ring_before.members:
            full_repair.fail_on_ring_change(self)

    def restore(self, state: Any) -> None:
        """A state in a stored run may lack some parts, which stay as they are."""
        super().restore(self.state() | state)

    # the delay after a restart

    def start_detector(self) -> None:
        if self._is_starting:
            startup.begin(self)
        else:
            super().start_detector()

    def _on_shadow_request(self, peer: NodeId, _: startup.ShadowRequest) -> None:
        self.node.send(peer, startup.ShadowReply(is_starting=bool(self._shadow and self._shadow.awaited)))

    def _on_shadow_reply(self, peer: NodeId, reply: startup.ShadowReply) -> None:
        if self._shadow:
            self._shadow.note_reply(peer, reply)

    def _on_started(self) -> None:
        startup.advance(self)

    def _on_gossip_settled(self) -> None:
        self._is_starting = False

    def is_ready_after_restart(self) -> bool:
        return not self._is_starting and super().is_ready_after_restart()

    def _refuses(self, client: NodeId, request: Get | Put | Scan | Command) -> bool:
        if self._is_starting:  # a duplicate of the request may come late enough to be handled
            self.node.send(client, ConnectionRefused(request.process, request.serial, is_only_copy=False))
        return self._is_starting

    def on_get(self, client: NodeId, get: Get) -> None:
        if not self._refuses(client, get):
            super().on_get(client, get)

    def on_put(self, client: NodeId, put: Put) -> None:
        if not self._refuses(client, put):
            super().on_put(client, put)

    def on_request(self, client: NodeId, request: Request) -> None:
        if not self._refuses(client, request.command):
            super().on_request(client, request)

    # the commit log

    @property
    def _log_state(self) -> LogState | None:
        return None if self._log is None else self._log.state

    @_log_state.setter
    def _log_state(self, state: LogState | None) -> None:
        if self._log is not None and state is not None:
            self._log.state = state

    def _on_flush_due(self) -> None:
        assert self._log is not None
        self._log.on_flush()

    def _on_durable(self, _: NodeId, note: Durable) -> None:
        assert self._log is not None
        for blocked in self._log.on_durable(note):
            self._resume(blocked)

    # scans: one shard if keys are in order, all shards if they are hashed

    def on_scan(self, client: NodeId, scan: Scan) -> None:
        """For each partition that may hold keys of the range, query the first healthy owner that isn't silent."""
        if self._refuses(client, scan):
            return
        layout = self.layout
        partitions = range(layout.partitions)
        if layout.partitioner == "range":
            last = chr(max(ord(scan.last[0]) - 1, 0)) if len(scan.last) == 1 else scan.last
            partitions = range(partition_of(scan.first, layout), partition_of(last, layout) + 1)
        shards: dict[NodeId, list[int]] = {}
        for partition in partitions:
            owners = self.ring.owners(partition)
            shard = min(filter(self.is_up, owners), key=self._is_silent, default=owners[0])
            shards.setdefault(shard, []).append(partition)
        self.ops += 1
        self.counting[self.ops] = PendingScan(client, scan.process, scan.serial, len(shards), list(shards))
        for node, shard_partitions in shards.items():
            self.node.send(node, CountKeys(self.ops, tuple(shard_partitions), scan.first, scan.last))
        if self.settings.avoid_silent:
            self._poll_outdated([*shards, *filter(self._is_silent, self.others)])
        self.await_until(self.ops)

    def on_count_keys(self, asker: NodeId, ask: CountKeys) -> None:
        keys = (key for partition in ask.partitions for key in self.tree(partition))
        count = sum(ask.first <= key < ask.last and bool(live(self.clock_of(key))) for key in keys)
        self.node.send(asker, KeysCounted(ask.op, count))

    def on_keys_counted(self, shard: NodeId, answer: KeysCounted) -> None:
        """Add a shard's count; once all shards have replied, the client gets (keys, shards queried)."""
        op = self.counting.get(answer.op)
        if op is None or shard not in op.waiting:
            return
        op.waiting.remove(shard)
        op.count += answer.count
        if not op.waiting:
            del self.counting[answer.op]
            self.node.send(op.client, Answer(op.process, op.serial, None, (op.count, op.shards)))

    def is_open(self, number: int) -> bool:
        return number in self.counting or super().is_open(number)

    def expire(self, number: int) -> None:
        super().expire(number)
        op = self.counting.pop(number, None)
        if op is not None:
            self.node.send(op.client, Answer(op.process, op.serial, "read-timed-out"))

    def check(self) -> None:
        """Assert the invariants of one server."""
        assert self.store.keys() == self.fingerprints.keys()
        assert sum(len(tree) for tree in self.trees.values()) == len(self.store), "every key is in its tree"
        assert all(op.silent for op in self.writing.values()), "a write that all have answered is forgotten"
        assert self.deadlines == sorted(self.deadlines)

    handlers: ClassVar = {
        **Drain.handlers,
        **full_repair.HANDLERS,
        Scan: on_scan,
        CountKeys: on_count_keys,
        KeysCounted: on_keys_counted,
        Durable: _on_durable,
        startup.ShadowRequest: _on_shadow_request,
        startup.ShadowReply: _on_shadow_reply,
    }
    timers: ClassVar = {
        **Drain.timers,
        **full_repair.TIMERS,
        NEWS_TIMER: announce_members,
        "flush": _on_flush_due,
        "started": _on_started,
        "gossip_settled": _on_gossip_settled,
    }
    events: ClassVar[tuple[type[Event], ...]] = (*Drain.events, Configured)
