"""Many Raft groups over the same servers: each holds a range of the keys, with a leader, a term and a log of its own.

One group commits no faster than its leader's machine allows; the leaders of many groups are spread over all machines.
The groups on a server share its disk, so one sync serves them all. They also share its messages: everything that one
server has for another at a time, such as the heartbeats of all groups that it leads, is batched into one message.
Ranges are split and merged, and replicas move, as the settings specify.

Clients contact any server. It forwards a command to the leader of the key's group, which replies to the client. If
the server hears no leader, it keeps the command until one is elected. That leader may only be cut off from this server.
With `forward: false`, the server therefore also names the replicas that it has not heard for twice the shortest
election timeout, and the client sends each of them a copy. With `forward: true`, the command waits for the heal.

No region holds a majority of a group's replicas, if the live servers allow that. A silent server's replicas move after
`replace_after`, whereas CockroachDB waits 5 minutes and TiKV 30 minutes.

Sources: CockroachDB's and TiKV's designs. The system `raft` lists those of Raft itself.
"""

from collections import defaultdict
from collections.abc import Callable, Container, Mapping
from typing import Any, ClassVar, get_args

import msgspec

from splitbrain.actors.client import Command, Request
from splitbrain.actors.events.groups import InGroup, OfGroup, RoleInGroup
from splitbrain.actors.fault_model import Bound
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node, Stored
from splitbrain.actors.protocols.multi_raft.group_timers import TIMER, GroupTimers, Timer
from splitbrain.actors.protocols.multi_raft.machine import OWN, Part, RangeMachine
from splitbrain.actors.protocols.multi_raft.messages import (
    Absorb,
    BetweenReplicas,
    Move,
    Rest,
    Resting,
    Room,
    Stopping,
    ToGroups,
)
from splitbrain.actors.protocols.multi_raft.moves import next_leader
from splitbrain.actors.protocols.multi_raft.neighbours import Load, Neighbours
from splitbrain.actors.protocols.multi_raft.ranges import first_ranges
from splitbrain.actors.protocols.multi_raft.replica import Replica
from splitbrain.actors.protocols.multi_raft.replica_node import GroupLogs, ReplicaNode, scoped, split_scoped
from splitbrain.actors.protocols.multi_raft.router import Router
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    AppendEntries,
    Forwarded,
    InstallSnapshot,
    NotTaken,
    PreVote,
    Renew,
    Renewed,
    RequestVote,
)
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.fingerprint import fingerprint_of
from splitbrain.actors.state.log import Entry
from splitbrain.actors.state.snapshot import Snapshot

TO_MEMBERS = (RequestVote, PreVote, AppendEntries, InstallSnapshot)
"""Messages that only members of a group get. A server that gets one for an unknown group starts an empty replica."""

TO_SLEEPERS = (Rest, Resting, Appended, Renew, Renewed)
"""Messages that wake no sleeping replica."""


class Snapshots(msgspec.Struct, frozen=True):
    """The latest snapshot of each group that a server holds."""

    latest: tuple[tuple[int, Snapshot], ...] = ()


class MultiRaft(Router):
    """One server, with its replicas."""

    settings_type = MultiRaftSettings
    replica_type: ClassVar[type[Replica]] = Replica
    machine_type: ClassVar[type[RangeMachine]] = RangeMachine
    logs: ClassVar[Mapping[str, Any]] = GroupLogs(Raft.logs)
    snapshot_type: ClassVar[Any] = Snapshots
    any_server: ClassVar[bool] = True
    draining_since_ns: int | None = None

    @classmethod
    def bounds(cls, settings: MultiRaftSettings) -> tuple[Bound, ...]:
        return Raft.bounds(settings)

    def __init__(self, node: Node, settings: MultiRaftSettings) -> None:
        first = first_ranges(
            settings.groups,
            settings.replicas,
            node.peers,
            node.regions,
            spread=settings.spread,
            scatter=settings.scatter,
        )
        super().__init__(node, settings, first)
        self.first = {key_range.group: key_range for key_range in first}
        self.neighbours = Neighbours(node, settings)
        self.alarms = GroupTimers(node)
        self.snapshots: dict[int, Snapshot] = {}
        self.letters: dict[tuple[NodeId, bool], list[tuple[int, BetweenReplicas]]] = defaultdict(list)
        self.beating: set[int] = set()  # groups whose heartbeat goes out with the server's next one
        self.own_load, self.load_changed = Load(), True  # as of the last heartbeat; whether it has changed since
        self.touched: set[int] = set()  # groups whose replicas may have changed since the last check
        self.ready: set[int] = set()  # groups whose replicas were found caught up, in their current role
        self.made = 0  # groups that this server has numbered since its start
        self.tended_ns = 0  # when `tend` last ran

    def start(self) -> None:
        stored = self.node.load()
        if stored.snapshot is not None:
            self.snapshots = dict(stored.snapshot.latest)
        parts = self.parted(stored)
        held = [key_range.group for key_range in self.first.values() if self.node.id in key_range.members]
        for group in sorted({*held, *parts}):
            self.open(group, parts.get(group) or Stored())
        self.tended_ns = self.node.monotonic_ns()
        self.node.set_timer("beat", self.settings.heartbeat_every_ns)
        self.deliver()

    def parted(self, stored: Stored) -> dict[int, Stored]:
        """Split the disk's content by group."""
        parts: dict[int, Stored] = defaultdict(Stored)
        for kind in ("facts", "logs", "rotten"):
            for name, value in getattr(stored, kind).items():
                local_name, group = split_scoped(name)
                getattr(parts[group], kind)[local_name] = value
        for group, snapshot in self.snapshots.items():
            parts[group].snapshot = snapshot
        return dict(parts)

    # groups

    def open(self, group: int, stored: Stored) -> Replica:
        """Start a replica from its state on disk."""
        replica = self.replica_type(ReplicaNode(self, group, stored), self.settings, self, self.first.get(group))
        self.replicas[group] = replica
        self.ready.discard(group)
        replica.start()
        return replica

    def begin_group(self, part: Part, configuration: Configuration, *, leads: bool) -> None:
        """Start the group that a split has made; its log begins with its data and its configuration.

        If others were faster, this server may have voted already, or even have entries of the new group. After a
        restart the old group's log replays the split; the new group then exists, though bit rot may have cut its log.
        """
        group, existing = part.range.group, self.replicas.get(part.range.group)
        self.learn(msgspec.structs.replace(part.range, members=configuration.voters, serial=configuration.serial))
        is_begun = existing is not None and (existing.log.last_index > 0 or existing.lacks_promises())
        if is_begun or self.node.id not in configuration.members:
            return
        text = msgspec.json.encode(part)
        number = fingerprint_of(text)  # each replica makes this entry; the hash lets checkers compare them
        entries = [Entry(1, Command(OWN, number, "begin", "", text.decode())), Entry(1, configuration)]
        facts = {"term": 1, "voted_for": None}
        if existing is not None and existing.term > 1:
            facts = {"term": existing.term, "voted_for": existing.voted_for}
        self.node.save(**{scoped(name, group): value for name, value in facts.items()})
        self.node.append(scoped("log", group), entries)
        replica = self.open(group, Stored(facts, {"log": entries}))
        if leads:
            replica.become_candidate()

    def new_group(self) -> int:
        """A unique group number, made from this server's rank, its incarnation and a counter.

        A counter on disk would not do: with `parallel_write` others may know a group before it is saved.
        """
        rank, step = self.node.peers.index(self.node.id), self.node.incarnation + self.made
        count = step * (step + 1) // 2 + self.made  # Cantor's pairing: unique for each pair
        self.made += 1
        return self.settings.groups + count * len(self.node.peers) + rank + 1

    # messages between servers

    def post(self, group: int, to: NodeId, message: BetweenReplicas, *, unsaved: bool = False) -> None:
        self.letters[to, unsaved].append((group, message))

    def deliver(self) -> None:
        """Send the collected messages, as one for each server. Called at the end of each handler."""
        for server in self.news:
            self.letters.setdefault((server, False), [])
        for (to, unsaved), messages in self.letters.items():
            send = self.node.send_unsaved if unsaved else self.node.send
            send(to, ToGroups(self.node.incarnation, self.own_load, tuple(messages), tuple(self.news.pop(to, ()))))
        self.letters.clear()

    def load(self) -> Load:
        """The number of non-empty groups in which this server is a member, and the number that it leads."""
        held = [replica for replica in self.replicas.values() if replica.has_keys]
        return Load(sum(replica.is_member for replica in held), sum(replica.role == "leader" for replica in held))

    def on_groups(self, server: NodeId, sent: ToGroups) -> None:
        """Unpack a batch, and give each replica its messages."""
        if self.neighbours.hear(server, sent.incarnation, sent.load):
            self.wake_followers_of(server)  # it leads nothing that it led before
        for news in sent.news:
            self.learn(news)
        for group, message in sent.messages:
            if isinstance(message, Forwarded):
                self.forwarded(group, server, message)
            elif isinstance(message, NotTaken):
                self.not_taken(group, server, message)
            elif not isinstance(message, Room | Absorb) or self.is_asked_for(group, message):
                self.hand_to(group, server, message)
        self.deliver()

    def hand_to(self, group: int, server: NodeId, message: BetweenReplicas) -> None:
        """Let a replica handle a message."""
        replica = self.replicas.get(group)
        if replica is None:
            if not isinstance(message, TO_MEMBERS):
                return
            replica = self.open(group, Stored())
        self.touched.add(group)
        if not isinstance(message, TO_SLEEPERS):
            replica.wake()
        replica.handlers[type(message)](replica, server, message)

    # work that is done once for all groups

    def wake_followers_of(self, server: NodeId) -> None:
        """Wake the sleeping followers of this server: they wait for its heartbeats again."""
        for replica in self.replicas.values():
            if replica.asleep and replica.leader == server:
                replica.wake(is_led=False)

    def on_beat(self) -> None:
        """Send the heartbeats of all groups that this server leads, and an empty batch to servers that get none."""
        self.node.set_timer("beat", self.settings.heartbeat_every_ns)
        for server in self.neighbours.fallen_silent():
            self.wake_followers_of(server)
            self.ask_others_than(server)
        if self.draining_since_ns is not None:
            self.announce_stop()
        self.route_again()
        beating, self.beating = sorted(self.beating), set()
        for group in beating:
            self.replicas[group].on_heartbeat()
        if self.load_changed:
            self.own_load, self.load_changed = self.load(), False
        self.share_lead()
        if self.node.monotonic_ns() - self.tended_ns >= SECOND:
            self.tended_ns = self.node.monotonic_ns()
            self.tend()
        for server in self.node.peers:
            if server != self.node.id:
                self.letters.setdefault((server, False), [])
        self.deliver()

    def share_lead(self) -> None:
        """Let another server lead one of this server's groups, if this one leads too many."""
        own_load, loads = self.own_load, self.neighbours.steady()
        if next_leader(own_load, loads, loads) is None:
            return
        for replica in self.replicas.values():
            if replica.role == "leader":
                to = next_leader(own_load, loads, replica.equals_in_priority())
                if to is not None:
                    replica.hand_over(to)
                    return

    def tend(self) -> None:
        """Split, merge and repair the groups that this server leads, and give away a replica if it has too many."""
        for replica in list(self.replicas.values()):
            if replica.role == "leader":
                replica.tend_range()
                replica.replace_missing()
        loads = self.neighbours.steady()
        if all(self.own_load.votes - load.votes < 2 for load in loads.values()):
            return
        for group, replica in self.replicas.items():
            is_follower = replica.is_member and replica.leader not in (None, self.node.id)
            if is_follower and replica.has_keys and (to := replica.better_holder(self.own_load, loads)) is not None:
                self.post(group, replica.leader or 0, Move(self.node.id, to))
                return

    def on_alarm(self) -> None:
        """Run the timers of replicas that are due."""
        self.alarms.run(self.fire)
        self.deliver()

    def fire(self, timer: Timer) -> None:
        """Run one replica's timer."""
        group, name = timer
        replica = self.replicas[group]
        self.touched.add(group)
        replica.timers[name](replica)

    def save_snapshot(self, group: int, state: Snapshot, *, log: str, drop: int) -> None:
        self.snapshots[group] = state
        self.node.snapshot(Snapshots(tuple(sorted(self.snapshots.items()))), log=log, drop=drop)

    # planned restarts

    def drain_before_stop(self) -> bool:
        """Whether it leads no group, and has had no command to route for a time-out, in which one may come back."""
        now_ns = self.node.monotonic_ns()
        if self.draining_since_ns is None:
            self.draining_since_ns = now_ns
            self.announce_stop()
        is_drained = all(self.poll(Replica.drain_before_stop).values()) and not self.lost
        last_ns = max((self.draining_since_ns, *(passed.at_ns for passed in self.passed.values())))
        return is_drained and now_ns - last_ns >= self.settings.election_timeout_ns[0]

    def announce_stop(self) -> None:
        for server in self.neighbours.heard:
            self.node.send(server, Stopping(self.node.incarnation))

    def on_stopping(self, server: NodeId, news: Stopping) -> None:
        self.neighbours.note_stop(server, news.incarnation)

    def is_ready_after_restart(self) -> bool:
        """Whether all replicas have caught up. One that has is polled again only after its role has changed."""
        is_ready = self.poll(Replica.is_ready_after_restart, skip=self.ready)
        self.ready.update(group for group in is_ready if is_ready[group])
        return all(is_ready.values())

    def poll(self, hook: Callable[[Replica], bool], skip: Container[int] = ()) -> dict[int, bool]:
        """Call a hook of each member of a group with keys, and wake it on False. Returns the results by group."""
        replicas = ((group, self.replicas[group]) for group in self.replicas if group not in skip)
        results = {group: hook(replica) for group, replica in replicas if replica.is_member and replica.has_keys}
        for group, is_done in results.items():
            if not is_done:
                self.replicas[group].wake()
        self.touched.update(results)
        self.deliver()
        return results

    # for checks and inspection

    def check(self) -> None:
        for replica in self.replicas.values():
            replica.check()

    def changed_parts(self) -> Mapping[str, Actor]:
        changed: dict[str, Actor] = {f"group {group}": self.replicas[group] for group in sorted(self.touched)}
        self.touched.clear()
        return changed

    def state(self) -> dict[str, Any]:
        return {scoped("group", group): replica.state() for group, replica in self.replicas.items()}

    handlers: ClassVar[Mapping[type[Message], Any]] = {
        Request: Router.on_request,
        ToGroups: on_groups,
        Stopping: on_stopping,
    }
    timers: ClassVar = {"beat": on_beat, TIMER: on_alarm}
    events: ClassVar = (InGroup, RoleInGroup, *get_args(OfGroup))  # the last come inside the first two
