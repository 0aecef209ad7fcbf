"""The quorums of a user's subclass of Raft as tables, so that a stored run can be read without that class."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import combinations

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.state.quorum import majority
from splitbrain.actors.state.quorum_system import MOST_ENUMERATED, Purpose, QuorumSystem, Voters, subsets

MOST_ANSWERS = 1 << MOST_ENUMERATED  # for each purpose, in all tables of a service


class QuorumTable(msgspec.Struct, frozen=True):
    """For each subset of some voters, in the order of `subsets`: 1 if it is a quorum, and else 0."""

    voters: tuple[int, ...]  # counted from the first server of their service
    commit: str
    election: str

    def __post_init__(self) -> None:
        if not len(self.commit) == len(self.election) == 1 << len(self.voters):
            raise ValueError("a table of quorums needs one digit for each subset of its voters")


class TabulatedQuorums(QuorumSystem):
    """The quorums in a stored run's tables. Voters without a table are taken to need majorities."""

    def __init__(self, tables: Sequence[QuorumTable], first: NodeId) -> None:
        self.first = first
        self._tables = {table.voters: table for table in tables}

    def is_quorum(self, purpose: Purpose, servers: frozenset[NodeId], voters: Voters) -> bool:
        table = self._tables.get(voters)
        if table is None:
            return len(servers) >= majority(len(voters))
        position = sum(1 << bit for bit, voter in enumerate(voters) if voter in servers)
        return (table.commit if purpose == "commit" else table.election)[position] == "1"


def tables_of(quorums: QuorumSystem, first_voters: Voters, may_change: Voters) -> tuple[QuorumTable, ...]:
    """The tables of the voters that a run may have, as many as fit into MOST_ANSWERS.

    That is all of them for 16 voters that stay, and for 10 servers that come and go.

    Args:
        may_change: the servers that may gain or lose their vote.
    """
    tables, answers = [], 0
    for voters in _nearest_first(first_voters, may_change):
        answers += 1 << len(voters)
        if answers > MOST_ANSWERS:
            break
        with suppress(Exception):  # a class need not expect voters that its run never has
            commit, election = _digits(quorums, "commit", voters), _digits(quorums, "election", voters)
            tables.append(QuorumTable(voters, commit, election))
    return tuple(tables)


def are_complete(tables: Sequence[QuorumTable], may_change: Voters) -> bool:
    """Whether there is a table for each set of voters that a run may have; all servers or none may change."""
    return len(tables) == max(1, (1 << len(may_change)) - 1)


def _nearest_first(first_voters: Voters, may_change: Voters) -> Iterator[Voters]:
    """The possible sets of voters, in the order of how many servers must come or go to reach them."""
    for count in range(len(may_change) + 1):
        for changed in combinations(may_change, count):
            if voters := set(first_voters).symmetric_difference(changed):
                yield tuple(sorted(voters))


def _digits(quorums: QuorumSystem, purpose: Purpose, voters: Voters) -> str:
    return "".join("1" if quorums.is_quorum(purpose, servers, voters) else "0" for servers in subsets(voters))
