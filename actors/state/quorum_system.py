"""Quorum systems: which sets of a configuration's voters can commit, and which can elect.

Raft is safe if each election quorum shares a server with each commit quorum, so that a new leader has all committed
entries, and with each other election quorum, so that a term has one leader. Two commit quorums need not intersect.

The first condition is that of Howard, Malkhi and Spiegelman, "Flexible Paxos: quorum intersection revisited", 2016.
Paxos does without the second, since each of its ballots belongs to one proposer. Any server may stand in a Raft term.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any, Literal, NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.state.configuration import Configuration

Purpose: TypeAlias = Literal["commit", "election"]
Voters: TypeAlias = tuple[NodeId, ...]
Predicate: TypeAlias = Callable[[Any, frozenset[NodeId], Voters], bool]
"""Takes the settings, some of the voters, and all of them."""

MOST_ENUMERATED = 16
"""The most voters whose subsets are enumerated: their number doubles with each voter."""


class QuorumSystem:
    """The quorums of any configuration. A joint one needs a quorum of both of its sets (§6)."""

    first: NodeId = 0  # the first server of the service

    def is_quorum(self, purpose: Purpose, servers: frozenset[NodeId], voters: Voters) -> bool:
        """Whether some of the voters are a quorum. Both are counted from the first server of their service."""
        raise NotImplementedError

    def commits(self, configuration: Configuration, servers: Collection[NodeId]) -> bool:
        """Whether these servers can commit an entry, or confirm that their leader still leads."""
        return self._include_quorums("commit", configuration, servers)

    def elects(self, configuration: Configuration, servers: Collection[NodeId]) -> bool:
        """Whether the votes of these servers win an election."""
        return self._include_quorums("election", configuration, servers)

    def can_recover(self, configuration: Configuration, servers: Collection[NodeId]) -> bool:
        """Whether these servers can work without the others, even if they have to elect a leader first."""
        return self.elects(configuration, servers) and self.commits(configuration, servers)

    def agreed(self, configuration: Configuration, reached: Mapping[NodeId, int]) -> int:
        """The largest index or round that a commit quorum has reached; 0 if not even all servers are one."""
        for index in sorted(set(reached.values()), reverse=True):
            if self.commits(configuration, [server for server in reached if reached[server] >= index]):
                return index
        return 0

    def _include_quorums(self, purpose: Purpose, configuration: Configuration, servers: Collection[NodeId]) -> bool:
        for voters in configuration.voter_sets:
            present = frozenset(voter - self.first for voter in voters if voter in servers)
            if not present or not self.is_quorum(purpose, present, self.within_service(voters)):
                return False
        return True

    def within_service(self, voters: Voters) -> Voters:
        """These voters, counted from the first server of their service."""
        return tuple(voter - self.first for voter in voters)


class Majorities(QuorumSystem):
    """The quorums of the Raft paper. It counts and sorts instead of trying sets, since each commit asks it."""

    def commits(self, configuration: Configuration, servers: Collection[NodeId]) -> bool:
        return configuration.election(servers) == "won"

    elects = can_recover = commits

    def agreed(self, configuration: Configuration, reached: Mapping[NodeId, int]) -> int:
        return configuration.agreed(reached)


MAJORITIES = Majorities()


@dataclass(frozen=True)
class OwnQuorums(QuorumSystem):
    """The quorums that a subclass of `Raft` defines, with the settings of one run."""

    is_commit_quorum: Predicate
    is_election_quorum: Predicate
    settings: Any = field(hash=False)  # they may hold a list or a dict
    first: NodeId = 0

    def is_quorum(self, purpose: Purpose, servers: frozenset[NodeId], voters: Voters) -> bool:
        predicate = self.is_commit_quorum if purpose == "commit" else self.is_election_quorum
        return bool(servers) and bool(predicate(self.settings, servers, voters))


class DisjointQuorums(NamedTuple):
    """An election quorum, and another quorum that shares no server with it."""

    election: frozenset[NodeId]
    purpose: Purpose  # of the other
    other: frozenset[NodeId]


@lru_cache(maxsize=1024)  # an invariant asks after each handler
def disjoint_quorums(quorums: QuorumSystem, voters: Voters) -> DisjointQuorums | None:
    """Two quorums of these voters that make Raft unsafe; None if there are none, or too many voters to tell.

    A set that includes a quorum is one too. So it is enough to ask about all voters outside each election quorum.
    """
    if len(voters) > MOST_ENUMERATED:
        return None
    purposes: tuple[Purpose, ...] = ("commit", "election")
    for servers in subsets(voters):
        if quorums.is_quorum("election", servers, voters):
            others = frozenset(voters) - servers
            for purpose in purposes:
                if quorums.is_quorum(purpose, others, voters):
                    return DisjointQuorums(servers, purpose, others)
    return None


def subsets(voters: Voters) -> Iterator[frozenset[NodeId]]:
    """All subsets of the voters. The bits of a subset's position say which voters it has."""
    for position in range(1 << len(voters)):
        yield frozenset(voter for bit, voter in enumerate(voters) if position >> bit & 1)
