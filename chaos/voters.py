"""The servers that vote, so that a learner or a removed server does not count against the limit on servers down.

The default limit admits a step if the count of all servers does, or else the count of the voters. The first count
leaves out the servers that only the second has admitted. So the second adds injections, and never costs a later one.

The same events show which servers are no members at all, so that `follower` avoids them.
"""

from collections.abc import Collection, Iterable, Set

from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.operator import ChangeMembers, CommandDone
from splitbrain.cluster.control import Control

OBSERVED = (MembersChanged, CommandDone, PlaceChanged)


class Voters:
    """The voters of all services: by the latest configuration of one that emits them, else by completed commands."""

    def __init__(self, control: Control, first: Iterable[NodeId], first_spares: Iterable[NodeId] = ()) -> None:
        self.outsiders = set(first_spares)  # spares, and servers that have left; a learner is a member
        self._control = control
        self._voters = set(first)
        self._joined: set[NodeId] = set()  # the `remove_node` of such a server may still be in force
        self._latest: dict[str, MembersChanged] = {}  # by service
        self._done: set[int] = set()  # several servers report each command
        self._admitted: dict[int, dict[NodeId, bool]] = {}  # injection -> server -> whether only as voters count

    def observe(self, node: NodeId, event: Event) -> None:
        """Follow a change of the membership."""
        service = self._control.topology.service_of(node)
        latest = self._latest.get(service)
        if isinstance(event, MembersChanged):
            if latest is None or (event.term, event.index) > (latest.term, latest.index):
                self._latest[service] = event
                servers = self._control.topology.services[service]
                self._change(event.configuration.voters, servers)
                self.outsiders = self.outsiders.union(servers).difference(event.configuration.members)
        elif isinstance(event, CommandDone) and latest is None and event.command not in self._done:
            self._done.add(event.command)
            if isinstance(command := self._control.commands.get(event.command), ChangeMembers):
                self._change(command.coming, command.leaving)
                self.outsiders = self.outsiders.union(command.leaving).difference(command.coming)
        elif isinstance(event, PlaceChanged):  # the servers of a ring may join and leave without a command
            if event.place in ("normal", "leaving"):
                self.outsiders.discard(node)
            else:
                self.outsiders.add(node)

    def can_spare(self, hit: Set[NodeId], service: str) -> bool:
        """Whether the default limit holds among a service's voters; in a joint configuration, among both sets."""
        latest = self._latest.get(service)
        incoming = self._voters.intersection(self._control.topology.services[service])
        for voters in (incoming, set(latest.configuration.outgoing if latest else ())):
            falling, down = voters & hit, set(filter(self._is_down, voters))
            if falling - down and len(falling | down) > max((len(voters) - 1) // 2, len(falling)):
                return False
        return True

    def admit(self, injection: int, servers: Iterable[NodeId], *, as_voters: bool) -> None:
        """Note which count has let an injection take these servers down."""
        self._admitted.setdefault(injection, {}).update(dict.fromkeys(servers, as_voters))

    def release(self, injection: int) -> None:
        """Forget an injection that is healed or skipped."""
        self._admitted.pop(injection, None)

    def uncounted(self) -> set[NodeId]:
        """The servers that only the count of the voters has let go down."""
        admitted = {entry for servers in self._admitted.values() for entry in servers.items()}
        return {server for server, _ in admitted if (server, False) not in admitted}

    def _change(self, coming: Collection[NodeId], leaving: Iterable[NodeId]) -> None:
        self._joined |= set(coming) - self._voters
        self._voters = self._voters.difference(leaving).union(coming)

    def _is_down(self, voter: NodeId) -> bool:
        return self._control.is_unavailable(voter) if voter in self._joined else self._control.is_away(voter)
