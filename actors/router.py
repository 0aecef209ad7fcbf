"""Which servers a caller uses: it prefers near ones, leaves one that is silent, and returns when it answers again.

    in use  --- a request times out, and the server has answered nothing since it was sent --->  suspect
    in use  --- it refuses a request, resets its connections, or begins to drain --->  suspect
    suspect --- it answers a probe --->  one operation is sent to it as a trial
    suspect --- it answers any request --->  in use

So a silent server costs the operations of one time-out, and one lost message moves no client. A server that answers
probes but no requests, like a member in a minority, costs one operation for each trial. Probes are sent when a server
is chosen, so an idle pool has no timer. A server that is known to be no member is neither chosen nor probed.

Sources: Cassandra's drivers prefer the local data centre, and reconnect in the background; etcd's client found that a
partitioned member still passes health checks; a Jepsen process keeps one server.
"""

from collections.abc import Collection
from heapq import heappop, heappush
from random import Random

import msgspec

from splitbrain.actors.draws import one_of
from splitbrain.actors.member_news import KnownMembers, MemberNews
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.routing import Choice, Routing

SESSION_LENGTH = 20
"""With fewer processes than near servers, `choose: auto` moves each on after about this many operations."""


class ClientProbe(Message, frozen=True):
    """Tests whether a server runs and can be reached, like a driver's heartbeat. No protocol sees it."""


class ClientProbeReply(Message, frozen=True):
    """The answer to `ClientProbe`."""


def answer_probe(server: Actor, client: NodeId, _: ClientProbe) -> None:
    """The handler that the engine adds to every actor."""
    server.node.send(client, ClientProbeReply())


class Suspect(msgspec.Struct):
    """A server that the pool has left."""

    since_ns: int
    probe_ns: int  # when it is probed next
    is_reachable: bool = False  # whether it has answered a probe, and had no trial since
    is_draining: bool = False  # whether it has sent `GoAway`, and answered no probe since


class Router(msgspec.Struct):
    """How a client pool or a server chooses among one service's servers. Times are of its monotonic clock."""

    routing: Routing
    choice: Choice  # never auto
    tiers: list[list[NodeId]]  # the servers that it may choose, in groups, the preferred group first
    timeout_ns: int
    heard_ns: dict[NodeId, int] = {}  # when each server last answered
    suspects: dict[NodeId, Suspect] = {}
    sessions: dict[int, NodeId] = {}  # the index of a slot -> the server of its process
    leader_until_ns: int = 0  # see `redirected`
    leader_spells: int = 0
    probes: int = 0  # sent so far
    by_distance: list[list[NodeId]] = []  # all servers, members or not, in groups, the nearest first
    members: KnownMembers = msgspec.field(default_factory=KnownMembers)
    outsiders: set[NodeId] = set()  # the servers that `tiers` lacks because they are no members

    @classmethod
    def of(cls, routing: Routing, usual: Choice, by_distance: list[list[NodeId]], timeout_ns: int) -> Router:
        """A router that makes the system's `usual` choice, unless `routing` names one."""
        choice = usual if routing.choose == "auto" else routing.choose
        return cls(routing, choice, _tiers(routing, choice, by_distance), timeout_ns, by_distance=by_distance)

    def choice_at(self, now_ns: int) -> Choice:
        return "leader" if now_ns < self.leader_until_ns else self.choice

    @property
    def keeps_leader(self) -> bool:
        """Whether the leader that a redirect names also gets the following operations."""
        return self.routing.choose in ("auto", "leader")

    @property
    def keeps_server(self) -> bool:
        """Whether a retry goes to the server of the last attempt."""
        return self.routing.choose == "session" or self.routing.failover == "never"

    # what servers do

    def hear(self, news: MemberNews, node: Node) -> None:
        """Choose among the members from now on. If none seems to be left, keep the last ones."""
        self.members.hear(news)
        local = {server for server in self.by_distance[0] if node.regions[server] == node.regions[node.id]}
        outsiders = self.members.avoided(local)
        usable = [[server for server in tier if server not in outsiders] for tier in self.by_distance]
        if not any(usable):
            return
        self.outsiders = outsiders
        self.tiers = _tiers(self.routing, self.choice, [tier for tier in usable if tier])

    def redirected(self, server: NodeId, leader: NodeId | None, now_ns: int) -> None:
        """Note a redirect. With `choose: auto`, it shows that the system has a leader, so sessions end.

        A server that names no leader may only be starting. So sessions resume after a time that doubles each time.
        """
        self.heard_ns[server] = now_ns
        if self.choice != "session" or not self.keeps_leader:
            return
        if leader is not None:
            self.choice = "leader"
        elif now_ns >= self.leader_until_ns:
            self.leader_until_ns = now_ns + (self.routing.probe_every_ns << self.leader_spells)
            self.leader_spells += 1

    def unanswered(self, server: NodeId, sent_ns: int, now_ns: int) -> None:
        """Leave a server, unless it has answered something since a request was sent to it."""
        if self.routing.failover == "never" or self.heard_ns.get(server, -1) > sent_ns:
            return
        if not self._is_suspect(server):
            self.suspects[server] = Suspect(since_ns=now_ns, probe_ns=now_ns)

    def refused(self, server: NodeId, now_ns: int) -> None:
        """Leave a server that takes no requests, or can't serve a session."""
        if self.routing.failover != "never":
            is_draining = server in self.suspects and self.suspects[server].is_draining
            self.suspects[server] = Suspect(now_ns, now_ns + self.routing.probe_every_ns, is_draining=is_draining)

    def drains(self, server: NodeId) -> None:
        """Stay away from a suspect until it answers a probe: its answers to open requests show nothing.

        If that leaves no server, a rollout has overtaken the probes, and those that drained earlier are back.
        """
        if server not in self.suspects:
            return
        if all(self._is_suspect(other) for tier in self.tiers for other in tier):
            for other in [other for other, suspect in self.suspects.items() if suspect.is_draining and other != server]:
                del self.suspects[other]
        self.suspects[server].is_draining = True

    def probed(self, server: NodeId) -> None:
        """Note the answer to a probe."""
        if (suspect := self.suspects.get(server)) is not None:
            suspect.is_reachable, suspect.is_draining = True, False

    # choosing

    def nearest(self, node: Node, avoided: Collection[NodeId] = ()) -> list[NodeId]:
        """The nearest servers in use, or one for its trial. If all are suspects, the nearest of all."""
        if not self.suspects and not avoided:
            return self.tiers[0]
        self._probe(node)
        for tier in self.tiers:
            servers = [server for server in tier if server not in avoided]
            for server in servers:
                if self._starts_trial(server, node):
                    return [server]
            if in_use := [server for server in servers if server not in self.suspects]:
                return in_use
        return [server for server in self.tiers[0] if server not in avoided] or self.tiers[0]

    def reachable(self, node: Node) -> list[NodeId]:
        """The servers at any distance that may know the leader; all of them if none seems to run."""
        self._probe(node)
        servers = sorted(server for tier in self.tiers for server in tier)
        silent = [server for server, suspect in self.suspects.items() if not suspect.is_reachable]
        return [server for server in servers if server not in silent] or servers

    def others(self, tried: Collection[NodeId]) -> list[NodeId]:
        """The servers for an operation that some could not serve: of the next region if there is one, else any."""
        if self.routing.failover == "never":
            return []
        for tier in sorted(self.tiers, key=lambda tier: any(server in tried for server in tier)):
            if servers := [server for server in tier if server not in tried and not self._is_suspect(server)]:
                return servers
        return []

    def after_refusal(self, tried: Collection[NodeId]) -> list[NodeId]:
        """The nearest servers in use that an operation has not tried. Suspects come last: one may be back."""
        if self.routing.failover == "never":
            return []
        untried = [[server for server in tier if server not in tried] for tier in self.tiers]
        in_use = [[server for server in tier if not self._is_suspect(server)] for tier in untried]
        return next(filter(None, in_use + untried), [])

    # sessions

    def seat_of(self, number: int, slots: int, issued: int) -> int:
        """The session of the slot `number`, in a pool that has so many slots and has issued so many operations."""
        if self.routing.choose == "auto" and slots < len(self.tiers[0]):
            return number + issued // (SESSION_LENGTH * slots) * slots
        return number

    def move_session(self, number: int, server: NodeId, now_ns: int) -> None:
        if self.choice_at(now_ns) == "session":
            self.sessions[number] = server

    def take_idle(self, idle: list[int], slots: int, choices: Random) -> int:
        """Draw a near server, and take its lowest idle slot off their heap; the lowest of all if it has none.

        The server is drawn first, so that one whose clients are stuck still gets its share of the arrivals.
        """
        count = min(slots, len(self.tiers[0]))
        seat, skipped = one_of(choices, range(count)), []
        while idle and idle[0] % count != seat:
            skipped.append(heappop(idle))
        number = heappop(idle) if idle else skipped.pop(0)
        for other in skipped:
            heappush(idle, other)
        return number

    def home(self, seat: int) -> NodeId:
        """The server of the sessions with this number, as long as it answers."""
        return self.tiers[0][seat % len(self.tiers[0])]

    def session_server(self, seat: int, node: Node) -> NodeId:
        """The home of a session, or its substitute."""
        home = self.home(seat)
        self._probe(node)
        if home not in self.suspects or self._starts_trial(home, node):
            return home
        servers = self.nearest(node)
        return servers[seat % len(servers)]

    # suspects

    def _is_suspect(self, server: NodeId) -> bool:
        suspect = self.suspects.get(server)
        return suspect is not None and (suspect.is_draining or self.heard_ns.get(server, -1) <= suspect.since_ns)

    def _probe(self, node: Node) -> None:
        """Take the suspects that have answered back into use, and probe the others when that is due."""
        for server, suspect in list(self.suspects.items()):
            if not self._is_suspect(server) or server in self.outsiders:
                del self.suspects[server]
            elif not suspect.is_reachable and suspect.probe_ns <= node.monotonic_ns():
                suspect.probe_ns = node.monotonic_ns() + self.routing.probe_every_ns
                self.probes += 1
                node.send(server, ClientProbe())

    def _starts_trial(self, server: NodeId, node: Node) -> bool:
        """Whether a suspect gets the next operation. If so, it gets no other until that one has had its time."""
        suspect = self.suspects.get(server)
        if suspect is None or not suspect.is_reachable:
            return False
        suspect.is_reachable = False
        suspect.probe_ns = node.monotonic_ns() + self.timeout_ns + self.routing.probe_every_ns
        return True


def _tiers(routing: Routing, choice: Choice, by_distance: list[list[NodeId]]) -> list[list[NodeId]]:
    """The groups in which a caller prefers these servers, without those that are too far for its `failover`."""
    if choice == "spread":
        return [sorted(server for tier in by_distance for server in tier)]
    return by_distance if routing.failover == "anywhere" else by_distance[:1]
