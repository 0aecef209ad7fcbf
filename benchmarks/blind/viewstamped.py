"""Viewstamped Replication (Liskov and Cowling, "Viewstamped Replication Revisited", 2012), with a disk.

A replica keeps its view and its log on disk, in place of the recovery protocol of §4.3. Unlike in §5.2, a replica
that has missed a view change keeps its log until the new one arrives, since truncating it can lose committed entries.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings


class Entry(Message, frozen=True):
    client: NodeId
    command: Command


class Prepare(Message, frozen=True):
    view: int
    op: int  # the entry's position in the log, from 1
    entry: Entry
    commit: int


class PrepareOk(Message, frozen=True):
    view: int
    op: int


class Commit(Message, frozen=True):
    view: int
    op: int
    commit: int


class StartViewChange(Message, frozen=True):
    view: int


class DoViewChange(Message, frozen=True):
    view: int
    log: tuple[Entry, ...]
    last_normal: int
    commit: int


class StartView(Message, frozen=True):
    view: int
    log: tuple[Entry, ...]
    commit: int


class GetState(Message, frozen=True):
    view: int
    op: int


class NewState(Message, frozen=True):
    view: int
    after: int  # the number of entries before `entries`
    entries: tuple[Entry, ...]
    commit: int


class Viewstamped(Actor):
    """A replica of a store of registers."""

    logs: ClassVar = {"log": Entry}
    events = (RoleChanged,)

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.others = [peer for peer in node.peers if peer != node.id]
        self.f = len(node.peers) // 2
        self.view = 0
        self.last_normal = 0  # the latest view in which the status was normal
        self.log: list[Entry] = []
        self.commit = 0
        self.values: dict[str, Value] = {}
        self.serials: dict[int, int] = {}  # the primary's client table: process -> its latest serial in the log
        self.replies: dict[int, Reply] = {}
        self.acked: dict[NodeId, int] = {}
        self.suspecting: set[NodeId] = set()
        self.votes: dict[NodeId, DoViewChange] = {}

    @property
    def primary(self) -> NodeId:
        return self.node.peers[self.view % len(self.node.peers)]

    @property
    def is_normal(self) -> bool:
        return self.last_normal == self.view

    @property
    def is_leading(self) -> bool:
        return self.is_normal and self.primary == self.node.id

    def start(self) -> None:
        stored = self.node.load()
        self.view, self.last_normal = stored.facts.get("view", 0), stored.facts.get("last_normal", 0)
        self.log = list(stored.logs.get("log", []))
        self.rebuild_client_table()
        self.take_role()

    def take_role(self) -> None:
        self.node.emit(RoleChanged("leader" if self.is_leading else "follower", self.view))
        self.reset_timer()

    def reset_timer(self) -> None:
        self.node.set_timer("tick", (50 if self.is_leading else self.node.random("tick").randint(150, 300)) * MS)

    def on_tick(self) -> None:
        if self.is_leading:
            self.broadcast(Commit(self.view, len(self.log), self.commit))
            self.reset_timer()
        else:
            self.start_view_change(self.view + 1)

    def broadcast(self, message: Message) -> None:
        for peer in self.others:
            self.node.send(peer, message)

    # normal operation (§4.1)

    def on_request(self, client: NodeId, request: Request) -> None:
        command = request.command
        if not self.is_leading:
            self.node.send(client, Redirect(command.process, command.serial, self.primary if self.is_normal else None))
        elif command.serial > self.serials.get(command.process, -1):
            self.serials[command.process] = command.serial
            self.extend_log([Entry(client, command)])
            self.send_prepare(Prepare(self.view, len(self.log), self.log[-1], self.commit))
        elif (reply := self.replies.get(command.process)) and reply.serial == command.serial:
            self.node.send(client, reply)

    def send_prepare(self, prepare: Prepare) -> None:
        self.broadcast(prepare)

    def extend_log(self, entries: Sequence[Entry]) -> None:
        self.log += entries
        self.node.append("log", entries)

    def on_prepare(self, primary: NodeId, prepare: Prepare) -> None:
        if self.is_in_view(primary, prepare.view):
            if prepare.op == len(self.log) + 1:
                self.extend_log([prepare.entry])
            self.follow(prepare.op, prepare.commit)

    def on_commit(self, primary: NodeId, commit: Commit) -> None:
        if self.is_in_view(primary, commit.view):
            self.follow(commit.op, commit.commit)

    def follow(self, op: int, commit: int) -> None:
        """Answer a primary that has `op` entries, of which `commit` are committed."""
        self.reset_timer()
        if op > len(self.log):
            self.node.send(self.primary, GetState(self.view, len(self.log)))
        elif op > commit:
            self.node.send(self.primary, PrepareOk(self.view, len(self.log)))
        self.execute(commit)

    def on_prepare_ok(self, backup: NodeId, ok: PrepareOk) -> None:
        if self.is_leading and ok.view == self.view:
            self.acked[backup] = max(ok.op, self.acked.get(backup, 0))
            self.execute(sorted(self.acked.get(peer, 0) for peer in self.others)[-self.f])

    def execute(self, commit: int) -> None:
        for entry in self.log[self.commit : commit]:
            self.commit += 1
            command = entry.command
            if command.function == "write":
                self.values[command.key] = command.value
            self.replies[command.process] = Reply(command.process, command.serial, None, self.values.get(command.key))
            if self.is_leading:
                self.node.send(entry.client, self.replies[command.process])

    # view changes (§4.2)

    def start_view_change(self, view: int) -> None:
        self.view, self.suspecting, self.votes = view, set(), {}
        self.save_view()
        self.broadcast(StartViewChange(view))
        self.take_role()

    def save_view(self) -> None:
        self.node.save(view=self.view)

    def joins_view_change(self, view: int) -> bool:
        if view > self.view:
            self.start_view_change(view)
        return view == self.view and not self.is_normal

    def on_start_view_change(self, sender: NodeId, change: StartViewChange) -> None:
        if self.joins_view_change(change.view):
            self.suspecting.add(sender)
            if len(self.suspecting) == self.f:
                self.node.send(self.primary, DoViewChange(self.view, tuple(self.log), self.last_normal, self.commit))

    def on_do_view_change(self, sender: NodeId, vote: DoViewChange) -> None:
        if self.joins_view_change(vote.view):
            self.votes[sender] = vote
            if len(self.votes) > self.f:
                self.become_normal(self.view, 0, self.best_vote().log)
                self.acked = {}
                self.rebuild_client_table()
                self.execute(max(vote.commit for vote in self.votes.values()))
                self.broadcast(StartView(self.view, tuple(self.log), self.commit))

    def best_vote(self) -> DoViewChange:
        return max(self.votes.values(), key=lambda vote: (vote.last_normal, len(vote.log)))

    def rebuild_client_table(self) -> None:
        self.serials = {entry.command.process: entry.command.serial for entry in self.log}

    def on_start_view(self, _: NodeId, start: StartView) -> None:
        if self.awaits(start.view):
            self.become_normal(start.view, 0, start.log)
            self.follow(len(self.log), start.commit)

    def awaits(self, view: int) -> bool:
        """Whether this replica has yet to get the log of a view that it may still enter."""
        return view >= self.view and view > self.last_normal

    def become_normal(self, view: int, keep: int, entries: Sequence[Entry]) -> None:
        self.view = self.last_normal = view
        self.node.save(view=view, last_normal=view)
        del self.log[keep:]
        self.node.cut("log", keep)
        self.extend_log(entries)
        self.take_role()

    # state transfer (§5.2)

    def is_in_view(self, primary: NodeId, view: int) -> bool:
        """Whether this replica is normal in a primary's view. If it has missed the view's start, it catches up."""
        if self.awaits(view):
            self.catch_up(primary, view)
            return False
        return view == self.view

    def catch_up(self, primary: NodeId, view: int) -> None:
        self.node.send(primary, GetState(view, self.commit))

    def on_get_state(self, backup: NodeId, get: GetState) -> None:
        if self.is_leading and get.view == self.view:
            self.node.send(backup, NewState(self.view, get.op, tuple(self.log[get.op :]), self.commit))

    def on_new_state(self, _: NodeId, state: NewState) -> None:
        if self.awaits(state.view):
            self.become_normal(state.view, state.after, state.entries)
        elif state.view == self.view:
            self.fill_gap(state)
        else:
            return
        self.follow(len(self.log), state.commit)

    def fill_gap(self, state: NewState) -> None:
        if state.after <= len(self.log):
            self.extend_log(state.entries[len(self.log) - state.after :])

    def check_with_peers(self, peers: Mapping[NodeId, Any]) -> None:
        for peer in peers.values():
            both = min(self.commit, peer.commit)
            assert self.log[:both] == peer.log[:both], "two replicas have committed different entries"

    handlers: ClassVar = {
        Request: on_request,
        Prepare: on_prepare,
        PrepareOk: on_prepare_ok,
        Commit: on_commit,
        StartViewChange: on_start_view_change,
        DoViewChange: on_do_view_change,
        StartView: on_start_view,
        GetState: on_get_state,
        NewState: on_new_state,
    }
    timers: ClassVar = {"tick": on_tick}
